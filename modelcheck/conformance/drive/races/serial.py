"""Finds races without a model: overlapping calls must do what they do in some serial order.

The idea is that of Line-Up (Burckhardt, Dern, Musuvathi and Tan, PLDI 2010). A bug that serial
runs have too cannot show.

1. Serial runs find a few distinct states, each with a prefix of calls (`serial_runs.py`).
2. In these states a call is stopped at each of its contacts (`racer.py`).
3. The replies and the final state are compared with those of each serial order (`comparison.py`).
4. The search goes on after a race, and collects the distinct outcomes of each pair (`outcomes.py`).
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator, Sequence
from contextlib import suppress
from itertools import product
from typing import Final

from attrs import evolve

from modelcheck.conformance.drive.adapters.adapter import AdapterFailure
from modelcheck.conformance.drive.options import DEFAULT_OVERLAP_STEPS, DriveOptions
from modelcheck.conformance.drive.pausing.pauses import Breakpoint
from modelcheck.conformance.drive.races.comparison import SerialOracle, reply_phrase
from modelcheck.conformance.drive.races.outcomes import RaceOutcomes
from modelcheck.conformance.drive.races.racer import Avoided, OutOfBudget, Plan, Racer, StoppedRun
from modelcheck.conformance.drive.races.serial_runs import DEPTH, CallSeries, SerialRuns
from modelcheck.conformance.drive.races.untested import caveats_of_calls, paused_kinds
from modelcheck.conformance.drive.result import OUT_OF_TIME, Coverage, DriveResult
from modelcheck.conformance.drive.run import System
from modelcheck.conformance.drive.schedule import (
    Input,
    Overlap,
    Phase,
    Raised,
    invalid_entry,
    read_entry,
)
from modelcheck.conformance.drive.tried import NEVER_TRIED, Tried
from modelcheck.core.results.caveats import Gap
from modelcheck.support.diagnostics import hint
from modelcheck.support.text import plural

_ALL_WAIVED = Gap(
    None,
    "every pair of operations needs a waiver, so none was found to be free of races",
    "leave what is harmless out of the replies and of `observe`, instead of waiving it",
)


class SerialSearch:
    """One test without a model. `run` raises AdapterFailure and SpecError.

    calls  each operation, for each caller
    """

    def __init__(
        self, system: System, calls: Sequence[Input], options: DriveOptions, *, can_observe: bool
    ) -> None:
        self._system: Final = system
        self._calls: Final = calls
        self._options: Final = options
        self._deadline: Final = options.deadline.within(options.seconds)
        self._runs: Final = SerialRuns(system, calls, can_observe=can_observe)
        self._outcomes: Final = RaceOutcomes(options.waive)
        self._oracle: Final = SerialOracle(system.interface, calls, self._runs, self._outcomes)
        self._racer: Final = Racer(self._oracle)
        self._refusals: list[Gap] = []
        self._coverage: list[Coverage] = []
        self._has_optional_runs_left = False

    def run(self, name: str) -> DriveResult:
        """Make all runs. The result has this name."""
        reason = ""
        hung = None
        try:
            if self._options.schedule is None:
                reason = self._search()
            else:
                reason = self._rerun(self._options.schedule)
        except OutOfBudget:
            reason = "the budget ended before the required pairs were tried"
        except AdapterFailure as failure:
            # Only a call that hangs is a finding. A misused adapter or a system that cannot start
            # is the user's error.
            if failure.invalid or not failure.fatal or not self._runs.records:
                raise
            hung = evolve(self._oracle.failed(self._runs.records), diagnostic=failure.diagnostic)
            reason = "`timeout` expired"
        races = self._outcomes.races()
        result = DriveResult(None, name, self._system.runs, self._system.overlapper.steps, 0)
        if races:
            limit = "timeout" if hung else "seconds" if self._deadline.is_over() else "steps"
            gap = Gap(None, f"the search was cut short by `{limit}`, so other pairs may race too")
            gaps = (gap,) if reason or self._has_optional_runs_left else ()
            return evolve(result, failure=races[0], races=races, gaps=gaps)
        if hung:
            return evolve(result, failure=hung, reason=reason)
        return self._summary(evolve(result, reason=reason, coverage=tuple(self._coverage)))

    # --- the search ---

    def _search(self) -> str:
        """Race the first plan for each goal and, if no race shows, others within the budget.

        Return why the result is undecided, or "".
        """
        self._runs.explore(self._is_over_budget)
        self._refusals = list(self._refusal_gaps())
        for name in (gap.name for gap in self._refusals if gap.name not in self._options.waive):
            # Work without a reply, such as a sweeper's, may act only on half of another call.
            if name and str(self._runs.replies(name)[0]) != "None":
                return "no overlap was tried, because the serial runs have gaps"
        goals: dict[Hashable, Plan] = {}
        plans = []
        for prefix, call in product(self._runs.prefixes, self._calls):
            if self._runs.serial((*prefix, call)).records[-1].points:
                for phase in self._oracle.phases(call):
                    plans.append(plan := Plan(None, prefix, Overlap(call, (phase,))))
                    goals.setdefault(self._goal(prefix, plan.overlap), plan)
        required = list(goals.values())
        first = [plan for plan in required if not self._oracle.is_deferred(plan.overlap)]
        runs: list[StoppedRun] = []
        for name, is_cut in ("overlapping pairs", False), ("interrupted calls", True):
            group = [plan for plan in first if plan.overlap.is_interrupted == is_cut]
            runs += self._race_all(name, group, self._is_over_budget, is_required=True)
        self._racer.race_retries(runs, self._is_over_budget)
        if not self._outcomes.races():
            group = [plan for plan in required if self._oracle.is_deferred(plan.overlap)]
            runs = self._race_all(
                "pairs of one caller", group, self._is_over_budget, is_required=True
            )
            self._racer.race_retries(runs, self._is_over_budget)
        if not self._outcomes.races():
            self._search_further(plans, required)
        return ""

    def _search_further(self, plans: Sequence[Plan], required: Sequence[Plan]) -> None:
        """Race the pairs in the remaining states, and two calls during one pause."""
        done = set(required)
        further = [plan for plan in plans if plan not in done]
        for plan in required:
            for phase in self._oracle.phases(plan.overlap.stopped):
                others = plan.overlap.others + phase.others
                overlap = Overlap(plan.overlap.stopped, (Phase(Breakpoint(), others),))
                if len(others) == 2 and not self._oracle.is_deferred(overlap):
                    further.append(plan._replace(overlap=overlap))
        further.sort(key=self._rank)
        end = self._system.overlapper.steps + DEFAULT_OVERLAP_STEPS
        end = end if self._options.steps is None else self._options.steps

        def must_stop() -> bool:
            return self._system.overlapper.steps >= end or self._deadline.is_over()

        try:
            runs = self._race_all("further overlaps", further, must_stop, is_required=False)
            self._racer.race_retries(runs, must_stop)
            self._racer.race_every_retry(must_stop)
        except OutOfBudget:
            self._has_optional_runs_left = True

    def _goal(self, prefix: CallSeries, overlap: Overlap) -> Hashable:
        """Return a key of the replies, routes and effects that the calls have in both orders."""
        both = (overlap.stopped, *overlap.others), (*overlap.others, overlap.stopped)
        behaviours = tuple(b for order in both for b in self._runs.behaviours(prefix, order))
        # At a boundary, the pairs with the repeated operation are goals of their own.
        actions = {call.action for call in both[0]}
        is_at_boundary = prefix in self._runs.boundaries and prefix[0].action in actions
        place = prefix if is_at_boundary else bool(prefix)
        return overlap.phases[0].stop, overlap.repeats_caller, place, behaviours

    def _rank(self, plan: Plan) -> tuple[bool, int, int]:
        """Sort further overlaps: calls without an effect late, and two calls before one.

        One call repeats a kind of pair that was tried. Two may undo each other, which is new.
        """
        others = plan.overlap.others
        prefix = tuple(entry for entry in plan.prefix if isinstance(entry, Input))  # all are, here
        idle = sum(
            not behaviour.changes_state
            for calls in ((plan.overlap.stopped,), others)
            for behaviour in self._runs.behaviours(prefix, calls)
        )
        return self._oracle.is_deferred(plan.overlap), idle, -len(others)

    def _race_all(
        self, name: str, plans: Sequence[Plan], must_stop: Callable[[], bool], *, is_required: bool
    ) -> list[StoppedRun]:
        runs: list[StoppedRun] = []
        done = 0
        try:
            for plan in plans:
                with suppress(Avoided):
                    runs += self._racer.race(plan, must_stop)
                done += 1
        finally:
            self._coverage += [Coverage(name, done, len(plans), is_required)] if plans else []
        return runs

    def _rerun(self, schedule: Sequence[str]) -> str:
        """Run a schedule that ends in an overlap. Return why the result is undecided, or ""."""
        known = {call.text: call for call in self._calls}

        def call(text: str) -> Input:
            if text not in known:
                raise invalid_entry(text, "is not a call of the adapter", hint(text, known))
            return known[text]

        if not isinstance(overlap := read_entry(schedule[-1], call), Overlap):
            raise invalid_entry(overlap.text, "is the last entry, but stops no call")
        stopped = overlap.stopped
        # The overlap is run as written, and then with its first stop at each contact, since a fix
        # may renumber them. Avoided means that `attempt` has recorded races or a gap.
        plan = Plan(None, tuple(map(call, schedule[:-1])), Overlap(stopped, overlap.phases[:1]))
        with suppress(Avoided):
            self._oracle.attempt(plan, overlap)
            if self._outcomes.races():
                return ""
            if not (runs := self._racer.race(plan, self._is_over_budget)):
                return f"{stopped} has no such contact, so it was never stopped"
            self._racer.race_retries(runs, self._is_over_budget)
        return ""

    def _is_over_budget(self) -> bool:
        steps = self._options.steps
        is_spent = steps is not None and self._system.overlapper.steps >= steps
        return is_spent or self._deadline.is_over()

    # --- the result ---

    def _refusal_gaps(self) -> Iterator[Gap]:
        """Yield a gap for each operation whose real work the serial runs seem never to reach."""
        for name in self._system.interface.inputs:
            replies = self._runs.replies(name)
            always = f"`{name}` always {reply_phrase(replies[0], 'returned', 'raised')}"
            if all(isinstance(reply, Raised) for reply in replies):
                yield Gap(name, always)
            elif len(replies) == 1 and name not in self._runs.changing:
                help = "set up what it needs, such as a login, or let `observe` show its effect"
                yield Gap(name, f"{always}, and never changed the state", help)

    def _summary(self, result: DriveResult) -> DriveResult:
        gaps = [*self._outcomes.gaps(), *self._refusals]
        if self._deadline.is_over():
            gaps.append(OUT_OF_TIME)
        if self._options.schedule is not None:
            call_caveats = self._system.overlapper.evidence.caveats(frozenset())
            assumptions = ("only the given schedule matters", *call_caveats.assumptions)
            tried = Tried(self._oracle.schedules, operations=(), waived_pairs=self._outcomes.pairs)
            gaps += call_caveats.gaps
            return evolve(result, gaps=tuple(gaps), assumptions=assumptions, tried=tried)
        operations = list(self._system.interface.inputs)
        call_caveats = caveats_of_calls(
            self._system, self._racer.coverage, operations, has_faults=False
        )
        if result.reason:
            return evolve(result, gaps=tuple(gaps), tried=self._tried())
        if not self._runs.changing:
            help = "return what the caller learns from each method, or add `observe`"
            gaps.append(Gap(None, "no call was seen to change the state", help))
        has_waiver = any(gap.name in self._options.waive for gap in self._outcomes.gaps())
        if has_waiver and all(map(self._outcomes.has_findings, self._oracle.pairs)):
            gaps.append(_ALL_WAIVED)
        gaps += call_caveats.gaps
        return evolve(
            result, gaps=tuple(gaps), assumptions=call_caveats.assumptions, tried=self._tried()
        )

    def _tried(self) -> Tried:
        operations = tuple(
            self._runs.tally.operation(name, changes_state=name in self._runs.changing)
            for name in self._system.interface.inputs
        )
        if not self._oracle.schedules:
            return Tried(0, operations, not_tried=())
        return Tried(
            self._oracle.schedules,
            operations,
            tuple(self._scope()),
            tuple(self._not_tried()),
            self._outcomes.pairs,
        )

    def _scope(self) -> Iterator[str]:
        yield f"{plural(len(self._runs.near), 'state')} within {DEPTH} calls of the start"
        for call in self._calls:
            if counts := [
                str(len(series)) for series in self._runs.boundaries if series[0] == call
            ]:
                yield f"the states after {', '.join(counts)} calls of {call}"
        if self._oracle.has_repeated_caller and not self._oracle.kept_apart:
            yield "two calls of one caller"
        if kinds := paused_kinds(self._system):
            yield f"pauses at {', '.join(kinds)}"

    def _not_tried(self) -> Iterator[str]:
        yield from NEVER_TRIED
        if self._system.interface.shared is False:
            yield "two calls of one caller (`shared = False`)"
        if self._oracle.kept_apart:
            names = ", ".join(self._oracle.kept_apart)
            yield f"two calls of one caller on separate connections ({names})"
        if self._has_optional_runs_left:
            left = sum((coverage.total or 0) - coverage.covered for coverage in self._coverage)
            overlaps = plural(left, "further overlap") if left else "some second pauses"
            yield f"{overlaps} in these states (raise `steps`)"
