"""A pytest plugin that selects tests. A plain `pytest` runs the quick ones, on all processors.

These defaults are not in `addopts`, because there they would also apply to a path on the command
line, and `pytest FILE::TEST` would deselect a slow test instead of running it.
"""

from __future__ import annotations

import os
from collections import defaultdict
from typing import Any

import pytest

from modelcheck.engines.native.control_groups import processors
from modelcheck.engines.native.process_count import process_count

QUICK = "not slow and not nightly and not release"

_BYTES_PER_WORKER = 1 << 30
"""Collecting the tests takes a quarter of this, and some tests start further processes."""


def worker_count() -> int:
    """How many processes may run tests at once, within a container's processors and memory."""
    return process_count(processors(), bytes_each=_BYTES_PER_WORKER)


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_auto_num_workers() -> int | None:
    """Say what `-n auto` and `-n logical` mean, unless the variable of pytest-xdist does."""
    return None if "PYTEST_XDIST_AUTO_NUM_WORKERS" in os.environ else worker_count()


@pytest.hookimpl(tryfirst=True)  # before pytest-xdist reads the number of workers
def pytest_cmdline_main(config: pytest.Config) -> None:
    option = config.option
    names_no_path = config.args_source is pytest.Config.ArgsSource.TESTPATHS
    is_plain = names_no_path and not option.keyword and not option.markexpr
    if is_plain:
        option.markexpr = QUICK

    if hasattr(config, "workerinput"):
        # A worker parses the command line again, and does not see what is set below.
        option.loadgroup = config.workerinput["loadgroup"]
    elif config.pluginmanager.hasplugin("xdist"):
        if is_plain and option.numprocesses is None and not option.usepdb:
            option.numprocesses = "logical"
        if option.numprocesses and option.dist == "no":
            option.dist = "loadgroup"  # The tests of one `xdist_group` share an expensive setup.


@pytest.hookimpl(tryfirst=True)  # before `-m`
def pytest_collection_modifyitems(items: list[pytest.Function]) -> None:
    """Apply `ci_cases(count)`: CI keeps so many cases of a test, spread evenly over its series."""
    series = defaultdict[Any, list[pytest.Function]](list)
    for item in items:
        is_in_ci = not (item.get_closest_marker("nightly") or item.get_closest_marker("release"))
        if is_in_ci and (mark := item.get_closest_marker("ci_cases")):
            series[item.function, *mark.args].append(item)
    for (_, count), cases in series.items():
        kept = {number * len(cases) // count for number in range(count)}
        for position, case in enumerate(cases):
            if position not in kept:
                case.add_marker("nightly")


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_make_scheduler(config: pytest.Config, log: Any) -> Any:
    from tests.scheduler import GroupScheduler  # imports pytest-xdist, which may be missing

    return GroupScheduler(config, log) if config.option.dist == "loadgroup" else None


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    node.workerinput["loadgroup"] = node.config.option.dist == "loadgroup"
