"""Tries the induction of one proof step, without explaining a failure.

Two checks that every proof needs are here too: that the initial values fit their types, and that
the encoding does not rule out all initial states.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import starmap

from attrs import evolve

from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import Proof, ProofStep
from modelcheck.core.model.size_conditions import SizeCondition
from modelcheck.core.results.proof import ProofVerdict, QueryResult, RejectedInstance, StepResult
from modelcheck.core.results.query_subject import BaseCase, InitialValue
from modelcheck.engines.solver import initial_values
from modelcheck.engines.solver.counterexample import solvers_sizes
from modelcheck.engines.solver.formulas.algebra import equal
from modelcheck.engines.solver.formulas.handles import defining_handles
from modelcheck.engines.solver.formulas.scalars import value_of
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.formulas.system import System
from modelcheck.engines.solver.instances import allowed_state
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask, ask_all, ask_briefly, ask_cheaply
from modelcheck.engines.solver.query import Answer, Query, build_query
from modelcheck.engines.solver.task import Task


def try_induction(
    task: Task,
    step: ProofStep,
    known: tuple[Invariant, ...],
    solve: Callable[[Query, ProofOptions], Answer] = ask_cheaply,
    retries: Callable[[Query], Iterable[ProofOptions]] = lambda _: (),
) -> StepResult | None:
    """Prove a proof step by induction, or return None at the first query that is not proved.

    retries  gives the limits of further attempts at a query that `solve` has not proved

    Unlike `engines/proving/table.py`, it spends no time on explaining a failure.
    """
    answered = []
    try:
        for query in task.induction(step, known).queries():
            answer = solve(query, task.options)
            if answer.status != "unsat":
                for limits in retries(query):
                    if (answer := ask(query, limits)).status == "unsat":
                        break
            if answer.status != "unsat":
                return None
            answered.append((query, answer))
    except Unsupported:
        return None
    return StepResult(step, ProofVerdict.PROVED, tuple(starmap(task.proved, answered)))


def prove_initial_values(task: Task, sizes: Sequence[SizeCondition]) -> StepResult:
    """Prove that the constant initial values fit their types, at sizes that meet the conditions."""
    queries = (misfit.query(sizes) for misfit in initial_values.misfits(task.proof))
    result = StepResult(task.proof.runtime_errors, ProofVerdict.UNKNOWN, ())
    try:
        for query, answer in ask_all(queries, task.options):
            if answer.status != "unsat":
                return _misfit(task, result, query, answer)
            result = evolve(result, queries=(*result.queries, task.proved(query, answer)))
    except Unsupported as unsupported:
        return evolve(result, reason=unsupported.reason)
    return evolve(result, verdict=ProofVerdict.PROVED)


def _misfit(task: Task, so_far: StepResult, query: Query, answer: Answer) -> StepResult:
    """Return the result for an initial value that was not proved to fit.

    It is violated only if the solver names sizes at which the instance is indeed rejected, so that
    `task.instances` gives None. Otherwise it stays unknown.
    """
    assert isinstance(query.about, InitialValue)
    sizes = solvers_sizes(task.proof, query, task.options)
    if sizes is None or task.instances(sizes) is not None:  # the resolver must confirm it
        result = open_result(query, answer, is_refuted=False)
        reason = f"runtime errors in {query.about} are not ruled out: {result.reason}"
        return evolve(so_far, queries=(*so_far.queries, result), reason=reason)
    results = (*so_far.queries, open_result(query, answer, is_refuted=True))
    rejected = RejectedInstance(task.proof.shown(sizes), query.about.variable)
    return StepResult(so_far.proof_step, ProofVerdict.VIOLATED, results, rejected=rejected)


def open_result(query: Query, answer: Answer, *, is_refuted: bool) -> QueryResult:
    """Return the result of a query that the solver has not proved.

    is_refuted  whether a finite instance confirms that the query has a counterexample
    """
    if is_refuted:
        return QueryResult(
            query.about, query.name, query.conjunct, "counterexample", answer.seconds
        )
    reason = answer.reason or (
        "the solver has a counterexample, but no instance that was tried has one"
    )
    return QueryResult(query.about, query.name, query.conjunct, "unknown", answer.seconds, reason)


def refutes_initial_state(proof: Proof, sizes: Mapping[str, int], options: ProofOptions) -> bool:
    """Return true if the encoding for any size rules out an initial state at these sizes.

    If that instance has one, the encoding is unsound: it would prove every base case. Finding a
    model of quantified formulas can be hard, so the solver only gets a short try to refute them.
    """
    system = System(proof.model, strict=False)
    state = system.state("s")
    try:
        with defining_handles(system.space.sets):
            assertions = [*allowed_state(system, proof, state), system.initial(state)[0]]
    except Unsupported:
        return False
    assertions += [equal(value_of(parameter), sizes[parameter.name]) for parameter in proof.numbers]
    query = build_query(BaseCase(), "", 0, [*assertions, *system.space.facts()])
    return ask_briefly(query, options).status == "unsat"
