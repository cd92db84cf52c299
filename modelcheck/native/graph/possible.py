"""`always possible P`: from every state that was found, a path of actions can lead to P."""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve, field

from modelcheck.classes import frozen
from modelcheck.model.model import AlwaysPossible, ErrorKind, Invariant, Model
from modelcheck.native.graph.passes import Bitmap, Pass, Passes
from modelcheck.native.graph.predicates import Predicates, Truths
from modelcheck.native.jit import Native
from modelcheck.native.kernel.link import with_kernel
from modelcheck.native.kernel.shape import Shape
from modelcheck.native.lower.claims import without_faults
from modelcheck.native.lower.program import Program, lower
from modelcheck.native.search.breadth_first import Explored
from modelcheck.native.search.marks import Goal, Test
from modelcheck.native.search.prepare import shape_of


@frozen(eq=False)
class PossibilityResult:
    """What is known of the properties, by their positions.

    failures  where each fails, None if it holds; those without a value somewhere are missing
    """

    failures: dict[int, Goal | None]
    _keeps: object = field(default=None, repr=False)


def as_invariant(each: AlwaysPossible) -> Invariant:
    """Broken where P is false, without value where P has none."""
    return Invariant(each.name, each.parts)


class PossibilityChecker:
    """Code for some properties of a model, and where it works. Raises Unsupported.

    Costs a bit for every state and property, a judging of every state, and for each property
    as many passes as paths to its goals turn about in the order of the search: each steps the
    states from which no goal is known to be in reach.
    """

    def __init__(
        self,
        model: Model,
        properties: Sequence[AlwaysPossible],
        shape: Shape,
        threads: int,
        level: int,
    ) -> None:
        self.count = len(properties)
        judged = tuple(as_invariant(each) for each in properties)
        program = lower(evolve(without_faults(model), properties=judged, stops=None), level)
        self.native = with_kernel("possible", program.module, shape, level)
        self.places = places_of(program, threads)
        self._predicates = Predicates(self.native, program, self.places)

    @property
    def may_meet(self) -> frozenset[ErrorKind]:
        """The errors that evaluating the properties can come upon."""
        return self._predicates.program.may_meet

    def truths(self, explored: Explored, passes: Passes) -> Truths:
        """The properties in every state. Raises OutOfTime, OutOfMemory. The search is complete."""
        return self._predicates.judge(explored, passes)

    def judge(self, explored: Explored, truths: Truths, passes: Passes) -> PossibilityResult:
        """Raises OutOfTime, Stopped."""
        if len(truths.unclear) < self.count:
            make_indexed(passes)
        found: dict[int, Goal | None] = {}
        for number in range(self.count):
            if number not in truths.unclear:
                spread_back(self.native, truths.maps[number], passes)
                found[number] = self._goal(explored, truths.maps[number])
        return PossibilityResult(found, (self.native, truths.maps))

    def _goal(self, explored: Explored, bits: Bitmap) -> Goal | None:
        """The nearest states from which it is not possible."""
        levels = explored.levels
        for depth in range(len(levels)):
            if any(bits.count(first, stop) < stop - first for first, stop in levels.ranges(depth)):
                return Goal(depth, state=Test(self.native.function("is_clear", 3), bits.address))
        return None


def places_of(program: Program, threads: int) -> list[Pass]:
    """A place for each thread to run the code in."""
    return [Pass(shape_of(program)) for _ in range(threads)]


def make_indexed(passes: Passes) -> None:
    """Have the table know the states' indices. Raises Stopped."""
    store = passes.store
    if not (store.indexed and store.sound):
        store.index(passes.pool)


def spread_back(native: Native, bits: Bitmap, passes: Passes) -> None:
    """Until nothing changes. Ways back may lead up and down: passes go both ways."""
    assert passes.store.indexed and passes.store.sound
    down = True
    while True:
        for place in passes.places:
            place.c.reaches, place.c.changed = bits.address, 0
        passes.go(native, "spread_back", passes.store.used(), down=down)
        if not any(place.c.changed for place in passes.places):
            return
        down = not down
