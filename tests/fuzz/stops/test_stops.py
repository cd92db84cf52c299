"""No kind of stop changes what a command decides."""

from __future__ import annotations

from random import Random

import pytest

from modelcheck.engines.native import engine
from modelcheck.engines.native.graph import liveness, loop_search
from tests.forking import run_forking
from tests.markers import nightly_after
from tests.seeds import NewSeeds

from . import commands
from .answers import UNDECIDED, assert_consistent, stop_reasons
from .clock import LIMIT_SECONDS, FakeClock, spread
from .commands import MODELS, Command

REASONS = {"--seconds": "seconds", "--total-seconds": "total seconds"}


def stop_by_time(command: Command, limit: str, runs: int, random: Random) -> None:
    """Let the time run out at some of the places where the command reads the clock."""
    options = (limit, str(LIMIT_SECONDS))
    command.run()  # The first run fills caches, so it reads the clock at other places.
    clock = FakeClock()
    with clock.installed():
        full = command.full_answer(*options)
    readings = [each for each in clock.readings if each.is_in(command.stage)]
    assert readings, f"the command does not get to {command.stage}"
    for reading in spread(readings, runs, random):
        with FakeClock(reading, has_grace=random.random() < 0.5).installed():
            stopped = command.run(*options)
        assert_consistent(full, stopped, f"{limit} in `{command.line}`, at {reading}")
        assert stop_reasons(stopped) - stop_reasons(full) <= {REASONS[limit]}, reading


@pytest.mark.parametrize("command", commands.ALL[:4], ids=str)
def test_the_time_may_run_out_in_a_later_stage(command: Command) -> None:
    stop_by_time(command, "--seconds", 4, Random(0))


@pytest.mark.nightly
@pytest.mark.parametrize("command", commands.ALL, ids=str)
def test_the_time_may_run_out_anywhere(command: Command) -> None:
    for limit in command.time_limits:
        stop_by_time(command, limit, 10, Random(limit))


def test_the_time_may_run_out_at_new_places(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        random = Random(seed)
        command = random.choice(commands.ALL)
        stop_by_time(command, random.choice(command.time_limits), 8, random)


SIZE_LIMITS = (
    pytest.param(commands.VACUOUS, "--states"),
    pytest.param(commands.PIPELINE_AUDIT, "--states"),
    *(
        pytest.param(command, limit)
        for command in (
            commands.NEVER_STOPS,
            commands.STOPS_RARELY,
            commands.NEIGHBOUR,
            commands.BY_STAGES,
            commands.ALL_PROPERTIES,
            commands.MATRIX,
        )
        for limit in ("--states", "--depth")
    ),
)


@pytest.mark.parametrize(("command", "limit"), nightly_after(2, SIZE_LIMITS), ids=str)
def test_a_search_may_be_cut_at_any_size(command: Command, limit: str) -> None:
    full = command.full_answer()
    stopped = {size: command.run(limit, str(size)) for size in range(1, 7)}
    for size, each in stopped.items():
        assert_consistent(full, each, f"{limit} {size}")
    assert stopped[1].code == UNDECIDED


@pytest.mark.parametrize("steps", nightly_after(1, [4, 1, 2]))
@pytest.mark.parametrize(
    "command", nightly_after(1, [commands.LONG_TRACES, commands.ALL_PROPERTIES]), ids=str
)
def test_a_trace_may_be_too_long(
    command: Command, steps: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    full = command.full_answer()
    for module in (engine, liveness, loop_search):
        monkeypatch.setattr(module, "MOST_STEPS", steps)
    assert_consistent(full, command.run(), f"a limit of {steps} steps in a trace")


DEATH = """
from modelcheck.frontends.running.runner import Runner

def dying(runner, file, check, original=Runner.{stage}, **options):
    result = original(runner, file, check, **options)
    if getattr(check, "name", check) == "{check}":
        os.kill(os.getpid(), 9)
    return result

Runner.{stage} = dying
"""


@pytest.mark.ci_cases(1)
@pytest.mark.usefixtures("here")
@pytest.mark.parametrize(
    ("stage", "check"), [("instantiate", "one"), ("search", "two"), ("run_instance", "one")]
)
def test_a_worker_may_die_after_any_stage(stage: str, check: str) -> None:
    verb, file, *options = commands.TWO_CHECKS.line.split()
    arguments = (verb, str(MODELS / file), *options, "-j2", "--format", "json")
    stopped = run_forking(*arguments, before=DEATH.format(stage=stage, check=check))
    assert_consistent(commands.TWO_CHECKS.full_answer(), stopped, "a dead worker")
    assert stopped.code == UNDECIDED
