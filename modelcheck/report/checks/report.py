"""The reports of a check: after a search, after random runs, and after a bounded search."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from typing import Any, TypeAlias

from attrs import evolve

from modelcheck.diagnostics import Diagnostic
from modelcheck.report.checks import bounded, json_output, modules, simulation, summary, words
from modelcheck.report.checks.causes import cause_phrases, other_causes, runs_without_faults
from modelcheck.report.checks.problems import check_problems
from modelcheck.report.checks.unfinished import estimate_lines
from modelcheck.report.reports import Report, ReportOptions, assemble
from modelcheck.report.status import INDENT, UNALIGNED, Columns
from modelcheck.report.trace import violation
from modelcheck.results.outcome import VIOLATED, Outcome, PropertyResult
from modelcheck.results.result import Result, Status
from modelcheck.results.sample import SimulationResult

Reproduce: TypeAlias = Callable[[str], str]
"""Maps a property's name to the command line that shows its trace again; "" if there is none."""


def check_report(
    outcome: Outcome,
    options: ReportOptions,
    path: str,
    command: Reproduce,
    *,
    columns: Columns = UNALIGNED,
    stats: bool = False,
    warnings: Sequence[Diagnostic] = (),
) -> Report:
    """Build the report of a search. Only unexpected violations are shown with their traces.

    stats     whether the time and memory of the search are shown
    warnings  are shown in full above the line, and so not repeated as notes below it
    """
    unexpected = words.unexpected_violations(outcome)
    lines = [
        summary.line(outcome, columns, options.line_width),
        *modules.lines(outcome, options.line_width),
        *summary.remarks(outcome, [warning.id for warning in warnings]),
        *estimate_lines(outcome),
        *(summary.measured(outcome) if stats else ()),
    ]
    # `trace` would not find what a random run found. One command may repeat several runs.
    sampled = (found for found in outcome.results if found.origin and found not in unexpected)
    commands = dict.fromkeys(command(found.name) for found in sampled)
    lines += [f"{INDENT}reproduce: {again}" for again in commands if again]
    # If the check has passed, whatever else is violated does not count.
    verdict = summary.result_text(outcome, with_others=not outcome)
    verdict = "; ".join([verdict, *modules.phrases(outcome)])
    report = _assemble(
        outcome,
        outcome,
        options,
        path,
        command,
        verdict=f"undecided: {verdict}" if outcome.status is Status.UNDECIDED else verdict,
        line="\n".join(lines),
        shown=unexpected,
        entry=lambda: json_output.check(outcome),
    )
    return evolve(report, diagnostics=tuple(warnings), cached=outcome.stats.cached)


def simulation_report(
    result: SimulationResult, options: ReportOptions, path: str, command: Reproduce
) -> Report:
    """Build the report of a simulation, with the trace of each violation that matters."""
    outcome = result.outcome
    verdict = simulation.result_text(result)
    line = summary.line(outcome, width=options.line_width, text=verdict)
    return _assemble(
        result,
        outcome,
        options,
        path,
        command,
        verdict=verdict,
        line="\n".join([line, *simulation.action_lines(result), *summary.remarks(outcome)]),
        shown=_violations(outcome),
        entry=lambda: simulation.record(result),
    )


def bounded_report(
    outcome: Outcome, bound: int, options: ReportOptions, path: str, command: str
) -> Report:
    """Build the report of a search of at most `bound` steps, which `command` repeats."""
    verdict = bounded.result_text(outcome, bound)
    line = summary.line(outcome, width=options.line_width, text=verdict)
    return _assemble(
        outcome,
        outcome,
        options,
        path,
        lambda _: command,
        verdict=f"{bounded.verdict(outcome, bound)}: {verdict}",
        line="\n".join([line, *summary.remarks(outcome)]),
        shown=_violations(outcome),
        entry=lambda: bounded.record(outcome, bound),
    )


def _assemble(
    result: Result,
    outcome: Outcome,
    options: ReportOptions,
    path: str,
    command: Reproduce,
    *,
    verdict: str,
    line: str,
    shown: Sequence[PropertyResult],
    entry: Callable[[], dict[str, Any]],
) -> Report:
    """Build what the three kinds of report have in common.

    result   gives the status and the caveats; it is `outcome` itself except in a simulation
    verdict  the first phrase of the one-line summary
    line     the finished result line, with the notes below it
    shown    the results whose traces are printed
    entry    builds the check's entry in the JSON document
    """
    check = outcome.check
    phrases = [verdict, str(check.model.settings), *summary.remarks(outcome)]
    phrases += cause_phrases(outcome)

    def details() -> Iterator[str]:
        causes = outcome.causes or ()
        if leading := list(runs_without_faults(causes, options.width)):
            yield from (*leading, "The shortest trace:")
        yield from traces(outcome, modules.distinct(outcome, shown), command, options.width)
        if lines := "\n".join(other_causes(outcome, causes)):
            yield lines

    return assemble(
        result,
        options,
        path=path,
        name=check.name,
        at=check.span,
        summary="; ".join(phrase.strip() for phrase in phrases if phrase),
        line=line,
        details=details,
        data=lambda: {"checks": [entry()]},
        problems=lambda: check_problems(path, outcome, command),
        seconds=outcome.stats.seconds,
        # The line and its notes say where the search was cut off, with the numbers of states.
        stated={*outcome.caveats.assumptions}
        - {*outcome.unchecked_budgets, *outcome.caveats.declared},
    )


def _violations(outcome: Outcome) -> list[PropertyResult]:
    return [result for result in words.relevant_results(outcome) if result.verdict in VIOLATED]


def traces(
    outcome: Outcome,
    results: Sequence[PropertyResult],
    command: Reproduce,
    width: int,
    *,
    full: bool = False,
    only: Collection[str] = (),
) -> Iterator[str]:
    """Yield a text for each property result. A trace that several share is shown only once.

    full, only  as for `violation.report`
    """
    for group in violation.by_trace(results):
        for result in group:
            yield violation.report(
                outcome,
                result,
                command=command(result.name),
                full=full,
                width=width,
                with_trace=result is group[0],
                notes=simulation.origin(result),
                only=only,
            )
