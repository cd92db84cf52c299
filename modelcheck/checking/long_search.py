"""Tries kept messages once a search is long, or after a limit has stopped it.

Both the start of the attempt and its allowance are amounts of work. So without a time limit, and
with enough memory, a report is the same on every machine, apart from times and unfinished counts.
"""

from __future__ import annotations

import logging
from functools import cached_property, partial

from attrs import evolve

from modelcheck.checking.kept_messages import (
    Search,
    may_exclude_errors,
    search_with_kept_messages,
    whole_verdict,
)
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.too_large import allowance_after, has_memory_to_compile, is_too_large
from modelcheck.checking.variants.variants import Variants
from modelcheck.checking.work import WorkBudget, WorkMeter
from modelcheck.core.model.model import Check, ExpectCount, has_only_scenarios
from modelcheck.core.results.check_result import CheckResult, KeptMessages
from modelcheck.core.results.conclude import broken_off
from modelcheck.core.results.control import Control
from modelcheck.core.results.expectations import expected_failures, is_listed
from modelcheck.core.results.outcome import Outcome, whole_graph_properties
from modelcheck.core.results.progress import NOTHING, Decided, Snapshot
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.limits import INTERRUPTION, Limits, Stop, StopReason
from modelcheck.support.stopping import OutOfTime, stopping_when

WORK_BEFORE_ATTEMPT = 2_000_000_000
"""In word steps (`work.py`), about 20 processor seconds. A shorter search has its own counts."""

WORK_OF_ATTEMPT = 1_000_000_000
"""In word steps, for all variants together.

If an inferred bound grows, the search of a variant starts again, and so do its counts. Each start
may use what is left, but only the last is charged: the others are known only from progress reports,
which depend on the speed of the machine.
"""


class KeptMessagesAttempt:
    """The search with kept messages for one check.

    Call `make` while the check's own search waits at a level that `is_due`. When that search has
    ended, call `finish` if `needs_finish` says so, and then `added_to`.

    control  that of the check's own search
    result   None unless a search with kept messages was made
    """

    def __init__(self, check: Check, options: CheckOptions, control: Control) -> None:
        self.result: KeptMessages | None = None
        self._check = check
        self._options = options.search
        self._needs_whole_search = _needs_whole_search(check, options)
        self._meter = WorkMeter(check.model, options.search)
        self._control = control
        self._deadline = control.deadline.within(options.limits.seconds)
        self._has_begun = False
        self._is_nested = True  # until `finish` searches after the check's own search
        self._is_out_of_work = False
        self._has_sampled_violation = False

    # --- during the check's own search ---

    def is_due(self, so_far: Snapshot) -> bool:
        """Return true if the search is long, and has found no violation."""
        is_open = not (so_far.violated or self._has_sampled_violation)
        return is_open and self._is_due(self._meter.so_far(so_far))

    def make(self, so_far: Snapshot) -> None:
        """Make the attempt, beside a search that has got so far."""
        self._attempt(self._control, so_far.bytes)

    def with_findings(self, so_far: Snapshot) -> Snapshot:
        """Add to a progress report what is known to hold."""
        self._has_sampled_violation |= bool(so_far.sampled)  # the engine does not know those
        return evolve(so_far, decided=self._decided(so_far))

    def has_decided_all_but_goals(self) -> bool:
        """Return true if the check's own search may end once it has reached its goals."""
        excludes_errors = self.result is not None and self.result.excludes_errors
        return excludes_errors and not whole_graph_properties(self._check.model)

    def _decided(self, so_far: Snapshot) -> Decided | None:
        result = self.result
        if result is None or not (result.holding or result.excludes_errors):
            return None
        if not result.excludes_errors:
            return Decided(result.holding)
        only_open = (*whole_graph_properties(self._check.model), *so_far.goals)
        listed = tuple(name for name in only_open if is_listed(self._check, name))
        return Decided(result.holding, only_open, listed)

    def _is_due(self, work: int) -> bool:
        return not self._has_begun and work >= WORK_BEFORE_ATTEMPT and has_memory_to_compile()

    @cached_property
    def _could_give_verdict(self) -> bool:
        model = self._check.model
        if self._needs_whole_search or whole_graph_properties(model):
            return False
        return may_exclude_errors(model)

    # --- after it ---

    def needs_finish(self, outcome: Outcome) -> bool:
        """Return true if `finish` has a search to make."""
        if is_too_large(outcome):
            return not self._has_final_result and has_memory_to_compile()
        return outcome.verdict == "holds" and self._was_missed(outcome) and self._could_give_verdict

    def _was_missed(self, outcome: Outcome) -> bool:
        """Return true if the attempt became due without a level at which to make it.

        The search has then ended with that level, or its outcome came from the cache.
        """
        return self._is_due(self._meter.of(outcome))

    def limits_after(self, outcome: Outcome) -> Limits | None:
        """Return the limits of a search after one that the user has limited; else None."""
        limits = self._options.limits
        by_states = Stop(StopReason.STATES, limits.states) in outcome.limits
        is_limited = by_states or (limits.seconds is not None and is_too_large(outcome))
        return allowance_after(outcome, limits) if is_limited else None

    def finish(self, outcome: Outcome, control: Control) -> None:
        """Make the attempt that was missed, and the one that a limit of the user allows."""
        self._is_nested = False
        limits = self.limits_after(outcome)
        # After a full memory, an attempt that had to share it gets all of it.
        if self._was_missed(outcome) or (limits is None and not self._is_out_of_work):
            self._attempt(control, 0)
        if limits is not None and not self._has_final_result:
            options = evolve(self._options, limits=limits)
            self._search(outcome, options, partial(_find_violation, control))

    def added_to(self, outcome: Outcome) -> CheckResult:
        """Return the result of the check, given the outcome of its own search."""
        if self.result is not None:
            whole = whole_verdict(outcome, self.result, is_nested=self._is_nested)
            if whole is not None:
                return whole
        result = CheckResult.of(outcome)
        is_unfinished = result.was_interrupted or is_too_large(outcome)
        return evolve(result, kept_messages=self.result) if is_unfinished else result

    @property
    def _has_final_result(self) -> bool:
        return self.result is not None and not self.result.outcome.limits

    # --- the attempt ---

    def _attempt(self, control: Control, bytes_in_use: int) -> None:
        self._has_begun = True
        limits = evolve(self._options.limits, seconds=self._deadline.remaining())
        if limits.memory is not None:  # both searches together must stay within it
            limits = evolve(limits, memory=max(1, limits.memory - bytes_in_use))
        options = evolve(self._options, limits=limits)
        labelled = control.child(partial(evolve, checking="with messages that stay"))
        budget = WorkBudget(self._meter, WORK_OF_ATTEMPT, labelled.deadline, labelled.forward)
        first = broken_off(self._check, NOTHING)
        try:
            with stopping_when(control.deadline.is_over):
                # A time limit is followed by an attempt anyway, so only a pass is worth part of it.
                if self._options.limits.seconds is not None and not self._could_give_verdict:
                    return
                self._search(first, options, partial(_within_budget, budget))
        except OutOfTime, MemoryError:
            return
        except Exception as error:  # it must not end the search, or change the exit code
            message = f"a bug in modelcheck has ended the search with kept messages: {error!r}"
            logging.getLogger("modelcheck").warning(message)
            return
        self._is_out_of_work = budget.is_spent

    def _search(self, first: Outcome, options: SearchOptions, search: Search) -> None:
        """Search with kept messages. An earlier result stays if this has none or is interrupted."""
        kept = search_with_kept_messages(
            first, self._check, options, search, with_errors=not self._needs_whole_search
        )
        if kept is not None and INTERRUPTION not in kept.outcome.limits:
            self.result = kept


def _find_violation(control: Control, variant: Check, options: SearchOptions) -> Outcome:
    return Variants(options, control.deadline, progress=control.forward).find_violation(variant)


def _within_budget(budget: WorkBudget, variant: Check, options: SearchOptions) -> Outcome:
    """Search a variant. If that takes more than the work that is left, nothing is decided."""
    outcome = _find_violation(budget.control, variant, options)
    budget.charge(outcome)
    if budget.is_spent:
        counts = evolve(NOTHING, distinct=outcome.stats.distinct)
        return broken_off(outcome.check, counts, Stop(StopReason.STATES, counts.distinct))
    return outcome


def _needs_whole_search(check: Check, options: CheckOptions) -> bool:
    """Return true if the check or an option asks for what only the whole search can tell."""
    expectations = check.expectations
    return bool(
        expected_failures(expectations)
        or has_only_scenarios(expectations)
        or any(isinstance(expectation, ExpectCount) for expectation in expectations)
        or options.search.keep_going
        or options.limits.depth is not None
        or options.vacuity == "error"
        or options.grow is not None
    )
