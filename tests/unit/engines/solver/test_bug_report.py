"""The reproducer that `prove` saves when it notices a bug in modelcheck."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.frontends.commands.bug_report import save
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File

COUNTER = """\
protocol Counter

import "./lib/numbers.model" (Small)

state
  box
    total: Small = 0
"""
NUMBERS = "type Small = 0..2\n"
COMMAND = ["modelcheck", "prove", "{}"]


@pytest.fixture
def counter(tmp_path: Path) -> File:
    (tmp_path / "lib").mkdir()
    (tmp_path / "lib" / "numbers.model").write_text(NUMBERS, encoding="utf-8")
    (tmp_path / "counter.model").write_text(COUNTER, encoding="utf-8")
    return loader.load(tmp_path / "counter.model")


def test_a_reproducer_has_the_files_the_command_and_the_findings(
    counter: File, tmp_path: Path
) -> None:
    saved = save(counter, COMMAND, "planted", tmp_path)
    assert (saved / "counter.model").read_text("utf-8") == COUNTER
    assert (saved / "lib" / "numbers.model").read_text("utf-8") == NUMBERS
    assert (saved / "command.txt").read_text("utf-8") == "modelcheck prove counter.model\n"
    assert (saved / "findings.txt").read_text("utf-8") == "planted\n"


def test_a_saved_bug_overwrites_none(counter: File, tmp_path: Path) -> None:
    first, second = (save(counter, COMMAND, "findings", tmp_path) for _ in range(2))
    assert first != second


def test_the_copy_of_a_shipped_file_finds_its_imports(tmp_path: Path) -> None:
    file = loader.load("fencing/fenced_leader")
    directory = save(file, COMMAND, "findings", tmp_path)
    own = (directory / "command.txt").read_text("utf-8").split()[-1]
    copied = loader.load(str(directory / own))
    assert list(copied) == list(file)
