"""`replay` accepts the lassos that `record` writes, and no loop that does not close."""

from __future__ import annotations

import json
from pathlib import Path

from tests.command import run

BLINKING = """\
protocol Blinking

state
  lamp
    lit: bool = false
    ghost switches: 0..2 = 0

fair action toggle
  lamp.lit      := not lamp.lit
  lamp.switches := (lamp.switches + 1) mod 3

liveness StaysLit
  eventually always lamp.lit

check c
  expect StaysLit livelocks
"""
"""The loop has two steps, and the unread ghost needs three to come back."""


def recorded(directory: Path) -> Path:
    """Record the lasso in a directory, and return its file."""
    (directory / "blinking.model").write_text(BLINKING)
    run("record", "blinking.model", cwd=directory)
    return directory / "counterexamples" / "blinking" / "c.json"


def test_a_loop_need_not_restore_an_unread_ghost(tmp_path: Path) -> None:
    recorded(tmp_path)
    assert run("replay", "counterexamples", cwd=tmp_path).code == 0


def test_a_loop_must_restore_an_ordinary_variable(tmp_path: Path) -> None:
    path = recorded(tmp_path)
    document = json.loads(path.read_text())
    document["findings"][0]["loop"] += 1
    path.write_text(json.dumps(document))
    ran = run("replay", "counterexamples", cwd=tmp_path)
    assert ran.code == 1
    assert "the loop does not return" in ran.out
