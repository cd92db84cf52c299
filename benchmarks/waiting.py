"""Measures how long whole commands take around their search, against an earlier commit.

    python -m benchmarks.waiting
    python -m benchmarks.waiting watch -n 5        # one table, more repetitions

Both versions run the models of this one on one thread. Their caches hold the grammar and the
kernel, but not the model: each command is a first run. The least processor time counts. The exit
code is 1 if a target is missed.

To add a table, write a function like `bounds` and list it in `TABLES`.
"""

from __future__ import annotations

import argparse
import os
import re
import resource
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

import psutil

from benchmarks.states import Row, print_tables
from benchmarks.warm import ROOT, extract
from benchmarks.watch import answer, save

BEFORE = "76534186"
"""The last commit at which a search was compiled again for each inferred bound."""

MOST_UNDER_WATCH = 1 / 3
JOURNAL = ROOT / "tests/cases/one_compilation_for_each_bound.model"

LEAST_FOR_LIVELOCKS = 4
LIVELOCKS = {
    "loop_through_unreduced_states": "rounds -D Node=5 -D PHASES=8",
    "loop_with_many_fairness_instances": "choices -D B=2 -D C=3",
}
"""Models of `tests/cases`, each with the arguments for an instance whose loop is hard to find."""

_WARMING = """\
protocol Warm
sort Node
state
  each Node
    up: bool = false
fair action flip(n in Node)
  n.up := not n.up
invariant Down
  forall n in Node: not n.up
liveness Stays
  eventually false
liveness Rests
  eventually always forall n in Node: not n.up
check c
  Node = 2
  expect Down fails, Stays blocks, Rests livelocks
"""
"""A model whose check needs every part of the kernel that is compiled once for all models."""


class Version(NamedTuple):
    """A copy of the package, and a cache that has seen only `_WARMING`."""

    source: Path
    warm_cache: Path

    def new_cache(self) -> Path:
        """Return a copy of the warm cache."""
        folder = Path(tempfile.mkdtemp(dir=self.warm_cache.parent))
        return shutil.copytree(self.warm_cache, folder / "cache")

    def start(self, cache: Path, *arguments: str | Path) -> subprocess.Popen[str]:
        """Start `modelcheck` with these arguments."""
        settings = {
            "PYTHONPATH": str(self.source),
            "XDG_CACHE_HOME": str(cache),
            "MODELCHECK_BACKGROUND_COMPILE": "off",
        }
        return subprocess.Popen(
            [sys.executable, "-P", "-m", "modelcheck", *arguments, "-j1"],
            env=os.environ | settings,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def run(self, cache: Path, *arguments: str | Path) -> tuple[float, str]:
        """Run a command that must succeed; return its processor seconds and its output."""
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        process = self.start(cache, *arguments)
        output, _ = process.communicate()
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        if process.returncode != 0:
            sys.exit(f"{arguments} failed in {self.source}:\n{output}")
        return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, output


class Versions(NamedTuple):
    """What a table compares, and a folder for its files."""

    before: Version
    now: Version
    scratch: Path
    repeats: int

    def first_run(self, version: Version, *arguments: str | Path) -> float:
        """Return the least processor seconds of a command whose model is in no cache."""
        return min(version.run(version.new_cache(), *arguments)[0] for _ in range(self.repeats))

    def speed_up(self, label: str, least: float, *arguments: str | Path) -> Row:
        """Return a row for `SPEED_UP`: a command that must be `least` times faster than before."""
        before, now = (self.first_run(each, *arguments) for each in (self.before, self.now))
        text = f"| {label} | {before:.2f} | {now:.2f} | {before / now:.1f} |"
        return Row(text, before >= least * now)


SPEED_UP = Row("| command | before, s | now, s | speed-up |\n|---|--:|--:|--:|")


def edited(text: str, number: int) -> str:
    """Return a model with one more variable, so that its machine code is in no cache."""
    group = f"state\n  edits\n    latest: 0..{number + 1} = {number + 1}\n"
    changed, count = re.subn(r"^state\b.*\n", group, text, count=1, flags=re.M)
    return changed if count else re.sub(r"^(?=check )", group, text, count=1, flags=re.M)


def bounds(versions: Versions) -> Iterator[Row]:
    """Yield the table for a model with many inferred bounds: its first run, and after an edit."""
    yield Row("| run | before, s | now, s | speed-up | searches now |\n|---|--:|--:|--:|--:|")
    path = versions.scratch / JOURNAL.name
    caches = versions.before.new_cache(), versions.now.new_cache()
    text = JOURNAL.read_text("utf-8")
    for label, content, most in (("first", text, 2), ("after an edit", edited(text, 0), 1)):
        path.write_text(content, "utf-8")
        before, _ = versions.before.run(caches[0], "check", path, "--stats")
        now, output = versions.now.run(caches[1], "check", path, "--stats")
        searches = re.search(r"(\d+) search(es)? and", output)
        assert searches is not None, output
        cells = f"{before:.2f} | {now:.2f} | {before / now:.1f} | {searches[1]}"
        yield Row(f"| {label} | {cells} |", int(searches[1]) <= most)


def watch(versions: Versions) -> Iterator[Row]:
    """Yield the table of an edit of each starter under `--watch`, against the plain command."""
    yield Row("| starter | plain command before, s | edit now, s | ratio |\n|---|--:|--:|--:|")
    for starter in sorted((ROOT / "modelcheck/starters").glob("*.model")):
        path = Path(shutil.copy(starter, versions.scratch))
        plain = versions.first_run(versions.before, "check", path)
        edit = min(_edits(versions.now, path, versions.repeats))
        text = f"| {starter.stem} | {plain:.2f} | {edit:.2f} | {edit / plain:.2f} |"
        yield Row(text, edit <= MOST_UNDER_WATCH * plain)


def _edits(version: Version, path: Path, count: int) -> Iterator[float]:
    """Yield the processor seconds from each save of the file to the end of the answer."""
    text = path.read_text("utf-8")
    with version.start(version.new_cache(), "check", "--watch", path) as process:
        try:
            answer(process)
            for number in range(count):
                began = sum(psutil.Process(process.pid).cpu_times()[:4])
                save(path, edited(text, number))
                said = answer(process)
                assert " passed in " in said and "from the cache" not in said, said
                yield sum(psutil.Process(process.pid).cpu_times()[:4]) - began
        finally:
            process.terminate()


def livelocks(versions: Versions) -> Iterator[Row]:
    """Yield the table for expected livelocks, whose loops `trace` shows and `check` does not."""
    yield SPEED_UP
    for name, instance in LIVELOCKS.items():
        for command in ("check", "trace"):
            arguments = command, ROOT / "tests/cases" / f"{name}.model", *instance.split()
            yield versions.speed_up(f"`{command} {name}`", LEAST_FOR_LIVELOCKS, *arguments)


TABLES = {table.__name__: table for table in (bounds, watch, livelocks)}


def warmed(source: Path, scratch: Path) -> Version:
    """Return the version in `source`, with a cache below `scratch`."""
    version = Version(source, Path(tempfile.mkdtemp(dir=scratch)))
    path = scratch / "warm.model"
    path.write_text(_WARMING, "utf-8")
    version.run(version.warm_cache, "check", path, "--format", "json")
    return version


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("table", nargs="?", choices=TABLES, help="only this table")
    parser.add_argument("--against", default=BEFORE, help="the earlier commit")
    parser.add_argument("-n", "--repeats", type=int, default=3)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        scratch = Path(folder)
        extract(options.against, scratch / "earlier")
        before, now = (warmed(each, scratch) for each in (scratch / "earlier", ROOT))
        versions = Versions(before, now, scratch, options.repeats)
        names = [options.table] if options.table else TABLES
        return print_tables(TABLES[name](versions) for name in names)


if __name__ == "__main__":
    sys.exit(main())
