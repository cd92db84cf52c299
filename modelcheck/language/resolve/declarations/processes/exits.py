"""Works with the ends of the paths through an action of a process.

While an action is elaborated, each jump becomes a placeholder with the jump's number. The last
statement of the body is then a placeholder, or an `if` whose blocks end in the same way. In the
model, the placeholders are gone, and one assignment moves the process.

    if found                   if found
      store.x := 1               store.x := 1
      <jump 0>          =>     process := if found then <target of 0> else <target of 1>
    else
      <jump 1>

`replaced` gives the updates on the right, and `chosen` the assigned value. A placeholder is encoded
as `returns <number>`, a statement that an action cannot otherwise have.
"""

from __future__ import annotations

from collections.abc import Callable

from attrs import evolve

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.types import Type
from modelcheck.language.resolve.declarations.operations import Block, with_lets
from modelcheck.support.source import Span


def placeholder(number: int, span: Span) -> stmt.Statement:
    """Build the statement that stands for one of the jumps of an action."""
    return stmt.ReturnOperation(core.Number(number), None, span=span)


def _number(last: stmt.Statement) -> int:
    assert isinstance(last, stmt.ReturnOperation) and isinstance(last.value, core.Number)
    return last.value.value


def replaced(block: Block, statements: Callable[[int], Block]) -> Block:
    """Replace each placeholder by some statements, and drop an `if` that becomes empty."""
    *above, last = block
    if not isinstance(last, stmt.Choice):
        return *above, *statements(_number(last))
    then = replaced(last.then, statements)
    otherwise = replaced(last.otherwise, statements)
    if not then and not otherwise:
        return tuple(above)
    return *above, evolve(last, then=then, otherwise=otherwise)


def chosen(last: stmt.Statement, value: Callable[[int], core.Term], type_: Type) -> core.Term:
    """Build the expression that has the value for the jump that the last statement takes.

    It tests the conditions again. They read the state from before the step, so they decide alike.
    """
    if not isinstance(last, stmt.Choice):
        return value(_number(last))
    then, otherwise = (
        with_lets(block[:-1], chosen(block[-1], value, type_))
        for block in (last.then, last.otherwise)
    )
    return core.If(last.condition, then, otherwise, type=type_, span=last.span)
