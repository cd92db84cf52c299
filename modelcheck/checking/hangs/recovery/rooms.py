"""Builds the instances of a check in which runs have room to recover."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from typing import NamedTuple, TypeGuard

from modelcheck.checking.hangs.loops.raised import raised, relaxing_parameters
from modelcheck.core.model.capacities import AMPLE
from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.terms import Interval, Typed, Universe
from modelcheck.core.model.visit import walk
from modelcheck.engines.native.layout import Unsupported, layout_of
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Span

SMALL_ROOM = 64
"""What is added to a bound on which the size of a state, or a domain, depends."""

_SMALL_STORM = 100

_TIGHT_ROOM = 8
_TIGHT_STORM = 50

_FURTHER = 8
"""The factor for such bounds in the second room."""

_LARGE_ROOM = 1 << 16
"""The factor for any other bound, which no run should then reach."""


class Room(NamedTuple):
    """An instance with higher limits.

    names      the parameters that are higher
    storm      the longest storm, if a longer one would often use up the room
    is_design  true if only limits and the bounds of types differ, so that its runs are the design's
    computes   true if the design also uses a raised parameter other than as the end of a range
    """

    check: Check
    names: tuple[str, ...] = ()
    storm: int | None = None
    is_design: bool = True
    computes: bool = False


def rooms(check: Check) -> Iterator[Room]:
    """Yield ever larger rooms; none if no parameter raises a limit."""
    if not _can_raise(check):
        return
    room = partial(_room, check, SMALL_ROOM)
    # An axiom may forbid a room, or its states may be too wide.
    with suppress(SpecError, Unsupported):
        further = room(_FURTHER, _SMALL_STORM)
        if further.is_design and _words(further) < 1.5 * _words(room(1, _SMALL_STORM)) + 2:
            yield room(_LARGE_ROOM, None)
            return
    for factor in (1, _FURTHER):
        with suppress(SpecError):
            yield room(factor, _SMALL_STORM)


def tight_room(check: Check) -> Room | None:
    """Return a room below all `rooms`, if the design ranges over a raised parameter or reads it.

    Its steps and its code then grow with a power of that parameter, and runs can take minutes.
    """
    if _can_raise(check) and raised(check).changed:
        with suppress(SpecError):
            return _room(check, _TIGHT_ROOM, 1, _TIGHT_STORM)
    return None


def _can_raise(check: Check) -> TypeGuard[LoadedCheck]:
    if not isinstance(check, LoadedCheck) or check.settings is None:
        return False
    return bool(relaxing_parameters(check))


def _room(check: LoadedCheck, added: int, factor: int, storm: int | None) -> Room:
    assert check.settings is not None
    values, changed = relaxing_parameters(check), raised(check).changed
    higher = {name: factor * (2 * abs(value) + added) for name, value in values.items()}
    instance = check.file.instance(check.name, check.settings | Settings({**higher}))
    computes = bool(changed - _ends_of_ranges(check.model))
    return Room(instance, tuple(values), storm, not changed, computes)


def _ends_of_ranges(model: Model) -> set[Span | None]:
    """Return the places that only say where a domain ends, as in `t in Term` or `k in 1..MAX`."""
    nodes = list(walk((model.actions, model.properties, model.initial, model.init)))
    ends = tuple(node.high for node in nodes if isinstance(node, Interval))
    universes = (node for node in nodes if isinstance(node, Universe))
    return {node.span for node in (*universes, *walk(ends)) if isinstance(node, Typed)}


def _words(room: Room) -> int:
    check = room.check
    ample = {bound: AMPLE[bound.kind] for bound in check.model.inferred}
    return layout_of(check.resized(ample)[0] if check.resized else check.model).words
