"""Shell completion, asked in the way in which the scripts for the shells ask."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.command import run

ROOT = Path(__file__).resolve().parents[3]

# Completion must work while a model is being written, so this one has two errors.
MODEL = """\
protocol Mine

action broken when
check small
  Unknown = 1
  expect holds
check smaller like small
  expect holds
proof Safe
  Nothing by induction
"""


@pytest.fixture(autouse=True)
def folder(here: Path) -> None:
    Path("mine.model").write_text(MODEL)
    Path("mine.txt").touch()
    Path("models").mkdir()
    Path("models/[a].model").write_bytes(b"\xff\0")


def offered(line: str) -> list[str]:
    """The answers to a Tab at the end of `modelcheck LINE`, each as `TYPE,WORD`."""
    words = ["modelcheck", *line.split(" ")]
    asked = {"COMP_WORDS": " ".join(words), "COMP_CWORD": str(len(words) - 1)}
    ran = run(_MODELCHECK_COMPLETE="bash_complete", **asked)
    assert (ran.code, ran.err) == (0, "")
    return [each.removeprefix("plain,") for each in ran.out.split()]


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("check ", ["mine.model", "models/"]),
        ("trace min", ["mine.model"]),
        ("format models/[", ["models/[a].model"]),
        ("prove fencing/fenced_l", ["fencing/fenced_leader"]),
        ("check mine.model sm", ["small", "smaller"]),
        ("check -j 2 mine sm", ["small", "smaller"]),
        ("check mine.model --name sm", ["small", "smaller"]),
        ("prove mine.model --name ", ["Safe"]),
        ("new l", ["lock", "lease", "log"]),
        ("trace mine.model ", ["small", "smaller"]),
        ("audit mine.model small smalle", ["smaller"]),
        ("prove mine.model S", ["Safe"]),
        ("why-not fencing/fenced_leader read_b", ["read_before_fence"]),
        ("check mine.model --wat", ["--watch"]),
        ("check mode", ["file,mode"]),  # the shell completes a directory
        ("conform mine.model small mine.t", ["file,mine.t"]),
        ("trace missing.model ", []),
        ("trace models ", []),
        ("trace models/[a].model ", []),
    ],
)
def test_a_tab_offers_what_fits(line: str, expected: list[str]) -> None:
    assert offered(line) == expected


@pytest.mark.skipif(os.name == "nt", reason="it needs Bash")
def test_the_documented_line_sets_up_bash() -> None:
    page = (ROOT / "docs" / "how-to" / "install.md").read_text("utf-8")
    (line,) = re.findall(r"^eval .*bash_source.*", page, re.MULTILINE)
    Path("modelcheck").write_text(f'#!/bin/sh\nexec "{sys.executable}" -m modelcheck "$@"\n')
    Path("modelcheck").chmod(0o755)
    tab = "COMP_WORDS=(modelcheck trace mine.model smalle); COMP_CWORD=3"
    script = f'PATH=.:$PATH\n{line}\n{tab}\n_modelcheck_completion modelcheck\necho "$COMPREPLY"'
    done = subprocess.run(["bash", "-c", script], capture_output=True, text=True, check=False)
    assert done.stdout == "smaller\n", done.stderr
