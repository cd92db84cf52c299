"""A mistake in the lowering is noticed: each operation is mutated in turn.

150 mutants, each tried on the one small model that is said to notice it; a third of
them, unless it is a full run.
"""

from __future__ import annotations

import os

import pytest

from .corpus import SOURCES, specimen
from .mutants import MUTANTS, is_caught


@pytest.mark.parametrize("name", SOURCES)
def test_nothing_is_noticed_without_a_mutant(name):
    specimen(name).compare()


@pytest.mark.skipif(not hasattr(os, "fork"), reason="a mutant may crash: it needs a process")
@pytest.mark.parametrize(
    "mutant",
    [
        pytest.param(mutant, marks=[pytest.mark.full] if number % 3 else [], id=mutant.title)
        for number, mutant in enumerate(MUTANTS)
    ],
)
def test_a_mutant_is_noticed(mutant):
    assert is_caught(mutant, mutant.caught) is not None
