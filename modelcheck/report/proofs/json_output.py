"""Converts the result of a proof to JSON data; docs/reference/json.md describes it."""

from __future__ import annotations

from typing import Any

from attrs import asdict

from modelcheck.core.model.model import Invariant, Liveness, StepProperty
from modelcheck.core.model.proof import ProofStep
from modelcheck.core.results.proof import (
    Counterexample,
    ProofResult,
    ProofVerdict,
    QueryResult,
    RejectedInstance,
    Searched,
    StepResult,
)
from modelcheck.core.results.proof_runs import run_of
from modelcheck.core.results.query_subject import InitialValue
from modelcheck.report.json_output import place
from modelcheck.report.json_output import run_of as entries_of
from modelcheck.report.proofs import default_proof, open_queries, partial_proof, rank
from modelcheck.report.proofs.counterexamples import action_of
from modelcheck.support.source import Span


def record(proof_result: ProofResult) -> dict[str, Any]:
    """Convert the result of a proof to its entry in the JSON document."""
    proof = proof_result.proof
    return {
        "name": proof.name,
        "status": proof_result.status.value,
        "verdict": proof_result.verdict.value,
        "for_any": list(proof.general),
        "settings": proof.fixed_settings.written(),
        "axioms": [axiom.name for axiom in proof.axioms],
        "nonvacuous_instance": None if proof_result.alive is None else dict(proof_result.alive),
        "seconds": round(proof_result.seconds, 3),
        "stopped": None if proof_result.stopped is None else str(proof_result.stopped),
        "only": list(proof_result.only),
        "searched": [_searched(searched) for searched in proof_result.searched],
        "notes": list(open_queries.about_no_answer(proof_result)),
        "properties_not_covered": list(proof.uncovered),
        "checks_not_finished": list(proof_result.unfinished_checks),
        "default": _default(proof_result),
        "pipeline": None,
        "module_lemmas": [_step_result(result) for result in proof_result.module_results],
        "arguments": [_step_result(result) for result in proof_result.goal_results],
        "runtime_errors": _step_result(proof_result.runtime_errors),
    }


def _default(proof_result: ProofResult) -> dict[str, Any] | None:
    scope = proof_result.proof.chosen
    if scope is None:
        return None
    return {
        "check": scope.check,
        "lower_bounds": list(scope.lower_bounds),
        "kept_fixed": dict(scope.kept),
        "constants": list(scope.constants),
        "checks_not_covered": list(scope.other_checks),
        "block": default_proof.block(proof_result),
    }


def _step_result(result: StepResult) -> dict[str, Any]:
    partial = result.partial if result.verdict is ProofVerdict.UNKNOWN else None
    return {
        "goals": list(result.proof_step.names),
        "lemmas": [lemma.name for lemma in result.proof_step.lemmas],
        "method": result.proof_step.method,
        "k": result.proof_step.k,
        "verdict": result.verdict.value,
        "reason": result.reason,
        "found": result.lemma_text,
        "quorum": None if result.quorum is None else asdict(result.quorum),
        "partial": None if partial is None else partial_proof.record(partial),
        "queries": [_query(query, result) for query in result.queries],
        "unasked": list(result.unasked),
        "counterexamples": list(map(_counterexample, result.counterexamples)),
        "rejected": None if result.rejected is None else _rejected(result.rejected),
        "suggestion": None if result.suggestion is None else asdict(result.suggestion),
        "suggestion_cut_off": result.suggestion_cut_off,
    }


def _searched(searched: Searched) -> dict[str, Any]:
    return {
        "instance": dict(searched.instance),
        "states": searched.states,
        "complete": searched.complete,
    }


def _query(query: QueryResult, result: StepResult) -> dict[str, Any]:
    at = None if query.answer == "proved" else _line_of(query, result.proof_step)
    return {
        "about": str(query.about),
        "name": query.name,
        "line": query.conjunct + 1,
        "place": None if at is None else place(at),
        "answer": query.answer,
        "seconds": round(query.seconds, 3),
        "reason": query.reason,
        "open_part": open_queries.part_text(query),
        "inductive_at": [dict(instance) for instance in query.inductive_at],
        "cached": query.is_cached,
    }


def _line_of(query: QueryResult, step: ProofStep) -> Span | None:
    """Return the source location of the line that a query is about; None for runtime errors."""
    if isinstance(query.about, InitialValue):
        return query.about.variable.span
    for claim in step.claims:
        if claim.name == query.name:
            return open_queries.line_span(claim, query.conjunct)
    for ranking in step.rankings:
        if (ranking.name, ranking.conjunct) == (query.name, query.conjunct):
            return ranking.obligation.span
    return None


def _place(counterexample: Counterexample) -> Span | None:
    """Return the source location of what fails in a counterexample."""
    if counterexample.failure is not None:
        return counterexample.failure.span
    if counterexample.failed_condition is not None:
        return rank.place(counterexample.failed_condition)
    broken = counterexample.model.property(counterexample.name)
    assert isinstance(broken, Invariant | StepProperty | Liveness)
    lines = broken.obligations if isinstance(broken, Liveness) else broken.parts
    return lines[counterexample.conjunct].span


def _rejected(rejection: RejectedInstance) -> dict[str, Any]:
    return {"instance": dict(rejection.instance), "variable": rejection.variable.full_name}


def _counterexample(counterexample: Counterexample) -> dict[str, Any]:
    """Convert a counterexample to JSON data; `trace` begins anywhere, `run` in an initial state."""
    at = _place(counterexample)
    failure = counterexample.failure
    run = run_of(counterexample)
    return {
        "name": counterexample.name,
        "line": counterexample.conjunct + 1,
        "place": None if at is None else place(at),
        "instance": dict(counterexample.instance),
        "trace": entries_of(counterexample.model, counterexample.trace),
        "action": action_of(counterexample),
        "variables": [
            variable.full_name
            for variable in counterexample.variables or counterexample.model.variables
        ],
        "reach": counterexample.reach.value,
        "run": None if run is None else entries_of(counterexample.model, run),
        "loop": counterexample.trace.loop,
        "error": None if failure is None else {"kind": failure.kind, "message": failure.reason},
        "rank": None
        if counterexample.failed_condition is None
        else rank.record(counterexample.failed_condition),
    }
