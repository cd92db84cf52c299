"""The shipped proofs go through, and prove nothing of what is broken."""

from __future__ import annotations

import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import pytest
from attrs import evolve

from modelcheck.core.model.settings import Settings
from modelcheck.engines.proving.prove import prove
from modelcheck.language.loading.settings import as_overrides
from modelcheck.language.resolve.proof import check_models, instances, open_proof
from tests import declared
from tests.command import run
from tests.loading import load_once
from tests.markers import nightly_if, sampled
from tests.samples import Sample
from tests.unit.engines.solver import proof_checks
from tests.unit.engines.solver.proof_checks import SETTINGS, proofs

from .catalog import PROVED, SAMPLE, SYSTEMS, name_of, path_of

LONG = (
    "flink_barrier",
    "kafka_streams",
    "kafka_streams_v2",
    "kafka_transactions",
    "kafka_truncation",
    "lock_lease",
    "log_recovery",
    "millwheel",
    "paxos_commit",
    "raft",
    "raft_log",
    "sealed_ledgers",
    "spark_microbatch",
    "spark_structured",
    "zab",
)
"""These proofs, or their failures, take many seconds: one broken variant of each will do."""
SLOW = ("consumer_group", "paxos", "raft_election", "stored_results", "tas_epoch")
"""With a rule or a lemma less these take the solver long to be sure of anything."""
MANY_VARIANTS = ("flink_2pc_db", "flink_2pc_kafka")
"""Each broken variant of these takes about two minutes, so every sixth is tried."""
RAFT = path_of("consensus/raft")
"""Only one line of its broken variant is tried: the later ones take minutes to give up."""
ZAB = path_of("consensus/zab")
"""For the same reason, `test_needed_rules.py` asks one query of each of its broken variants."""
PROGRESS = "Progress"
"""The name of a system's proof by rank."""
IN_CI = {
    "fencing/tas_epoch": "Fencing",
    "streams/flink_2pc_db": "AnySize",
    "streams/flink_2pc_kafka": "AnySize",
    "streams/flink_barrier": "AnySize",
    "streams/kafka_streams": "AnySize",
    "streams/kafka_streams_v2": "AnySize",
    "streams/kafka_transactions": "BothVersions",
    "streams/millwheel": "AnySize",
    "streams/spark_microbatch": "IdempotentSink",
}
"""The cheapest proof of each system."""
TOO_LONG_FOR_CI = ("consensus/raft", "consensus/zab", "streams/spark_structured")
"""The only proof of each of these systems takes 25 to 40 processor seconds."""


def nightly_if_sample(path: Path) -> pytest.MarkDecorator:
    """The tier of a test that asks the solver much more than the proof itself does."""
    is_quick = path in map(path_of, SAMPLE) and path.stem not in SLOW
    return pytest.mark.nightly if is_quick else pytest.mark.release


def is_large(path: Path) -> bool:
    return path.stem in LONG + MANY_VARIANTS


def sampled_by_size(small: int, large: int, cases: Iterable[Any]) -> list[Any]:
    """Sample small and large proofs apart, so that every sample has both, at a similar cost."""
    every = list(cases)
    return [
        *sampled(small, "small", (case for case in every if not is_large(case.values[0]))),
        *sampled(large, "large", (case for case in every if is_large(case.values[0]))),
    ]


def test_ci_has_a_proof_of_every_system_that_it_has_time_for() -> None:
    assert sorted([*IN_CI, *TOO_LONG_FOR_CI]) == SYSTEMS
    for file, name in IN_CI.items():
        assert name in declared.proofs(path_of(file))


@pytest.mark.timeout(1800)
@pytest.mark.parametrize(
    ("path", "name"),
    nightly_if(lambda case: IN_CI.get(name_of(case.values[0])) != case.values[1], proofs(PROVED)),
)
def test_a_shipped_proof_proves(path: Path, name: str) -> None:
    file = name_of(path)
    if file in SYSTEMS:  # protocols/README.md shows their commands
        ran = run("prove", file, name, "--format=json")
        assert ran.code == 0, ran.both
        (report,) = json.loads(ran.out)["files"]
        (proof,) = report["proofs"]
        assert proof["verdict"] == "proved" and proof["nonvacuous_instance"] is not None
        for line in proof["arguments"]:
            assert {query["answer"] for query in line["queries"]} == {"proved"}
    else:
        proved = proof_checks.is_proved(path, name)
        assert proved, proved.caveats  # with a gap, the command would be UNDECIDED


@pytest.mark.parametrize(
    ("file", "goal", "method"),
    [
        ("streams/barrier_diamond", "EverythingProcessed", "rank"),
        ("fencing/registry_generations", "TakeoverCompletes", "rank"),
        ("exactly_once/outbox", "OneEffect", "inference"),
        ("exactly_once/outbox", "NoLoss", "inference"),
        ("commit/atomic_rename", "Durable", "k-induction"),
        ("streams/fence_retry", "NoEpochWasted", "inference"),
    ],
)
def test_the_examples_that_the_guides_name_use_their_method(
    file: str, goal: str, method: str
) -> None:
    path = path_of(file)
    opened = [open_proof(load_once(path).resolved, name) for name in declared.proofs(path)]
    lines = [line for proof in opened for line in proof.steps if goal in line.names]
    assert [line.method for line in lines] == [method]


@pytest.mark.timeout(1800)
@pytest.mark.parametrize(
    "path",
    sampled_by_size(
        small=6,
        large=1,
        cases=(
            pytest.param(p, id=p.stem, marks=nightly_if_sample(p))
            for p in PROVED
            if p not in (RAFT, ZAB)
        ),
    ),
)
def test_broken_variants_are_not_proved(path: Path, sample: Sample) -> None:
    broken = proof_checks.broken_variants(path)
    if path.stem in MANY_VARIANTS:
        broken = broken[::6]
    if path.stem in LONG:
        broken = broken[:1]
    for each in sample(broken, 1 if is_large(path) else 2):
        proof_checks.is_not_proved(load_once(path), each)


@pytest.mark.release
def test_raft_with_a_volatile_vote_is_not_proved() -> None:
    resolved = load_once(RAFT).resolved
    without = as_overrides(Settings(rules={"saves_vote": False})).settings
    proof = open_proof(resolved, "AnySize", without)
    first, *_ = proof.steps
    assert "OnePerTerm" in first.names
    sized = instances(resolved, "AnySize", without)
    models = check_models(resolved, proof, without)
    result = prove(evolve(proof, steps=(first,)), sized, models, SETTINGS)
    assert result.goal_results[0].counterexamples
    proof_checks.judge(result)


@pytest.mark.release
@pytest.mark.timeout(3600)
@pytest.mark.sample(5)
@pytest.mark.parametrize(
    ("path", "name"),
    [
        case
        for case in proofs(p for p in PROVED if p.stem not in SLOW + LONG)
        if case.values[1] != PROGRESS  # its instances have many checkpoint IDs, and take too long
    ],
)
def test_without_a_lemma_a_counterexample_is_one_or_the_lemma_was_not_needed(
    path: Path, name: str, sample: Sample
) -> None:
    # To give up one of the Flink proofs takes about two minutes.
    count, most = (1, 1) if path.stem in MANY_VARIANTS else (3, None)
    proof_checks.is_not_violated_without_a_lemma(path, name, sample, count, most)
