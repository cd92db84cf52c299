"""Kafka, Flink and Spark obey their models, and fail as the models' counterexamples predict."""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

import pytest

from examples.support.cache import InstallError
from examples.support.ties import Departure, Engine, Tie, log_name, write_log
from modelcheck.conformance.drive.result import ReplayOutcome
from modelcheck.core.results.result import Status
from tests.system.documents import test_readme

from .availability import require
from .ties import TIES

# A test makes several runs, because starting an engine costs more than a run.
pytestmark = [
    pytest.mark.release,
    pytest.mark.timeout(1800),
    pytest.mark.parametrize("tie", TIES, ids=lambda tie: tie.folder.name),
]

NEW_RUNS = 3


@contextmanager
def running(tie: Tie) -> Iterator[Engine]:
    """Start the system. If it cannot be fetched, skip the test, or fail it in CI."""
    require(*tie.tools)
    with ExitStack() as stack:
        try:
            engine = stack.enter_context(tie.start())
        except InstallError as error:
            (pytest.fail if os.environ.get("CI") else pytest.skip)(str(error))
        yield engine


def test_new_runs_are_explained_unless_they_have_a_mistake(tie: Tie, tmp_path: Path) -> None:
    runs = [(seed, None) for seed in range(1, NEW_RUNS + 1)]
    runs += [(1, mistake) for mistake in tie.mistakes]
    with running(tie) as engine:
        for seed, mistake in runs:
            write_log(tmp_path / log_name(seed, mistake), engine.record(seed, mistake))
    for seed, mistake in runs:
        result = tie.explain(tmp_path / log_name(seed, mistake))
        assert result.verdict == "rejected" if mistake else result, str(result)


def test_each_counterexample_is_reproduced_but_not_without_its_mistake(tie: Tie) -> None:
    controls = {}
    with running(tie) as engine:
        for name, counterexample in tie.counterexamples.items():
            result = tie.reproduce(engine, name)
            assert result, f"{name}: {result}"
            assert result.replay.outcome is ReplayOutcome.REPRODUCED
            if counterexample.departure is None:
                continue

            control = tie.reproduce(engine, name, is_control=True)
            assert control.status is Status.FAIL, f"the control of {name}: {control}"
            assert control.replay.outcome is ReplayOutcome.CANNOT_FOLLOW
            controls[name] = control

    # A control that fails at another step, for whatever reason, says nothing about the mistake.
    departures = {
        name: Departure(control.replay.step, control.replay.call.partition("(")[0])
        for name, control in controls.items()
    }
    expected = {name: tie.counterexamples[name].departure for name in controls}
    assert departures == expected, "\n\n".join(map(str, controls.values()))


def test_an_example_works_as_its_page_shows(tie: Tie, accept: bool) -> None:
    require(*tie.tools)
    commands = test_readme.commands([tie.folder / "README.md"])
    assert commands
    test_readme.test_a_command_prints_what_the_document_shows(commands, accept)
