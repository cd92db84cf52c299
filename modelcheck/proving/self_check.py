"""The self-check of a proof: before it says `proved`, it is compared with small instances.

A proof trusts the encoding of the language in formulas. The search shares none of that code, so a
violation or a runtime error in a small instance exposes a bug of ours before a user relies on it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

from modelcheck.model.limits import Limits
from modelcheck.model.proof import NO_RUNTIME_ERRORS, Instances, Proof
from modelcheck.proving.proof_search import first_finding, search_instance, searchable_liveness
from modelcheck.proving.solver_trace import Disagreement
from modelcheck.solver import engine
from modelcheck.solver.counterexample import SMALL, scopes
from modelcheck.solver.queries import ProofOptions

BUDGET = Limits(states=10_000)
"""For each instance. It counts states, so the outcome does not depend on the machine."""


def self_check(
    proof: Proof,
    alive: Mapping[str, int],
    instances: Instances,
    settings: ProofOptions,
    on_progress: Callable[[str], None],
) -> None:
    """Raise Disagreement if a small instance contradicts a proof whose lines all went through.

    alive  the sizes of an instance that is known to have an initial state

    Cost: one short query, and searches of the smallest instance and of the one of size 2. Returns
    early at the deadline of the settings.
    """
    on_progress("checking the proof against small instances")
    if engine.refutes_initial_state(proof, alive, settings):
        raise Disagreement(f"the solver rejects the initial states of {_named(proof, alive)}")
    for sizes, instance in _smallest(proof, instances):
        names = [NO_RUNTIME_ERRORS.name, *_claims(instance)]
        outcome = search_instance(instance, names, settings, BUDGET)
        result = None if outcome is None else first_finding(outcome, names)
        if result is not None:
            what = f"`{result.name}` {result.verdict.value}"
            if result.failure is not None:
                what = f"a step has the runtime error `{result.kind}`"
            raise Disagreement(f"the solver proves it, but {what} in {_named(proof, sizes)}")


def _smallest(proof: Proof, instances: Instances) -> Iterator[tuple[dict[str, int], Proof]]:
    """Yield the first and last small instance for each setting of the Boolean parameters."""
    by_truths: dict[tuple[int, ...], list[tuple[dict[str, int], Proof]]] = {}
    for sizes, instance in scopes(proof, instances, SMALL):
        truths = tuple(sizes[name] for name in proof.truths)
        by_truths.setdefault(truths, []).append((sizes, instance))
    for alike in by_truths.values():
        yield alike[0]
        if len(alike) > 1:
            yield alike[-1]


def _claims(instance: Proof) -> list[str]:
    """The names of all goals and lemmas that a search of the instance can check."""
    names = []
    for argument in instance.arguments:
        names += [each.name for each in (*argument.goals, *argument.lemmas)]
        names += [e.name for e in argument.rankings if searchable_liveness(instance, e.name)]
    return list(dict.fromkeys(names))


def _named(proof: Proof, sizes: Mapping[str, int]) -> str:
    settings = ", ".join(f"{name} = {value}" for name, value in proof.shown(sizes))
    return f"the instance {settings}" if settings else "the only instance"
