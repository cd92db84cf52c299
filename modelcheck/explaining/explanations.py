"""The advisers that explain the runs of a search, be it that of a check or of a changed copy."""

from __future__ import annotations

from typing import cast

from modelcheck.checking.hangs.limit_marks import stopped_actions
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.model import Check
from modelcheck.core.results.advice import Advice, with_advice
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.explaining.adviser_loop import AdviceContext, Adviser, run_advisers
from modelcheck.explaining.diagnose.after_error import after_error_notes
from modelcheck.explaining.diagnose.fair_loop import fairness_of_loops
from modelcheck.explaining.diagnose.idle_faults import idle_fault_notes
from modelcheck.explaining.diagnose.limit_notes import limit_notes
from modelcheck.explaining.diagnose.removed_rules import removed_rule_notes, shared_rule_notes
from modelcheck.support.deadline import Deadline

# Each reads an outcome and returns only its notes, which are printed in this order.
_NOTES = (
    limit_notes,
    after_error_notes,
    removed_rule_notes,
    shared_rule_notes,
    idle_fault_notes,
)


def _loop_fairness(outcome: Outcome, _: Deadline) -> Advice | None:
    found = fairness_of_loops(outcome)
    return Advice(loop_fairness=found) if found else None


def _notes(outcome: Outcome, _: Deadline) -> Advice | None:
    notes = tuple(note for notes_on in _NOTES for note in notes_on(outcome))
    return Advice(notes=notes) if notes else None


def _continued_traces(outcome: Outcome, _: Deadline) -> Advice | None:
    from modelcheck.explaining.diagnose.continuation import continued_traces  # slow to load

    found = continued_traces(outcome)
    return Advice(continued_traces=found) if found else None


def _stopped_actions(outcome: Outcome, _: Deadline) -> Advice | None:
    found = stopped_actions(outcome)
    return Advice(stopped_actions=found) if found else None


def _frozen_guards(outcome: Outcome, deadline: Deadline) -> Advice | None:
    if not (blocked := list(filter(_lacks_a_trap, outcome.results))):
        return None
    from modelcheck.checking.hangs.traps.find import frozen_guards

    traps = {result.name: frozen_guards(outcome, result, deadline) for result in blocked}
    found = {name: trap for name, trap in traps.items() if trap is not None}
    return Advice(frozen_guards=found) if found else None


def _lacks_a_trap(result: PropertyResult) -> bool:
    if not result.is_blocked or result.trace is None or result.at_limit or result.trap:
        return False
    return result.endless_loop is None  # the last state of such a run lies beyond the limits


def _has_livelock(outcome: Outcome) -> bool:
    return any(result.verdict is Verdict.LIVELOCKS for result in outcome.results)


def _has_blocked_goal(outcome: Outcome) -> bool:
    return any(result.is_blocked for result in outcome.results)


OF_ANY_SEARCH: tuple[Adviser[Outcome, Advice], ...] = (
    Adviser("fairness of the loops", _loop_fairness, _has_livelock),
    Adviser("notes", _notes),
)
OF_SHOWN_RUNS: tuple[Adviser[Outcome, Advice], ...] = (
    *OF_ANY_SEARCH,
    Adviser("continued traces", _continued_traces, _has_blocked_goal),
    Adviser("stopped actions", _stopped_actions, _has_blocked_goal),
    Adviser("frozen guards", _frozen_guards, _has_blocked_goal),
)


def explained[AnyOutcome: Outcome](
    outcome: AnyOutcome, deadline: Deadline | None = None
) -> AnyOutcome:
    """Add the notes that qualify the verdict, and why each livelock is fair. Raises UnfairLoop."""
    return _advised(outcome, OF_ANY_SEARCH, deadline)


def for_readers[AnyOutcome: Outcome](
    outcome: AnyOutcome, deadline: Deadline | None = None
) -> AnyOutcome:
    """Explain an outcome whose traces a user will read.

    Each blocked trace is continued to its end, and names the action that a `limit` stops there, or
    else the guards that stay false.
    """
    return _advised(outcome, OF_SHOWN_RUNS, deadline)


def search_and_explain(variants: Variants, check: Check) -> Outcome:
    """Search a variant whose traces a user will read."""
    return for_readers(variants.search_fully(check), variants.deadline)


def _advised[AnyOutcome: Outcome](
    outcome: AnyOutcome, advisers: tuple[Adviser[Outcome, Advice], ...], deadline: Deadline | None
) -> AnyOutcome:
    context = AdviceContext(outcome.check.name, "", deadline or Deadline())
    subject: Outcome = outcome  # `with_advice` keeps the class, which the types cannot express
    return cast("AnyOutcome", run_advisers(advisers, subject, with_advice, context))
