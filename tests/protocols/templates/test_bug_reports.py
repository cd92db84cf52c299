"""Bugs from engineers' trackers are found with the documented operations of the library."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from tests.searching import plain_search

REPORTS = sorted(Path(__file__).with_name("bug_reports").glob("*.model"))


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("path", REPORTS, ids=lambda path: path.stem)
def test_the_bug_is_found_and_its_fix_passes(path: Path) -> None:
    file = modelcheck.load(path)
    assert file.warnings == ()
    for name in file:
        outcome = plain_search(file[name])
        assert outcome.as_expected, modelcheck.describe(outcome)
