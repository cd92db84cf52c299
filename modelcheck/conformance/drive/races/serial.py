"""Finds races without a model: overlapping calls must do what they do in some serial order.

The idea is that of Line-Up (Burckhardt, Dern, Musuvathi and Tan, PLDI 2010). A state is what
`observe` returns, or else the replies to a fixed series of later calls. A bug that serial runs have
too cannot show.

1. Serial runs find a few distinct states, each with a *prefix*: the calls that lead there.
2. In these states a call is stopped at each of its *contacts* with the outside, such as SQL
   statements. It is interrupted there, or paused while other calls are made.
3. The replies and the final state are compared with those of each serial order of the same calls.
4. If none fits, the runs are repeated to rule out chance, and that set of operations is *closed*:
   it is reported, and not tried again.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence
from contextlib import suppress
from itertools import product
from typing import NamedTuple

from attrs import evolve

from modelcheck.conformance.drive.adapters.adapter import AdapterFailure
from modelcheck.conformance.drive.options import DEFAULT_OVERLAP_STEPS, DriveOptions
from modelcheck.conformance.drive.overlapper import raised
from modelcheck.conformance.drive.pausing.pauses import Breakpoint, route_of
from modelcheck.conformance.drive.pausing.wire import hidden
from modelcheck.conformance.drive.planning.orders import orders
from modelcheck.conformance.drive.races.racer import Avoided, OutOfBudget, Plan, Racer
from modelcheck.conformance.drive.races.timeline import timeline
from modelcheck.conformance.drive.result import (
    OUT_OF_TIME,
    Coverage,
    DriveResult,
    FailedRun,
    RejectedOrder,
)
from modelcheck.conformance.drive.run import System
from modelcheck.conformance.drive.schedule import (
    CallRecord,
    Ending,
    Entry,
    Input,
    Overlap,
    Phase,
    Raised,
    calls_of,
    invalid_entry,
    read_entry,
)
from modelcheck.diagnostics import hint
from modelcheck.model.deadline import Deadline
from modelcheck.results.caveats import Gap
from modelcheck.text import clipped, plural

_DEPTH = 3
_MOST_STATES = 16
_REPETITIONS = 3
_LONGEST_VALUE = 200


class _Transcript(NamedTuple):
    """What the entries of a run did, and the replies that stand for the state after them."""

    records: Sequence[CallRecord]
    state: tuple[object, ...]

    @property
    def outcome(self) -> Hashable:
        return tuple(each.reply for each in self.records), self.state


class SerialSearch(Racer):
    """One test without a model. `run` raises AdapterFailure and SpecError.

    calls  each operation, for each caller
    """

    def __init__(
        self, system: System, calls: Sequence[Input], options: DriveOptions, *, can_observe: bool
    ) -> None:
        super().__init__(system)
        self._calls = calls
        self._options = options
        self._deadline = Deadline(options.seconds).interrupted_by(options.should_stop)
        # A second call shows what the first has changed, and the reverse order what it has hidden.
        twice = [call for call in reversed(calls) for _ in range(2)]
        self._probe = [] if can_observe else [*twice, *calls]
        self._known: dict[tuple[Entry, ...], _Transcript] = {}
        self._records: list[CallRecord] = []
        self._prefixes: dict[Hashable, tuple[Input, ...]] = {}
        # By the names of the operations and interruptions involved: the race, or a gap if it could
        # not be confirmed.
        self._closed: dict[frozenset[str], FailedRun | Gap] = {}
        self._coverage: list[Coverage] = []

    def run(self, name: str) -> DriveResult:
        """Make all runs. The result has this name."""
        reason = ""
        hung = None
        self.must_stop = self._is_over_budget
        try:
            if self._options.schedule is None:
                self._search()
            else:
                reason = self._rerun(self._options.schedule)
        except OutOfBudget:
            reason = "the budget ended before the required pairs were tried"
        except AdapterFailure as failure:
            # Only a call that hangs (`fatal`) is a finding. A misused adapter (`invalid`) or a
            # system that cannot start is the user's error.
            if failure.invalid or not failure.fatal or not self._records:
                raise
            hung = evolve(self._failed(self._records), diagnostic=failure.diagnostic)
            reason = "`timeout` expired"
        races = self._races()
        result = DriveResult(None, name, self.system.runs, self.system.overlapper.steps, 0)
        if races:
            limit = "timeout" if hung else "seconds" if self._deadline.is_over() else "steps"
            gap = Gap(None, f"the search was cut short by `{limit}`, so other pairs may race too")
            gaps = (gap,) if reason or self.is_partial else ()
            return evolve(result, failure=races[0], races=races, gaps=gaps)
        if hung:
            return evolve(result, failure=hung, reason=reason)
        return self._summary(evolve(result, reason=reason, coverage=tuple(self._coverage)))

    def attempt(self, plan: Plan, entry: Input | Overlap) -> CallRecord:
        """Make the calls of a plan's prefix and then an entry; return the record of the entry.

        If no serial order explains the run, close its operations and raise Avoided, which makes the
        caller give up the plan.
        """
        if isinstance(entry, Input):
            return self._serial((*plan.prefix, entry)).records[-1]
        found = self._transcript((*plan.prefix, entry))
        record = found.records[-1]
        # The call never reached its stop, or there is an order with no reason against it.
        if not record.stops or not all(each.reason for each in self._orders(plan, found)):
            return record
        kinds = [str(s.stop.interruption) for s in record.stops if s.stop.interruption]
        actions = frozenset(each.action for each in (entry.stopped, *entry.others))
        names = actions.union(each.replace(" ", "-") for each in kinds)
        pair = "/".join(sorted(names) * (2 if len(names) == 1 else 1))
        self._closed[names] = self._confirmed(plan, found, pair)
        self.note_last_stop(record)
        raise Avoided

    def second_phases(self, plan: Plan, first: Overlap) -> Iterator[tuple[Hashable, Phase]]:
        """Yield the second stops after `first` that are not closed, with a key for their kind."""
        for phase in self._phases(first.stopped):
            if not self._is_closed(Overlap(first.stopped, (*first.phases, phase))):
                yield (phase.stop, *(each.action for each in phase.others)), phase

    # --- the search ---

    def _search(self) -> None:
        """Race the first plan for each goal and, if no race shows, others within the budget.

        To *race* a plan is to run it once for each contact of its call; `points` lists these.
        `race_retries` adds a second stop to the runs in which the first has changed the contacts.
        """
        self._explore()
        goals: dict[Hashable, Plan] = {}
        plans = []
        for prefix, call in product(self._prefixes.values(), self._calls):
            if self._serial((*prefix, call)).records[-1].points:
                for phase in self._phases(call):
                    plans.append(Plan(None, prefix, Overlap(call, (phase,))))
                    goals.setdefault(self._goal(prefix, call, phase), plans[-1])
        for name, is_cut in ("overlapping pairs", False), ("interrupted calls", True):
            if group := [each for each in goals.values() if each.overlap.is_interrupted == is_cut]:
                self._race_all(name, group, is_required=True)
        self.race_retries()
        if self._races():
            return
        required = set(goals.values())
        further = [each for each in plans if each not in required]
        further += [
            plan._replace(overlap=Overlap(plan.overlap.stopped, (Phase(Breakpoint(), both),)))
            for plan in goals.values()
            for phase in self._phases(plan.overlap.stopped)
            if len(both := plan.overlap.others + phase.others) == 2
        ]
        further.sort(key=self._rank)
        end = self.system.overlapper.steps + DEFAULT_OVERLAP_STEPS
        end = end if self._options.steps is None else self._options.steps
        self.race_further(
            lambda: self._race_all("further overlaps", further, is_required=False),
            lambda: self.system.overlapper.steps >= end or self._deadline.is_over(),
        )

    def _explore(self) -> None:
        """Find a shortest series of calls for each of the first states, breadth first."""
        self._prefixes = {self._serial(()).state: ()}
        queue: list[tuple[Input, ...]] = [()]
        for prefix in queue:
            for longer in ((*prefix, call) for call in self._calls):
                if self._is_over_budget():
                    raise OutOfBudget
                state = self._serial(longer).state
                is_within_bounds = len(longer) <= _DEPTH and len(queue) < _MOST_STATES
                if is_within_bounds and self._prefixes.setdefault(state, longer) == longer:
                    queue.append(longer)

    def _phases(self, call: Input) -> Iterator[Phase]:
        """Yield the ways to stop a call: each declared interruption, and a pause for each call.

        Calls of one caller overlap only if the adapter declares `shared`. The contact of the
        `Breakpoint` is chosen when the plan is run.
        """
        interface = self.system.interface
        for interrupt in interface.interrupts.get(call.action, ()):
            yield Phase(Breakpoint(1, interrupt.interruption))
        if call.action not in interface.atomic:
            for other in self._calls:
                if interface.shared or call.caller is None or call.caller != other.caller:
                    yield Phase(Breakpoint(), (other,))

    def _goal(self, prefix: tuple[Input, ...], call: Input, phase: Phase) -> Hashable:
        """Return a key of the replies, routes and effects that the calls have in both orders."""
        both = (call, *phase.others), (*phase.others, call)
        return phase.stop, bool(prefix), *(k for each in both for k in self._kinds(prefix, each))

    def _rank(self, plan: Plan) -> tuple[int, int]:
        """Sort further overlaps: calls without an effect last, and two calls before one.

        One call repeats a kind of pair that was tried. Two may undo each other, which is new.
        """
        stopped = plan.overlap.stopped
        others = plan.overlap.others
        prefix = tuple(each for each in plan.prefix if isinstance(each, Input))  # all are, here
        kinds = (*self._kinds(prefix, [stopped]), *self._kinds(prefix, others))
        return sum(is_idle for _, is_idle in kinds), -len(others)

    def _kinds(
        self, prefix: tuple[Input, ...], calls: Sequence[Input]
    ) -> Iterator[tuple[Hashable, bool]]:
        """Yield what each of some serial calls does, and whether it leaves the state as it is."""
        state = self._serial(prefix).state
        for each in calls:
            if state in self._prefixes:
                (*_, last), after = self._serial((*self._prefixes[state], each))
                yield (each.action, last.reply, route_of(last.points)), after == state
                state = after

    def _race_all(self, name: str, plans: Sequence[Plan], *, is_required: bool) -> None:
        done = 0
        try:
            for plan in plans:
                if not self._is_closed(plan.overlap):
                    with suppress(Avoided):
                        self.race(plan)
                done += 1
        finally:
            self._coverage += [Coverage(name, done, len(plans), is_required)] if plans else []

    def _is_closed(self, overlap: Overlap) -> bool:
        """Return true if an overlap includes operations whose race is known.

        A closed set with one name is a race of an operation with itself, so that must occur twice.
        """
        kinds = {str(each.stop.interruption).replace(" ", "-") for each in overlap.phases}
        actions = [each.action for each in (overlap.stopped, *overlap.others)]
        return any(
            names <= kinds.union(actions) and (len(names) > 1 or actions.count(min(names)) > 1)
            for names in self._closed
        )

    def _rerun(self, schedule: Sequence[str]) -> str:
        """Run a schedule that ends in an overlap. Return why the result is undecided, or ""."""
        known = {each.text: each for each in self._calls}

        def call(text: str) -> Input:
            if text not in known:
                raise invalid_entry(text, "is not a call of the adapter", hint(text, known))
            return known[text]

        if not isinstance(overlap := read_entry(schedule[-1], call), Overlap):
            raise invalid_entry(overlap.text, "is the last entry, but stops no call")
        stopped = overlap.stopped
        # The overlap is run as written, and then with its first stop at each contact, since a fix
        # may renumber them. Avoided means that `attempt` has recorded a race or a gap.
        plan = Plan(None, tuple(map(call, schedule[:-1])), Overlap(stopped, overlap.phases[:1]))
        with suppress(Avoided):
            self.attempt(plan, overlap)
            if not self.race(plan):
                return f"{stopped} has no such contact, so it was never stopped"
            self.race_retries()
        return ""

    def _is_over_budget(self) -> bool:
        steps = self._options.steps
        is_spent = steps is not None and self.system.overlapper.steps >= steps
        return is_spent or self._deadline.is_over()

    # --- runs, and the comparison with serial ones ---

    def _serial(self, entries: tuple[Entry, ...]) -> _Transcript:
        """Return the transcript of entries that overlap with nothing. Each series is run once."""
        if entries not in self._known:
            self._known[entries] = self._transcript(entries)
        return self._known[entries]

    def _transcript(self, entries: Sequence[Entry]) -> _Transcript:
        """Give entries to a new system, and read its state with `_probe`, or else `observe`.

        `_records` has the calls so far, for the report if one of them hangs.
        """
        system = self.system
        records: list[CallRecord] = []
        self._records = records
        with system.running({}):
            for entry in (*entries, *self._probe):
                input_, phases = entry if isinstance(entry, Overlap) else (entry, ())
                assert isinstance(input_, Input)
                system.on_step()
                records.append(CallRecord(input_))
                system.overlapper.make(records[-1], phases)
            state = tuple(each.reply for each in records[len(entries) :])
            try:
                state = state or (system.adapter.begin_observation().result(),)
            except AdapterFailure as failure:
                if failure.fatal or failure.invalid or not records or not records[-1].stops:
                    raise
                state = (raised(failure),)  # a race may have left unreadable data
        return _Transcript(records[: len(entries)], state)

    def _orders(self, plan: Plan, found: _Transcript) -> Iterator[RejectedOrder]:
        """Yield each serial order of the last calls. The reason is "" if it explains the run."""
        probe = [f"a later {each}" for each in self._probe] or ["`observe`"]
        for order in orders(self.system.interface, found.records[-1]):
            calls = [each.call for each in order]
            serial = self._serial((*plan.prefix, *(each.input for each in calls)))
            replies = [
                (call.input.text, alone.reply, call.reply)
                for call, alone in zip(calls, serial.records[len(plan.prefix) :], strict=True)
                if call.ending is Ending.RETURNED
            ]
            reasons = (
                f"{name} would {_phrase(expected, 'return', 'raise')}, "
                f"but {_phrase(actual, 'returned', 'raised')}"
                for name, expected, actual in (
                    *replies,
                    *zip(probe, serial.state, found.state, strict=True),
                )
                if expected != actual
            )
            yield RejectedOrder(tuple(each.input.text for each in calls), next(reasons, ""))

    def _confirmed(self, plan: Plan, found: _Transcript, pair: str) -> FailedRun | Gap:
        """Repeat a run that no order explains. Return the race, or a gap if results vary."""
        record = found.records[-1]
        # A reply with few random values may well be the same in one repetition.
        for order in list(orders(self.system.interface, record)) * _REPETITIONS:
            entries = (*plan.prefix, *(each.call.input for each in order))
            if self._transcript(entries).outcome != self._serial(entries).outcome:
                return Gap(
                    pair,
                    f"two serial runs of {', '.join(map(str, entries)) or 'no call'} differ",
                    "reset all state in `__init__`, and return no time, random id or counter that "
                    "goes on from run to run",
                )
        for _ in range(_REPETITIONS):
            again = self._transcript((*plan.prefix, record.entry))
            if all(each.reason for each in self._orders(plan, again)):
                rejected = tuple(self._orders(plan, found))
                notes = tuple(self._advice(plan, again))
                return evolve(self._failed(found.records), orders=rejected, pair=pair, notes=notes)
        description = (
            f"no serial order explained `{record.entry}` once, but that did not come again"
        )
        return Gap(pair, description, "the code may have a race that depends on timing")

    def _advice(self, plan: Plan, found: _Transcript) -> Iterator[str]:
        """Suggest `may_abort` if that would explain a run. Changes the endings in its records."""
        record = found.records[-1]
        names: set[str] = set()
        calls = [record, *(other for each in record.stops for other in each.others)]
        for call in calls:
            if isinstance(call.reply, Raised):
                call.ending = Ending.ABORTED
                names.add(call.reply.kind.__name__)
        has_winner = any(each.ending is Ending.RETURNED for each in calls)
        if has_winner and not all(each.reason for each in self._orders(plan, found)):
            yield (
                "the call that raises has no effect; if callers expect that in a conflict, declare "
                f"it in the adapter: `may_abort = ({', '.join(sorted(names))},)`"
            )

    def _failed(self, records: Sequence[CallRecord]) -> FailedRun:
        entries = [each.entry for each in records]
        inputs = tuple(map(str, calls_of(entries)))
        events = timeline(records, lambda call: call.reply != "None", _outcome)
        schedule = tuple(map(str, entries)) if records[-1].stops else ()
        return FailedRun(
            model=None,
            trace=None,
            inputs=inputs,
            found_after=len(inputs),
            reproduced=None,
            schedule=schedule,
            timeline=events,
        )

    # --- the result ---

    def _races(self) -> tuple[FailedRun, ...]:
        """Return the races that the user has not accepted."""
        found = (each for each in self._closed.values() if isinstance(each, FailedRun))
        return tuple(each for each in found if each.pair not in self._options.waive)

    def _summary(self, result: DriveResult) -> DriveResult:
        gaps = [
            each if isinstance(each, Gap) else Gap(each.pair, f"`{each.schedule[-1]}` is a race")
            for each in self._closed.values()
        ]
        if self._deadline.is_over():
            gaps.append(OUT_OF_TIME)
        if self._options.schedule is not None:
            call_caveats = self.system.overlapper.caveats(frozenset())
            assumptions = ("only the given schedule matters", *call_caveats.assumptions)
            return evolve(result, gaps=(*gaps, *call_caveats.gaps), assumptions=assumptions)
        records = [record for each in self._known.values() for record in each.records]
        operations = list(self.system.interface.inputs)
        for name in operations:
            replies = [each.reply for each in records if each.input.action == name]
            if replies and all(isinstance(each, Raised) for each in replies):
                gaps.append(Gap(name, f"`{name}` always {_phrase(replies[0], '', 'raised')}"))
        if len(self._prefixes) == 1 and not result.reason:
            help = "return what the caller learns from each method, or add `observe`"
            gaps.append(Gap(None, "no call was seen to change the state", help))
        call_caveats = self.caveats_of_calls(operations, has_faults=False)
        states = f"{plural(len(self._prefixes), 'state')}, at most {_DEPTH} calls from the start"
        assumptions = ("the serial runs are correct", f"each race shows in one of {states}")
        gaps += [] if result.reason else call_caveats.gaps
        return evolve(
            result, gaps=tuple(gaps), assumptions=(*assumptions, *call_caveats.assumptions)
        )


def _outcome(reply: object) -> str:
    return _phrase(reply, "returns", "raises")


def _phrase(reply: object, returns: str, raises: str) -> str:
    """Put one of two verbs before a reply, which is an exception or a text."""
    if isinstance(reply, Raised):
        message = f" ({clipped(hidden(reply.message), _LONGEST_VALUE)})" if reply.message else ""
        return f"{raises} {reply.kind.__name__}{message}"
    return f"{returns} {clipped(hidden(str(reply)), _LONGEST_VALUE)}"
