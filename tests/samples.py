"""A pytest plugin that runs a sample of each long series of cases.

The seed chooses the samples. By default it is the version in `pyproject.toml`, so a run can be
repeated, and each release tries other cases. `--seed N` takes other samples, and `--seed all` runs
every series whole, which takes hours.

There are three ways to ask for a sample:

- The marker `sample(count)` on a parametrised test runs `count` of its `release` cases.
- `markers.sampled` does the same for some of the cases, so that a test can have several series.
- The fixture `sample` draws from a series inside a test.

The sample is drawn from what the command line has selected, so a case that is named always runs.
"""

from __future__ import annotations

import tomllib
from collections import defaultdict
from collections.abc import Callable, Iterable
from hashlib import sha256
from typing import Any

import pytest

from tests.seeds import ALL

Sample = Callable[[Iterable[Any], int], list[Any]]
"""From a series and a count to at most so many of its elements, in their order."""


def _seed(config: pytest.Config) -> str:
    if (given := config.getoption("--seed")) is not None:
        return str(given)
    project = tomllib.loads((config.rootpath / "pyproject.toml").read_text("utf-8"))["project"]
    return project["version"]


def _drawn(names: list[str], count: int, seed: str) -> set[str]:
    """Choose by a hash of each name, so that a new case displaces at most one other."""
    if seed == ALL:
        return set(names)
    return set(sorted(names, key=lambda name: sha256(f"{seed} {name}".encode()).digest())[:count])


@pytest.hookimpl(trylast=True)  # after `-k` and `-m`
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Function]) -> None:
    series = defaultdict[Any, list[pytest.Function]](list)
    for item in items:
        if (mark := item.get_closest_marker("sample")) and item.get_closest_marker("release"):
            series[item.function, mark.args].append(item)
    left_out: set[pytest.Function] = set()
    for (_, (count, *_)), cases in series.items():
        kept = _drawn([each.name for each in cases], count, _seed(config))
        left_out.update(each for each in cases if each.name not in kept)
    config.hook.pytest_deselected(items=[each for each in items if each in left_out])
    items[:] = [each for each in items if each not in left_out]


@pytest.fixture
def sample(request: pytest.FixtureRequest) -> Sample:
    """A function that draws a sample. Outside the `release` tier it returns the whole series."""
    seed = _seed(request.config) if request.node.get_closest_marker("release") else ALL

    def draw(series: Iterable[Any], count: int) -> list[Any]:
        named = {f"{request.node.name} {number}": each for number, each in enumerate(series)}
        kept = _drawn(list(named), count, seed)
        return [each for name, each in named.items() if name in kept]

    return draw
