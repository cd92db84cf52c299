"""Stops a planned call at each of its contacts, and again where that has changed its route.

A *contact* is a point at which a call touches the outside, such as an SQL statement, and its
*route* is the sequence of its contacts. To *race* a plan is to run it once without a stop, to learn
the contacts, and then once for each contact, with the call paused or interrupted there. A *phase*
is such a stop with the other calls that are made at it.

A stop may send the call down another route, as when a compare-and-set fails and is repeated. Such a
run is called a *retry*. Ordinary calls may never reach that code, so the run is repeated with a
second stop at each later contact.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from modelcheck.conformance.drive.overlapper import CONNECT
from modelcheck.conformance.drive.pausing.pauses import (
    Breakpoint,
    Contact,
    ContactPoint,
    Route,
    route_of,
)
from modelcheck.conformance.drive.planning.graph import Node
from modelcheck.conformance.drive.run import System
from modelcheck.conformance.drive.schedule import CallRecord, Entry, Input, Overlap, Phase
from modelcheck.core.results.caveats import Caveats, Gap
from modelcheck.support.callbacks import never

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


class Racer(ABC):
    """Runs plans. A subclass checks the runs: with a model, or by the code's own serial runs.

    must_stop  is asked before each run
    missed     the plans that were given up
    is_partial true if some of the optional overlaps were not run
    """

    def __init__(self, system: System) -> None:
        self.system = system
        self.must_stop: Callable[[], bool] = never
        self.missed: set[Plan] = set()
        self._retries: deque[tuple[Plan, CallRecord]] = deque()
        self.is_partial = False
        self._retried: list[tuple[Plan, CallRecord]] = []
        self._is_thorough = False
        self._alone: dict[Hashable, Sequence[ContactPoint]] = {}
        self._second_goals: set[Hashable] = set()
        self._paused: set[str] = set()
        self._interrupted: set[tuple[str, str]] = set()

    @property
    def paused_kinds(self) -> list[str]:
        """The names of the kinds of contact at which a call was paused."""
        paused_at = self.system.overlapper.paused_at - {Contact.RECEIVE}
        return [each.value for each in Contact if each in paused_at]

    @abstractmethod
    def attempt(self, plan: Plan, entry: Input | Overlap) -> CallRecord:
        """Run a plan with an entry in place of its overlap, and raise if that run fails."""

    @abstractmethod
    def second_phases(self, plan: Plan, first: Overlap) -> Iterable[tuple[Hashable, Phase]]:
        """Yield what may follow the phase of an overlap, each with what makes it a new goal."""

    def points_alone(self, plan: Plan) -> Sequence[ContactPoint]:
        """Return the contacts that the call of a plan has when it is not stopped."""
        key = plan.start, plan.prefix, plan.overlap.stopped
        if key not in self._alone:
            self._alone[key] = self._attempt_within_budget(
                plan._replace(then=()), plan.overlap.stopped
            ).points
        return self._alone[key]

    def race(self, plan: Plan) -> bool:
        """Run a plan once for each contact that allows its stop; return false if there is none.

        Runs in which the call took another route are queued for `race_retries`. Raises OutOfBudget
        and Avoided.
        """
        alone = self.points_alone(plan)
        records = list(self._at_each_stop(plan, (), plan.overlap.phases[0], alone))
        self._retries += ((plan, r) for r in records if route_of(r.points) != route_of(alone))
        return bool(records)

    def race_retries(self) -> None:
        """Stop each call again that a stop has led onto a new route. Raises OutOfBudget."""
        while self._retries:
            plan, record = self._retries.popleft()
            self._retried.append((plan, record))
            try:
                self._race_retry(plan, record)
            except Avoided:
                self.missed.add(plan)

    def race_further(self, race_plans: Callable[[], None], must_stop: Callable[[], bool]) -> None:
        """Run optional plans, and then the second stops for every plan, not just once per route.

        `is_partial` stays true if the budget ends first.
        """
        self.must_stop = must_stop
        self.is_partial = True
        with suppress(OutOfBudget):
            race_plans()
            self.race_retries()
            self._retries = deque(self._retried)
            self._retried = []
            self._is_thorough = True
            self.race_retries()
            self.is_partial = False
        self._retries = deque()
        self._is_thorough = False

    def _race_retry(self, plan: Plan, record: CallRecord) -> None:
        """Repeat a run that had one stop, with a second stop at each contact after that one.

        Each kind of second phase is run once for an action and its route or, if `_is_thorough`,
        once for each plan and first stop.

        record  of the stopped call: `points` has its contacts, and `entry` repeats its overlap
        """
        first = record.entry
        point = record.stops[0].stop.point
        assert isinstance(first, Overlap) and point is not None
        later = record.points[record.points.index(point) + 1 :]
        if later:
            for key, second in self.second_phases(plan, first):
                goal = (
                    record.input.action,
                    (plan, first) if self._is_thorough else route_of(record.points),
                    key,
                )
                is_new = goal not in self._second_goals
                if is_new and list(self._at_each_stop(plan, first.phases, second, later)):
                    self._second_goals.add(goal)

    def note_last_stop(self, record: CallRecord) -> None:
        """Note that a call's action was paused, or that one of its interruptions was reached."""
        action = record.input.action
        last = record.stops[-1]
        if (interruption := last.stop.interruption) is None:
            self._paused.add(action)
        else:
            # The only other call of an interruption is the model's fault that goes with a kill.
            fault = last.others[0].input.action if last.others else None
            self._interrupted.add((action, fault or interruption))

    def caveats_of_calls(self, requests: Sequence[str], *, has_faults: bool) -> Caveats:
        """Return what was not tested of the calls of these actions."""
        interface = self.system.interface
        overlapper = self.system.overlapper
        tested = [name for name in requests if name not in interface.atomic]
        unpaused = [n for n in tested if n in overlapper.pausable and n not in self._paused]
        lists = {
            "calls that could not be overlapped are atomic": unpaused,
            "calls that are listed in `atomic` are atomic": [
                n for n in requests if n not in tested
            ],
        }
        assumptions = [
            f"{clause} ({', '.join(map(interface.name_of, names))})"
            for clause, names in lists.items()
            if names
        ]
        uncontrolled = overlapper.caveats(interface.atomic)
        own_gaps = list(self._gaps(tested, has_faults=has_faults))
        named = {each.name for each in uncontrolled.gaps}
        gaps = (*(each for each in own_gaps if each.name not in named), *uncontrolled.gaps)
        return Caveats(gaps, (*assumptions, *uncontrolled.assumptions))

    def _gaps(self, tested: Sequence[str], *, has_faults: bool) -> Iterator[Gap]:
        """Yield gaps for calls that cannot pause, faulty or unused proxies, and missed interrupts.

        tested  the actions that are not declared `atomic`
        """
        interface = self.system.interface
        overlapper = self.system.overlapper
        # Any code may read a file, such as a template, so that does not show the right connection.
        if tested and overlapper.paused_at <= {Contact.READ}:
            yield Gap(
                None,
                "no call was ever paused while another was made, so no race could show",
                f"{CONNECT}, or declare `proxies` in a child process; if the calls cannot overlap, "
                "declare them `atomic` in the adapter",
            )
        else:
            for name in (interface.name_of(n) for n in tested if n not in overlapper.pausable):
                yield Gap(
                    f"{name}.unseen",
                    f"`{name}` has no contact at which it can be paused, so its races cannot show",
                    f"{CONNECT}; if nothing can come between its steps, list it in `atomic`",
                )
        if overlapper.stage:
            for name, proxy in overlapper.stage.proxies.items():
                if proxy.error is not None and not has_faults:  # a fault may stop a server
                    yield Gap(
                        f"{name}.proxy", f"the proxy {proxy.error}", "keep the server running"
                    )
                elif proxy.is_required and not proxy.has_connected:
                    description = f"the adapter never connected to the proxy `{name}`"
                    yield Gap(
                        f"{name}.proxy", description, "use the port that `start` gives for it"
                    )
        yield from self.missed_interruptions()

    def missed_interruptions(self) -> Iterator[Gap]:
        """Yield a gap for each declared interruption that no run has reached."""
        interface = self.system.interface
        for action, interrupts in interface.interrupts.items():
            for interruption, fault in interrupts:
                kind = interruption if fault is None else interface.inputs[fault]
                if (action, kind) not in self._interrupted:
                    name = interface.name_of(action)
                    yield Gap(
                        f"{name}.interrupts",
                        f"`{name}` never reached a point for `{fault or interruption}`",
                        "a connection must lead through a proxy to be lost, and only an `await` in "
                        "Python can be cancelled",
                    )

    def _at_each_stop(
        self, plan: Plan, earlier: tuple[Phase, ...], phase: Phase, expected: Sequence[ContactPoint]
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
        while not passed.issuperset(each for each in expected if phase.stop.counts(each)):
            # A contact whose text differs in each run, for example by a random id, is never found
            # in `passed`, and would get every turn. So the least number to stop at rises too, but
            # more slowly than `passed` grows, so that it does not overtake the other contacts.
            stop = Breakpoint(1 + len(passed) // _STOPS_PER_NUMBER, interruption, passed=passed)
            record = self._attempt_within_budget(
                plan, Overlap(stopped, (*earlier, Phase(stop, phase.others)))
            )
            # The call ended without reaching the stop, so no eligible contact is left. This also
            # ends the loop if one of `expected` never comes again.
            if len(record.stops) <= len(earlier):
                return
            passed |= set(filter(None, [record.stops[-1].stop.point]))
            self.note_last_stop(record)
            yield record

    def _attempt_within_budget(self, plan: Plan, entry: Input | Overlap) -> CallRecord:
        if self.must_stop():
            raise OutOfBudget
        return self.attempt(plan, entry)
