"""`Report`: what is said about one result, as plain data that a worker process can return.

The text, the JSON document, the CI files, the summary line, the exit code and the pytest plugin
are all made from reports. Each kind of result has one function that calls `assemble`.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Iterable
from contextlib import AbstractContextManager, nullcontext
from typing import Any, Literal, Protocol, TypeAlias

from attrs import evolve, field

from modelcheck.core.results.result import Result, Status
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.report import snippet
from modelcheck.report.caveats import caveat_data, caveat_lines, caveat_phrases, declared_notes
from modelcheck.report.status import INDENT
from modelcheck.report.warning_text import grouped
from modelcheck.support.callbacks import no_items
from modelcheck.support.diagnostics import Diagnostic, Label
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span
from modelcheck.support.stopping import running_to_the_end
from modelcheck.support.text import WIDTH, visible_lines

Notice: TypeAlias = Literal["error", "warning"]
CiLabel: TypeAlias = Literal["passed", "failed", "not decided", "error", "warning"]

_CI_LABELS: dict[Status, CiLabel] = {
    Status.PASS: "passed",
    Status.FAIL: "failed",
    Status.UNDECIDED: "not decided",
}


@frozen
class Problem:
    """One problem in a CI report, with its source location, for an annotation or a SARIF result.

    rule     `violated/NoLostUpdate`, `not-decided`, or the id of a diagnostic
    title    the rule in words
    at       the location; None if there is none
    related  further locations: the values of expressions, declarations
    flow     the steps of the trace, each at its action, then the violation
    diagram  the trace as Mermaid; "" without a trace
    excerpt  the text below the diagram: the violated lines with their values
    opening  the text above the diagram: the sentences on the deciding step; "" if there is none
    edit     the edited lines that cause the violation; None if no edit is known to
    """

    rule: str
    title: str
    message: str
    at: Span | None
    related: tuple[Label, ...] = ()
    flow: tuple[Label, ...] = ()
    diagram: str = ""
    excerpt: str = ""
    opening: str = ""
    edit: Span | None = None


@frozen
class Report:
    """The report of one result, or of an error or warning that CI files list beside the results.

    path         the file that it is about; "" if there is none
    summary      the result in one line, without its status and name
    line         the result line, with the notes directly below it
    details      the paragraphs below the line, such as traces
    problems     what CI services annotate; at least one, unless the result has passed
    data         its part of the file's entry in the JSON document; lists are concatenated there
    at           the place of the check or proof
    preamble     the paragraphs above the line
    diagnostics  the warnings and findings that are shown between the preamble and the line
    set_apart    true if the line has an empty line before and after it
    cached       true if the result came from the verdict cache
    assumed      the notes that name the assumptions which the model declares
    notice       set if this is no verdict, but an error (which is undecided) or a warning
    about        the doc comment of the check, as one line
    pages        the data of an HTML page for each trace, see `frontends/browse/documents.py`
    notes        for the index of those pages, the lines of `result_notes`
    is_expected_failure  true for a check that has passed with a counterexample: XFAIL
    is_sampled   true for a check that has passed, wholly or partly on random runs: SAMPLED
    run_key      the trace and excerpt that `details` begins with, without what names the check
    recap        the line that repeats a failure at the end of a run with several results
    """

    path: str
    name: str
    status: Status
    summary: str
    line: str = ""
    details: tuple[str, ...] = ()
    problems: tuple[Problem, ...] = ()
    data: dict[str, Any] = field(factory=dict, hash=False)
    at: Span | None = None
    seconds: float = 0.0
    preamble: tuple[str, ...] = ()
    diagnostics: tuple[Diagnostic, ...] = ()
    set_apart: bool = False
    cached: bool = False
    assumed: tuple[str, ...] = ()
    notice: Notice | None = None
    about: str = ""
    pages: tuple[dict[str, Any], ...] = field(default=(), hash=False)
    notes: tuple[str, ...] = ()
    is_expected_failure: bool = False
    is_sampled: bool = False
    run_key: str = ""
    recap: str = ""

    @property
    def ci_label(self) -> CiLabel:
        """The word for the status in JUnit files and GitHub summaries."""
        return self.notice or _CI_LABELS[self.status]

    def text(self, width: int = WIDTH) -> str:
        """Return the whole text, without a final newline. `width` is that of the diagnostics."""
        diagnostics = (text for _, text in grouped(self.diagnostics, width))
        return "\n\n".join(filter(None, [*self.preamble, *diagnostics, self.line, *self.details]))


class ShownRuns:
    """The traces that one output has shown, so that several failing checks share one."""

    def __init__(self) -> None:
        self._first: dict[tuple[str, str], str] = {}

    def reference(self, report: Report) -> str:
        """Return a note that replaces the report's trace and excerpt; "" if they are new."""
        if not report.run_key:
            return ""
        first = self._first.setdefault((report.path, report.run_key), report.name)
        return "" if first == report.name else f"{INDENT}note: the same steps as in `{first}`"


class ErrorHandler(Protocol):
    """Whoever decides what an error in a part of a report means, such as the console."""

    def guard_optional(self, stage: str) -> AbstractContextManager[object]: ...


@frozen
class ReportOptions:
    """The layout of a report, and which of its expensive parts are built.

    width       the columns for traces and excerpts
    line_width  the column at which the result line wraps; None for a single line
    details, problems, data, pages
                whether to build these fields of `Report`
    declared    false to leave the declared assumptions out of `line`, if they are printed later
    errors      None to let errors propagate: see `guard`
    """

    width: int = WIDTH
    line_width: int | None = None
    details: bool = True
    problems: bool = False
    data: bool = False
    pages: bool = False
    declared: bool = True
    errors: ErrorHandler | None = None

    def guard(self, stage: str) -> AbstractContextManager[object]:
        """Return the context in which a part is built, given its stage in words.

        If that swallows an exception, the report lacks the part, and keeps its status and line.
        """
        return nullcontext() if self.errors is None else self.errors.guard_optional(stage)

    @property
    def needs_all_traces(self) -> bool:
        """True for JSON and pages. The text shows only the traces of unexpected violations."""
        return self.data or self.pages

    @property
    def wanted(self) -> Wanted:
        """The runs of a check that must be explained before these parts are built."""
        if self.pages:
            return Wanted.PAGES
        if self.data:
            return Wanted.ALL
        if self.problems:
            return Wanted.UNEXPECTED
        return Wanted.LEADING if self.details else Wanted.LINE


def assemble(
    result: Result,
    options: ReportOptions,
    *,
    path: str,
    name: str,
    at: Span | None,
    summary: str,
    line: str,
    details: Callable[[], Iterable[str]],
    data: Callable[[], dict[str, Any]],
    problems: Callable[[], Iterable[Problem]] = no_items,
    seconds: float = 0.0,
    stated: Collection[str] = (),
    is_command: bool = True,
) -> Report:
    """Build the report of a result, calling the functions for the parts that `options` asks for.

    The status and the caveats are taken from the result here and nowhere else. The other arguments
    are the fields of `Report`, except for `stated`: the assumptions that `summary` and `line`
    already express, and that the text therefore does not repeat. `is_command` is false if advice
    should spell options as in Python.
    """
    summary = "; ".join([summary, *caveat_phrases(result, stated)])
    declared = result.caveats.declared
    elsewhere = stated if options.declared else (*stated, *declared)
    notes = caveat_lines(result, options.line_width, elsewhere, is_command=is_command)
    line = "\n".join([line, *notes])
    assumed = tuple(declared_notes(declared))
    report = Report(
        path, name, result.status, summary, line, at=at, seconds=seconds, assumed=assumed
    )
    stage = f"report of {name} of {path}"
    if options.details:
        with options.guard(stage):
            # Logs and systems supply text that no terminal or file can hold, such as a surrogate.
            paragraphs = ("\n".join(visible_lines(paragraph)) for paragraph in details())
            report = evolve(report, details=tuple(paragraphs))
    if options.data:
        # The JSON document must be whole, whatever the time.
        with options.guard(stage), running_to_the_end():
            report = evolve(report, data=data() | caveat_data(name, result.caveats))
    if options.problems and not result:
        with options.guard(stage):
            report = evolve(report, problems=tuple(problems()))
    # An undecided result always gets a problem that says so.
    is_explained = report.status is Status.FAIL and report.problems
    return report if result or is_explained else with_own_problem(report)


def with_own_problem(report: Report) -> Report:
    """Put a problem first that states the summary, so that no CI format shows a success."""
    title = "not as expected" if report.ci_label == "failed" else report.ci_label
    message = f"{report.name}: {report.summary}"
    problem = Problem(title.replace(" ", "-"), title, message, report.at)
    return evolve(report, problems=(problem, *report.problems))


def as_error(report: Report, summary: str) -> Report:
    """Turn a report into an error, such as a bug in modelcheck. Its verdict no longer counts."""
    error = evolve(report, status=Status.UNDECIDED, notice="error", summary=summary, problems=())
    return with_own_problem(error)


def diagnostic_report(diagnostic: Diagnostic, status: Status, notice: Notice | None) -> Report:
    """Build the report of a diagnostic; one about an option such as `-D` has no location."""
    primary = diagnostic.primary
    id_ = diagnostic.id
    at = primary.span if primary and os.path.isfile(primary.span.source.path) else None
    helps = (f"help: {help}" for help in diagnostic.help)
    message = "\n".join([diagnostic.headline, *diagnostic.notes, *helps])
    return Report(
        at.source.path if at else "",
        id_,
        status,
        diagnostic.headline,
        details=(snippet.diagnostic(diagnostic),),
        problems=(Problem(id_, id_.replace("-", " "), message, at, diagnostic.labels),),
        at=at,
        notice=notice,
    )
