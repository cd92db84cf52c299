"""Evaluates predicates on the stored states, giving one bit per state and predicate."""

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
    """The values of a list of predicates in every stored state.

    maps     for each predicate, the states in which it is true
    unclear  the positions of the predicates that are undefined in some state
    errors   for each kind of runtime error that occurred, its least depth
    """

    maps: tuple[Bitmap, ...]
    unclear: frozenset[int]
    errors: dict[ErrorKind, int]


@frozen(eq=False)
class Predicates:
    """Compiled predicates that can be evaluated in every stored state.

    `native` includes the kernel's `evaluate`, and the predicates are the invariants of `program`'s
    model. Costs a bit per state and predicate, and one evaluation per state.
    """

    native: Native
    program: Program
    places: Sequence[Pass]

    def check(self, explored: Explored, passes: Passes) -> Truths:
        """Evaluate the predicates in every state of a complete search.

        Raises OutOfTime, OutOfMemory.
        """
        store = explored.store
        count = len(self.program.model.properties)
        assert store is not None
        maps = tuple(Bitmap(store, store.c.next) for _ in range(count))
        for place in self.places:
            place.hits[:] = bytes(len(place.hits))  # the code may have served another search
            place.c.predicates = count
            place.c.allocate("truths", count)[:] = [each.address for each in maps]
        passes.go(self.native, "evaluate", store.used())
        unclear = self.program.events.unclear
        without = frozenset(n for n in range(count) if self._hit(unclear + n))
        return Truths(maps, without, self._errors(explored, passes))

    def _hit(self, event: int) -> bool:
        return any(place.hits[event] for place in self.places)

    def _errors(self, explored: Explored, passes: Passes) -> dict[ErrorKind, int]:
        """Return the least depth of each kind of runtime error that the predicates raised."""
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
