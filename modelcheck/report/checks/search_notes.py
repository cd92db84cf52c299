"""Collects the notes that belong to a search and not to its trace, for pictures and pages."""

from __future__ import annotations

from modelcheck.core.results.after_error import possible_cause
from modelcheck.core.results.leading_run import FoundRun
from modelcheck.core.results.neighbour import Neighbour
from modelcheck.core.results.outcome import Outcome
from modelcheck.report.checks import simulation, summary
from modelcheck.support.text import visible


def search_notes(outcome: Outcome, run: FoundRun) -> list[str]:
    """Return the search's notes on a violation; those of its trace are `violation.footers_of`.

    They say how the run was found, and what qualifies its verdict, such as a runtime error. Notes
    on other properties or instances are left out, and so are `summary.assumption_lines`.

    outcome  that of the check; `run.outcome` differs if the run was found with fewer faults
    """
    others = _other_subjects(outcome, run)
    remarks = summary.notes_by_subject(outcome, is_brief=True)
    notes = [
        *simulation.origin(run.result),
        possible_cause(run.outcome, run.result),
        *(text for subject, text in remarks if subject not in others),
    ]
    return list(dict.fromkeys(visible(note) for note in notes if note))


def _other_subjects(outcome: Outcome, run: FoundRun) -> list[object]:
    properties = [result.name for result in outcome.results if result.name != run.result.name]
    return [*properties, Neighbour]
