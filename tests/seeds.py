"""A pytest plugin that gives random tests their seeds, and says how to repeat a failure.

Without `--seed`, every run tries the same cases, so a tier never fails for a bug that the change
did not make. Only `python -m tests.fuzz` draws new seeds. It runs the *fuzzers*: the tests that use
the fixture `new_seeds`, and those of Hypothesis. This plugin gives them the marker `fuzzer`.

Hypothesis has two profiles: `fixed`, the default, and `nightly` with more examples.
"""

from __future__ import annotations

import time
from collections.abc import Generator, Iterable, Iterator
from itertools import count
from pathlib import Path

import hypothesis
import pytest
from attrs import define
from hypothesis import HealthCheck, settings

ALL = "all"
"""The value of `--seed` with which `samples.py` leaves nothing out."""

FIXED_SEEDS = range(10_000, 10_003)
"""What `new_seeds` gives without `--seed`. That is enough to show that a fuzzer still works."""

settings.register_profile(
    "fixed",
    deadline=None,  # The checker's speed varies too much with the model.
    derandomize=True,
    max_examples=50,
    database=None,
    print_blob=True,
    suppress_health_check=[HealthCheck.too_slow],
)
settings.register_profile("nightly", settings.get_profile("fixed"), max_examples=200)
settings.load_profile("fixed")


@define
class NewSeeds:
    """The seeds that a test gets from the fixture `new_seeds`. It iterates over them once.

    The test must not assert statistics of what it draws, since those could fail by chance; its
    counterpart with fixed seeds does that.

    current    the seed that was handed out last
    seed_file  also gets that seed, which is then known even if the process is killed
    """

    seeds: Iterable[int]
    seed_file: Path | None
    current: int | None = None

    def __iter__(self) -> Iterator[int]:
        for seed in self.seeds:
            self.current = seed
            if self.seed_file is not None:
                self.seed_file.write_text(str(seed), "utf-8")
            yield seed


def _seeds_from(first: int, seconds: float) -> Iterator[int]:
    """Yield consecutive seeds until the time is over, and at least one."""
    end = time.monotonic() + seconds
    for seed in count(first):
        yield seed
        if time.monotonic() >= end:
            return


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("seeds", "random tests")
    group.addoption(
        "--seed",
        type=lambda text: text if text == ALL else int(text),
        help="the seed of each fuzzer (default: fixed ones), and of the samples of long series "
        "(default: the version); `all` runs these series whole",
    )
    group.addoption(
        "--random-seconds",
        type=float,
        default=0.0,
        help="how long each fuzzer continues with the seeds after that of --seed (default: 0)",
    )
    group.addoption("--seed-file", type=Path, help="where to write the seed that is being tried")


@pytest.hookimpl(tryfirst=True)  # before `-m`
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    for item in items:
        if not isinstance(item, pytest.Function):  # a check of a `.model` file
            continue
        is_hypothesis = hypothesis.is_hypothesis_test(item.obj)
        if is_hypothesis or "new_seeds" in item.fixturenames:
            item.add_marker("fuzzer")
        if is_hypothesis and isinstance(config.option.seed, int):
            item.obj = hypothesis.seed(config.option.seed)(item.obj)


@pytest.fixture
def new_seeds(request: pytest.FixtureRequest) -> NewSeeds:
    """The seeds that the command line asks for, or else a few fixed ones."""
    option = request.config.option
    if isinstance(option.seed, int):
        return NewSeeds(_seeds_from(option.seed, option.random_seconds), option.seed_file)
    return NewSeeds(FIXED_SEEDS, option.seed_file)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    fixtures = getattr(item, "funcargs", None) or {}
    seeds = fixtures.get("new_seeds")
    if report.failed and seeds is not None and seeds.current is not None:
        # With workers, pytest-xdist appends the name of the test's group to its id.
        test = item.nodeid.partition("@")[0]
        command = f"pytest '{test}' --seed {seeds.current}"
        report.sections.append(("to repeat the failing case", command))
    return report
