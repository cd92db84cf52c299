"""How the loop of a livelock is fair, worked out from the trace alone.

Each state of the loop is asked anew which instances of fair actions it enables,
so that nothing depends on who has found the loop. A loop that starves one is no
counterexample: then something of ours is wrong, and says so.
"""

from __future__ import annotations

from typing import TypeAlias

from attrs import evolve

from modelcheck.model.model import Action, Model
from modelcheck.model.stuttering import is_stuttering
from modelcheck.model.values import State, Value
from modelcheck.reference.semantics import Semantics
from modelcheck.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.results.trace import Disabled, How, LoopFairness, Taken, Trace

_Key: TypeAlias = tuple[int, tuple[Value, ...]]
"""A fairness instance: its action's position, and the arguments that the fairness is asked for."""


class UnfairLoop(AssertionError):
    """A loop starves an instance of a fair action: a bug of whoever has found it."""


def with_loop_fairness(outcome: Outcome) -> Outcome:
    """The outcome in which every livelock says how its loop is fair. Raises UnfairLoop."""
    if all(found.verdict is not Verdict.LIVELOCKS for found in outcome.found):
        return outcome
    semantics = Semantics(outcome.check.model)
    found = tuple(_treated(semantics, each) for each in outcome.found)
    return evolve(outcome, found=found)


def _treated(semantics: Semantics, found: PropertyResult) -> PropertyResult:
    if found.verdict is not Verdict.LIVELOCKS or found.trace is None:
        return found
    return evolve(found, loop_fairness=loop_fairness(semantics, found.trace))


def loop_fairness(semantics: Semantics, trace: Trace) -> tuple[LoopFairness, ...]:
    """How the loop is fair to each instance enabled on it, in the order of the file.

    Cost: all steps from every state of the loop, by the referee. Raises UnfairLoop.
    """
    assert trace.loop is not None, "the trace of a livelock has a loop"
    actions = semantics.model.actions
    loop = range(trace.loop, max(trace.loop + 1, len(trace.states) - 1))
    enabled = [_enabled(semantics, trace.states[number]) for number in loop]
    taken = _taken(semantics.model, trace)
    treatments = []
    for key in sorted(frozenset[_Key]().union(*enabled)):
        number, arguments = key
        action = actions[number]
        idle = [state for state, there in zip(loop, enabled, strict=True) if key not in there]
        how = _how(action, taken.get(key), idle)
        if how is None:
            raise UnfairLoop(f"the loop is unfair to `{action.name}` with {arguments}")
        treatments.append(LoopFairness(action, arguments, how))
    return tuple(treatments)


def put_off(semantics: Semantics, trace: Trace) -> tuple[Action, ...]:
    """The actions, faults aside, that the loop could take and never does, and that are not fair.

    Cost: as `loop_fairness`.
    """
    assert trace.loop is not None, "the trace of a livelock has a loop"
    taken = {step.action.name for step in trace.steps[trace.loop :]}
    could = {
        each.action.name
        for state in trace.states[trace.loop :]
        for each in semantics.progress_steps(state)
    }
    return tuple(
        action
        for action in semantics.model.actions
        if action.name in could - taken and action.fairness is None and not action.fault
    )


def changing_only_ghosts(semantics: Semantics, trace: Trace) -> tuple[Action, ...]:
    """The actions that the loop never takes, and that could change ghosts there but nothing else.

    Fairness does not force these. Faults are left out. Cost: as `loop_fairness`.
    """
    assert trace.loop is not None, "the trace of a livelock has a loop"
    taken = {step.action.name for step in trace.steps[trace.loop :]}
    changing, progressing = set[str](), set[str]()
    for state in trace.states[trace.loop :]:
        for each in semantics.successors(state):
            if each.after is None or each.after == state or each.action.fault:
                continue
            changing.add(each.action.name)
            if not is_stuttering(semantics.model, state, each.after):
                progressing.add(each.action.name)
    names = changing - progressing - taken
    return tuple(action for action in semantics.model.actions if action.name in names)


def _how(action: Action, taken: int | None, idle: list[int]) -> How | None:
    assert action.fairness is not None
    if taken is not None:
        return Taken(taken)
    if action.fairness.strong or not idle:
        return None
    return Disabled(idle[0])


def _enabled(semantics: Semantics, state: State) -> frozenset[_Key]:
    """The instances that could take a step other than a stuttering step."""
    numbers = {action.name: number for number, action in enumerate(semantics.model.actions)}
    return frozenset(
        (numbers[each.action.fair_with[0]], _asked(each.action, each.arguments))
        for each in semantics.progress_steps(state)
        if each.action.fairness is not None
    )


def _taken(model: Model, trace: Trace) -> dict[_Key, int]:
    """For each instance that the loop takes, the first step that does."""
    numbers = {action.name: number for number, action in enumerate(model.actions)}
    taken: dict[_Key, int] = {}
    assert trace.loop is not None
    for number in range(trace.loop, len(trace.steps)):
        step = trace.steps[number]
        stutters = is_stuttering(model, trace.states[number], trace.states[number + 1])
        if step.action.fairness is not None and not stutters:
            key = (numbers[step.action.fair_with[0]], _asked(step.action, step.arguments))
            taken.setdefault(key, number + 1)
    return taken


def _asked(action: Action, arguments: tuple[Value, ...]) -> tuple[Value, ...]:
    assert action.fairness is not None
    return tuple(arguments[position] for position in action.fairness.per)
