"""Formats warnings briefly, so that they leave the screen to the verdicts."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator

from attrs import evolve

from modelcheck.report import snippet
from modelcheck.support.diagnostics import Diagnostic, Severity
from modelcheck.support.text import visible


def grouped(
    diagnostics: Iterable[Diagnostic], width: int, *, after_failure: bool = False
) -> Iterator[tuple[Diagnostic, str]]:
    """Yield each diagnostic with its text: the warnings by kind, then the errors in their order.

    A warning leaves out the notes and helps that an earlier one of its kind has shown. It quotes
    the source only to mark several places, or the condition that makes a property vacuous.

    after_failure  true if the text follows a failed check of its file; a warning then takes a line
    """
    errors: list[Diagnostic] = []
    by_kind = defaultdict[str, list[Diagnostic]](list)
    for diagnostic in diagnostics:
        group = errors if diagnostic.severity is Severity.ERROR else by_kind[diagnostic.id]
        group.append(diagnostic)
    for warnings in by_kind.values():
        shown: set[str] = set()
        for warning in warnings:
            notes = tuple(note for note in warning.notes if note not in shown)
            helps = tuple(help for help in warning.help if help not in shown)
            shown.update(notes, helps)
            brief = evolve(warning, notes=notes, help=helps)
            if after_failure:
                brief = _with_place_in_headline(evolve(warning, labels=(), notes=(), help=()))
            elif not warning.labels and warning.id != "vacuous":
                brief = _with_place_in_headline(brief)
            yield warning, snippet.diagnostic(brief, width)
    for error in errors:
        yield error, snippet.diagnostic(error, width)


def _with_place_in_headline(warning: Diagnostic) -> Diagnostic:
    if warning.primary is None:
        return warning
    span = warning.primary.span
    place = f"{visible(span.source.path)}:{span.line}"
    return evolve(warning, headline=f"{warning.headline} ({place})", primary=None)
