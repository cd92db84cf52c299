"""Tries a check with fewer members while its own search is long.

Most bugs need only three members, but several faults. So the fault budgets and all other bounds
stay as they are. What this finds is advice: the verdict remains that of the check's own size.
The start and the budget of the trial are amounts of work, so no report depends on the clock.
"""

from __future__ import annotations

from attrs import evolve

from modelcheck.checking.hunt import is_useful
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.search import search
from modelcheck.checking.variants.variants import in_memory
from modelcheck.checking.work import WorkBudget, WorkMeter
from modelcheck.core.model.model import Check, ExpectHolds
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.terms import Truth
from modelcheck.core.results.check_result import Proposal
from modelcheck.core.results.control import ANY_VIOLATION
from modelcheck.core.results.expectations import wanted
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.core.results.progress import Snapshot
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.explaining.explanations import for_readers
from modelcheck.explaining.grow import lack_of_capacity
from modelcheck.explaining.other_sizes import check_command
from modelcheck.explaining.runs.outcomes import explain_runs
from modelcheck.explaining.smaller_instances import at_any_size, violates_safety
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import INTERRUPTION

WORK_BEFORE_TRIAL = 200_000_000
"""In word steps (`word_steps.py`), about two processor seconds."""

WORK_OF_TRIAL = 600_000_000
"""About six processor seconds. An instance of a search that ever finishes takes far less."""

_ENOUGH_MEMBERS = 3
_NO_VERDICT = PropertyResult(
    "deadlock", "deadlock", Verdict.UNDECIDED, reason=UndecidedReason.ENDED_EARLY
)


def is_due(check: Check, options: CheckOptions, so_far: Snapshot) -> bool:
    """Return true if the search of a check is long, has not failed, and its end is not near."""
    if options.limits.memory is not None:  # the trial would take from it; see `was_missed`
        return False
    is_searching = so_far.frontier > 0 and is_useful(so_far)
    work = WorkMeter(check.model, options.search).so_far(so_far) if is_searching else 0
    return work >= WORK_BEFORE_TRIAL


def was_missed(options: CheckOptions, outcome: Outcome) -> bool:
    """Return true if a limit has left a long search undecided, perhaps between two reports."""
    is_stopped = outcome.limits and INTERRUPTION not in outcome.limits
    if not is_stopped or outcome.as_expected is not None:
        return False
    return WorkMeter(outcome.check.model, options.search).of(outcome) >= WORK_BEFORE_TRIAL


def fewer_members(check: LoadedCheck) -> Settings | None:
    """Return the sizes that differ in the instance to try; None if no size can be lowered."""
    members = check.members()
    sizes = members.numbers
    most = min(_ENOUGH_MEMBERS, max(sizes.values(), default=0) - 1)
    if most < 2:  # a single member interacts with nobody
        return None
    return members.changes_to({name: min(size, most) for name, size in sizes.items()})


def failure_with_fewer_members(
    check: LoadedCheck, options: CheckOptions, deadline: Deadline
) -> Proposal | None:
    """Search the smaller instance within `WORK_OF_TRIAL`; return it, explained, if it is unsafe."""
    if ExpectHolds() not in wanted(check.expectations) or (sizes := fewer_members(check)) is None:
        return None
    reduced = options.with_settings(sizes)
    search_options = evolve(
        in_memory(options.search),
        keep_going=False,
        unexpected_only=True,
        traced=None,
        until=(ANY_VIOLATION,),
    )
    try:
        smaller = at_any_size(check.file.instance(check.name, reduced.settings))
        # A deadlock would end the search before it has found a violation.
        smaller = smaller.with_model(lambda model: evolve(model, stops=Truth(True)))
        budget = WorkBudget(WorkMeter(smaller.model, search_options), WORK_OF_TRIAL, deadline)
        outcome = search(smaller, search_options, budget.control)
    except SpecError, MemoryError:  # the file may name a member that this instance lacks
        return None
    budget.charge(outcome)
    if budget.is_spent or not violates_safety(outcome) or lack_of_capacity(outcome):
        return None
    results = tuple(
        _NO_VERDICT if result.kind == "deadlock" else result for result in outcome.results
    )
    outcome = evolve(outcome, results=results)
    explained = explain_runs(for_readers(outcome, deadline), Wanted.LEADING)
    return Proposal(sizes, check_command(check, reduced), explained)
