"""Values while code is written, the scope that names them, and where an evaluation can fail.

A value is a `Word` in a register, or a `Memory` where it has more than 64 bits. A number in a
register is itself, a boolean an i1; everything else is packed as in a state.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypeAlias

from attrs import evolve

from modelcheck.lazy_attrs import frozen
from modelcheck.model.failure import Failure
from modelcheck.model.model import ErrorKind
from modelcheck.model.types import Bool, Nothing, Type
from modelcheck.native.ir import Flag, Operand
from modelcheck.source import Span


@frozen(eq=False)
class Word:
    """
    type  of the value; an Int for a number without known bounds
    code  a Flag for a boolean, the number or member for ranges and sorts, else the code
    """

    type: Type
    code: Operand | Flag

    @property
    def operand(self) -> Operand:
        assert not isinstance(self.type, Bool)
        return self.code

    @property
    def flag(self) -> Flag:
        if isinstance(self.type, Nothing):  # control never comes here
            return False
        assert isinstance(self.type, Bool) and not (
            isinstance(self.code, int) and not isinstance(self.code, bool)
        )
        return self.code


@frozen(eq=False)
class Memory:
    """Of `type`, from bit `offset` behind `base` on. Never changes while it can be named."""

    type: Type
    base: str
    offset: Operand


Value = Word | Memory

Describe: TypeAlias = Callable[[Sequence[Any]], str | Failure]
"""From the recorded values to the message, or to a whole failure if that has more details."""


@frozen(eq=False)
class OneOf:
    """One of several places in the text, by a number that is known when the code runs."""

    number: Operand
    spans: tuple[Span | None, ...]


@frozen(eq=False)
class Site:
    """A place in the code where an evaluation can end without a value, or a step fail.

    shown  the types of the values that are recorded when it happens
    """

    kind: ErrorKind
    describe: Describe
    span: Span | OneOf | None
    other: Span | None
    shown: tuple[Type, ...]

    def failure(self, values: Sequence[Any]) -> Failure:
        """The failure here, from the values that were recorded for `shown`."""
        assert not isinstance(self.span, OneOf), "each place has a site of its own"
        described = self.describe(values)
        if isinstance(described, str):
            return Failure(self.kind, described, self.span, self.other)
        return evolve(described, kind=self.kind, span=self.span, other=self.other)


Fail: TypeAlias = Callable[[Site, "Sequence[Value]"], None]
"""Writes what happens where evaluation ends at a site, with the values to show; ends the block."""


@frozen(eq=False)
class Scope:
    """
    state   a pointer to the state that variables are read in
    names   the bound names
    fail    where evaluation without a value goes
    after   a pointer to the state after the step, None where there is no step
    result  what the step's operation returned; None where there is none
    """

    state: str
    names: Mapping[str, Value]
    fail: Fail
    after: str | None = None
    result: Value | None = None

    def bind(self, name: str, value: Value) -> Scope:
        """The scope with one name more."""
        return evolve(self, names={**self.names, name: value})
