"""The generator: what its models are made of, and that a seed always gives the same one."""

from __future__ import annotations

import hashlib
import os
import subprocess
import sys
from collections import Counter
from functools import lru_cache
from pathlib import Path

import pytest

from .construct_names import ALL
from .drawn import generate
from .loading import resolve_files
from .population import Specimen, constructs, model, population
from .report import LEAST_SHARE, Report

pytestmark = pytest.mark.xdist_group("population")

FEW, MANY = range(1, 91), range(1, 601)
ROOT = Path(__file__).resolve().parents[3]


@lru_cache
def _few() -> tuple[Specimen, ...]:
    return tuple(population(FEW))


@pytest.mark.release
def test_a_population_is_large_and_violated_enough():
    report = Report.of(_few())
    assert report.larger() >= 0.5, report.lines()
    assert 0.2 <= report.violated() <= 0.9, report.lines()


@pytest.mark.release
def test_a_small_population_lacks_next_to_nothing():
    report = Report.of(_few())
    missing = [name for name in ALL if report.constructs[name] == 0]
    assert not missing
    assert len(report.rare()) <= 0.1 * len(ALL), report.rare()


@pytest.mark.release
@pytest.mark.timeout(1800)
def test_every_construct_is_in_one_of_twenty_models():
    found = Counter(name for seed in MANY for name in constructs(model(seed)))
    assert {name: found[name] for name in ALL if found[name] < LEAST_SHARE * len(MANY)} == {}


@pytest.mark.release
def test_every_kind_of_violation_occurs():
    kinds = {kind for each in _few() for kind in each.violations}
    assert {"invariant", "step", "liveness", "range", "undefined", "capacity"} <= kinds


def test_a_model_with_fresh_values_is_accepted():
    """Most fuzzers skip a rejected model, so they would not notice if they never saw `fresh`."""
    seeds = range(418, MANY.stop)  # 418 has fresh values; the others stand in if that changes
    generated = next(model(seed) for seed in seeds if "fresh(" in model(seed).text)
    assert resolve_files(generated.files).checks()


def test_constructs_are_named_once():
    assert len(ALL) == len(set(ALL))


@pytest.mark.release
def test_what_is_measured_is_what_is_listed():
    measured = {name for each in _few() for name in each.constructs}
    assert measured <= set(ALL) | {"in", "domain: a set"}, measured - set(ALL)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("hash_seed", ["1", "2"])
def test_a_seed_gives_the_same_text_whatever_the_hash_seed(hash_seed):
    seeds = [3, 11]
    script = (
        "import hashlib, sys\n"
        "from tests.fuzz.generate import generate\n"
        "for seed in map(int, sys.argv[1:]):\n"
        "    print(hashlib.sha256(repr(sorted(generate(seed).files.items())).encode()).hexdigest())"
    )
    run = subprocess.run(
        [sys.executable, "-c", script, *map(str, seeds)],
        capture_output=True,
        text=True,
        check=True,
        env={**os.environ, "PYTHONHASHSEED": hash_seed, "PYTHONPATH": str(ROOT)},
    )
    expected = [
        hashlib.sha256(repr(sorted(generate(seed).files.items())).encode()).hexdigest()
        for seed in seeds
    ]
    assert run.stdout.split() == expected


def test_a_model_is_drawn_without_a_search(monkeypatch):
    """Searching drafts made it take seconds."""
    monkeypatch.delattr("modelcheck.engines.reference.semantics.Semantics.successors")
    monkeypatch.delattr("modelcheck.engines.search.native.native")
    assert all(generate(seed).text for seed in range(1001, 1004))


@pytest.mark.release
def test_different_seeds_give_different_texts():
    texts = {each.generated.text for each in _few()}
    assert len(texts) == len(FEW)
