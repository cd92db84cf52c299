"""The entry points of the work on a liveness property beyond the limits.

Every check that reaches a limit asks `is_open`, so the rest is imported only when it is needed.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from modelcheck.checking.hangs.loops.found import FoundLoop
from modelcheck.checking.hangs.refined_goals import has_verdict_on_goals
from modelcheck.checking.hangs.shared_budget import SharedBudget
from modelcheck.core.analysis.fingerprint import Content
from modelcheck.core.analysis.goals import liveness_of, with_only_goals_of
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import AlwaysPossible, Check, Model
from modelcheck.core.results.beyond_limits import faults_at_limit, finite_faults_at_limit
from modelcheck.core.results.endless_loop import EndlessLoop
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.core.results.trace import Trace
from modelcheck.core.results.without_limits import OUT_OF_WORK, WithoutLimits
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.cache import code_digest, load, store
from modelcheck.support.deadline import Deadline
from modelcheck.support.source import Source, Span

if TYPE_CHECKING:
    from modelcheck.checking.hangs.loops.search import Examination


def is_open(outcome: Outcome, result: PropertyResult) -> bool:
    """Return true if the goals of a property may have another verdict without the limits."""
    if not (outcome.complete and outcome.reached_limits) or result.is_refuted:
        return False
    if outcome.has_runtime_error:
        return False  # without its bounds, the design would take a step that has an error
    return has_verdict_on_goals(outcome.check.model, result)


def may_loop(outcome: Outcome, result: PropertyResult) -> bool:
    """Return true if the search has seen a sign that a limit hides a loop from such a property."""
    if not is_open(outcome, result):
        return False
    prop = outcome.check.model.property(result.name)
    liveness = liveness_of(prop)
    assert liveness is not None
    # The goal of `eventually always` may be true just where the limit ends the loop. That of
    # `always possible` is due in every state.
    must_stay = isinstance(prop, AlwaysPossible) or any(
        line.kind == "eventually always" for line in liveness.obligations
    )
    is_vacuous = result.reason is UndecidedReason.UNMET_ASSUMPTION
    is_pending = result.at_limit is not None or result.is_pending_at_limit
    return is_pending or must_stay or is_vacuous or bool(faults_at_limit(outcome))


class BeyondLimits:
    """The work on one open property: first `prove`, and if that fails, `find_loop`.

    If a proof `has_given_up` early, `find_proved_loop` may spare the full attempt.

    Each costs a fixed budget of work in the interpreter, which is larger if the property does not
    hold within the limits. The deadline ends either as the budget would.

    folder    that of the verdict cache, which remembers the work unless it has found a loop
    is_brief  true for a variant of a check, of which mainly a violation matters
    is_searched  false if the result is not that of a plain search, so no sign of a loop is known
    """

    def __init__(
        self,
        outcome: Outcome,
        result: PropertyResult,
        folder: Path | None,
        deadline: Deadline,
        *,
        is_brief: bool = False,
        is_searched: bool = True,
    ) -> None:
        self._is_brief = is_brief
        self._check = outcome.check
        self._name = result.name
        self._has_run = result.at_limit is not None
        self._holds = result.verdict is Verdict.HOLDS and not finite_faults_at_limit(outcome)
        self._may_loop = not is_searched or may_loop(outcome, result)
        # Without the proof, the work is not that which the cache remembers.
        self._folder = folder if isinstance(outcome.check, LoadedCheck) and is_searched else None
        self._deadline = deadline
        self._known = self._loaded()
        self.has_given_up = False

    @cached_property
    def _examination(self) -> Examination:
        from modelcheck.checking.hangs.loops.search import Examination

        return Examination(
            self._check, self._name, self._holds, self._deadline, is_brief=self._is_brief
        )

    def prove(
        self, budget: SharedBudget | None = None, *, gives_up_early: bool = False
    ) -> WithoutLimits:
        """Try to prove that the property holds without the limits: see `Examination.prove`."""
        if self._known is not None:
            return self._known
        result = self._examination.prove(budget, gives_up_early=gives_up_early)
        self.has_given_up = gives_up_early and self._examination.has_given_up
        if result.is_proved:
            self._store(result)
        return result

    def find_proved_loop(self, budget: SharedBudget) -> FoundLoop | None:
        """Return a loop that violates the property, if the search for one finds it."""
        found = self._examination.find_loop(budget)
        return found if found is not None and found.loop.is_proved else None

    def find_loop(
        self,
        unproved: WithoutLimits,
        budget: SharedBudget | None = None,
        runs_to_limits: Callable[[], Sequence[Trace] | None] = list,
        *,
        may_pass: bool = False,
    ) -> FoundLoop | WithoutLimits:
        """Return a loop that violates the property or may do so, or else all that is known.

        runs_to_limits  is called if the property would pass, but its graph was too large
        may_pass        true if it may pass in spite of a hang, or a finite fault, at a limit
        """
        if self._known is not None:
            return self._known
        examination = self._examination
        if self._may_loop or examination.has_met_cycle:
            if (found := examination.find_loop(None if may_pass else budget)) is not None:
                return found
            is_large = unproved == OUT_OF_WORK
            is_unseen = (self._holds or may_pass) and is_large and not self._is_brief
            runs = runs_to_limits() if is_unseen else ()
            if runs is None:  # with more memory the check might fail, so this is not stored
                return _unfinished("the search for runs to the limits was stopped")
            if runs and (found := examination.find_loop_after(self._check.model, runs)):
                return found
            if examination.has_repeated:
                return _unfinished("a run that misses the goal cannot be shown")
            is_in_doubt = (self._may_loop or unproved.may_fail) and not self._has_run
            if is_in_doubt and (doubt := examination.doubt()) is not None:
                if isinstance(doubt, FoundLoop):
                    return doubt
                unproved = unproved if unproved.may_fail else doubt
            elif self._may_loop and (failure := examination.failure) is not None:
                unproved = self._after_failure(failure) or unproved
        self._store(unproved)
        return unproved

    def _after_failure(self, failure: Failure) -> WithoutLimits | None:
        """Return the doubt that a runtime error leaves, since no loop past it can be seen."""
        if self._holds and self._examination.is_clear_with_more_keys():
            return None
        reason = f"a step there has a runtime error: {failure.reason}"
        doubt = WithoutLimits(reason, failure.span, may_fail=True)
        if failure.outgrown is None:
            return doubt
        # Keys that end with the limit suggest that the author means a finite workload.
        edit = "if the real workload ends at the limit, write `when` for `limit`"
        return WithoutLimits(f"{doubt.why}; {edit}", may_fail=True)

    # --- the cache ---

    @property
    def _sources(self) -> tuple[Source, ...]:
        assert isinstance(self._check, LoadedCheck)
        return self._check.file.resolved.sources

    @cached_property
    def _key(self) -> list[str]:
        # A model does not tell `MAX` from the value of `MAX`, and a reason has a place.
        texts = (source.text for source in self._sources)
        subject = f"{self._name} beyond limits, {'briefly' if self._is_brief else 'in full'}"
        return [code_digest(), subject, Content(self._check).text, *texts]

    def _loaded(self) -> WithoutLimits | None:
        if self._folder is None or (content := load(self._folder, self._key)) is None:
            return None
        reason, place, *flags = json.loads(content)
        return WithoutLimits(reason, place and Span(self._sources[place[0]], *place[1:]), *flags)

    def _store(self, result: WithoutLimits) -> None:
        if self._folder is None or self._deadline.is_over():
            return
        span, place = result.span, None
        if span is not None and span.source in self._sources:
            place = [self._sources.index(span.source), span.start, span.end]
        content = [result.reason, place, result.may_fail, result.is_vacuous, result.is_triggered]
        store(self._folder, self._key, json.dumps(content).encode())


def _unfinished(reason: str) -> WithoutLimits:
    return WithoutLimits(reason, may_fail=True, is_unfinished=True)


def confirm_loop(check: Check, name: str, loop: EndlessLoop, trace: Trace) -> FoundLoop | None:
    """Prove again, without a search, that the round at the end of a trace repeats for ever.

    trace  a run of `loop.model`, whose round begins at `trace.loop`
    """
    from modelcheck.checking.hangs.loops.search import Examination

    if trace.loop is None or not liveness_of(check.model.find_property(name)):
        return None
    return Examination(check, name, holds=True, deadline=Deadline()).confirm(loop, trace)


def model_of_loop(check: Check, name: str, highest: int | None) -> Model:
    """Return the `EndlessLoop.model` of a property's loop, given its `highest`."""
    if highest is None or not liveness_of(check.model.find_property(name)):
        from modelcheck.checking.hangs.unlimited import unlimited_design

        return unlimited_design(with_only_goals_of(check.model, name))
    from modelcheck.checking.hangs.loops.design import Design

    return Design(check, name).shown(highest)
