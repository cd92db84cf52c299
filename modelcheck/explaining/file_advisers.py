"""Explains the verdicts of a file's checks together: `OF_A_FILE` lists the advisers.

They return only findings. The status of the file is read from its checks, and from the objection
that `--vacuity error` makes.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from attrs import Factory, evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.core.results.outcome import Outcome
from modelcheck.explaining.adviser_loop import (
    AdviceContext,
    AdviceMonitor,
    Adviser,
    Timing,
    run_advisers,
)
from modelcheck.explaining.file_vacuity import vacuity_of
from modelcheck.language.loading.file import File
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import Diagnostic
from modelcheck.support.lazy_attrs import frozen

if TYPE_CHECKING:
    from modelcheck.explaining.old_claims import OldClaims


@frozen
class FileAdvice:
    """What advisers have found out about a file. A field is None if that was not examined.

    vacuity  the vacuous properties and unused actions. An error among them is an objection
    """

    vacuity: tuple[Diagnostic, ...] | None = None
    old_claims: OldClaims | None = None


@frozen(kw_only=True)
class FileCase:
    """What an adviser of a file gets.

    wants_vacuity  whether these outcomes are to be examined for it
    with_removed   whether the checks that the branch has removed from the base are searched too
    advice         that of the earlier advisers
    """

    file: File
    outcomes: Sequence[Outcome]
    options: CheckOptions
    monitor: AdviceMonitor
    wants_vacuity: bool
    with_removed: bool
    advice: FileAdvice = Factory(FileAdvice)


def explain_file(case: FileCase) -> FileAdvice:
    """Return what the advisers of a file have found."""
    context = AdviceContext(
        "", case.file.path, Deadline(), case.options.limits.seconds, case.monitor
    )
    return run_advisers(OF_A_FILE, case, _joined, context).advice


def _joined(case: FileCase, advice: FileAdvice) -> FileCase:
    earlier = case.advice
    # Later advice cannot withdraw an objection.
    vacuity = advice.vacuity if earlier.vacuity is None else earlier.vacuity
    return evolve(case, advice=FileAdvice(vacuity, earlier.old_claims or advice.old_claims))


def _vacuity(case: FileCase, deadline: Deadline) -> FileAdvice:
    return FileAdvice(vacuity=tuple(vacuity_of(case.file, case.outcomes, case.options, deadline)))


def _has_base(case: FileCase) -> bool:
    return case.file.base is not None and not case.monitor.should_stop()


def _old_claims(case: FileCase, deadline: Deadline) -> FileAdvice:
    from modelcheck.explaining.old_claims import compared_with_base  # slow to load

    found = compared_with_base(
        case.file, case.outcomes, case.options, deadline, with_removed=case.with_removed
    )
    return FileAdvice(old_claims=found)


OF_A_FILE: tuple[Adviser[FileCase, FileAdvice], ...] = (
    Adviser(
        "warnings", _vacuity, lambda case: case.wants_vacuity, Timing.OWN_LIMIT, can_object=True
    ),
    Adviser("claims of the base", _old_claims, _has_base, Timing.OWN_LIMIT),
)
"""The advisers of a file, in the order in which they run."""
