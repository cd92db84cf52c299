"""The renderers, for tests that give them the bare result of a search.

A renderer only formats. Each function here first explains its argument, as a front end does.
"""

from __future__ import annotations

from modelcheck.core.model.model import Check
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.explaining.runs.outcomes import explain_runs
from modelcheck.explaining.runs.proofs import explain_proof
from modelcheck.explaining.runs.results import explain_for_record, explain_result
from modelcheck.explaining.runs.traces import explain_trace
from modelcheck.frontends.browse import documents
from modelcheck.report.checks import finding_picture, json_output, markdown, problems
from modelcheck.report.proofs import problems as problems_of_proofs
from modelcheck.report.proofs import text as proof_text
from modelcheck.report.trace import table as tables
from modelcheck.report.trace import violation as violations
from modelcheck.report.trace.picture import build


def fully_explained(outcome):
    return explain_runs(outcome, Wanted.ALL)


def deciding_of(check, result):
    return explain_result(check, result).explanation.deciding


def explained(model, result):
    """The excerpt of a violation."""
    return _in_model(model, result).explanation.excerpt


def violation(model, result, *arguments, **options):
    return violations.violation(_in_model(model, result), *arguments, **options)


def _in_model(model, result):
    return explain_result(Check("", model, ()), result)


def report(outcome, result, **options):
    return violations.report(outcome, explain_result(outcome.check, result), **options)


def table(model, trace, **options):
    return tables.table(explain_trace(model, trace), **options)


def picture_of(model, trace, **options):
    return build.picture_of(explain_trace(model, trace), **options)


def drawn_picture_of(model, trace, **options):
    return build.drawn_picture_of(explain_trace(model, trace), **options)


def picture_of_finding(check, result, **options):
    return finding_picture.picture_of_finding(check, explain_result(check, result), **options)


def check_as_json(outcome, *arguments):
    return json_output.check(fully_explained(outcome), *arguments)


def check_problems(path, outcome, command):
    return problems.check_problems(path, fully_explained(outcome), command)


def pages(file, about, check, findings, **options):
    results = [explain_for_record(check, result) for result in findings]
    return markdown.pages(file, about, check, results, **options)


def findings(result, *arguments, **options):
    return proof_text.findings(explain_proof(result), *arguments, **options)


def proof_problems(path, at, result, command):
    return problems_of_proofs.proof_problems(path, at, explain_proof(result), command)


def rest_of_report(early, result):
    return proof_text.rest_of_report(early, explain_proof(result))


def run_document(file, check, trace, picture, **options):
    explained = explain_trace(check.model, trace)
    return documents.run_document(file, check, explained, picture, **options)
