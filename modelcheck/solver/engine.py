"""Proves the arguments of a `proof` block by induction, and runs its sanity checks."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import closing
from itertools import chain, islice

from attrs import evolve

from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Invariant
from modelcheck.model.proof import NO_RUNTIME_ERRORS, Argument, Instances, Proof
from modelcheck.model.size_conditions import SizeCondition
from modelcheck.results.partial_proof import PartialProof
from modelcheck.results.proof import QueryResult, RejectedInstance
from modelcheck.results.query_subject import BaseCase, InitialValue, NonVacuity
from modelcheck.solver import initial_values
from modelcheck.solver.certificate import Certificate
from modelcheck.solver.counterexample import (
    LARGER_CAPACITIES,
    Example,
    example,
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
    TIME_UP,
    Answer,
    ProofOptions,
    Query,
    ask,
    ask_all,
    ask_briefly,
    ask_cheaply,
    build_query,
)

_QUICK = 3.0
"""Seconds for a query before small instances are searched for a counterexample."""


@frozen
class InductionResult:
    """The result of trying to prove one argument (a line of a `proof` block) by induction.

    example    a counterexample in a finite instance; a later search decides if it is reachable
    unknown    the reason why the result is undecided, if it is
    lemma_text for `by pdr`, the source text of `lemma`, the discovered lemma that completes the
               proof
    rejected   an instance in which an initial value does not fit its type
    broken_in  the sizes of instances in which a run, or the solver, broke a goal or a lemma
    partial    for `by pdr`, what it has achieved if it has failed
    """

    argument: Argument
    queries: tuple[QueryResult, ...]
    example: Example | None = None
    unknown: str | None = None
    lemma_text: str | None = None
    broken_in: tuple[Mapping[str, int], ...] = ()
    lemma: Invariant | None = None
    rejected: RejectedInstance | None = None
    partial: PartialProof | None = None

    @property
    def proved(self) -> bool:
        """True if every query had the answer that proves the goals."""
        return self.example is None and self.unknown is None and self.rejected is None


def prove_by_induction(
    proof: Proof,
    argument: Argument,
    known: tuple[Invariant, ...],
    instances: Instances,
    settings: ProofOptions,
    certificate: Certificate | None = None,
    on_progress: Callable[[str], None] | None = None,
    on_undecided: Callable[[], None] = lambda: None,
) -> InductionResult:
    """Try to prove the goals of one argument by induction or k-induction.

    known         invariants that earlier arguments have proved
    certificate   receives the queries that were proved
    on_progress   called with a short description of the current activity
    on_undecided  called when the solver gives no answer to a query; it may raise to end the work
    """
    lemmas = tuple(each for each in argument.lemmas if each not in known)
    induction = Induction(proof, evolve(argument, lemmas=lemmas), known, memory=settings.memory)
    show_progress = on_progress or (lambda _: None)
    quick = settings.each_within(_QUICK)
    results: list[QueryResult] = []
    open_: dict[Query, Answer] = {}
    done: set[tuple[str, int]] = set()
    derived: set[str] = set()
    tried: set[tuple[str, float | None]] = set()

    def keep(query: Query, answer: Answer) -> None:
        results.append(_query_result(query, answer, "proved"))
        if certificate is not None:
            certificate.add(query, "unsat")

    def derive(name: str, how: ProofOptions) -> None:
        """Try to derive an undecided invariant from the others, which settles all its queries."""
        if (name, how.seconds) in tried:
            return
        tried.add((name, how.seconds))
        answered = []
        with closing(ask_all(induction.derivation_queries(name, derived), how)) as answers:
            for query, answer in answers:
                if answer.status != "unsat":
                    return
                answered.append((query, answer))
        for query, answer in answered:
            keep(query, answer)
            derived.add(name)
            done.add((name, query.line))
        for query in [each for each in open_ if each.name in derived]:
            del open_[query]

    def refuted(queries: Iterable[Query], how: ProofOptions) -> Example | None:
        """Run the queries and return the first counterexample. Undecided ones go to `open_`."""
        with closing(ask_all(queries, how)) as answers:
            for query, answer in answers:
                open_.pop(query, None)
                if query.name in derived:
                    continue
                if answer.status == "unsat":
                    keep(query, answer)
                else:
                    if answer.status == "unknown":
                        on_undecided()
                    show_progress(f"looking for a counterexample to {query.name} ({query.about})")
                    seconds = None if answer.status == "sat" else how.seconds
                    found = example(induction, query, instances, settings, seconds)
                    if found is not None:
                        results.append(_query_result(query, answer, "counterexample"))
                        return found
                    open_[query] = answer
                    derive(query.name, how)
                if settings.deadline.has_expired:
                    break
                show_progress(f"{len(results)} queries proved, {len(open_)} open, at {query.about}")
        return None

    try:
        for query, answer in _consequences(induction, quick):
            if answer.status == "unsat":
                keep(query, answer)
        done |= {(each.name, each.line) for each in results}
        # Hard queries are postponed, so that they do not delay a counterexample to a later one.
        found = refuted(induction.queries(done), quick)
    except Unsupported as unsupported:
        reason = f"the solver does not support {unsupported.what}"
        return InductionResult(argument, (), unknown=reason)
    # Past the deadline, queries may have been left out: nothing is proved then.
    unknown = TIME_UP if settings.deadline.has_expired else None
    if found is None and unknown is None:
        found = refuted([each for each in open_ if open_[each].status == "unknown"], settings)
    if found is not None:
        return InductionResult(argument, tuple(results), found)
    results += [_query_result(query, answer, "unknown") for query, answer in open_.items()]
    reasons = (_why(query, answer) for query, answer in open_.items())
    satisfiable = (query for query, answer in open_.items() if answer.status == "sat")
    sizes = (solvers_sizes(proof, query, settings) for query in islice(satisfiable, 1))
    suspects = tuple(filter(None, sizes))
    return InductionResult(
        argument, tuple(results), None, unknown or next(reasons, None), None, suspects
    )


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

    Unlike `prove_by_induction`, it spends no time on explaining a failure.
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
    return InductionResult(argument, tuple(_query_result(*each, "proved") for each in answered))


def _consequences(induction: Induction, settings: ProofOptions) -> Iterator[tuple[Query, Answer]]:
    """Ask whether each line of the goals and lemmas follows from the invariants proved earlier.

    A lemma after `using` seldom does, and the solver can seldom show that it does not. Trying every
    strategy would cost seconds for each of its lines, so it gets only a few short attempts.
    Giving up early is sound: a line that is not derived here must be proved by the induction.
    """
    lemmas = [each for each in induction.invariants if each in induction.argument.lemmas]
    goals = [each for each in induction.invariants if each not in lemmas]
    yield from ask_all(induction.consequence_queries(goals), settings)
    for query in induction.consequence_queries(lemmas):
        yield query, ask_cheaply(query, settings)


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
            result = evolve(
                result, queries=(*result.queries, _query_result(query, answer, "proved"))
            )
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
        results = (*so_far.queries, _query_result(query, answer, "unknown"))
        return evolve(so_far, queries=results, unknown=_why(query, answer))
    results = (*so_far.queries, _query_result(query, answer, "counterexample"))
    rejected = RejectedInstance(proof.shown(sizes), query.about.variable)
    return evolve(so_far, queries=results, rejected=rejected)


def _query_result(query: Query, answer: Answer, word: str) -> QueryResult:
    reason = answer.reason if word == "unknown" else None
    return QueryResult(query.about, query.name, query.line, word, answer.seconds, reason)  # type: ignore[arg-type]


def _why(query: Query, answer: Answer) -> str:
    where = f"`{query.name}` ({query.about})"
    if query.name == NO_RUNTIME_ERRORS.name:
        where = f"the absence of runtime errors in {query.about}"
    if answer.status == "sat":
        return f"the solver has a counterexample to {where}, but no small instance has one"
    return f"the solver could not decide {where}: {answer.reason}"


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
