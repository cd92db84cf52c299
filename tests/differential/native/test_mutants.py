"""Engine mutants: a mistake planted in any one operation of the lowering is noticed.

Each mutant is tried on the one small model that it names.
"""

from __future__ import annotations

import os

import pytest

from .corpus import SOURCES, specimen
from .mutants import MUTANTS, is_caught


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("name", SOURCES)
def test_nothing_is_noticed_without_a_mutant(name):
    specimen(name).compare()


def test_every_mutant_still_applies() -> None:
    assert [each.title for each in MUTANTS if not each.applies()] == []
    assert {each.caught for each in MUTANTS} <= set(SOURCES)


@pytest.fixture(scope="module")
def _engine_is_loaded() -> None:
    """Otherwise the process of each mutant would import and initialise it again."""
    specimen(MUTANTS[0].caught).compare()


@pytest.mark.release
@pytest.mark.usefixtures("_engine_is_loaded")
@pytest.mark.skipif(not hasattr(os, "fork"), reason="a mutant may crash: it needs a process")
@pytest.mark.parametrize("mutant", MUTANTS, ids=lambda mutant: mutant.title)
def test_a_mutant_is_noticed(mutant):
    assert is_caught(mutant, mutant.caught) is not None
