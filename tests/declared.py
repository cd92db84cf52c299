"""What files declare, by their text alone, so that collecting tests takes no time."""

from __future__ import annotations

import re
from pathlib import Path


def checks(path: Path) -> list[str]:
    """The names of a file's checks."""
    return _names("check", path)


def proofs(path: Path) -> list[str]:
    """The names of a file's proofs, with those of the proof file that it names."""
    named = re.findall(r'^proof import "(\./.*)"', path.read_text("utf-8"), re.MULTILINE)
    files = [path, *(path.parent / name for name in named)]
    return [name for file in files for name in _names("proof", file) if name != "import"]


def _names(word: str, path: Path) -> list[str]:
    return re.findall(rf"^{word} (\w+)", path.read_text("utf-8"), re.MULTILINE)
