"""A pytest plugin that reports the processor time of the costliest tests, and of each directory.

A test is charged for its fixtures, its threads, and the child processes that it has waited for.
The solver's process serves many tests, so all its time goes to the one during which it ends.
Unlike the times of `--durations`, these hardly depend on what else the machine is doing.
"""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Generator
from itertools import chain

import pytest

from tests.resuming import directory_of

_STARTED = pytest.StashKey[float]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--processor-time",
        type=int,
        metavar="N",
        help="show the processor time of the N costliest tests (0: all), and of each directory",
    )


def cpu_seconds() -> float:
    """The processor time of this process, and of the children that it has waited for."""
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_protocol(item: pytest.Item) -> None:
    item.stash[_STARTED] = cpu_seconds()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    report = yield
    if report.when == "teardown":
        # A worker sends all attributes of a report to the main process.
        report.processor_seconds = cpu_seconds() - item.stash[_STARTED]
    return report


@pytest.hookimpl(trylast=True)
def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    count = terminalreporter.config.option.processor_time
    if count is None:
        return
    tests = Counter[str]()
    directories = Counter[str]()
    for report in chain(*terminalreporter.stats.values()):
        if hasattr(report, "processor_seconds"):
            tests[report.nodeid] += report.processor_seconds
            directories[directory_of(report.nodeid)] += report.processor_seconds
    terminalreporter.section("processor seconds of the costliest tests")
    for test, seconds in tests.most_common(count or None):
        terminalreporter.line(f"{seconds:8.2f}  {test}")
    terminalreporter.section("processor seconds of each directory")
    for directory, seconds in [*directories.most_common(), ("all tests", tests.total())]:
        terminalreporter.line(f"{seconds:8.1f}  {directory}")
