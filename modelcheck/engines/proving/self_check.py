"""The self-check of a proof: before it says `proved`, it is compared with small instances.

A proof trusts the encoding of the language in formulas. The search shares none of that code, so a
violation or a runtime error in a small instance exposes a bug of ours before a user relies on it.

A proof also trusts that its model behaves like the model of a check, although the two are built
differently: a proof has no history of operations, for example. So the model that `check` builds is
searched. The proof's own instance is searched too where that model cannot stand in for it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence

from attrs import evolve

from modelcheck.core.analysis.fingerprint import digest
from modelcheck.core.model.model import Model, is_lemma
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, CheckModels, Instances, Proof
from modelcheck.core.model.visit import dependencies
from modelcheck.core.results.outcome import Outcome, PropertyResult
from modelcheck.engines.proving.proof_search import (
    first_finding,
    is_searchable,
    search_instance,
    search_model,
)
from modelcheck.engines.proving.solver_trace import Disagreement
from modelcheck.engines.solver import engine
from modelcheck.engines.solver.counterexample import LARGEST, SMALL, extreme_scopes
from modelcheck.engines.solver.instances import searchable
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.task import Task
from modelcheck.support.limits import Limits

BUDGET = Limits(states=10_000)
"""For each instance. It counts states, so the outcome does not depend on the machine."""


def self_check(
    task: Task, alive: Mapping[str, int], check_models: CheckModels, built_in: Sequence[str]
) -> None:
    """Raise Disagreement if a small instance contradicts a proof whose steps all went through.

    alive     the sizes of an instance that is known to have an initial state
    built_in  the names of the proved lemmas of modules and limits, which no proof step names

    Cost: one short query, and searches of the smallest instance, of the one of size 2, and of one
    with three members. Returns early at the deadline of the options.

    With `--cache`, the searches are not repeated for an unchanged proof. If only lemmas were edited
    since, there or under `--watch`, the searches would show nothing new about the goals. The lemmas
    then get one search that needs no compilation.
    """
    proof = task.proof
    options = task.options
    task.on_progress("checking the proof against small instances")
    if engine.refutes_initial_state(proof, alive, options):
        raise Disagreement(f"the solver rejects the initial states of {_named(proof, alive)}")
    memory = options.memory or Memory()
    subject = lemmas_key = None
    if memory.is_kept:  # no other can meet this proof again
        subject = "self-check", claims_digest(proof)
        lemmas_key = *subject, digest((proof.steps, tuple(built_in)))
        if memory.recall(lemmas_key):
            return
    is_repeated = subject is not None and (subject in memory.done or memory.recall(subject))
    searched: Iterable[tuple[dict[str, int], Proof]] = small_instances(proof, task.instances)
    if is_repeated:
        searched = list(extreme_scopes(proof, task.instances))[-1:]
    for sizes, instance in searched:
        claims = [*_claim_names(instance), *built_in]
        if is_repeated:
            lemmas = [name for name in claims if is_lemma(instance.model.property(name))]
            # With None for the limits, only the reference engine searches.
            found = _finding(search_instance(instance, lemmas, options, None), lemmas)
        else:
            found = _violations(instance, check_models(sizes), claims, options)
        for result in found:
            what = f"`{result.name}` {result.verdict.value}"
            if result.failure is not None:
                what = f"a step has the runtime error `{result.kind}`"
            raise Disagreement(f"the solver proves it, but {what} in {_named(proof, sizes)}")
    if subject and lemmas_key and not options.deadline.is_over():
        memory.done.add(subject)
        memory.keep(subject, content=True)
        memory.keep(lemmas_key, content=True)


def claims_digest(proof: Proof) -> str:
    """Return a digest of what a proof claims, apart from its lemmas."""
    claims = (proof.model.property(name) for name in _claim_names(proof))
    goals = tuple(claim for claim in claims if not is_lemma(claim))
    return digest((evolve(proof.model, properties=goals), proof.axioms, proof.general))


def _violations(
    instance: Proof, checked: Model | None, claims: Sequence[str], options: ProofOptions
) -> Iterator[PropertyResult]:
    """Yield what contradicts the proof in the model of a check, and then in the proof's own.

    `checked` is the model that `check` builds at the sizes of `instance`, if there is one.
    """
    is_covered = False
    if checked is not None:
        declared = {prop.name for prop in checked.properties}  # without the lemmas for proofs only
        names = [name for name in claims if name in declared]
        if checked.history is None:  # a proof assumes that the history has no runtime errors
            names.insert(0, NO_RUNTIME_ERRORS.name)
        outcome = search_model(checked, names, options, BUDGET)
        yield from _finding(outcome, names)
        is_covered = (
            outcome is not None
            and declared.issuperset(claims)
            and _stands_in_for(checked, instance)
        )
    if not is_covered:
        names = [NO_RUNTIME_ERRORS.name, *(n for n in claims if is_searchable(instance, n))]
        yield from _finding(search_instance(instance, names, options, BUDGET), names)


def _finding(outcome: Outcome | None, names: Sequence[str]) -> Iterator[PropertyResult]:
    if outcome is not None and (result := first_finding(outcome, names)) is not None:
        yield result


def _stands_in_for(checked: Model, instance: Proof) -> bool:
    """Return true if a search of the check's model sees all that one of the instance would.

    It does not update `proof` variables, it has one value of each open set or map, and a history
    can use up the budget within a few steps.
    """
    has_proof_variables = any(variable.for_proofs for variable in instance.model.variables)
    return not (has_proof_variables or instance.fixed or checked.history is not None)


def small_instances(proof: Proof, instances: Instances) -> Iterator[tuple[dict[str, int], Proof]]:
    """Yield the smallest instances, and for each setting of the Booleans one with three members.

    Of two members, a majority is all of them. So a bug in an election or a quorum needs three.
    """
    smallest = list(extreme_scopes(proof, instances))
    yield from smallest
    groups = dependencies(tuple(owner.key for owner in proof.model.owners if owner.key is not None))
    by_truths = {tuple(sizes[name] for name in proof.truths): sizes for sizes, _ in smallest}
    for sizes in by_truths.values():
        members = {name: LARGEST for name in (*proof.sorts, *groups) if sizes.get(name) == SMALL}
        if members and (whole := instances(sizes | members)) and (ready := searchable(whole)):
            yield sizes | members, ready


def _claim_names(instance: Proof) -> list[str]:
    """The names of all goals and lemmas."""
    names: list[str] = []
    for step in instance.steps:
        names += [*step.names, *(lemma.name for lemma in step.lemmas)]
    return list(dict.fromkeys(names))


def _named(proof: Proof, sizes: Mapping[str, int]) -> str:
    values = ", ".join(f"{name} = {value}" for name, value in proof.shown(sizes))
    return f"the instance {values}" if values else "the only instance"
