"""Gives the covering search its turns beside a check's own search.

The search for bounded liveness takes its turns here too. With both, a check of liveness can pass.

Turns are measured in work, and change only between levels. So the speed of a machine does not
decide which search gives the verdict. A time limit, the memory and a failure in the random runs
can, and after about a minute the number of threads.
"""

from __future__ import annotations

import logging
import time
from collections.abc import Callable, Generator, Mapping
from functools import cached_property
from math import inf
from typing import TYPE_CHECKING

from attrs import evolve

from modelcheck.checking.covering_results import Findings, expects_count, is_open, joined
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.too_large import has_memory_to_compile, is_left_open_by_limit
from modelcheck.core.model.model import Check, Liveness, has_only_scenarios
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.conclude import all_undecided
from modelcheck.core.results.control import ANY_VIOLATION, Control
from modelcheck.core.results.disagreement import EnginesDisagree
from modelcheck.core.results.expectations import (
    expected_failures,
    expects_length,
    is_expected,
    is_listed,
    matters,
    should_hold,
)
from modelcheck.core.results.outcome import (
    VIOLATED,
    Outcome,
    PropertyResult,
    Verdict,
    whole_graph_properties,
)
from modelcheck.core.results.phase import Phase
from modelcheck.core.results.progress import NOTHING, Decided, Exercised, Snapshot
from modelcheck.engines.native.budget import Budget, OutOfMemory
from modelcheck.engines.native.layout import Unsupported
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import StopReason
from modelcheck.support.stopping import OutOfTime, stopping_when

if TYPE_CHECKING:
    from modelcheck.checking.hangs.bounded.verdicts import BoundedTurns
    from modelcheck.engines.search.covering.rounds import CoveringSearch

WORK_ALONE = 60_000_000
"""In word steps (`word_steps.py`), about a second. A shorter search keeps its own counts."""

_WORK_AT_EQUAL_SHARES = 6_000_000_000
"""After about a minute, the one thread of the covering search gets no more than each of several."""

_SHARE_WITHOUT_A_PASS = 1 / 4
_SHARE_PER_GROWTH = 5
_LARGEST_SHARE = 8

_log = logging.getLogger("modelcheck")


class CoveringTurns:
    """The covering search of one check, if it has a set of messages. Call `close` in any case.

    has_failed  returns true once random runs have made the check fail
    bounded     the search for bounded liveness, once it has begun
    """

    def __init__(self, check: Check, options: CheckOptions, has_failed: Callable[[], bool]) -> None:
        self._check = check
        self._has_failed = has_failed
        self._options = options.search
        self._needs_all_states = _needs_all_states(check, options)
        # Whether these are vacuous counts even if the check does not list them.
        self._unlisted = whole_graph_properties(check.model) if options.vacuity == "error" else ()
        self._goals = [] if Phase.BOUNDED in options.skipped else _bounded_goals(check)
        self.bounded: BoundedTurns | None = None
        self._search: CoveringSearch | None = None
        self._slices: Generator[None] | None = None
        self._is_over = False
        self._plain = NOTHING
        self._allowed = 0.0
        self._seconds = 0.0

    # --- beside the check's own search ---

    def must_wait(self, so_far: Snapshot) -> bool:
        """Note a level of the check's own search; return true if that must wait, or may end."""
        growth = so_far.frontier / max(1, self._plain.frontier)
        self._plain = so_far
        work = so_far.work
        if work < WORK_ALONE or self._needs_all_states or not self._has_messages:
            return False
        self._allowed = self._share(growth) * (
            min(work, _WORK_AT_EQUAL_SHARES)
            + max(0, work - _WORK_AT_EQUAL_SHARES) / max(1, self._options.threads / 2)
        )
        return self.is_due() or self.is_bounded_due() or self.has_decided()

    def _share(self, growth: float) -> float:
        if growth < 1:  # the levels have begun to shrink, so the end is in sight
            return 0
        if not self._may_pass():
            return _SHARE_WITHOUT_A_PASS
        # The faster its levels grow, the more of its work a search has before it.
        return min(growth**_SHARE_PER_GROWTH, _LARGEST_SHARE)

    def _may_pass(self) -> bool:
        """Return false if the two searches will leave some liveness property open, or the rest."""
        wanted = set(filter(self._matters, whole_graph_properties(self._check.model)))
        given_up = {*(self.bounded.results if self.bounded else ())} - {*self._bounded()}
        is_safety_open = self._is_over and (self._search is None or self._search.outcome is None)
        return not wanted or (wanted <= {*self._goals} - given_up and not is_safety_open)

    def is_due(self) -> bool:
        """Return true if the covering search has had less than its share, and may still help."""
        own, other = self._works()
        return not self._is_over and self._is_wanted(own, other, shares=self._has_open_goals())

    def is_bounded_due(self) -> bool:
        """Return the same of the search for bounded liveness."""
        other, own = self._works()
        return self._has_open_goals() and self._is_wanted(own, other, shares=not self._is_over)

    def _works(self) -> tuple[int, int]:
        """Return the work so far of the covering search, and of that for bounded liveness."""
        bounded = self.bounded.work if self.bounded else 0
        return (self._search.work if self._search else 0), bounded

    def _has_open_goals(self) -> bool:
        return bool(self._goals) and not (self.bounded and self.bounded.is_over)

    def _is_wanted(self, own: int, other: int, *, shares: bool) -> bool:
        has_failed = self._plain.violated or self._has_failed()
        left = self._allowed / 2 if shares else self._allowed - other
        return own < left and not (has_failed or self.has_decided())

    def take_bounded_turn(self, control: Control) -> None:
        """Like `take_turn`, for the search for bounded liveness."""
        from modelcheck.checking.hangs.bounded.verdicts import BoundedTurns

        if self.bounded is None and not has_memory_to_compile():
            self._goals = []
            return
        bounded = self.bounded = self.bounded or BoundedTurns(
            self._check, self._goals, self._options
        )
        began = time.monotonic() - self._seconds

        def so_far() -> Snapshot:
            seconds = time.monotonic() - began
            return evolve(NOTHING, distinct=bounded.nodes, seconds=seconds, checking="messages")

        def goes_on() -> bool:
            control.report(so_far)
            return self.is_bounded_due() and not control.deadline.has_expired

        try:
            bounded.take_turn(control.deadline, goes_on)
        finally:
            self._seconds = time.monotonic() - began

    def take_turn(self, control: Control) -> None:
        """Search until that share is used up, or the check is decided."""
        if self._search is None and not has_memory_to_compile():
            self._is_over = True
            return
        began = time.monotonic() - self._seconds
        search, slices = self._started()

        def so_far() -> Snapshot:
            seconds = time.monotonic() - began
            return evolve(NOTHING, distinct=search.cores, seconds=seconds, checking="messages")

        try:
            with stopping_when(control.deadline.is_over), Budget(control.deadline).applied():
                for _ in slices:
                    control.report(so_far)
                    if not self.is_due() or control.deadline.has_expired:
                        return
        except OutOfTime, OutOfMemory, MemoryError, SpecError, Unsupported:
            pass  # the check's own search goes on, or says why it cannot
        except EnginesDisagree:
            raise
        except Exception as error:  # a long search is worth more than this one
            _log.warning(f"a bug in modelcheck has ended the covering search: {error!r}")
        finally:
            self._seconds = time.monotonic() - began
        self._is_over = True

    def _started(self) -> tuple[CoveringSearch, Generator[None]]:
        """Return the covering search, which need not look for what the other one has found."""
        from modelcheck.engines.search.covering.events import facts_in
        from modelcheck.engines.search.covering.rounds import CoveringSearch

        exercised = self._plain.exercised or Exercised(self._check.model, (), ())
        if self._search is None or self._slices is None:
            self._search = CoveringSearch(self._check, self._options, exercised)
            self._slices = self._search.slices()
        self._search.real |= {*facts_in(exercised), *self._found_by_plain()}
        return self._search, self._slices

    def _found_by_plain(self) -> set[str]:
        if self._plain.exercised is None:
            return set()
        results = all_undecided(self._check.model, None)
        goals = {result.name for result in results if result.kind == "reachable"}
        return {*self._plain.seen, *goals.difference(self._plain.goals)}

    def has_decided(self) -> bool:
        """Return true if the check's own search has nothing left to find."""
        check, options, results = self._check, self._options, self._results() | self._bounded()
        if not results or self._needs_all_states:
            return False
        failed = (r for r in results.values() if r.verdict in VIOLATED and r.kind != "reachable")
        has_failed = any(should_hold(check, result.name) for result in failed)
        stops_at_failure = options.stop_at_failure and not check.model.reports_all_violations
        if has_failed and (ANY_VIOLATION in options.until if options.until else stops_at_failure):
            return True
        # Only the check's own search can tell the length of a shortest trace.
        known = (r for r in results.values() if r.shortest or not expects_length(check, r.name))
        settled = {*self._found_by_plain(), *(result.name for result in known)}
        names = (r.name for r in all_undecided(check.model, None) if self._matters(r.name))
        if settled.issuperset(names):
            return True
        # The phases about hangs follow only a whole pass, and may still find the wanted violation.
        settled -= {name for name, r in self._bounded().items() if r.verdict is Verdict.HOLDS}
        return bool(options.until) and settled.issuperset(options.until)

    def with_findings(self, so_far: Snapshot) -> Snapshot:
        """Add to a progress report of the check's own search what is known to hold."""
        if self._search is None or (outcome := self._search.outcome) is None:
            return so_far
        own = outcome.results[: len(self._check.model.properties)]
        holding = tuple(r.name for r in own if r.verdict is Verdict.HOLDS and r.kind != "reachable")
        # Leaving a property out is no advice while it may pass, or if it is meant to fail.
        is_early = self._has_open_goals() or bool(expected_failures(self._check.expectations))
        if outcome["deadlock"].verdict is not Verdict.HOLDS or is_early:
            return evolve(so_far, decided=Decided(holding) if holding else None)
        goals = (name for name in so_far.goals if outcome[name].verdict is Verdict.UNDECIDED)
        only_open = (*whole_graph_properties(self._check.model), *goals)
        listed = tuple(name for name in only_open if is_listed(self._check, name))
        return evolve(so_far, decided=Decided(holding, only_open, listed))

    # --- after it ---

    def can_finish(self, outcome: Outcome) -> bool:
        """Return true if a limit has stopped the check's own search, and this one may go on."""
        has_had_time = StopReason.SECONDS in outcome.stop_reasons and self._search is not None
        is_left_open = is_left_open_by_limit(self.added_to(outcome))
        return is_left_open and not (self._is_over or has_had_time) and self._has_messages

    def finish(self, control: Control) -> None:
        """Search alone, within the check's limits."""
        self._allowed = inf
        self.take_turn(control)

    def can_finish_bounded(self, outcome: Outcome) -> bool:
        """Like `can_finish`, if the search for bounded liveness can give the missing pass."""
        has_had_time = StopReason.SECONDS in outcome.stop_reasons and self.bounded is not None
        is_covered = self._search is not None and self._search.outcome is not None
        if has_had_time or not (is_covered and self._has_open_goals() and self._may_pass()):
            return False
        return is_left_open_by_limit(self.added_to(outcome))

    def finish_bounded(self, control: Control) -> None:
        """Like `finish`, for that search."""
        self._allowed = inf
        self.take_bounded_turn(control)

    def bounded_passes(self, outcome: Outcome) -> dict[str, PropertyResult]:
        """Return the goals without a hang, if they are all that an unfinished search still lacks.

        They count only after the phases about hangs, which begin with `added_to(outcome, these)`.
        """
        claims = {
            name: result
            for name, result in self._bounded().items()
            if result.verdict is Verdict.HOLDS and not outcome[name].is_refuted
        }
        is_needed = claims and not outcome.complete
        return claims if is_needed and self.added_to(outcome, claims).complete else {}

    def added_to(self, outcome: Outcome, claims: Mapping[str, PropertyResult] = {}) -> CheckResult:
        """Return the result of the check, given the outcome of its own search."""
        if outcome.complete or not (self._search or self.bounded):
            return CheckResult.of(outcome)
        search = self._search
        findings = Findings(
            self._results(),
            search.outcome if search else None,
            search.refusals if search else (),
            {name: r for name, r in self._bounded().items() if r.is_refuted} | {**claims},
            self.bounded.reasons if self.bounded else {},
        )
        return joined(self._check, outcome, findings, self._matters)

    def _matters(self, name: str) -> bool:
        return name in self._unlisted or matters(self._check, name)

    def close(self) -> None:
        """Release the states and the optimiser."""
        if self.bounded is not None:
            self.bounded.close()
        if self._slices is not None:
            from modelcheck.engines.native.tier_up import stop_optimising

            self._slices.close()
            stop_optimising()

    def _results(self) -> dict[str, PropertyResult]:
        """Return what the covering search has decided."""
        if self._search is None:
            return {}
        results = self._search.outcome.results if self._search.outcome is not None else ()
        return {r.name: r for r in results if not is_open(r)} | self._search.found

    def _bounded(self) -> dict[str, PropertyResult]:
        """Return the violations and the bounded claims that the search for them has found."""
        results = self.bounded.results.items() if self.bounded else ()
        return {name: found for name, found in results if isinstance(found, PropertyResult)}

    @cached_property
    def _has_messages(self) -> bool:
        from modelcheck.core.analysis.covering.variant import sets_of_messages

        return bool(sets_of_messages(self._check.model))


def may_be_covered(check: Check, options: CheckOptions) -> bool:
    """Return false for a check or options for which the covering search is of no use."""
    search = options.search
    is_usual = search.engine == "native" and search.start is None and search.limits.depth is None
    # A pipeline is searched by stages.
    is_searched = not (has_only_scenarios(check.expectations) or check.model.pipeline.stages)
    return is_usual and is_searched and not options.needs_real_states


def _bounded_goals(check: Check) -> list[str]:
    """Return the liveness properties of which any violation would settle the expectation."""
    names = (p.name for p in check.model.properties if isinstance(p, Liveness))
    wanted = (name for name in names if matters(check, name))
    return [name for name in wanted if should_hold(check, name) or is_expected(check, name, None)]


def _needs_all_states(check: Check, options: CheckOptions) -> bool:
    """Return true if the check or an option asks for what only the check's own search can tell."""
    return expects_count(check) or options.search.keep_going or options.grow is not None
