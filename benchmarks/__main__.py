"""Runs benchmarks, and prints their results as Markdown.

    python -m benchmarks search --list             the names of a subject's cases
    python -m benchmarks search/tools --quick      a tiny case, to see that the table works
    python -m benchmarks search/tools/paxos-a3b4v2 -n 5
    python -m benchmarks proofs/starters --against main

The exit code is 1 if a program failed or gave an unexpected result, or a case lacked its input.
"""

from __future__ import annotations

import argparse
import importlib
import shutil
import sys
import tempfile
from collections.abc import Collection, Iterator, Sequence
from fnmatch import fnmatchcase
from pathlib import Path

from attrs import evolve

from benchmarks import report
from benchmarks.cases import Case, Failed, Table
from benchmarks.measure import Settings, measure
from benchmarks.versions import WORKING_TREE, extract

SUBJECTS = ("search", "proofs", "real_code")


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line, and return the exit code."""
    parser = _parser()
    options = parser.parse_args(arguments)
    if options.rounds < 1:
        parser.error("-n must be at least 1")
    for name in options.names:
        if not any(selected([name], quick=options.quick)):
            parser.error(f"no case matches `{name}`; try `SUBJECT --list`")
    tables = list(selected(options.names, quick=options.quick))
    if options.list:
        print(*(f"{table.name}/{case.name}" for table in tables for case in table.cases), sep="\n")
        return 0
    with tempfile.TemporaryDirectory(prefix="benchmark-") as scratch:
        against = None
        if options.against is not None:
            try:
                against = extract(options.against, Path(scratch))
            except Failed as failure:
                parser.error(str(failure))
            against.compile_bytecode()
        WORKING_TREE.compile_bytecode()
        settings = Settings(against, options.rounds, options.limit, not options.first_only)
        print(f"{report.machine()}. Rounds: {settings.rounds}.")
        results = [run_table(table, settings, options.without) for table in tables]
    return 0 if all(results) else 1


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m benchmarks",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add(
        "names",
        nargs="+",
        metavar="SUBJECT[/TABLE[/CASE]]",
        help=f"the subjects are {', '.join(SUBJECTS)}; `*` matches any text",
    )
    add("--against", metavar="COMMIT", help="also run modelcheck as it is in this commit")
    add("--quick", action="store_true", help="run the tiny cases instead of the real ones")
    add("--first-only", action="store_true", help="leave out the repeated runs")
    add("--list", action="store_true", help="print the names of the cases, and run nothing")
    add("-n", dest="rounds", type=int, default=1, help="take medians of this many rounds")
    add(
        "--without",
        action="append",
        default=[],
        metavar="PROGRAM",
        help="leave out the program of this name, such as Rumur; may be repeated",
    )
    add(
        "--limit",
        type=float,
        default=Settings().limit,
        metavar="SECONDS",
        help="kill a command that takes longer; default: %(default)s",
    )
    return parser


def selected(names: Sequence[str], *, quick: bool) -> Iterator[Table]:
    """Yield the tables that have a matching case, with only those cases and with full names."""
    patterns = [name.rstrip("/") + suffix for name in names for suffix in ("", "/*")]
    for subject in SUBJECTS:
        if not any(fnmatchcase(subject, name.partition("/")[0]) for name in names):
            continue
        for table in importlib.import_module(f"benchmarks.{subject}.tables").TABLES:
            name = f"{subject}/{table.name}"
            cases = tuple(
                case
                for case in table.cases
                if case.is_quick == quick
                and any(fnmatchcase(f"{name}/{case.name}", each) for each in patterns)
            )
            if cases:
                yield evolve(table, name=name, cases=cases)


def run_table(table: Table, settings: Settings, without: Collection[str] = ()) -> bool:
    """Measure and print a table, with notes under it. Return false if something failed."""
    print(f"\n## {table.name}\n\n{report.heading(table)}", flush=True)
    problems = []
    not_installed: set[str] = set()
    for case in table.cases:
        case, missing = _runnable(case, without)
        not_installed |= missing
        if missing and not case.programs:
            continue
        try:
            every = measure(case, settings)
        except Failed as failure:
            problems.append(f"{case.name}: {failure}")
            continue
        for row in report.rows(table, case.name, every):
            print(row, flush=True)
        problems += (f"{case.name}, {report.label(e)}: {e.problem}" for e in every if e.problem)
    if not_installed:
        print(f"\nLeft out, because not installed: {', '.join(sorted(not_installed))}.")
    for problem in problems:
        print(f"\nFailed: {problem}")
    return not problems


def _runnable(case: Case, without: Collection[str]) -> tuple[Case, set[str]]:
    """Return the case with the programs that are wanted and can run, and what the others lack."""
    wanted = [program for program in case.programs if program.label not in without]
    missing = {each for program in wanted for each in program.needs if not shutil.which(each)}
    programs = tuple(program for program in wanted if missing.isdisjoint(program.needs))
    return evolve(case, programs=programs), missing


if __name__ == "__main__":
    sys.exit(main())
