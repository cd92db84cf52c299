"""A pytest plugin that records what each test costs, and which mistakes' lines it executes."""

from __future__ import annotations

from collections.abc import Generator
from pathlib import Path

import pytest

from tests.processor_time import cpu_seconds

from . import planting
from .records import Folder, Surveyed


def name_of(item: pytest.Item) -> str:
    """A test's id, without the name of its group that pytest-xdist appends."""
    has_group = item.get_closest_marker("xdist_group") and not item.nodeid.endswith("]")
    return item.nodeid.rsplit("@", 1)[0] if has_group else item.nodeid


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--survey", type=Path, help="the folder with the mistakes")


@pytest.hookimpl(tryfirst=True)  # before conftest.py imports the product
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    folder = Folder(early_config.known_args_namespace.survey)
    planting.install(folder.mistakes.read())
    early_config.pluginmanager.register(_Survey(folder))


class _Survey:
    def __init__(self, folder: Folder) -> None:
        self._folder = folder
        self._passed = True

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Generator[None, object, object]:
        executed: set[int] = set()
        planting.set_switch(executed.add)  # `add` returns None, so every mistake stays off.
        self._passed = True
        start = cpu_seconds()
        result = yield
        cost = round(cpu_seconds() - start, 2)
        self._folder.survey.append(Surveyed(name_of(item), self._passed, cost, sorted(executed)))
        return result

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._passed &= report.passed
