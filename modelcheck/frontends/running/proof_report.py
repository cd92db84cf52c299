"""The report of a proof."""

from __future__ import annotations

from functools import cache, partial

from attrs import evolve

from modelcheck.core.results.proof import ProofResult
from modelcheck.explaining.runs.outcomes import explain_runs
from modelcheck.explaining.runs.proofs import explain_proof
from modelcheck.pipelines.proofs.report import pipeline_report
from modelcheck.pipelines.proofs.result import PipelineProofResult
from modelcheck.report.checks.other_runs import Reproduce
from modelcheck.report.proofs import json_output as proof_json
from modelcheck.report.proofs import text as proof_text
from modelcheck.report.proofs.default_proof import uncovered_checks_note
from modelcheck.report.proofs.problems import proof_problems
from modelcheck.report.reports import Report, ReportOptions, assemble
from modelcheck.support.source import Span


def proof_report(
    result: ProofResult,
    options: ReportOptions,
    path: str,
    at: Span | None,
    command: str,
    trace: Reproduce = lambda _: "",
) -> Report:
    """Build the report of the proof at `at`, which `command` repeats ("" if nothing does).

    trace  for a pipeline, gives the command that shows the violation of a property
    """
    if isinstance(result, PipelineProofResult):
        if result.outcome is not None:
            with options.guard(f"report of {result.proof.name} of {path}"):
                result = evolve(result, outcome=explain_runs(result.outcome, options.wanted))
        return pipeline_report(result, options, path, trace)
    explained = cache(partial(explain_proof, result))
    headline = f"{proof_text.verdict_words(result)}: {proof_text.title(result.proof)}"
    uncovered = [*uncovered_checks_note(result.proof), *proof_text.uncovered_note(result)]
    report = assemble(
        result,
        options,
        path=path,
        name=result.proof.name,
        at=at,
        summary="; ".join([headline, *uncovered]),
        line=proof_text.summary(result, options.width),
        details=lambda: proof_text.details(explained(), command, options.width),
        data=lambda: {"proofs": [proof_json.record(result)]},
        problems=lambda: proof_problems(path, at, explained(), command),
        seconds=result.seconds,
        stated=proof_text.stated(result.proof),
    )
    return evolve(report, set_apart=not result)
