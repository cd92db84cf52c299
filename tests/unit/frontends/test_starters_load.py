"""Every starter is a valid model, also those whose searches run only in the nightly tests."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck

STARTERS = sorted((Path(modelcheck.__file__).parent / "frontends" / "starters").glob("*.model"))


@pytest.mark.ci_cases(3)
@pytest.mark.parametrize("path", STARTERS, ids=lambda path: path.stem)
def test_a_starter_loads_without_errors_or_warnings(path: Path) -> None:
    assert modelcheck.load(path).warnings == ()
