"""A change of the language must not break the model of a benchmark that no test runs."""

from __future__ import annotations

from pathlib import Path

import pytest

import benchmarks
import modelcheck

ROOT = Path(benchmarks.__file__).parent
MODELS = sorted(path.relative_to(ROOT).as_posix() for path in ROOT.rglob("*.model"))


@pytest.mark.ci_cases(24)
@pytest.mark.parametrize("name", MODELS)
def test_the_model_of_a_benchmark_loads(name: str) -> None:
    modelcheck.load(ROOT / name)
