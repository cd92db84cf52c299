"""The abstraction function: maps a state to its shape, and a shape to a symbolic state.

The numbers of a class that lie above its floor are sorted. A narrow gap between two of them, or
from the floor, keeps its size. A wide one shrinks to the least wide size that is equal to it modulo
the stride. So a shape is itself a state: the least of those that it represents.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Container, Hashable, Iterable, Iterator, Sequence
from typing import Any, NamedTuple, TypeAlias

from modelcheck.checking.hangs.loops.flow import Slot
from modelcheck.checking.hangs.loops.graph.classes import Classes, Scale
from modelcheck.checking.hangs.loops.graph.numbers import (
    BITS,
    Cases,
    Far,
    Gap,
    Key,
    Kind,
    Refusal,
    block,
    key,
)
from modelcheck.checking.hangs.loops.graph.runs import RunLengths
from modelcheck.checking.hangs.loops.graph.summaries import Live, Partial, Rest, Summarised, Summary
from modelcheck.checking.hangs.loops.graph.visits import (
    Holder,
    Noting,
    Renaming,
    Visit,
    Visitor,
    Visits,
)
from modelcheck.core.model.types import Bag

Shape: TypeAlias = tuple[Any, ...]
_Forms: TypeAlias = dict[tuple[Kind, Hashable], Any]
"""Numbers, by their classes and hashable forms."""

_MOST_WHOLE = 6
"""A collection with more numbers of one class is summarised, and a longer sequence has runs."""

_MOST_OLD = 2
"""At first, so is one with more numbers that nothing else holds; with any, if it only grows."""

_MOST_SUMMARISED = 14
"""If even then it has more numbers, runs or copies of one element, the proof is given up."""


def narrowed(scale: Scale, numbers: Iterable[Any]) -> Iterator[tuple[Any, Any, Any]]:
    """Yield ascending numbers, each with its value in the shape and the slack of the gap below it.

    The slack is None for a narrow gap. A value that comes from one is exact in the current case.
    """
    floor, width, stride = scale
    last = new = floor
    for number in numbers:
        if number <= floor:
            yield number, number, None
            continue
        gap, last = number - last, number
        if gap < width:
            yield number, (new := new + gap), None
        else:
            kept = width + (gap - width) % stride
            yield number, (new := new + kept), gap - kept


def visits_of(visits: Visits, classes: Classes, frozen: Sequence[Slot]) -> dict[int, Visit]:
    """Return the visit for each position of a state, which ends with the goal's frozen numbers."""
    design = classes.design
    idle = design.idle if classes.is_exact else ()
    active = (variable for variable in design.searched.variables if variable.position not in idle)
    found = {v.position: visit for v in active if (visit := visits.of_variable(v)) is not None}
    for position, slot in enumerate(frozen, design.model.history_position):
        found[position] = _of_number(classes.kind(slot))
    return found


def _of_number(kind: Kind) -> Visit:
    return lambda number, visitor: visitor.number(kind, number)


class Layout(NamedTuple):
    """What the shapes with the same numbers share.

    far       each number as the interpreter gets it
    gaps      as in `Cases`; the first `wide` are gaps of the shape
    closings  a cache of the renamings after a step
    """

    far: dict[tuple[Kind, int], Any]
    gaps: list[Gap]
    wide: int
    closings: dict[Hashable, tuple[Renaming, Shift]]


class Opened(NamedTuple):
    """A shape, and the state in which each number above a wide gap is `Far`.

    forms  a cache of the numbers of its variables
    """

    shape: Shape
    state: tuple[Any, ...]
    layout: Layout
    forms: dict[int, _Forms]


class Shift(NamedTuple):
    """How the gaps after a step depend on those before.

    slack    for each wide gap its slack, as the `key` of a number; None if it may be any
    renamed  for a number over the old gaps, the same number over the new ones
    """

    slack: tuple[Key | int | None, ...]
    renamed: dict[Key, Key | int]


class Grows(Refusal):
    """A collection has become too large."""

    def __init__(self, holder: Holder) -> None:
        assert holder.variable is not None
        reason = f"`{holder.variable.full_name}` may grow without a bound"
        super().__init__(reason, holder.variable.span)
        self.holder = holder


class ExactShapes:
    """Converts between symbolic states and shapes, whose wide gaps stand for all larger ones."""

    def __init__(self, classes: Classes, cases: Cases, frozen: Sequence[Slot]) -> None:
        self._classes = classes
        self._cases = cases
        visits = Visits(classes)
        self._visits = visits_of(visits, classes, frozen)
        self._layouts: dict[frozenset[tuple[Kind, int]], Layout] = {}
        precision = classes.precision
        self.summaries = {
            holder.name: Summary(holder, classes, cases)
            for holder in visits.holders
            if holder.name in precision.summaries
        }
        self._collections = {
            holder.variable.position for holder in visits.holders if holder.variable is not None
        }
        self._named = {
            holder.name for holder in visits.holders if holder.name and not holder.length
        }
        self._folded = {
            holder.variable.position
            for holder in visits.holders
            if holder.variable and (holder.length or holder.name in self.summaries)
        }

    def _visited(self, state: Any, visitor: Visitor, positions: Iterable[int]) -> Any:
        parts = list(state)
        for position in positions:
            parts[position] = self._visits[position](parts[position], visitor)
        return tuple(parts)

    def _noted(self, position: int, value: Any) -> _Forms:
        self._visits[position](value, noting := Noting())
        return {(kind, _form(number)): number for kind, number in noting.found}

    def numbers(self, state: Any, noting: Noting | None = None) -> dict[Kind, list[Any]]:
        """Return the numbers of each class in a state, ascending. Equal ones may be repeated."""
        self._visited(state, noting := noting or Noting(), self._visits)
        return _ascending({(kind, _form(number)): number for kind, number in noting.found})

    def opened(self, shape: Shape) -> Opened:
        """Return the symbolic state that represents all states of a shape."""
        self._visited(shape, noting := Noting(), self._visits)
        if (numbers := frozenset(noting.found)) not in self._layouts:
            self._layouts[numbers] = self._layout(numbers)
        layout = self._layouts[numbers]
        state = self._visited(shape, _Opening(layout.far, self.summaries), self._visits)
        return Opened(shape, state, layout, {})

    def _layout(self, numbers: frozenset[tuple[Kind, int]]) -> Layout:
        gaps: list[Gap] = []
        far, tops = {}, {}
        for kind, ascending in _ascending({pair: pair[1] for pair in numbers}).items():
            last, width, stride = self._classes.scale(kind)
            below = 0
            for number in ascending:
                if number - last >= width:
                    below |= block(len(gaps))
                    gaps.append(Gap(kind, (last + number) // 2, stride))
                far[kind, number] = self._cases.number(number, below)
                tops[kind] = last = max(last, number)
        wide = len(gaps)
        for kind in self._classes.kinds:
            floor, _, stride = self._classes.scale(kind)
            gaps.append(Gap(kind, tops.get(kind, floor) + 1, stride))
        return Layout(far, gaps, wide, {})

    def closed(self, state: Any, source: Opened) -> tuple[Shape, Shift | None]:
        """Return the shape that all states of the current case have after a step from `source`.

        The shift is None if all numbers are the same as before.
        """
        parts = list(state)
        if all(state[at] is source.state[at] for at in self._visits):
            for position in self._visits:
                parts[position] = source.shape[position]
            return tuple(parts), None
        if self._folded:
            live = self.numbers(state, _Live(self.summaries)) if self.summaries else {}
            state = self._visited(
                state, _Folding(self._classes, self.summaries, live), self._folded
            )
        forms: _Forms = {}
        for position in self._visits:
            if state[position] is not source.state[position]:
                forms |= self._noted(position, state[position])
                continue
            if position not in source.forms:
                source.forms[position] = self._noted(position, state[position])
            forms |= source.forms[position]
        # Many shapes and steps have the same numbers, and comparing those is most of the work.
        case = self._cases.now
        known = frozenset(forms), case.least, case.fixed
        if (closing := source.layout.closings.get(known)) is None:
            closing = source.layout.closings[known] = self._closing(forms, source.layout.wide)
        renaming, shift = closing
        return self._visited(state, renaming, self._visits), shift

    def of_plain(self, state: Any) -> Shape:
        """Return the shape of a state that has no `Far` number."""
        nothing = (None,) * len(state)
        return self.closed(state, Opened(nothing, nothing, Layout({}, [], 0, {}), {}))[0]

    def _closing(self, forms: _Forms, wide: int) -> tuple[Renaming, Shift]:
        settled, least, renamed = self._cases.settled, {}, {}
        slacks: list[Key | int | None] = []
        for kind, numbers in _ascending(forms).items():
            below = 0
            for number, new, slack in narrowed(self._classes.scale(kind), numbers):
                if type(new := settled(new)) is Far:
                    raise Refusal("a number of the design may fall without a bound")
                if slack is not None:
                    below |= block(len(slacks))
                    # Above all gaps of the shape, a step may have chosen any number.
                    is_free = type(slack := settled(slack)) is Far and slack.plus >> BITS * wide
                    slacks.append(None if is_free else key(slack))
                least[kind, _form(number)] = new
                if type(number) is Far:
                    renamed[key(number)] = Key(new, below) if below else new
        return Renaming(lambda kind, n: least[kind, _form(n)]), Shift(tuple(slacks), renamed)

    def has_forgotten(self, shape: Shape) -> bool:
        """Return true if some collection of a shape has forgotten elements (`summaries.py`)."""
        self._visited(shape, finding := _Finding(), self._folded)
        return finding.has_summary

    def require_small(self, shape: Shape) -> None:
        """Raise `Grows` if a collection of a shape is too large."""
        if self._collections:
            live = self.numbers(shape, _Live(self._named))
            self._visited(shape, _Measuring(self._classes, live), self._collections)


def _least(number: Any) -> Any:
    return number.least if type(number) is Far else number


def _form(number: Any) -> Any:
    return (number.least, number.plus, number.minus) if type(number) is Far else number


def _ascending(forms: _Forms) -> dict[Kind, list[Any]]:
    found: dict[Kind, list[Any]] = {}
    for (kind, _), number in forms.items():
        found.setdefault(kind, []).append(number)
    # The least values are nearly always in the right order, which saves slow comparisons.
    return {kind: sorted(sorted(found[kind], key=_least)) for kind in sorted(found)}


class _Opening(Visitor):
    def __init__(self, far: dict[tuple[Kind, int], Any], summaries: dict[Any, Summary]) -> None:
        self._far = far
        self._summaries = summaries

    def number(self, kind: Kind, number: Any) -> Any:
        return self._far[kind, number]

    def collection(self, holder: Holder, value: Any) -> Any:
        value = super().collection(holder, value)
        if type(value) is not Summarised:
            return value
        return Partial(value.listed, Rest(self._summaries[holder.name], value.horizon, value.known))


class _Live(Noting):
    """Lists the numbers outside of the collections with some names."""

    def __init__(self, summaries: Container[object]) -> None:
        super().__init__()
        self._summaries = summaries

    def collection(self, holder: Holder, value: Any) -> Any:
        if holder.name in self._summaries:
            return value
        if holder.length is not None:  # a slice may have made `RunLengths` of a short sequence
            return [
                holder.item(x, self)
                for x in (value.elements() if type(value) is RunLengths else value)
            ]
        return super().collection(holder, value)


class _Folding(Visitor):
    """Gives each collection the form that it has in a shape."""

    def __init__(self, classes: Classes, summaries: dict[Any, Summary], live: Live) -> None:
        self._logs = classes.precision.logs
        self._summaries = summaries
        self._live = live

    def collection(self, holder: Holder, value: Any) -> Any:
        if holder.length is not None:
            value = RunLengths.of(value) if holder.length[0] in self._logs else tuple(value)
        if holder.name not in self._summaries:
            return super().collection(holder, value)
        if type(value) is Partial:
            value = Partial(super().collection(holder, value.listed), value.rest, value.removed)
        else:
            value = super().collection(holder, value)
        return self._summaries[holder.name].forgetting(value, self._live)


class _Measuring(Visitor):
    def __init__(self, classes: Classes, live: Live) -> None:
        self._classes = classes
        self._live = live

    def collection(self, holder: Holder, value: Any) -> Any:
        if type(value) is RunLengths:
            is_large = len(value.parts) > _MOST_SUMMARISED
        elif holder.length is not None:
            is_large = len(value) > _MOST_WHOLE
        else:
            is_large = self._is_large(holder, value.listed if type(value) is Summarised else value)
        if is_large:
            raise Grows(holder)
        return super().collection(holder, value)

    def _is_large(self, holder: Holder, elements: tuple[Any, ...]) -> bool:
        if (
            isinstance(holder.type, Bag)
            and max(map(elements.count, elements), default=0) > _MOST_SUMMARISED
        ):
            return True
        Visitor.collection(noting := Noting(), holder, elements)
        high = [(k, n) for k, n in set(noting.found) if n > self._classes.scale(k).floor]
        most = max(Counter(kind for kind, _ in high).values(), default=0)
        precision, live = self._classes.precision, self._live
        if holder.name is None or holder.name in precision.summaries:
            return most > _MOST_SUMMARISED
        old = sum(k in live and n < live[k][-1] and n not in live[k] for k, n in high)
        most_old = 0 if self._classes.design.only_grows(holder.variable, holder.type) else _MOST_OLD
        return most > _MOST_WHOLE or (old > most_old and not precision.keeps_old)


class _Finding(Visitor):
    has_summary = False

    def collection(self, holder: Holder, value: Any) -> Any:
        self.has_summary |= type(value) is Summarised
        return value
