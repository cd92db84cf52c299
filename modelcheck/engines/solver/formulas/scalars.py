"""The Z3 sorts and bound constraints of scalars: Booleans, numbers and members of sorts."""

from __future__ import annotations

from typing import Any, assert_never

import z3

from modelcheck.core.model.terms import Arithmetic, Call, Number, Parameter, Size, Term, Universe
from modelcheck.core.model.types import Bag, Bool, Int, Range, Seq, Set, Sort, Type
from modelcheck.engines.solver.formulas.algebra import (
    NUMBER,
    TRUTH,
    Expr,
    applied,
    at_most,
    both,
    less,
)
from modelcheck.engines.solver.formulas.finite_sets import FiniteSets
from modelcheck.engines.solver.formulas.names import fresh


class Unsupported(Exception):
    """Raised for a construct that the Z3 encoding cannot express; `what` is a noun phrase."""

    def __init__(self, what: str) -> None:
        super().__init__(what)
        self.what = what
        self.reason = f"the solver does not support {what}"


def value_of(term: Term) -> Any:
    """Encode an open parameter, or a type's bound made of parameters and literals, as a term."""
    match term:
        case Number(value):
            return value
        case Parameter(name):
            return parameter(name, TRUTH if isinstance(term.type, Bool) else NUMBER)
        case Arithmetic(operator, left, right) if operator in ("+", "-", "*"):
            a = value_of(left)
            b = value_of(right)
            if operator == "+":
                return a + b
            if operator == "-":
                return a - b
            return a * b
        case Call(function, ()):
            return value_of(function.body)
        case Size(Universe(Sort(_, None) as of)):
            return size_of_sort(of.name)
        case _:
            raise Unsupported("this kind of expression as a bound")


def parameter(name: str, sort: Any) -> Any:
    """Return the constant for an open parameter.

    Like a sort, it gets a prefix. In SMT-LIB text, a name such as `Set`, `RNE` or `x0` would be
    taken for a built-in one or for a bound variable.
    """
    return applied(f"param {name}", sort, ())


def open_sort(name: str) -> Any:
    """Return the uninterpreted Z3 sort for the model's sort `name`, whose size is left open."""
    return z3.DeclareSort(f"sort {name}")


def size_of_sort(name: str) -> Any:
    """Build the term for the number of members of a sort whose size is left open."""
    return FiniteSets().size([fresh(open_sort(name), "x")], has=True)


def solver_sort(type_: Bool | Range | Int | Sort) -> Any:
    """Return the Z3 sort that represents a scalar type."""
    match type_:
        case Bool():
            return TRUTH
        case Range() | Int():
            return NUMBER
        case Sort():
            return NUMBER if type_.size is not None else open_sort(type_.name)
        case _:
            assert_never(type_)


def in_bounds(type_: Type, value: Any) -> Expr:
    """The condition that a scalar is a value of the type. The bounds may be open parameters."""
    match type_:
        case Range(low, high):
            return both(at_most(low, value), at_most(value, high))
        case Int(low, high):
            return both(
                True if low is None else at_most(value_of(low), value),
                True if high is None else at_most(value, value_of(high)),
            )
        case Sort() if type_.size is not None:
            return both(at_most(0, value), less(value, type_.size))
        case _:
            return True


def within_capacity(type_: Set | Bag | Seq, length: Expr) -> Expr:
    """The condition that `length` elements fit into a collection of the type."""
    if type_.open_bound is not None:
        return at_most(length, value_of(type_.open_bound))
    return type_.bound is None or at_most(length, type_.bound)
