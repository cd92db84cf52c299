from __future__ import annotations

from pathlib import Path

import pytest

from .files import write_both


@pytest.fixture(autouse=True)
def _both_files(here: Path) -> None:
    write_both()
