"""Whatever a command prints fits the width of the terminal."""

from __future__ import annotations

import json
import shlex
from pathlib import Path

import pytest

from tests.command import run
from tests.terminal import on_terminal, too_wide

WIDE = """\
protocol Wide

axis THE_REPLICA_APPLIES_UNCOMMITTED_ENTRIES: bool = true
axis THE_LEADER_WAITS_FOR_A_QUORUM_OF_FOLLOWERS: bool = true

state
  replica
    applied_index: 0..1 = 0
    committed_index: 0..1 = 0

action apply
  when THE_REPLICA_APPLIES_UNCOMMITTED_ENTRIES and THE_LEADER_WAITS_FOR_A_QUORUM_OF_FOLLOWERS
  replica.applied_index := 1

action idle
  replica.committed_index := 0

invariant AppliesOnlyCommitted
  replica.committed_index >= 0 and replica.applied_index <= replica.committed_index

check applies_before_the_commit
  expect holds

proof NeverAppliesUncommittedEntries
  AppliesOnlyCommitted by induction
"""
CHECK = "applies_before_the_commit"
OFF = "THE_REPLICA_APPLIES_UNCOMMITTED_ENTRIES=false"


@pytest.fixture(autouse=True)
def wide(here: Path) -> None:
    Path("wide.model").write_text(WIDE, "utf-8")


@pytest.mark.parametrize(
    ("command", "code"),
    [
        ("check wide --stats", 1),
        ("check wide --states 1", 3),
        ("check wide -D NO_SUCH_PARAMETER_IN_THIS_FILE=1", 2),
        ("trace wide", 1),
        ("matrix wide", 1),
        ("prove wide", 1),
        ("prove wide --bounded 2", 1),
        ("simulate wide", 1),
        ("record wide", 1),
        (f"why-not wide {CHECK} apply -D {OFF}", 0),
        ("list wide", 0),
        ("explain two-writes", 0),
        ("explain --list", 0),
        ("tour", 0),
    ],
)
def test_no_line_is_wider_than_the_terminal(command: str, code: int) -> None:
    ended, shown = on_terminal(*command.split())
    assert ended == code and shown, shown
    assert too_wide(shown) == []


def test_the_values_of_a_cut_excerpt_stand_below_their_expressions() -> None:
    lines = run("check", "wide", COLUMNS="80").out.splitlines()
    at = next(number for number, line in enumerate(lines) if line.startswith("19 |"))
    assert lines[at : at + 3] == [
        "19 | ...>= 0 and replica.applied_index <= replica.committed_index",
        "   |             ^^^^^^^^^^^^^^^^^^^^^    ^^^^^^^^^^^^^^^^^^^^^^^",
        "   |             = 1                      = 0",
    ]


def test_a_broken_command_can_be_pasted() -> None:
    def command(output: str) -> str:
        return output.partition("= reproduce: ")[2].partition("\n\n")[0]

    broken = command(on_terminal("check", "wide")[1])
    whole = command(run("check", "wide").out)
    assert "\\\n" in broken and "\n" not in whole
    assert shlex.split(broken.replace("\\\n", "")) == shlex.split(whole)


def test_json_is_never_broken() -> None:
    shown = on_terminal("check", "wide", "--format", "json", columns=40)[1]
    assert too_wide(shown, 40) and json.loads(shown)["files"][0]["checks"][0]["status"] == "fail"
