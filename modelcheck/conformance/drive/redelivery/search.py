"""Tests an adapter that declares `redelivered`: every run must end as one clean run does.

1. Clean runs give the expected observation. They must agree, and change something.
2. Each schedule of `schedules.py` is run at each contact of its call. `broker.py` completes the run
   with redeliveries and background work.
   After a kill, `memory/` takes from the later calls what the dead process would have lost.
3. A run that ends otherwise is repeated. It is a failure, unless `fidelity.py` has a doubt.
4. If nothing has failed, `second_process/` looks for keys that a new process would not repeat.

`oracle.py` makes and checks the runs. This file orders the schedules, and builds the result.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from itertools import pairwise
from typing import Final

from attrs import evolve

from modelcheck.conformance.drive.adapters.adapter import AdapterFailure, Interface
from modelcheck.conformance.drive.adapters.python_adapter import PythonAdapter
from modelcheck.conformance.drive.call_evidence import CONNECT
from modelcheck.conformance.drive.options import DriveOptions
from modelcheck.conformance.drive.pausing.pauses import Breakpoint, Contact
from modelcheck.conformance.drive.pausing.stage import Stage
from modelcheck.conformance.drive.races.racer import Avoided, OutOfBudget, Plan, Racer
from modelcheck.conformance.drive.races.untested import missed_interruptions
from modelcheck.conformance.drive.redelivery.broker import (
    RedeliveringBroker,
    has_called_acknowledge,
)
from modelcheck.conformance.drive.redelivery.memory.worker_memory import (
    WorkerMemory,
    memory_waiver,
)
from modelcheck.conformance.drive.redelivery.oracle import CleanRunOracle, NoBaseline
from modelcheck.conformance.drive.redelivery.schedules import DeliveryPlanner, DeliverySchedule
from modelcheck.conformance.drive.redelivery.second_process import launch
from modelcheck.conformance.drive.redelivery.second_process.comparison import Comparison
from modelcheck.conformance.drive.redelivery.second_process.sampler import Sampler
from modelcheck.conformance.drive.redelivery.workers import DeliveryWorkers
from modelcheck.conformance.drive.result import DriveResult
from modelcheck.conformance.drive.run import System
from modelcheck.conformance.drive.schedule import Input, Overlap, invalid_entry
from modelcheck.conformance.drive.tried import Tried
from modelcheck.core.results.caveats import Caveats, Gap

_NOT_TRIED = (
    "the loss of memory inside installed packages",
    "a fault between two contacts",
    "a second fault in a run",
    "an error reply of a server, such as 503",
)


class RedeliverySearch:
    """One test of redelivery. `run` raises AdapterFailure and SpecError."""

    def __init__(
        self,
        adapter: PythonAdapter,
        stage: Stage,
        interface: Interface,
        calls: Sequence[Input],
        options: DriveOptions,
        on_step: Callable[[], None],
    ) -> None:
        self._memory: Final = WorkerMemory(adapter, interface.atomic, options.waive)
        self._workers: Final = DeliveryWorkers(adapter, stage, self._memory)
        self._system: Final = System(adapter, interface, self._workers, on_step)
        self._options: Final = options
        self._deadline: Final = options.deadline.within(options.seconds)
        self._planner: Final = DeliveryPlanner(interface, calls)
        broker = RedeliveringBroker(
            self._system, adapter, self._workers, self._planner, self._memory
        )
        self._oracle: Final = CleanRunOracle(
            self._system, broker, self._planner, options.waive, self._is_over_budget
        )
        self._racer: Final = Racer(self._oracle)
        self._sampler: Final = Sampler(adapter, stage, broker, self._workers, self._memory)
        self._adapter: Final = adapter

    def run(self, name: str) -> DriveResult:
        """Make all runs. The result has this name."""
        call = launch.count_call(self._adapter.lasting[0])
        if (request := launch.REQUEST) is None:
            comparison = Comparison(
                self._sampler, self._oracle, call, self._options, self._is_over_budget
            )
            self._oracle.last_doubt = comparison.doubt
            call.result = self._run(name, comparison)
            return call.result
        # This is a second process, which only has to get to one call of `drive`.
        if request.is_for(call):
            with self._memory.watching():
                request.answer(partial(self._sampler.in_second_process, self._oracle))
        earlier = request.earlier_result(call)
        return self._run(name, None) if earlier is None else earlier

    def _run(self, name: str, comparison: Comparison | None) -> DriveResult:
        texts = self._options.schedule
        given = None if texts is None else self._planner.read(texts)
        reason = ""
        hung = None
        no_baseline = None
        try:
            with self._memory.watching():
                self._oracle.run_clean()
                if given is None:
                    self._search()
                else:
                    reason = self._rerun(given)
        except NoBaseline as error:
            no_baseline = error.gap
            if self._oracle.faults:
                reason = "the test ended early, because runs without a fault changed"
                no_baseline = self._after_last_fault(error.gap)
        except OutOfBudget:
            reason = "the budget ended before all schedules were tried"
        except AdapterFailure as failure:
            hung = self._oracle.hung_run(failure)
            if hung is None:
                raise
            reason = "`timeout` expired"
        # A second test in this process would take their last values for those of a new process.
        self._memory.reset(self._oracle.deciding_memory)
        result = DriveResult(None, name, self._system.runs, self._system.overlapper.steps, 0)
        result = evolve(result, redelivered=self._system.interface.redelivered)
        if failures := tuple(self._oracle.failures.values()):
            gaps = (Gap(None, reason),) if reason else ()
            return evolve(result, failure=failures[0], races=failures, gaps=gaps)
        if hung:
            return evolve(result, failure=hung, reason=reason)
        result = self._summary(evolve(result, reason=reason), no_baseline)
        if comparison is None or not evolve(result, waivers=self._options.waive):
            return result
        return self._with_second_process(result, comparison, given)

    def _with_second_process(
        self, result: DriveResult, comparison: Comparison, given: DeliverySchedule | None
    ) -> DriveResult:
        """Add to a result that would pass what a second process shows."""
        kills = (schedule for schedule in self._planner.stops() if schedule.fault == "kill")
        schedules = [*kills, *self._planner.duplicates()] if given is None else [given]
        schedules = [s._replace(is_in_new_process=not s.phases) for s in schedules]
        try:
            with self._memory.watching():
                gaps = comparison.gaps([s for s in schedules if s.loses_memory])
        except OutOfBudget:
            return evolve(result, reason="the budget ended before a second process was compared")
        return evolve(result, gaps=(*result.gaps, *gaps))

    # --- the search ---

    def _search(self) -> None:
        for schedule in self._planner.duplicates():
            self._run_everywhere(schedule)
        if not self._oracle.failures:  # otherwise every fault would only show the duplicate again
            for schedule in self._planner.stops():
                self._run_everywhere(schedule)
        if not self._oracle.failures:  # a kill shows the same loss of memory more clearly
            for schedule in self._planner.duplicates():
                self._run_in_new_process(schedule)

    def _run_in_new_process(self, duplicate: DeliverySchedule) -> None:
        """Run a duplicate again, as if the first worker had died after its last contact."""
        if self._memory.is_used:
            self._run_everywhere(duplicate._replace(is_in_new_process=True))

    def _rerun(self, schedule: DeliverySchedule) -> str:
        """Run a schedule, also at the other contacts. Return why that is undecided, or ""."""
        calls = (*schedule.prefix, schedule.call) if schedule.phases else schedule.prefix
        clean = [call.action for call in self._planner.clean]
        # The code may have needed more rounds of background work before its repair.
        rounds = [call.action for call in self._planner.background] * len(calls)
        if [call.action for call in calls] != (clean + rounds)[: len(calls)]:
            help = f"up to the fault, the calls must be in this order: {', '.join(clean)}"
            raise invalid_entry(schedule.texts[-1], "does not continue the clean run", help)
        if schedule.phases:
            with suppress(Avoided):
                self._oracle.check(schedule)
        self._run_everywhere(schedule)
        if not schedule.phases:
            self._run_in_new_process(schedule)
        return "" if self._oracle.faults else f"{schedule.call} has no contact for this schedule"

    def _run_everywhere(self, schedule: DeliverySchedule) -> None:
        if schedule.name in self._oracle.failed_names:
            return
        with suppress(Avoided):
            if schedule.phases:
                plan = Plan(None, schedule.prefix, Overlap(schedule.call, schedule.phases))
                self._racer.race(plan, self._is_over_budget)
            else:
                self._oracle.check(schedule)

    def _is_over_budget(self) -> bool:
        steps = self._options.steps
        is_spent = steps is not None and self._system.overlapper.steps >= steps
        return is_spent or self._deadline.is_over()

    # --- the result ---

    def _after_last_fault(self, gap: Gap) -> Gap:
        """Name the fault that may have spoiled the later runs, since it is often the finding."""
        help = f"{gap.help}; that fault may have left something behind, such as a lock file"
        return Gap(None, f"after `{self._oracle.last_fault}`, {gap.description}", help)

    def _summary(self, result: DriveResult, no_baseline: Gap | None) -> DriveResult:
        interface = self._system.interface
        caveats = self._system.overlapper.evidence.caveats(interface.atomic)
        doubts = self._oracle.doubts | ({} if no_baseline is None else {None: no_baseline})
        for name in interface.inputs:
            # Another request may have been on its way at the kill, which `pause()` cannot prevent.
            if any(gap.name == f"{name}.parallel" for gap in caveats.gaps):
                doubts.pop(f"{name}.after-kill", None)
        gaps = dict.fromkeys((*doubts.values(), *self._unseen_responses(), *caveats.gaps))
        if not self._oracle.faults:
            return evolve(result, gaps=tuple(gaps), reason=result.reason or "no schedule was tried")
        if self._options.schedule is None and not result.reason:
            gaps |= dict.fromkeys(missed_interruptions(interface, self._oracle.coverage))
        changing = {
            after.scheduled[-1].input.action
            for before, after in pairwise(self._oracle.beginnings)
            if before.state != after.state
        }
        tried = Tried(
            self._oracle.faults.total(),
            tuple(
                self._oracle.tally.operation(n, changes_state=n in changing)
                for n in interface.inputs
            ),
            (", ".join(f"{fault} ({count:,})" for fault, count in self._oracle.faults.items()),),
            (*_NOT_TRIED, *self._left_out()),
        )
        named = {gap.name for gap in gaps}
        unseen = (gap for gap in self._unseen() if gap.name not in named)
        kept = self._kept_memory()
        return evolve(
            result,
            gaps=(*gaps, *unseen, *kept.gaps),
            assumptions=(*caveats.assumptions, *kept.assumptions),
            tried=tried,
        )

    def _kept_memory(self) -> Caveats:
        """Return the variables that have survived a kill: as gaps if a waiver has kept them."""
        names = sorted(self._memory.survived)
        waived = [name for name in names if memory_waiver(name) in self._options.waive]
        gaps = (Gap(memory_waiver(name), f"`{name}` survives a kill") for name in waived)
        mocks = ", ".join(name for name in names if name not in waived)
        assumptions = (f"the memory of mocks survives a kill ({mocks})",) if mocks else ()
        return Caveats(tuple(gaps), assumptions)

    def _left_out(self) -> Iterator[str]:
        interface = self._system.interface
        if len(interface.redelivered) > 1:
            yield "first deliveries that overlap, or come in another order"
        if interface.atomic:
            yield f"a fault in an `atomic` operation ({', '.join(sorted(interface.atomic))})"
        if self._oracle.has_spared_a_call:
            yield "a kill while the second worker waits for a lock outside the database"
        if self._options.schedule is not None:
            yield "any other schedule than the given one"

    def _unseen_responses(self) -> Iterator[Gap]:
        """Yield a gap for each message whose real server may acknowledge it before its return."""
        reported = {c.input.action for c in self._oracle.clean.records if has_called_acknowledge(c)}
        for name in self._system.interface.redelivered:
            if name in self._workers.asgi_callers - reported:
                yield Gap(
                    f"{name}.response",
                    f"`{name}` calls a web application, but does not report when the response is "
                    "sent; work after the response is lost in a kill",
                    "call `modelcheck.acknowledge()` at the response, as `modelcheck explain "
                    "redelivered` shows",
                )

    def _unseen(self) -> Iterator[Gap]:
        """Yield a gap for each operation that could not be paused, and so never was a zombie."""
        interface = self._system.interface
        # Any code may read a file, such as a template, so that does not show the right connection.
        pausable = {
            call.input.action
            for call in self._oracle.beginnings[-1].scheduled
            if any(Breakpoint().counts(p) and p.contact is not Contact.READ for p in call.points)
        }
        for name in interface.inputs:
            is_message = name in interface.redelivered
            if is_message and name in interface.atomic:
                description = f"the message `{name}` was never killed or paused"
                yield Gap(f"{name}.atomic", description, "remove it from `atomic`")
            elif name not in pausable | interface.atomic:
                or_atomic = "if it cannot stop halfway, like an expiry, list it in `atomic`"
                yield Gap(
                    f"{name}.unseen",
                    f"`{name}` has no contact at which it can be paused",
                    CONNECT if is_message else f"{CONNECT}; {or_atomic}",
                )
