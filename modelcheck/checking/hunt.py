"""Hunts for violations with random runs while a long search is running.

The hunt is a simulation in a thread of its own. It follows the search through the progress reports,
and sleeps whenever it has used its share of the processor time, even in the middle of compiling.
It shares nothing with the search, and adds to a finished one only a hang that a `limit` hides.
The search ends early once the hunt has found all the failures that the check still expects, and
soon after it has found one that the check does not expect.

If the check has liveness properties, ordinary runs alternate with those that test recovery, in ever
larger rounds. Each round is what `simulate` does with so many runs, so that command repeats it.

The hunt may sleep until the search has ended, in any call of `poll`. So no code may poll while it
holds a lock that the search takes too.
"""

from __future__ import annotations

import logging
import time
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from math import inf
from threading import Event, Thread, current_thread
from typing import TYPE_CHECKING

from attrs import evolve

from modelcheck.checking.hangs.limit_marks import marked_run
from modelcheck.core.linearizability.numbering import tracker_of, with_new_history
from modelcheck.core.model.model import Check, Reachable
from modelcheck.core.results.control import STATES_OF_A_FAILED_CHECK, Control
from modelcheck.core.results.expectations import (
    all_decided,
    is_expected,
    matters,
    should_hold,
    with_results,
)
from modelcheck.core.results.notes import note
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.core.results.progress import NOTHING, Snapshot
from modelcheck.core.results.reasons import NotInRuns, UndecidedReason
from modelcheck.engines.native.budget import Budget, OutOfMemory
from modelcheck.engines.native.layout import Unsupported
from modelcheck.engines.native.memory import available_memory
from modelcheck.engines.native.options import Hunting, SearchOptions
from modelcheck.engines.reference.confirm import NotConfirmed
from modelcheck.engines.search.capacities import KeepsGrowing
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.recursion import deep_recursion
from modelcheck.support.stopping import OutOfTime

if TYPE_CHECKING:
    from modelcheck.engines.search.simulate import Sampler

_SLICE_SECONDS = 0.1
"""The time for which runs are made, or the hunt sleeps, before it looks at its budget again."""

_NEAR_FACTOR = 1.5
"""The end of a search is near if its estimated size is less than this times its size so far."""

_NEED_ALL_VALUES = ("always possible", "liveness", "refines")
"""The kinds of property that a search leaves undecided if they are undefined in any state."""

_LEAST_STEPS = 250
_STEPS_PER_LEVEL = 4
_MOST_STEPS = 100_000
_FIRST_ROUND = 500
_GROWTH_OF_ROUNDS = 8
_HURRY = 5
"""The first round gets this multiple of the share, since a search finds no hang before its end."""

_LEAST_FREE_BYTES = 1 << 28
_MOST_HISTORY_BYTES = 1 << 27

_log = logging.getLogger("modelcheck")


class Hunt:
    """The random runs beside one search: see `beside`.

    `_so_far` is the latest progress report, of the search or of a pass that follows it.

    deadline  that of the search
    tests_recovery  false for a search that does not begin in the design's initial states
    seconds   the processor time so far
    found     the violations so far, all confirmed by the reference engine
    """

    def __init__(
        self,
        check: Check,
        options: SearchOptions,
        hunting: Hunting,
        deadline: Deadline,
        *,
        tests_recovery: bool = True,
    ) -> None:
        self.found: tuple[PropertyResult, ...] = ()
        self.seconds = 0.0
        self._check = check
        self._options = options
        self._hunting = hunting
        self._of_search = deadline.within(options.limits.seconds)
        self._has_decided = False
        self._so_far = NOTHING
        self._began = time.process_time()
        # Each `is_over` of this deadline calls `_wait_for_turn`, which is how the hunt sleeps.
        self._deadline = Deadline().interrupted_by(self._wait_for_turn)
        self._grace: Deadline | None = None  # begins when a run makes the check fail
        self._closed = Event()
        self._thread: Thread | None = None
        self._tests_recovery = tests_recovery
        self._is_first_round = False
        self._compiling = Budget()
        self._thread_times: dict[Thread, float] = {}
        self._in_other_threads = 0.0  # the time of the runs, and the optimiser's estimated time
        self._is_urgent = hunting.runs is not None
        self._disagreement: Exception | None = None

    # --- in the thread of the search ---

    def beside(self, search: Callable[[], Outcome]) -> Outcome:
        """Call `search`, and end the runs. If it is stopped, add the runs' violations.

        Raises what `search` raises, and NotConfirmed.
        """
        try:
            with closing(self):
                outcome = search()
        except KeepsGrowing as unbounded:
            # A value has outgrown the largest inferred bounds. A violation is real all the same,
            # and is reported in place of that error.
            outcome = _with_sampled(unbounded.so_far, self.found)
            if outcome.verdict != "violated":
                raise
            return outcome
        sampled = _with_sampled(outcome, self.found)
        is_open = outcome.as_expected is None and not outcome.complete
        has_failed = any(
            result.reason is UndecidedReason.CHECK_FAILED for result in outcome.results
        )
        was_ended = (self._has_decided and not outcome.complete) or has_failed
        # The runs count only if a limit, an interruption or a violation has cut the search short.
        # Otherwise the outcome must not depend on how far they got.
        return sampled if outcome.stop_reasons or is_open or was_ended else outcome

    def added_to(self, outcome: Outcome) -> Outcome:
        """Add the violations that a finished search has left in doubt, or that lie beyond it."""
        open_ = [found for found in self._refuting() if not outcome[found.name].is_refuted]
        return _with_sampled(outcome, open_)

    @property
    def has_begun(self) -> bool:
        """True if the search was long enough for random runs."""
        return self._thread is not None

    @property
    def has_failed(self) -> bool:
        """True if a run has made the check fail."""
        return self._grace is not None

    def take_turn(self, so_far: Snapshot, control: Control) -> None:
        """Start the runs if they are due, and end the search if they have decided the check."""
        self.start_if_due(so_far)
        if self.decides(so_far):
            control.stop(UndecidedReason.DECIDED_BY_RUNS)

    def start_if_due(self, so_far: Snapshot) -> None:
        """Start the runs if the search is long enough."""
        if self._thread is None and so_far.seconds >= self._hunting.after and self._may_run(0.0):
            self._thread = Thread(target=self._hunt, name="hunt")
            with suppress(RuntimeError):  # the system has no thread left
                self._thread.start()
            if self._hunting.runs is not None:
                self._join()

    def decides(self, so_far: Snapshot) -> bool:
        """Return true if, with what the search has found, the runs make the check pass or fail."""
        check = self._check
        options = self._options
        # With these options, the check's expectations do not decide when the search ends.
        if options.keep_going or options.until or not (met := self._met(so_far)):
            return False
        goals = {prop.name for prop in check.model.properties if isinstance(prop, Reachable)}
        found = {*met, *so_far.seen, *goals.difference(so_far.goals)}
        # A random run need not be a shortest one, so its length is not compared here. Hence
        # `should_hold`, which is true if a violation of any length fails the check.
        has_failed = options.stop_at_failure and any(should_hold(check, name) for name in met)
        self._has_decided = has_failed or all_decided(check, found.__contains__)
        return self._has_decided

    def with_findings(self, so_far: Snapshot) -> Snapshot:
        """Note how far the search is, and add the runs' violations unless they end it."""
        self._so_far = so_far
        return so_far if self._has_decided else evolve(so_far, sampled=self._refuting())

    def _met(self, so_far: Snapshot) -> list[str]:
        """Return the names of the violations that the search need not find any more.

        A search that is about to finish is worth waiting for, because its result is the same on
        every machine.
        """
        found = () if _is_near_its_end(so_far) else self._refuting()
        # A run says nothing about the length of the shortest trace.
        names = [result.name for result in found if is_expected(self._check, result.name, None)]
        is_large = so_far.distinct >= STATES_OF_A_FAILED_CHECK
        # An unexpected violation ends only a large search, and only after that has had the grace
        # period to find a shortest trace.
        if is_large and self._options.stop_at_failure and self._grace and self._grace.has_expired:
            names += [result.name for result in found if should_hold(self._check, result.name)]
        return names

    def _refuting(self) -> tuple[PropertyResult, ...]:
        """Return the violations that rely on no `limit`. Only the search can settle the others."""
        return tuple(result for result in self.found if result.is_refuted)

    def close(self) -> None:
        """End the hunt. A violation that it has just met gets a second for its trace.

        Raises NotConfirmed.
        """
        self._deadline.cancel()
        self._closed.set()
        self._join()
        if self._disagreement is not None:
            raise self._disagreement

    def _join(self) -> None:
        if self._thread is not None and self._thread.is_alive():
            self._thread.join()

    # --- the budget ---

    def _may_run(self, spent: float) -> bool:
        """Return true if the hunt is useful now, and may have used `spent` processor seconds."""
        if self._is_urgent:
            return True
        total = time.process_time() - self._began
        hunting = self._hunting
        if self._is_first_round:
            hunting = evolve(hunting, share=_HURRY * hunting.share)
        return is_useful(self._so_far) and hunting.allows(spent, total)

    def _wait_for_turn(self) -> bool:
        """Sleep until the hunt is within its budget; return true if it must end instead."""
        while not (self._closed.is_set() or self._of_search.has_expired):
            elsewhere = self._compiling.subprocess_seconds + self._in_other_threads
            self._thread_times[current_thread()] = time.thread_time()  # helpers poll too
            self.seconds = sum(self._thread_times.values()) + elsewhere
            if self._may_run(self.seconds):
                return False
            self._closed.wait(_SLICE_SECONDS)
        return True

    # --- in the thread of the hunt ---

    @deep_recursion()
    def _hunt(self) -> None:
        from modelcheck.engines.native.tier_up import stop_optimising

        try:
            self._simulate()
        except OutOfTime, OutOfMemory, MemoryError, SpecError, Unsupported:
            pass  # the search does not need the hunt
        except NotConfirmed as disagreement:  # the code of the search may have the same bug
            self._disagreement = disagreement
        except Exception as error:  # a long search is worth more than the hunt
            _log.warning(f"a bug in modelcheck has ended the random runs: {error!r}")
        stop_optimising()

    def _simulate(self) -> None:
        from modelcheck.checking.hangs.recovery.runs import tested_goals
        from modelcheck.engines.native.simulation.simulate import ENDLESS, SimulationOptions
        from modelcheck.engines.search.simulate import Sampler

        if available_memory() < _LEAST_FREE_BYTES:
            return
        most_steps = self._options.limits.steps
        options = SimulationOptions(
            runs=self._hunting.runs or ENDLESS,
            steps=run_length(self._so_far.depth, most_steps),
            threads=max(1, int(self._options.threads * min(1, self._hunting.share))),
            # A search decides no liveness property within a constraint or a depth limit.
            liveness=self._check.model.constraint is None and most_steps is None,
        )
        # The numbers of the search's own histories are part of its checkpoints.
        check = evolve(self._check, model=with_new_history(self._check.model))
        goals = tested_goals(check) if options.liveness and self._tests_recovery else []
        # A run cannot tell `blocks` from `livelocks`, or the length of the shortest trace.
        goals = [
            name for name in goals if should_hold(check, name) or is_expected(check, name, None)
        ]
        self._is_first_round = bool(goals)
        with self._compiling.applied():
            sampler = Sampler(check, options, self._deadline)
            if goals:
                self._make_rounds(check, goals, sampler)
                self._is_first_round = False
                sampler.begin_again(options.runs or 0)
            self._finish(sampler, collects=True)

    def _make_rounds(self, check: Check, goals: Sequence[str], sampler: Sampler) -> None:
        """Alternate the two kinds of run, until one violates something or recovery is in doubt."""
        from modelcheck.checking.hangs.recovery.runs import with_recovery

        runs = self._hunting.runs or _FIRST_ROUND
        while runs <= (self._hunting.runs or inf):
            sampler.begin_again(runs)
            self._finish(sampler, collects=True)
            if any(matters(check, name) for name in sampler.verdicts().violated):
                return
            first, options = sampler.verdicts().result(), sampler.simulation.options
            tested = with_recovery(check, first, options, self._deadline, finish=self._finish)
            self._is_first_round = False
            results = [tested.outcome[name] for name in goals]
            for result in results:
                self._keep(result)
            # More runs would only have more of them cut short, or slow without a proof.
            if not all(isinstance(result.reason, NotInRuns) for result in results):
                return
            runs *= _GROWTH_OF_ROUNDS

    def _finish(self, sampler: Sampler, *, collects: bool = False) -> None:
        """Make the runs of a sampler, in slices. Raises OutOfTime if the hunt must end."""
        while not sampler.is_finished:
            is_full = available_memory() < _LEAST_FREE_BYTES or _has_many_histories(sampler)
            if is_full or self._deadline.is_over():
                self._deadline.cancel()
                break
            self._optimise_if_due(sampler, available_memory())
            before = sampler.processor_seconds
            sampler.advance(_SLICE_SECONDS)
            self._in_other_threads += sampler.processor_seconds - before
            if collects:
                self._collect(sampler)
        if self._deadline.has_expired:
            raise OutOfTime

    def _optimise_if_due(self, sampler: Sampler, memory: int) -> None:
        """Have the runs' machine code optimised once they have run long enough to pay for that.

        The estimated time of the optimiser is charged to the hunt's budget.
        """
        code = sampler.simulation.walks.code
        code.spent = sampler.simulation.processor_seconds
        if code.is_due():
            self._in_other_threads += code.cost
        if not self._wait_for_turn():  # in advance, because the optimiser's process cannot sleep
            code.advance(memory)

    def _collect(self, sampler: Sampler) -> None:
        """Add the simulation's new violations to `found`, with shortened and confirmed traces."""
        verdicts = sampler.verdicts()
        known = {*self._so_far.seen, *(result.name for result in self.found)}
        for name in verdicts.violated:
            if name not in known and matters(self._check, name):
                # The budget is for searches that hold, and this one does not.
                was_urgent = self._is_urgent
                self._is_urgent = True
                result = verdicts.of(name)
                result = result if result.origin is None else marked_run(result)
                self._is_urgent = was_urgent
                self._keep(result)

    def _keep(self, result: PropertyResult) -> None:
        if result.verdict in VIOLATED:
            self.found += (result,)
            fails_check = result.is_refuted and should_hold(self._check, result.name)
            if self._grace is None and fails_check:
                self._grace = self._of_search.within(self._hunting.grace)


def is_useful(so_far: Snapshot) -> bool:
    """Return true if a search has not failed yet, and its end does not seem near."""
    return not (_is_near_its_end(so_far) or so_far.violated or so_far.checking is not None)


def _is_near_its_end(so_far: Snapshot) -> bool:
    guess = so_far.estimate
    # `factor` is the estimated size of the whole search, divided by its size so far. An `early`
    # estimate, made while the search still grows fast, may be far too low.
    return guess is not None and not guess.early and guess.factor < _NEAR_FACTOR


def run_length(depth: int, limit: int | None) -> int:
    """Return the length of the random runs beside a search that has reached `depth`.

    limit  the most steps within the search's limit on depth, beyond which nothing may be reported
    """
    steps = _LEAST_STEPS
    while steps < min(_STEPS_PER_LEVEL * depth, _MOST_STEPS):
        steps *= 2  # few different lengths, so that most hunts of a check make the same runs
    return steps if limit is None else min(steps, limit)


def _with_sampled(outcome: Outcome, found: Sequence[PropertyResult]) -> Outcome:
    """Add a hunt's violations to the outcome of a search that ended before it met them."""
    added = {}
    for result in found:
        searched = outcome[result.name]
        # Only a run that tests recovery goes beyond the limits within which a property holds.
        is_beyond = result.origin is not None and result.origin.after > 0
        holds = searched.verdict is Verdict.HOLDS
        assert is_beyond or not holds, f"a run violates `{result.name}`, which holds"
        stays_open = searched.reason is UndecidedReason.NO_VALUE and result.kind in _NEED_ALL_VALUES
        is_open = holds or searched.verdict is Verdict.UNDECIDED
        if (is_open or (result.is_refuted and not searched.is_refuted)) and not stays_open:
            added[result.name] = result
    if not added:
        return outcome
    results = tuple(added.get(result.name, result) for result in outcome.results)
    notes = (
        note("maybe-not-shortest", f"a random run found `{name}`; a shorter trace may exist", name)
        for name in added
    )
    return evolve(with_results(outcome, results), warnings=(*outcome.warnings, *notes))


def _has_many_histories(sampler: Sampler) -> bool:
    history = sampler.simulation.check.model.history
    return history is not None and tracker_of(history).bytes > _MOST_HISTORY_BYTES
