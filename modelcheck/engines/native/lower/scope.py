"""The values of generated code, the scope that names them, and the sites of runtime errors.

A value is a `Word` in a register, or a `Memory` if it has more than 64 bits. In a register, a
number is not offset by its range and a boolean is an i1. Everything else is packed as in a state.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypeAlias

from attrs import evolve, field

from modelcheck.core.analysis.collection_sizes import UNKNOWN, most_of_type
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import ErrorKind
from modelcheck.core.model.types import Bool, Nothing, Type
from modelcheck.engines.native.ir import Flag, Operand
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span


@frozen(eq=False)
class Word:
    """A value of at most 64 bits that generated code holds in a register.

    type  the value's type; Int for a number without known bounds
    code  a Flag for a boolean, the number or member for ranges and sorts, else the packed bits
    most  the most elements of a collection, if that is known to be less than its type allows
    """

    type: Type
    code: Operand | Flag
    most: int = field(default=UNKNOWN, kw_only=True)

    @property
    def operand(self) -> Operand:
        """The value as an i64 operand. Not for booleans."""
        assert not isinstance(self.type, Bool)
        return self.code

    @property
    def flag(self) -> Flag:
        """The value of a boolean as an i1 flag."""
        if isinstance(self.type, Nothing):  # this code is unreachable
            return False
        assert isinstance(self.type, Bool) and not (
            isinstance(self.code, int) and not isinstance(self.code, bool)
        )
        return self.code


@frozen(eq=False)
class Memory:
    """A value that generated code holds in memory, `offset` bits after the pointer `base`.

    The memory does not change while the value is in scope. `most` is as in `Word`.
    """

    type: Type
    base: str
    offset: Operand
    most: int = field(default=UNKNOWN, kw_only=True)


Value = Word | Memory


def most_in(collection: Value) -> int:
    """Return the most elements that a lowered collection has at run time."""
    return min(collection.most, most_of_type(collection.type))


def with_most(value: Value, most: int) -> Value:
    """Return the value, marked as having at most this many elements if it is a collection."""
    return evolve(value, most=most) if most < UNKNOWN and most < most_in(value) else value


Describe: TypeAlias = Callable[[Sequence[Any]], str | Failure]
"""A callback that builds a failure's message, or the whole failure, from its recorded values."""


@frozen(eq=False)
class OneOf:
    """A source location that is selected at run time: `number` is an index into `spans`."""

    number: Operand
    spans: tuple[Span | None, ...]


@frozen(eq=False)
class ErrorSite:
    """A place in the generated code where a runtime error can occur.

    describe  builds the message from the recorded values
    other     the location of the second write, for conflicting writes
    shown     the types of the values that are recorded when the error occurs
    exceeded  for a `range` or `capacity` error, the type whose bound is exceeded
    """

    kind: ErrorKind
    describe: Describe
    span: Span | OneOf | None
    other: Span | None
    shown: tuple[Type, ...]
    exceeded: Type | None = None

    def failure(self, values: Sequence[Any]) -> Failure:
        """Build the `Failure` for this site from the values that were recorded at run time."""
        assert not isinstance(self.span, OneOf), "each place has a site of its own"
        described = self.describe(values)
        if isinstance(described, str):
            return Failure(self.kind, described, self.span, self.other)
        return evolve(described, kind=self.kind, span=self.span, other=self.other)


Fail: TypeAlias = Callable[[ErrorSite, "Sequence[Value]"], None]
"""A callback that emits the handling of a runtime error at a site. It must terminate the block."""


@frozen(eq=False)
class Scope:
    """The environment in which an expression is lowered: its state, names and error handler.

    state   a pointer to the state from which variables are read
    names   the values of the bound names
    fail    emits the code that handles a runtime error
    after   a pointer to the state after the step; None outside a step property
    result  the value that the step's operation returned; None if there is none
    """

    state: str
    names: Mapping[str, Value]
    fail: Fail
    after: str | None = None
    result: Value | None = None

    def most_of(self, name: str) -> int:
        """Return the most elements of a bound name's value, for `CollectionSizes`."""
        return most_in(self.names[name]) if name in self.names else UNKNOWN

    def bind(self, name: str, value: Value) -> Scope:
        """Return a copy of the scope in which `name` is bound to `value`."""
        return Scope(self.state, {**self.names, name: value}, self.fail, self.after, self.result)
