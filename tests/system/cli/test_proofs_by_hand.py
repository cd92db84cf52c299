"""What the commands say to someone who writes a proof by hand."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.engines.solver.options import ProofOptions
from tests.command import run

pytestmark = pytest.mark.usefixtures("here")

PEAK = Path(__file__).parents[2] / "cases" / "if_around_proof_updates.model"

VOTES = """\
protocol Votes
sort Node
state
  each Node
    leads: bool = false
action lead(n in Node)
  alone: when forall other in Node: not other.leads
  n.leads := true
stops when true
invariant OneLeader
  forall a in Node, b in Node: a.leads and b.leads implies a == b
check correct
  Node = 2
  expect holds
check broken like correct
  without alone
  expect OneLeader fails
"""


def words(*arguments: str) -> str:
    return " ".join(run(*arguments).both.split())


def test_an_if_around_proof_updates_is_proved_and_check_names_the_lemma_that_it_skips() -> None:
    assert run("prove", str(PEAK)).code == 0
    assert "reads `proof` variables: the lemma `BelowPeak`" in words("check", str(PEAK))


@pytest.mark.parametrize("update", ["queue.peak := higher", "queue.seen -= old"], ids=["if", "for"])
@pytest.mark.parametrize("modifier", ["", "ghost "])
def test_such_a_block_may_update_no_other_variable(update: str, modifier: str) -> None:
    text = PEAK.read_text("utf-8").replace(update, f"{update}\n    queue.other := true")
    text = text.replace("  queue\n", f"  queue\n    {modifier}other: bool = false\n")
    Path("peak.model").write_text(text, "utf-8")
    assert "error[proof-ghost]" in words("check", "peak.model")


def test_a_named_expected_failure_shows_a_command_that_prints_its_run() -> None:
    Path("votes.model").write_text(VOTES, "utf-8")
    shown = run("check", "votes.model", "broken", "-D", "Node=3").out
    command = shown.partition("to see the run: ")[2].splitlines()[0]
    assert command == "modelcheck trace votes.model broken -D Node=3"
    assert "lead(n2)" in run(*command.split()[1:]).out
    assert "to see the run" not in words("check", "votes.model")
    assert "to see the run" not in words("check", "votes.model", "correct")


@pytest.mark.parametrize(
    ("block", "remedy"),
    [
        ("", "remove the `-D`"),
        ("proof Any\n  for any Node\n  OneLeader by induction\n", "name it after `for any`"),
    ],
    ids=["default", "written"],
)
def test_an_unknown_proof_with_a_fixed_sort_advises_to_leave_it_open(
    block: str, remedy: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    Path("votes.model").write_text(VOTES + block, "utf-8")
    assert "leave" not in words("prove", "votes.model", "-D", "Node=3")
    # With no time at all, the proof is unknown.
    monkeypatch.setattr(ProofOptions, "with_time_limit", lambda options, _: options.within(0))
    assert f"to leave `Node` open, {remedy}" in words("prove", "votes.model", "-D", "Node=3")
    assert "to leave" not in words("prove", "votes.model")
