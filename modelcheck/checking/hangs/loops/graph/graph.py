"""What the exact and the sampled graph of shapes have in common."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from functools import partial
from itertools import product
from typing import Any, NamedTuple

from modelcheck.checking.hangs.loops.design import Design
from modelcheck.checking.hangs.loops.goals import Goals, LoopGoal
from modelcheck.checking.hangs.loops.graph.numbers import ANY_CASE, GapCase
from modelcheck.checking.hangs.loops.graph.shapes import Shape, Shift
from modelcheck.core.model.model import fair_number
from modelcheck.core.model.values import State
from modelcheck.core.results.graph import Edge


class Instance(NamedTuple):
    """A fairness instance: the first action of its group, and the forms of its arguments."""

    action: int
    arguments: tuple[Hashable, ...]


class Arrow(NamedTuple):
    """A step from the states of a shape that are in one case.

    own    the fairness instance that it may take
    shift  None if the numbers stay the same, or are not followed
    """

    target: int
    edge: Edge
    own: Instance | None
    shift: Shift | None = None
    case: GapCase = ANY_CASE


class Marks(NamedTuple):
    """Whether a shape may trigger a goal, and whether it surely meets it.

    conditions  for each of `LoopGoal.on_loop`, whether it may be true
    """

    is_triggered: bool
    is_met: bool
    conditions: tuple[bool, ...]


class ShapeGraph(ABC):
    """The shapes that have been reached, numbered. A state ends with the goal's frozen numbers.

    initial  the initial shapes, each with a real state
    arrows   the steps from each shape that is expanded
    enabled  the fairness instances that it enables
    work     the work done so far, where trying one action or evaluating one goal is 1
    """

    def __init__(self, design: Design, goals: Goals) -> None:
        self.design = design
        self.goals: Sequence[LoopGoal] = goals.goals
        self.frozen = goals.frozen
        self.size = design.model.history_position
        self.shapes: list[Shape] = []
        self.numbers: dict[Shape, int] = {}
        self.initial: dict[int, State] = {}
        self.arrows: dict[int, list[Arrow]] = {}
        self.enabled: dict[int, frozenset[Instance]] = {}
        self.work = 0
        self.actions = design.model.actions
        self.groups = [fair_number(self.actions, action) for action in self.actions]
        self._marks: dict[tuple[int, int], Marks] = {}

    @abstractmethod
    def shape_of(self, state: State) -> Shape | None:
        """Return the shape of a real state; None for a state that no loop may pass."""

    @abstractmethod
    def _expand(self, node: int) -> None:
        """Fill in the arrows and the enabled instances of a shape."""

    @abstractmethod
    def _evaluate(self, node: int, goal: LoopGoal) -> Marks:
        """Evaluate a goal in a shape."""

    def refresh(self) -> bool:
        """Forget the expansions that are out of date, and return true if there were any."""
        return False

    def _node(self, shape: Shape) -> int:
        if (node := self.numbers.setdefault(shape, len(self.shapes))) == len(self.shapes):
            self.shapes.append(shape)
        return node

    def _with_frozen(self, states: Iterable[State], highest: int) -> Iterator[State]:
        """Yield the states with all values of the frozen variables, up to `highest` or higher."""
        ranges = [variable.values(highest) for variable in self.frozen]
        return ((*state, *values) for state in states for values in product(*ranges))

    def names(self, goal: LoopGoal, state: Sequence[Any]) -> dict[str, Any]:
        """Return the values of all variables of a goal."""
        pairs = zip(self.frozen, state[self.size :], strict=True)
        return goal.names | {variable.name: value for variable, value in pairs}

    def steps(self, node: int) -> Sequence[Arrow]:
        """Return the steps from a shape, and expand it if that is the first use."""
        if node not in self.arrows:
            self._expand(node)
        return self.arrows[node]

    def marks(self, node: int, goal: int) -> Marks:
        """Evaluate the goal with this index in a shape."""
        if (marks := self._marks.get((node, goal))) is None:
            self.work += 1
            marks = self._marks[node, goal] = self._evaluate(node, self.goals[goal])
        return marks

    def is_pending(self, node: int, goal: int, was_pending: bool) -> bool:
        """Return true if a goal is pending in a shape, given whether it was in the one before."""
        marks = self.marks(node, goal)
        return self.goals[goal].is_pending(was_pending, marks.is_triggered, marks.is_met)

    def is_settled(self, node: int, goal: int) -> bool:
        """Return true if no run through a shape can miss a goal."""
        line = self.goals[goal].line
        # Whether some run meets an assumption also depends on what follows the goal.
        return line.kind == "eventually" and not line.assumed and self.marks(node, goal).is_met

    def may_stay(self, node: int, goal: int) -> bool:
        """Return true if a shape may lie on a loop that meets the goal's assumptions."""
        pairs = zip(self.goals[goal].on_loop, self.marks(node, goal).conditions, strict=True)
        return all(may_hold for condition, may_hold in pairs if condition.is_lasting)

    def visits(self, goal: int, *, only_assumed: bool = False) -> list[Callable[[int], bool]]:
        """Return the sets of shapes of which a loop that violates a goal must visit each."""
        own = self.goals[goal]

        def may_hold(at: int, node: int) -> bool:
            return self.marks(node, goal).conditions[at]

        found: list[Callable[[int], bool]] = [
            partial(may_hold, at)
            for at, condition in enumerate(own.on_loop)
            if not (condition.is_lasting or (only_assumed and condition.line is own.line.unstable))
        ]
        if own.must_miss and not only_assumed:
            found.append(lambda node: not self.marks(node, goal).is_met)
        return found

    def is_strong(self, instance: Instance) -> bool:
        """Return true for an instance with strong fairness."""
        fairness = self.actions[instance.action].fairness
        return fairness is not None and fairness.strong

    def drop(self, source: int, edge: Edge) -> None:
        """Remove a step, so that it is not proposed again. The graph then proves nothing."""
        self.arrows[source] = [arrow for arrow in self.arrows[source] if arrow.edge != edge]
