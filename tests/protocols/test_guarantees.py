"""What the project is for: the two guarantees, and the four stream systems.

A plain `pytest` runs this file too, so its checks must stay small.
"""

from __future__ import annotations

import pytest

import modelcheck
from modelcheck import ProofVerdict, Verdict

from .mechanisms import outcome

pytestmark = pytest.mark.xdist_group("shipped")  # one process searches each check once

SYSTEMS = {
    "Kafka": ("streams/kafka_streams_v2", "no_group_metadata", "ExactlyOnce.OneEffect"),
    "Flink": ("streams/flink_2pc_db", "commits_early", "ExactlyOnce.OneEffect"),
    "Spark": ("streams/spark_structured", "retry_appends", "ExactlyOnce.OneEffect"),
    "MillWheel": ("streams/millwheel", "acks_first", "ExactlyOnce.NoLoss"),
}
"""For each system its model, a check that removes a safeguard, and the property that then fails."""


def proved_goals(file: str, proof: str) -> set[str]:
    (result,) = modelcheck.prove(file, proof)
    assert result.verdict is ProofVerdict.PROVED, str(result)
    return {name for line in result.goal_results for name in line.proof_step.names}


def test_one_leader_per_epoch_is_proved_for_any_size() -> None:
    assert proved_goals("fencing/tas_epoch", "Fencing") >= {"OneLeader", "NoStaleEffect"}


def test_exactly_once_at_a_sink_is_proved_for_any_size() -> None:
    assert proved_goals("exactly_once/two_phase_sink", "ExactlyOnce") == {"NoDuplicate", "NoLoss"}


def test_exactly_once_by_sequence_numbers_is_proved_for_any_size() -> None:
    assert proved_goals("exactly_once/seq_dedup", "AnyWindow") >= {"OneEffect", "NoLoss"}


@pytest.mark.parametrize("system", SYSTEMS)
def test_a_stream_system_is_exactly_once(system: str) -> None:
    file, _, guarantee = SYSTEMS[system]
    correct = outcome(file, "correct")
    assert correct and correct[guarantee].verdict is Verdict.HOLDS


@pytest.mark.parametrize("system", SYSTEMS)
def test_a_stream_system_fails_without_a_safeguard(system: str) -> None:
    file, check, guarantee = SYSTEMS[system]
    broken = outcome(file, check)
    assert broken and broken[guarantee].verdict is Verdict.FAILS
