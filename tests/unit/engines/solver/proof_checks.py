"""What must be true of the proofs of any file, for the frozen models and the shipped protocols.

A proof and a search share only the front end. So a variant that a search finds broken must not be
proved, and the reference engine confirms what the prover says about each counterexample.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

import pytest
from attrs import evolve, frozen

from modelcheck.core.model.model import ExpectProperty, Invariant
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.proof import Counterexample, ProofResult, ProofVerdict, Reach
from modelcheck.engines.proving import prove
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.reference.search import explore
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading.file import File
from modelcheck.language.resolve.file import CheckInfo
from modelcheck.language.resolve.proof import check_models, instances, open_proof
from modelcheck.proving.decide import decide
from modelcheck.support.limits import Limits
from tests import declared
from tests.differential.solver.cross_check import happens_no_more_often
from tests.loading import load_once
from tests.samples import Sample

SETTINGS = ProofOptions(suggest=False)


def proofs(paths: Iterable[Path], marks: Callable[[Path], Any] = lambda path: ()) -> list[Any]:
    """Parameters for a test that takes the path of a file and the name of one of its proofs."""
    return [
        pytest.param(path, name, id=f"{path.stem}-{name}", marks=marks(path))
        for path in paths
        for name in declared.proofs(path)
    ]


def is_proved(path: Path, name: str) -> ProofResult:
    (proved,) = decide(load_once(path), name, SETTINGS)
    if proved.verdict is not ProofVerdict.PROVED:
        still_open = [q for line in proved.steps for q in line.queries if q.answer != "proved"]
        pytest.fail(f"{proved.verdict.value}, with these open queries: {still_open}", pytrace=False)
    assert proved.alive is not None
    for each in proved.goal_results:
        assert each.queries
        assert all(query.answer == "proved" for query in each.queries)
    return proved


@frozen
class Variant:
    """A check that expects goals of a proof to fail.

    switches  what it sets in the design, apart from what the proof leaves open
    failing   those goals
    """

    proof: str
    switches: Settings
    failing: frozenset[str]


def variants(file: File, info: CheckInfo) -> Iterator[Variant]:
    """The proofs of what the check expects to fail."""
    failing = {
        each.name
        for each in info.expectations
        if isinstance(each, ExpectProperty) and each.verdict == "fails"
    }
    for each in file.proofs:
        proof = open_proof(file.for_proofs.resolved, each.name)
        goals = {goal.name for argument in proof.steps for goal in argument.goals}
        switches = info.settings.excluding(proof.general).excluding_faults().excluding_properties()
        if not switches and not happens_no_more_often(file[info.name].model, proof.model):
            continue  # it fails by a fault that the file, and so the proof, does not allow
        # Otherwise the proof is about another variant.
        if failing & goals and set(each.settings.names) <= set(switches.names):
            yield Variant(each.name, switches, frozenset(failing & goals))


def broken_variants(path: Path) -> list[Variant]:
    """The variants of all checks of a file."""
    file = load_once(path)
    return [each for info in file.checks for each in variants(file, info)]


def is_not_proved(file: File, variant: Variant) -> None:
    (proved,) = decide(file, variant.proof, SETTINGS, settings=variant.switches)
    about = [
        each
        for each in proved.goal_results
        if variant.failing & {goal.name for goal in each.proof_step.goals}
    ]
    assert about
    for each in about:
        assert each.verdict in (ProofVerdict.VIOLATED, ProofVerdict.NOT_INDUCTIVE), each
    assert proved.verdict is not ProofVerdict.PROVED, variant
    judge(proved)


def judge(proved: ProofResult) -> None:
    """That every counterexample is what it is said to be."""
    for each in proved.goal_results:
        for met in each.counterexamples:
            judge_counterexample(met)


def judge_counterexample(each: Counterexample) -> None:
    semantics = Semantics(each.model)
    whole = each.trace if each.initial else each.witness
    if each.reach is Reach.REACHABLE:
        assert whole is not None
        assert replay(each.model, whole) is None
    if not each.initial:
        before = each.trace.states[0]
        states = explore(semantics, Limits(states=20_000), lambda run: False)
        reached = before in set(states.graph.states)
        if each.reach is Reach.NOT_IN_SCOPE:
            assert not reached
        if states.complete and each.reach is not Reach.UNKNOWN:
            assert reached == (each.reach is Reach.REACHABLE)
    broken = each.model.property(each.name)
    if isinstance(broken, Invariant):
        last = each.trace.states[-1]
        assert not all(semantics.evaluate(p, last) for p in broken.parts[: each.conjunct + 1])


def is_not_violated_without_a_lemma(
    path: Path, name: str, sample: Sample, count: int, most: int | None = None
) -> None:
    """Leave out a lemma, and confirm any counterexample.

    Of the first `most` lemmas of each line, `count` are drawn in all.
    """
    file = load_once(path)
    proof = open_proof(file.resolved, name)
    uses = [(argument, lemma) for argument in proof.steps for lemma in argument.lemmas[:most]]
    for argument, lemma in sample(uses, count):
        fewer = tuple(each for each in argument.lemmas if each is not lemma)
        weaker = evolve(proof, steps=(evolve(argument, lemmas=fewer),))
        proved = prove.prove(
            weaker, instances(file.resolved, name), check_models(file.resolved, proof), SETTINGS
        )
        # The protocol is what it was: whatever is missing, nothing false can be reached.
        assert proved.verdict is not ProofVerdict.VIOLATED, lemma.name
        judge(proved)
