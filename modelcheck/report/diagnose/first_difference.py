"""Replays a counterexample in one baseline, and explains the first difference.

A *baseline* is the same check with one thing undone, such as a removed rule or an edit; see
`deciding_step.py`. The deciding step is the first that the baseline does not allow, or in which it
has another result. If the baseline allows the whole trace, and the trace ends without reaching a
goal, then the answer is a step with which only the baseline can leave the loop or the last state.
"""

from __future__ import annotations

import contextlib
import math
import weakref
from collections.abc import Iterator, Sequence
from typing import NamedTuple, TypeAlias

from attrs import evolve

from modelcheck.core.analysis.exceeded import too_small
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.memo import MemoizingEvaluators
from modelcheck.core.model.capacities import AMPLE
from modelcheck.core.model.failure import Failure, Overflow
from modelcheck.core.model.model import Action, Check, Invariant, Model
from modelcheck.core.model.removed_rules import RemovedRule
from modelcheck.core.model.settings import Undone
from modelcheck.core.model.values import State
from modelcheck.core.model.view import outermost
from modelcheck.core.model.visit import walk
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.trace import Step, Trace
from modelcheck.engines.reference.replay import instance_of
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.report.diagnose.differences import (
    Difference,
    agree,
    are_alike,
    differences,
    have_same_variables,
    shown_differences,
)
from modelcheck.report.diagnose.disabled import BudgetSpent, spent_budget
from modelcheck.report.diagnose.watched_step import DecidingCondition, NotOffered, Watcher
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.source import Span, Spanned
from modelcheck.support.stopping import polling

_MOST_STATES = 200
"""The number of states behind the end of a trace in which an exit is looked for."""

_evaluators: dict[int, MemoizingEvaluators] = {}
"""By the `id` of each baseline's model that is still in use."""


@frozen
class Impossible:
    """The baseline does not allow the step, or the initial state; `why` is None if unknown."""

    why: DecidingCondition | NotOffered | BudgetSpent | Failure | None


@frozen
class OtherResult:
    """The baseline allows the step, but the state after it is another one.

    differences  empty if the step raises a runtime error only in the trace
    condition    the condition of the rule that leads to this, if there is one
    impossible   the first later step that the baseline does not allow from there on
    """

    differences: tuple[Difference, ...]
    condition: DecidingCondition | None
    impossible: int | None


@frozen
class Exit:
    """The baseline allows the whole trace, and can leave its loop or last state with `step`.

    after  the steps that lead to the exit from there, which both models allow
    """

    step: Step
    after: tuple[Step, ...] = ()


Effect: TypeAlias = Impossible | OtherResult | Exit


@frozen
class DecidingStep:
    """The point at which a counterexample depends on an edit or a setting.

    number   of the step, from 1; 0 is the initial state. For an exit, the step after which the
             baseline can take it
    setting  what the baseline undoes
    place    the rule, the use of the parameter, the fault, the edit or the stage; None if unknown
    effect   what happens in the baseline instead
    others   the other changes of the same stage that prevent this step
    """

    number: int
    setting: Undone
    place: Span | None
    effect: Effect
    others: tuple[Undone, ...] = ()


class BaselineReplay(NamedTuple):
    """A difference, with the baseline's model and its initial state, if it has the trace's."""

    found: DecidingStep
    semantics: Semantics
    start: State | None


@define(eq=False)
class _TooSmall(Exception):
    """A value exceeds a bound that was inferred for the baseline, and that its file lacks."""

    overflow: Overflow


def first_difference(
    check: Check, ours: Semantics, result: PropertyResult, setting: Undone, baseline: Check
) -> BaselineReplay | None:
    """Replay a trace in one baseline, raising its inferred bounds as needed. Raises SpecError.

    An inferred bound is a range or capacity that the file leaves open. The result is also None if
    the two models have different variables, or if a bound cannot be raised far enough.

    ours  the model of the trace
    """
    model = baseline.model
    sizes = {each: AMPLE[each.kind] for each in model.inferred}
    while have_same_variables(check.model, model):
        evaluators = _evaluators_of(model)
        # The other properties may be expensive, and matter only for their runtime errors.
        if (violated := model.find_property(result.name)) is not None:
            model = evolve(model, properties=(violated,))
        theirs = Semantics(model, evaluators)
        try:
            comparison = _Comparison(check, ours, result, setting, theirs)
            found = comparison.deciding_step()
            return None if found is None else BaselineReplay(found, theirs, comparison.start)
        except _TooSmall as error:
            small = too_small(error.overflow.type, sizes)
            larger = {each: each.size_for(error.overflow.number) for each in small}
            if baseline.resized is None or all(larger[each] <= sizes[each] for each in small):
                break
            sizes |= larger
            model = baseline.resized(sizes)
    return None


def _evaluators_of(model: Model) -> MemoizingEvaluators:
    """Share a baseline's evaluators between traces: building them costs more than a replay."""
    if id(model) not in _evaluators:
        _evaluators[id(model)] = MemoizingEvaluators()
        weakref.finalize(model, _evaluators.pop, id(model), None)
    return _evaluators[id(model)]


class _Comparison:
    """The replay of one trace in one baseline. Its methods raise _TooSmall.

    `_ours` is the model of the trace. Its types may differ from the baseline's, so states are
    compared with `_agrees`. Step n, counted from 1, leads to `states[n]`.

    A `Watcher` evaluates the baseline's code, and notes where it passes `_places`, the lines of the
    restored rule. Afterwards its `condition` is the last condition of the rule that made a
    difference, and `passed` is that line, or else the last one evaluated. Both may be None.
    """

    def __init__(
        self,
        check: Check,
        ours: Semantics,
        result: PropertyResult,
        setting: Undone,
        baseline: Semantics,
    ) -> None:
        assert result.trace is not None
        self._ours = ours
        self._violated = result.name
        self._trace: Trace = result.trace
        self._is_stuck = result.misses_a_goal or result.kind == "deadlock"
        self._setting = setting
        self._baseline = baseline
        self._actions = {action.name: action for action in baseline.model.actions}
        rules = (setting.name, setting.second_rule) if setting.kind == "rule" else ()
        self._places = [e for e in check.removed if any(_is_of_rule(e, name) for name in rules)]
        self.start: State | None = None
        """After `deciding_step`, an initial state of the baseline; the trace's, if possible."""

    def deciding_step(self) -> DecidingStep | None:
        """Replay the trace up to the first difference, and explain that."""
        trace = self._trace
        if self._setting.kind == "edit" and not self._has_same_vocabulary():
            return None
        choices = list(self._initial_choices())
        with contextlib.suppress(Failed):
            self.start = self._baseline.initial_state([max(each, 0) for each in choices])
        start = self._baseline.candidate(choices)
        if start is None:
            return self._found(0, Impossible(None), self._watcher())
        if not self._agrees(trace.states[0], start):
            return self._other_result(0, start, self._watcher())
        if found := self._rejected_start(start):
            return found
        states = [start]
        for number, step in enumerate(trace.steps, 1):
            if len(step.arguments) < len(step.action.binders):  # choosing them raises an error
                return None
            taken = self._taken(states[-1], step)
            if number == len(trace.states):  # the step raises a runtime error in the trace
                is_same = taken is not None and taken.after is None
            else:
                is_same = taken is not None and self._agrees(trace.states[number], taken.after)
            if not is_same:
                return self._other_step(number, states[-1], taken)
            states += [] if taken is None or taken.after is None else [taken.after]
        return self._exit(states) if self._is_stuck else None

    # --- replaying ---

    def _has_same_vocabulary(self) -> bool:
        """Return true if the trace's property and steps mean the same in an earlier version.

        Otherwise an edit that only renames something would seem to prevent the violation.
        """
        model = self._ours.model
        has_property = self._baseline.model.find_property(self._violated) is not None
        if model.find_property(self._violated) is not None and not has_property:
            return False
        may_be_renamed = not self._actions.keys() <= {each.name for each in model.actions}
        for action in (each.action for each in self._trace.steps):
            if (earlier := self._actions.get(action.name)) is None:
                if may_be_renamed:
                    return False
            elif not are_alike([e.type for e in action.binders], [e.type for e in earlier.binders]):
                return False
        return True

    def _initial_choices(self) -> Iterator[int]:
        """Yield the index of the trace's initial value for each choice; -1 if it is not offered.

        A choice is a variable with several initial values; `member` is a position in its `each`
        group, or None. With a -1 among the indices, `candidate` returns None.
        """
        for variable, member, values in self._baseline.choices():
            type_ = self._ours.model.variables[variable.position].type
            own = self._trace.states[0][variable.position]
            if member is not None:
                assert isinstance(own, tuple)
                own = own[member]
            agreeing = (
                n for n, each in enumerate(values) if agree(type_, own, variable.type, each)
            )
            yield next(agreeing, -1)

    def _taken(self, state: State, step: Step) -> ActionInstance | None:
        """Take a step in the baseline; return None if it is not enabled there.

        If its updates raise a runtime error, the result has a `failure`, and its `after` is None.
        """
        taken = instance_of(self._baseline, state, step)
        failure = None if taken is None else taken.failure
        if failure is not None and failure.overflow and failure.exceeds_inferred_bound:
            raise _TooSmall(failure.overflow)
        return taken

    def _differences(self, state: State, other: State) -> tuple[Difference, ...]:
        sinks = self._ours.model.summaries
        is_at_sink = outermost(self._violated) in sinks
        if self._setting.stage and (is_at_sink or (sinks and self._setting.kind == "setting")):
            # Many settings change a stage's private variables long before that does any harm.
            return tuple(shown_differences(self._ours, state, self._baseline, other))
        return tuple(differences(self._ours, state, self._baseline, other))

    def _agrees(self, state: State, other: State | None) -> bool:
        return other is not None and not self._differences(state, other)

    def _is_violated(self, state: State) -> bool:
        """Return true if the trace's property is an invariant that a baseline's state violates."""
        claim = self._baseline.model.find_property(self._violated)
        with contextlib.suppress(Failed):
            parts = claim.parts if isinstance(claim, Invariant) else ()
            return not all(self._baseline.evaluate(part, state) for part in parts)
        return False

    # --- explaining ---

    def _rejected_start(self, start: State) -> DecidingStep | None:
        """Explain the baseline's first `init` line that is false in `start`; None if none is."""
        watcher = self._watcher()
        for line in self._baseline.model.init:
            with contextlib.suppress(Failed):
                if not watcher.of(line)(frame := Frame(start, {})):
                    return self._found(0, Impossible(watcher.explained(line, frame)), watcher, line)
        return None

    def _other_step(
        self, number: int, state: State, taken: ActionInstance | None
    ) -> DecidingStep | None:
        """Explain a step that differs in the baseline, where `_taken` gave `taken` for `state`."""
        step = self._trace.steps[number - 1]
        watcher = self._watcher()
        if (action := self._actions.get(step.action.name)) is None:  # it is new, or its module is
            return self._found(number, Impossible(None), watcher)
        # This is needed for an enabled step too, because it fills in the watcher.
        obstacle = watcher.obstacle(action, step.arguments, state)
        if taken is not None and taken.after is not None:
            return self._other_result(number, taken.after, watcher, action)
        why = (spent_budget(action, state) or obstacle) if taken is None else taken.failure
        return self._found(number, Impossible(why), watcher, action)

    def _other_result(
        self, number: int, state: State, watcher: Watcher, action: Action | None = None
    ) -> DecidingStep | None:
        """Explain a step that leads to `state` in the baseline, and take the later ones there.

        Returns None if they can all be taken, and violate the same invariant at the end.
        """
        after = self._trace.states[number : number + 1]
        found = self._differences(after[0], state) if after else ()
        impossible = None
        for later, step in enumerate(self._trace.steps[number:], number + 1):
            taken = self._taken(state, step)
            if taken is None or taken.after is None:
                impossible = later if taken is None else None
                break
            state = taken.after
        else:
            if self._is_violated(state):
                return None
        effect = OtherResult(found, watcher.condition, impossible)
        return self._found(number, effect, watcher, action)

    def _exit(self, states: Sequence[State]) -> DecidingStep | None:
        """Find a step of the baseline alone, on the loop or from the last state on.

        The states behind the last one are searched breadth-first, because a trace that blocks may
        end before the missing step is due.

        `states` are the baseline's states along the trace. `progress_steps` leaves out the steps
        that fail or stutter. Faults are no exits, and fair actions are tried first.
        """
        trace = self._trace
        ours = self._ours
        first = len(states) - 1 if trace.loop is None else trace.loop
        # Each entry: a step number of the trace, the steps taken from there, and the state that
        # they lead to in the check and in the baseline.
        queue: list[tuple[int, tuple[Step, ...], State, State]]
        queue = [(n, (), trace.states[n], states[n]) for n in range(first, len(states))]
        seen = set(trace.states[first:])
        most = len(queue) + _MOST_STATES
        for number, path, own, state in polling(queue):
            known = {(e.action.name, e.arguments): e.after for e in ours.progress_steps(own)}
            offered = (e for e in self._baseline.progress_steps(state) if not e.action.fault)
            for each in sorted(offered, key=lambda each: each.action.fairness is None):
                after = known.get((each.action.name, each.arguments))
                assert each.after is not None
                if after is None or not self._agrees(after, each.after):
                    watcher = self._watcher()
                    watcher.obstacle(each.action, each.arguments, state)
                    return self._found(number, Exit(each.step, path), watcher, each.action)
                if after not in seen and len(queue) < most:
                    seen.add(after)
                    queue.append((number, (*path, each.step), after, each.after))
        return None

    def _watcher(self) -> Watcher:
        return Watcher(self._places, private=self._ours.model.shows_private)

    def _found(
        self, number: int, effect: Effect, watcher: Watcher, code: Spanned | None = None
    ) -> DecidingStep:
        """Build the answer; `code` is the action or the `init` line that was evaluated."""
        setting = self._setting
        if setting.kind == "faults":
            place = None if code is None else code.span
        elif setting.kind == "parameter":
            uses = (each.span for each in walk(code) if isinstance(each, Spanned))
            place = next((each for each in uses if each and each.text == setting.name), None)
        elif setting.kind == "rule":
            place = _place_of_rule(self._places, watcher.passed, code)
            second = setting.second_rule
            if any(each.span == place and _is_of_rule(each, second) for each in self._places):
                setting = evolve(setting, name=second, second_rule=setting.name)
        else:
            action = self._trace.steps[number - 1].action if number else None
            place = _nearest(setting.places, action)
        return DecidingStep(number, setting, place, effect)


def _is_of_rule(place: RemovedRule, name: str) -> bool:
    # A rule of a module is written there without the module's name.
    return place.name.rpartition(".")[2] == name.rpartition(".")[2]


def _nearest(places: Sequence[Span], action: Action | None) -> Span | None:
    """Choose the place that is nearest to the code of an action, or else the first."""
    code = [each.span for each in walk(action) if isinstance(each, Spanned) and each.span]

    def distance(place: Span) -> float:
        lines = (each.line for each in code if each.source is place.source)
        return min((abs(line - place.line) for line in lines), default=math.inf)

    return min(places, key=distance, default=None)


def _place_of_rule(
    places: Sequence[RemovedRule], passed: RemovedRule | None, code: Spanned | None
) -> Span | None:
    """Choose among the lines of a rule: the one evaluated, or one in the action, or the first."""
    if passed is not None:
        return passed.span
    starts = {
        (each.span.source, each.span.start)
        for each in walk(code)
        if isinstance(each, Spanned) and each.span is not None
    }
    spans = [each.span for each in places]
    inside = (each for each in spans if (each.source, each.start) in starts)
    return next(inside, spans[0] if spans else None)
