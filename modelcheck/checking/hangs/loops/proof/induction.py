"""Proves that a round of steps repeats for ever, is fair, and misses a goal.

The caller gives a run of the design without limits, a symbolic state S(k), and the steps of a round
with arguments that depend on k. None of them is trusted. S(k) stands for one state or, if it has a
`Many`, for several. These conditions are checked:

1. The run is one of the model, and ends in a state of S(0), in which the goal is pending.
2. For every k, the steps can be taken from each state of S(k), and lead to a state of S(k + 1).
3. For every k, the round misses the goal, meets its assumptions, and satisfies the model's
   `constraint`. It has no finite fault.
4. Each fairness instance is taken in every round, or is disabled as often as its fairness needs.

"For every k" holds because the round is executed on symbolic values, whose operations raise unless
their result is the same for all k. By induction there is an infinite fair run that misses the goal,
or the design has a runtime error on the way. The counter of a fault's budget is a number like any
other, so a round that uses up a budget fails condition 2.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Sequence
from typing import Any, NamedTuple

from modelcheck.checking.hangs.loops.goals import LoopGoal
from modelcheck.checking.hangs.loops.proof.collections import Log, Many, is_covered
from modelcheck.checking.hangs.loops.proof.numbers import (
    Affine,
    Line,
    NotProved,
    between,
    is_exact,
    is_plain,
)
from modelcheck.checking.hangs.loops.tables import converted_state
from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.stuttering import counts_for_fairness, may_change_history
from modelcheck.core.model.values import State
from modelcheck.core.results.trace import Step, Trace
from modelcheck.engines.reference.replay import instance_of
from modelcheck.engines.reference.semantics import Semantics


class Claim(NamedTuple):
    """The claim that `steps` can be repeated for ever after `run`, starting from `state` = S(k).

    searched  the model with its limits and its history, of which `run` starts in an initial state
    """

    searched: Model
    goal: LoopGoal
    run: Trace
    state: State
    steps: tuple[Step, ...]


def prove(semantics: Semantics, claim: Claim) -> None:
    """Check the four conditions with the `SymbolicSemantics` of the design. Raises NotProved."""
    try:
        require_run(semantics, claim.searched, claim.run)
        if not _is_instance(claim.run.states[-1], _substituted(claim.state, _at_0)):
            raise NotProved("the run does not end where the first round starts")
        if not claim.goal.is_pending_after(semantics, claim.run.states):
            raise NotProved("the goal is not pending")
        states = _taken(semantics, claim.state, claim.steps)
        if not _is_instance(states[-1], _substituted(claim.state, _one_later)):
            raise NotProved("a later round ends elsewhere")
        if not claim.goal.is_missed_in(semantics, states):
            raise NotProved("a later round reaches the goal")
        if any(step.action.is_finite for step in claim.steps):
            raise NotProved("the round repeats a finite fault")
        _require_fair(semantics, states, claim.steps, _with_history(claim.searched))
    except Failed:
        raise NotProved("a runtime error") from None


def require_run(semantics: Semantics, searched: Model, run: Trace) -> None:
    """Raise NotProved unless a trace is a run of the design without limits."""
    # With wider types, `init` might allow more states. So the searched model is asked.
    bounded = Semantics(searched)
    chosen = bounded.choices_in(converted_state(run.states[0], semantics.model, searched))
    first = bounded.initial_state(chosen)
    if first is None or converted_state(first, searched, semantics.model) != run.states[0]:
        raise NotProved("the run does not start in an initial state")
    if _taken(semantics, run.states[0], run.steps) != list(run.states):
        raise NotProved("the run has other states")


def _taken(semantics: Semantics, first: State, steps: Sequence[Step]) -> list[State]:
    """Take the steps from a state, and return all states."""
    states = [first]
    for step in steps:
        instance = instance_of(semantics, states[-1], step)
        if instance is None or instance.after is None:
            raise NotProved("a step cannot be taken")
        states.append(instance.after)
    if not all(map(semantics.is_within_constraint, states)):
        raise NotProved("the run leaves the constraint")
    return states


# --- S(0) and S(k + 1) -------------------------------------------------------------


def _at_0(line: Line) -> Line:
    return Line(line.start)


def _one_later(line: Line) -> Line:
    return Line(line.start + line.slope, line.slope)


def _substituted(value: Any, change: Callable[[Line], Line]) -> Any:
    match value:
        case tuple():
            return tuple(_substituted(part, change) for part in value)
        case Affine():
            return between(change(value.low), change(value.high))
        case Many():
            return Many(*_substituted((value.listed, value.patterns), change))
        case Log():
            parts = (value.front, value.start, value.stop, value.back)
            front, start, stop, back = _substituted(parts, change)
            return Log(front, value.stream, start, stop, back)
    return value


def _is_instance(value: Any, general: Any) -> bool:
    """Return true if `general` subsumes `value` for every k."""
    match general:
        case tuple():
            is_alike = isinstance(value, tuple) and len(value) == len(general)
            return is_alike and all(map(_is_instance, value, general, strict=False))
        case Many():
            return _is_among_many(value, general)
        case Log():
            return _is_same_log(value, general)
    return is_exact(general) and is_covered(value, general)


def _is_among_many(value: Any, general: Many) -> bool:
    listed, rest = (value.listed, [*value.patterns]) if isinstance(value, Many) else (value, [])
    missing = list(general.listed)
    for element in listed:
        if missing and _is_instance(element, missing[0]):
            del missing[0]
        else:
            rest.append(element)
    matches = [[is_covered(part, pattern) for pattern in general.patterns] for part in rest]
    each_pattern_matches = bool(rest) and all(map(any, zip(*matches, strict=True)))
    return not missing and all(map(any, matches)) and each_pattern_matches


def _is_same_log(value: Any, general: Log) -> bool:
    if isinstance(value, tuple):
        size = general.size()
        return isinstance(size, int) and _is_instance(value, general[0:size])
    if not (isinstance(value, Log) and value.stream == general.stream):
        return False

    def described(log: Log) -> tuple[Any, ...]:
        # A queue of equal items is the same wherever in its stream it starts.
        period = len(log.stream.block)
        first = tuple(log.stream.item(log.start + n) for n in range(period))
        return log.front, first, log.start % period, log.size(), log.back

    return _is_instance(described(value), described(general))


# --- fairness ----------------------------------------------------------------------


class Instance(NamedTuple):
    """A fairness instance: the first action of its group, and the arguments it is fair for."""

    action: str
    arguments: tuple[Any, ...]
    is_strong: bool


def fairness_instance(action: Action, arguments: Sequence[Any]) -> Instance:
    """Return the fairness instance to which a step of a fair action belongs."""
    assert action.fairness is not None
    own = tuple(arguments[position] for position in action.fairness.per)
    return Instance(action.fair_with[0], own, action.fairness.strong)


def enabled_in(semantics: Semantics, state: State, always: Container[str] = ()) -> list[Instance]:
    """List the fairness instances that a state enables. Raises NotProved.

    always  the actions of which even a stuttering step counts
    """
    found = []
    for action in semantics.model.actions:
        for step in semantics.steps_of(action.name, state) if action.fairness else ():
            if step.after is None:
                # A larger instance may lack the error, as when a map has keys up to the limit.
                raise NotProved("a fair action has a runtime error")
            if action.name in always or counts_for_fairness(
                semantics.model, action, state, step.after
            ):
                found.append(fairness_instance(action, step.arguments))
    return found


def _with_history(searched: Model) -> set[str]:
    """Name the actions whose steps may change just the history, which the states here lack."""
    if searched.history is None:
        return set()
    return {action.name for action in searched.actions if may_change_history(action)}


def _require_fair(
    semantics: Semantics, states: Sequence[State], steps: Sequence[Step], always: Container[str]
) -> None:
    # An instance with an exact affine argument is another one in each round. So each particular
    # one is enabled through it in only finitely many rounds, and is not starved.
    enabled = [enabled_in(semantics, state, always) for state in states[: len(steps) or 1]]
    fixed = [{i for i in now if is_plain(i.arguments)} for now in enabled]
    # An inexact argument may be any particular one, and the same one in every round.
    unknown = [{i.action for i in now if not is_exact(i.arguments)} for now in enabled]
    taken = [
        fairness_instance(step.action, step.arguments)
        for step, before, after in zip(steps, states, states[1:], strict=False)
        if counts_for_fairness(semantics.model, step.action, before, after)
    ]
    served = {instance for instance in taken if is_plain(instance.arguments)}
    for instance in (instance for now in enabled for instance in now):
        is_fixed = is_plain(instance.arguments)
        if instance in served if is_fixed else is_exact(instance.arguments):
            continue
        is_ever_disabled = any(
            instance.action not in maybe and not (is_fixed and instance in surely)
            for surely, maybe in zip(fixed, unknown, strict=True)
        )
        if instance.is_strong or not is_ever_disabled:
            raise NotProved("the loop is unfair")
