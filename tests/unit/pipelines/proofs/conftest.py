from __future__ import annotations

import shutil
from pathlib import Path

import pytest


@pytest.fixture(autouse=True)
def library(here: Path) -> None:
    """Put a copy of the stages and their lemmas into the current directory."""
    for path in Path(__file__).parent.glob("*.model"):
        shutil.copy(path, here)
