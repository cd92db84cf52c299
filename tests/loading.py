"""Load a model for a test, from a text or from a file."""

from __future__ import annotations

from functools import cache
from pathlib import Path

from modelcheck.language.loading.file import File
from modelcheck.language.loading.loader import load_file, load_source
from modelcheck.support.source import Source


def load(text: str, path: str = "example.model") -> File:
    """Load a text as if it were the file at `path`. Raises SpecError."""
    return load_source(Source(path, text))


@cache
def load_once(path: Path) -> File:
    """Load a file that no test changes, and share the result between tests."""
    return load_file(path)
