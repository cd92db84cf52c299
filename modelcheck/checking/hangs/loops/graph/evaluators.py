"""Extends the interpreter to `Far` numbers, `RunLengths` and `Partial` collections.

Most expressions need nothing here, because these values work in Python's operators. They reject
hashing, counting and listing, so an expression that is missing here can only end a proof.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import Any, NamedTuple, TypeAlias, cast

from attrs import evolve

from modelcheck.checking.hangs.loops.bounds import NAMES_THE_BOUND
from modelcheck.checking.hangs.loops.graph.classes import Classes
from modelcheck.checking.hangs.loops.graph.numbers import (
    MOST_LISTED,
    TOO_MANY_NUMBERS,
    Cases,
    Far,
    Refusal,
    gaps_in,
    key,
)
from modelcheck.checking.hangs.loops.graph.runs import RunLengths
from modelcheck.checking.hangs.loops.graph.summaries import Partial
from modelcheck.checking.hangs.loops.opening import (
    Numbers,
    Selecting,
    binders_of,
    numbers_of,
    selected,
    with_binders,
)
from modelcheck.checking.hangs.loops.unhashable import UnhashableEvaluators, distinct, set_of
from modelcheck.core.interpreter.choices import acceptance, choices, domain_values
from modelcheck.core.interpreter.frame import Evaluator, Frame, undefined
from modelcheck.core.interpreter.next_state import Execution
from modelcheck.core.interpreter.statements import Statements
from modelcheck.core.model import terms as t
from modelcheck.core.model.statements import Repeat
from modelcheck.core.model.types import Bag, Bool, Seq, Set, Sort
from modelcheck.core.model.visit import free_names
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span
from modelcheck.support.stopping import poll


class Domain(NamedTuple):
    """The values of a binder in the current case.

    other  returns any value that is not listed, with a case for each; None if there is none
    """

    listed: Iterable[Any]
    other: Callable[[], Any] | None = None


DomainOf: TypeAlias = Callable[[Frame], Domain]

_PLACED = t.Arithmetic | t.Compare | t.Lookup | t.Size | t.Extreme | t.Fold | t.Combine | t.Subset


@frozen
class _Listing(t.Typed):
    """An expression for the listed values of a binder. No other value may satisfy `matters`."""

    binder: t.Binder
    matters: t.Term
    repeats: bool


class FarEvaluators(UnhashableEvaluators):
    """The evaluators of the sparse design in the exact graph."""

    def __init__(self, classes: Classes, cases: Cases) -> None:
        super().__init__()
        self._classes = classes
        self._cases = cases

    def _build(self, term: Any) -> Evaluator:
        # A binder gets the values of `Numbers` from `domain`.
        if self._classes.design.bounds.is_mention(term) or isinstance(term, Numbers):
            return _refusing(Refusal(NAMES_THE_BOUND, term.span))
        evaluate = self._special(term) or super()._build(term)
        if term.span in self._classes.design.flow.computed:
            evaluate = self._noting(evaluate, term.span)
        return _placed(evaluate, term) if isinstance(term, _PLACED) else evaluate

    def _noting(self, evaluate: Evaluator, span: Span) -> Evaluator:
        """Note the greatest exact value of an expression, so that a later graph can keep it."""
        seen = self._classes.precision.seen

        def noting(frame: Frame) -> Any:
            if type(value := evaluate(frame)) is int and abs(value) > seen.get(span, 0):
                seen[span] = abs(value)
            return value

        return noting

    def _special(self, term: Any) -> Evaluator | None:
        match term:
            case _Listing():
                return self._listing(term)
            case t.Forall() | t.Exists() if not all(map(_is_plain, term.binders)):
                decides = self._decider(term.binders, selected(term))
                return decides if isinstance(term, t.Exists) else lambda f: not decides(f)
            case t.Count() | t.Sum() | t.The():
                return super()._build(self.listed(term))
            case t.Collect():
                walk, head = choices(self.listed(term).binders, self.of), self.of(term.head)
                return lambda frame: set_of([head(frame) for _ in walk(frame)])
            case t.Size(whole) if isinstance(whole.type, Seq):
                return self._applied(_length, whole)
            case t.Slice(whole, low, None):
                return self._applied(lambda s, first: _cut(s, first, _length(s)), whole, low)
            case t.Slice(whole, low, high) if high is not None:
                return self._applied(_cut, whole, low, high)
            case t.At(whole, index):

                def at(sequence: Any, position: Any) -> Any:
                    if not (part := _cut(sequence, position, position)):
                        raise undefined("a position is outside of its sequence", term.span)
                    return part[0]

                return self._applied(at, whole, index)
        return None

    # --- binders ---

    def domain(self, binder: t.Binder, *, repeats: bool = False) -> DomainOf:
        """Build the evaluator of a binder's domain.

        repeats  whether equal elements of a bag or sequence are each visited
        """
        if (numbers := numbers_of(binder)) is not None:
            return self._numbers(numbers, id(binder))
        if isinstance(binder.domain, t.Interval):
            low, high = self.of(binder.domain.low), self.of(binder.domain.high)
            return lambda frame: self._between(low(frame), high(frame), id(binder))
        if isinstance(binder.domain, t.Subsets):
            subsets = domain_values(binder.domain, self.of)
            return lambda frame: Domain(subsets(frame))
        whole = self.of(binder.domain.term)
        merges = isinstance(binder.domain.term.type, Bag | Seq) and not repeats

        def values(frame: Frame) -> Domain:
            found, other = whole(frame), None
            if type(partial := found) is Partial:
                found, other = partial.listed, lambda: partial.forgotten(id(binder))
            if merges:
                found = distinct(found.elements() if type(found) is RunLengths else found)
            return Domain(tuple(found), other)

        return values

    def _numbers(self, numbers: Numbers, name: int) -> DomainOf:
        cases, first = self._cases, self.of(numbers.low)
        kind = self._classes.kind(numbers.slot)
        near, beyond = numbers.part != "beyond", numbers.part != "near"

        def values(frame: Frame) -> Domain:
            low = first(frame)

            def other() -> Any:
                number = cases.unlisted(name, kind, near=near, beyond=beyond)
                cases.require(number >= low)
                return number

            return Domain(cases.listed(kind, low) if near else (), other)

        return values

    def _between(self, low: Any, high: Any, name: int) -> Domain:
        cases = self._cases
        if high < low:
            return Domain(())
        if type(width := cases.settled(high - low)) is not Far:
            if width > MOST_LISTED:
                raise Refusal(TOO_MANY_NUMBERS)
            return Domain([low + n for n in range(width + 1)])
        kind = cases.gaps[gaps_in(width.plus)[0]].kind if width.plus else None
        if kind is None:
            raise Refusal("a range ends at a difference of counters")

        def other() -> Any:
            number = cases.unlisted(name, kind, near=True, beyond=True)
            cases.require(low <= number <= high)
            return number

        return Domain([number for number in cases.listed(kind, low) if number <= high], other)

    def _decider(self, binders: Sequence[t.Binder], body: t.Term) -> Evaluator:
        """Build an evaluator that is true if the body holds for some choice of the binders."""
        if not binders:
            return self.of(body)
        binder, cases = binders[0], self._cases
        domain = self.domain(binder)
        holds_for = self._test(binder, self._decider(binders[1:], body))
        free = sorted({name.name for name in free_names(t.Exists(tuple(binders), body))})

        def decides(frame: Frame) -> bool:
            poll()
            listed, other = domain(frame)
            if any(holds_for(frame, value) for value in listed):
                return True
            if other is None or not cases.is_possible(lambda: holds_for(frame, other())):
                return False
            question = id(binder), tuple([key(frame.names[name]) for name in free])
            return cases.guess(question, (False, True))

        return decides

    def _test(self, binder: t.Binder, condition: Evaluator) -> Callable[[Frame, Any], bool]:
        name, accept = binder.name, acceptance(binder, self.of)

        def holds_for(frame: Frame, value: Any) -> bool:
            frame.names[name] = value
            return bool((accept is None or accept(frame)) and condition(frame))

        return holds_for

    def listed(self, node: Selecting) -> Any:
        """Return a node that visits only the listed values, and refuses if others may matter."""
        binders, repeats = binders_of(node), isinstance(node, t.Count | t.Sum)

        def listing(at: int, binder: t.Binder) -> t.Binder:
            matters = t.Exists(binders[at + 1 :], selected(node))
            values = _Listing(binder, matters, repeats, span=node.span)
            return evolve(binder, domain=t.Values(cast(t.Term, values)))

        return with_binders(
            node, [b if _is_plain(b) else listing(at, b) for at, b in enumerate(binders)]
        )

    def _listing(self, listing: _Listing) -> Evaluator:
        domain = self.domain(listing.binder, repeats=listing.repeats)
        matters = self._test(listing.binder, self.of(listing.matters))

        def values(frame: Frame) -> Any:
            listed, other = domain(frame)
            if other is not None and self._cases.is_possible(lambda: matters(frame, other())):
                raise Refusal("the design visits a number of values that grows", listing.span)
            return listed

        return _placed(values, listing)


class FarStatements(Statements):
    """The statements of the sparse design in the exact graph."""

    def _repeat(self, statement: Repeat) -> Execution:
        assert isinstance(self._evaluators, FarEvaluators)
        return super()._repeat(self._evaluators.listed(statement))


def _is_plain(binder: t.Binder) -> bool:
    """Return true if the values of a binder are always a tuple that needs no hashing."""
    if not isinstance(binder.domain, t.Values) or numbers_of(binder) is not None:
        return isinstance(binder.domain, t.Subsets)
    whole = binder.domain.term
    has_no_numbers = isinstance(whole.type, Set) and isinstance(whole.type.element, Sort | Bool)
    return has_no_numbers or isinstance(whole, t.Universe)


def _length(sequence: Any) -> Any:
    return sequence.length if type(sequence) is RunLengths else len(sequence)


def _cut(sequence: Any, first: Any, last: Any) -> Any:
    if type(sequence) is tuple and type(first) is int and type(last) is int:
        return sequence[max(1, first) - 1 : max(0, last)]
    return RunLengths.of(sequence).cut(first, last)


def _refusing(refusal: Refusal) -> Evaluator:
    def refuse(frame: Frame) -> Any:
        raise refusal

    return refuse


def _placed(evaluate: Evaluator, term: t.Typed | t.Term) -> Evaluator:
    """Add the expression's source location to its `Refusal`, and turn Python's errors into one."""
    reason = "the design needs all elements of a collection that grows"
    if isinstance(term, t.Arithmetic):
        reason = "the design multiplies or divides a counter"
    elif isinstance(term, t.Lookup):
        reason = "the design uses a counter as the key of a map that has only some numbers as keys"

    def placed(frame: Frame) -> Any:
        try:
            return evaluate(frame)
        except Refusal as refusal:
            refusal.span = refusal.span or term.span
            raise
        except TypeError:
            raise Refusal(reason, term.span) from None

    return placed
