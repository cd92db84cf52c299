"""Tells whether a runtime error in a random run is only the overflow of an inferred bound.

Machine code reports both as the same event. An overflow is no error of the protocol: the bound must
be raised or, if it is the largest, the run must end.

The two cases are told apart by replaying the state, which gives the type that has overflowed.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import lru_cache

from modelcheck.core.analysis.exceeded import has_bound, too_small
from modelcheck.core.model.capacities import Inferred
from modelcheck.core.model.model import ERROR_KINDS
from modelcheck.engines.native.lower.events import Events
from modelcheck.engines.native.simulation.replay import Replayer

_REMEMBERED = 1 << 12


class Bounds:
    """The inferred bounds of a simulated model.

    sizes     the size of each
    replayer  returns the model's replayer, which is compiled only if an error occurs
    suspect   the events that the overflow of an inferred bound can cause
    """

    def __init__(
        self, sizes: Mapping[Inferred, int], events: Events, replayer: Callable[[], Replayer]
    ) -> None:
        self.sizes = sizes
        self._events = events
        self._replayer = replayer
        # A bound's kind, "range" or "capacity", is also the kind of error that exceeding it causes.
        # Each phase in which errors occur has a block of events, one for each kind.
        kinds = {bound.kind for bound in sizes}
        numbers = [number for number, kind in enumerate(ERROR_KINDS) if kind in kinds]
        firsts = (events.checking, events.expanding, events.stepping, events.initial)
        self.suspect = frozenset(first + number for first in firsts for number in numbers)
        self._known = lru_cache(_REMEMBERED)(self._exceeded)

    def exceeded(self, event: int, state: bytes) -> frozenset[Inferred]:
        """Return the inferred bounds that may cause an event in a packed state.

        The set is empty if the event is an error of the protocol, or does not occur there.
        """
        return self._known(event, state) if event in self.suspect else frozenset()

    def hide_steps(self, state: bytes) -> bool:
        """Return true if the state may lack a successor because an inferred bound is too small."""
        expansion = range(self._events.expanding, self._events.deadlock)
        return any(self.exceeded(event, state) for event in expansion)

    def _exceeded(self, event: int, state: bytes) -> frozenset[Inferred]:
        found = set[Inferred]()
        for failure in self._replayer().failures(event, state):
            assert failure.overflow is not None
            type_ = failure.overflow.type
            # A largest bound that only equals the type counts too: no doubtful error is reported.
            equal = [b for b, size in self.sizes.items() if has_bound(type_, b.kind, size)]
            found.update(too_small(type_, self.sizes) or equal)
        return frozenset(found)
