"""All that the command prints about one check apart from its traces, for pages to show too."""

from __future__ import annotations

from collections.abc import Iterator

from modelcheck.core.model.settings import Settings
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.leading_run import FoundRun
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.selection import unexpected_violations
from modelcheck.report.caveats import file_notes
from modelcheck.report.checks import words
from modelcheck.report.checks.larger_instances import larger_instances_lines
from modelcheck.report.checks.neighbours import objection_help
from modelcheck.report.checks.other_runs import causes_to_name, other_causes
from modelcheck.report.checks.report import check_report
from modelcheck.report.checks.unfinished import unfinished_lines
from modelcheck.report.reports import ReportOptions
from modelcheck.report.status import INDENT
from modelcheck.support.diagnostics import listing
from modelcheck.support.lazy_attrs import frozen


def further_searches_lines(outcome: CheckResult) -> list[str]:
    """Return the lines about the larger instances, or the searches after an unfinished one."""
    if outcome.larger_instances is not None:
        return larger_instances_lines(outcome.larger_instances)
    return unfinished_lines(outcome)


def result_notes(outcome: Outcome) -> list[str]:
    """Return the lines below a check's result line, and those on its limits and assumptions.

    They are taken from the check's report, so that a page cannot miss a new kind of note.
    """
    layout = ReportOptions(details=False, declared=False)
    _, *below = check_report(outcome, layout, "", lambda _: "", is_brief=True).line.splitlines()
    margin = min((len(line) - len(line.lstrip()) for line in below), default=0)
    return [
        *(line[margin:] for line in below),
        *(line.removeprefix(INDENT) for line in further_searches_lines(CheckResult.of(outcome))),
        *other_causes(outcome, None),
        # A page has no `--stats`, so it also names what the text only counts.
        *dict.fromkeys([*file_notes([outcome]), *file_notes([outcome], in_full=True)]),
        *objection_help(outcome),
    ]


@frozen
class VariantRun:
    """A violation that a report names, and that a check has with other settings.

    change   the settings that differ
    command  the command line that shows it
    """

    title: str
    run: FoundRun
    change: Settings
    command: str


def objecting_run(outcome: Outcome) -> VariantRun | None:
    """Return the run of the first neighbour that withholds the pass; None if there is none."""
    neighbours = CheckResult.of(outcome).neighbours
    changes = [n.change | n.limits for n in neighbours if n.withholds_pass]
    return next((run for run in variant_runs(outcome) if run.change in changes), None)


def variant_runs(outcome: Outcome) -> Iterator[VariantRun]:
    """Yield the runs of a check's neighbours, of its other causes, and of a smaller instance."""
    result = CheckResult.of(outcome)
    for neighbour in result.neighbours:
        if neighbour.outcome is not None and neighbour.violation is not None:
            change = neighbour.change | neighbour.limits
            title = f"With {change}: {words.finding(neighbour.violation)}"
            run = FoundRun(neighbour.outcome, neighbour.violation)
            yield VariantRun(title, run, change, neighbour.command)
    for name, cause in causes_to_name(outcome):
        title = f"With only {listing(cause.faults)}: {words.finding(cause.outcome[name])}"
        run = FoundRun(cause.outcome, cause.outcome[name])
        yield VariantRun(title, run, cause.settings, cause.command)
    if result.smaller_instances and (smaller := result.smaller_instances.failed) is not None:
        for violation in unexpected_violations(smaller.outcome)[:1]:
            title = f"With {smaller.sizes}: {words.finding(violation)}"
            run = FoundRun(smaller.outcome, violation)
            yield VariantRun(title, run, smaller.sizes, smaller.command)
