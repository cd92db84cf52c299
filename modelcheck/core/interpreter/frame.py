"""The interpreter's evaluation environment, and its exception for runtime errors."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeAlias

from attrs import evolve

from modelcheck.core.model.error_text import no_key_failure
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.terms import Term
from modelcheck.core.model.types import Type
from modelcheck.core.model.values import State, Value, key_positions
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import Span


@define(eq=False)
class Frame:
    """The environment in which an expression is evaluated: the state and the bound names.

    state   the state that variables are read in
    names   the bound names; flat, since names are unique in scope
    after   the state after the step, None where there is no step
    result  (value,) if the step returned a value from an operation, else ()
    calls   inside a call of a shared function, the outcomes of the shared calls so far; else None
    """

    state: State
    names: dict[str, Value]
    after: State | None = None
    result: tuple[Value, ...] = ()
    calls: dict[object, Any] | None = None


# `Any` and not `Value`: the resolver guarantees that a value matches its expression's type,
# and repeating that in casts would obscure the semantics.
Evaluator: TypeAlias = Callable[[Frame], Any]
"""A compiled expression: returns its value in a frame, or raises `Failed`."""

Of: TypeAlias = Callable[[Term], Evaluator]
"""Compiles an expression: `of(term)` is the evaluator of `term`."""


class Failed(Exception):
    """The exception that carries a model's runtime error out of the interpreter."""

    def __init__(self, failure: Failure) -> None:
        super().__init__(failure.reason)
        self.failure = failure


def undefined(reason: str, span: Span | None) -> Failed:
    """Return the exception to raise for an expression whose value is undefined."""
    return Failed(Failure("undefined", reason, span))


def slot(key: Type, index: Value, index_type: Type, span: Span | None) -> int:
    """Return the position of `index` among the values of the type `key`.

    Raises Failed if it is not one of them.
    """
    position = key_positions(key).get(index)
    if position is not None:
        return position
    raise Failed(evolve(no_key_failure(key, index, index_type), span=span))


def slot_evaluator(key: Type, index: Term, span: Span | None, of: Of) -> Evaluator:
    """Build an evaluator of the `slot` of an expression's value."""
    evaluate = of(index)
    positions = key_positions(key)

    def position(frame: Frame) -> int:
        value = evaluate(frame)
        found = positions.get(value)
        return slot(key, value, index.type, span) if found is None else found

    return position


def unless_empty(
    whole: Evaluator, part: Callable[[Any], Any], reason: str, span: Span | None
) -> Evaluator:
    """Build an evaluator of a part of a collection or option, undefined if that is empty."""

    def evaluate(frame: Frame) -> Any:
        value = whole(frame)
        if not value:
            raise undefined(reason, span)
        return part(value)

    return evaluate
