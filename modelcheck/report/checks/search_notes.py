"""Collects the notes that belong to a search and not to its trace, for pictures and pages."""

from __future__ import annotations

from modelcheck.core.results.leading_run import FoundRun
from modelcheck.core.results.outcome import Outcome
from modelcheck.report.checks import simulation, summary
from modelcheck.report.diagnose.after_error import possible_cause
from modelcheck.support.text import visible


def search_notes(outcome: Outcome, run: FoundRun) -> list[str]:
    """Return the notes that the terminal prints with a run, except for `violation.footers_of`.

    They say how the run was found, and what qualifies the verdict, such as a `limit` on its way.

    outcome  that of the check; `run.outcome` differs if the run was found with fewer faults
    """
    notes = [
        *simulation.origin(run.result),
        possible_cause(run.outcome, run.result),
        *summary.note_texts(outcome, is_brief=True),
    ]
    return list(dict.fromkeys(visible(note) for note in notes if note))
