"""Adds the explanations to an outcome, after its verdict. Nothing here changes a verdict."""

from __future__ import annotations

from contextlib import suppress

from attrs import evolve

from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.search.limit_marks import with_stopped_actions
from modelcheck.report.diagnose.after_error import after_error_notes
from modelcheck.report.diagnose.continuation import with_continuations
from modelcheck.report.diagnose.fair_loop import with_loop_fairness
from modelcheck.report.diagnose.idle_faults import idle_fault_notes
from modelcheck.report.diagnose.limit_notes import limit_notes
from modelcheck.report.diagnose.removed_rules import removed_rule_notes, shared_rule_notes
from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import NOTE_GRACE_SECONDS, OutOfTime, stopping_when

# Each reads an outcome and returns only its notes, which are printed in this order.
_NOTES = (limit_notes, after_error_notes, removed_rule_notes, shared_rule_notes, idle_fault_notes)


def explained(outcome: Outcome, deadline: Deadline) -> Outcome:
    """Add the notes that qualify the verdict, and why each livelock is fair. Raises UnfairLoop."""
    # Only this evaluates states, which can take arbitrarily long. The notes are never left out.
    with suppress(OutOfTime), stopping_when(deadline.is_over, NOTE_GRACE_SECONDS):
        outcome = with_loop_fairness(outcome)
    notes = (note for notes_on in _NOTES for note in notes_on(outcome))
    return evolve(outcome, warnings=(*outcome.warnings, *notes))


def with_readable_traces(outcome: Outcome) -> Outcome:
    """Continue each blocked trace to its end, and name the action that a `limit` stops there."""
    return with_stopped_actions(with_continuations(outcome))
