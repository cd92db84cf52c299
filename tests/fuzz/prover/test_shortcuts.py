"""Skipping, sharing and remembering change no answer, and the comparison notices if they do."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from contextlib import AbstractContextManager
from pathlib import Path

import pytest

from modelcheck.language.loading import loader
from tests.corpus import FOLDER, sweep
from tests.loading import load_once
from tests.seeds import NewSeeds
from tests.unit.engines.solver.proof_checks import proofs
from tests.unit.engines.solver.test_proofs_of_models import SAFE

from . import faults
from .comparison import Result, failure_text, load_uncached
from .protocols import draw
from .shortcuts import compare_edits, compare_shortcuts, compare_skipped_lines, compare_skipping

INDIRECT = Path(__file__).with_name("indirect.model").read_text("utf-8")
_PROVED = ("lock_server", "toy_consensus")
_CORPUS = ("alternating_bit", "fenced_leader", "hbase_region", "two_phase")
SKIPPED = "pairs skipped, and unsat without shortcuts"
REMEMBERED = "queries answered from memory, and unsat from scratch"


def _counts(result: Result) -> Counter[str]:
    assert not result.findings
    return result.counts


@pytest.mark.slow
def test_a_step_that_changes_a_line_indirectly_is_not_skipped() -> None:
    assert _counts(compare_skipping(load_uncached(INDIRECT), "Any"))[SKIPPED] >= 30


def test_new_protocols_get_the_same_answers_with_shortcuts(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        result = compare_shortcuts(seed)
        assert not result.findings, failure_text(result, draw(seed))


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(("path", "name"), proofs(each for each in SAFE if each.stem in _PROVED))
def test_a_frozen_proof_gets_the_same_answers_with_shortcuts(path: Path, name: str) -> None:
    _counts(compare_skipping(load_once(path), name))
    assert _counts(compare_edits(path.read_text("utf-8"), 1, 4))[REMEMBERED]


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("path", sweep(FOLDER / f"{each}.model" for each in _CORPUS))
def test_no_skipped_step_of_the_corpus_breaks_its_line(path: Path) -> None:
    file = loader.load(path)
    _counts(compare_skipped_lines(file[next(iter(file))].model))


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("fault", faults.OF_SKIPPING, ids=lambda fault: fault.__name__)
def test_wrong_skipping_is_noticed(fault: Callable[[], AbstractContextManager[None]]) -> None:
    with fault():
        findings = compare_skipping(load_uncached(INDIRECT), "Any").findings
    assert any("is skipped, and has a counterexample" in each for each in findings)


@pytest.mark.nightly
def test_wrong_remembering_is_noticed() -> None:
    text = Path(__file__).parents[2].joinpath("unit/engines/solver/tokens.model").read_text("utf-8")
    assert not compare_edits(text, 1, 20).findings
    for fault in faults.OF_REMEMBERING:
        with fault():
            assert compare_edits(text, 1, 20).findings, fault.__name__
