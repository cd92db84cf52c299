"""The values with which a subject describes what to measure: tables, cases and programs."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import TypeAlias

from attrs import Factory, frozen

Figure: TypeAlias = int | float | str
"""A float is a measurement that varies between runs. Counts and verdicts are ints and strings."""

Figures: TypeAlias = Mapping[str, Figure]
"""What a program reports about one run, by column. The name of a time ends in ` s`."""

Command: TypeAlias = tuple[str, ...]

CACHE = "cache"
"""The folder in a program's working directory that is its `XDG_CACHE_HOME`."""

WRITTEN = "written"
"""The folder in a program's working directory that is emptied before each run."""


class Failed(Exception):
    """A program did not give a result that may be timed. The message says why."""


@frozen
class Output:
    """What a command left behind.

    text     its standard output
    written  the total size of the files in `WRITTEN`, in bytes
    is_cut   whether it was killed because its `patience` had run out
    """

    text: str
    written: int = 0
    is_cut: bool = False


@frozen
class Program:
    """One row of a table: a command, and how to read its output.

    read     raises Failed, ValueError or LookupError if the output is not that of a good run
    build    commands that generate and compile; they are part of a first run only
    before   commands that fill the cache before the first run, and are not timed
    needs    executables without which the program is left out
    is_ours  whether it runs modelcheck, and so is also run with the commit of `--against`
    patience the command is killed after this many times the processor time of the latest run of the
             case's first program, and what it has printed is read; it has no repeated run
    """

    label: str
    command: Command
    read: Callable[[Output], Figures]
    build: tuple[Command, ...] = ()
    needs: tuple[str, ...] = ()
    is_ours: bool = False
    before: tuple[Command, ...] = ()
    patience: float | None = None


def _no_files(directory: Path) -> None:
    pass


@frozen
class Case:
    """Programs that do the same job. Ratios are relative to the first.

    expected  modelcheck must report these figures, and another tool must not report different ones
    prepare   writes input files into a directory, of which each program gets a copy; it is not
              timed, and raises Failed if it cannot
    is_quick  a tiny instance that only shows that the table works; `--quick` runs these alone
    """

    name: str
    programs: tuple[Program, ...]
    expected: Figures = Factory(dict)
    prepare: Callable[[Path], None] = _no_files
    is_quick: bool = False


@frozen
class Table:
    """Cases whose programs report the same figures. `columns` names those that are shown."""

    name: str
    columns: tuple[str, ...]
    cases: tuple[Case, ...]


def python(module: str, *arguments: object) -> Command:
    """Return the command that runs a module with this interpreter."""
    return (sys.executable, "-m", module, *map(str, arguments))


def script(module: str, *arguments: object) -> Program:
    """Return the program for a module that uses modelcheck, and prints its figures as JSON."""
    command = python(module, *arguments)
    return Program("modelcheck", command, lambda output: json.loads(output.text), is_ours=True)
