"""The graph in which each shape has the steps of the first real state that had it.

Its shapes are coarser than the exact ones. A long sequence keeps only its ends. In a set, bag or
table, old elements that differ only in numbers which nothing else holds any more are counted up to
two. So two states of one shape may behave differently, which costs a proposal, but no verdict.
"""

from __future__ import annotations

from bisect import bisect_left
from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from itertools import islice
from operator import itemgetter
from typing import Any, NamedTuple, TypeAlias

from modelcheck.checking.hangs.loops.bounds import NAMES_THE_BOUND
from modelcheck.checking.hangs.loops.design import Design
from modelcheck.checking.hangs.loops.flow import Slot
from modelcheck.checking.hangs.loops.goals import Goals, LoopGoal
from modelcheck.checking.hangs.loops.graph.classes import Classes, Precision
from modelcheck.checking.hangs.loops.graph.graph import Arrow, Instance, Marks, ShapeGraph
from modelcheck.checking.hangs.loops.graph.numbers import Kind
from modelcheck.checking.hangs.loops.graph.shapes import Shape, narrowed, visits_of
from modelcheck.checking.hangs.loops.graph.visits import Holder, Noting, Visitor, Visits
from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.stuttering import counts_for_fairness
from modelcheck.core.model.types import Bag, Map, Range
from modelcheck.core.model.values import State

_WORK_OF_A_STEP = 4
_MOST_INITIAL = 500
_MOST_CHOICES = 4

_WHOLE_QUEUE = 3
"""The length up to which a sequence that can get shorter keeps all its items."""

_OLD = -(1 << 62)
"""Numbers from here upwards stand for those that only old elements have, one for each gap."""


_Use: TypeAlias = tuple[Kind, int, bool]
"""A number above the floor of its class, and whether it is *live*: in no set, bag or table."""

_Numbers: TypeAlias = Mapping[tuple[Kind, int], int]


class _Renumbering(NamedTuple):
    """The new numbers for all states with the same uses, and the visitor that puts them in."""

    numbers: _Numbers
    visitor: _Coarsening


class _Item(NamedTuple):
    """A value of one variable. Many states share it, and most of them rename it in the same way.

    renamed  picks its own numbers from those of a renumbering
    parts    for each result of that, its part of the shape
    """

    uses: frozenset[_Use]
    renamed: Callable[[_Numbers], Hashable]
    parts: dict[Hashable, int]


class SampledGraph(ShapeGraph):
    """The shapes of the design, each expanded for one state.

    failure  the first runtime error of a real step or goal
    """

    def __init__(self, classes: Classes, goals: Goals) -> None:
        super().__init__(design := classes.design, goals)
        self.failure: Failure | None = None
        self._classes = classes
        visits = Visits(classes)
        self._visits = visits_of(visits, classes, [variable.slot for variable in self.frozen])
        actions = design.searched.actions
        self._arguments = [[visits.of_argument(b.type) for b in a.binders] for a in actions]
        self._states: list[State] = []
        self._known: dict[State, int | None] = {}
        self._items: dict[int, dict[Any, _Item]] = {position: {} for position in self._visits}
        self._renumberings: dict[frozenset[_Use], _Renumbering] = {}
        self._parts: dict[Hashable, int] = {}  # a shape has these, which are quick to hash
        for state in islice(self._with_frozen(design.initial_states(), 0), _MOST_INITIAL):
            if (node := self._node_of(state)) is not None:
                self.initial.setdefault(node, state)

    def shape_of(self, state: State) -> Shape | None:
        """Return the shape of a state; None outside the constraint, or below a type's range."""
        items = self._items_of(state)
        if items is None or not self.design.semantics.is_within_constraint(state):
            return None
        renumbering = self._renumbering(items)
        shape: list[Hashable] = list(state)
        for position, item in zip(self._visits, items, strict=True):
            renamed = item.renamed(renumbering.numbers)
            if (part := item.parts.get(renamed)) is None:
                coarse = self._visits[position](state[position], renumbering.visitor)
                part = item.parts[renamed] = self._parts.setdefault(coarse, len(self._parts))
            shape[position] = part
        return tuple(shape)

    def _items_of(self, state: State) -> list[_Item] | None:
        """Return the items of a state that have numbers; None if one is below its range."""
        items = []
        for position, known in self._items.items():
            if (item := known.get(value := state[position])) is None:
                try:
                    item = known[value] = self._new_item(position, value)
                except _BelowRange:
                    return None
            items.append(item)
        return items

    def _new_item(self, position: int, value: Any) -> _Item:
        uses: set[_Use] = set()

        def record(use: _Use) -> int:
            uses.add(use)
            return use[1]

        self._visits[position](value, _Coarsening(self._classes, record))
        numbers = {(kind, number) for kind, number, _ in uses}
        return _Item(frozenset(uses), itemgetter(*numbers) if numbers else lambda _: (), {})

    def _renumbering(self, items: Sequence[_Item]) -> _Renumbering:
        uses: frozenset[_Use] = frozenset().union(*[item.uses for item in items])
        if (found := self._renumberings.get(uses)) is None:
            found = self._renumberings[uses] = _closing_gaps(self._classes, uses)
        return found

    def _node_of(self, state: State) -> int | None:
        if state not in self._known:
            shape = self.shape_of(state)
            self._known[state] = node = None if shape is None else self._node(shape)
            if node == len(self._states):
                self._states.append(state)
        return self._known[state]

    def along(self, run: Sequence[State]) -> Iterator[int]:
        """Expand the shapes of a run, for a few values of the frozen numbers; yield the last."""
        choices = dict.fromkeys(state[self.size :] for state in self.initial.values())
        for frozen in islice(choices, _MOST_CHOICES):
            states = [(*state, *frozen) for state in run]
            # All are numbered first, so that a new shape is expanded for its state in this run.
            nodes = [node for state in states if (node := self._node_of(state)) is not None]
            if len(nodes) == len(states):
                self.initial.setdefault(nodes[0], states[0])
                for node in nodes:
                    self.steps(node)
                yield nodes[-1]

    def _note(self, failure: Failure | None) -> None:
        if self.failure is None and failure is not None and failure.reason != NAMES_THE_BOUND:
            self.failure = failure

    def _evaluate(self, node: int, goal: LoopGoal) -> Marks:
        """Where a goal is undefined, it counts as met."""
        state, semantics = self._states[node], self.design.semantics
        own = goal._replace(names=self.names(goal, state))
        try:
            conditions = tuple(
                bool(semantics.evaluate(line.goal, state, own.names | names))
                for line, names in own.on_loop
            )
            return Marks(
                own.is_triggered(semantics, state), own.is_met(semantics, state), conditions
            )
        except Failed as failed:
            self._note(failed.failure)
            return Marks(is_triggered=False, is_met=True, conditions=(False,) * len(own.on_loop))

    def _expand(self, node: int) -> None:
        self.arrows[node], self.enabled[node] = self._steps_from(self._states[node])

    def add_steps(self, node: int, state: State) -> None:
        """Give an expanded shape the steps of a further state that has it."""
        arrows, enabled = self._steps_from(state)
        known = {(arrow.edge.action, arrow.target) for arrow in self.arrows[node]}
        self.arrows[node] += [a for a in arrows if (a.edge.action, a.target) not in known]
        self.enabled[node] &= enabled

    def _steps_from(self, whole: State) -> tuple[list[Arrow], frozenset[Instance]]:
        model = self.design.model
        items = self._items_of(whole)
        assert items is not None
        state, rename = whole[: self.size], self._renumbering(items).visitor
        arrows, enabled = [], set()
        self.work += len(model.actions)
        for number, action in enumerate(model.actions):
            for known in self.design.steps[action.name].at(state):
                self.work += _WORK_OF_A_STEP
                self._note((step := known.instance).failure)
                after = None if step.after is None else known.after(whole)
                own = None
                if action.fairness and (
                    after is None or counts_for_fairness(model, action, whole, after)
                ):
                    per, visits = action.fairness.per if after else (), self._arguments[number]
                    arguments = tuple([visits[at](step.arguments[at], rename) for at in per])
                    enabled.add(own := Instance(self.groups[number], arguments))
                if after is None or (own is None and not known.changes):
                    continue
                if (target := self._node_of(after)) is not None:
                    arrows.append(Arrow(target, step.edge(number, target), own))
        return arrows, frozenset(enabled)


def numbers_in(
    design: Design, states: Iterable[State]
) -> tuple[Callable[[Slot], Kind], list[tuple[Kind, int]]]:
    """Return a function that gives the class of a slot, and the states' numbers with theirs."""
    classes = Classes(design, 1, Precision(), is_exact=False)
    visits, noting = visits_of(Visits(classes), classes, ()), Noting()
    for state in states:
        for position, visit in visits.items():
            visit(state[position], noting)
    return classes.kind, noting.found


def _closing_gaps(classes: Classes, uses: frozenset[_Use]) -> _Renumbering:
    """Return the renaming that keeps only the numbers near a live one or near the highest."""
    by_kind: dict[Kind, dict[int, bool]] = {}
    for kind, number, is_live in uses:
        own = by_kind.setdefault(kind, {})
        own[number] = is_live or own.get(number, False)
    new: dict[tuple[Kind, int], int] = {}
    kept: dict[Kind, list[int]] = {}
    for kind, own in by_kind.items():
        kept[kind] = numbers = sorted(own)
        own[numbers[-1]] = True
        if not all(own.values()):
            near = range(-classes.width, classes.width + 1)
            kept[kind] = [n for n in numbers if any(own.get(n + distance) for distance in near)]
            new |= {(kind, n): _OLD + bisect_left(kept[kind], n) for n in numbers}
        for number, least, _ in narrowed(classes.scale(kind), kept[kind]):
            new[kind, number] = least

    def rename(use: _Use) -> int:
        kind, number, _ = use
        found = new.get((kind, number))  # an argument of a step may have further numbers
        return _OLD + bisect_left(kept.get(kind, ()), number) if found is None else found

    return _Renumbering(new, _Coarsening(classes, rename))


class _BelowRange(Exception):
    """A number has fallen below the range of its type, which no higher limit would allow."""


class _Coarsening(Visitor):
    """Renames the numbers above their floors, and shortens the collections."""

    def __init__(self, classes: Classes, rename: Callable[[_Use], int]) -> None:
        self._classes = classes
        self._rename = rename
        self._depth = 0  # of sets, bags and tables
        self._old = 0  # how many old numbers it has met

    def stored(self, slot: Slot, type_: Range, kind: Kind, number: Any) -> Any:
        if number < type_.low:
            flow = self._classes.design.flow
            if flow.is_limited(slot) and not flow.is_tested(slot):  # as in `limit left > 0`
                return type_.low
            if type_.inferred is None:
                raise _BelowRange
        return self.number(kind, number)

    def number(self, kind: Kind, number: Any) -> Any:
        if number <= self._classes.scale(kind).floor:
            return number
        new = self._rename((kind, number, not self._depth))
        self._old += new < _OLD // 2
        return new

    def collection(self, holder: Holder, value: Any) -> Any:
        only_grows = self._classes.design.only_grows(holder.variable, holder.type)
        if holder.length is not None:
            kind = holder.length[1]
            depth, self._depth = self._depth, 0
            length, self._depth = self.number(kind, len(value)), depth
            if len(value) <= max(
                self._classes.scale(kind).floor, 1 if only_grows else _WHOLE_QUEUE
            ):
                return length, *(holder.item(part, self) for part in value)
            return length, "long", holder.item(value[0], self), holder.item(value[-1], self)
        self._depth += 1
        counts: Counter[Any] = Counter()
        for element in value:
            old, part = self._old, holder.item(element, self)
            is_old = part[0] < _OLD // 2 if isinstance(holder.type, Map) else self._old > old
            if not (is_old and only_grows):
                counts[part] += 1
        self._depth -= 1
        most = _WHOLE_QUEUE if isinstance(holder.type, Bag) else 2
        return frozenset((part, min(count, most)) for part, count in counts.items())
