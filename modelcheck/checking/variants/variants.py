"""`Variants`: searches changed copies of a check, beside the search that the user has asked for."""

from __future__ import annotations

from collections.abc import Callable, Collection
from functools import partial
from typing import Any

from attrs import Factory, evolve, field

from modelcheck.checking.allowance import COMPILING, SEEKING_A_LOOP, Allowance, work_of
from modelcheck.checking.hangs.hang_proofs import seeks_loop, with_hang_proofs
from modelcheck.checking.hangs.limit_marks import with_limit_marks
from modelcheck.checking.hangs.real_hangs import with_real_hangs
from modelcheck.checking.search import search
from modelcheck.core.model.model import Check, Claim, ExpectHolds, Model
from modelcheck.core.model.terms import Truth
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome, violated_in
from modelcheck.core.results.progress import Progress, only_counts
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.search import dispatch
from modelcheck.engines.search.small_searches import MOST_INTERPRETED, interpreted_if_small
from modelcheck.support.callbacks import ignore
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import StopReason
from modelcheck.support.stopping import OutOfTime

_SECONDS_TO_COMPILE = 0.3


def expecting_to_hold(check: Check) -> Check:
    """Return the check with `expect holds` in place of its own expectations and scenarios.

    A scenario may describe the very failure that a change prevents, or need a disabled fault.
    """
    without_scenarios = check.with_model(lambda model: evolve(model, scenarios=()))
    return evolve(without_scenarios, expectations=(ExpectHolds(),))


def narrowed_to(check: Check, names: Collection[str]) -> Check:
    """Return a check that expects the named properties to hold, and ignores deadlock."""

    def narrowed(model: Model) -> Model:
        # The history of operations is a part of the state, and only its properties keep it.
        kept = (prop for prop in model.properties if prop.name in names or isinstance(prop, Claim))
        return evolve(model, properties=tuple(kept), stops=Truth(True))

    return expecting_to_hold(check.with_model(narrowed))


def in_memory(options: SearchOptions) -> SearchOptions:
    """Return the options without what only a long search is worth."""
    return evolve(options, checkpoint=None, cluster=None, disk=False, hunt=None)


@frozen(eq=False)
class Variants:
    """Searches variants of a check. The caller makes the change, and this class decides the rest.

    options      those of each search, so a limit applies to each one separately
    deadline     ends all searches
    allowance    is charged for each search. The caller stops when it `is_exhausted`
    progress     gets the counts, but not the violations, which may not be those of the user's check
    interpreter  makes the interpreter of a model, which is used for `most_interpreted` states
    processor_seconds  a further limit of each search; None for no limit

    The searches raise SpecError if the engine rejects a variant.
    """

    options: SearchOptions = field(factory=SearchOptions, converter=in_memory)
    deadline: Deadline = Factory(Deadline)
    allowance: Allowance = Factory(Allowance)
    progress: Progress = ignore
    interpreter: Callable[[Model], Semantics] = Semantics
    most_interpreted: int = MOST_INTERPRETED
    processor_seconds: float | None = None

    def with_options(self, **changes: Any) -> Variants:
        """Return a copy with other values for some of the `options`, and the same allowance."""
        return evolve(self, options=evolve(self.options, **changes))

    def within(self, states: int, processor_seconds: float | None = None) -> Variants:
        """Return a copy that searches at most so many states, in so much processor time."""
        limits = self.options.limits
        limits = evolve(limits, states=min(states, limits.states or states))
        limited = self.with_options(limits=limits)
        return evolve(limited, processor_seconds=processor_seconds or self.processor_seconds)

    def is_exhausted(self) -> bool:
        """Return true if no further search should begin, for lack of time or allowance."""
        return self.deadline.is_over() or self.allowance.is_spent

    def search(self, check: Check, likely_states: int | None = None) -> Outcome:
        """Search a variant for its verdicts and plain traces.

        likely_states  a generous guess at its size, which only selects the engine; None if unknown
        """
        control = self._next_control()
        run = partial(dispatch.search, check, control=control, interpreter=self.interpreter)
        if likely_states is not None and likely_states <= self.most_interpreted:
            return self._charged(interpreted_if_small(run, self.options, self.most_interpreted))
        return self._charged(run(self.options))

    def search_and_mark(self, check: Check) -> Outcome:
        """Search a variant, and tell the hangs that rely on a `limit` from those that do not."""
        return self.with_hangs(with_limit_marks(self.search(check)))

    def with_hangs(
        self, outcome: Outcome, *, proves: bool = True, too_large: Collection[str] = ()
    ) -> Outcome:
        """Look for the real hangs behind an outcome of `with_limit_marks`.

        proves  also look for traps and loops beyond the limits, which may take seconds
        too_large  as in `with_hang_proofs`
        """
        if not outcome.reached_limits:
            return outcome
        real = with_real_hangs(outcome, self.options, self._next_control())
        if not proves:
            return real
        examined = with_hang_proofs(real, self.options, self._next_deadline(), too_large)
        return self._charged_for_loops(examined)

    def with_loops(self, outcome: Outcome, names: Collection[str]) -> tuple[Outcome, int]:
        """Seek the loops that a limit hides from these properties; also return the work done."""
        if not outcome.reached_limits:
            return outcome, 0
        options = evolve(self.options, loops_of=tuple(names))
        sought = sum(seeks_loop(outcome, result, options) for result in outcome.results)
        if sought:
            outcome = with_hang_proofs(outcome, options, self._next_deadline())
        return outcome, sought * SEEKING_A_LOOP

    def search_fully(self, check: Check) -> Outcome:
        """Search a variant as a check is searched: with its scenarios, and for real hangs."""
        outcome = search(check, self.options, self._next_control())
        return self._charged_for_loops(self._charged(outcome))

    def find_violation(self, check: Check) -> Outcome:
        """Search a variant of unknown size, for a caller to whom any violated property suffices."""
        variants = self.with_options(keep_going=False)
        # The attempt is often wasted, so it is short. A single state can take the interpreter long.
        brief = variants.within(self.most_interpreted // 2, _SECONDS_TO_COMPILE)
        outcome = brief.with_options(engine="reference").search(check)
        has_violation = any(prop.name in violated_in(outcome) for prop in check.model.properties)
        is_repeatable = StopReason.SECONDS not in outcome.stop_reasons
        if (has_violation and is_repeatable) or not outcome.stop_reasons or self.deadline.is_over():
            return outcome
        return variants.search(check)

    def attempt(self, build_and_search: Callable[[], Outcome | None]) -> Outcome | None:
        """Return None if a variant is rejected or lacks time or memory, and charge for that too."""
        try:
            return build_and_search()
        except SpecError, OutOfTime, MemoryError:  # a number may keep growing with more faults
            self.allowance.spend(COMPILING)
            return None

    def _next_control(self) -> Control:
        return Control(self._next_deadline(), self.progress, view=only_counts)

    def _next_deadline(self) -> Deadline:
        return self.deadline.within_processor_time(self.processor_seconds)

    def _charged_for_loops(self, outcome: Outcome) -> Outcome:
        """Spend the work of the searches for a loop, whether or not they have found one."""
        if not outcome.reached_limits:
            return outcome
        for result in outcome.results:
            if result.endless_loop is not None or seeks_loop(outcome, result, self.options):
                self.allowance.spend(SEEKING_A_LOOP)
        return outcome

    def _charged(self, outcome: Outcome) -> Outcome:
        """Spend the work of a search. One that did not finish costs its whole limit on states."""
        until = self.options.until
        is_finished = outcome.complete or (bool(until) and violated_in(outcome).issuperset(until))
        unfinished = 0 if is_finished else (self.options.limits.states or 0) + COMPILING
        self.allowance.spend(max(work_of(outcome), unfinished))
        if self.allowance.left < unfinished:  # the next search would probably be as long
            self.allowance.spend(self.allowance.left)
        return outcome
