"""Replays a recorded run in the reference semantics of the model as it is now.

If the run leaves the model, the answer is the step and what has changed. If it can be followed to
its end, the answer is whether it still shows what it was recorded for.

Recorded values are JSON, so the model's values are encoded before they are compared.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from attrs import evolve

from modelcheck.checking.hangs.limit_marks import marked_in
from modelcheck.checking.hangs.loops.find import model_of_loop
from modelcheck.core.analysis.exceeded import too_small
from modelcheck.core.analysis.goals import with_refined_liveness
from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.capacities import AMPLE, Inferred
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import Action, Check, ExpectProperty, Model, Refinement
from modelcheck.core.model.values import State
from modelcheck.core.results.caveats import Caveats
from modelcheck.core.results.conclude import all_undecided
from modelcheck.core.results.endless_loop import EndlessLoop
from modelcheck.core.results.itf import encode, encode_state
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.core.results.reasons import IN_INIT
from modelcheck.core.results.recorded import Entry, Recorded, RecordedLoop, RecordedRun, shown
from modelcheck.core.results.result import Result, Status
from modelcheck.core.results.trace import LinkedRun, Step, Trace
from modelcheck.engines.reference.attempts import ChoiceAttempt, attempts
from modelcheck.engines.reference.blocked import is_within_reach, missed_goal
from modelcheck.engines.reference.confirm import checked_at_end
from modelcheck.engines.reference.fair_loop import UnfairLoop, loop_fairness
from modelcheck.engines.reference.refinement import violation_at_end, with_mapped
from modelcheck.engines.reference.replay import replay_loop
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.explaining.diagnose.recorded_hangs import (
    as_lasso,
    claims_a_dead_end,
    is_same_dead_end,
    is_way_out_near,
    missed_goals,
    stays_missed,
)
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.source import Span

_MOST_DIFFERENCES = 3
"""The maximum number of differing variables that a message lists."""

_SEARCHED = ("liveness", "refines", "always possible")
"""The kinds of property whose recorded verdict `follow` confirms with a search."""


@frozen
class DisabledStep:
    """A recorded step that is no longer enabled, with the attempts to take it in `state`."""

    action: Action
    state: State
    attempts: list[ChoiceAttempt]


@define(eq=False)
class Departure(Exception):
    """Raised when a recorded run is no longer possible in the model, or no longer has its verdict.

    step      the step that leaves the model, 0 for the initial state
    reason    the message
    disabled  the details, if the step is no longer enabled
    trace     the run as far as it could be followed; None if it has not even an initial state
    status    UNDECIDED if the verdict is neither confirmed nor refuted
    """

    step: int
    reason: str
    disabled: DisabledStep | None = None
    trace: Trace | None = None
    status: Status = Status.FAIL

    def __str__(self) -> str:
        return f"step {self.step}: {self.reason}" if self.step else self.reason


@frozen
class ReplayResult(Result):
    """The result of replaying all runs of a record. It passes if none leaves the model.

    at        the place of the check; None if the check no longer exists
    at_limit  the names of the properties whose goal is missed only at a limit
    """

    recorded: Recorded
    at: Span | None
    departure: Departure | None = None
    at_limit: frozenset[str] = frozenset()

    @property
    def caveats(self) -> Caveats:
        """None: the verdict says everything."""
        return Caveats()

    def _status_of_verdict(self) -> Status:
        return Status.PASS if self.departure is None else self.departure.status


@frozen
class Opened:
    """A recorded run in the model as it is now.

    check   has inferred bounds that are large enough for the run
    result  the run with its verdict, or where and why it leaves the model
    """

    check: Check
    result: PropertyResult | Departure


def follow(check: Check, run: RecordedRun, search: Callable[[Check], Outcome]) -> bool:
    """Replay a recorded run, and check that it still shows its verdict. Raises Departure.

    Return true if that verdict relies on a `limit`.

    The verdict of a run with an `endless_loop` needs a proof: see `frontends/running/records.py`.

    `search` is called only if the run alone cannot show that: it has no trace, or its property is
    of a kind in `_SEARCHED` and its verdict claims more than one fair run.
    """
    assert run.endless_loop is None
    replayed = _replayed(Semantics(check.model), run) if run.trace else None
    if replayed is not None and replayed.kind not in _SEARCHED:
        return False
    searched = None
    if replayed is not None and replayed.kind == "liveness" and replayed.verdict is Verdict.FAILS:
        result = marked_in(check.model, _retraced(check, run))
    else:
        searched = _searched(check, run, search)
        result = searched[run.name]
    # A hang beyond the limits confirms one that may have been recorded at a limit, under either
    # name.
    may_be_at_limit = run.verdict in ("blocks", "livelocks") and not run.is_free_of_limits
    is_beyond_limits = result.is_beyond_limits or result.endless_loop is not None
    is_proved = result.without_limits is not None and result.without_limits.is_proved
    is_proved |= result.verdict is Verdict.HOLDS and result.within_limits is not None
    # The run may still end at its limit, although the design is now known to go on.
    ends_at_limit = may_be_at_limit and is_proved and replayed is not None
    is_confirmed = ends_at_limit or (may_be_at_limit and is_beyond_limits)
    if result.verdict.value != run.verdict and not is_confirmed:
        is_sampled = result.verdict is Verdict.SAMPLED
        now = "is now sampled" if is_sampled else f"now {result.verdict.value}"
        status = Status.UNDECIDED if result.stop_reasons else Status.FAIL
        raise Departure(0, f"`{run.name}` {now}; the record says `{run.verdict}`", status=status)
    if result.at_limit is not None and run.is_free_of_limits:
        raise Departure(0, f"`{run.name}` now {run.verdict} only at a limit")
    if replayed is not None and searched is not None:
        _retraced(check, run)  # the search may have found another run
        assert replayed.trace is not None
        if claims_a_dead_end(replayed) and not is_same_dead_end(result, replayed.trace):
            searched = evolve(searched, check=check.with_model(with_refined_liveness))
            _confirm_dead_end(searched, replayed, without_limits=run.is_free_of_limits)
    return ends_at_limit or result.at_limit is not None


def _confirm_dead_end(searched: Outcome, result: PropertyResult, *, without_limits: bool) -> None:
    """Raise Departure unless one of the goals that a run misses is out of reach."""
    is_open = False
    for missed in missed_goals(searched.check.model, result):
        if answer := stays_missed(searched, missed, without_limits=without_limits):
            return
        is_open |= answer is None
    if not is_open:
        raise _way_out(result)
    why = (
        f"`{result.name}` {result.verdict.value} in another run, but the recorded one cannot be "
        "confirmed; record it again"
    )
    raise Departure(0, why, status=Status.UNDECIDED)


def _way_out(result: PropertyResult) -> Departure:
    why = f"the goal of `{result.name}` can be reached after step {result.steps} now"
    return Departure(0, why, trace=result.trace)


def _searched(check: Check, run: RecordedRun, search: Callable[[Check], Outcome]) -> Outcome:
    """Search for today's verdict on the property of a recorded run. Raises Departure."""
    outcome = search(check)
    result = next((result for result in outcome.results if result.name == run.name), None)
    if result is None:
        raise Departure(0, f"the check no longer includes `{run.name}`")
    if result.kind == "liveness" and result.verdict is Verdict.FAILS:
        # A faster search has found the hang, but not its kind. Expecting that kind turns it off.
        match run.verdict:
            case "blocks" | "livelocks" as kind:
                expected = ExpectProperty(run.name, kind)
                return search(evolve(check, expectations=(expected,)))
    return outcome


def open_run(check: Check, run: RecordedRun) -> Opened:
    """Replay a recorded run without any search.

    If the result `misses_a_goal`, its verdict is the record's: neither the run nor the states just
    behind it contradict it, but only `follow` can confirm it.

    Inferred bounds are assumed to start at the generous `AMPLE`.

    Cost: each step once, and all steps from the last state or the loop, or from a few hundred
    states behind a blocked goal; again whenever an inferred bound has to be raised.
    """
    sizes = {bound: AMPLE[bound.kind] for bound in check.model.inferred}
    while True:
        result: PropertyResult | Departure
        try:
            result = _retraced(check, run)
        except Departure as departure:
            result = departure
        if run.endless_loop is not None:  # the design without limits has no bounds either
            return Opened(check, result)
        larger = _larger_bounds(check.model, result.trace, sizes)
        if not larger or check.resized is None:
            return Opened(check, result)
        try:
            model, sizes = check.resized(sizes | larger)
        except SpecError:  # the model cannot be built with these bounds
            return Opened(check, result)
        check = evolve(check, model=evolve(model, shown=check.model.shown))


def steps_taken(check: Check, run: RecordedRun) -> Trace:
    """Take the steps of a recorded run, whatever its verdict is now. Raises Departure.

    A last step with a runtime error is left out, since it leads to no state.
    """
    sizes = {bound: AMPLE[bound.kind] for bound in check.model.inferred}
    model = check.model
    while True:
        if sizes and check.resized is not None:
            model, sizes = check.resized(sizes)
        semantics = Semantics(model)
        taken = LinkedRun(_begin(semantics, run)[0])
        try:
            for number, entry in enumerate(run.trace[1:], start=1):
                assert taken.state is not None
                if entry.state is not None:
                    instance = _step(semantics, taken.state, number, entry)
                    taken = LinkedRun(instance.after, instance.step, taken)
        except Departure:
            larger = _larger_bounds(model, taken.trace(), sizes)
            if not larger or check.resized is None:
                raise
            sizes |= larger
        else:
            return taken.trace()


def _larger_bounds(
    model: Model, trace: Trace | None, sizes: dict[Inferred, int]
) -> dict[Inferred, int]:
    """New sizes for the inferred bounds that prevent a step at the end of a trace.

    The end is the last state, or all states of the loop. The result is empty if nothing can grow.
    """
    if trace is None or not sizes:
        return {}
    semantics = Semantics(model)
    states = trace.states[-1 if trace.loop is None else trace.loop :]
    failures = (step.failure for state in states for step in semantics.successors(state))
    return {
        bound: size
        for overflow in (failure.overflow for failure in failures if failure and failure.overflow)
        for bound in too_small(overflow.type, sizes)
        if (size := bound.size_for(overflow.number)) > sizes[bound]
    }


def _retraced(check: Check, run: RecordedRun) -> PropertyResult:
    """Replay a run, and fill in what a search would say about it. Raises Departure."""
    if not run.trace:
        raise Departure(0, f"the record has no trace of `{run.name}`")
    if run.endless_loop is not None:
        return _beyond_limits(check, run, run.endless_loop)
    semantics = Semantics(check.model)
    result = _replayed(semantics, run)
    is_hang = result.is_blocked or result.has_fair_loop
    hang = _as_hang(with_refined_liveness(check.model), result) if is_hang else result
    # The line of a refinement's `hang` is a translation, which no report can show.
    return _with_abstract_states(semantics, result) if result.kind == "refines" else hang


def _as_hang(model: Model, result: PropertyResult) -> PropertyResult:
    """Fill in the goal that a run misses, and why its loop is fair. Raises Departure."""
    goals = list(missed_goals(model, result))
    if not goals:
        raise Departure(0, f"this run no longer violates `{result.name}`", trace=result.trace)
    if not claims_a_dead_end(result):
        return _with_fair_loop(Semantics(model), goals[0])
    if hang := next((goal for goal in goals if not is_way_out_near(model, goal)), None):
        return hang
    raise _way_out(result)


def _beyond_limits(check: Check, run: RecordedRun, recorded: RecordedLoop) -> PropertyResult:
    """Replay a run in the design without limits, up to its first round. Raises Departure."""
    semantics = Semantics(model_of_loop(check, run.name, recorded.highest))
    result = _replayed(semantics, run)
    result = next(missed_goals(semantics.model, result), result)
    if result.part and not claims_a_dead_end(result):
        result = _with_fair_loop(semantics, result, is_shifted=bool(recorded.growth))
    assert result.trace is not None
    is_goal = missed_goal(semantics.model, result) if result.is_blocked else None
    is_dead_end = is_goal and not is_within_reach(semantics, result.trace.states[-1:], is_goal)
    if not (result.part or (result.kind == "always possible" and is_dead_end)):
        raise Departure(0, f"this run no longer violates `{run.name}`", trace=result.trace)
    loop = EndlessLoop(
        semantics.model,
        recorded.growth,
        recorded.limited,
        result.loop_fairness,
        recorded.is_proved,
        recorded.highest,
    )
    trace = evolve(result.trace, shift=loop.growth)
    return evolve(result, trace=trace, shortest=False, endless_loop=loop)


def _replayed(semantics: Semantics, run: RecordedRun) -> PropertyResult:
    """Take a run's steps, and evaluate a safety property at its end. Raises Departure."""
    first, failure = _begin(semantics, run)
    trace = Trace((first,), ())
    if failure is not None:
        kind = failure.kind
        return PropertyResult(kind, kind, Verdict.FAILS, 0, trace, failure=failure, reason=IN_INIT)
    states = [first]
    steps = list[Step]()
    last: ActionInstance | None = None
    try:
        for number, entry in enumerate(run.trace[1:], start=1):
            last = _step(semantics, states[-1], number, entry)
            steps.append(last.step)
            # A step with a runtime error has no successor, so its trace has as many steps as
            # states.
            if last.after is not None:
                states.append(last.after)
        trace = Trace(tuple(states), tuple(steps), run.loop)
        if run.endless_loop is None and (complaint := replay_loop(semantics.model, trace)):
            raise Departure(0, complaint)
        return _result_at_end(semantics, trace, last, run)
    except Departure as departure:
        departure.trace = Trace(tuple(states), tuple(steps))
        raise


def _result_at_end(
    semantics: Semantics, trace: Trace, last: ActionInstance | None, run: RecordedRun
) -> PropertyResult:
    """Return what the end of a run shows about the recorded property. Raises Departure.

    `last` is the last step, or None if there is none. A violation of a kind in `_SEARCHED` gets the
    recorded verdict without any test.
    """
    # These blank results only serve to find the kind of the property by its name.
    results = all_undecided(semantics.model, None)
    result = next((result for result in results if result.name == run.name), None)
    if result is None:
        raise Departure(0, f"the check no longer includes `{run.name}`")
    result = evolve(result, verdict=Verdict(run.verdict), steps=len(trace.steps), trace=trace)
    if result.kind in _SEARCHED and not run.is_witness:
        result = evolve(
            result, at_limit=run.at_limit, trap=run.trap, is_beyond_limits=run.is_beyond_limits
        )
        if result.is_blocked and run.steps in range(len(trace.steps)):
            return evolve(result, steps=run.steps)  # the trace goes on after the blocking step
        return result
    safety = checked_at_end(semantics, trace.states, last)
    # `is_found` means reached for a `reachable` property, and violated for any other. So it
    # confirms the record only if the property has not changed from one to the other.
    if run.is_witness != (result.kind == "reachable") or not safety.is_found(run.name):
        verb = "reaches" if run.is_witness else "violates"
        raise Departure(0, f"its last step no longer {verb} `{run.name}`")
    # The name is that of a kind of runtime error: add what failed, and where.
    if errors := safety.errors.kinds.get(run.name):
        result = evolve(result, failure=errors.nearest[0].failure, reason=errors.nearest[0].reason)
    return result if run.is_witness else evolve(result, verdict=Verdict.FAILS)


def _with_fair_loop(
    semantics: Semantics, result: PropertyResult, *, is_shifted: bool = False
) -> PropertyResult:
    """Fill in why the loop of a run is fair. Raises Departure if it is not."""
    trace = result.trace
    assert trace is not None
    # `_step` has tested the other states. No step is enabled here, but the design may have one.
    if not semantics.is_within_constraint(trace.states[-1]):
        raise Departure(0, "it ends outside the constraint now", trace=trace)
    try:
        return evolve(result, loop_fairness=loop_fairness(semantics, as_lasso(trace)))
    except UnfairLoop:
        # In one round of a shifted loop, an instance whose argument moves on may seem starved.
        if is_shifted:
            return result
        raise Departure(0, "its loop is not fair any more", trace=trace) from None


def _with_abstract_states(semantics: Semantics, result: PropertyResult) -> PropertyResult:
    """Fill in the mapped states of a refinement, and why it fails. Raises Departure."""
    refinement = semantics.model.property(result.name)
    trace = result.trace
    assert isinstance(refinement, Refinement) and trace is not None
    try:
        mapped = with_mapped(semantics, refinement, trace)
    except Failed as failed:
        why = f"the mapping of `{result.name}` is undefined: {failed.failure.reason}"
        raise Departure(0, why, trace=trace) from None
    reason = violation_at_end(refinement, mapped)
    if reason is None and result.verdict is Verdict.FAILS:
        raise Departure(0, f"its last step no longer violates `{result.name}`", trace=trace)
    return evolve(result, trace=mapped, reason=reason)


def _begin(semantics: Semantics, run: RecordedRun) -> tuple[State, Failure | None]:
    """Return the model's initial state that equals the recorded one. Raises Departure.

    If the run consists of a runtime error in `init` that still happens, that is returned too.
    """
    model = semantics.model
    entry = run.trace[0]
    # `candidate` builds a state without testing `init`. A wrong choice fails the comparison.
    state = semantics.candidate(_recorded_choices(semantics, entry))
    if state is not None and _is_recorded(model, state, entry):
        try:
            if semantics.is_initial(state):
                return state, None
        except Failed as failed:
            if len(run.trace) == 1 and failed.failure.kind == run.name:
                return state, failed.failure
    first = next((initial_state for initial_state, _ in semantics.initial_states()), None)
    if first is None:
        raise Departure(0, "there is no initial state any more")
    why = f"it no longer starts in an initial state: {_difference(model, first, entry.state)}"
    raise Departure(0, why, trace=Trace((first,), ()))


def _recorded_choices(semantics: Semantics, entry: Entry) -> list[int]:
    """Return the index of the recorded value for each of `semantics.choices`; 0 if it has none.

    In an `each` group there is a choice for each member, given by its position, and the record has
    `{"#map": [[member, value], ...]}`.
    """
    chosen = []
    for variable, member, values in semantics.choices():
        wanted: Any = (entry.state or {}).get(variable.full_name)
        if member is not None:
            try:
                wanted = wanted["#map"][member][1]
            except LookupError, TypeError:  # the variable or its group has changed
                wanted = None
        found = (n for n, value in enumerate(values) if encode(variable.type, value) == wanted)
        chosen.append(next(found, 0))
    return chosen


def _step(semantics: Semantics, state: State, number: int, entry: Entry) -> ActionInstance:
    """Take a recorded step from a state, and compare the result. Raises Departure.

    `number` counts from 1. A step that was recorded with a runtime error must have one again, and
    is returned with None as its `after`.
    """
    model = semantics.model
    action = next((action for action in model.actions if action.name == entry.action), None)
    if action is None:
        raise Departure(number, f"there is no action `{entry.action}` any more")
    name = f"`{entry.step}`"
    if not semantics.is_within_constraint(state):
        raise Departure(number, f"{name} starts in a state that violates the constraint")
    names = [binder.name for binder in action.binders]
    # A prefix is enough, because a runtime error can occur before all arguments are chosen.
    if names[: len(entry.arguments)] != list(entry.arguments):
        raise Departure(number, f"the arguments of `{action.name}` are ({', '.join(names)}) now")
    for instance in semantics.steps_of(action.name, state):
        if _arguments(action, instance.arguments) == entry.arguments:
            if _is_recorded(model, instance.after, entry):
                return instance
            if instance.after is None or entry.state is None:
                reason = (
                    instance.failure.reason
                    if instance.failure
                    else "it raised a runtime error when it was recorded"
                )
                can = "can be taken now" if entry.state is None else "cannot be taken any more"
                raise Departure(number, f"{name} {can}: {reason}")
            difference = _difference(model, instance.after, entry.state)
            raise Departure(number, f"{name} leads to a different state: {difference}")
    raise Departure(
        number,
        f"{name} is not enabled any more",
        _disabled_attempts(semantics, action, state, entry),
    )


def _disabled_attempts(
    semantics: Semantics, action: Action, state: State, entry: Entry
) -> DisabledStep | None:
    """Return the failed attempts to take an action with the recorded arguments, if any."""

    def fits(attempt: ChoiceAttempt) -> bool:
        chosen = _arguments(action, attempt.arguments)
        return all(entry.arguments.get(name) == value for name, value in chosen.items())

    tried = [attempt for attempt in attempts(semantics, action, state) if fits(attempt)]
    return DisabledStep(action, state, tried) if tried else None


def _arguments(action: Action, values: Sequence[Any]) -> dict[str, Any]:
    """Encode an action's arguments, or the first few of them, as an entry has them."""
    pairs = zip(action.binders, values, strict=False)
    return {binder.name: encode(binder.type, value) for binder, value in pairs}


def _is_recorded(model: Model, state: State | None, entry: Entry) -> bool:
    """Return true if an entry has this state. None stands for a runtime error."""
    if state is None or entry.state is None:
        return state is None and entry.state is None
    return _without_unused_faults(encode_state(model, state)) == _without_unused_faults(entry.state)


def _without_unused_faults(state: dict[str, Any]) -> dict[str, Any]:
    """A run stays the same if its model gains or loses a fault that it does not take."""
    return {k: value for k, value in state.items() if not (k.startswith("faults.") and value == 0)}


def _difference(model: Model, state: State, recorded: dict[str, Any] | None) -> str:
    """Describe how a state differs from the recorded one, variable by variable."""
    before = recorded or {}
    now = encode_state(model, state)
    parts = [f"`{name}` is new" for name in now if name not in before]
    parts += [f"there is no `{name}` any more" for name in before if name not in now]
    parts += [
        f"`{name}` is {shown(now[name])}, and was {shown(before[name])}"
        for name in now
        if name in before and now[name] != before[name]
    ]
    left = len(parts) - _MOST_DIFFERENCES
    return "; ".join(parts[:_MOST_DIFFERENCES]) + (f"; and {left} more" if left > 0 else "")
