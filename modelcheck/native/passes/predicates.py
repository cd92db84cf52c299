"""Predicates of the states that a search has stored: a bit for each state and predicate."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import ERROR_KINDS, ErrorKind
from modelcheck.native.jit import Native
from modelcheck.native.lower.program import Program
from modelcheck.native.passes.passes import Bitmap, Pass, Passes
from modelcheck.native.search.breadth_first import Explored


@frozen(eq=False)
class Truths:
    """What is known of some predicates, by their positions.

    maps     where each is true
    unclear  those that have no value somewhere
    errors   how far away each kind of error is that was met
    """

    maps: tuple[Bitmap, ...]
    unclear: frozenset[int]
    errors: dict[ErrorKind, int]


@frozen(eq=False)
class Predicates:
    """Code with the kernel's `evaluate`; its model's properties are the predicates, as invariants.

    Costs a bit for every state and predicate, and a judging of every state.
    """

    native: Native
    program: Program
    places: Sequence[Pass]

    def check(self, explored: Explored, passes: Passes) -> Truths:
        """Raises OutOfTime, OutOfMemory. The search is complete."""
        store, count = explored.store, len(self.program.model.properties)
        assert store is not None
        maps = tuple(Bitmap(store, store.c.next) for _ in range(count))
        for place in self.places:
            place.c.predicates = count
            place.c.allocate("truths", count)[:] = [each.address for each in maps]
        passes.go(self.native, "evaluate", store.used())
        unclear = self.program.events.unclear
        without = frozenset(n for n in range(count) if self._hit(unclear + n))
        return Truths(maps, without, self._errors(explored, passes))

    def _hit(self, event: int) -> bool:
        return any(place.hits[event] for place in self.places)

    def _errors(self, explored: Explored, passes: Passes) -> dict[ErrorKind, int]:
        """How far away the first of each kind is that judging a state meets."""
        events = {kind: self.program.events.checking + n for n, kind in enumerate(ERROR_KINDS)}
        wanted = {kind for kind, event in events.items() if self._hit(event)}
        if not wanted:
            return {}
        for place in self.places:
            place.hits[:] = bytes(len(place.hits))
        found: dict[ErrorKind, int] = {}
        for depth in range(len(explored.levels)):
            passes.go(self.native, "evaluate", explored.levels.ranges(depth))
            for kind in wanted - found.keys():
                if self._hit(events[kind]):
                    found[kind] = depth
            if len(found) == len(wanted):
                break
        return found
