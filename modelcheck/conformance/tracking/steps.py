"""The steps of one action in one state, whether they are enabled or not.

For `when s.up and s.free` in a state in which only `s.free` is true, `taken` yields nothing, and
`tried` yields a move whose `after` is None and whose `truths` are `(False, True)`.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from typing import NamedTuple

from modelcheck.core.interpreter.choices import Selector
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.model.events import Reply
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.statements import Bind, Choice, Guard, Invoke, Statement
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import State, Value
from modelcheck.core.model.visit import conjuncts
from modelcheck.core.results.runs.excerpt import quoted
from modelcheck.engines.reference.replay import selector
from modelcheck.engines.reference.semantics import Semantics


class Move(NamedTuple):
    """An action with concrete arguments, tried in one state.

    after     the next state; None if a guard is false or the step has a runtime error
    truths    the value of each of `guard_conjuncts(action)`; None for one that is undefined
    branches  the same for the conditions of the `if` statements that the step executes

    Only `Stepper.tried` fills in `truths` and `branches`.
    """

    action: Action
    arguments: tuple[Value, ...]
    after: State | None
    truths: tuple[bool | None, ...] = ()
    branches: tuple[bool | None, ...] = ()


class Stepper:
    """Takes single steps of a model with the interpreter.

    actions  the model's actions and faults by name
    """

    def __init__(self, model: Model) -> None:
        self.model = model
        self.semantics = Semantics(model)
        self.actions = {action.name: action for action in model.actions}

    @cached_property
    def initial(self) -> list[State]:
        """All initial states, in ascending order."""
        return [state for state, failure in self.semantics.initial_states() if failure is None]

    def taken(self, name: str, state: State) -> Iterator[Move]:
        """Yield the steps of an action that can be taken."""
        for step in self.semantics.steps_of(name, state):
            if step.after is not None:
                yield Move(step.action, step.arguments, step.after)

    def tried(self, name: str, state: State, select: Selector | None = None) -> Iterator[Move]:
        """Yield a move for every choice of an action's arguments, whether enabled or not."""
        action = self.actions[name]
        for frame in self.semantics.argument_choices(name, state, select):
            arguments = tuple(frame.names[binder.name] for binder in action.binders)
            truths = self._guard_truths(action, frame)
            after = None
            if all(truths):
                after = self._executed(name, frame)
            branches = () if after is None else tuple(self._branches(action.updates, frame))
            yield Move(action, arguments, after, truths, branches)

    def forced(self, name: str, state: State, arguments: Sequence[Value]) -> State | None:
        """Return the state to which an action's updates would lead if it had no guards.

        The result is None if the arguments cannot be chosen or the updates are undefined.
        """
        action = self.actions[name]
        for frame in self.semantics.argument_choices(name, state, selector(action, arguments)):
            self._guard_truths(action, frame)  # guards bind names that the updates read
            return self._executed(name, frame)
        return None

    def replies(self, state: State, move: Move) -> tuple[Reply, ...]:
        """Return the values that a move from a state returns; none if it is rejected."""
        if move.after is None:
            return ()
        action = move.action
        select = selector(action, move.arguments)
        frame = next(self.semantics.argument_choices(action.name, state, select))
        self._guard_truths(action, frame)  # guards bind names that the updates read
        return self.semantics.execute(action.name, frame).replies

    def _executed(self, name: str, frame: Frame) -> State | None:
        try:
            return self.semantics.execute(name, frame).after
        except KeyError:  # the updates read a name that an undefined guard did not bind
            return None

    def _guard_truths(self, action: Action, frame: Frame) -> tuple[bool | None, ...]:
        """Evaluate every conjunct of the guards, also those after a false one."""
        truths: list[bool | None] = []
        for statement in action.guards:
            if isinstance(statement, Guard):
                truths += self._truths(statement.condition, frame)
            elif isinstance(statement, Bind):
                self._bind(statement, frame)
        return tuple(truths)

    def _branches(self, block: Sequence[Statement], frame: Frame) -> Iterator[bool | None]:
        for statement in block:
            if isinstance(statement, Bind):
                self._bind(statement, frame)
            elif isinstance(statement, Choice):
                truths = list(self._truths(statement.condition, frame))
                yield from truths
                chosen = statement.then if all(truths) else statement.otherwise
                yield from self._branches(chosen, frame)
            elif isinstance(statement, Invoke):
                inner = Frame(frame.state, {})
                pairs = zip(statement.effect.parameters, statement.arguments, strict=True)
                for (name, _), argument in pairs:
                    with suppress(Failed, KeyError):
                        inner.names[name] = self.semantics.evaluators.of(argument)(frame)
                yield from self._branches(statement.effect.body, inner)

    def _bind(self, statement: Bind, frame: Frame) -> None:
        try:
            frame.names[statement.name] = self.semantics.evaluators.of(statement.value)(frame)
        except Failed, KeyError:
            frame.names.pop(statement.name, None)

    def _truths(self, condition: Term, frame: Frame) -> Iterator[bool | None]:
        for conjunct in conjuncts(condition, called=True):
            # A conjunct from the body of a `let` may bind the name of a parameter of the action.
            scratch = Frame(frame.state, dict(frame.names))
            try:
                yield bool(self.semantics.evaluators.of(conjunct)(scratch))
            except Failed, KeyError:  # KeyError: it reads a name of a pattern that did not match
                yield None


def false_conditions(move: Move, *, of_limits: bool = False) -> list[str]:
    """Quote the conjuncts of a move's `when` guards that are false, or those of its `limit`s."""
    pairs = zip(guard_conjuncts(move.action), move.truths, strict=True)
    false = [conjunct for conjunct, truth in pairs if truth is False]
    if any(guard.is_control for guard, _ in false):
        # The other guards mean nothing while the process is at another action.
        return [f"`at {move.action.name}`"]
    terms = (term for guard, term in false if bool(guard.limit) == of_limits)
    return [quoted(term.span) if term.span else "a guard" for term in terms]


def guard_conjuncts(action: Action) -> list[tuple[Guard, Term]]:
    """List the conjuncts of an action's guards with their guards, in the order of `Move.truths`."""
    guards = (statement for statement in action.guards if isinstance(statement, Guard))
    return [
        (guard, conjunct)
        for guard in guards
        for conjunct in conjuncts(guard.condition, called=True)
    ]
