"""A proof file extends the actions of processes and procedures."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck

from .files import DESIGN, PROOF, append

COUNTER = """\
protocol Counter

state
  store
    value: 0..3 = 0

effect save(n: 0..3)
  store.value := n

procedure reset
  action write
    store.value := 0

process worker
  loop
    action read
      let seen = store.value
    action write
      if seen == 3
        break
      save(seen + 1)
  reset

check small
  expect holds
"""

LEMMAS = """\
extends "./tickets.model"

state
  past
    proof tries: int = 0
    proof before: int = 0
    proof was_reset: bool = false

extend worker.write
  let more = past.tries + 1
  past.tries := more

extend save
  past.before := store.value

extend reset.write
  past.was_reset := store.value == 3

lemma Counted
  worker at {read, worker.write} implies past.tries == store.value
  worker at worker.write implies worker.seen == store.value
  worker at reset.write implies past.tries == 4 and store.value == 3
  store.value > 0 implies past.before == store.value - 1
  past.was_reset == (worker at end)

proof Counts
  Counted by induction
"""


@pytest.fixture(autouse=True)
def _counter(_both_files: None) -> None:
    Path(DESIGN).write_text(COUNTER, "utf-8")
    Path(PROOF).write_text(LEMMAS, "utf-8")


def test_added_lines_read_the_state_before_the_step_and_run_before_a_jump() -> None:
    results = modelcheck.prove(PROOF, threads=1)
    assert results
    assert not results.warnings


@pytest.mark.parametrize(
    ("added", "message"),
    [
        ("extend write\n  past.tries := 0", "`write` is ambiguous"),
        ("extend worker.write\n  let seen = 0", "`seen` is already defined"),
        ("extend read\n  break", "`break`"),
    ],
)
def test_added_lines_cannot_steer_a_process(added: str, message: str) -> None:
    append(PROOF, added)
    with pytest.raises(modelcheck.SpecError, match=message):
        modelcheck.load(PROOF)
