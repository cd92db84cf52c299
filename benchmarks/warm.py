"""Measures the second run of `check` against an earlier commit, in processor time.

    python -m benchmarks.warm                                # all shipped protocols
    python -m benchmarks.warm consensus/raft two_terms       # any arguments of `check`

Each version runs twice with a cache of its own, on the protocols and specs of the earlier commit.
The second run starts when no optimiser of the first is left. An optimiser that outlasts its command
is not counted, since nobody waits for it. The exit code is 1 if the second run of this version
lowers a model, or a command fails.
"""

from __future__ import annotations

import argparse
import os
import resource
import shutil
import subprocess
import sys
import tempfile
import time
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

import psutil

ROOT = Path(__file__).resolve().parents[1]
BEFORE = "b5bd2a69"
"""The last commit at which every run lowered its models."""

_COUNTING = """
import atexit, sys
from modelcheck.native import engine
from modelcheck.native.lower import program

lowered, optimised = [], []
step_function, prepare = program.step_function, engine.prepare
program.step_function = lambda c: (lowered.append(1), step_function(c))

def noting(*arguments):
    prepared = prepare(*arguments)
    optimised.append(prepared.program.better is None)
    return prepared

engine.prepare = noting
atexit.register(lambda: print(len(lowered), len(optimised), sum(optimised), file=sys.stderr))
from modelcheck.cli import main
main()
"""


class Run(NamedTuple):
    """The cost of one command: its lowerings, and its searches that started with optimised code."""

    seconds: float
    lowerings: int
    searches: int
    optimised: int


def run(source: Path, cache: Path, arguments: list[str]) -> Run:
    """Run `check` of the package in `source` once, and wait for the optimisers that it leaves."""
    environment = os.environ | {"PYTHONPATH": str(source), "XDG_CACHE_HOME": str(cache)}
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    done = subprocess.run(
        [sys.executable, "-P", "-c", _COUNTING, "check", *arguments, "-j1"],
        cwd=source,
        env=environment | {"MODELCHECK_BACKGROUND_COMPILE": "on"},
        capture_output=True,
        text=True,
        check=True,
    )
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    while any(_uses(each, cache) for each in psutil.process_iter()):
        time.sleep(0.5)
    seconds = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
    return Run(seconds, *map(int, done.stderr.splitlines()[-1].split()))


def _uses(process: psutil.Process, cache: Path) -> bool:
    with suppress(psutil.Error):
        return process.environ().get("XDG_CACHE_HOME") == str(cache)
    return False


def extract(commit: str, folder: Path) -> None:
    """Create `folder` with the files of a commit."""
    folder.mkdir()
    archive = subprocess.check_output(["git", "archive", commit], cwd=ROOT)
    subprocess.run(["tar", "-x"], cwd=folder, input=archive, check=True)


def with_this_package(earlier: Path, folder: Path) -> None:
    """Create `folder` with the package of this version and the model files in `earlier`."""
    shutil.copytree(ROOT / "modelcheck", folder / "modelcheck")
    # Each package finds names and imports next to itself.
    for name in ("protocols", "specs", "benchmarks/models"):
        shutil.copytree(earlier / name, folder / name)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--against", default=BEFORE, help="the earlier commit")
    options, arguments = parser.parse_known_args()
    with tempfile.TemporaryDirectory() as scratch:
        earlier, this = Path(scratch, "earlier"), Path(scratch, "this")
        extract(options.against, earlier)
        with_this_package(earlier, this)
        print("| version | run | CPU s | lowerings | searches | optimised from the start |")
        print("|---|---|--:|--:|--:|--:|")
        seconds: dict[str, list[float]] = {"first": [], "second": []}
        for name, source in ((options.against, earlier), ("this", this)):
            cache = Path(tempfile.mkdtemp(dir=scratch))
            for which, times in seconds.items():
                cost = run(source, cache, arguments or ["protocols"])
                counts = " | ".join(map(str, cost[1:]))
                print(f"| {name} | {which} | {cost.seconds:.1f} | {counts} |", flush=True)
                times.append(cost.seconds)
    print()
    for which, (before, now) in seconds.items():
        print(f"The {which} run takes {now:.1f} s, and is {before / now:.2f} times as fast.")
    return int(cost.lowerings > 0)


if __name__ == "__main__":
    sys.exit(main())
