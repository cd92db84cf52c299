"""Replays a counterexample in one baseline, and explains each step that differs there.

After a step that differs, the replay continues from the trace's own state, so that the next one is
compared by itself. Differences that `mixed_runs.py` shows to be harmless are left out.

A trace that ends without reaching a goal can also lack a step that only the baseline has.
"""

from __future__ import annotations

import contextlib
import math
import weakref
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Any, NamedTuple, TypeAlias

from attrs import evolve

from modelcheck.checking.hangs.loops.find import model_of_loop
from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.analysis.exceeded import too_small
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.memo import MemoizingEvaluators
from modelcheck.core.model.capacities import AMPLE
from modelcheck.core.model.failure import Failure, Overflow
from modelcheck.core.model.model import Action, Check, Model
from modelcheck.core.model.removed_rules import RemovedRule
from modelcheck.core.model.settings import Undone
from modelcheck.core.model.types import Type, Union
from modelcheck.core.model.values import State, key_positions
from modelcheck.core.model.view import outermost
from modelcheck.core.model.visit import walk
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.trace import Step, Trace
from modelcheck.engines.reference.attempts import BudgetSpent, spent_budget
from modelcheck.engines.reference.replay import instance_of
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.explaining.diagnose.differences import (
    Difference,
    agree,
    are_alike,
    differences,
    have_same_variables,
    shown_differences,
)
from modelcheck.explaining.diagnose.mixed_runs import MixedRuns
from modelcheck.explaining.diagnose.translation import translated
from modelcheck.explaining.diagnose.watched_step import DecidingCondition, NotOffered, Watcher
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.source import Span, Spanned
from modelcheck.support.stopping import polling

_MOST_STATES = 200
"""The number of states behind the end of a trace in which a missing step is looked for."""

_MOST_TESTED = 12
"""With more differing steps, none is tested for being harmless: each test replays the trace."""

_evaluators: dict[int, MemoizingEvaluators] = {}
"""By the `id` of each baseline's model that is still in use."""


@frozen
class OtherActionDue:
    """In the baseline, the step's process would take one of the actions `expected` instead."""

    expected: tuple[str, ...]


WhyImpossible: TypeAlias = (
    DecidingCondition | NotOffered | BudgetSpent | OtherActionDue | Failure | None
)


@frozen
class Impossible:
    """The baseline does not allow the step, or the initial state; `why` is None if unknown."""

    why: WhyImpossible


@frozen
class OtherResult:
    """The baseline allows the step, but the state after it is another one.

    differences  empty if the step raises a runtime error only in the trace
    condition    the condition of the rule that leads to this, if there is one
    impossible   the first later step that is disabled if only this one has the baseline's result
    """

    differences: tuple[Difference, ...]
    condition: DecidingCondition | None
    impossible: int | None = None


@frozen
class Missing:
    """The baseline can take `step` where the trace misses its goal.

    after       the steps that lead to it from there, which both models allow
    is_enabled  true if the trace's model can take the step too, but with another result
    """

    step: Step
    after: tuple[Step, ...]
    is_enabled: bool


Effect: TypeAlias = Impossible | OtherResult | Missing


@frozen
class DifferingStep:
    """A point at which a counterexample depends on an edit or a setting.

    number  of the step, from 1; 0 is the initial state. For a missing step, the one that it follows
    place   the rule, the use of the parameter, the fault, the edit or the stage; None if unknown
    effect  what happens in the baseline instead
    """

    number: int
    place: Span | None
    effect: Effect


@frozen
class Dependence:
    """How a counterexample depends on what one baseline undoes.

    steps        those that differ and are not known to be harmless, in order; then a missing one.
                 Empty for an edit that changes no step, such as one of a property
    is_deciding  true if `steps` has one step, and the violation needs no other difference
    is_complete  false if later steps were not compared, as the baseline has no state for them
    changes_property  true if the baseline's property holds at the end of the same trace
    others       the other changes of the same stage with which the same steps differ
    """

    setting: Undone
    steps: tuple[DifferingStep, ...]
    is_deciding: bool
    is_complete: bool
    changes_property: bool
    others: tuple[Undone, ...] = ()

    @property
    def is_only_a_bound(self) -> bool:
        """True if the baseline is merely too small for a step, which explains the least."""
        effect = self.steps[0].effect if self.steps else None
        why = effect.why if isinstance(effect, Impossible) else None
        if isinstance(why, DecidingCondition):
            return why.is_limit
        return isinstance(why, Failure) and why.overflow is not None


class BaselineReplay(NamedTuple):
    """A dependence, with the baseline's model and its initial state, if it has the trace's."""

    found: Dependence
    semantics: Semantics
    start: State | None


@define(eq=False)
class _TooSmall(Exception):
    """A value exceeds a bound that was inferred for the baseline, and that its file lacks."""

    overflow: Overflow


def replayed_in_baseline(
    check: Check, ours: Semantics, result: PropertyResult, setting: Undone, baseline: Check
) -> BaselineReplay | None:
    """Replay a trace in one baseline, raising its inferred bounds as needed. Raises SpecError.

    The result is None if no difference matters, if the two models have different variables, or if a
    bound cannot be raised far enough. An edit may matter although no step differs.

    ours  the model of the trace
    """
    # The trace of a loop is a run without limits, so the baseline's own must not stop it.
    loop = result.endless_loop
    model = baseline.model if loop is None else model_of_loop(baseline, result.name, loop.highest)
    sizes = {bound: AMPLE[bound.kind] for bound in model.inferred}
    while have_same_variables(check.model, model):
        evaluators = _evaluators_of(model)
        # The other properties may be expensive, and matter only for their runtime errors.
        if (violated := model.find_property(result.name)) is not None:
            model = evolve(model, properties=(violated,))
        theirs = Semantics(model, evaluators)
        try:
            comparison = _Comparison(check, ours, result, setting, theirs)
            found = comparison.dependence()
            return None if found is None else BaselineReplay(found, theirs, comparison.start)
        except _TooSmall as error:
            small = too_small(error.overflow.type, sizes)
            larger = {bound: bound.size_for(error.overflow.number) for bound in small}
            if baseline.resized is None or all(larger[bound] <= sizes[bound] for bound in small):
                break
            model, sizes = baseline.resized(sizes | larger)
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
    compared with `_differences`. Step n, counted from 1, leads to `states[n]`.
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
        self._is_checked_at_end = result.kind in ("invariant", "step")
        self._trace: Trace = result.trace
        self._is_stuck = result.misses_a_goal or result.kind == "deadlock"
        self._blocked_at = result.steps if result.is_blocked else None
        self._setting = setting
        self._with_history = baseline
        # A `return` would fail after a `call` that the baseline has not allowed.
        is_needed = result.failure is not None or baseline.model.history is None
        without = evolve(baseline.model, history=None)
        self._baseline = baseline if is_needed else Semantics(without, baseline.evaluators)
        self._actions = {action.name: action for action in baseline.model.actions}
        rules = (setting.name, setting.second_rule) if setting.kind == "rule" else ()
        self._places = [p for p in check.removed if any(_is_of_rule(p, name) for name in rules)]
        sinks = ours.model.summaries
        is_at_sink = outermost(result.name) in sinks
        # Many settings change a stage's private variables long before that does any harm.
        self._compares_only_sinks = bool(
            setting.stage and (is_at_sink or (sinks and setting.kind == "setting"))
        )
        self._states: list[State] = []
        """The baseline's state after each step that was compared, from which the next is taken."""
        self._before_moved: set[int] = set()
        """The steps that differ only in leading to an action that an edit has moved."""
        self._has_other_reply = False
        """True if an operation returns another value in a step that leads to the same state."""
        self.start: State | None = None
        """After `dependence`, an initial state of the baseline; the trace's, if possible."""

    def dependence(self) -> Dependence | None:
        """Compare the whole trace; return None if no difference matters. Call it only once."""
        if self._setting.kind == "edit" and not self._has_same_vocabulary():
            return None
        steps = list(self._differing_steps())
        is_complete = len(self._states) >= len(self._trace.steps)
        is_deciding = is_complete and not (self._compares_only_sinks or self._has_other_reply)
        runs = self.start and MixedRuns(self._ours, self._trace, self._baseline, self.start)
        changes_property = False
        if runs and steps and self._is_checked_at_end:
            if runs.violates(self._violated, ()):
                return None
            needed = self._needed_steps(runs, steps)
            is_deciding = needed is not None
            steps = needed or steps
            is_complete |= is_deciding
            if not (is_deciding or self._compares_only_sinks):
                every_step = range(len(self._trace.states))
                changes_property = runs.violates(self._violated, every_step) is False
        if self._is_stuck:
            has_end = len(self._states) == len(self._trace.states)
            missing = self._missing_step(steps) if has_end else None
            steps += [] if missing is None else [missing]
            is_deciding &= has_end and missing is None
        if runs and len(steps) == 1:
            steps = [self._with_consequence(runs, steps[0])]
        if not steps and self._setting.kind != "edit":
            return None
        is_deciding &= len(steps) == 1
        return Dependence(self._setting, tuple(steps), is_deciding, is_complete, changes_property)

    # --- testing the differences ---

    def _needed_steps(
        self, runs: MixedRuns, steps: Sequence[DifferingStep]
    ) -> list[DifferingStep] | None:
        """Leave out the harmless steps; return None unless the rest is enough for the violation."""

        def are_enough(chosen: Iterable[DifferingStep]) -> bool:
            numbers = {step.number for step in chosen} | self._before_moved
            return bool(runs.violates(self._violated, numbers))

        if len(steps) > _MOST_TESTED:
            return None
        needed = [s for s in steps if not are_enough(other for other in steps if other is not s)]
        return needed if needed and are_enough(needed) else None

    def _with_consequence(self, runs: MixedRuns, step: DifferingStep) -> DifferingStep:
        """Add the later step that the baseline's result of this one would disable."""
        if not isinstance(step.effect, OtherResult):
            return step
        before = self._states[step.number - 1] if step.number else runs.start
        impossible = runs.prevented_by(step.number, before)
        return evolve(step, effect=evolve(step.effect, impossible=impossible))

    # --- replaying ---

    def _differing_steps(self) -> Iterator[DifferingStep]:
        """Compare each step, and fill in `_states`. Stop where the baseline has no such state."""
        choices = list(self._initial_choices())
        with contextlib.suppress(Failed):
            self.start = self._with_history.initial_state([max(choice, 0) for choice in choices])
        state = self._with_history.candidate(choices)
        if (found := self._other_start(state)) is not None:
            yield found
            similar = state or self.start
            state = similar and self._own_state(0, similar)
        moved: set[str] = set()  # the actions that were taken out of order
        for number, step in enumerate(polling(self._trace.steps), 1):
            if state is None or len(step.arguments) < len(step.action.binders):
                return  # in the second case, choosing the arguments raises an error
            self._states.append(state)
            taken = self._taken(state, step)
            found = self._other_step(number, state, taken)
            state = state if taken is None or taken.after is None else taken.after
            if found is None:
                self._has_other_reply |= taken is not None and taken.result != step.result
            elif self._leads_to_moved_action(found, moved):
                self._before_moved.add(number)
            else:
                yield found
                why = found.effect.why if isinstance(found.effect, Impossible) else None
                if isinstance(why, OtherActionDue):
                    moved.add(step.action.name)
                state = self._own_state(number, state)
        if state is not None and len(self._states) < len(self._trace.states):
            self._states.append(state)

    def _own_state(self, number: int, similar: State) -> State | None:
        """Return the trace's state after a step as a state of the baseline, if there is one."""
        states = self._trace.states
        if number == len(states):
            return None
        return translated(self._ours.model, states[number], self._baseline.model, similar)

    def _leads_to_moved_action(self, found: DifferingStep, moved: Collection[str]) -> bool:
        """Return true if moving actions changes only which one follows a step, and it is taken.

        The step itself does what it did before. The baseline's process then stays where it is, so
        that its next step is the one that differs.

        moved  the actions that have come too early. A step that they used to follow is late itself
        """
        effect = found.effect
        if not isinstance(effect, OtherResult) or not self._is_an_action_moved():
            return False
        step, *later = self._trace.steps[found.number - 1 :]
        of_process = (later_step for later_step in later if later_step.process == step.process)
        following = next(of_process, None)
        if len(effect.differences) != 1 or following is None or not following.action.control_guard:
            return False
        (only,) = effect.differences
        expected = _next_actions(only.baseline_type, only.baseline_value)
        return bool(expected) and {following.action.name, *moved}.isdisjoint(expected)

    def _is_an_action_moved(self) -> bool:
        """Return true if an edited line declares an action. An edited `if` is its step's own."""
        edits = self._setting.places if self._setting.kind == "edit" else ()
        heads = [action.span for action in self._ours.model.actions if action.span is not None]
        return any(
            edit.source is head.source and edit.start <= head.start < edit.end
            for edit in edits
            for head in heads
        )

    def _has_same_vocabulary(self) -> bool:
        """Return true if the trace's property and steps mean the same in an earlier version.

        Otherwise an edit that only renames something would seem to prevent the violation.
        """
        model = self._ours.model
        has_property = self._baseline.model.find_property(self._violated) is not None
        if model.find_property(self._violated) is not None and not has_property:
            return False
        may_be_renamed = not self._actions.keys() <= {action.name for action in model.actions}
        for action in (step.action for step in self._trace.steps):
            if (earlier := self._actions.get(action.name)) is None:
                if may_be_renamed:
                    return False
            elif not are_alike([b.type for b in action.binders], [b.type for b in earlier.binders]):
                return False
        return True

    def _initial_choices(self) -> Iterator[int]:
        """Yield the index of the trace's initial value for each choice; -1 if it is not offered.

        With a -1 among the indices, `candidate` returns None.
        """
        for variable, member, values in self._baseline.choices():
            type_ = self._ours.model.variables[variable.position].type
            own = self._trace.states[0][variable.position]
            if member is not None:
                assert isinstance(own, tuple)
                own = own[member]
            agreeing = (
                n for n, value in enumerate(values) if agree(type_, own, variable.type, value)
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

    def _differences(self, state: State, other: State) -> list[Difference]:
        compare = shown_differences if self._compares_only_sinks else differences
        return compare(self._ours, state, self._baseline, other)

    def _new_differences(self, number: int, before: State, after: State) -> tuple[Difference, ...]:
        """Return the differences that a step introduces, given the baseline's states around it.

        What a sink shows can differ although all variables agree, and then stays different.
        """
        found = self._differences(self._trace.states[number], after)
        earlier = self._differences(self._trace.states[number - 1], before) if found else []
        places = {difference.place for difference in earlier}
        return tuple(difference for difference in found if difference.place not in places)

    # --- explaining ---

    def _other_start(self, start: State | None) -> DifferingStep | None:
        """Explain how the baseline's candidate for the initial state differs, if it does."""
        watcher = self._watcher()
        if start is None:
            return self._found(0, Impossible(None), watcher)
        if found := self._differences(self._trace.states[0], start):
            return self._found(0, OtherResult(tuple(found), None), watcher)
        for line in self._baseline.model.init:
            with contextlib.suppress(Failed):
                if not watcher.of(line)(frame := Frame(start, {})):
                    return self._found(0, Impossible(watcher.explained(line, frame)), watcher, line)
        return None

    def _other_step(
        self, number: int, state: State, taken: ActionInstance | None
    ) -> DifferingStep | None:
        """Explain how a step differs, if it does; `_taken` gave `taken` for `state`."""
        step = self._trace.steps[number - 1]
        after = None if taken is None else taken.after
        found: tuple[Difference, ...] = ()
        if number == len(self._trace.states):  # the step raises a runtime error in the trace
            if taken is not None and after is None:
                return None
        elif after is not None and not (found := self._new_differences(number, state, after)):
            return None
        watcher = self._watcher()
        order = _other_action_due(step, self._baseline.model, state)
        if (action := self._actions.get(step.action.name)) is None:  # it is new, or its module is
            return self._found(number, Impossible(order), watcher)
        # This is needed for an enabled step too, because it fills in the watcher.
        obstacle = watcher.obstacle(action, step.arguments, state)
        effect: Effect
        if after is not None:
            effect = OtherResult(found, watcher.condition)
        elif taken is not None:
            effect = Impossible(taken.failure)
        else:
            effect = Impossible(order or spent_budget(action, state) or obstacle)
        return self._found(number, effect, watcher, action)

    def _missing_step(self, differing: Sequence[DifferingStep]) -> DifferingStep | None:
        """Find a step of the baseline alone, on the loop, at the end, or since a goal is blocked.

        If nothing else differs, the states behind these are searched breadth-first, because a trace
        that blocks may end before the missing step is due.

        Faults do not count, nor do the actions of the steps in `differing`. Fair actions are tried
        first.
        """
        first = len(self._states) - 1 if self._trace.loop is None else self._trace.loop
        earliest = first if self._blocked_at is None else self._blocked_at
        starts = [*range(first, len(self._states)), *range(earliest, first)]
        # Each entry: a step number of the trace, the steps taken from there, and the state that
        # they lead to in the check and in the baseline.
        queue: list[tuple[int, tuple[Step, ...], State, State]]
        queue = [(n, (), self._trace.states[n], self._states[n]) for n in starts]
        seen = {self._trace.states[n] for n in starts}
        most = len(queue) + (0 if differing else _MOST_STATES)
        numbers = {step.number for step in differing} | self._before_moved
        explained = {self._trace.steps[number - 1].action.name for number in numbers if number}
        for number, path, own, state in polling(queue):
            known = {(s.action.name, s.arguments): s.after for s in self._ours.progress_steps(own)}
            offered = (s for s in self._baseline.progress_steps(state) if not s.action.fault)
            for step in sorted(offered, key=lambda step: step.action.fairness is None):
                if step.action.name in explained:
                    continue
                after = known.get((step.action.name, step.arguments))
                assert step.after is not None
                if after is None or self._differences(after, step.after):
                    watcher = self._watcher()
                    watcher.obstacle(step.action, step.arguments, state)
                    missing = Missing(step.step, path, is_enabled=after is not None)
                    return self._found(number, missing, watcher, step.action)
                if after not in seen and len(queue) < most:
                    seen.add(after)
                    queue.append((number, (*path, step.step), after, step.after))
        return None

    def _watcher(self) -> Watcher:
        return Watcher(self._places, private=self._ours.model.shows_private)

    def _found(
        self, number: int, effect: Effect, watcher: Watcher, code: Spanned | None = None
    ) -> DifferingStep:
        """Locate a difference; `code` is the action or the `init` line that was evaluated."""
        if self._setting.kind == "faults":
            place = None if code is None else code.span
        elif self._setting.kind == "parameter":
            uses = (node.span for node in walk(code) if isinstance(node, Spanned))
            place = next((span for span in uses if span and span.text == self._setting.name), None)
        elif self._setting.kind == "rule":
            place = _place_of_rule(self._places, watcher.passed, code)
        else:
            action = self._trace.steps[number - 1].action if number else None
            place = _nearest(self._setting.places, action)
        return DifferingStep(number, place, effect)


def _next_actions(type_: Type, value: Any) -> tuple[str, ...]:
    """Return the actions that can come next, if the value is the state of a process; else ()."""
    return type_.variants[value[0]].next_actions if isinstance(type_, Union) else ()


def _other_action_due(step: Step, baseline: Model, state: State) -> OtherActionDue | None:
    """Return what the step's process does next in a state of the baseline, if not this action."""
    action = step.action
    if action.control_guard is None:
        return None
    (own,) = variables_read(action.control_guard.condition)
    variable = baseline.variables[own.position]
    value: Any = state[variable.position]
    if variable.owner.key is not None:
        position = key_positions(variable.owner.key).get(step.arguments[0])
        if position is None:
            return None
        value = value[position]
    expected = _next_actions(variable.type, value)
    return OtherActionDue(expected) if expected and action.name not in expected else None


def _is_of_rule(place: RemovedRule, name: str) -> bool:
    # A rule of a module is written there without the module's name.
    return place.name.rpartition(".")[2] == name.rpartition(".")[2]


def _nearest(places: Sequence[Span], action: Action | None) -> Span | None:
    """Choose the place that is nearest to the code of an action, or else the first."""
    code = [node.span for node in walk(action) if isinstance(node, Spanned) and node.span]

    def distance(place: Span) -> float:
        lines = (span.line for span in code if span.source is place.source)
        return min((abs(line - place.line) for line in lines), default=math.inf)

    return min(places, key=distance, default=None)


def _place_of_rule(
    places: Sequence[RemovedRule], passed: RemovedRule | None, code: Spanned | None
) -> Span | None:
    """Choose among the lines of a rule: the one evaluated, or one in the action, or the first."""
    if passed is not None:
        return passed.span
    starts = {
        (node.span.source, node.span.start)
        for node in walk(code)
        if isinstance(node, Spanned) and node.span is not None
    }
    spans = [place.span for place in places]
    inside = (span for span in spans if (span.source, span.start) in starts)
    return next(inside, spans[0] if spans else None)
