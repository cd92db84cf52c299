"""What the packaging tests install from."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]


@pytest.fixture(scope="session")
def checkout(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A copy of what a clone holds, so that nothing here touches the working tree."""
    copy = tmp_path_factory.mktemp("checkout") / "modelcheck"
    hidden = shutil.ignore_patterns("__pycache__", "*.egg-info", "*.pyc", "node_modules")
    copy.mkdir()
    folders = ("modelcheck", "protocols", "specs", "docs", "editors", "examples", "tests")
    for name in (*folders, ".ci", ".github"):
        if (ROOT / name).is_dir():
            shutil.copytree(ROOT / name, copy / name, ignore=hidden)
    for path in ROOT.iterdir():
        if path.is_file() and path.name != ".git" and path.suffix != ".model":
            shutil.copy(path, copy)
    return copy
