"""A result is true only if it has passed, so `assert result` is a test that can fail."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck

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
    results = lamp.prove()
    assert not results
    assert not results[0]
