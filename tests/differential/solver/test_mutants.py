"""A mistake in the encoding is noticed: each operation is mutated in turn.

Each mutant is tried on the one specimen that is said to notice it; a third of them,
unless it is a full run.
"""

from __future__ import annotations

import os

import pytest

from .mutants import MUTANTS, Mutant, is_caught


@pytest.mark.skipif(not hasattr(os, "fork"), reason="a mutant may crash: it needs a process")
@pytest.mark.parametrize(
    "mutant",
    [
        pytest.param(mutant, marks=[pytest.mark.full] if number % 3 else [], id=mutant.title)
        for number, mutant in enumerate(MUTANTS)
    ],
)
def test_a_mutant_is_noticed(mutant: Mutant) -> None:
    assert is_caught(mutant, mutant.caught) is not None
