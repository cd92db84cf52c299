"""Searches on from the end of a given run, and turns the findings into results of the whole check.

The engine gets a model whose `start` has the states in which the given runs end, with their fault
counters and histories. So its fault budgets and limits go on where the runs have left them.

A violation or witness from there is one of the check, once the given steps are put in front of it.
Nothing else is: no property holds, and no goal is out of reach, because of such a search.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from functools import cache

from attrs import evolve

from modelcheck.core.analysis.exceeded import too_small
from modelcheck.core.interpreter.choices import choices
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.model.capacities import SIZES, Inferred
from modelcheck.core.model.model import (
    Check,
    ExpectCount,
    ExpectHolds,
    ExpectProperty,
    Liveness,
    Model,
    Obligation,
    Refinement,
    Resize,
    Resized,
    has_only_scenarios,
)
from modelcheck.core.model.types import Type
from modelcheck.core.model.values import State
from modelcheck.core.results.conclude import all_undecided, conclude
from modelcheck.core.results.expectations import subject, with_results
from modelcheck.core.results.outcome import Outcome, PropertyResult, Stats, Verdict
from modelcheck.core.results.progress import Snapshot
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.core.results.start import Began, Start
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.replay import instance_of
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.lazy_attrs import define


def expecting_from_a_run(check: Check) -> Check:
    """Make a check that has only scenarios expect everything to hold, so that there is a search."""
    if has_only_scenarios(check.expectations):
        return evolve(check, expectations=(*check.expectations, ExpectHolds()))
    return check


def given_runs(check: Check, start: Start, scenarios: Sequence[PropertyResult]) -> Sequence[Trace]:
    """Return a run to each state in which a search is to begin; none if its scenario has failed.

    scenarios  the results of the check's scenarios, with the `ends` of the one that `start` names

    Raises SpecError.
    """
    if start.replay is not None:
        return [start.replay(check)]
    for result in scenarios:
        if result.name == start.name:
            return () if result.scenario is None else result.scenario.ends
    names = ", ".join(f"`{result.name}`" for result in scenarios)
    help_ = f"it has {names}" if names else "write the first steps as a `scenario` in the check"
    headline = f"the check `{check.name}` has no scenario `{start.name}`"
    raise SpecError([Diagnostic("bad-option", headline, help=(help_,))])


def search_from(
    check: Check, name: str, runs: Sequence[Trace], search: Callable[[Check], Outcome]
) -> Outcome:
    """Call `search` on the check as it is after the given runs; return an outcome of `check`.

    runs  have the same number of steps. Without any, nothing is searched
    """
    if not runs:
        results = tuple(all_undecided(check.model, UndecidedReason.FROM_A_RUN))
        return conclude(check, results, Stats(0, 0, 0, ()), complete=False, limits=(), outside=0)
    left_out = _needing_given_steps(check.model, runs)
    later = search(_after(_reduced(check, left_out), runs))
    whole = _Whole(check, later.check.model, runs)
    found = {result.name: whole.result(result) for result in later.results}
    unsearched = all_undecided(whole.model, UndecidedReason.NEEDS_GIVEN_STEPS)
    outcome = evolve(
        later,
        check=evolve(check, model=whole.model),
        complete=False,
        began=Began(name, len(runs[0].steps), is_exhausted=later.complete),
    )
    return with_results(outcome, tuple(found.get(result.name, result) for result in unsearched))


def counting_given_steps(runs: Sequence[Trace], so_far: Snapshot) -> Snapshot:
    """Return a progress report that gives the lengths of violations as the result will."""
    if not runs:
        return so_far

    def longer(results: Sequence[PropertyResult]) -> tuple[PropertyResult, ...]:
        given = len(runs[0].steps)
        return tuple(evolve(result, steps=given + (result.steps or 0)) for result in results)

    return evolve(so_far, violated=longer(so_far.violated), sampled=longer(so_far.sampled))


# --- what a search from there can check ---


def _needing_given_steps(model: Model, runs: Sequence[Trace]) -> set[str]:
    """Return the properties that a search from the runs' ends might wrongly find violated.

    A refinement would take the first state for an initial one, and an `eventually` would wait for a
    goal that a run has passed. Any other violation from some state on is one of the whole run.
    """
    semantics = Semantics(model)
    names = {prop.name for prop in model.properties if isinstance(prop, Refinement)}
    return names | {
        prop.name
        for prop in model.properties
        if isinstance(prop, Liveness)
        for line in prop.obligations
        if line.kind == "eventually" and any(_has_passed(semantics, run, line) for run in runs)
    }


def _has_passed(semantics: Semantics, run: Trace, line: Obligation) -> bool:
    """Return true if a run has met the goal of a line for some members, but not at its end."""
    frame = Frame((), {})
    try:
        for _ in choices(line.binders, semantics.evaluators.of)(frame):
            is_met = [semantics.evaluate(line.goal, state, frame.names) for state in run.states]
            if any(is_met) and not is_met[-1]:
                return True
    except Failed:  # the goal has no value somewhere
        return True
    return False


def _reduced(check: Check, left_out: Collection[str]) -> Check:
    """Return a check without some properties, and without the counts and lengths that it expects.

    The engine would compare those with its own, and take a difference for a failure.
    """
    kept = tuple(
        evolve(line, steps=None) if isinstance(line, ExpectProperty) else line
        for line in check.expectations
        if not (isinstance(line, ExpectCount) or subject(line) in left_out)
    )
    if not kept or has_only_scenarios(kept):
        kept = (*kept, ExpectHolds())

    def without_them(model: Model) -> Model:
        properties = tuple(prop for prop in model.properties if prop.name not in left_out)
        return evolve(model, properties=properties)

    return evolve(check, expectations=kept).with_model(without_them)


# --- the model that begins after the runs ---


@define(eq=False)
class _Overflow(Exception):
    """Raised when a given step exceeds an inferred bound of this type."""

    type: Type


def _after(check: Check, runs: Sequence[Trace]) -> Check:
    """Return the check that begins where the runs end. Its inferred bounds always fit the runs."""
    if check.resized is None or not check.model.inferred:
        return evolve(check, model=_started(check.model, runs), resized=None)
    resized = _fitting(check.resized, runs)
    smallest = {bound: SIZES[bound.kind][0] for bound in check.model.inferred}
    return evolve(check, model=resized(smallest).model, resized=resized)


def _fitting(resize: Resize, runs: Sequence[Trace]) -> Resize:
    def resized(wanted: Mapping[Inferred, int]) -> Resized:
        while True:
            model, sizes = resize(wanted)
            try:
                return Resized(_started(model, runs), sizes)
            except _Overflow as overflow:
                small = too_small(overflow.type, sizes)
                larger = {bound: size for bound in small if (size := bound.after(sizes[bound]))}
                assert larger, "the runs were made with some of these sizes"
                wanted = sizes | larger

    return resized


def _started(model: Model, runs: Sequence[Trace]) -> Model:
    semantics = Semantics(model)
    ends = {_taken_in(semantics, run).states[-1] for run in runs}
    return evolve(model, start=tuple(sorted(ends)), scenarios=())


def _taken_in(semantics: Semantics, run: Trace) -> Trace:
    """Take a run's steps in another copy of its model, which has its own bounds and histories."""
    states = [run.states[0]]
    steps = []
    for step in run.steps:
        taken = instance_of(semantics, states[-1], step)
        assert taken is not None, "a bound disables no step"
        if taken.after is None:
            assert taken.failure is not None and taken.failure.overflow is not None
            raise _Overflow(taken.failure.overflow.type)
        states.append(taken.after)
        steps.append(taken.step)
    return Trace(tuple(states), tuple(steps))


# --- the results of the whole check ---


class _Whole:
    """Puts the given steps in front of what a search from their end has found.

    model  that of the check, with the inferred bounds of the search
    """

    def __init__(self, check: Check, searched: Model, runs: Sequence[Trace]) -> None:
        self._original = check.model
        self._runs = runs
        self.model = self._restored(searched)
        self._own_runs = cache(lambda: self._runs_by_end(self.model))

    def _restored(self, searched: Model) -> Model:
        # The properties are those of `searched`, because their types have its bounds.
        properties = tuple(
            searched.find_property(prop.name) or prop for prop in self._original.properties
        )
        scenarios = self._original.scenarios
        return evolve(searched, start=None, scenarios=scenarios, properties=properties)

    def _runs_by_end(self, model: Model) -> dict[State, Trace]:
        semantics = Semantics(model)
        taken = (_taken_in(semantics, run) for run in self._runs)
        return {run.states[-1]: run for run in taken}

    def result(self, later: PropertyResult) -> PropertyResult:
        """Return what a result of the search from there says about the check."""
        if later.verdict is Verdict.UNDECIDED:
            return later
        # A `reachable` goal holds by a run, and every other property is violated by one.
        if (later.verdict is Verdict.HOLDS) != (later.kind == "reachable"):
            reason = UndecidedReason.FROM_A_RUN
            return PropertyResult(later.name, later.kind, Verdict.UNDECIDED, reason=reason)
        if later.verdict is Verdict.LIVELOCKS:  # another run may block the goal, which comes first
            return self._prefixed(evolve(later, verdict=Verdict.FAILS))
        return self._prefixed(later)

    def _prefixed(self, later: PropertyResult) -> PropertyResult:
        given = len(self._runs[0].steps)
        steps = None if later.steps is None else given + later.steps
        result = evolve(later, steps=steps, shortest=False)
        if later.origin is None:
            runs = self._own_runs()
        else:  # random runs have inferred bounds of their own
            model = self._restored(later.origin.model)
            runs = self._runs_by_end(model)
            origin = evolve(later.origin, model=model, steps=given + later.origin.steps)
            result = evolve(result, origin=origin)
        if (rest := later.trace) is None:
            return result
        run = runs[rest.states[0]]
        trace = Trace(
            (*run.states, *rest.states[1:]),
            (*run.steps, *rest.steps),
            None if rest.loop is None else given + rest.loop,
        )
        fairness = tuple(
            evolve(
                fair,
                taken=None if fair.taken is None else given + fair.taken,
                disabled=None if fair.disabled is None else given + fair.disabled,
            )
            for fair in later.loop_fairness
        )
        return evolve(result, trace=trace, loop_fairness=fairness)
