"""`drive` and `conform` find the bugs of the examples, and accept the correct implementations."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

import modelcheck
from examples.support.bugs import Bug
from examples.support.servers import Server
from modelcheck.core.results.result import Status
from tests.markers import nightly_if, release_after

from .availability import require
from .catalog import EXAMPLES, FOLDER, Example, with_lost_lines

pytestmark = pytest.mark.xdist_group("examples")

BUGS = [
    pytest.param(example, bug, id=f"{example.name}-{bug.name}")
    for example in EXAMPLES
    for bug in example.bugs.values()
]

CHEAP = (
    "sqlite_sink-two_transactions",
    "sqlite_sink-rereads_source",
    "fenced_leader-read_before_fence",
)

Servers = Callable[[Example], list[Server]]


@pytest.fixture(scope="module")
def servers() -> Iterator[Servers]:
    """A function that returns the servers of an example, which are started once."""
    started: dict[str, list[Server]] = {}
    with ExitStack() as stack:

        def of(example: Example) -> list[Server]:
            require(*example.servers)
            if example.name not in started:
                started[example.name] = stack.enter_context(example.running_servers())
            return started[example.name]

        yield of


def test_every_bug_fits_its_implementation() -> None:
    for example in EXAMPLES:
        path = FOLDER / example.name / f"{example.implementation}.py"
        for bug in example.bugs.values():
            edited = bug.applied_to(path.read_text("utf-8"))
            assert edited != path.read_text("utf-8")
            compile(edited, path, "exec")


def test_the_options_of_every_example_fit_the_api() -> None:
    """Most examples are driven only in the nightly run, which would notice this a day later."""
    for example in EXAMPLES:
        inspect.signature(modelcheck.drive).bind_partial(**example.drive_options)
        inspect.signature(modelcheck.conform).bind_partial(**example.conform_options)


@pytest.mark.parametrize("source", ["other text", "old old"])
def test_an_edit_must_match_exactly_once(source: str) -> None:
    with pytest.raises(ValueError, match="not once"):
        Bug("name", "about", [{"old": "old", "new": "new"}]).applied_to(source)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(("example", "bug"), nightly_if(lambda case: case.id not in CHEAP, BUGS))
def test_drive_finds_a_bug(example: Example, bug: Bug, servers: Servers) -> None:
    result = example.drive(servers(example), bug.name, steps=5000)
    assert result.status is Status.FAIL, str(result)
    assert result.failure.diagnostic is None, f"the adapter failed instead:\n{result}"


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("example", "bug"),
    release_after(3, [each for each in BUGS if each.values[1].in_log]),
)
def test_conform_finds_a_bug_even_if_lines_are_lost(
    example: Example, bug: Bug, servers: Servers, tmp_path: Path
) -> None:
    log = tmp_path / "log.jsonl"
    example.write_log(servers(example), bug.name, log, 2000)
    assert example.conform(log).verdict == "rejected"
    assert example.conform(with_lost_lines(log)).verdict == "rejected"


@pytest.mark.nightly
@pytest.mark.parametrize("example", release_after(1, EXAMPLES), ids=lambda example: example.name)
def test_conform_explains_a_correct_log_even_if_lines_are_lost(
    example: Example, servers: Servers, tmp_path: Path
) -> None:
    log = tmp_path / "log.jsonl"
    example.write_log(servers(example), None, log, 2000)
    assert example.conform(log).verdict == "explained"
    assert example.conform(with_lost_lines(log)).verdict == "explained"
