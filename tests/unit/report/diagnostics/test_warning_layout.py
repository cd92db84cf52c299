"""Warnings leave the end of the output to the failure."""

from __future__ import annotations

from pathlib import Path

import modelcheck
from tests.command import run
from tests.loading import load

BALLOT = """\
protocol Ballot

sort Node

state
  office
    round: 0..1 = 0
    announced: 0..1 = 0
    votes: set of Node = {}
    won: bool = false
    pending: Node? = none
    winner: Node? = none

action open(n in Node)
  when office.round == 0
  office.round     += 1
  office.announced := office.round + 1
  office.pending   := n

action vote(n in Node)
  when office.announced == 1
  office.votes += n
  office.won   := majority(office.votes union {n})

action close
  when office.won
  office.pending := none
  office.winner  := office.pending

stops when office.won

step WinnerStays
  office.winner != none implies office.winner' == office.winner

check three
  Node = 3
  expect holds
"""
"""Of its three reads below a write, only that in `close` does not repeat the update."""

COUNTED_TWICE = "majority(office.votes)\n  let enough = size(office.votes) >= 2"
WITH_MORE_WARNINGS = BALLOT.replace("majority(office.votes union {n})\n", COUNTED_TWICE).replace(
    "check three", "invariant Typed\n  office.round <= 1\n\ncheck three"
)
"""It has two `read-below-write`, and a `tautology`, which is reported after the search."""


def test_only_the_read_that_does_not_repeat_its_update_is_listed() -> None:
    (read,) = load(BALLOT).old_reads
    assert read.line.text == "office.winner  := office.pending"


def test_warnings_share_their_help_and_leave_the_last_screen_to_the_failure(here: Path) -> None:
    (here / "ballot.model").write_text(WITH_MORE_WARNINGS, "utf-8")
    out = run("check", "ballot.model", "--engine", "reference").out
    above, _, below = out.partition("FAIL  three")
    assert above.count("warning[read-below-write]") == 2
    assert above.count("help: for the new") == 1 and "(ballot.model:24)\n" in above
    assert len(below.splitlines()) < 40
    late = "warning[tautology]: `Typed` is true for every state that the types allow"
    assert f"\n{late} (ballot.model:35)\n" in below and "-->" not in below.partition(late)[2]


def test_json_has_every_warning_in_full(here: Path) -> None:
    (here / "ballot.model").write_text(WITH_MORE_WARNINGS, "utf-8")
    out = run("check", "ballot.model", "--engine", "reference", "--format", "json").out
    assert out.count("for the new value") == 2


def test_the_api_shows_warnings_above_the_failure() -> None:
    text = str(modelcheck.check(load(WITH_MORE_WARNINGS), engine="reference"))
    assert text.count("help: for the new") == 1
    assert text.rindex("warning[read-below-write]") < text.index("FAIL  three")
    assert text.rstrip().endswith("types allow (example.model:35)")
