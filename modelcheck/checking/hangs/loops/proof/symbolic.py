"""Extends the interpreter to numbers and collections that depend on the round.

Most expressions need nothing here, because such values work in Python's operators. The others
hash, count or list elements. A symbolic value rejects all three, so an expression that is missing
here can only make a proof fail.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any, Literal, cast

from attrs import evolve

from modelcheck.checking.hangs.loops.opening import Numbers
from modelcheck.checking.hangs.loops.proof.collections import (
    Log,
    Many,
    interval,
    lines_in,
    numbers_from,
    size_of,
)
from modelcheck.checking.hangs.loops.proof.numbers import (
    CannotTell,
    Line,
    NotProved,
    at_least,
    ends,
    is_exact,
)
from modelcheck.checking.hangs.loops.tables import TableSemantics
from modelcheck.checking.hangs.loops.unhashable import UnhashableEvaluators, distinct, set_of
from modelcheck.core.interpreter.choices import acceptance, choices
from modelcheck.core.interpreter.frame import Evaluator, Frame
from modelcheck.core.interpreter.next_state import Execution
from modelcheck.core.interpreter.statements import Statements
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model import terms as t
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.statements import Bind, Guard, Repeat
from modelcheck.core.model.types import Bag, Seq
from modelcheck.core.model.values import State
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.stopping import poll

_Rest = Literal["by examples", "skipped", "filtered out"]


@frozen
class _Listing(t.Typed):
    """An expression for the values that a binder visits, as a tuple.

    rest     what happens with the unlisted elements of a growing collection: one example stands for
             all that match a pattern; they are skipped; or the binder's `where` must reject them
    repeats  whether equal elements of a bag or sequence are each visited
    """

    binder: t.Binder
    rest: _Rest
    repeats: bool


@frozen
class _Agreed(t.Typed):
    """A condition that must have the same value for every possible old entry of a table."""

    condition: t.Term


class _Ambiguous(Exception):
    """A table may have any of so many values at a key."""

    def __init__(self, count: int) -> None:
        self.count = count


def _agreeing(term: t.Forall | t.Exists) -> t.Forall | t.Exists:
    *others, last = term.binders
    body = term.body
    if last.where is not None and not last.lets:
        body = (
            t.Implies(last.where, body) if isinstance(term, t.Forall) else t.And((last.where, body))
        )
        last = evolve(last, where=None)
    return evolve(term, binders=(*others, last), body=cast(t.Term, _Agreed(body)))


def _listed(binders: Iterable[t.Binder], rest: _Rest, *, repeats: bool = False) -> Any:
    return tuple(
        binder
        if isinstance(binder.domain, t.Subsets)
        else evolve(binder, domain=t.Values(cast(t.Term, _Listing(binder, rest, repeats))))
        for binder in binders
    )


class SymbolicEvaluators(UnhashableEvaluators):
    """Evaluators for the sparse design."""

    _last: tuple[State, frozenset[Line]] = ((), frozenset())
    _answers: Iterator[int] | None = None
    """Inside of `_Agreed`, which value each ambiguous lookup returns."""

    def members(self, whole: Any) -> tuple[Any, ...]:
        """Return the listed elements of a collection, and an example for each pattern."""
        return _members(whole)

    def interval(self, low: Any, high: Any) -> Any:
        """Return the numbers `low..high`."""
        if isinstance(low, int) and isinstance(high, int):
            return range(low, high + 1)
        if isinstance(width := high - low, int):
            return tuple(low + n for n in range(width + 1))
        return () if high < low else interval(low, high)

    def _build(self, term: Any) -> Evaluator:
        match term:
            case _Listing():
                return self._listing(term)
            case _Agreed(condition):
                return self._agreed(self.of(condition))
            case Numbers():
                return self._numbers(term)
            case t.Forall() | t.Exists() if term.binders:
                term = _agreeing(term)
                term = evolve(term, binders=_listed(term.binders, "by examples"))
            case t.The():  # if an example fits, its value is all that is known of the result
                term = evolve(term, binder=_listed([term.binder], "by examples")[0])
            case t.Sum():
                term = evolve(term, binders=_listed(term.binders, "filtered out", repeats=True))
            case t.Fold():
                term = evolve(term, binder=_listed([term.binder], "filtered out", repeats=True)[0])
            case t.Count():
                return self._count(term)
            case t.Collect():
                walk, head = (
                    choices(_listed(term.binders, "by examples"), self.of),
                    self.of(term.head),
                )
                return lambda frame: _collected([head(frame) for _ in walk(frame)])
            case t.Size(collection):
                return self._applied(size_of, collection)
            case t.At(sequence, index):
                return self._applied(_at, sequence, index)
            case t.Extreme(which, collection):
                return self._applied(lambda whole: _extreme(which, whole), collection)
        return super()._build(term)

    def _numbers(self, term: Numbers) -> Evaluator:
        low = self.of(term.low)

        def numbers(frame: Frame) -> Any:
            if not is_exact(least := low(frame)):
                raise CannotTell("a range begins at a number that is not known")
            if frame.state is not self._last[0]:
                self._last = frame.state, lines_in(frame.state)
            lines = self._last[1] | lines_in(tuple(frame.names.values()))
            near, beyond = numbers_from(ends(least)[0], lines)
            if term.part != "all":
                return near if term.part == "near" else beyond
            near = near if isinstance(near, Many) else Many(near, ())
            return Many(near.listed, near.patterns + beyond.patterns)

        return numbers

    def _value_at(self, table: tuple[Any, Any], key: Any) -> Any:
        default, entries = table
        values = (entries if isinstance(entries, Many) else Many(entries, ())).values_at(
            key, default
        )
        if len(values) == 1:
            return values[0]
        if self._answers is None:
            raise CannotTell("a map is read at a key that may have several values")
        if (answer := next(self._answers, None)) is None:
            raise _Ambiguous(len(values))
        return values[answer]

    def _agreed(self, condition: Evaluator) -> Evaluator:
        def agreed(frame: Frame) -> Any:
            outer, results = self._answers, set[bool]()
            waiting: list[tuple[int, ...]] = [()]
            try:
                while waiting and len(results) < 2:
                    poll()
                    self._answers = iter(answers := waiting.pop())
                    try:
                        results.add(condition(frame))
                    except _Ambiguous as ambiguous:
                        waiting += [(*answers, n) for n in range(ambiguous.count)]
            finally:
                self._answers = outer
            if len(results) > 1:
                raise CannotTell("a condition differs among the older entries of a map")
            return results.pop()

        return agreed

    def _count(self, term: t.Count) -> Evaluator:
        def counting(rest: _Rest) -> Evaluator:
            listed = evolve(term, binders=_listed(term.binders, rest, repeats=True))
            return Evaluators._build(self, listed)

        of_listed, of_all = counting("skipped"), counting("by examples")

        def count(frame: Frame) -> Any:
            number = of_listed(frame)
            return number if of_all(frame) == number else at_least(number)

        return count

    def _listing(self, listing: _Listing) -> Evaluator:
        binder = listing.binder
        accept = acceptance(binder, self.of)
        merges = False
        if isinstance(binder.domain, t.Interval):
            domain = self._applied(self.interval, binder.domain.low, binder.domain.high)
        else:
            assert isinstance(binder.domain, t.Values)
            domain = self.of(binder.domain.term)
            merges = isinstance(binder.domain.term.type, Bag | Seq) and not listing.repeats

        def values(frame: Frame) -> Any:
            whole = domain(frame)
            whole = whole.elements() if isinstance(whole, Log) else whole
            listed = whole.listed if isinstance(whole, Many) else whole
            listed = distinct(listed) if merges else listed
            if not isinstance(whole, Many) or listing.rest == "skipped":
                return listed
            if listing.rest == "by examples":
                return (*listed, *whole.examples())
            for frame.names[binder.name] in whole.examples():
                if accept is None or accept(frame):
                    raise CannotTell("a loop visits all elements of a growing collection")
            return listed

        return values


def _collected(values: list[Any]) -> Any:
    """Return the set of these values. An inexact one may stand for many elements."""
    listed = set_of(filter(is_exact, values))
    patterns = tuple(value for value in values if not is_exact(value))
    return Many(listed, patterns) if patterns else listed


def _members(whole: Any) -> tuple[Any, ...]:
    whole = whole.elements() if isinstance(whole, Log) else whole
    return (*whole.listed, *whole.examples()) if isinstance(whole, Many) else tuple(whole)


def _at(sequence: Any, index: Any) -> Any:
    if not 1 <= index <= size_of(sequence):
        raise NotProved("a runtime error")
    return sequence[index - 1]


def _extreme(which: str, whole: Any) -> Any:
    if not whole:
        raise NotProved("a runtime error")
    return (min if which == "min" else max)(_members(whole))


class _Statements(Statements):
    def _repeat(self, statement: Repeat) -> Execution:
        binders = _listed(statement.binders, "filtered out")
        return super()._repeat(evolve(statement, binders=binders))


class SymbolicSemantics(TableSemantics):
    """The steps of the sparse design, from a state that depends on the round.

    An instance whose argument is inexact stands for all that have such an argument.
    """

    def __init__(self, model: Model, evaluators: SymbolicEvaluators | None = None) -> None:
        evaluators = evaluators or SymbolicEvaluators()
        super().__init__(evolve(model, actions=tuple(map(_by_examples, model.actions))), evaluators)
        self.statements = _Statements(evaluators)


def _by_examples(action: Action) -> Action:
    # An instance is disabled if some guard is false, even if it is not known which.
    enabled: t.Term = t.Truth(True)
    for line in reversed(action.guards):
        assert isinstance(line, Guard | Bind)
        if isinstance(line, Guard):
            enabled = t.And((line.condition, enabled))
        else:
            enabled = t.Let(line.name, line.value, enabled)
    body = (Guard(cast(t.Term, _Agreed(enabled))), *action.body)
    return evolve(action, binders=_listed(action.binders, "by examples"), body=body)
