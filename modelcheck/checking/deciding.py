"""What one check has found so far, with the condition and the work of each row of `PHASES`."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack

from attrs import evolve

from modelcheck.checking.hangs.hang_proofs import HangProofs
from modelcheck.checking.hangs.real_hangs import hangs_at_limits
from modelcheck.checking.long_search import KeptMessagesAttempt
from modelcheck.checking.monitor import CountsOnly, PhaseProgress, SearchMonitor
from modelcheck.checking.neighbours import has_neighbours, neighbours_of
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.resumable import Resumable
from modelcheck.checking.search import Search
from modelcheck.checking.sibling_sizes import note_sizes, with_sizes_of_siblings
from modelcheck.checking.stopped_faults import faults_in_doubt, stopped_faults
from modelcheck.checking.triggers import lacks_triggers, note_triggers, with_untriggered
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.model import Check, sampling_of
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.caveats import Gap
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.control import Control, unchanged
from modelcheck.core.results.expectations import expecting_only
from modelcheck.core.results.outcome import Verdict
from modelcheck.core.results.phase import Phase, PhaseDone
from modelcheck.core.results.reasons import UndecidedReason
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
        self._attempt: KeptMessagesAttempt | None = None
        self._hangs: HangProofs | None = None
        self._result: CheckResult | None = None
        self._done: dict[Phase, PhaseDone] = {}
        self._skipped: dict[Phase, Gap] = {}
        self._is_broken_off = False

    # --- for the loop ---

    def start(self) -> None:
        """Begin the time limit that the search shares with the phases about its hangs."""
        options = self._options
        control = self._limit_time("", options.limits.seconds)
        if not (self._sampling or options.needs_real_states or options.search.start):
            self._attempt = KeptMessagesAttempt(self._check, options, control)
        if not self._sampling:
            view = self._attempt.with_findings if self._attempt else unchanged
            self._search = Search(self._check, options.search, control, view)

    def take_turn(self, phase: Phase, run: Callable[[Deciding], None], *, may_hold: bool) -> None:
        """Run a phase, and note its time and what it has decided."""
        if self._is_broken_off:
            return
        before, began = set(_findings(self._result)), time.monotonic()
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
        new = [finding for finding in _findings(self._result) if finding not in before]
        assert may_hold or not any(what == "holds" for _, what in new), f"{phase} cannot prove"
        earlier = self._done.get(phase, PhaseDone(phase, 0.0))
        self._done[phase] = PhaseDone(
            phase,
            earlier.seconds + time.monotonic() - began,
            (*earlier.decided, *(f"{subject} {what}" for subject, what in new)),
        )

    def skip(self, phase: Phase) -> None:
        """Note that a phase was due, but is switched off."""
        self._skipped[phase] = Gap(None, f"the phase `{phase}`, which `--skip` names")
        if phase is Phase.REAL_HANGS:
            self._after_search()

    def final_result(self) -> CheckResult:
        """Return the result, once all phases have had their turn."""
        result = self._found
        if not self._sampling:
            note_sizes(self._check, result)
            note_triggers(result, self._options)
        phases = tuple(self._with_hunt(result))
        result = evolve(result, phases=phases, skipped=tuple(self._skipped.values()))
        if self._sampling:
            return result
        return CheckResult.of(expecting_only(result, self._options.search.until))

    def close(self) -> None:
        """End a search that still waits, and the progress line."""
        with self._time_limit:
            if self._resumable is not None:
                self._resumable.close()

    def _limit_time(self, suffix: str, seconds: float | None) -> Control:
        """End the current time limit, and begin another."""
        self._time_limit.close()
        limited = self._progress.limited(f"{self._label} {suffix}".rstrip(), seconds)
        self._control = self._time_limit.enter_context(limited)
        return self._control

    def _with_hunt(self, result: CheckResult) -> Iterator[PhaseDone]:
        """Yield what each phase has done. The random runs have had a thread, and not a turn."""
        hunt = None if self._sampling else self._search.hunt
        found = tuple(f"{r.name} fails" for r in result.results if hunt and r.origin)
        for done in self._done.values():
            if done.phase is not Phase.RANDOM_RUNS:
                yield done._replace(decided=tuple(d for d in done.decided if d not in found))
            elif hunt is not None and hunt.has_begun:
                yield PhaseDone(done.phase, hunt.seconds, found)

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

    def begin_search(self) -> None:
        """Search until kept messages are due, or to the end."""
        self._resumable = Resumable(self._search.explore)
        attempt = self._attempt
        self._resumable.advance(lambda so_far: attempt is not None and attempt.is_due(so_far))
        if not self._resumable.is_waiting:
            self._after_search(is_last=False)

    def is_waiting(self) -> bool:
        """Return true if the search has returned at a level."""
        return self._resumable is not None and self._resumable.is_waiting

    def keep_messages(self) -> None:
        """Search the variant in which messages stay."""
        assert self._attempt is not None and self._resumable is not None
        self._attempt.make(self._resumable.so_far)

    def finish_search(self) -> None:
        """Let the search go on."""
        attempt, search = self._attempt, self._resumable
        assert attempt is not None and search is not None
        if not attempt.has_decided_all_but_goals():
            search.advance()
        elif search.so_far.goals:
            search.advance(lambda so_far: not so_far.goals)
        if search.is_waiting:
            search.end(UndecidedReason.DECIDED_WITH_KEPT_MESSAGES)
        self._after_search(is_last=False)

    def _after_search(self, *, is_last: bool = True) -> None:
        """Take over the outcome of the check's search, or of the second one for real hangs."""
        search = self._search
        # A second search finds the same trace on every machine, so the hangs of the runs wait.
        if is_last or not self.has_hang_at_limit():
            search.keep_found_hangs()
        if search.options.start is None:
            # What is found without some phase must not be remembered.
            options = (
                evolve(search.options, cache=None) if self._options.skipped else search.options
            )
            self._hangs = HangProofs(search.outcome, options, search.control.deadline)
        self._update()

    def _update(self) -> None:
        search, hangs = self._search, self._hangs
        stop = Stop(StopReason.SKIPPED) if Phase.LOOPS in self._options.skipped else INTERRUPTION
        self._own = search.with_scenarios(search.outcome if hangs is None else hangs.outcome(stop))
        self._result = (self._attempt.added_to if self._attempt else CheckResult.of)(self._own)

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
        self._examine(HangProofs.prove)

    def needs_traps(self) -> bool:
        """Return true if a hang at a limit may be one of the design."""
        return self._hangs is not None and self._hangs.has_hangs_at_limits

    def seek_traps(self) -> None:
        """Try to prove that it is."""
        self._examine(HangProofs.seek_traps)

    def has_given_up(self) -> bool:
        """Return true if the hasty proof of an open goal has met a graph that grows too fast."""
        return self._hangs is not None and self._hangs.has_given_up

    def refute_given_up(self) -> None:
        """Look for a loop that violates such a goal."""
        self._examine(HangProofs.refute_given_up)

    def prove_given_up(self) -> None:
        """Try its proof again."""
        self._examine(HangProofs.prove_given_up)

    def seek_loops(self) -> None:
        """Look for endless retries, and give each open goal its verdict."""
        self._examine(HangProofs.seek_loops)

    def _examine(self, step: Callable[[HangProofs], None]) -> None:
        assert self._hangs is not None
        try:
            step(self._hangs)
        finally:  # an interruption must not lose what an earlier property has shown
            self._update()

    # --- the phases with a time limit of their own ---

    def needs_kept_messages(self) -> bool:
        """Return true if kept messages may still decide an unfinished search."""
        return self._attempt is not None and self._attempt.needs_finish(self._own)

    def finish_kept_messages(self) -> None:
        """Search the variant in which messages stay, after the check's own search."""
        attempt = self._attempt
        assert attempt is not None
        seconds = (attempt.limits_after(self._own) or self._options.limits).seconds
        control = self._limit_time("(messages stay)", seconds)
        with self._monitor.guard_optional(f"kept messages of {self._label}"):
            attempt.finish(self._own, control)
        self._result = attempt.added_to(self._own)

    def has_faults_in_doubt(self) -> bool:
        """Return true if a limit may keep every run from using up a fault's budget."""
        tries = self.is_searched() and self._options.tries_neighbours
        return tries and bool(faults_in_doubt(self._found))

    def count_faults(self) -> None:
        """Add a gap for each such fault."""
        result = self._found
        gaps = stopped_faults(result, faults_in_doubt(result), self._variants("(faults)"))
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

        def whole(other: Check) -> CheckResult:
            monitor = CountsOnly(self._control)
            return self._decide(other, as_written, monitor, deadline=variants.deadline)

        self._result = with_untriggered(self._found, options, variants, whole)

    def _variants(self, suffix: str) -> Variants:
        """Return the searches of a phase, which share a new time limit."""
        seconds = self._options.limits.seconds
        control = self._limit_time(suffix, seconds)
        deadline = control.deadline.within(seconds)
        return Variants(self._options.search, deadline, progress=control.forward)


def _findings(result: CheckResult | None) -> Iterator[tuple[str, str]]:
    """Yield the subject and the predicate of each statement that a result makes."""
    if result is None:
        return
    own = {prop.name for prop in result.check.model.properties}
    for found in result.results:
        if found.is_refuted:
            yield found.name, "fails"
        elif found.verdict is Verdict.HOLDS and found.name in own:
            yield found.name, "holds"
    if result.stopped_faults:
        yield "a fault", "is stopped by a limit"
    yield from ((str(n.change), "fails") for n in result.neighbours if n.violation is not None)
    if result.untriggered:
        yield "a property", "is never triggered"
