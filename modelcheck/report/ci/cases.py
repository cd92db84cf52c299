"""The results of checks, proofs and diagnostics as plain data, shared by all CI report formats."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Literal, TypeAlias

from attrs import evolve

from modelcheck.diagnose.blame import quoted
from modelcheck.diagnostics import Diagnostic, Label
from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Action, Model
from modelcheck.report import proof, rank, snippet, summary, violation, words
from modelcheck.report.finding_picture import picture_of_finding
from modelcheck.report.reasons import reason_text
from modelcheck.report.trace.picture.data import Picture
from modelcheck.report.trace.picture.mermaid import mermaid
from modelcheck.results.outcome import Outcome, PropertyResult
from modelcheck.results.proof import ProofResult
from modelcheck.source import Span
from modelcheck.text import plural

Status: TypeAlias = Literal["passed", "failed", "not decided", "error", "warning"]
"""Passed means as expected: a violation that the file expects has passed."""

MOST_IN_A_FLOW = 1000
"""GitHub shows no more places of a trace."""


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
    """

    rule: str
    title: str
    message: str
    at: Span | None
    related: tuple[Label, ...] = ()
    flow: tuple[Label, ...] = ()
    diagram: str = ""
    excerpt: str = ""


@frozen
class Case:
    """One test case of a CI report: a check, a proof, a diagnostic, or a fatal error.

    path         of its file; "" if it has none
    description  the result in one line
    text         the traces and excerpts, as the log has them
    problems     at least one, unless it has passed
    """

    path: str
    name: str
    at: Span | None
    status: Status
    description: str
    text: str = ""
    problems: tuple[Problem, ...] = ()
    seconds: float = 0.0


def plain(path: str, name: str, at: Span | None, status: Status, description: str) -> Case:
    """Build a CI case without a trace; unless it passed, its description is its only problem."""
    if status == "passed":
        return Case(path, name, at, status, description)
    title = "not as expected" if status == "failed" else status
    problem = Problem(title.replace(" ", "-"), title, f"{name}: {description}", at)
    return Case(path, name, at, status, description, problems=(problem,))


def of_diagnostic(diagnostic: Diagnostic, status: Status) -> Case:
    """Build the CI case for a diagnostic; one about an option such as `-D` has no location."""
    primary = diagnostic.primary
    id_ = diagnostic.id
    at = primary.span if primary and os.path.isfile(primary.span.source.path) else None
    lines = [diagnostic.headline, *diagnostic.notes, *(f"help: {h}" for h in diagnostic.help)]
    problem = Problem(id_, id_.replace("-", " "), "\n".join(lines), at, diagnostic.labels)
    path = at.source.path if at else ""
    text = snippet.diagnostic(diagnostic)
    return Case(path, id_, at, status, diagnostic.headline, text, (problem,))


def with_violations(case: Case, outcome: Outcome, command: Callable[[str], str]) -> Case:
    """Add the outcome's unexpected violations, with their traces, to a CI case.

    command  maps a property's name to the command line that shows its trace
    """
    texts = []
    problems = []
    for group in violation.by_trace(words.unexpected_violations(outcome)):
        for result in group:
            first = result is group[0]
            again = command(result.name)
            texts.append(violation.report(outcome, result, command=again, with_trace=first))
            model = result.model_of_trace(outcome.check.model)
            problems.append(_violated(case, model, result, again))
    if case.status == "failed" and problems:
        case = evolve(case, problems=())
    return evolve(case, text="\n\n".join(texts), problems=(*case.problems, *problems))


def of_check(path: str, outcome: Outcome, status: Status, result_text: str) -> Case:
    """Build the CI case for a check, without its violations, which `with_violations` adds.

    result_text  the result as the check's line in the log states it
    """
    check = outcome.check
    phrases = [result_text, str(check.model.settings), *summary.remarks(outcome)]
    description = "; ".join(each.strip() for each in phrases if each)
    return evolve(
        plain(path, check.name, check.span, status, description), seconds=outcome.stats.seconds
    )


def of_proof(path: str, at: Span, proof_result: ProofResult, status: Status, command: str) -> Case:
    """Build the CI case for a proof, with a problem for each counterexample.

    A counterexample to induction is not a run, so it has neither a flow nor a diagram.
    """
    description = f"{proof.verdict(proof_result)}: {proof.title(proof_result.proof)}"
    case = plain(path, proof_result.proof.name, at, status, description)
    problems = []
    for met in filter(None, (each.counterexample for each in proof_result.lines)):
        if met.failed_condition is not None:
            title = rank.headline(met, met.failed_condition)
            place = rank.place(met.failed_condition)
        elif proof.run_of(met) is None:
            title = f"{met.name} is not inductive"
            if met.failure is not None:
                title = f"no lemma rules out a runtime error: {met.failure.reason}"
            place = violation.explained(met.model, proof.as_property_result(met)).at
        else:
            problems.append(_violated(case, met.model, proof.as_property_result(met), command))
            continue
        message = f"{case.name}: {title}\nreproduce: {command}"
        rule = f"not-inductive/{met.name if met.failure is None else met.failure.kind}"
        problems.append(Problem(rule, title, message, _in_file(case, place)))
    if (rejected := proof_result.runtime_errors.rejected) is not None:
        title = proof.rejected_headline(rejected)
        place = rejected.variable.span
        message = f"{case.name}: {title}\nreproduce: {command}"
        problems.append(Problem("initial-range", title, message, _in_file(case, place)))
    text = "" if status == "passed" else proof.report(proof_result, command)
    return evolve(
        case, text=text, problems=tuple(problems) or case.problems, seconds=proof_result.seconds
    )


def _violated(case: Case, model: Model, result: PropertyResult, command: str) -> Problem:
    explanation = violation.explained(model, result)
    headline = words.finding(result)
    values = tuple(
        Label(m.span, f"{quoted(m.span)}: {m.text}") for m in explanation.marks if m.text
    )
    reasons = filter(
        None, (result.failure.reason if result.failure else None, reason_text(result.reason))
    )
    lines = [
        f"{case.name}: {headline}",
        *reasons,
        *(each.text for each in values),
        *explanation.all_notes,
    ]
    message = "\n".join([*lines, f"reproduce: {command}"])
    at = _in_file(case, explanation.at)
    title = result.name if result.kind == result.name else f"{result.name} is violated"
    problem = Problem(f"violated/{result.name}", title, message, at, values)
    if result.trace is None or at is None:
        return problem
    picture = picture_of_finding(model, result)
    places = [_head(step.action) or at for step in result.trace.steps]
    flow = (*_flow(picture, places), Label(explanation.at or at, headline))
    excerpt = violation.violation(model, result, command)
    return evolve(problem, flow=flow, diagram=mermaid(picture), excerpt=excerpt)


def _in_file(case: Case, span: Span | None) -> Span | None:
    """Return `span` if it is in the case's file, or else the case's own location.

    An imported file may lie outside the repository.
    """
    return span if span is not None and span.source.path == case.path else case.at


def _head(action: Action) -> Span | None:
    """Return the span from the action's name to its last guard."""
    head = action.span
    last = action.guards[-1].span if action.guards else None
    # The guard of a whole process is written above its actions.
    is_below = head and last and last.source is head.source and last.start > head.start
    return head.to(last) if head and last and is_below else head


def _flow(picture: Picture, places: list[Span]) -> Iterator[Label]:
    """Yield a label for each step and its changes; the middle of a long trace is only counted."""
    kept = MOST_IN_A_FLOW // 2 - 1
    before = 0
    for row in picture.rows[1:]:
        if kept < row.number <= picture.last - kept:
            continue
        if row.number > before + 1:
            yield Label(places[before], f"{plural(row.number - before - 1, 'step')} left out")
        fault = " (fault)" if row.fault else ""
        description = [f"step {row.number}: {row.label}{fault}"]
        description += [f"{lane}: {text}" for lane, text in row.named.items()]
        if picture.loop == row.number - 1:
            description.append("the steps from here on repeat forever")
        yield Label(places[row.number - 1], "; ".join(description))
        before = row.number


def path_from(root: Path, path: str) -> Path:
    """Return `path` relative to the repository `root`, or absolute if it lies outside."""
    whole = Path(path).resolve()
    return whole.relative_to(root) if whole.is_relative_to(root) else whole
