"""The conditions on the open parameters of a proof that the types of its model imply.

`left: 0..3 - ORDERS` has no value for ORDERS = 4. A check rejects such an instance, and the solver
finds no state in it, so a proof "for any ORDERS" says nothing about it. Its verdict must therefore
state `ORDERS <= 3`.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Container, Iterable, Iterator, Mapping
from math import gcd
from operator import add, mul, sub

from attrs import evolve

from modelcheck.core.model.model import Model
from modelcheck.core.model.terms import (
    Arithmetic,
    Compare,
    Interval,
    Number,
    Parameter,
    Size,
    Term,
    Universe,
    Values,
    literal,
)
from modelcheck.core.model.types import INT, Int, Map, Range, Sort, Type, Union
from modelcheck.core.model.visit import conjuncts, dependence, walk
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span, Spanned


@frozen
class SizeCondition(Spanned):
    """The condition `low <= high`, in which at least one side depends on something open.

    Its span is that of the range, the capacity or the variable that needs it.

    >>> orders = Parameter("ORDERS", type=Int())
    >>> print(SizeCondition.at_least(0, Arithmetic("-", literal(3), orders, type=Int())))
    ORDERS <= 3
    """

    low: Term
    high: Term

    @classmethod
    def at_least(cls, least: int, term: Term, span: Span | None = None) -> SizeCondition:
        """Return the condition `term >= least`."""
        return cls(literal(least), term, span=span)

    def comes_from(self, files: Container[str]) -> bool:
        """Return true if the text that needs the condition is in a file with one of these paths."""
        return self.span is not None and self.span.source.real_path in files

    @property
    def term(self) -> Term:
        """The condition as an expression."""
        return Compare("<=", (self.low,), (self.high,))

    def is_met(self, sizes: Mapping[str, int]) -> bool:
        """Evaluate a condition of `assumed_ranges` for the sizes of an instance."""
        return _value(self.low, sizes) <= _value(self.high, sizes)

    def __str__(self) -> str:
        difference = _summands(self.high)  # the condition is that this sum is at least 0
        difference.subtract(_summands(self.low))
        constant = difference.pop(_CONSTANT, 0)
        divisor = gcd(*difference.values()) or 1
        constant //= divisor  # rounding down is exact, because the other summands are integers
        added = {name: n // divisor for name, n in difference.items() if n > 0}
        subtracted = {name: -n // divisor for name, n in difference.items() if n < 0}
        if not added:
            return f"{_sum_text(subtracted)} <= {constant}"
        return f"{_sum_text(added)} >= {_sum_text({**subtracted, _CONSTANT: -constant})}"


def implied_conditions(model: Model, parameters: Iterable[Parameter]) -> Iterator[SizeCondition]:
    """Yield conditions under which the open numbers fit their types and each variable has a value.

    Together they are sufficient for that. They may repeat or imply one another.
    """
    for parameter in parameters:
        match parameter.type:
            case Range(low, high):
                yield SizeCondition(literal(low), parameter)
                yield SizeCondition(parameter, literal(high))
            case Int(low, high) if low is not None and high is not None:
                yield SizeCondition(low, parameter)
                yield SizeCondition(parameter, high)
    for variable, initial in zip(model.variables, model.initial, strict=True):
        needed = _for_a_value(variable.type)
        match initial.choice:
            case Interval(low, high) if dependence((low, high)) is not None:
                needed.append(SizeCondition(low, high))
            case Values(Universe(type_)):
                needed += _for_a_value(type_)
        for condition in _unless_without_keys(variable.owner.key, needed):
            yield evolve(condition, span=variable.span)


def _for_a_value(type_: Type) -> list[SizeCondition]:
    """Return conditions under which a type has at least one value."""
    match type_:
        case Int(low, high) if low is not None and high is not None:
            return [SizeCondition(low, high)]
        case Map(key, value):
            return _unless_without_keys(key, _for_a_value(value))
        case Union(_, variants):  # one variant is enough
            needed = (
                [c for f in variant.fields for c in _for_a_value(f.type)] for variant in variants
            )
            return min(needed, key=len)
        case _:  # an option can be `none`, and a collection can be empty
            return []


def _unless_without_keys(key: Type | None, needed: list[SizeCondition]) -> list[SizeCondition]:
    """Drop the condition that is false only if a map has no keys, and so needs no values."""
    has_keys = map(str, _for_a_value(key)) if isinstance(key, Int) else ()
    excused = set(has_keys)
    return [condition for condition in needed if str(condition) not in excused]


# --- declared ranges -----------------------------------------------------------------


def assumed_ranges(
    declared: Iterable[SizeCondition], axioms: Iterable[Term], implied: Iterable[SizeCondition]
) -> tuple[SizeCondition, ...]:
    """Return the conditions that a proof assumes so that no declared range is empty.

    Whoever writes `0..EPOCHS` does not mean `EPOCHS = -1`. But whoever gives a parameter a lower
    bound, in an axiom or by its type, has said which values are meant, and nothing is added.

    declared  a condition for each range with an open bound, and for the arguments of modules
    implied   the conditions that the types of the variables give the solver already
    """
    bounded = set(_bounded_below(axioms))
    known = set(map(str, implied))
    assumed = {}
    for condition in declared:
        parameters = (n for n in walk((condition.low, condition.high)) if isinstance(n, Parameter))
        lacks_a_bound = any(p.type == INT and p.name not in bounded for p in parameters)
        if lacks_a_bound and _is_polynomial(condition.low) and _is_polynomial(condition.high):
            assumed[str(condition)] = condition
    return tuple(condition for text, condition in assumed.items() if text not in known)


def _bounded_below(axioms: Iterable[Term]) -> Iterator[str]:
    """Yield the parameters for which an axiom says `N >= 0`, or the like with another number."""
    for conjunct in conjuncts(*axioms):
        match conjunct:
            case Compare(">" | ">=", (Parameter(name),), (Number(),)):
                yield name
            case Compare("<" | "<=", (Number(),), (Parameter(name),)):
                yield name


_OPERATORS: Mapping[str, Callable[[int, int], int]] = {"+": add, "-": sub, "*": mul}


def _is_polynomial(term: Term) -> bool:
    """Return true for the bounds of types that the solver supports."""
    match term:
        case Arithmetic(operator, left, right):
            return operator in _OPERATORS and _is_polynomial(left) and _is_polynomial(right)
        case Number() | Parameter() | Size(Universe(Sort(_, None))):
            return True
    return False


def _value(polynomial: Term, sizes: Mapping[str, int]) -> int:
    match polynomial:
        case Arithmetic(operator, left, right):
            return _OPERATORS[operator](_value(left, sizes), _value(right, sizes))
        case Parameter(name) | Size(Universe(Sort(name))):
            return sizes[name]
    assert isinstance(polynomial, Number)
    return polynomial.value


# --- text ----------------------------------------------------------------------------

_CONSTANT = ""
"""The key of the constant among the summands of an expression."""


def _summands(term: Term) -> Counter[str]:
    """Return an expression as a sum: the text of each summand, with its factor."""
    match term:
        case Number(value):
            return Counter({_CONSTANT: value})
        case Parameter(name):
            return Counter({name: 1})
        case Size(Universe(Sort(name))):
            return Counter({f"size({name})": 1})
        case Arithmetic("+" | "-" as operator, left, right):
            total = _summands(left)
            for name, factor in _summands(right).items():
                total[name] += factor if operator == "+" else -factor
            return total
        case Arithmetic("*", left, right):
            product = Counter[str]()
            for one, factor in _summands(left).items():
                for other, other_factor in _summands(right).items():
                    product[" * ".join(sorted(filter(None, (one, other))))] += factor * other_factor
            return product
    assert term.span is not None
    return Counter({f"({' '.join(term.span.text.split())})": 1})


def _sum_text(summands: Mapping[str, int]) -> str:
    """Format a sum in which only the constant may be negative."""
    names = ((name, factor) for name, factor in summands.items() if name != _CONSTANT)
    text = " + ".join(name if factor == 1 else f"{factor} * {name}" for name, factor in names)
    constant = summands.get(_CONSTANT, 0)
    if not text or not constant:
        return text or str(constant)
    return f"{text} {'+' if constant > 0 else '-'} {abs(constant)}"
