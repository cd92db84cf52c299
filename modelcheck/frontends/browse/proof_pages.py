"""Builds the page data of a proof: an overview, and a page for each counterexample."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial

from attrs import evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.model import Check
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, conjunct_count
from modelcheck.core.results.proof import (
    Counterexample,
    ProofResult,
    ProofVerdict,
    QueryResult,
    StepResult,
)
from modelcheck.core.results.proof_runs import as_property_result, run_of
from modelcheck.core.results.proof_stop import Cutoff
from modelcheck.core.results.query_subject import InductiveStep, InitialValue, RankCondition
from modelcheck.core.results.result import Status
from modelcheck.explaining.runs.proofs import explain_proof
from modelcheck.frontends.browse.documents import report_status, run_document
from modelcheck.frontends.browse.page import Document
from modelcheck.frontends.browse.static_report import with_pages
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.pipelines.proofs.result import PipelineProofResult
from modelcheck.report.checks.finding_picture import picture_of_finding
from modelcheck.report.proofs import counterexamples, rank
from modelcheck.report.proofs.open_queries import help_text, line_span
from modelcheck.report.proofs.text import step_text, suggestion_intro, verdict_words
from modelcheck.report.reports import Report, ReportOptions
from modelcheck.report.trace.picture.build import drawn_picture_of
from modelcheck.report.trace.picture.data import Finding, Picture
from modelcheck.support.text import WIDTH, prose, visible, visible_lines

PROOF = "proof "
"""Begins the name of a proof on a page and in an address. A pipeline's has that of its check."""

_CELLS = {"proved": "proved", "unknown": "open", "counterexample": "broken"}
"""The words for the solver's answers, from the best to the worst."""


def with_proof_pages(
    report: Report, file: File, result: ProofResult, options: CheckOptions, layout: ReportOptions
) -> Report:
    """Add the overview of a proof to its report, and after it a page for each counterexample.

    options  those that the `browse` command of each page repeats
    """
    name = PROOF + result.proof.name
    command = partial(options.command, shipped.called(file.path), name, verb="browse")
    documents = list[Document]()
    with layout.guard(f"pages of {result.proof.name} of {file.path}"):
        documents = _documents(report, file, result, command)
    pages = (page | {"check": name, "is_proof": True} for page in documents)
    return evolve(report, about=result.proof.doc or "", pages=tuple(pages))


def _documents(
    report: Report, file: File, result: ProofResult, command: Callable[[str], str]
) -> list[Document]:
    if isinstance(result, PipelineProofResult):  # as in the text, the stages' lemmas are not shown
        table, runs = None, list[Document]()
        if result.outcome is not None and not result.outcome:
            checked = with_pages(report, file, result.outcome, command)
            for run in checked.pages:  # one property may have several runs, with other faults
                is_taken = any(run["property"] == other["property"] for other in runs)
                runs.append(
                    run | {"property": f"{run['property']}-{len(runs)}"} if is_taken else run
                )
    else:
        file = file.for_proofs
        result = explain_proof(result)
        found = counterexamples.of_proof(result)
        table = _table(result, found)
        runs = [_counterexample_document(file, result, one) for one in found]
        runs += (
            _counterexample_document(file, result, one) | {"status": "still open"}
            for one in _open_steps(result, found)
        )
        runs = [run | {"command": command(run["property"])} for run in runs]
    # "proved" must not be the headline of a proof that has a gap.
    verdict = "undecided" if result.status is Status.UNDECIDED else verdict_words(result)
    overview = {
        "kind": "proof",
        "title": f"{result.proof.name}: {verdict}",
        "file": shipped.called(file.path),
        "property": "",
        "status": report_status(report),
        "about": prose(result.proof.doc),
        "lacked_time": _lacked_time(result),
        "line": report.line,
        "details": report.details,
        "table": table,
        "suggestions": _suggestions(result.steps),
        "runs": [(run["title"], run["property"]) for run in runs],
    }
    return [overview, *runs]


def _open_steps(result: ProofResult, shown: Sequence[Counterexample]) -> list[Counterexample]:
    """List the steps at which inference has given up, unless their query is `shown` already."""
    partials = (step.partial for step in result.steps if step.verdict is ProofVerdict.UNKNOWN)
    steps = (one.open.step for one in partials if one and one.open and one.open.step)
    by_query = {counterexamples.query_of(step): step for step in steps}
    taken = set(map(counterexamples.query_of, shown))
    return [step for query, step in by_query.items() if query not in taken]


def _suggestions(steps: Iterable[StepResult]) -> list[Document]:
    """Describe the lemmas that are suggested for these proof steps."""
    return [
        {
            "step": step_text(step.proof_step),
            "intro": suggestion_intro(step.suggestion, step.proof_step),
            "text": "\n".join(visible_lines(step.suggestion.text)),
        }
        for step in steps
        if step.suggestion is not None
    ]


def _key(name: str, conjunct: int, action: str | None) -> str:
    """Name a counterexample in an address, such that it keeps the name when the file is edited."""
    return "-".join(filter(None, [name, str(conjunct + 1), action]))


def _counterexample_document(file: File, result: ProofResult, found: Counterexample) -> Document:
    assert found.explanation is not None and found.explanation.trace is not None
    check = Check(result.proof.name, found.model, ())
    is_assumed = run_of(found) is None
    only = [variable.full_name for variable in found.variables]
    picture = _picture(check, found, result.proof.goal_names, only)
    failed = found.failed_condition
    return run_document(file, check, found.explanation.trace, picture, only=only) | {
        "status": "violation" if found.initial else "not inductive",
        "property": _key(*counterexamples.query_of(found)),
        "settings": counterexamples.instance(found.instance),
        "violated_at": picture.last,
        "kind": "induction" if is_assumed else "run",
        "help": _help(result) if is_assumed else "",
        "suggestions": _suggestions(s for s in result.steps if found in s.counterexamples),
        "excerpt": failed and rank.explained(found, failed, (), "", WIDTH),
        "scenario": None,  # the instance is that of no check
    }


def _help(result: ProofResult) -> str:
    """Return what the report says to do, with each statement on one line."""
    return help_text(result, "", sys.maxsize)


def _picture(
    check: Check, found: Counterexample, goals: Sequence[str], only: Sequence[str]
) -> Picture:
    assert found.explanation is not None and found.explanation.trace is not None
    notes = counterexamples.assumed_notes(found) if run_of(found) is None else []
    if found.failed_condition is not None:
        picture = drawn_picture_of(found.explanation.trace, only=only, field_names=True)
        title = rank.headline(found, found.failed_condition)
        return evolve(picture, finding=Finding(title, violated=True, notes=tuple(notes)))
    picture = picture_of_finding(check, as_property_result(found), only=only, field_names=True)
    finding = picture.finding
    assert finding is not None
    if found.initial:
        notes += counterexamples.false_lemma_notes(found, goals)
    else:
        # As the headline, the property's own message would claim that this can happen.
        notes = [*filter(None, [finding.message]), *notes]
        finding = evolve(finding, title=counterexamples.step_headline(found), message="")
    return evolve(picture, finding=evolve(finding, notes=(*finding.notes, *notes)))


def _lacked_time(result: ProofResult) -> bool:
    """Return true if a proof without a verdict may get one with more time."""
    is_stopped = result.stopped is not None and result.stopped.cause is Cutoff.TIME_UP
    # The search for lemmas ends before the limit, and leaves time for its report.
    has_inferred = any(
        step.proof_step.method == "inference" and not step.is_proved for step in result.steps
    )
    return result.verdict is ProofVerdict.UNKNOWN and (is_stopped or has_inferred)


def _table(result: ProofResult, found: Sequence[Counterexample]) -> Document:
    """Build the table of the conjuncts of goals and lemmas against the actions."""
    keys = {_key(*counterexamples.query_of(one)) for one in found}
    groups = [
        {
            "title": f"{step_text(step.proof_step)}: {verdict_words(result, step)}",
            "rows": list(_rows(step, keys)),
        }
        for step in result.steps
    ]
    queries = [query for step in result.steps for query in step.queries]
    queries.sort(key=lambda query: isinstance(query.about, InductiveStep | RankCondition))
    unasked = (subject for step in result.steps for subject in step.unasked)
    columns = list(dict.fromkeys([*map(_column, queries), *unasked]))
    actions = dict.fromkeys(action.name for action in result.proof.model.actions)
    missing = [action for action in actions if action not in columns]
    return {"columns": columns, "groups": groups, "without_column": missing}


def _column(query: QueryResult) -> str:
    match query.about:
        case RankCondition(condition):
            return condition.action or "the ranking function"
        case InitialValue():
            return "initial values"
        case subject:
            return str(subject)


def _rows(step: StepResult, keys: set[str]) -> Iterator[Document]:
    """Yield a row for each conjunct that has a query, or a run that violates it.

    keys  those of the counterexamples that have a page
    """
    claims = {claim.name: claim for claim in step.proof_step.claims}
    asked: dict[tuple[str, int], list[QueryResult]] = {
        (claim.name, conjunct): []
        for claim in claims.values()
        for conjunct in range(conjunct_count(claim))
    }
    for query in sorted(step.queries, key=lambda query: list(_CELLS).index(query.answer)):
        asked.setdefault((query.name, query.conjunct), []).append(query)
    for (name, conjunct), queries in asked.items():
        run = _key(name, conjunct, None)
        if not (queries or step.unasked or run in keys):
            continue
        cells = {subject: {"status": "open", "reason": "not asked"} for subject in step.unasked}
        for query in queries:  # the worst answer comes last, and so stays
            column = _column(query)
            key = _key(name, conjunct, column)
            is_shown = query.answer == "counterexample" and key in keys
            cells[column] = {"status": _CELLS[query.answer], "reason": query.reason or ""}
            cells[column] |= {"property": key} if is_shown else {}
        span = line_span(claims[name], conjunct) if name in claims else None
        yield {
            "name": "runtime errors" if name == NO_RUNTIME_ERRORS.name else name,
            "line": span and span.line,
            "text": span and visible(" ".join(span.text.split())),
            "run": run if run in keys else None,
            "cells": cells,
        }
