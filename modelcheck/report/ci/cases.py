"""What came of each check, proof and diagnostic, as plain data that a worker can hand over."""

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
    """One thing to point at in a file.

    rule     `violated/NoLostUpdate`, `not-decided`, or the id of a diagnostic
    title    the rule in words
    at       None if it has no place
    related  further places: the values of terms, declarations
    flow     the steps of the trace, each at its action, then the violation
    diagram  the trace as Mermaid; "" without a trace
    excerpt  what stands below the diagram: the violated lines with their values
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
    """A check, a proof, a diagnostic, or the reason why the whole call ended.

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
    """A case without a trace: its problem, if it has not passed, is what is said of it."""
    if status == "passed":
        return Case(path, name, at, status, description)
    title = "not as expected" if status == "failed" else status
    problem = Problem(title.replace(" ", "-"), title, f"{name}: {description}", at)
    return Case(path, name, at, status, description, problems=(problem,))


def of_diagnostic(diagnostic: Diagnostic, status: Status) -> Case:
    """In the file that it points at. One that points at an option, such as `-D`, has no place."""
    primary, id_ = diagnostic.primary, diagnostic.id
    at = primary.span if primary and os.path.isfile(primary.span.source.path) else None
    lines = [diagnostic.headline, *diagnostic.notes, *(f"help: {h}" for h in diagnostic.help)]
    problem = Problem(id_, id_.replace("-", " "), "\n".join(lines), at, diagnostic.labels)
    path, text = at.source.path if at else "", snippet.diagnostic(diagnostic)
    return Case(path, id_, at, status, diagnostic.headline, text, (problem,))


def with_violations(case: Case, outcome: Outcome, command: Callable[[str], str]) -> Case:
    """With what the outcome violates against expectation. `command` shows a property's trace."""
    texts, problems = [], []
    for group in violation.by_trace(words.unexpected_violations(outcome)):
        for found in group:
            first, again = found is group[0], command(found.name)
            texts.append(violation.report(outcome, found, command=again, with_trace=first))
            problems.append(_violated(case, outcome.check.model, found, again))
    if case.status == "failed" and problems:
        case = evolve(case, problems=())
    return evolve(case, text="\n\n".join(texts), problems=(*case.problems, *problems))


def of_check(path: str, outcome: Outcome, status: Status, told: str) -> Case:
    """Without its violations. `told` is what the check's line in the log says."""
    check = outcome.check
    clauses = [told, words.settings(check.model.settings), *summary.remarks(outcome)]
    description = "; ".join(each.strip() for each in clauses if each)
    return evolve(
        plain(path, check.name, check.span, status, description), seconds=outcome.stats.seconds
    )


def of_proof(path: str, at: Span, proved: ProofResult, status: Status, command: str) -> Case:
    """A counterexample to induction is no run, so it has neither a flow nor a diagram."""
    description = f"{proof.verdict(proved)}: {proof.title(proved.proof)}"
    case = plain(path, proved.proof.name, at, status, description)
    problems = []
    for met in filter(None, (each.counterexample for each in proved.lines)):
        if met.failed_condition is not None:
            title, place = (
                rank.headline(met, met.failed_condition),
                rank.place(met.failed_condition),
            )
        elif proof.run_of(met) is None:
            title = f"{met.name} is not inductive"
            if met.failure is not None:
                title = f"no lemma excludes a runtime error: {met.failure.reason}"
            place = violation.explained(met.model, proof.as_found(met)).at
        else:
            problems.append(_violated(case, met.model, proof.as_found(met), command))
            continue
        message = f"{case.name}: {title}\nreproduce: {command}"
        rule = f"not-inductive/{met.name if met.failure is None else met.failure.kind}"
        problems.append(Problem(rule, title, message, _in_file(case, place)))
    if (rejected := proved.runtime_errors.rejected) is not None:
        title, place = proof.rejected_headline(rejected), rejected.variable.span
        message = f"{case.name}: {title}\nreproduce: {command}"
        problems.append(Problem("initial-range", title, message, _in_file(case, place)))
    text = "" if status == "passed" else proof.report(proved, command)
    return evolve(
        case, text=text, problems=tuple(problems) or case.problems, seconds=proved.seconds
    )


def _violated(case: Case, model: Model, found: PropertyResult, command: str) -> Problem:
    told, headline = violation.explained(model, found), words.finding(found)
    values = tuple(Label(m.span, f"{quoted(m.span)}: {m.text}") for m in told.marks if m.text)
    reasons = filter(
        None, (found.failure.reason if found.failure else None, reason_text(found.reason))
    )
    lines = [f"{case.name}: {headline}", *reasons, *(each.text for each in values), *told.all_notes]
    message, at = "\n".join([*lines, f"reproduce: {command}"]), _in_file(case, told.at)
    title = found.name if found.kind == found.name else f"{found.name} is violated"
    problem = Problem(f"violated/{found.name}", title, message, at, values)
    if found.trace is None or at is None:
        return problem
    picture = picture_of_finding(model, found)
    places = [_head(step.action) or at for step in found.trace.steps]
    flow = (*_flow(picture, places), Label(told.at or at, headline))
    excerpt = violation.violation(model, found, command)
    return evolve(problem, flow=flow, diagram=mermaid(picture), excerpt=excerpt)


def _in_file(case: Case, span: Span | None) -> Span | None:
    """The place, or else that of the check: what a file imports may be in no repository."""
    return span if span is not None and span.source.path == case.path else case.at


def _head(action: Action) -> Span | None:
    """From the name of the action to its last guard."""
    head, last = action.span, action.guards[-1].span if action.guards else None
    return head.to(last) if head and last and last.source is head.source else head


def _flow(picture: Picture, places: list[Span]) -> Iterator[Label]:
    """Each step and what it changes; of a long trace the middle is only counted."""
    kept, before = MOST_IN_A_FLOW // 2 - 1, 0
    for row in picture.rows[1:]:
        if kept < row.number <= picture.last - kept:
            continue
        if row.number > before + 1:
            yield Label(places[before], f"{plural(row.number - before - 1, 'step')} left out")
        description = [f"step {row.number}: {row.label}{' (fault)' * row.fault}"]
        description += [f"{lane}: {text}" for lane, text in row.named.items()]
        if picture.loop == row.number - 1:
            description.append("the steps from here on repeat for ever")
        yield Label(places[row.number - 1], "; ".join(description))
        before = row.number


def path_from(root: Path, path: str) -> Path:
    """The path from the root of the repository; absolute if the file lies elsewhere."""
    whole = Path(path).resolve()
    return whole.relative_to(root) if whole.is_relative_to(root) else whole
