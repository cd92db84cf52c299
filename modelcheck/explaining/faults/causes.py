"""Finds the causes of a failure: the faults with which each unexpected violation occurs.

A shortest trace often needs a fault that everybody accepts, and so hides a longer one that needs
another fault or none. There are two methods. `minimal_sets.py` decides every set of faults. The
stages of a pipeline have dozens of faults, too many for that, so a *symptom*, a violation in a sink
whose stages declare incidents, is left to `elimination.py`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from attrs import evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.view import outermost
from modelcheck.core.results.check_result import Causes
from modelcheck.core.results.expectations import matters, should_hold
from modelcheck.core.results.outcome import VIOLATED, Outcome
from modelcheck.core.results.symptom_causes import SymptomCause
from modelcheck.explaining.faults.default_faults import arguments_against_defaults
from modelcheck.explaining.faults.elimination import causes_by_elimination
from modelcheck.language.loading.file import File
from modelcheck.support.deadline import Deadline

if TYPE_CHECKING:
    from modelcheck.explaining.faults.minimal_sets import MinimalSets


class CauseSearch:
    """The search for the causes of one check's failure. Its methods are the stages, in order.

    options         those with which the check was searched
    shows_expected  true for a view that shows an expected violation of a check that has passed

    A stage searches nothing if no violation calls for it, and may raise OutOfTime.
    """

    def __init__(
        self, file: File, outcome: Outcome, options: CheckOptions, *, shows_expected: bool = False
    ) -> None:
        self._outcome = outcome
        self._file = file
        self._options = options
        violations = (r for r in outcome.results if r.verdict in VIOLATED and r.kind != "scenario")
        is_shown = matters if shows_expected and outcome.as_expected else should_hold
        self._shown = [
            violation for violation in violations if is_shown(outcome.check, violation.name)
        ]
        # A run that relies on a `limit` is no failure, and has no causes. But if the check has no
        # other, one without faults is the better to show: no fault has used up the limit there.
        self._has_failure = any(violation.is_refuted for violation in self._shown)
        if self._has_failure:
            self._shown = [violation for violation in self._shown if violation.is_refuted]
        sinks = outcome.check.model.pipeline.audited_sinks
        self._with_faults = [v for v in self._shown if v.faults and outermost(v.name) not in sinks]
        traced = [violation for violation in self._shown if violation.trace is not None]
        self._symptoms = [v for sink in sinks for v in traced if outermost(v.name) == sink]
        self._sets: MinimalSets | None = None

    @property
    def has_runs_with_faults(self) -> bool:
        """True if `without_faults` has a search to make."""
        return bool(self._with_faults)

    def without_faults(self, deadline: Deadline) -> tuple[Causes, ...] | None:
        """Make one search without faults, if a violation other than a symptom has a fault."""
        if not self.has_runs_with_faults or deadline.is_over():
            return None
        from modelcheck.explaining.faults.minimal_sets import MinimalSets

        self._sets = MinimalSets(self._file, self._outcome, self._with_faults, self._options)
        return self._sets.without_faults(deadline)

    @property
    def has_symptoms(self) -> bool:
        """True if `of_symptoms` has a search to make."""
        return bool(self._symptoms) and self._has_failure

    def of_symptoms(self, deadline: Deadline) -> tuple[SymptomCause, ...]:
        """Find the faults behind each symptom, with at most a few searches."""
        if not self.has_symptoms:
            return ()
        file, outcome, options = self._file, self._outcome, self._options
        causes = causes_by_elimination(file, outcome, self._symptoms, options, deadline)
        changes = arguments_against_defaults(file, outcome, causes, options, deadline)
        return tuple(evolve(c, ruled_out_by=changes[outermost(c.name)]) for c in causes)

    @property
    def has_sets_to_try(self) -> bool:
        """True if `with_all_sets` may be called."""
        return self._sets is not None and self._has_failure

    def with_all_sets(self, deadline: Deadline) -> tuple[Causes, ...]:
        """Continue `without_faults` with the other sets of faults, within an allowance."""
        assert self._sets is not None
        return self._sets.with_all(deadline)
