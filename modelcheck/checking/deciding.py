"""What one check has found so far, with the condition and the work of each row of `PHASES`."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial

from attrs import evolve

from modelcheck.checking.covering import CoveringTurns, may_be_covered
from modelcheck.checking.hangs.goal_verdicts import GoalVerdicts
from modelcheck.checking.hangs.real_hangs import hangs_at_limits
from modelcheck.checking.monitor import CountsOnly, PhaseProgress, SearchMonitor
from modelcheck.checking.neighbours import has_neighbours, neighbours_of
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.phase_log import PhaseLog
from modelcheck.checking.resumable import Resumable
from modelcheck.checking.search import Search
from modelcheck.checking.sibling_sizes import note_sizes, with_sizes_of_siblings
from modelcheck.checking.stopped_faults import faults_in_doubt, stopped_faults
from modelcheck.checking.too_large import allowance_after
from modelcheck.checking.triggers import lacks_triggers, note_triggers, with_untriggered
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.model import Check, sampling_of
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.control import Control, unchanged
from modelcheck.core.results.expectations import expecting_only
from modelcheck.core.results.phase import Phase
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import INTERRUPTION, Stop, StopReason


class Deciding:
    """One check between its phases. Call `start` first, and `close` in any case.

    decide  decides another check, with the arguments of `decide.decide`

    `_result` is None until the search has ended. From then on it claims nothing that a later phase
    would have to confirm about a property, so it can be reported after any stop.
    """

    def __init__(
        self,
        check: Check,
        options: CheckOptions,
        monitor: SearchMonitor,
        label: str,
        deadline: Deadline,
        decide: Callable[..., CheckResult],
    ) -> None:
        self._sampling = sampling_of(check.expectations) if options.search.start is None else None
        self._check = check if self._sampling else with_sizes_of_siblings(check, options.search)
        self._options = options
        self._monitor = monitor
        self._label = label
        self._decide = decide
        self._progress = PhaseProgress(monitor, deadline)
        self._time_limit = ExitStack()
        self._resumable: Resumable | None = None
        self._covering: CoveringTurns | None = None
        self._hangs: GoalVerdicts | None = None
        self._result: CheckResult | None = None
        self._log = PhaseLog()
        self._is_broken_off = False

    # --- for the loop ---

    def start(self) -> None:
        """Begin the time limit that the search shares with the phases about its hangs."""
        options = self._options
        control = self._limit_time("", options.limits.seconds)
        # The check's own search decides no less without it, so skipping it leaves no gap.
        is_on = not self._sampling and Phase.COVERING not in options.skipped
        if is_on and may_be_covered(self._check, options):
            self._covering = CoveringTurns(self._check, options, self._has_failed_in_runs)
        if not self._sampling:
            view = self._covering.with_findings if self._covering else unchanged
            self._search = Search(self._check, options.search, control, view)

    def take_turn(self, phase: Phase, run: Callable[[Deciding], None], *, may_hold: bool) -> None:
        """Run a phase, and note its time and what it has decided."""
        if self._is_broken_off:
            return
        began = time.monotonic()
        self._progress.begin(phase)
        try:
            run(self)
        except KeyboardInterrupt:
            # Work that does not poll, such as loading the solver, is stopped by this exception.
            has_failed = self._result is not None and self._result.as_expected is False
            will_conclude = self.is_waiting() and phase is not Phase.SEARCH
            if not ((has_failed or will_conclude) and self._control.deadline.is_interrupted()):
                raise
            self._is_broken_off = has_failed  # a search that waits must still conclude
        self._log.note_turn(phase, time.monotonic() - began, self._result, may_hold=may_hold)

    def skip(self, phase: Phase) -> None:
        """Note that a phase was due, but is switched off."""
        self._log.note_skip(phase)
        if phase is Phase.REAL_HANGS:
            self._after_search()

    def final_result(self) -> CheckResult:
        """Return the result, once all phases have had their turn."""
        result = self._found
        if not self._sampling:
            note_sizes(self._check, result)
            note_triggers(result, self._options)
        hunt = None if self._sampling else self._search.hunt
        phases = self._log.phases(result, hunt.seconds if hunt and hunt.has_begun else None)
        result = evolve(result, phases=tuple(phases), skipped=tuple(self._log.gaps.values()))
        if self._sampling:
            return result
        return CheckResult.of(expecting_only(result, self._options.search.until))

    def close(self) -> None:
        """End a search that still waits, and the progress line."""
        with self._time_limit:
            if self._covering is not None:
                self._covering.close()
            if self._resumable is not None:
                self._resumable.close()

    def _limit_time(self, suffix: str, seconds: float | None) -> Control:
        """End the current time limit, and begin another."""
        self._time_limit.close()
        limited = self._progress.limited(f"{self._label} {suffix}".rstrip(), seconds)
        self._control = self._time_limit.enter_context(limited)
        return self._control

    @property
    def _found(self) -> CheckResult:
        assert self._result is not None
        return self._result

    # --- sampling ---

    def is_sampled(self) -> bool:
        """Return true if the check asks for random runs in place of a search."""
        return self._sampling is not None

    def sample(self) -> None:
        """Make those runs."""
        from modelcheck.checking.sampled import sampled_result  # loads LLVM

        assert self._sampling is not None
        self._result = sampled_result(self._check, self._sampling, self._options, self._control)

    # --- the search, and what runs beside it ---

    def is_searched(self) -> bool:
        """Return true for any other check."""
        return self._sampling is None

    def has_scenarios(self) -> bool:
        """Return true if a searched check has scenarios."""
        return self.is_searched() and bool(self._check.model.scenarios)

    def run_scenarios(self) -> None:
        """Follow them. Their results are added to those of the search."""
        self._search.run_scenarios()

    def can_hunt(self) -> bool:
        """Return true if the options allow random runs beside the search."""
        options = self._options.search
        return self.is_searched() and options.hunt is not None and options.engine == "native"

    def allow_hunt(self) -> None:
        """Let the search start them."""
        self._search.hunts = True

    def _has_failed_in_runs(self) -> bool:
        return self._search.hunt is not None and self._search.hunt.has_failed

    def begin_search(self) -> None:
        """Search until it is the turn of the covering search, or to the end."""
        self._resumable = Resumable(self._search.explore)
        self.continue_search()

    def is_waiting(self) -> bool:
        """Return true if the search has returned at a level."""
        return self._resumable is not None and self._resumable.is_waiting

    def may_cover(self) -> bool:
        """Return true if the search waits for the covering search."""
        return self.is_waiting() and self._covering is not None and self._covering.is_due()

    def cover(self) -> None:
        """Give the covering search its turn."""
        assert self._covering is not None
        self._covering.take_turn(self._search.control.child())

    def may_bound_beside(self) -> bool:
        """Return true if the search waits for that for bounded liveness."""
        return self.is_waiting() and self._covering is not None and self._covering.is_bounded_due()

    def bound_beside(self) -> None:
        """Give that its turn."""
        assert self._covering is not None
        self._covering.take_bounded_turn(self._search.control.child())

    def continue_search(self) -> None:
        """Let the search go on as in `begin_search`, or end it if the check is decided."""
        covering, search = self._covering, self._resumable
        assert search is not None
        if covering is not None and covering.has_decided():
            search.end(UndecidedReason.DECIDED_BY_COVERING)
        else:
            search.advance(lambda so_far: covering is not None and covering.must_wait(so_far))
        if not search.is_waiting:
            self._after_search(is_last=False)

    def _after_search(self, *, is_last: bool = True) -> None:
        """Take over the outcome of the check's search, or of the second one for real hangs."""
        search = self._search
        # A second search finds the same trace on every machine, so the hangs of the runs wait.
        if is_last or not self.has_hang_at_limit():
            search.keep_found_hangs()
        if search.options.start is None:
            self._begin_hangs(search.control.deadline)
        self._update()

    def _begin_hangs(self, deadline: Deadline) -> None:
        """Give the phases about hangs their outcome, with any bounded claims that complete it."""
        search, covering = self._search, self._covering
        ready = covering.bounded_passes(search.outcome) if covering else {}
        outcome = covering.added_to(search.outcome, ready) if covering and ready else search.outcome
        # What is found without some phase must not be remembered.
        options = evolve(search.options, cache=None) if self._options.skipped else search.options
        begun = covering.bounded if covering else None
        self._hangs = GoalVerdicts(self._check, outcome, options, deadline, ready, begun)

    def _update(self) -> None:
        search, hangs = self._search, self._hangs
        is_skipped = not self._options.skipped.isdisjoint((Phase.LOOPS, Phase.RECOVERY))
        stop = Stop(StopReason.SKIPPED) if is_skipped else INTERRUPTION
        self._own = search.with_scenarios(search.outcome if hangs is None else hangs.outcome(stop))
        self._result = (self._covering.added_to if self._covering else CheckResult.of)(self._own)

    # --- after a search that a limit has stopped ---

    def may_finish_covering(self) -> bool:
        """Return true if the covering search may still decide an unfinished check."""
        return self._covering is not None and self._covering.can_finish(self._own)

    def finish_covering(self) -> None:
        """Let the covering search go on alone."""
        self._finish("covering", CoveringTurns.finish)

    def may_finish_bounded(self) -> bool:
        """Return true if only the search for bounded liveness has yet to decide such a check."""
        return self._covering is not None and self._covering.can_finish_bounded(self._own)

    def finish_bounded(self) -> None:
        """Let that go on alone."""
        self._finish("liveness", CoveringTurns.finish_bounded)

    def _finish(self, what: str, finish: Callable[[CoveringTurns, Control], None]) -> None:
        assert self._covering is not None
        limits = self._options.limits
        seconds = limits.seconds and allowance_after(self._own, limits).seconds
        control = self._limit_time(f"({what})", seconds).child().part(seconds=seconds)
        with self._monitor.guard_optional(f"{what} search of {self._label}"):
            finish(self._covering, control)
        self._begin_hangs(control.deadline)
        self._update()

    # --- hangs that a limit hides, or may have caused ---

    def has_hang_at_limit(self) -> bool:
        """Return true if a second search may replace a hang by one that relies on no limit."""
        is_whole = self.is_searched() and self._options.search.start is None
        return is_whole and bool(hangs_at_limits(self._search.outcome, self._search.options))

    def seek_real_hangs(self) -> None:
        """Make that search."""
        self._search.seek_real_hangs()
        self._after_search()

    def has_open_goals(self) -> bool:
        """Return true if some goal must still be examined in the design without limits."""
        return self._hangs is not None and self._hangs.has_open_goals

    def prove(self) -> None:
        """Try to prove those goals."""
        self._examine(GoalVerdicts.prove)

    def needs_traps(self) -> bool:
        """Return true if a hang at a limit may be one of the design."""
        return self._hangs is not None and self._hangs.has_hangs_at_limits

    def seek_traps(self) -> None:
        """Try to prove that it is."""
        self._examine(GoalVerdicts.seek_traps)

    def has_given_up(self) -> bool:
        """Return true if the proof of an open goal has given up at a graph that grows too fast."""
        return self._hangs is not None and self._hangs.has_given_up

    def refute_given_up(self) -> None:
        """Look for a loop that violates such a goal."""
        self._examine(GoalVerdicts.refute_given_up)

    def prove_given_up(self) -> None:
        """Try its proof again."""
        self._examine(GoalVerdicts.prove_given_up)

    def has_unbounded_goals(self) -> bool:
        """Return true if a liveness property is neither proved nor refuted."""
        return self._hangs is not None and bool(self._hangs.unbounded_goals)

    def bound(self) -> None:
        """Try to establish its bounded claim."""
        self._examine(GoalVerdicts.bound)

    def seek_loops(self) -> None:
        """Look for endless retries, and give each open goal its verdict unless it needs runs."""
        self._examine(GoalVerdicts.seek_loops)

    def has_untested_goals(self) -> bool:
        """Return true if a liveness property passes once random runs have found no hang."""
        return self._hangs is not None and self._hangs.has_untested_goals

    def test_recovery(self) -> None:
        """Make those runs."""
        self._examine(GoalVerdicts.test_recovery)

    def _examine(self, step: Callable[[GoalVerdicts], None]) -> None:
        assert self._hangs is not None
        try:
            step(self._hangs)
        finally:  # an interruption must not lose what an earlier property has shown
            self._update()

    # --- the phases with a time limit of their own ---

    def has_faults_in_doubt(self) -> bool:
        """Return true if a limit may keep every run from using up a fault's budget."""
        tries = self.is_searched() and self._options.tries_neighbours
        return tries and bool(faults_in_doubt(self._found))

    def count_faults(self) -> None:
        """Add a gap for each such fault."""
        result, variants = self._found, self._variants("(faults)")
        faults = faults_in_doubt(result)
        if not result.stats.covered:
            gaps = stopped_faults(result, faults, variants)
        else:  # the plain search has not finished, and does not know the bounds either
            options = evolve(self._options, vacuity="off", tries_neighbours=False)

            def covered(check: Check, search: SearchOptions) -> CheckResult:
                return self._decide_aside(check, evolve(options, search=search), variants)

            gaps = stopped_faults(evolve(result, check=self._check), faults, variants, covered)
        self._result = evolve(result, stopped_faults=tuple(gaps))

    def has_neighbours(self) -> bool:
        """Return true if the instances that are larger by one must be searched."""
        return self._options.tries_neighbours and has_neighbours(self._found)

    def search_neighbours(self) -> None:
        """Search them."""
        with_notes = self._options.notes_neighbours
        found = neighbours_of(self._found, self._variants("(larger)"), with_notes=with_notes)
        self._result = evolve(self._found, neighbours=found)

    def lacks_triggers(self) -> bool:
        """Return true if another check of the file must trigger some property."""
        return self.is_searched() and lacks_triggers(self._found, self._options)

    def seek_triggers(self) -> None:
        """Search the other checks as they are written, and add a gap for what none triggers."""
        options, variants = self._options, self._variants("(triggers)")
        # The seed of a sampled check must not change the verdict of one that is searched.
        as_written = evolve(options, settings=Settings(), vacuity="off", tries_neighbours=False)
        as_written = evolve(as_written, seed=0).with_search(keep_going=False, until=(), traced=())
        whole = partial(self._decide_aside, options=as_written, variants=variants)
        self._result = with_untriggered(self._found, options, variants, whole)

    def _decide_aside(self, check: Check, options: CheckOptions, variants: Variants) -> CheckResult:
        """Decide another check as a part of the phase that has these searches."""
        return self._decide(check, options, CountsOnly(self._control), deadline=variants.deadline)

    def _variants(self, suffix: str) -> Variants:
        """Return the searches of a phase, which share a new time limit."""
        seconds = self._options.limits.seconds
        control = self._limit_time(suffix, seconds)
        deadline = control.deadline.within(seconds)
        return Variants(self._options.search, deadline, progress=control.forward)
