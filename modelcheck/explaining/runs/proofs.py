"""Explains the counterexamples of a proof."""

from __future__ import annotations

from attrs import evolve

from modelcheck.core.results.proof import Counterexample, ProofResult, StepResult
from modelcheck.core.results.proof_runs import as_property_result, run_of
from modelcheck.core.results.runs.explained import ExplainedRun, ExplainedTrace
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.runs.disabled import why_disabled
from modelcheck.explaining.runs.excerpts import violation_excerpt
from modelcheck.explaining.runs.results import with_short_message
from modelcheck.explaining.runs.traces import explain_trace

_MOST_ACTIONS = 6


def explain_proof(result: ProofResult) -> ProofResult:
    """Return the result of a proof in which each counterexample has its `explanation`."""
    return evolve(
        result,
        module_results=tuple(map(_explained_step, result.module_results)),
        goal_results=tuple(map(_explained_step, result.goal_results)),
        runtime_errors=_explained_step(result.runtime_errors),
    )


def _explained_step(result: StepResult) -> StepResult:
    result = evolve(result, counterexamples=tuple(map(_explained, result.counterexamples)))
    partial = result.partial
    if partial is None or partial.open is None or (step := partial.open.step) is None:
        return result
    goal = evolve(partial.open, step=_explained(step))
    return evolve(result, partial=evolve(partial, open=goal))


def _explained(counterexample: Counterexample) -> Counterexample:
    if counterexample.explanation is not None:
        return counterexample
    model = counterexample.model
    trace = _shown_trace(counterexample)
    if (failed := counterexample.failed_condition) is None:
        result = with_short_message(model, as_property_result(counterexample))
        explanation = ExplainedRun(trace, violation_excerpt(model, result))
    else:
        notes = _fair_steps(counterexample) if failed.condition.kind == "stuck" else []
        explanation = ExplainedRun(trace, fair_steps=tuple(notes))
    return evolve(counterexample, explanation=explanation)


def _shown_trace(counterexample: Counterexample) -> ExplainedTrace:
    """Explain the run of a counterexample, or else its steps from the assumed state."""
    run = run_of(counterexample)
    # An assumed state may be unreachable only because of its private variables.
    model = evolve(counterexample.model, shows_private=run is None)
    return explain_trace(model, counterexample.trace if run is None else run)


def _fair_steps(counterexample: Counterexample) -> list[str]:
    """Return a note for each fair action on why it does not lower the rank."""
    semantics = Semantics(counterexample.model)
    state = counterexample.trace.states[-1]
    steps = [step for step in semantics.successors(state) if step.enabled]
    notes = []
    fair_actions = (action for action in counterexample.model.actions if action.fairness)
    for action in fair_actions:
        own = [step for step in steps if step.action is action]
        if not own:
            notes.append(why_disabled(semantics, action, state))
        elif all(step.after is None for step in own):
            notes.append(
                f"`{action.name}` raises a runtime error: "
                f"{own[0].failure and own[0].failure.reason}"
            )
        else:
            notes.append(f"`{action.name}` is enabled, but does not always decrease the rank")
    return notes[:_MOST_ACTIONS] or ["no action is `fair`"]
