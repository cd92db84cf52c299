"""The referee on generated models: against a plain search, and against itself."""

from __future__ import annotations

import hashlib
import os
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

import pytest

from tests.rendering import check_as_json
from tests.seeds import NewSeeds

from .agreement import complaints
from .loading import resolve_files
from .population import FEW_STATES, model
from .size import size_of

ROOT = Path(__file__).resolve().parents[3]

MOST_STATES, MOST_STEPS = 500, 3_000

_OUTCOMES = """
import hashlib, sys
from tests.fuzz.generate import generate
from tests.fuzz.generate.test_referee import digest
for seed in map(int, sys.argv[1:]):
    print(digest(seed))
"""


def digest(seed: int) -> str:
    """A digest of everything that the referee says of a model's checks, traces included."""
    from modelcheck.engines.reference import engine

    said = [
        repr(
            check_as_json(engine.check(check, FEW_STATES, keep_going=True))
            | {"seconds": 0, "stats": 0}
        )
        for check in resolve_files(model(seed).files).checks()
    ]
    return hashlib.sha256("\n".join(said).encode()).hexdigest()


@pytest.mark.nightly
@pytest.mark.parametrize("block", range(3))
def test_outcomes_agree_with_a_plain_search(block):
    assert _agree(range(1 + 10 * block, 11 + 10 * block)) >= 5


def test_outcomes_of_new_models_agree_with_a_plain_search(new_seeds: NewSeeds):
    _agree(new_seeds)


def _agree(seeds: Iterable[int]) -> int:
    """Compare the checks that a plain search can finish, and return their number."""
    compared = 0
    for seed in seeds:
        for check in resolve_files(model(seed).files).checks():
            if size_of(check.model, MOST_STATES, MOST_STEPS) is not None:
                compared += 1
                assert list(complaints(check)) == [], (seed, check.name)
    return compared


def test_outcomes_do_not_depend_on_the_hash_seed():
    seeds = [1, 2]
    said = [_in_another_process(seeds, hash_seed) for hash_seed in ("1", "2")]
    assert said[0] == said[1] == [digest(seed) for seed in seeds]


def _in_another_process(seeds: list[int], hash_seed: str) -> list[str]:
    run = subprocess.run(
        [sys.executable, "-c", _OUTCOMES, *map(str, seeds)],
        capture_output=True,
        text=True,
        check=True,
        env={**os.environ, "PYTHONHASHSEED": hash_seed, "PYTHONPATH": str(ROOT)},
    )
    return run.stdout.split()
