"""What is known about expressions and actions if only some variables have a known value.

Each answer is right for every state that has the known values. Variables are given by position.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NoReturn, TypeAlias, cast

from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.model import Action
from modelcheck.core.model.statements import (
    Assign,
    Change,
    Choice,
    Guard,
    Invoke,
    Lose,
    Repeat,
    Statement,
)
from modelcheck.core.model.terms import And, Call, If, In, Not, Or, Read, Term
from modelcheck.core.model.values import State, Value
from modelcheck.core.model.visit import children
from modelcheck.engines.search.stages.conditions import is_enabled

Positions: TypeAlias = frozenset[int]


class _NotKnown(Exception):
    """The interpreter has asked for a variable or a name whose value is not known."""


class _KnownValues(dict[Any, Value]):
    """Stands in for the state or the names of a `Frame`."""

    def __missing__(self, key: object) -> NoReturn:
        raise _NotKnown


class PartialState:
    """The values of some variables. Local names, such as parameters, are never known.

    Cost: each node of the model is visited once for each object.
    """

    def __init__(self, values: Mapping[int, Value], evaluators: Evaluators | None = None) -> None:
        self._values = _KnownValues(values)
        self._evaluators = evaluators or Evaluators()
        # By the identity of a node. Each entry keeps its node, so that no id is reused.
        self._truths: dict[int, tuple[Term, bool | None]] = {}
        self._reads: dict[int, tuple[object, Positions]] = {}

    def knowing(self, values: Mapping[int, Value]) -> PartialState:
        """Return a partial state that has these values too."""
        return PartialState({**self._values, **values}, self._evaluators)

    def value(self, term: Term) -> Value | None:
        """Return the value that an expression has unless it is a runtime error; None if unknown."""
        # The interpreter gives up at `unknown and false`, which `truth` decides.
        match term:
            case Call(function, ()):
                return self.value(function.body)
            case If(condition, then, otherwise) if self.truth(condition) is not None:
                return self.value(then if self.truth(condition) else otherwise)
        frame = Frame(cast(State, self._values), _KnownValues())
        try:
            value: Value = self._evaluators.of(term)(frame)
        except (_NotKnown, Failed):
            return None
        return value

    def truth(self, term: Term) -> bool | None:
        """Return the value that a predicate has unless it is a runtime error; None if not known."""
        if id(term) not in self._truths:
            self._truths[id(term)] = term, self._truth(term)
        return self._truths[id(term)][1]

    def _truth(self, term: Term) -> bool | None:
        match term:
            case And(operands) | Or(operands):
                deciding = isinstance(term, Or)
                if any(self.truth(each) is deciding for each in operands):
                    return deciding
                return None if None in map(self.truth, operands) else not deciding
            case Not(operand):
                inner = self.truth(operand)
                return None if inner is None else not inner
            case If(condition, then, otherwise) if self.truth(condition) is not None:
                return self.truth(then if self.truth(condition) else otherwise)
            case Call(function, arguments):
                for_any_arguments = self.truth(function.body)
                if for_any_arguments is not None or not arguments:
                    return for_any_arguments
            case In(_, collection) if self.value(collection) == ():
                return False
        value = self.value(term)
        return None if value is None else bool(value)

    def disables(self, action: Action) -> bool:
        """Return true if no instance of the action is enabled; false if that is not known."""
        if any(map(self._is_false_guard, action.guards)):
            return True
        return self.truth(is_enabled(action)) is False

    def _is_false_guard(self, statement: Statement) -> bool:
        return isinstance(statement, Guard) and self.truth(statement.condition) is False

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
                for count, each in enumerate(operands[:-1], 1):
                    if self.truth(each) is isinstance(node, Or):
                        return operands[:count]
            case If() | Choice() if (truth := self.truth(node.condition)) is not None:
                return node.condition, node.then if truth else node.otherwise
            case Action():
                for count, guard in enumerate(node.guards, 1):
                    if self._is_false_guard(guard):
                        return *node.binders, *node.body[:count]
        return children(node)

    def writes(self, block: Sequence[Statement]) -> Iterator[Assign | Change | Lose]:
        """Yield the updates of variables that a block may execute, also through effects."""
        for each in block:
            match each:
                case Assign() | Change() | Lose():
                    yield each
                case Choice(condition, then, otherwise):
                    if self.truth(condition) is not False:
                        yield from self.writes(then)
                    if self.truth(condition) is not True:
                        yield from self.writes(otherwise)
                case Repeat(_, body):
                    yield from self.writes(body)
                case Invoke(effect):
                    yield from self.writes(effect.body)
