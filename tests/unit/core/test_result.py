"""A result is true only if it has passed, so `assert result` is a test that can fail."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from modelcheck import Status
from modelcheck.proving.decide import decide
from tests.unit.engines.solver.tokens import everything_proved, no_answer, not_inductive

LAMP = """\
protocol Lamp

sort Node

state
  each Node
    lit: bool = false

action toggle(n in Node)
  n.lit := not n.lit

invariant Dark
  forall n in Node: not n.lit

check small
  Node = 1
  expect holds

proof AnySize
  for any Node
  Dark by induction
"""


@pytest.fixture
def lamp(tmp_path: Path) -> modelcheck.File:
    (tmp_path / "lamp.model").write_text(LAMP, "utf-8")
    return modelcheck.load(tmp_path / "lamp.model")


def test_a_violated_check_is_false(lamp: modelcheck.File) -> None:
    assert not modelcheck.check(lamp["small"])


def test_a_violated_proof_is_false(lamp: modelcheck.File) -> None:
    results = decide(lamp)
    assert not results
    assert not results[0]


def test_several_proofs_pass_only_if_there_is_one_and_all_pass() -> None:
    proved, failed, unknown = everything_proved(), not_inductive(), no_answer()
    expected = [
        ((proved, proved), Status.PASS),
        ((proved, unknown), Status.UNDECIDED),
        ((unknown, failed, proved), Status.FAIL),
        ((), Status.UNDECIDED),
    ]
    for results, status in expected:
        together = modelcheck.ProofResults(results)
        assert (together.status, bool(together)) == (status, status is Status.PASS)
        assert tuple(together) == results
    assert not modelcheck.ProofResults((proved, failed))[1:]


def test_every_exported_kind_of_result_uses_the_shared_status() -> None:
    names = "Outcome ProofResult ProofResults SimulationResult Audit LogResult DriveResult"
    for name in names.split():
        kind = getattr(modelcheck, name)
        assert kind.status is modelcheck.Result.status
        assert kind.__bool__ is modelcheck.Result.__bool__


def test_describe_rejects_what_is_no_result() -> None:
    with pytest.raises(TypeError, match="cannot describe a str"):
        modelcheck.describe("PASS")
