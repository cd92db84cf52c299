"""Finds in which direction an expression can change if some sets get more elements.

The analysis compares two states that are equal, except that the *growing* variables have at least
the same elements in the second. Values are ordered as usual: false is below true, numbers by size,
sets by inclusion, and maps key by key. Other values have no order, so they are the same or unknown.

A direction is a claim about the two values only if neither evaluation has a runtime error.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from enum import Flag
from typing import TypeAlias, assert_never

from attrs import Factory

from modelcheck.core.model import terms as core
from modelcheck.core.model.types import Set, Type
from modelcheck.core.model.visit import children
from modelcheck.support.lazy_attrs import define


class Direction(Flag):
    """How a value may differ in the state with more elements. `|` allows what either allows."""

    SAME = 0
    UP = 1
    DOWN = 2
    UNKNOWN = UP | DOWN

    @property
    def opposite(self) -> Direction:
        """The direction of the negated value."""
        return ~self if self in (Direction.UP, Direction.DOWN) else self


_Known: TypeAlias = core.Stateless | core.Read | core.Next | core.OperationResult | core.Call

Names: TypeAlias = Mapping[str, Direction]
"""The directions of the local names. A name without an entry has the same value in both states."""


@define(eq=False)
class Monotonicity:
    """The directions of expressions. Cost: linear, with each function once for each kind of call.

    growing  the positions of the growing variables, which must be sets or maps of sets
    """

    growing: frozenset[int]
    _calls: dict[tuple[int, tuple[Direction, ...]], Direction] = Factory(dict)

    def of(self, part: object, names: Names) -> Direction:
        """Return the direction of an expression or a domain, or that of all in a tuple."""

        def along(*parts: object) -> Direction:
            direction = Direction.SAME
            for subpart in parts:
                direction |= self.of(subpart, names)
            return direction

        def against(part: object) -> Direction:
            return along(part).opposite

        def fixed(*parts: object) -> Direction:
            """For operands of which any change may have any effect."""
            return Direction.SAME if along(*parts) is Direction.SAME else Direction.UNKNOWN

        match part:
            case tuple(parts) | core.And(parts) | core.Or(parts):
                return along(*parts)
            case core.Read(variable, index) if variable.position in self.growing:
                return Direction.UP | fixed(index)
            case core.Name(name):
                return names.get(name, Direction.SAME)
            case core.Let(name, value, body):
                return self.of(body, {**names, name: along(value)})
            case core.Call(function, arguments):
                return self._of_call(function, tuple(map(along, arguments)))
            case core.If(condition, then, otherwise):
                return fixed(condition) | along(then, otherwise)
            case core.Lookup(whole, key) | core.In(key, whole):
                return along(whole) | fixed(key)
            case core.Values(whole) | core.Subsets(whole) | core.Size(whole) | core.Majority(whole):
                return along(whole)
            case core.Not(operand) | core.IsEmpty(operand):
                return against(operand)
            case core.Equal(operand, core.SetOf(())) | core.Equal(
                (core.Size() | core.Count()) as operand, core.Number(0)
            ):
                return against(operand)
            case core.Equal(operand, core.Universe(of)) if _is_set_of(of, operand):
                return along(operand)
            case (
                core.Combine("union" | "intersect", left, right)
                | core.Arithmetic("+", left, right)
                | core.ExtremeOfTwo(_, left, right)
            ):
                return along(left, right)
            case (
                core.Implies(low, high)
                | core.Subset(low, high)
                | core.Interval(low, high)
                | core.Combine("minus", high, low)
                | core.Arithmetic("-", high, low)
                | core.Compare("<" | "<=", (low,), (high,))
                | core.Compare(">" | ">=", (high,), (low,))
            ):
                return against(low) | along(high)
            case core.Arithmetic("*", core.Number(factor), operand) | core.Arithmetic(
                "*", operand, core.Number(factor)
            ) if factor >= 0:
                return along(operand)
            case core.Exists(binders, body) | core.Count(binders, body):
                choices, inner = self.of_choices(binders, names)
                return choices | self.of(body, inner)
            case core.Forall(binders, body):
                choices, inner = self.of_choices(binders, names)
                return choices.opposite | self.of(body, inner)
            case core.Collect(head, binders):
                choices, inner = self.of_choices(binders, names)
                return choices if self.of(head, inner) is Direction.SAME else Direction.UNKNOWN
            case _:
                # Every other expression must not depend on the growing variables at all. Then the
                # names that it binds do not either. That suffices for a new `Stateless` kind too.
                if isinstance(part, core.Term) and not isinstance(part, _Known):
                    assert_never(part)
                return fixed(*children(part))

    def of_choices(self, binders: Sequence[core.Binder], names: Names) -> tuple[Direction, Names]:
        """Return the direction of the set of choices, and the names for a choice in both states."""
        direction = Direction.SAME
        inner = dict(names)
        for binder in binders:
            direction |= self.of(binder.domain, inner)
            inner[binder.name] = Direction.SAME
            direction |= self.of(binder.where, inner)
            for name, value in binder.lets:
                inner[name] = self.of(value, inner)
        return direction, inner

    def _of_call(self, function: core.Function, arguments: tuple[Direction, ...]) -> Direction:
        key = (id(function), arguments)
        if key not in self._calls:
            names = dict(zip((name for name, _ in function.parameters), arguments, strict=True))
            self._calls[key] = self.of(function.body, names)
        return self._calls[key]


def _is_set_of(element: Type, term: core.Term) -> bool:
    return isinstance(term.type, Set) and term.type.element == element
