"""Converts the result of a proof to JSON data; docs/reference/json.md describes it."""

from __future__ import annotations

from typing import Any

from attrs import asdict

from modelcheck.model.model import Invariant, Liveness, StepProperty
from modelcheck.report.json_output import place
from modelcheck.report.json_output import run_of as entries_of
from modelcheck.report.proofs import default_proof, partial_proof, rank
from modelcheck.report.proofs.counterexamples import action_of, run_of
from modelcheck.results.proof import (
    Counterexample,
    GoalResult,
    ProofResult,
    ProofVerdict,
    QueryResult,
    RejectedInstance,
    Searched,
)
from modelcheck.source import Span


def record(proof_result: ProofResult) -> dict[str, Any]:
    """Convert the result of a proof to its entry in the JSON document."""
    proof = proof_result.proof
    return {
        "name": proof.name,
        "status": proof_result.status.value,
        "verdict": proof_result.verdict.value,
        "for_any": list(proof.general),
        "settings": proof.fixed_settings.written(),
        "axioms": [each.name for each in proof.axioms],
        "nonvacuous_instance": None if proof_result.alive is None else dict(proof_result.alive),
        "seconds": round(proof_result.seconds, 3),
        "stopped": proof_result.stopped,
        "searched": [_searched(each) for each in proof_result.searched],
        "properties_not_covered": list(proof.uncovered),
        "default": _default(proof_result),
        "module_lemmas": [_goal_result(each) for each in proof_result.module_results],
        "arguments": [_goal_result(each) for each in proof_result.goal_results],
        "runtime_errors": _goal_result(proof_result.runtime_errors),
    }


def _default(of: ProofResult) -> dict[str, Any] | None:
    scope = of.proof.chosen
    if scope is None:
        return None
    return {
        "check": scope.check,
        "lower_bounds": list(scope.lower_bounds),
        "kept_fixed": dict(scope.kept),
        "constants": list(scope.constants),
        "checks_not_covered": list(scope.other_checks),
        "block": default_proof.block(of),
    }


def _goal_result(of: GoalResult) -> dict[str, Any]:
    partial = of.partial if of.verdict is ProofVerdict.UNKNOWN else None
    return {
        "goals": list(of.argument.names),
        "lemmas": [lemma.name for lemma in of.argument.lemmas],
        "method": of.argument.method,
        "k": of.argument.k,
        "verdict": of.verdict.value,
        "reason": of.reason,
        "found": of.lemma_text,
        "partial": None if partial is None else partial_proof.record(partial),
        "queries": [_query(each) for each in of.queries],
        "unasked": list(of.unasked),
        "counterexamples": [_counterexample(each) for each in of.counterexamples],
        "rejected": None if of.rejected is None else _rejected(of.rejected),
        "suggestion": None if of.suggestion is None else asdict(of.suggestion),
        "suggestion_cut_off": of.suggestion_cut_off,
    }


def _searched(of: Searched) -> dict[str, Any]:
    return {"instance": dict(of.instance), "states": of.states, "complete": of.complete}


def _query(of: QueryResult) -> dict[str, Any]:
    return {
        "about": str(of.about),
        "name": of.name,
        "line": of.line + 1,
        "answer": of.answer,
        "seconds": round(of.seconds, 3),
        "reason": of.reason,
    }


def _place(met: Counterexample) -> Span | None:
    """Return the source location of what fails in a counterexample."""
    if met.failure is not None:
        return met.failure.span
    if met.failed_condition is not None:
        return rank.place(met.failed_condition)
    broken = met.model.property(met.name)
    assert isinstance(broken, Invariant | StepProperty | Liveness)
    lines = broken.obligations if isinstance(broken, Liveness) else broken.parts
    return lines[met.line].span


def _rejected(of: RejectedInstance) -> dict[str, Any]:
    return {"instance": dict(of.instance), "variable": of.variable.full_name}


def _counterexample(met: Counterexample) -> dict[str, Any]:
    """Convert a counterexample to JSON data; `trace` begins anywhere, `run` in an initial state."""
    at = _place(met)
    failure = met.failure
    run = run_of(met)
    return {
        "name": met.name,
        "line": met.line + 1,
        "place": None if at is None else place(at),
        "instance": dict(met.instance),
        "trace": entries_of(met.model, met.trace),
        "action": action_of(met),
        "variables": [each.full_name for each in met.variables or met.model.variables],
        "reach": met.reach.value,
        "run": None if run is None else entries_of(met.model, run),
        "loop": met.trace.loop,
        "error": None if failure is None else {"kind": failure.kind, "message": failure.reason},
        "rank": None if met.failed_condition is None else rank.record(met.failed_condition),
    }
