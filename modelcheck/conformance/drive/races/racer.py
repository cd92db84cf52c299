"""Stops a planned call at each of its contacts, and again where that has changed its route.

A stop may send the call down another route, as when a compare-and-set fails and is repeated. Such a
run is called a *retry*. Ordinary calls may never reach that code, so the run is repeated with a
second stop at each later contact.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from contextlib import suppress
from typing import Final, NamedTuple, Protocol

from modelcheck.conformance.drive.pausing.pauses import Breakpoint, ContactPoint, Route, route_of
from modelcheck.conformance.drive.planning.graph import Node
from modelcheck.conformance.drive.schedule import CallRecord, Entry, Input, Overlap, Phase

_STOPS_PER_NUMBER = 3
"""A contact whose text is new in each run is left behind after this many stops."""


class Plan(NamedTuple):
    """The entries that lead from the state `start` to an overlap, and those that follow it.

    source  the state that the prefix has to lead to, if that matters
    route   the route that the stopped call is expected to take there, if that is known
    """

    start: Node | None
    prefix: tuple[Entry, ...]
    overlap: Overlap
    then: tuple[Entry, ...] = ()
    source: Node | None = None
    route: Route | None = None


class OutOfBudget(Exception):
    """Raised in place of a run for which there is no budget."""


class Avoided(Exception):
    """Gives a plan up: the system has taken other steps, or the plan has nothing more to show."""


class Oracle(Protocol):
    """Makes and checks the runs of a `Racer`: by a model, by serial orders, or by a clean run."""

    def attempt(self, plan: Plan, entry: Input | Overlap) -> CallRecord:
        """Run a plan with an entry in place of its overlap, and return the record of that call.

        Raises Avoided to give the plan up. Any other exception passes through the racer.
        """

    def second_phases(self, plan: Plan, first: Overlap) -> Iterable[tuple[Hashable, Phase]]:
        """Yield what may follow the phase of an overlap, each with what makes it a new goal."""


class StoppedRun(NamedTuple):
    """A run of a plan in which the call has reached its stop, and the record of that call."""

    plan: Plan
    record: CallRecord


class RaceCoverage(NamedTuple):
    """What the runs of a `Racer` have reached.

    paused       the actions whose calls were paused
    interrupted  pairs of an action and an interruption of its call, or the fault of its kill
    given_up     the plans for which the oracle has raised Avoided
    """

    paused: frozenset[str] = frozenset()
    interrupted: frozenset[tuple[str, str]] = frozenset()
    given_up: frozenset[Plan] = frozenset()

    def with_last_stop(self, record: CallRecord) -> RaceCoverage:
        """Add the last stop of a call."""
        action = record.input.action
        last = record.stops[-1]
        if (interruption := last.stop.interruption) is None:
            return self._replace(paused=self.paused | {action})
        # The only other call of an interruption is the model's fault that goes with a kill.
        kind = last.others[0].input.action if last.others else interruption
        return self._replace(interrupted=self.interrupted | {(action, kind)})


class Racer:
    """Chooses the contacts at which calls are stopped, and has an oracle make the runs.

    Each method asks `must_stop` before every run, and raises OutOfBudget if that returns true.
    """

    def __init__(self, oracle: Oracle) -> None:
        self.coverage = RaceCoverage()
        self._oracle: Final = oracle
        self._alone: dict[Hashable, Sequence[ContactPoint]] = {}
        self._retries: list[StoppedRun] = []
        self._second_goals: set[Hashable] = set()

    def points_alone(self, plan: Plan, must_stop: Callable[[], bool]) -> Sequence[ContactPoint]:
        """Return the contacts that the call of a plan has if it is not stopped. Raises Avoided."""
        key = plan.start, plan.prefix, plan.overlap.stopped
        if key not in self._alone:
            record = self._attempt(plan._replace(then=()), plan.overlap.stopped, must_stop)
            self._alone[key] = record.points
        return self._alone[key]

    def race(self, plan: Plan, must_stop: Callable[[], bool]) -> list[StoppedRun]:
        """Run a plan once for each contact that allows its stop, if any. Raises Avoided."""
        alone = self.points_alone(plan, must_stop)
        records = self._at_each_stop(plan, (), plan.overlap.phases[0], alone, must_stop)
        return [StoppedRun(plan, record) for record in records]

    def race_retries(self, runs: Iterable[StoppedRun], must_stop: Callable[[], bool]) -> None:
        """Add second stops to the retries among these runs, once for each action and new route."""
        for run in runs:
            route = route_of(run.record.points)
            if route != route_of(self.points_alone(run.plan, must_stop)):
                self._retries.append(run)
                self._stop_again(run, route, must_stop)

    def race_every_retry(self, must_stop: Callable[[], bool]) -> None:
        """Add second stops to each retry so far, even if another one had the same route."""
        for run in self._retries:
            self._stop_again(run, (run.plan, run.record.entry), must_stop)

    def _stop_again(self, run: StoppedRun, group: Hashable, must_stop: Callable[[], bool]) -> None:
        """Repeat a run that had one stop, with a second stop at each contact after that one.

        group  each kind of second phase is run only once for an action and this value
        """
        plan, record = run
        first = record.entry
        point = record.stops[0].stop.point
        assert isinstance(first, Overlap) and point is not None
        later = record.points[record.points.index(point) + 1 :]
        if not later:
            return
        with suppress(Avoided):
            for key, second in self._oracle.second_phases(plan, first):
                goal = record.input.action, group, key
                if goal in self._second_goals:
                    continue
                if list(self._at_each_stop(plan, first.phases, second, later, must_stop)):
                    self._second_goals.add(goal)

    def _at_each_stop(
        self,
        plan: Plan,
        earlier: tuple[Phase, ...],
        phase: Phase,
        expected: Sequence[ContactPoint],
        must_stop: Callable[[], bool],
    ) -> Iterator[CallRecord]:
        """Stop at the first contact that has not had its turn, until all of `expected` have.

        So no contact is skipped if other traffic, such as that of a new connection, shifts it.

        earlier   the phases that come before this one in each run
        phase     gives the kind of stop and the other calls, but not the contact
        expected  the contacts of an earlier run. `counts` picks those that allow this kind of stop
        """
        stopped = plan.overlap.stopped
        interruption = phase.stop.interruption
        passed: frozenset[ContactPoint] = frozenset()
        while not passed.issuperset(point for point in expected if phase.stop.counts(point)):
            # A contact whose text differs in each run, for example by a random id, is never found
            # in `passed`, and would get every turn. So the least number to stop at rises too, but
            # more slowly than `passed` grows, so that it does not overtake the other contacts.
            stop = Breakpoint(1 + len(passed) // _STOPS_PER_NUMBER, interruption, passed=passed)
            overlap = Overlap(stopped, (*earlier, Phase(stop, phase.others)))
            record = self._attempt(plan, overlap, must_stop)
            # The call ended without reaching the stop, so no eligible contact is left. This also
            # ends the loop if one of `expected` never comes again.
            if len(record.stops) <= len(earlier):
                return
            passed |= set(filter(None, [record.stops[-1].stop.point]))
            self.coverage = self.coverage.with_last_stop(record)
            yield record

    def _attempt(
        self, plan: Plan, entry: Input | Overlap, must_stop: Callable[[], bool]
    ) -> CallRecord:
        if must_stop():
            raise OutOfBudget
        try:
            return self._oracle.attempt(plan, entry)
        except Avoided:
            self.coverage = self.coverage._replace(given_up=self.coverage.given_up | {plan})
            raise
