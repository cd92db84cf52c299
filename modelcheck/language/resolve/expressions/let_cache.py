"""Remembers the function that each `let` has become, so that all its calls share it."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import TypeAlias

from attrs import Factory, evolve

from modelcheck.core.model.terms import Function
from modelcheck.core.model.types import Type
from modelcheck.language.resolve.symbols.names import LetEntity
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import Span


@define
class Reads:
    """The first source position at which an expression reads the state, a ghost or `result`.

    integers  the first at which it quantifies over `int`
    """

    state: Span | None = None
    ghost: Span | None = None
    result: Span | None = None
    integers: Span | None = None

    def add(self, later: Reads) -> None:
        """Add the reads of a later part of the expression."""
        self.state = self.state or later.state
        self.ghost = self.ghost or later.ghost
        self.result = self.result or later.result
        self.integers = self.integers or later.integers


Specialisation: TypeAlias = tuple[LetEntity, tuple[Type, ...]]
"""A `let`, and the types of the arguments for which it is elaborated."""

ElaboratedLet: TypeAlias = tuple[Function, Reads]


@define(eq=False)
class LetCache:
    """The `let`s and the arguments of templates that have been elaborated.

    _of_messages  those that only messages have needed so far
    _open         those that are being elaborated, outermost first
    _projections  by the `id` of a function and a field: that function, and one for only this field
    """

    elaborated: dict[Specialisation, ElaboratedLet] = Factory(dict)
    _of_messages: dict[Specialisation, ElaboratedLet] = Factory(dict)
    _open: list[LetEntity] = Factory(list)
    _projections: dict[tuple[int, str], tuple[Function, Function]] = Factory(dict)

    def for_message(self) -> LetCache:
        """Return a cache with its own copy of `elaborated`, which shares the rest with this one."""
        return evolve(self, elaborated=dict(self.elaborated))

    def find(self, key: Specialisation, *, for_message: bool) -> ElaboratedLet | None:
        """Return a `let` if it is known. A message also finds those of other messages."""
        return self.elaborated.get(key) or (self._of_messages.get(key) if for_message else None)

    def add(self, key: Specialisation, made: ElaboratedLet, *, for_messages: bool) -> None:
        """Remember a `let`; with `for_messages`, also for later messages."""
        self.elaborated[key] = made
        if for_messages:
            self._of_messages[key] = made

    def is_open(self, let: LetEntity) -> bool:
        """Return true while the body of a `let` is being elaborated."""
        return let in self._open

    @contextmanager
    def opened(self, let: LetEntity) -> Iterator[None]:
        """Open the block in which the body of a `let` is elaborated."""
        self._open.append(let)
        try:
            yield
        finally:
            self._open.pop()

    @contextmanager
    def provisionally(self) -> Iterator[None]:
        """Open a block whose elaborated `let`s are not reused afterwards."""
        before = dict(self.elaborated)
        try:
            yield
        finally:
            self.elaborated = before

    def projection(self, function: Function, field: str) -> Function | None:
        """Return the function that computes only one field of a function's result, if known."""
        known = self._projections.get((id(function), field))
        return None if known is None else known[1]

    def add_projection(self, function: Function, field: str, made: Function) -> None:
        """Remember the function for one field."""
        self._projections[id(function), field] = function, made  # so its `id` is not reused
