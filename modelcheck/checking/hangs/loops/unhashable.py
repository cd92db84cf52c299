"""Evaluates set operations without hashing, for the symbolic numbers of both kinds of proof."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from modelcheck.checking.hangs.loops.tables import TableEvaluators
from modelcheck.core.interpreter.frame import Evaluator
from modelcheck.core.model import terms as t


class UnhashableEvaluators(TableEvaluators):
    """Evaluators of sets that only compare elements. A set may also be `Growing`."""

    def members(self, whole: Any) -> Iterable[Any]:
        """Return values that stand for all elements of a collection."""
        return tuple(whole)

    def _build_shared(self, body: Evaluator) -> Evaluator:
        return body  # sharing would hash the arguments

    def _build(self, term: Any) -> Evaluator:
        match term:
            case t.SetOf(items):
                return self._applied(lambda *values: set_of(values), *items)
            case t.AsBag(members):
                return self._applied(tuple, members)
            case t.Subset(left, right):
                return self._applied(lambda a, b: all(x in b for x in self.members(a)), left, right)
            case t.Combine(operator, left, right):
                return self._applied(lambda a, b: _combined(operator, a, b), left, right)
        return super()._build(term)

    def _applied(self, function: Callable[..., Any], *operands: t.Term) -> Evaluator:
        evaluators = [self.of(operand) for operand in operands]
        return lambda frame: function(*[evaluate(frame) for evaluate in evaluators])


def distinct(values: Iterable[Any]) -> tuple[Any, ...]:
    """Return the values without repetitions, in their order."""
    found: list[Any] = []
    for value in values:
        if value not in found:
            found.append(value)
    return tuple(found)


def set_of(values: Iterable[Any]) -> tuple[Any, ...]:
    """Return the set of these values."""
    return tuple(sorted(distinct(values)))


def _combined(operator: str, left: Any, right: Any) -> Any:
    if operator != "minus" and (type(left) is tuple) != (operator == "intersect"):
        left, right = right, left  # a union starts from a `Growing`, an intersection from a tuple
    if operator == "intersect":
        return tuple(element for element in left if element in right)
    if type(left) is not tuple:
        removed, added = (right, ()) if operator == "minus" else ((), right)
        return left.changed(removed, added, is_bag=False)
    if operator == "minus":
        return tuple(element for element in left if element not in right)
    return set_of((*left, *right))
