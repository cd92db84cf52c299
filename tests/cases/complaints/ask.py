"""A specification and the command line, in one process."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from modelcheck.core.results.outcome import Outcome
from modelcheck.language.loading import loader
from modelcheck.support.source import Source
from tests.command import run
from tests.searching import plain_search


def call(*words: str) -> tuple[int, str]:
    """The exit code and what is printed."""
    result = run(*words)
    assert result.usage_error is None
    return result.code, result.both


def told(directory: Path, text: str, *options: str, command: str = "check") -> tuple[int, str]:
    """The same for one file."""
    path = directory / "case.model"
    path.write_text(text, "utf-8")
    return call(command, str(path), *options)


def data(directory: Path, text: str, *options: str) -> dict[str, Any]:
    """The first check of the file, as JSON has it."""
    _, out = told(directory, text, *options, "--format", "json")
    first: dict[str, Any] = json.loads(out)["files"][0]["checks"][0]
    return first


def outcome(text: str, **how: Any) -> Outcome:
    """The outcome of the only check."""
    file = loader.load_source(Source("case.model", text))
    (name,) = file
    return plain_search(file[name], **how)
