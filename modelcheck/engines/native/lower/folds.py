"""Lowers `fold` to a loop that keeps the accumulator in a stack cell."""

from __future__ import annotations

from modelcheck.core.model.terms import Fold, Term
from modelcheck.engines.native.lower.bits import Cells
from modelcheck.engines.native.lower.context import Context
from modelcheck.engines.native.lower.domains import each_choice
from modelcheck.engines.native.lower.failures import checked_value
from modelcheck.engines.native.lower.scope import Memory, Scope, Value
from modelcheck.engines.native.lower.values import are_equal


def fold(c: Context, term: Fold, scope: Scope) -> Value:
    """Emit code that evaluates a fold, and checks each value of the accumulator for its bounds."""
    f = c.f
    accumulator = Cells(c, term.type)
    end = f.label("folded")

    def checked(part: Term, inner: Scope) -> Value:
        value = c.evaluate(c, part, inner)
        return checked_value(c, value, term.type, inner, f"`{term.name}`", "would be", part.span)

    def one(inner: Scope) -> None:
        before = accumulator.get()
        after = _detached(c, checked(term.body, inner.bind(term.name, before)))
        if term.until_stable:
            f.leave_if(are_equal(c, before, after), end)
        accumulator.put(after)

    accumulator.put(checked(term.initial, scope))
    each_choice(c, (term.binder,), scope, one, c.weights.of(term.body), occurrences=True)
    f.begin(end)
    return accumulator.get()


def _detached(c: Context, value: Value) -> Value:
    """Emit a copy of a wide value, which may be the accumulator itself, before that is written."""
    return Cells.holding(c, value).get() if isinstance(value, Memory) else value
