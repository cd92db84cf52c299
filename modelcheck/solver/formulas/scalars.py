"""Truth values, numbers and members: the solver's sorts for them, and their bounds."""

from __future__ import annotations

from typing import Any, assert_never

import z3

from modelcheck.model.terms import Arithmetic, Number, Parameter, Size, Term, Universe
from modelcheck.model.types import Bag, Bool, Int, Range, Seq, Set, Sort, Type
from modelcheck.solver.formulas.algebra import NUMBER, TRUTH, Expr, applied, at_most, both, less
from modelcheck.solver.formulas.finite_sets import FiniteSets


class Unsupported(Exception):
    """What this encoding has no formula for; `what` is a noun phrase."""

    def __init__(self, what: str) -> None:
        super().__init__(what)
        self.what = what


def value_of(term: Term) -> Any:
    """Of a parameter that is left open, or of a bound: a term over parameters and literals."""
    match term:
        case Number(value):
            return value
        case Parameter(name):
            return applied(name, TRUTH if isinstance(term.type, Bool) else NUMBER, ())
        case Arithmetic(operator, left, right) if operator in ("+", "-", "*"):
            a, b = value_of(left), value_of(right)
            return a + b if operator == "+" else a - b if operator == "-" else a * b
        case Size(Universe(Sort(_, None) as of)):
            return size_of_sort(of.name)
        case _:
            raise Unsupported("a bound of this form")


def open_sort(name: str) -> Any:
    """The solver's sort for a sort of any size. Sorts are told apart by their names."""
    return z3.DeclareSort(f"sort {name}" if name in (NUMBER.name(), TRUTH.name()) else name)


def size_of_sort(name: str) -> Any:
    """How many members a sort of any size has."""
    return FiniteSets().size([z3.FreshConst(open_sort(name))], True)


def solver_sort(type_: Bool | Range | Int | Sort) -> Any:
    """The solver's sort of a scalar type."""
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
