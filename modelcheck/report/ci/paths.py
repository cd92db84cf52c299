"""The paths of files as CI services want them."""

from __future__ import annotations

from pathlib import Path


def path_from(root: Path, path: str) -> Path:
    """Return `path` relative to the repository `root`, or absolute if it lies outside."""
    whole = Path(path).resolve()
    return whole.relative_to(root) if whole.is_relative_to(root) else whole
