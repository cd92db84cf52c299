"""The tutorial is followed from top to bottom, in an empty folder.

A ```model block is added at the end of the file. A ```diff block changes it; an empty line
separates its changes. A ```console block is run, and read as in `test_readme.py`.
`pytest --accept` writes the outputs that differ, the picture and the whole file anew.
"""

from __future__ import annotations

import re
import shlex
from pathlib import Path

import pytest
from click.testing import CliRunner
from test_readme import BLOCK, ROOT, same

from modelcheck.cli import program

PAGE = ROOT / "docs" / "tutorial.md"
FILE = Path("payment.model")
COMMAND = re.compile(
    r"^\$ modelcheck (?P<words>.*)\n(?P<output>(?:(?!\$ ).*\n)*)(?:\$ echo \$\?\n(?P<code>\d+)\n)?",
    re.MULTILINE,
)


def changed(text: str, diff: str) -> str:
    for change in diff.split("\n\n"):
        old, new = (
            "".join(f"\n{line[1:]}" for line in change.splitlines() if line[0] != other) + "\n"
            for other in "+-"
        )
        assert text.count(old) == 1, change
        text = text.replace(old, new)
    return text


def run(command: re.Match[str]) -> str:
    """The command as the page should show it."""
    words = shlex.split(command["words"])
    done = CliRunner().invoke(program, words, standalone_mode=False, catch_exceptions=False)
    output = command["output"] if same(command["output"], done.output) else done.output
    code = f"$ echo $?\n{done.return_value}\n" if done.return_value else ""
    return f"$ modelcheck {command['words']}\n{output}{code}"


def follow(block: re.Match[str]) -> str:
    """Do what the block says; the block as the page should show it."""
    kind, text = block["kind"], block["text"]
    if kind == "console":
        return f"```console\n{''.join(map(run, COMMAND.finditer(text)))}```"
    before = FILE.read_text("utf-8") if FILE.exists() else ""
    after = f"{before}\n{text}".lstrip() if kind == "model" else changed(before, text)
    FILE.write_text(after, "utf-8")
    return block[0]


@pytest.mark.slow
def test_a_reader_who_follows_the_tutorial_sees_what_it_shows(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, accept: bool
) -> None:
    monkeypatch.chdir(tmp_path)
    made = {PAGE: BLOCK.sub(follow, PAGE.read_text("utf-8"))}
    for name in (FILE, Path("charged_twice.svg")):
        made[PAGE.with_suffix("") / name] = name.read_text("utf-8")
    for path, text in made.items():
        if accept:
            path.write_text(text, "utf-8")
        assert path.read_text("utf-8") == text
