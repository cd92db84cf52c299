"""Executes the operations of a sequential object, the specification for linearizability."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product
from typing import TypeAlias

from attrs import evolve

from modelcheck.interpreter.bounds import misfit_failure
from modelcheck.interpreter.choices import initial_values
from modelcheck.interpreter.frame import Failed, Frame
from modelcheck.interpreter.next_state import Written, write_all
from modelcheck.interpreter.statements import Statements, guard_evaluator
from modelcheck.interpreter.terms import Evaluators
from modelcheck.model.events import Answer
from modelcheck.model.failure import Failure
from modelcheck.model.model import Claim, Operation, SequentialObject
from modelcheck.model.statements import (
    Assign,
    Change,
    Lose,
)
from modelcheck.model.values import State, Value
from modelcheck.model.visit import walk

Effect: TypeAlias = "tuple[State, Answer] | None"
"""The state after an operation and its result; None if the operation is not enabled."""


class Sequential:
    """An interpreter for a sequential object, against which concurrent histories are checked."""

    def __init__(self, declared: SequentialObject) -> None:
        self.declared = declared
        evaluators = Evaluators()
        self._operations = [_Operation(each, evaluators) for each in declared.operations]
        self._initial = [initial_values(each, evaluators.of) for each in declared.initial]

    def first(self) -> Iterator[State]:
        """Yield the sequential object's initial states."""
        return product(*self._initial)

    def apply(self, operation: int, arguments: tuple[Value, ...], state: State) -> Effect:
        """Execute an operation on the object; return the new state and result, or None if disabled.

        Raises Failed.
        """
        return self._operations[operation].at(state, arguments)

    def writes(self, operation: int) -> bool:
        """Return true if the operation at this position can change the state."""
        return writes(self.declared.operations[operation])


def writes(operation: Operation) -> bool:
    """Return true if an operation's body contains a statement that changes the state."""
    return any(isinstance(each, Assign | Change | Lose) for each in walk(operation.body))


class _Operation:
    def __init__(self, operation: Operation, evaluators: Evaluators) -> None:
        self.names = [name for name, _ in operation.parameters]
        self.guards = [guard_evaluator(each, evaluators) for each in operation.guards]
        self.updates = Statements(evaluators).block(operation.updates)
        self.operation = operation

    def at(self, state: State, arguments: tuple[Value, ...]) -> Effect:
        """Execute the operation; return the new state and result, or None if it is disabled."""
        frame = Frame(state, dict(zip(self.names, arguments, strict=True)))
        if not all(guard(frame) for guard in self.guards):
            return None
        written = Written()
        self.updates(frame, written)
        after = write_all(state, written.writes)
        answer = written.returned[0][0] if written.returned else ()
        result, span = self.operation.result, self.operation.span
        if result is not None and answer:
            what = f"the result of `{self.operation.name}`"
            if failure := misfit_failure(result, answer[0], what, "would be", span):
                raise Failed(failure)
        return after, answer


class Effects:
    """A cache of the results of a sequential object's operations. It is not thread-safe."""

    def __init__(self, claim: Claim) -> None:
        self.object = Sequential(claim.object)
        self._claim = claim
        self._known: dict[tuple[int, tuple[Value, ...], State], Effect | Failure] = {}

    def of(self, operation: int, arguments: tuple[Value, ...], state: State) -> Effect:
        """Return an operation's new state and result, cached; None if it is disabled.

        Raises Failed.
        """
        key = (operation, arguments, state)
        if key not in self._known:
            try:
                self._known[key] = self.object.apply(operation, arguments, state)
            except Failed as failed:
                name = self._claim.object.operations[operation].name
                self._known[key] = _as_called(failed, name, self._claim.name)
        known = self._known[key]
        if isinstance(known, Failure):
            raise Failed(known)
        return known


def _as_called(failed: Failed, operation: str, claim: str) -> Failure:
    """Attribute a runtime error inside an operation to the step that called or returned."""
    failure = failed.failure
    message = f"{failure.reason}, in `{operation}` of `{claim}`"
    return evolve(failure, reason=message, span=None, other=None)
