"""Finds the places in the source that CI services annotate for a failed check."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from attrs import evolve

from modelcheck.core.model.model import Action, Check
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.leading_run import preferred_run
from modelcheck.core.results.outcome import Outcome, PropertyResult
from modelcheck.core.results.runs.excerpt import quoted
from modelcheck.core.results.selection import unexpected_violations
from modelcheck.report.checks import words
from modelcheck.report.checks.edit_notes import EditNote, edit_note
from modelcheck.report.checks.finding_picture import picture_of_finding
from modelcheck.report.checks.other_runs import command_of
from modelcheck.report.reasons import reason_text
from modelcheck.report.reports import Problem
from modelcheck.report.trace import violation
from modelcheck.report.trace.picture.data import Picture
from modelcheck.report.trace.picture.mermaid import mermaid
from modelcheck.support.diagnostics import Label
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span
from modelcheck.support.text import plural

MAX_IN_A_FLOW = 1000
"""GitHub shows no more places of a trace."""

_NO_NOTE = EditNote()


@frozen
class Subject:
    """The check or proof that has the problems: its file, its name and its place."""

    path: str
    name: str
    at: Span | None


def check_problems(path: str, outcome: Outcome, command: Callable[[str], str]) -> Iterator[Problem]:
    """Yield a problem for each violation that the check does not expect, the leading one first.

    If a violation also occurs without faults, the problem shows that run. A check that fails
    without a violation gets a problem only if there is something to say about its edits. The run of
    a neighbour that withholds the pass is a problem too.

    command  maps a property's name to the command line that shows its trace
    """
    subject = Subject(path, outcome.check.name, outcome.check.span)
    violations = unexpected_violations(outcome)
    for result in violations:
        run = preferred_run(outcome, result)
        again = command_of(run, command)
        yield violation_problem(
            subject, run.outcome.check, run.result, again, edit_note(outcome, run)
        )
    objections = [n for n in CheckResult.of(outcome).neighbours if n.withholds_pass]
    for neighbour in objections[:1]:  # as in the text
        if neighbour.outcome is not None and neighbour.violation is not None:
            larger = evolve(subject, name=f"{subject.name} with {neighbour.change}")
            check = neighbour.outcome.check
            yield violation_problem(larger, check, neighbour.violation, neighbour.command)
    if not violations and (note := edit_note(outcome, None)).lines:
        message = "\n".join([f"{subject.name}: {'; '.join(words.unmet(outcome))}", *note.lines])
        yield Problem("not-as-expected", "not as expected", message, subject.at, edit=note.place)


def violation_problem(
    subject: Subject, check: Check, result: PropertyResult, command: str, note: EditNote = _NO_NOTE
) -> Problem:
    """Build the problem for a violated property, with its trace as a flow and as a diagram."""
    explanation = violation.excerpt_of(result)
    headline = ": ".join(filter(None, (words.finding(result), explanation.message)))
    values = tuple(_label(mark.span, mark.text) for mark in explanation.marks if mark.text)
    reasons = filter(
        None, (result.failure.reason if result.failure else None, reason_text(result.reason))
    )
    picture = None if result.trace is None else picture_of_finding(check, result, summarised=False)
    deciding = None if picture is None else picture.deciding
    about_steps = () if deciding is None else (deciding.headline, deciding.detail)
    opening = (*filter(None, about_steps), *note.lines)
    lines = [
        f"{subject.name}: {headline}",
        *opening,
        *reasons,
        *dict.fromkeys(label.text for label in values),
        *explanation.all_notes,
    ]
    message = "\n".join([*lines, f"reproduce: {command}"])
    at = in_file(subject, explanation.use or explanation.at)
    if explanation.use is not None and explanation.at is not None:
        values = (Label(explanation.at, "the violated line of the template"), *values)
    title = result.name if result.kind == result.name else f"{result.name} is violated"
    problem = Problem(f"violated/{result.name}", title, message, at, values, edit=note.place)
    if result.at_limit is not None:
        problem = evolve(problem, rule="at-limit", title="not decided because of a limit")
    if result.trace is None or picture is None or at is None:
        return problem
    places = [_head(step.action) or at for step in result.trace.steps]
    flow = (*_flow(picture, places), Label(explanation.at or at, headline))
    excerpt = violation.violation(result, command)
    return evolve(
        problem,
        flow=flow,
        diagram=mermaid(picture),
        excerpt=excerpt,
        opening="\n".join(opening),
    )


def _label(span: Span, text: str) -> Label:
    """Put a mark's expression before its text, which is a value such as `= 3`, or a remark."""
    separator = " " if text.startswith("=") else ": "
    return Label(span, f"{quoted(span)}{separator}{text}")


def in_file(subject: Subject, span: Span | None) -> Span | None:
    """Return `span` if it is in the subject's file, or else the subject's own location.

    An imported file may lie outside the repository.
    """
    return span if span is not None and span.source.path == subject.path else subject.at


def _head(action: Action) -> Span | None:
    """Return the span from the action's name to its last guard."""
    head = action.span
    last = action.guards[-1].span if action.guards else None
    # The guard of a whole process is written above its actions.
    is_below = head and last and last.source is head.source and last.start > head.start
    return head.to(last) if head and last and is_below else head


def _flow(picture: Picture, places: list[Span]) -> Iterator[Label]:
    """Yield a label for each step and its changes; the middle of a long trace is only counted."""
    kept = MAX_IN_A_FLOW // 2 - 1
    before = 0
    for row in picture.rows[1:]:
        if kept < row.number <= picture.last - kept:
            continue
        if row.number > before + 1:
            yield Label(places[before], f"{plural(row.number - before - 1, 'step')} left out")
        fault = " (fault)" if row.fault else ""
        description = [f"step {row.number}: {row.label}{fault}"]
        description += [f"{lane}: {text}" for lane, text in row.named.items()]
        if picture.deciding and row.number in picture.blamed:
            is_deciding = row.number == picture.deciding.step
            description.append("this is the deciding step" if is_deciding else "this step differs")
        if picture.loop == row.number - 1:
            description.append(picture.with_shift("the steps from here on repeat forever"))
        yield Label(places[row.number - 1], "; ".join(description))
        before = row.number
