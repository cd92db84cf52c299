"""The proofs of the frozen models go through, and prove nothing of what is broken."""

from __future__ import annotations

from pathlib import Path

import pytest
from attrs import evolve

from modelcheck.core.results.proof import ProofVerdict
from modelcheck.proving.decide import decide
from tests import corpus, declared
from tests.loading import load_once
from tests.markers import nightly_if
from tests.samples import Sample

from . import proof_checks
from .proof_checks import SETTINGS, proofs

FILES = [
    path
    for path in (*corpus.MODELS, *sorted(Path(__file__).with_name("models").glob("*.model")))
    if declared.proofs(path)
]
UNSAFE = [path for path in FILES if path.stem.endswith("_unsafe")]
SAFE = [path for path in FILES if path not in UNSAFE]

SLOW = ("paxos",)
"""Without a rule or a lemma, the solver needs long to answer anything about these."""
QUICK = ("byzantine_agreement", "hbase_region", "lock_server", "toy_consensus", "two_phase")
"""CI tries the broken variants of these."""


@pytest.mark.nightly
@pytest.mark.parametrize(("path", "name"), proofs(SAFE))
def test_a_proof_goes_through(path: Path, name: str) -> None:
    proof_checks.is_proved(path, name)


@pytest.mark.parametrize(("path", "name"), proofs(UNSAFE))
def test_an_unsafe_twin_is_not_proved(path: Path, name: str) -> None:
    (proved,) = decide(load_once(path), name, evolve(SETTINGS, suggest=True))
    assert proved.verdict is ProofVerdict.VIOLATED
    proof_checks.judge(proved)


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("path", nightly_if(lambda case: case.id not in QUICK, corpus.sweep(SAFE)))
def test_broken_variants_are_not_proved(path: Path) -> None:
    for each in proof_checks.broken_variants(path):
        proof_checks.is_not_proved(load_once(path), each)


@pytest.mark.nightly
@pytest.mark.slow
def test_most_files_have_broken_variants() -> None:
    assert sum(bool(proof_checks.broken_variants(path)) for path in SAFE) > len(SAFE) / 2


@pytest.mark.release
@pytest.mark.sample(4)
@pytest.mark.parametrize(("path", "name"), proofs(p for p in SAFE if p.stem not in SLOW))
def test_without_a_lemma_a_counterexample_is_one_or_the_lemma_was_not_needed(
    path: Path, name: str, sample: Sample
) -> None:
    proof_checks.is_not_violated_without_a_lemma(path, name, sample, 3)
