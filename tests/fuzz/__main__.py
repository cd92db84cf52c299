"""Runs the fuzzers with new seeds: `python -m tests.fuzz --minutes N [NAME]`.

Each fuzzer runs in turns, and each turn is a pytest process. So a failure, a crash or a hang ends
only that turn, and the next one continues with the following seed.
"""

from __future__ import annotations

import random
import shlex
import subprocess
import sys
import time
from collections.abc import Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from pathlib import Path
from tempfile import TemporaryDirectory

import click
import pytest
from attrs import Factory, define, frozen

from tests.selection import worker_count

_PYTEST = (sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider")

_LONGEST_TURN = 60.0
"""In seconds: long enough to pay for starting pytest, and far below the timeout of a test."""

_HANG_SECONDS = 900
"""Above the timeout of a test, which does not cover the start and the end of the process."""


@frozen
class Turn:
    """What one process did. `failure` is its output if it has failed, and then on `last_seed`."""

    last_seed: int
    seconds: float
    failure: str | None


@define
class Fuzzer:
    """A test, with the time that it has had and the seeds that it has tried."""

    test: str
    seeds: range
    seconds: float = 0.0
    failed_seeds: list[int] = Factory(list)

    def command(self, seed: int) -> str:
        return shlex.join(["pytest", self.test, "--seed", str(seed)])


def find_fuzzers(name: str) -> list[str]:
    """Return the ids of the fuzzers below `tests/` that contain `name`."""
    # Collecting only these files saves most of the time.
    files = [
        path
        for path in sorted(Path("tests").rglob("test_*.py"))
        if any(word in path.read_text("utf-8") for word in ("new_seeds", "hypothesis"))
    ]
    command = [*_PYTEST, "--collect-only", "-m", "fuzzer", *files]
    done = subprocess.run(command, capture_output=True, text=True)
    if done.returncode != pytest.ExitCode.OK:
        raise click.ClickException(f"cannot collect the fuzzers:\n{done.stdout}{done.stderr}")
    listing = done.stdout.partition("\n\n")[0]
    return [test for test in listing.splitlines() if name in test]


def take_turn(test: str, seed: int, seconds: float) -> Turn:
    """Run a fuzzer from `seed` on. It finishes the seed that it is trying when the time is over."""
    started = time.monotonic()
    with TemporaryDirectory() as folder:
        seed_file = Path(folder, "seed")
        seed_file.write_text(str(seed), "utf-8")  # Hypothesis draws all its examples from this one
        options = [f"--seed={seed}", f"--random-seconds={seconds}", f"--seed-file={seed_file}"]
        command = [*_PYTEST, "--tb=short", f"--basetemp={folder}/files", *options, test]
        failure = _failure_of(command)
        last_seed = int(seed_file.read_text("utf-8") or seed)
    return Turn(last_seed, time.monotonic() - started, failure)


def _failure_of(command: Sequence[str]) -> str | None:
    """Run pytest, and return its output unless it passes."""
    try:
        done = subprocess.run(command, capture_output=True, timeout=_HANG_SECONDS)
    except subprocess.TimeoutExpired as expired:
        return str(expired)
    if done.returncode == pytest.ExitCode.OK:
        return None
    return (done.stdout + done.stderr).decode(errors="replace")


def share_time(fuzzers: Sequence[Fuzzer], seconds: float) -> None:
    """Give the next turn to the fuzzer that has had the least time, until the time is over.

    Every fuzzer gets at least one turn.
    """
    end = time.monotonic() + seconds
    processes = min(worker_count(), len(fuzzers))
    # Half of a share leaves time to even out the turns that take longer than planned.
    turn_seconds = min(_LONGEST_TURN, seconds * processes / len(fuzzers) / 2)
    waiting = list(fuzzers)
    running: dict[Future[Turn], Fuzzer] = {}
    with ThreadPoolExecutor(processes) as pool:
        while waiting or running:
            if waiting and len(running) < processes:
                fuzzer = min(waiting, key=lambda each: each.seconds)
                waiting.remove(fuzzer)
                left = end - time.monotonic()
                if left > 0 or not fuzzer.seeds:
                    allowed = max(0.0, min(turn_seconds, left))
                    turn = pool.submit(take_turn, fuzzer.test, fuzzer.seeds.stop, allowed)
                    running[turn] = fuzzer
            else:
                for turn in wait(running, return_when=FIRST_COMPLETED).done:
                    fuzzer = running.pop(turn)
                    _record(fuzzer, turn.result())
                    waiting.append(fuzzer)


def _record(fuzzer: Fuzzer, turn: Turn) -> None:
    fuzzer.seeds = range(fuzzer.seeds.start, turn.last_seed + 1)
    fuzzer.seconds += turn.seconds
    if turn.failure is not None:
        if not fuzzer.failed_seeds:  # further failures mostly have the same cause
            click.echo(turn.failure)
        fuzzer.failed_seeds.append(turn.last_seed)
        click.echo(f"FAILED  {fuzzer.command(turn.last_seed)}")


@click.command()
@click.argument("name", default="")
@click.option("--minutes", type=click.FloatRange(min=0), required=True, help="How long to search.")
@click.option("--seed", type=click.IntRange(min=0), help="The first seed. By default it is new.")
def main(name: str, minutes: float, seed: int | None) -> None:
    """Share the time among the fuzzers whose test id contains NAME, or among all.

    The exit code is 1 if a seed has failed. Ctrl-C ends the search, and prints what it has found.
    """
    first = random.SystemRandom().randrange(10**5, 10**9) if seed is None else seed
    fuzzers = [Fuzzer(test, range(first, first)) for test in find_fuzzers(name)]
    if not fuzzers:
        raise click.UsageError(f"no fuzzer has `{name}` in its test id; try `prover` or `liveness`")
    click.echo(f"Each fuzzer tries consecutive seeds from {first}.")
    exit_code = 0
    try:
        share_time(fuzzers, 60 * minutes)
    except KeyboardInterrupt:
        exit_code = 130
    click.echo("\n  seeds  seconds  fuzzer")
    for fuzzer in fuzzers:
        click.echo(f"{len(fuzzer.seeds):7,}  {fuzzer.seconds:7.0f}  {fuzzer.test}")
    commands = [each.command(failed) for each in fuzzers for failed in each.failed_seeds]
    click.echo("\nTo repeat the failures:" if commands else "\nNo seed has failed.")
    for command in commands:
        click.echo(f"  {command}")
    sys.exit(1 if commands else exit_code)


if __name__ == "__main__":
    main(prog_name="python -m tests.fuzz")
