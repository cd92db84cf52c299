"""Native code and the referee say the same of every state: of the files here, and of drafts."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.engines.native.tier_up import FOR_LONG_SEARCHES
from modelcheck.language.loading import loader
from tests import corpus
from tests.differential.sharing import every_let_shared
from tests.fuzz.generate.drawn import draft
from tests.markers import nightly_after, release_after
from tests.seeds import NewSeeds

from .agreement import WRITTEN, compare

ROOT = Path(__file__).resolve().parents[3]
OTHER_FILES = sorted(
    path
    for pattern in (
        "specs/*.model",
        "tests/differential/calibration/*.model",
        "benchmarks/search/models/*.model",
        "tests/unit/core/linearizability/*.model",
    )
    for path in ROOT.glob(pattern)
)
FILES = [*corpus.MODELS, *OTHER_FILES]

_QUICK_FILE, _FULL_FILE = 20, 150
_QUICK_DRAFT, _FULL_DRAFT = 8, 25
_QUICK_CHECKS, _FULL_CHECKS = 2, 4
"""Of the many instances of a file only the first."""


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    "path",
    nightly_after(len(corpus.MODELS), FILES),
    ids=lambda path: f"{path.parent.name}/{path.stem}",
)
def test_the_models_of_this_repository_agree(path):
    file = loader.load(path)
    for name in list(file)[:_QUICK_CHECKS]:
        compare(file[name].model, _QUICK_FILE)


@pytest.mark.nightly
@pytest.mark.sample(3)
@pytest.mark.parametrize("path", corpus.expensive_sweep())
def test_the_models_of_this_repository_agree_in_many_states(path):
    file = loader.load(path)
    for name in list(file)[:_FULL_CHECKS]:
        compare(file[name].model, _FULL_FILE)


@pytest.mark.parametrize("block", release_after(5, nightly_after(1, range(10))))
def test_generated_models_agree(block):
    for seed in range(1 + 10 * block, 11 + 10 * block):
        _agrees(seed, _QUICK_DRAFT)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("block", range(2))
def test_generated_models_agree_if_no_let_is_inlined(block):
    with every_let_shared():
        for seed in range(1 + 10 * block, 11 + 10 * block):
            _agrees(seed, _QUICK_DRAFT)


def test_new_generated_models_agree(new_seeds: NewSeeds):
    for seed in new_seeds:
        _agrees(seed, _FULL_DRAFT)


@pytest.mark.nightly
def test_optimised_code_agrees():
    for seed in range(2001, 2006):
        _agrees(seed, _QUICK_DRAFT, level=3)


def test_optimised_code_of_new_generated_models_agrees(new_seeds: NewSeeds):
    for seed in new_seeds:
        _agrees(seed, _FULL_DRAFT, level=3)


def _agrees(seed: int, states: int, level: int = 0) -> None:
    written = [FOR_LONG_SEARCHES if level else WRITTEN[seed % 2]]
    model = draft(seed)
    if model is not None:
        compare(model, states, level, initial=20, written=written)
