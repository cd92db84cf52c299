"""A pytest plugin that gives random tests new seeds in each run, and says how to repeat a failure.

It also defines two profiles of Hypothesis: `fixed`, the default, draws the same examples in each
run, and `nightly` draws more examples from a new seed.
"""

from __future__ import annotations

import random
import time
from collections.abc import Generator, Iterator

import pytest
from attrs import define
from hypothesis import HealthCheck, settings

ALL = "all"
"""The value of `--seed` with which `samples.py` leaves nothing out."""

_FIRST_SEED = "first seed"

settings.register_profile(
    "fixed",
    deadline=None,  # The checker's speed varies too much with the model.
    derandomize=True,
    max_examples=50,
    database=None,
    print_blob=True,
    suppress_health_check=[HealthCheck.too_slow],
)
settings.register_profile(
    "nightly", settings.get_profile("fixed"), derandomize=False, max_examples=200
)
settings.load_profile("fixed")


@define
class NewSeeds:
    """Consecutive seeds from `first` on. Iteration gives at least one, and ends after `seconds`.

    A test gets this from the fixture `new_seeds`. It must not assert statistics of what it draws,
    since those could fail by chance; its counterpart with fixed seeds does that.
    """

    first: int
    seconds: float
    current: int | None = None
    """The seed that was handed out last."""

    def __iter__(self) -> Iterator[int]:
        end = time.monotonic() + self.seconds
        self.current = self.first
        yield self.current
        while time.monotonic() < end:
            self.current += 1
            yield self.current


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("seeds", "random tests with new seeds")
    group.addoption(
        "--seed",
        type=lambda text: text if text == ALL else int(text),
        help="the first seed of each random test (default: new), and the seed of the samples of "
        "long series (default: the version); `all` runs these series whole",
    )
    group.addoption(
        "--random-seconds",
        type=float,
        default=5.0,
        help="how long each random test draws new cases (default: 5)",
    )


@pytest.fixture
def new_seeds(request: pytest.FixtureRequest) -> NewSeeds:
    """Seeds that differ in each run."""
    # Otherwise CI could fail on a change that has nothing to do with the failure.
    assert request.node.get_closest_marker("nightly"), "a test with new seeds must be `nightly`"
    first = request.config.getoption("--seed")
    if first in (None, ALL):
        first = random.SystemRandom().randrange(10**4, 10**9)
    request.node.user_properties.append((_FIRST_SEED, first))
    return NewSeeds(first, request.config.getoption("--random-seconds"))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    fixtures = getattr(item, "funcargs", None) or {}
    if report.failed and "new_seeds" in fixtures:
        # With workers, pytest-xdist appends the name of the test's group to its id.
        test = item.nodeid.partition("@")[0]
        command = f"pytest '{test}' --seed {fixtures['new_seeds'].current} --random-seconds 0"
        report.sections.append(("to repeat the failing case", command))
    return report


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Name the first seed of each failed test. A worker that was killed has reported no other."""
    failed = {report.nodeid for report in terminalreporter.stats.get("failed", [])}
    for report in terminalreporter.stats.get("", []):  # the setups and teardowns that passed
        if report.when == "setup" and report.nodeid in failed:
            first = dict(report.user_properties).get(_FIRST_SEED)
            if first is not None:
                terminalreporter.line(f"{report.nodeid} began with --seed {first}")
