"""Walks back from an event of the covering search, with the fewest elements that lead to it.

Nothing trusts a walk: the reference engine follows it in the model itself.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from modelcheck.core.analysis.covering.items import Item
from modelcheck.core.model.values import State
from modelcheck.engines.native.covering.store import CoveringStore, packed
from modelcheck.engines.native.layout import set_bits
from modelcheck.engines.native.memory import Words

MOST_STEPS = 2_000
"""A walk takes milliseconds for each step, so a longer run is left to the plain search."""


class RunTooLong(Exception):
    """Raised if a walk has more than `MOST_STEPS`."""


class Needs(NamedTuple):
    """An initial state, and for each state of a run from it, the least part that the rest needs.

    One step of the variant leads from a need to a state that covers the next, or else several steps
    that only add elements.
    """

    initial: State
    needs: list[State]


class Conflict(NamedTuple):
    """The event needs elements from both parts of a union. Tracking these would prevent it."""

    items: set[Item]


def walk_back(store: CoveringStore, event: int) -> Needs | Conflict:
    """Walk from the store's latest finding, which has shown this event, to an initial state."""
    number, mask = store.finding
    node = store.node(number)
    # All states and masks get the names of the last state. `renaming` leads there from `node`.
    renaming = 0
    bare = store.bare_state(node.core, renaming)
    need = _least(mask, lambda part: bool(store.ask("shows", bare, packed(part), event)))
    run = [(bare, need)]
    while node.parent is not None:
        parent = store.node(node.parent)
        before = store.renamings.composed(node.renaming, renaming)
        if node.other is None:
            node, renaming = parent, before
            earlier = store.bare_state(node.core, renaming)
            mask = store.elements.renamed(node.mask, renaming)
            if earlier[:] == bare[:] and not need & ~mask:
                continue
        else:
            parts = [(parent, renaming), (store.node(node.other), before)]
            masks = [store.elements.renamed(part.mask, names) for part, names in parts]
            if (whole := next((i for i in (0, 1) if not need & ~masks[i]), None)) is not None:
                node, renaming = parts[whole]
                continue
            # A part can often send again what it lacks.
            resends = partial(_leads_to, store, bare, bare, need)
            if (whole := next((i for i in (0, 1) if resends(masks[i])), None)) is None:
                return _cheapest_to_track(store, need & (masks[0] ^ masks[1]))
            (node, renaming), mask, earlier = parts[whole], masks[whole], bare
        need = _least(mask, partial(_leads_to, store, earlier, bare, need))
        bare = earlier
        run.append((bare, need))
        if len(run) > MOST_STEPS:
            raise RunTooLong
    initial = store.state(bare, store.elements.renamed(node.mask, renaming))
    return Needs(initial, [store.state(*state) for state in reversed(run)])


def _cheapest_to_track(store: CoveringStore, candidates: int) -> Conflict:
    """Choose the element whose renamings, if they are tracked, prevent the fewest other unions."""
    elements = store.elements
    differences = list(store.differences())
    orbits = sorted({elements.orbit(number) for number in set_bits(candidates)})
    cheapest = min(orbits, key=lambda orbit: sum(bool(mask & orbit) for mask in differences))
    return Conflict({elements.items[number] for number in set_bits(cheapest)})


def _leads_to(store: CoveringStore, bare: Words, target: Words, need: int, mask: int) -> bool:
    return bool(store.ask("leads_to", bare, packed(mask), target, packed(need)))


def _least(mask: int, is_enough: Callable[[int], bool]) -> int:
    """Return a part of a mask that is enough, but not without any one of its elements."""
    groups = [list(set_bits(mask))]
    while groups:
        group = groups.pop()
        if is_enough(fewer := mask - sum(1 << number for number in group)):
            mask = fewer
        elif len(group) > 1:
            groups += (group[: len(group) // 2], group[len(group) // 2 :])
    return mask
