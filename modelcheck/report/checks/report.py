"""The reports of a check: after a search, after random runs, and after a bounded search."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from typing import Any

from attrs import evolve

from modelcheck.core.results.expectations import fails_as_expected, is_sampled
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult
from modelcheck.core.results.result import Result, Status
from modelcheck.core.results.sample import SimulationResult
from modelcheck.core.results.selection import leading_run, relevant_results, unexpected_violations
from modelcheck.report.checks import bounded, modules, simulation, summary
from modelcheck.report.checks.edit_notes import edit_note
from modelcheck.report.checks.neighbours import objection_paragraphs
from modelcheck.report.checks.open_goals import sampled_check_lines
from modelcheck.report.checks.other_runs import (
    Reproduce,
    command_of,
    other_causes,
)
from modelcheck.report.checks.unfinished import estimate_lines, sampling_lines, spread_lines
from modelcheck.report.reports import Problem, Report, ReportOptions, assemble
from modelcheck.report.status import INDENT, SAMPLED, UNALIGNED, XFAIL, Columns
from modelcheck.support.diagnostics import Diagnostic
from modelcheck.support.text import wrap


def check_report(
    outcome: Outcome,
    options: ReportOptions,
    path: str,
    command: Reproduce,
    *,
    columns: Columns = UNALIGNED,
    stats: bool = False,
    is_brief: bool = False,
    warnings: Sequence[Diagnostic] = (),
) -> Report:
    """Build the report of a search. Only the leading run of a failure is shown with its trace.

    stats     whether the time and memory of the search are shown
    is_brief  as for `summary.remarks`
    warnings  are shown in full above the line, and so not repeated as notes below it
    """
    unexpected = unexpected_violations(outcome)
    # The notes begin below the check's name, which is further right in a file that has an XFAIL.
    word = SAMPLED if is_sampled(outcome) else XFAIL if fails_as_expected(outcome) else ""
    margin = " " * (max(columns.status, len(word)) - len(Status.PASS.name))
    lines = [
        *modules.lines(outcome, options.line_width and options.line_width - len(margin)),
        *summary.remarks(outcome, [warning.id for warning in warnings], is_brief=is_brief),
        *estimate_lines(outcome),
        *spread_lines(outcome, in_full=stats),
        *sampling_lines(outcome),
        *sampled_check_lines(outcome),
        *(summary.measured(outcome) if stats else ()),
    ]
    # `trace` would not find what a random run found. One command may repeat several runs.
    sampled = (found for found in outcome.results if found.origin and found not in unexpected)
    commands = dict.fromkeys(command(found.name) for found in sampled)
    lines += [f"{INDENT}reproduce: {again}" for again in commands if again]
    # If the check has passed, whatever else is violated does not count.
    verdict = summary.result_text(outcome, with_others=not outcome)
    verdict = "; ".join([verdict, *modules.phrases(outcome)])
    if is_sampled(outcome):  # CI files have no status of their own for it
        verdict = f"sampled: {verdict}"
    line = summary.line(outcome, columns, options.line_width)
    report = _assemble(
        outcome,
        outcome,
        options,
        path,
        command,
        verdict=f"undecided: {verdict}" if outcome.status is Status.UNDECIDED else verdict,
        line="\n".join([line, *(margin + extra_line for extra_line in lines)]),
        details=lambda: failure_paragraphs(outcome, command, options.width),
        entry=lambda: _entry(outcome),
    )
    has_run = unexpected and report.details
    run_key = _run_key(outcome, report.details[0], command) if has_run else ""
    return evolve(report, diagnostics=tuple(warnings), cached=outcome.stats.cached, run_key=run_key)


def _entry(outcome: Outcome) -> dict[str, Any]:
    from modelcheck.report.checks import json_output  # slow to load

    return json_output.check(outcome)


def _simulation_entry(result: SimulationResult) -> dict[str, Any]:
    from modelcheck.report.checks import json_output  # slow to load

    return json_output.simulated(result)


def _problems(path: str, outcome: Outcome, command: Reproduce) -> Iterable[Problem]:
    from modelcheck.report.checks.problems import check_problems  # slow to load

    return check_problems(path, outcome, command)


def _run_key(outcome: Outcome, text: str, command: Reproduce) -> str:
    """Return the text of the leading run without its command; "" if the run has no step."""
    run = leading_run(outcome)
    if run is None or run.result.trace is None or not run.result.trace.steps:
        return ""
    return text.replace(command_of(run, command), "")


def simulation_report(
    result: SimulationResult, options: ReportOptions, path: str, command: Reproduce
) -> Report:
    """Build the report of a simulation, with the trace of each violation that matters."""
    outcome = result.outcome
    verdict = simulation.result_text(result)
    brief = simulation.result_text(result, is_brief=True)
    line = summary.line(outcome, width=options.line_width, text=brief)
    return _assemble(
        result,
        outcome,
        options,
        path,
        command,
        verdict=verdict,
        line="\n".join([line, *simulation.action_lines(result), *summary.remarks(outcome)]),
        details=lambda: traces(outcome, _violations(outcome), command, options.width),
        entry=lambda: _simulation_entry(result),
    )


def bounded_report(
    outcome: Outcome, bound: int, options: ReportOptions, path: str, command: str
) -> Report:
    """Build the report of a search of at most `bound` steps, which `command` repeats."""
    verdict = bounded.result_text(outcome, bound)
    brief = bounded.result_text(outcome, bound, is_brief=True)
    line = summary.line(outcome, width=options.line_width, text=brief)
    return _assemble(
        outcome,
        outcome,
        options,
        path,
        lambda _: command,
        verdict=f"{bounded.verdict(outcome, bound)}: {verdict}",
        line="\n".join([line, *summary.remarks(outcome)]),
        details=lambda: traces(outcome, _violations(outcome), lambda _: command, options.width),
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
    details: Callable[[], Iterator[str]],
    entry: Callable[[], dict[str, Any]],
) -> Report:
    """Build what the three kinds of report have in common.

    result   gives the status and the caveats; it is `outcome` itself except in a simulation
    verdict  the first phrase of the one-line summary
    line     the finished result line, with the notes below it
    details  builds the paragraphs below the line
    entry    builds the check's entry in the JSON document
    """
    check = outcome.check
    phrases = [verdict, str(summary.with_budgets(outcome)), *summary.remarks(outcome)]
    phrases += other_causes(outcome, None)
    report = assemble(
        result,
        options,
        path=path,
        name=check.name,
        at=check.span,
        summary="; ".join(phrase.strip() for phrase in phrases if phrase),
        line=line,
        details=details,
        data=lambda: {"checks": [entry()]},
        problems=lambda: _problems(path, outcome, command),
        seconds=outcome.stats.seconds,
        # The line and its notes say where the search was cut off, with the numbers of states.
        stated={*outcome.caveats.assumptions}
        - {*outcome.unchecked_budgets, *outcome.caveats.declared},
    )
    is_expected_failure = bool(result) and fails_as_expected(outcome)
    return evolve(report, is_expected_failure=is_expected_failure, is_sampled=is_sampled(outcome))


def _violations(outcome: Outcome) -> list[PropertyResult]:
    """Return all violations that matter, the leading one first. `trace` may not find these."""
    violated = [result for result in relevant_results(outcome) if result.verdict in VIOLATED]
    unexpected = [result for result in unexpected_violations(outcome) if result in violated]
    return [*unexpected, *(result for result in violated if result not in unexpected)]


def failure_paragraphs(outcome: Outcome, command: Reproduce, width: int) -> Iterator[str]:
    """Yield the `leading_paragraphs` if a violation is unexpected, and then the note on edits."""
    run = None
    if unexpected_violations(outcome):
        run = leading_run(outcome)
        yield from leading_paragraphs(outcome, command, width)
    yield from objection_paragraphs(outcome, width)
    if lines := edit_note(outcome, run).lines:
        yield "\n".join(part for line in lines for part in wrap(line, width, "  "))


def leading_paragraphs(
    outcome: Outcome,
    command: Reproduce,
    width: int,
    *,
    full: bool = False,
    only: Collection[str] = (),
) -> Iterator[str]:
    """Yield the leading run, then the lines about other causes.

    full, only  as for `violation.report`
    """
    run = leading_run(outcome)
    if run is None:
        return
    again = command_of(run, command)
    yield from traces(run.outcome, [run.result], lambda _: again, width, full=full, only=only)
    if lines := list(other_causes(outcome, width)):
        yield "\n".join(lines)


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
    from modelcheck.report.trace import violation  # slow to load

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
