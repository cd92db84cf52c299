"""The report of a proof."""

from __future__ import annotations

from attrs import evolve

from modelcheck.report import proof, proof_json
from modelcheck.report.problems import proof_problems
from modelcheck.report.reports import Report, ReportOptions, assemble
from modelcheck.results.proof import ProofResult
from modelcheck.source import Span


def proof_report(
    result: ProofResult, options: ReportOptions, path: str, at: Span | None, command: str
) -> Report:
    """Build the report of the proof at `at`, which `command` repeats ("" if nothing does)."""
    report = assemble(
        result,
        options,
        path=path,
        name=result.proof.name,
        at=at,
        summary=f"{proof.verdict(result)}: {proof.title(result.proof)}",
        line=proof.summary(result, options.width),
        details=lambda: proof.details(result, command, options.width),
        data=lambda: {"proofs": [proof_json.record(result)]},
        problems=lambda: proof_problems(path, at, result, command),
        seconds=result.seconds,
        stated=proof.stated(result.proof),
    )
    return evolve(report, set_apart=not result)
