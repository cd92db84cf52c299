"""A second solver confirms the certificates of the shipped proofs."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.samples import Sample
from tests.unit.engines.solver.proof_checks import proofs
from tests.unit.engines.solver.second_solver import confirm_any_size, confirm_size_two

from .catalog import PROVED
from .test_proofs import LONG, sampled_by_size

# All of Raft's certificates take 26 minutes.
pytestmark = [pytest.mark.release, pytest.mark.timeout(3600)]

UNBOUNDED = ("name_by_stamps",)
"""Their clocks are of type `int`, so setting all sizes leaves no finite instance to confirm."""
TOO_LARGE = ("flink_2pc_db", "flink_2pc_kafka", "kafka_transactions", "millwheel", "raft")
"""Size 2 takes about ten minutes or more, or for Raft ends as unknown after about six.

Their certificates for any size are tested below.
"""
PARTLY_QUANTIFIED = (
    "flink_barrier",
    "kafka_streams_v2",
    "outbox",
    "spark_microbatch",
    "spark_structured",
    "zab",
)
"""Some of their questions keep a quantifier at size 2. Those are confirmed for any size only."""
ENDLESS = ("epoch_allocator",)
"""Of any size: the second solver does not come back from their questions, whatever its effort."""
TEDIOUS = ("kafka_truncation", "lock_lease", "paxos_commit", "sealed_ledgers")
"""Of any size: it takes too long over them."""
QUESTIONS = 50
"""The size of the sample of each certificate. A large one has hundreds of questions."""


@pytest.mark.parametrize(
    ("path", "name"),
    sampled_by_size(5, 1, proofs(p for p in PROVED if p.stem not in UNBOUNDED + TOO_LARGE)),
)
def test_a_finite_instance_is_confirmed(
    path: Path, name: str, tmp_path: Path, sample: Sample
) -> None:
    is_whole = confirm_size_two(
        path, name, tmp_path, path.stem in LONG, lambda found: sample(found, QUESTIONS)
    )
    assert is_whole == (path.stem not in PARTLY_QUANTIFIED)


@pytest.mark.parametrize(
    ("path", "name"),
    sampled_by_size(5, 1, proofs(p for p in PROVED if p.stem not in ENDLESS + TEDIOUS)),
)
def test_of_any_size_nothing_is_contradicted(
    path: Path, name: str, tmp_path: Path, sample: Sample, record_property: Any
) -> None:
    unknown = confirm_any_size(
        path, name, tmp_path, path.stem in LONG + TOO_LARGE, lambda found: sample(found, QUESTIONS)
    )
    record_property("not answered by the second solver", unknown)
