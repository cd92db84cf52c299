"""Options and settings that all tests share."""

from __future__ import annotations

import gc
import os
import signal
import tempfile
from collections import defaultdict
from collections.abc import Iterator

import pytest
from hypothesis import HealthCheck, settings

pytest_plugins = ["pytester"]

# Expected output is as wide as where there is no terminal, whatever the tests are run in.
os.environ["COLUMNS"] = "100"

# Graphs of states are millions of tuples without a cycle: to look for cycles often is wasted time.
gc.set_threshold(50_000, 20, 100)

# The checker's speed varies too much with the model for a deadline per example.
settings.register_profile("default", deadline=None)
settings.register_profile(
    "ci",
    deadline=None,
    derandomize=True,
    max_examples=50,
    print_blob=True,
    suppress_health_check=[HealthCheck.too_slow],
)
settings.load_profile("ci" if os.environ.get("CI") else "default")


def pytest_configure(config: pytest.Config) -> None:
    """A run begins with an empty cache of its own, which its workers share."""
    if not hasattr(config, "workerinput"):
        folder = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        os.environ["XDG_CACHE_HOME"] = folder.name
        config.add_cleanup(folder.cleanup)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--all", action="store_true", help="run every test with all its parameters")
    parser.addoption("--full", action="store_true", help="run the acceptance sizes too")
    parser.addoption(
        "--quick", action="store_true", help="run what finds most: the default if nothing is named"
    )
    parser.addoption(
        "--accept", action="store_true", help="write what came out into the golden files"
    )


@pytest.hookimpl(tryfirst=True)
def pytest_cmdline_main(config: pytest.Config) -> None:
    """The whole suite runs on all processors, and quickly unless more is asked for."""
    option = config.option
    if config.args_source is not pytest.Config.ArgsSource.TESTPATHS:
        return
    more = option.all or option.full or option.accept or option.keyword or option.markexpr
    option.quick = option.quick or not more
    alone = option.collectonly or option.usepdb or hasattr(config, "workerinput")
    if not alone and getattr(option, "numprocesses", 0) is None:
        option.numprocesses, option.dist = "logical", "loadgroup"


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if not config.getoption("--full"):
        skip = pytest.mark.skip(reason="an acceptance size; runs with --full")
        for item in items:
            if item.get_closest_marker("full") is not None:
                item.add_marker(skip)
    if config.getoption("--quick"):
        chosen = quick(items)
        config.hook.pytest_deselected(items=[item for item in items if item not in chosen])
        items[:] = [item for item in items if item in chosen]


@pytest.fixture(autouse=True, scope="module")
def _old_objects_aside() -> None:
    """A search that has taken much memory looks for cycles: not among what earlier tests keep."""
    gc.collect()
    gc.freeze()


def quick(items: list[pytest.Item]) -> set[pytest.Item]:
    """Every test but the slow ones, with the first and the last of its parameters.

    A test marked `each` is run with all of them.
    """
    tests: dict[str, list[pytest.Item]] = defaultdict(list)
    for item in items:
        if not any(item.get_closest_marker(mark) for mark in ("slow", "full")):
            each = item.get_closest_marker("each") is not None
            tests[item.nodeid if each else item.nodeid.partition("[")[0]].append(item)
    return {item for same in tests.values() for item in (same[0], same[-1])}


@pytest.fixture
def accept(request: pytest.FixtureRequest) -> bool:
    """Whether golden files are to be rewritten rather than compared."""
    return bool(request.config.getoption("--accept"))


@pytest.fixture
def interruptible() -> Iterator[None]:
    """Processes started by the test can be interrupted.

    A shell starts what runs in its background with interrupts ignored, and that is inherited.
    """
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, before)
