"""Decides what becomes of an expression in one fixed state as some parameters rise without end.

`term < MAX` becomes true, whatever `term` is. `term < min(MAX, 3)` and `empty(q) and n < MAX` do
not, although they mention `MAX`. This is an evaluation with trends in the place of values. It is
exact or gives `UNKNOWN`, and it must hold however fast each of the parameters rises.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from collections.abc import Set as Names
from enum import Enum, auto

from modelcheck.core.analysis.members import is_unbounded
from modelcheck.core.model import terms as core
from modelcheck.core.model.terms import Term
from modelcheck.core.model.types import Map, Range, Sort, Type
from modelcheck.core.model.visit import children, dependencies, names_read


class _Trend(Enum):
    """`FIXED` is some value that no longer changes. So are `TRUE` and `FALSE`."""

    RISES = auto()
    FALLS = auto()
    TRUE = auto()
    FALSE = auto()
    FIXED = auto()
    UNKNOWN = auto()


RISES, FALLS, TRUE, FALSE, FIXED, UNKNOWN = _Trend
_SETTLED = frozenset({TRUE, FALSE, FIXED})
_OPPOSITE = {RISES: FALLS, FALLS: RISES, TRUE: FALSE, FALSE: TRUE, FIXED: FIXED, UNKNOWN: UNKNOWN}


def becomes_true(condition: Term, rising: Names[str]) -> bool:
    """Return true if the condition holds in any given state once the parameters are high enough."""
    return _Trends(rising).of(condition, {}) is TRUE


def rises(number: Term, rising: Names[str]) -> bool:
    """Return true if the number exceeds every value as the parameters rise."""
    return _Trends(rising).of(number, {}) is RISES


def is_infinite(type_: Type, rising: Names[str]) -> bool:
    """Return true if a type has infinitely many values, or ever more as the parameters rise."""
    return is_unbounded(type_) or not rising.isdisjoint(dependencies(type_))


def parameters_in(part: object) -> set[str]:
    """Return the parameters on which a value depends; not those that only bound its type."""
    found: set[str] = set()
    seen: set[int] = set()
    waiting = [part]
    while waiting:
        match node := waiting.pop():
            case core.Parameter(name):
                found.add(name)
            case core.Function():  # the types of its parameters and result only ask for room
                waiting += [] if id(node) in seen else [node.body]
                seen.add(id(node))
            case core.Universe(type_) | core.Majority(_, type_) | core.MapOf(type=Map(type_)):
                found |= dependencies(type_)
                waiting += children(node)
            case _:
                waiting += children(node)
    return found


class _Trends:
    def __init__(self, rising: Names[str]) -> None:
        self._rising = rising
        self._calls: dict[object, _Trend] = {}  # nesting multiplies the calls of a `let`

    def of(self, term: Term, names: Mapping[str, _Trend]) -> _Trend:
        """Evaluate an expression. A local name that is not in `names` is `FIXED`."""

        def of(part: Term) -> _Trend:
            return self.of(part, names)

        match term:
            case core.Truth(value):
                return TRUE if value else FALSE
            case core.Parameter(name):
                return RISES if name in self._rising else FIXED
            case core.Name(name):
                return names.get(name, FIXED)
            case core.Let(name, value, body):
                return self.of(body, {**names, name: of(value)})
            case core.Call(function, arguments):
                trends = tuple(map(of, arguments))
                if (key := (id(function), trends)) not in self._calls:
                    inner = dict(zip(dict(function.parameters), trends, strict=True))
                    self._calls[key] = self.of(function.body, inner)
                return self._calls[key]
            case core.Not(operand):
                return _OPPOSITE[of(operand)]
            case core.And(operands):
                return _joined(map(of, operands), FALSE)
            case core.Or(operands):
                return _joined(map(of, operands), TRUE)
            case core.Implies(left, right):
                return _joined((_OPPOSITE[of(left)], of(right)), TRUE)
            case core.If(condition, then, otherwise):
                return _chosen(of(condition), of(then), of(otherwise))
            case core.Compare(operator, (left,), (right,)):
                excess = _sum(of(left), _OPPOSITE[of(right)])
                is_greater = {RISES: TRUE, FALLS: FALSE}.get(excess, excess)
                return is_greater if operator in (">", ">=") else _OPPOSITE[is_greater]
            case core.Equal(left, right):
                difference = _sum(of(left), _OPPOSITE[of(right)])
                return FALSE if difference in (RISES, FALLS) else difference
            case core.ExtremeOfTwo(which, left, right):
                return _joined((of(left), of(right)), RISES if which == "max" else FALLS)
            case core.Arithmetic():
                return _computed(term, of(term.left), of(term.right))
            case core.Forall(binders, body) | core.Exists(binders, body) if self._is_fixed(
                binders, names
            ) and all(map(self._is_finite, binders)):
                # Each of finitely many instances settles, and so all do. There may be none.
                decisive = FALSE if isinstance(term, core.Forall) else TRUE
                return FIXED if (trend := of(body)) is decisive else trend
            case _:
                return FIXED if self._is_fixed(term, names) else UNKNOWN

    def _is_finite(self, binder: core.Binder) -> bool:
        """Return true if a domain that reads no rising parameter stays finite as they rise."""
        # A set in the state may not: it can have been filled with all of `1..MAX`.
        is_interval = isinstance(binder.domain, core.Interval)
        return is_interval or not is_infinite(binder.type, self._rising)

    def _is_fixed(self, part: object, names: Mapping[str, _Trend]) -> bool:
        local = (names.get(name, FIXED) for name in names_read(part))
        return _SETTLED.issuperset(local) and self._rising.isdisjoint(parameters_in(part))


def _joined(operands: Iterable[_Trend], decisive: _Trend) -> _Trend:
    """Evaluate `and`, `or`, `min` or `max`, in which one `decisive` operand gives the result."""
    trends = set(operands) - {_OPPOSITE[decisive]}
    if decisive in trends:
        return decisive
    if not trends:
        return _OPPOSITE[decisive]
    return UNKNOWN if UNKNOWN in trends else FIXED


def _chosen(condition: _Trend, then: _Trend, otherwise: _Trend) -> _Trend:
    if condition in (TRUE, FALSE):
        return then if condition is TRUE else otherwise
    if condition is UNKNOWN:  # two `FIXED` values may take turns
        return then if then is otherwise and then is not FIXED else UNKNOWN
    if then is otherwise:
        return then
    return FIXED if {then, otherwise} <= _SETTLED else UNKNOWN


def _sum(left: _Trend, right: _Trend) -> _Trend:
    moving = {left, right} - _SETTLED
    if not moving:
        return FIXED
    return moving.pop() if len(moving) == 1 else UNKNOWN


def _computed(term: core.Arithmetic, left: _Trend, right: _Trend) -> _Trend:
    match term.operator:
        case "+":
            return _sum(left, right)
        case "-":
            return _sum(left, _OPPOSITE[right])
        case "*" if left is right is RISES:
            return RISES
        case "*" if left is FIXED and _is_positive(term.left):
            return right
        case "*" if right is FIXED and _is_positive(term.right):
            return left
        case "div" if right is FIXED:  # a divisor is positive
            return left
        case _:
            return FIXED if left is right is FIXED else UNKNOWN


def _is_positive(number: Term) -> bool:
    match number:
        case core.Size(core.Universe(Sort())):
            return True
        case _:
            return isinstance(number.type, Range) and number.type.low > 0
