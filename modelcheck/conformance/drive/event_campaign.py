"""Makes the runs of a system that leads, and builds the result.

The system may outgrow the sizes of the check, so the bounds in its way are *lifted* (raised or
removed) and the run repeated.

The events depend only on the seed and on what the system lists. The clock can only end the test
early, which makes it undecided.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from random import Random

from attrs import evolve

from modelcheck.conformance.drive.caveats import (
    NOTHING_OBSERVED,
    listed_assumptions,
    model_property_gaps,
)
from modelcheck.conformance.drive.event_evidence import Evidence
from modelcheck.conformance.drive.event_schedules import (
    RandomSchedule,
    Schedule,
    exactly,
    run_length,
)
from modelcheck.conformance.drive.following.events import EventFollower
from modelcheck.conformance.drive.options import DEFAULT_EVENTS, DriveOptions
from modelcheck.conformance.drive.result import OUT_OF_TIME, Coverage, DriveResult
from modelcheck.conformance.drive.run import RunFailed, Session, System, SystemRun
from modelcheck.conformance.drive.schedule import SystemEvent
from modelcheck.conformance.drive.subject import Subject
from modelcheck.conformance.tracking.assumptions import (
    gaps_of_disabled,
    gaps_of_growth,
    of_bounds,
    of_unapplied,
)
from modelcheck.conformance.tracking.bounds import RequestedCheck, WidenedCheck
from modelcheck.conformance.tracking.obstacles import bounds_behind
from modelcheck.core.model.model import Check, ExpectScenario
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.caveats import Gap

_MOST_FAILED_LIFTS = 3
"""Bounds stop growing once they have grown this often in a row without letting a run go on."""


class EventCampaign:
    """All runs of one test. The constructor raises SpecError.

    runs, events  the work that was done, without the repetitions after a bound has grown
    """

    def __init__(self, subject: Subject, system: System, options: DriveOptions) -> None:
        assert system.interface.events is not None
        instance = WidenedCheck(
            RequestedCheck(subject.file, subject.name, Settings.of(subject.settings)), {}
        )
        self._literal_limits = instance.literal_limits
        self._follower = EventFollower(instance.without_removable_limits())
        self.session = Session(system, self._follower, options.patience)
        self._source = system.interface.events
        self._options = options
        self._deadline = options.deadline.within(options.seconds)
        self._is_out_of_time = False
        self._failed_lifts = 0
        self._listed: list[Collection[SystemEvent]] = []
        self.evidence = Evidence(instance, self._source.left_out)
        self.runs = 0
        self.events = 0

    def run_all(self) -> None:
        """Make runs until the budget is spent. Raises RunFailed and AdapterFailure."""
        for schedule in self._schedules():
            run = self._with_grown_bounds(self._run(schedule))
            self.runs += 1
            self.events += len(run.records)
            if run.has_failed:
                raise RunFailed(run)
            self.evidence.add(run, self._listed)
            if run.deviation is not None and not run.records:
                break  # the model cannot even follow the start, so the budget would never end

    def _run(self, schedule: Schedule) -> SystemRun:
        """Give a new system the events that a schedule picks. `_listed` gets each list offered."""
        self._listed = []
        self._follower.credit = self.evidence.credit
        with self.session.run() as run:
            while run.deviation is None:
                self._listed.append((events := run.events()).values())
                if (event := schedule(events)) is None:
                    break
                run.give(event)
        return run

    def _schedules(self) -> Iterator[Schedule]:
        if self._options.schedule is not None:
            yield exactly(self._options.schedule)
            return
        budget = DEFAULT_EVENTS if self._options.steps is None else self._options.steps
        random = Random(self._options.seed)
        while self.events < budget:
            if self._deadline.is_over():
                self._is_out_of_time = True
                return
            length = min(run_length(self.runs + 1), budget - self.events)
            yield RandomSchedule(random, self._source.weights, length)

    def _with_grown_bounds(self, run: SystemRun) -> SystemRun:
        """While a bound that can grow has ended a run, raise it and repeat the run.

        This replaces the follower, so all later runs have the larger bounds too.
        """
        while (end := run.deviation) and end.obstacles and self._failed_lifts < _MOST_FAILED_LIFTS:
            instance = self._follower.instance
            larger = instance.with_lifted(bounds_behind(instance, end.obstacles))
            if larger is instance:
                break
            # Replies that earlier runs could not compare must remain gaps of the result.
            uncompared = self._follower.uncompared
            self.session.follower = self._follower = EventFollower(larger)
            self._follower.uncompared = uncompared
            before = run
            run = self._run(exactly(self._options.schedule or map(str, run.entries)))
            is_stopped = run.deviation is not None and not run.has_failed
            is_no_further = is_stopped and len(run.records) <= len(before.records)
            self._failed_lifts = self._failed_lifts + 1 if is_no_further else 0
        return run

    def totals(self, check: Check) -> DriveResult:
        """Return a result that has only the amount of work."""
        steps = self.evidence.model_steps
        return DriveResult(check, check.name, self.runs, self.events, 0, model_steps=steps)

    def summary(self, check: Check) -> DriveResult:
        """Build the result of a test in which no run has failed."""
        session = self.session
        instance = self._follower.instance
        names = [action.name for action in instance.model.actions]
        untaken = [name for name in names if name not in session.taken]
        left_out = [name for name in untaken if name in self._source.left_out]
        # Faults with a budget of 0 cannot happen, so it is no gap that they were not taken.
        switched_off = [name for name in untaken if name in instance.switched_off]
        never_taken = [name for name in untaken if name not in (*left_out, *switched_off)]
        is_replay = self._options.schedule is not None
        seen = len(session.taken)
        result = evolve(
            self.totals(check),
            reason=self._undecided_reason(),
            coverage=(Coverage("actions", seen, seen + len(never_taken), not is_replay),),
            never_taken=tuple(never_taken),
            never_enabled=tuple(name for name in switched_off if name not in left_out),
            left_out=tuple(left_out),
            unobserved=tuple(session.parts.never_known(instance.model)),
        )
        gaps = [
            *self.evidence.gaps_of_runs(session),
            *gaps_of_growth(instance),
            *gaps_of_disabled(self.evidence.disabled_within),
            *model_property_gaps(check),
        ]
        scenarios = [e.name for e in check.expectations if isinstance(e, ExpectScenario)]
        unplayed = {"scenarios, which are not played, hold": scenarios}
        assumed = [
            *listed_assumptions(result, check, session.parts, instance.model, unplayed),
            *of_bounds(instance, self._literal_limits),
            *of_unapplied(instance, self.evidence.credit.unapplied),
        ]
        if is_replay:
            assumed.insert(0, "only the given schedule matters")
        else:
            gaps += self._gaps_of_search(never_taken)
        return evolve(result, gaps=tuple(gaps), assumptions=tuple(assumed))

    def _gaps_of_search(self, never_taken: list[str]) -> Iterator[Gap]:
        if self._is_out_of_time:
            yield OUT_OF_TIME
        for name in never_taken:
            help = "raise `steps`, or the weight of the events that lead to it"
            yield Gap(name, f"the system was never seen to take `{name}`", help)
        yield from self.evidence.gaps_of_choices(len(self._follower.initial))

    def _undecided_reason(self) -> str:
        schedule = self._options.schedule
        if schedule is not None and self.events < len(schedule):
            return f"the run ended before event {self.events + 1}, `{schedule[self.events]}`"
        if not self.session.parts.observed:
            return NOTHING_OBSERVED
        if not self.session.varied:
            return "nothing was tested: no event changed a variable that `observe` reports"
        return ""
