"""Lets the design read an open parameter at a lower value than the one that bounds its types.

With `sent: 0..MAX` and a receiver that lags by one, `received == MAX` is false for every `MAX`. But
that is only because the type of `sent` acts as a limit: a source that goes on makes it true. So
guards, updates and the goal read their *own value* of each open parameter, which lies anywhere from
the check's value up to that of the types. The upper end is the instance with a higher limit. The
lower end is the check's own design, with types that are wide enough for any run.
"""

from __future__ import annotations

from typing import Any

from attrs import evolve

from modelcheck.core.model.terms import Parameter, Universe
from modelcheck.core.model.types import Int, Type
from modelcheck.core.model.variables import Owner, Variable
from modelcheck.core.model.visit import rebuilt


def own_name(parameter: str) -> str:
    """Return the name of a parameter's own value, which no file can declare."""
    return f"{parameter} (own)"


class OwnValues:
    """Copies a part of an open model so that it reads the own values. Shared parts stay shared."""

    def __init__(self) -> None:
        self._done: dict[int, tuple[object, Any]] = {}  # the key's object is kept alive

    def __call__(self, part: Any) -> Any:
        if part is None or isinstance(part, str | int | Owner | Variable | Type):
            return part
        if id(part) not in self._done:
            self._done[id(part)] = (part, self._copy(part))
        return self._done[id(part)][1]

    def _copy(self, part: Any) -> Any:
        match part:
            case Parameter(name):
                return evolve(part, name=own_name(name))
            case Universe(Int() as numbers):  # `t in Term` lists values, and bounds no variable
                return evolve(part, of=rebuilt(numbers, self))
            case _:
                return rebuilt(part, self)
