"""Keeps more elements from hiding a runtime error, as they could in `m in net.sent or log[i] > 0`.

As in the docstring of this package, t is a state that covers the state s. An expression is
*exposed* if an error in s implies one in t.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from attrs import evolve

from modelcheck.core.analysis.covering.refusal import Obstacle, Refused
from modelcheck.core.analysis.covering.sets import CoveredSets
from modelcheck.core.analysis.monotonicity import Direction, Names
from modelcheck.core.analysis.possible_errors import errors_of, has_own_errors
from modelcheck.core.model import terms as core
from modelcheck.core.model.types import Range
from modelcheck.core.model.visit import rebuilt
from modelcheck.support.source import Span

_ANY_COUNT = Range(0, 1 << 48)


class _Hidden(Exception):
    """Raised within an expression, whose parts may be in another file than the user's line."""


class Exposer:
    """Rewrites expressions to exposed ones with the same values. Its methods raise Refused."""

    def __init__(self, sets: CoveredSets) -> None:
        self._sets = sets
        self._functions: dict[tuple[int, tuple[Direction, ...], bool | None], core.Function] = {}

    def exposed[T](self, part: T, names: Names, at: Span | None, value: bool | None = None) -> T:
        """Return an expression, or a tuple of them that are all evaluated, in exposed form.

        value  the value that it is known to have in t
        """
        try:
            result: T = self._of(part, names, value)
        except _Hidden:
            raise Refused(Obstacle.HIDDEN_ERROR, at) from None
        return result

    def binders(
        self, binders: Sequence[core.Binder], names: Names, at: Span | None
    ) -> tuple[core.Binder, ...]:
        """Return in exposed form the binders of an action or a loop, which try every choice."""
        try:
            return self._of_binders(binders, names)[0]
        except _Hidden:
            raise Refused(Obstacle.HIDDEN_ERROR, at) from None

    def _of(self, part: Any, names: Names, value: bool | None = None) -> Any:
        sets = self._sets
        if not (sets.affect(part, names) and errors_of(part)):
            return part
        match part:
            case core.Not(operand):
                opposite = None if value is None else not value
                return evolve(part, operand=self._of(operand, names, opposite))
            case core.And(operands) | core.Or(operands):
                goes_on = isinstance(part, core.And)
                return evolve(part, operands=self._in_turn(operands, names, goes_on, value))
            case core.Implies(left, right):
                _require(not errors_of(right) or sets.of(left, names) in Direction.UP)
                left, right = self._of(left, names), self._of(right, names, value or None)
                return evolve(part, left=left, right=right)
            case core.If(condition, then, otherwise) if not sets.affect(condition, names):
                then, otherwise = self._of(then, names, value), self._of(otherwise, names, value)
                return evolve(part, then=then, otherwise=otherwise)
            case core.Let(name, bound, body):
                body = self._of(body, {**names, name: sets.of(bound, names)}, value)
                return evolve(part, value=self._of(bound, names), body=body)
            case core.Call():
                return self._of_call(part, names, value)
            case core.Forall() | core.Exists():
                return self._of_quantifier(part, names, value)
            case core.Count(binders, body) | core.Sum(binders, body):
                binders, inner = self._of_binders(binders, names)
                return evolve(part, binders=binders, body=self._of(body, inner))
            case core.Collect(head, binders):
                binders, inner = self._of_binders(binders, names)
                return evolve(part, binders=binders, head=self._of(head, inner))
            case core.Read(_, key) | core.Lookup(_, key):
                _require(not sets.affect(key, names))  # the elements do not decide if it exists
            case _:
                is_strict = isinstance(part, tuple | core.Strict | core.Domain)
                _require(is_strict and not has_own_errors(part))
        return rebuilt(part, lambda child: self._of(child, names) if _is_code(child) else child)

    def _in_turn(
        self, operands: Sequence[core.Term], names: Names, goes_on: bool, value: bool | None
    ) -> tuple[core.Term, ...]:
        """Expose operands that are evaluated for as long as they have the value `goes_on`."""
        if value is goes_on:  # t has evaluated them all
            return tuple(self._of(operand, names, value) for operand in operands)
        further = Direction.UP if goes_on else Direction.DOWN
        for number, operand in enumerate(operands):
            earlier = self._sets.of(tuple(operands[:number]), names)
            _require(earlier in further or not errors_of(operand))
        return tuple(self._of(operand, names) for operand in operands)

    def _of_call(self, call: core.Call, names: Names, value: bool | None) -> core.Call:
        function = call.function
        # An argument or a result that differs must always fit its type.
        _require(not (self._sets.affect(call.arguments, names) and has_own_errors(call)))
        _require(self._sets.of(call, names) is Direction.SAME or not has_own_errors(function))
        ways = tuple(self._sets.of(argument, names) for argument in call.arguments)
        key = (id(function), ways, value)
        if key not in self._functions:
            inner = dict(zip((name for name, _ in function.parameters), ways, strict=True))
            self._functions[key] = evolve(function, body=self._of(function.body, inner, value))
        arguments = self._of(call.arguments, names)
        return evolve(call, function=self._functions[key], arguments=arguments)

    def _of_quantifier(
        self, term: core.Forall | core.Exists, names: Names, value: bool | None
    ) -> core.Term:
        binders, inner = self._of_binders(term.binders, names)
        is_forall = isinstance(term, core.Forall)
        if value is is_forall:  # t has tried every choice
            return evolve(term, binders=binders, body=self._of(term.body, inner, value))
        # A quantifier ends at the first choice that decides it, which s may lack. A count does not.
        body = self._of(term.body, inner)
        deciding = core.Count(binders, core.Not(body) if is_forall else body, type=_ANY_COUNT)
        return core.Compare("<" if is_forall else ">=", (deciding,), (core.literal(1),))

    def _of_binders(
        self, binders: Sequence[core.Binder], names: Names
    ) -> tuple[tuple[core.Binder, ...], Names]:
        exposed = []
        for binder in binders:
            choices, inner = self._sets.of_choices((binder,), names)
            _require(choices in Direction.UP)
            lets = tuple((name, self._of(bound, inner)) for name, bound in binder.lets)
            domain, where = self._of(binder.domain, names), self._of(binder.where, inner)
            exposed.append(evolve(binder, domain=domain, where=where, lets=lets))
            names = inner
        return tuple(exposed), names


def _require(condition: bool) -> None:
    if not condition:
        raise _Hidden


def _is_code(child: object) -> bool:
    return isinstance(child, tuple | core.Term)
