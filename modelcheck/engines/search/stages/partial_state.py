"""What actions may read and write if only some variables have a known value.

Each answer is right for every state that has the known values. Variables are given by position.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import TypeAlias, assert_never

from modelcheck.core.interpreter.partial import PartialEvaluator
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.model import Action
from modelcheck.core.model.statements import (
    AbandonOperation,
    Assign,
    Bind,
    CallOperation,
    Change,
    Choice,
    Guard,
    Invoke,
    Lose,
    Repeat,
    ReturnOperation,
    Statement,
)
from modelcheck.core.model.terms import And, If, Or, Read
from modelcheck.core.model.values import Value
from modelcheck.core.model.visit import children
from modelcheck.engines.search.stages.conditions import is_enabled

Positions: TypeAlias = frozenset[int]


class PartialState(PartialEvaluator):
    """The values of some variables. The parameters of actions and effects are never known."""

    def __init__(self, values: Mapping[int, Value], evaluators: Evaluators | None = None) -> None:
        super().__init__(values, evaluators)
        # By the identity of a node. Each entry keeps its node, so that no id is reused.
        self._reads: dict[int, tuple[object, Positions]] = {}

    def knowing(self, values: Mapping[int, Value]) -> PartialState:
        """Return a partial state that has these values too."""
        return PartialState({**self._values, **values}, self._evaluators)

    def disables(self, action: Action) -> bool:
        """Return true if no instance of the action is enabled; false if that is not known."""
        if any(map(self._is_false_guard, action.guards)):
            return True
        return self.value(is_enabled(action)) is False

    def _is_false_guard(self, statement: Statement) -> bool:
        return isinstance(statement, Guard) and self.value(statement.condition) is False

    def reads(self, node: object) -> Positions:
        """Return the variables that the evaluation of a model node, or of a tuple, may read."""
        if id(node) not in self._reads:
            own = frozenset([node.variable.position] if isinstance(node, Read) else [])
            self._reads[id(node)] = node, own.union(*map(self.reads, self._evaluated(node)))
        return self._reads[id(node)][1]

    def _evaluated(self, node: object) -> Iterable[object]:
        """Return the children of a node, without those that are known not to be evaluated.

        The right side of `implies` always counts, because the test for vacuity evaluates it alone.
        """
        match node:
            case And(operands) | Or(operands):
                for count, operand in enumerate(operands[:-1], 1):
                    if self.value(operand) is isinstance(node, Or):
                        return operands[:count]
            case If() | Choice() if (truth := self.value(node.condition)) is not None:
                return node.condition, node.then if truth else node.otherwise
            case Action():
                for count, guard in enumerate(node.guards, 1):
                    if self._is_false_guard(guard):
                        return *node.binders, *node.body[:count]
            case _:
                pass
        return children(node)

    def writes(self, block: Sequence[Statement]) -> Iterator[Assign | Change | Lose]:
        """Yield the updates of variables that a block may execute, also through effects."""
        for statement in block:
            match statement:
                case Assign() | Change() | Lose():
                    yield statement
                case Choice(condition, then, otherwise):
                    if self.value(condition) is not False:
                        yield from self.writes(then)
                    if self.value(condition) is not True:
                        yield from self.writes(otherwise)
                case Repeat(_, body):
                    yield from self.writes(body)
                case Invoke(effect):
                    yield from self.writes(effect.body)
                case Guard() | Bind() | CallOperation() | ReturnOperation() | AbandonOperation():
                    pass
                case _:
                    assert_never(statement)
