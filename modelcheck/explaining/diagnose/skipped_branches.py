"""Finds the `if` conditions because of which a step of a trace has skipped updates.

A useless retry usually fails at such a condition: the receiver compares an epoch, and does nothing.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.interpreter.choices import acceptance
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.next_state import Execution, Written
from modelcheck.core.interpreter.statements import Statements, guard_evaluator
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.model import Model
from modelcheck.core.model.statements import Assign, Bind, Change, Choice, Guard, Statement
from modelcheck.core.model.terms import Call, If, Let, Name, Not, Term
from modelcheck.core.model.values import State
from modelcheck.core.model.visit import conjuncts, names_read, walk
from modelcheck.core.results.trace import Step
from modelcheck.explaining.diagnose.blame import blame, blame_message


class Condition(NamedTuple):
    """A condition that a step has evaluated, with the names that were bound there."""

    term: Term
    frame: Frame
    value: bool


class SkippedBranches(Statements):
    """Executes steps of one model again, and notes each `if` whose other branch has an update."""

    def __init__(self, model: Model) -> None:
        super().__init__(Evaluators())
        self._shows_private = model.shows_private
        self._conditions: list[Condition] = []

    def of_step(self, state: State, step: Step, *, or_guards: bool) -> list[str]:
        """Return the conditions with their values, as in "`e == epoch` is false (`e` is 1)".

        or_guards  if the step has skipped nothing, return the guards that have selected it. A model
                   may discard a message in an action of its own, instead of in a branch
        """
        frame = self._execute(state, step)
        lets = _lets(step)
        # A test of the arguments alone, such as the kind of a message, adds nothing to the row.
        found = [
            condition
            for condition in self._conditions
            if variables_read(condition.term) or not names_read(condition.term).isdisjoint(lets)
        ]
        if or_guards and not found:
            found = [Condition(guard, frame, value=True) for guard in _selecting(step)]
        return list(dict.fromkeys(filter(None, (self.text(step, c) for c in found))))

    def conditions_of(self, state: State, step: Step) -> list[Condition]:
        """Return the conditions because of which a step skips updates, or steps of its process."""
        self._execute(state, step)
        return self._conditions

    def _execute(self, state: State, step: Step) -> Frame:
        """Fill `_conditions`, and return the frame with the names that the step has bound."""
        action = step.action
        frame = Frame(state, {})
        self._conditions = []
        with suppress(Failed):
            for binder, value in zip(action.binders, step.arguments, strict=True):
                frame.names[binder.name] = value
                if accept := acceptance(binder, self._evaluators.of):
                    accept(frame)
            for guard in action.guards:
                guard_evaluator(guard, self._evaluators)(frame)
            self.block(action.updates)(frame, Written())
        return frame

    def _build(self, statement: Statement) -> Execution:
        execute = super()._build(statement)
        of = self._evaluators.of

        def noting(frame: Frame, written: Written) -> None:
            now = Frame(frame.state, dict(frame.names))
            match statement:
                case Choice(condition, then, otherwise):
                    value = bool(of(condition)(now))
                    if _has_update(otherwise if value else then):
                        self._conditions.append(Condition(condition, now, value))
                case Assign(place, target) if place.variable.is_process:
                    self._note_jump(target, now)
            execute(frame, written)

        return noting

    def _note_jump(self, target: Term, frame: Frame) -> None:
        """Note the conditions between two steps of a process, which select the second step."""
        of = self._evaluators.of
        match target:
            case If(condition, then, otherwise):
                is_true = bool(of(condition)(frame))
                self._conditions.append(Condition(condition, frame, is_true))
                self._note_jump(then if is_true else otherwise, frame)
            case Let(name, value, body):
                self._note_jump(body, Frame(frame.state, frame.names | {name: of(value)(frame)}))
            case Call(function, arguments):
                pairs = zip(function.parameters, arguments, strict=True)
                given = {name: of(argument)(frame) for (name, _), argument in pairs}
                self._note_jump(function.body, Frame(frame.state, frame.names | given))

    def text(self, step: Step, condition: Condition) -> str | None:
        """Explain a condition's value; None for one that the reader cannot see in the model."""
        term = _defined(condition.term, _lets(step))
        is_hidden = any(variable.private for variable in variables_read(term))
        if is_hidden and not self._shows_private:
            return None
        with suppress(Failed):
            why = blame(term, condition.frame, private=self._shows_private)
            return None if why.span is None else blame_message(why)
        return None


def _lets(step: Step) -> dict[str, Term]:
    return {line.name: line.value for line in step.action.body if isinstance(line, Bind)}


def _has_update(block: Sequence[Statement]) -> bool:
    statements = walk(tuple(block), terms=False)
    updates = (statement for statement in statements if isinstance(statement, Assign | Change))
    return any(not update.place.variable.ghost for update in updates)


def _selecting(step: Step) -> Iterator[Term]:
    """Yield the conjuncts of a step's `where` and `when` conditions that read the state."""
    wheres = [binder.where for binder in step.action.binders if binder.where is not None]
    guards = (guard for guard in step.action.guards if isinstance(guard, Guard))
    whens = [guard.condition for guard in guards if not (guard.is_control or guard.limit)]
    return (conjunct for conjunct in conjuncts(*wheres, *whens) if variables_read(conjunct))


def _defined(condition: Term, lets: dict[str, Term]) -> Term:
    """Replace a condition that is only the name of a `let` by its definition, which says more."""
    match condition:
        case Not(Name(name)) | Name(name) if name in lets and lets[name].span is not None:
            return lets[name]
        case _:
            return condition
