"""Finds the vacuous properties and unused actions of a file, from the outcomes of its checks.

Under pytest, those outcomes have only the fields that `frontends/running/coverage.py` lists.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from attrs import evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.model import has_only_scenarios, is_lemma
from modelcheck.core.results.caveats import Gap
from modelcheck.core.results.outcome import Outcome, declared
from modelcheck.explaining.lint.triviality import triviality_warnings
from modelcheck.explaining.lint.vacuity import file_warnings
from modelcheck.explaining.never_stops import never_stops
from modelcheck.language.loading.file import File
from modelcheck.support.acceptances import acceptance_for, unaccepted
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import Diagnostic, Severity
from modelcheck.support.stopping import OutOfTime

_LIMITS_FOR_A_WARNING = 1_000_000, 10.0
"""States and processor seconds. A warning is not worth the repetition of a long search."""


def is_wanted(file: File, outcomes: Sequence[Outcome], options: CheckOptions) -> bool:
    """Return true if these outcomes are to be examined. By default they must be the whole file."""
    is_whole_file = len(outcomes) == len(file.checks) and not options.settings
    return is_whole_file if options.vacuity is None else options.vacuity != "off"


def vacuity_of(
    file: File, outcomes: Sequence[Outcome], options: CheckOptions, deadline: Deadline
) -> list[Diagnostic]:
    """Return the findings as warnings or as errors, as `options.vacuity` says.

    Raises OutOfTime if they are to be errors, and a limit prevents the search for one.
    """
    as_errors = options.vacuity == "error"
    found = file_warnings(outcomes, error=as_errors)
    certain = triviality_warnings(outcomes, file.rule_guards, found)
    found = [warning for warning in found if warning.id != "vacuous" or not acceptance_for(warning)]
    if not as_errors:  # the proof of a lemma is for any size, and mostly needs its conditions
        lemmas = [name for name, prop in declared(outcomes).items() if is_lemma(prop)]
        found = [w for w in found if not (w.id == "condition-not-needed" and w.subject in lemmas)]
    variants = Variants(options.search, deadline)
    if file.old_reads and all(outcome.as_expected for outcome in outcomes):
        from modelcheck.explaining.old_reads.symptoms import behind_dead_code  # slow to load

        found += behind_dead_code(file, outcomes, found, variants)
    if as_errors:
        certain += never_stops(file, outcomes, variants)
        return found + [evolve(warning, severity=Severity.ERROR) for warning in unaccepted(certain)]
    with suppress(OutOfTime):
        certain += never_stops(file, outcomes, variants.within(*_LIMITS_FOR_A_WARNING))
    return [*found, *unaccepted(certain)]


def vacuity_gap(outcomes: Sequence[Outcome], options: CheckOptions) -> Gap | None:
    """Return a gap if vacuity is to be an error, but a limit has prevented its analysis.

    A check that has found its expected violation passes even if a limit then stops it. If some
    check does not pass, the file does not either, and no gap is needed.
    """
    if options.vacuity != "error" or not all(outcome.as_expected for outcome in outcomes):
        return None
    for outcome in outcomes:
        check = outcome.check
        if outcome.limits and not has_only_scenarios(check.expectations):
            return Gap(None, f"vacuity was not examined, because a limit stopped `{check.name}`")
    return None
