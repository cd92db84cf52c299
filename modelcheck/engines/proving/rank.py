"""Explains a failed proof of liveness by a ranking function (`by rank`).

Where a condition is not proved, the search says whether the property is false in a small instance.
If not, the solver gives a state that fails the condition. The reference engine confirms that, and
looks for a reachable state that fails it too.
"""

from __future__ import annotations

from collections.abc import Iterable

from attrs import evolve

from modelcheck.core.model.proof import Proof
from modelcheck.core.model.rank import RankObligation
from modelcheck.core.model.values import State
from modelcheck.core.results.control import Control
from modelcheck.core.results.proof import Counterexample, ProofVerdict, Reach, StepResult
from modelcheck.core.results.trace import Step, Trace
from modelcheck.engines.proving.proof_search import (
    as_counterexample,
    first_finding,
    is_searchable,
    search_instance,
)
from modelcheck.engines.reference.rank import RankChecker, RankViolation
from modelcheck.engines.reference.search import explore
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.reference.shortest import shortest_path, trace_of
from modelcheck.engines.reference.targets import Targets, TraceTarget
from modelcheck.engines.solver.counterexample import scopes
from modelcheck.engines.solver.engine import open_result
from modelcheck.engines.solver.instances import searchable
from modelcheck.engines.solver.rank.prover import STUCK, Example, Prover
from modelcheck.engines.solver.task import Task
from modelcheck.support.limits import Limits

_REFERENCE_STATES = 3_000
"""The reference engine searches this many states faster than the model can be compiled."""


def explained_failure(
    result: StepResult, prover: Prover, failed: RankObligation | str
) -> StepResult:
    """Add to the result of a proof step a run that violates its goal, or else a counterexample.

    failed  the condition that is not proved, or a message if the solver could not be asked

    Raises AssertionError if the reference engine does not confirm the solver's counterexample.
    """
    task = prover.task
    name = prover.ranking.name
    task.on_progress(f"{name}: searching small instances")
    violated = _violated(task, name, scopes(task.proof, task.instances))
    if violated is None and isinstance(failed, RankObligation):
        # The solver's counterexample may need an instance that is not among the small ones.
        violated = _violated(task, name, _instance_of(prover.example(failed)))
    if violated is not None:
        return evolve(result, verdict=ProofVerdict.VIOLATED, counterexamples=(violated,))
    return _explained(result, prover, failed)


def _instance_of(example: Example | None) -> list[tuple[dict[str, int], Proof]]:
    if example is None:
        return []
    return [(dict(example.sizes), searchable(example.proof, example.state) or example.proof)]


# --- a condition that fails --------------------------------------------------------------


def _explained(result: StepResult, prover: Prover, failed: RankObligation | str) -> StepResult:
    """Add to the result why the proof has failed, with a counterexample if one is found."""
    if isinstance(failed, str):
        return evolve(result, verdict=ProofVerdict.UNKNOWN, reason=failed)
    (query, answer) = prover.answers[failed]
    example = prover.example(failed)
    queried = evolve(
        result, queries=(*result.queries, open_result(query, answer, is_refuted=bool(example)))
    )
    if example is None:
        reason = f"the solver could not decide {query.about}"
        if answer.status == "sat":
            reason = f"no finite instance confirms the solver's answer on {query.about}"
        return evolve(queried, verdict=ProofVerdict.UNKNOWN, reason=reason)
    violation, counterexample = _confirmed(prover, example, failed)
    if failed == STUCK and violation.helpers:
        # A fair step does lower the rank: what is wrong is that one cannot rely on it.
        fair = violation.helpers[0]
        # This is the condition that the action fails, which is explained instead, or a message.
        why = prover.unreliable[fair]
        doubted = f"the proof cannot rely on `{fair}`: {why}"
        return _explained(result, prover, doubted if isinstance(why, str) else why)
    return evolve(queried, verdict=ProofVerdict.NOT_INDUCTIVE, counterexamples=(counterexample,))


def _confirmed(
    prover: Prover, example: Example, condition: RankObligation
) -> tuple[RankViolation, Counterexample]:
    """Confirm the solver's example in the reference engine, preferring a reachable one."""
    instance = prover.unlimited.applied_to(
        searchable(example.proof, example.state) or example.proof
    )
    model = evolve(instance.model, properties=())
    ranking = example.ranking
    semantics = Semantics(model)
    checker = RankChecker(semantics, ranking, prover.reliable, prover.unlimited.headroom(model))
    state = example.state
    deadline = prover.task.options.deadline
    violation = checker.violation(condition, state)
    conjuncts = (conjunct for invariant in example.assumed for conjunct in invariant.parts)
    assert all(semantics.evaluate(conjunct, state) for conjunct in conjuncts), (
        "a lemma holds for the solver"
    )
    assert violation is not None, f"the rank of `{ranking.name}` fails for the solver only"
    run = explore(semantics, Limits(states=_REFERENCE_STATES), lambda _: False, Control(deadline))
    # `capacities` are bounds that only this instance has, so they may hide reachable states.
    is_exhaustive = run.complete and not instance.capacities
    reach = Reach.NOT_IN_SCOPE if is_exhaustive else Reach.UNKNOWN
    path = None
    # Such a condition is about initial states only, so no deeper state can be a witness.
    initial = condition.kind == "uncovered" and ranking.demands[condition.demand].initial
    for number, (reached, depth) in enumerate(zip(run.graph.states, run.graph.depths, strict=True)):
        if (initial and depth > 0) or deadline.has_expired:
            reach = Reach.UNKNOWN
            break
        nearest = checker.violation(condition, reached)
        if nearest is not None and not _lacks_steps(semantics, reached, nearest):
            targets = Targets(depth, [TraceTarget(number)])
            path = trace_of(run.graph, shortest_path(run.graph, targets), model.actions)
            reach = Reach.REACHABLE
            violation = nearest
            state = reached
            break
    trace = _ended(Trace((state,), ()), violation)
    return violation, Counterexample(
        prover.task.proof.shown(example.sizes),
        instance.model,
        trace,
        ranking.name,
        ranking.conjunct,
        initial=False,
        reach=reach,
        witness=path and _ended(path, violation),
        failed_condition=violation.failed_condition,
    )


def _lacks_steps(semantics: Semantics, state: State, violation: RankViolation) -> bool:
    """Return true if a violation may only be due to steps that write a key outside the window."""
    states = _ended(Trace((state,), ()), violation).states
    steps = (step for before in states for step in semantics.successors(before))
    return any(step.failure is not None and step.failure.leaves_window for step in steps)


def _ended(trace: Trace, violation: RankViolation) -> Trace:
    """Append to the trace the step that violates the condition, if there is one."""
    step = violation.step
    if step is None or step.after is None:
        return trace
    last = Step(step.action, step.arguments, step.process, step.result)
    return Trace((*trace.states, step.after), (*trace.steps, last))


# --- a property that is false ------------------------------------------------------------


def _violated(
    task: Task, name: str, among: Iterable[tuple[dict[str, int], Proof]]
) -> Counterexample | None:
    """Search the instances for a liveness violation, up to the first that is too large."""
    for sizes, instance in among:
        # No search can check a liveness property whose `forall` ranges over an open set.
        if task.options.deadline.has_expired or not is_searchable(instance, name):
            break
        outcome = search_instance(instance, [name], task.options)
        if outcome is None:
            break
        if (result := first_finding(outcome, [name])) is not None:
            return as_counterexample(task.proof.shown(sizes), outcome.check.model, result)
        if not outcome.complete:
            break
    return None
