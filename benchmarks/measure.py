"""Measures the programs of a case side by side, each with a first run and a repeated run."""

from __future__ import annotations

import math
import os
import shutil
import signal
import tempfile
from pathlib import Path

from attrs import field, frozen, mutable

from benchmarks import ROOT, processes
from benchmarks.cases import CACHE, WRITTEN, Case, Command, Failed, Figures, Output, Program
from benchmarks.versions import WORKING_TREE, Version


@frozen
class Settings:
    """How to measure.

    against  a version with which our own programs are run as well
    limit    the wall seconds after which one command is killed
    repeats  whether a repeated run follows each first run
    """

    against: Version | None = None
    rounds: int = 1
    limit: float = 3600
    repeats: bool = True


@frozen
class Run:
    """One run of a program: its figures, its times in seconds, and its peak memory in bytes."""

    figures: Figures
    cpu: float
    wall: float
    peak: int


@mutable
class Series:
    """The runs of one program with one version. If there is a `problem`, they do not count."""

    program: Program
    version: Version = WORKING_TREE
    first: list[Run] = field(factory=list)
    repeated: list[Run] = field(factory=list)
    problem: str | None = None


def measure(case: Case, settings: Settings) -> list[Series]:
    """Return a series for each program, followed by its series with `settings.against`, if any.

    The programs take turns, so that other load on the machine affects all of them alike.
    Raises Failed if the case cannot be prepared.
    """
    every = []
    for program in case.programs:
        every.append(Series(program))
        if program.is_ours and settings.against is not None:
            every.append(Series(program, settings.against))
    with tempfile.TemporaryDirectory(prefix="benchmark-") as inputs:
        case.prepare(Path(inputs))
        for _ in range(settings.rounds):
            for series in every:
                if series.problem is None:
                    cpu_limit = _cpu_limit(series.program, every[0])
                    _add_round(series, case.expected, Path(inputs), settings, cpu_limit)
    return every


def _cpu_limit(program: Program, base: Series) -> int | None:
    """Return the processor seconds that a program with `patience` gets, if `base` has a time."""
    if program.patience is None or base.program is program or not base.first:
        return None
    return max(1, math.ceil(program.patience * (base.repeated or base.first)[-1].cpu))


def _add_round(
    series: Series, expected: Figures, inputs: Path, settings: Settings, cpu_limit: int | None
) -> None:
    """Run the program in a new directory, where only `before` fills the cache, and then again."""
    program = series.program
    wanted = [(series.first, program.build)]
    if settings.repeats and cpu_limit is None:
        wanted.append((series.repeated, ()))
    with tempfile.TemporaryDirectory(prefix="benchmark-") as scratch:
        directory = Path(shutil.copytree(inputs, scratch, symlinks=True, dirs_exist_ok=True))
        try:
            _prepare(program.before, series.version, directory, settings.limit)
            for runs, build in wanted:
                run = _run(program, build, series.version, directory, settings.limit, cpu_limit)
                _compare(run.figures, expected, must_report=program.is_ours)
                runs.append(run)
        except Failed as failure:
            series.problem = str(failure)


def _environment(version: Version, directory: Path) -> dict[str, str]:
    return os.environ | {
        "PYTHONPATH": os.pathsep.join([str(version.root), str(ROOT)]),
        "XDG_CACHE_HOME": str(directory / CACHE),
    }


def _prepare(
    commands: tuple[Command, ...], version: Version, directory: Path, limit: float
) -> list[processes.Finished]:
    """Run commands that must succeed. Raises Failed."""
    steps = []
    for command in commands:
        steps.append(processes.run(command, directory, _environment(version, directory), limit))
        if steps[-1].code != 0:
            raise Failed(f"`{command[0]}` failed:\n{steps[-1].last_output}")
    return steps


def _run(
    program: Program,
    build: tuple[Command, ...],
    version: Version,
    directory: Path,
    limit: float,
    cpu_limit: int | None,
) -> Run:
    shutil.rmtree(directory / WRITTEN, ignore_errors=True)
    steps = _prepare(build, version, directory, limit)
    environment = _environment(version, directory)
    last = processes.run(program.command, directory, environment, limit, cpu_limit)
    # The system also kills a process that exhausts the memory. Its clock for the limit is coarse.
    is_late = cpu_limit is not None and last.cpu > 0.9 * cpu_limit
    is_cut = is_late and last.code == -signal.SIGKILL
    steps.append(last)
    written = sum(e.stat().st_size for e in (directory / WRITTEN).rglob("*") if e.is_file())
    try:
        figures = program.read(Output(last.stdout, written, is_cut))
    except (ValueError, LookupError) as error:
        raise Failed(f"cannot read its output ({error!r}):\n{last.last_output}") from error
    return Run(figures, sum(e.cpu for e in steps), sum(e.wall for e in steps), last.peak)


def _compare(figures: Figures, expected: Figures, *, must_report: bool) -> None:
    for name, value in expected.items():
        if figures.get(name) != value and (name in figures or must_report):
            raise Failed(f"`{name}` is {figures.get(name, 'missing')}, not {value}")
