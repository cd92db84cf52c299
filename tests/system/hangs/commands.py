"""Runs commands on the models of this directory, or on changed copies of them."""

from __future__ import annotations

import shlex
from pathlib import Path

from tests.command import run


def model(name: str, *replacements: tuple[str, str]) -> str:
    """Return the text of a model of this directory, with some unique pieces replaced."""
    text = Path(__file__).with_name(f"{name}.model").read_text("utf-8")
    for old, new in replacements:
        assert text.count(old) == 1, old
        text = text.replace(old, new)
    return text


def said(text: str, command: str = "check", engine: str | None = "reference") -> tuple[int, str]:
    """Run a command on a text, saved in the current directory as `m.model`.

    Return the exit code, and the output with single blanks in place of all white space.
    """
    Path("m.model").write_text(text, "utf-8")
    name, *arguments = shlex.split(command)
    ran = run(name, "m.model", *arguments, *(("--engine", engine) if engine else ()))
    return ran.code, " ".join(ran.both.split())
