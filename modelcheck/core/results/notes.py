"""The warnings of an outcome: diagnostics that qualify its verdict, printed as notes below it."""

from __future__ import annotations

from modelcheck.support.diagnostics import Diagnostic, Severity


def note(id: str, headline: str, subject: str | None = None) -> Diagnostic:
    """Create a warning for `Outcome.warnings`.

    Like every diagnostic id, `id` must have a page or a summary in `report/help/explain/`.

    subject  the name of the property that it is about, if it is about only one
    """
    return Diagnostic(id, headline, severity=Severity.WARNING, subject=subject)
