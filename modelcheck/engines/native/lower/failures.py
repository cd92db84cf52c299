"""Emits the checks for runtime errors in expressions: `range`, `capacity` and `undefined`.

A failed check calls `scope.fail`, which emits whatever the surrounding code does about an error.
Machine code builds no message. It only saves the values that the message will quote (`shown`), and
Python later passes them to the check's `describe` callback.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, Literal

from modelcheck.core.analysis.exceeded import reported_kind
from modelcheck.core.model.error_text import index_failure, no_key_failure, overflow_failure
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import ErrorKind
from modelcheck.core.model.statements import Effect
from modelcheck.core.model.terms import Function, Term
from modelcheck.core.model.types import INT, Set, Type
from modelcheck.engines.native.ir import Flag, Operand
from modelcheck.engines.native.lower.context import Context
from modelcheck.engines.native.lower.enumeration import rank_of
from modelcheck.engines.native.lower.parts import length_of
from modelcheck.engines.native.lower.scope import (
    Describe,
    ErrorSite,
    Scope,
    Value,
    Word,
    most_in,
    with_most,
)
from modelcheck.engines.native.lower.values import Exceeded, bail_out_if, coerce, set_type
from modelcheck.support.source import Span

# --- failures ---


def fail_here(
    c: Context,
    scope: Scope,
    kind: ErrorKind,
    describe: Describe,
    span: Span | None,
    shown: Sequence[Value] = (),
    exceeded: Type | None = None,
) -> None:
    """Emit an unconditional runtime error, which ends the evaluation and the current block."""
    if c.f.reachable:
        types = tuple(value.type for value in shown)
        scope.fail(ErrorSite(kind, describe, span, None, types, exceeded), shown)


def undefined_if(
    c: Context,
    wrong: Flag,
    scope: Scope,
    describe: Describe,
    span: Span | None,
    shown: Sequence[Value] = (),
) -> None:
    """Emit a check that fails with an `undefined` error if the flag `wrong` is true."""
    bail_out_if(c, wrong, lambda: fail_here(c, scope, "undefined", describe, span, shown))


def checked_value(
    c: Context, value: Value, to: Type, scope: Scope, what: str, verb: str, span: Span | None
) -> Value:
    """Emit the conversion of a value to type `to`, with a runtime error if it does not fit.

    `what` and `verb` start the error message, as in "`x` of `f`" and "would be".
    """

    def misfit(kind: Literal["range", "capacity"], number: Operand, exceeded: Exceeded) -> None:
        def describe(shown: Sequence[Any]) -> Failure:
            offending = exceeded.offending(shown[0])
            return overflow_failure(what, verb, to, exceeded.type, offending)

        reported = reported_kind(kind, to, c.model.probed)
        fail_here(c, scope, reported, describe, span, [Word(INT, number)], exceeded.type)

    return coerce(c, value, to, misfit)


def passed_value(
    c: Context, value: Value, to: Type, scope: Scope, what: str, verb: str, span: Span | None
) -> Value:
    """Do as `checked_value`, for an argument or a result, which need not be stored as `to` is.

    A set keeps its bound, so that a short list does not become a wide bit set.
    """
    if not (isinstance(to, Set) and isinstance(value.type, Set)):
        return checked_value(c, value, to, scope, what, verb, span)
    most = most_in(value)
    if to.bound is None:
        to = set_type(to.element, most)
    return with_most(checked_value(c, value, to, scope, what, verb, span), most)


def passed_arguments(
    c: Context, callee: Function | Effect, arguments: Sequence[Term], scope: Scope
) -> dict[str, Value]:
    """Emit the evaluation and the checks of a call's arguments; return them by parameter."""
    names = {}
    for (name, type_), argument in zip(callee.parameters, arguments, strict=True):
        value = c.evaluate(c, argument, scope)
        what = f"`{name}` of `{callee.name}`"
        names[name] = passed_value(c, value, type_, scope, what, "would be", argument.span)
    return names


def slot_of(c: Context, key: Type, index: Value, scope: Scope, span: Span | None) -> Operand:
    """Emit the position of `index` among the values of a key type; undefined if it is outside."""

    def describe(shown: Sequence[Any]) -> Failure:
        return no_key_failure(key, shown[0], index.type)

    def misfit(*_: object) -> None:
        fail_here(c, scope, "undefined", describe, span, [index])

    return rank_of(c, coerce(c, index, key, misfit))


def position_in(
    c: Context, sequence: Value, index: Operand, scope: Scope, span: Span | None
) -> Operand:
    """Emit the position from 0 of an index from 1; undefined if it is outside the sequence."""
    length = length_of(c, sequence)
    position = c.f.sub(index, 1)
    outside = c.f.icmp("uge", position, length)
    shown = Word(INT, index), Word(INT, length)
    undefined_if(c, outside, scope, lambda values: index_failure(*values), span, shown)
    return position
