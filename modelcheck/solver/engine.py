"""Proves the arguments of a `proof` block by induction, and runs its sanity checks."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import chain

from attrs import evolve

from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Invariant
from modelcheck.model.proof import Argument, Instances, Proof
from modelcheck.model.size_conditions import SizeCondition
from modelcheck.results.proof import PartialProof, QueryResult, RejectedInstance
from modelcheck.results.query_subject import BaseCase, InitialValue, NonVacuity
from modelcheck.solver import initial_values
from modelcheck.solver.certificate import Certificate
from modelcheck.solver.counterexample import (
    LARGER_CAPACITIES,
    scopes,
    solvers_sizes,
)
from modelcheck.solver.formulas.algebra import equal, some
from modelcheck.solver.formulas.scalars import value_of
from modelcheck.solver.formulas.symbols import Unsupported
from modelcheck.solver.formulas.system import System
from modelcheck.solver.induction import Induction
from modelcheck.solver.instances import allowed_state, with_capacities
from modelcheck.solver.queries import (
    Answer,
    ProofOptions,
    Query,
    ask,
    ask_all,
    ask_briefly,
    ask_cheaply,
    build_query,
)


@frozen
class InductionResult:
    """The result of trying to prove one argument (a line of a `proof` block) by induction.

    unknown    the reason why the result is undecided, if it is
    lemma_text for `by pdr`, the source text of `lemma`, the discovered lemma that completes the
               proof
    rejected   an instance in which an initial value does not fit its type
    broken_in  the sizes of instances in which a run broke a goal or a lemma
    partial    for `by pdr`, what it has achieved if it has failed
    """

    argument: Argument
    queries: tuple[QueryResult, ...]
    unknown: str | None = None
    lemma_text: str | None = None
    broken_in: tuple[Mapping[str, int], ...] = ()
    lemma: Invariant | None = None
    rejected: RejectedInstance | None = None
    partial: PartialProof | None = None

    @property
    def proved(self) -> bool:
        """True if every query had the answer that proves the goals."""
        return self.unknown is None and self.rejected is None


def try_induction(
    proof: Proof,
    argument: Argument,
    known: tuple[Invariant, ...],
    settings: ProofOptions,
    certificate: Certificate | None,
    solve: Callable[[Query, ProofOptions], Answer] = ask_cheaply,
    retries: Callable[[Query], Iterable[ProofOptions]] = lambda _: (),
) -> InductionResult | None:
    """Prove an argument by induction, or return None at the first query that is not proved.

    retries  gives the time limits of further attempts at a query that `solve` has not proved

    Unlike `proving/table.py`, it spends no time on explaining a failure.
    """
    lemmas = tuple(each for each in argument.lemmas if each not in known)
    induction = Induction(proof, evolve(argument, lemmas=lemmas), known, memory=settings.memory)
    answered = []
    try:
        for query in induction.queries():
            answer = solve(query, settings)
            for limits in retries(query) if answer.status != "unsat" else ():
                if (answer := ask(query, limits)).status == "unsat":
                    break
            if answer.status != "unsat":
                return None
            answered.append((query, answer))
    except Unsupported:
        return None
    if certificate is not None:
        for query, _ in answered:
            certificate.add(query, "unsat")
    return InductionResult(argument, tuple(query_result(*each) for each in answered))


def prove_initial_values(
    proof: Proof,
    sizes: Sequence[SizeCondition],
    instances: Instances,
    settings: ProofOptions,
    certificate: Certificate | None,
) -> InductionResult:
    """Prove that the constant initial values fit their types, at sizes that meet the conditions."""
    queries = (each.query(sizes) for each in initial_values.misfits(proof))
    result = InductionResult(proof.runtime_errors, ())
    try:
        for query, answer in ask_all(queries, settings):
            if answer.status != "unsat":
                return _misfit(result, proof, query, answer, instances, settings)
            result = evolve(result, queries=(*result.queries, query_result(query, answer)))
            if certificate is not None:
                certificate.add(query, "unsat")
    except Unsupported as unsupported:
        return evolve(result, unknown=f"the solver does not support {unsupported.what}")
    return result


def _misfit(
    so_far: InductionResult,
    proof: Proof,
    query: Query,
    answer: Answer,
    instances: Instances,
    settings: ProofOptions,
) -> InductionResult:
    """The result for an initial value that was not proved to fit."""
    assert isinstance(query.about, InitialValue)
    sizes = solvers_sizes(proof, query, settings)
    if sizes is None or instances(sizes) is not None:  # the resolver must confirm it
        result = query_result(query, answer)
        reason = f"runtime errors in {query.about} are not ruled out: {result.reason}"
        return evolve(so_far, queries=(*so_far.queries, result), unknown=reason)
    results = (*so_far.queries, query_result(query, answer, is_refuted=True))
    rejected = RejectedInstance(proof.shown(sizes), query.about.variable)
    return evolve(so_far, queries=results, rejected=rejected)


def query_result(query: Query, answer: Answer, *, is_refuted: bool = False) -> QueryResult:
    """Convert the solver's answer to a result.

    is_refuted  whether a finite instance confirms that the query has a counterexample
    """
    result = QueryResult(query.about, query.name, query.line, "proved", answer.seconds)
    if answer.status == "unsat":
        return result
    if is_refuted:
        return evolve(result, answer="counterexample")
    unconfirmed = "the solver has a counterexample, but no instance that was tried has one"
    return evolve(result, answer="unknown", reason=answer.reason or unconfirmed)


def alive(
    proof: Proof,
    instances: Instances,
    settings: ProofOptions,
    certificate: Certificate | None = None,
) -> dict[str, int] | None:
    """Show that a proof is not vacuous: find an instance in which a first step can be taken.

    Return the sizes of the smallest such instance that satisfies the axioms; None if none was
    found.
    """
    for sizes, smallest in scopes(proof, instances):
        larger = LARGER_CAPACITIES if smallest.capacities else ()
        for instance in chain([smallest], (with_capacities(smallest, each) for each in larger)):
            if settings.deadline.has_expired:
                return None
            system = System(instance.model)
            state = system.state("s")
            try:
                initial, _ = system.initial(state)
                steps = some(step.taken for step in system.steps(state))
            except Unsupported:
                continue
            query = build_query(NonVacuity(), "", 0, (system.typed(state), initial, steps))
            if ask(query, settings).status == "sat":
                if certificate is not None:
                    certificate.add(query, "sat")
                return sizes
    return None


def refutes_initial_state(proof: Proof, sizes: Mapping[str, int], settings: ProofOptions) -> bool:
    """Return true if the encoding for any size rules out an initial state at these sizes.

    If that instance has one, the encoding is unsound: it would prove every base case. Finding a
    model of quantified formulas can be hard, so the solver only gets a short try to refute them.
    """
    system = System(proof.model, strict=False)
    state = system.state("s")
    try:
        assertions = [*allowed_state(system, proof, state), system.initial(state)[0]]
    except Unsupported:
        return False
    assertions += [equal(value_of(each), sizes[each.name]) for each in proof.numbers]
    query = build_query(BaseCase(), "", 0, [*assertions, *system.space.facts()])
    return ask_briefly(query, settings).status == "unsat"
