"""Measures what a state costs against an earlier commit: symmetry, memory and liveness.

    python -m benchmarks.states
    python -m benchmarks.states liveness -n 5       # one table, more repetitions
    python -m benchmarks.states speed               # against a commit of its own; only if named

Both versions check the models of this one, with one thread and optimised code. Each check runs once
to compile, and then several times; the least processor time counts. The exit code is 1 if a target
is missed, or if the versions differ in a count or verdict.
"""

from __future__ import annotations

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import NamedTuple, TypeAlias

from benchmarks.warm import BEFORE, ROOT, extract

LEAST_SPEED_UP = 1.5
MOST_LIVENESS = 2.5
MOST_SLOWDOWN, LEAST_SPEED_UP_OF_MUTEX = 1.05, 1.7

COMPRESSING = "76534186"
"""The commit for the table `speed`. It compressed states of three and four words."""

PAXOS = "benchmarks/models/paxos.model a3b4v2"
WIDTHS = (
    "benchmarks/models/fenced_fair.model plain",
    PAXOS,
    "protocols/streams/spark_continuous.model larger",
    "benchmarks/models/mutex.model c7",
    "benchmarks/models/chain.model w15k3",
)
LIVENESS = (
    "benchmarks/models/fenced_fair.model three",
    "protocols/exactly_once/alternating_bit.model larger",
    "protocols/exactly_once/lineage_chain.model larger",
)

_MEASURING = """
import json, sys, time
from modelcheck import api
from modelcheck.native import engine
from modelcheck.native.graph import properties
from modelcheck.native.search import prepare, tier_up

prepare.AT_ONCE = properties.AT_ONCE = prepare.FOR_LONG_SEARCHES
tier_up._AFTER_SECONDS = float("inf")

def time_calls(owner, name, phase):
    function = getattr(owner, name)
    def timed(*arguments):
        began = time.process_time()
        result = function(*arguments)
        rounds[-1][phase] += time.process_time() - began
        return result
    setattr(owner, name, timed)

time_calls(engine.Run, "_explore", 0)
time_calls(properties.GraphChecker, "_check_obligations", 1)
path, name, repeats = sys.argv[1:]
check, rounds = api.load(path)[name], []
for _ in range(1 + int(repeats)):
    rounds.append([0, 0])
    outcome = api.check(check, threads=1)
stats, measured = outcome.stats, outcome.stats.measured
result = [stats.distinct, stats.generated, stats.depth, [x.verdict.value for x in outcome.results]]
seconds = map(min, zip(*rounds[1:]))
print(json.dumps([*seconds, measured.words, measured.bytes / measured.stored, result]))
"""


class Cost(NamedTuple):
    """One version's seconds for a check, bytes per stored state, and counts and verdicts."""

    search: float
    liveness: float
    words: int
    bytes: float
    result: object


class Row(NamedTuple):
    """A line of a table, and whether it meets its target."""

    text: str
    met: bool = True


Compare: TypeAlias = Callable[[str], tuple[Cost, Cost]]
"""Returns the costs of a check before and now."""


def measure(source: Path, cache: Path, check: str, repeats: int) -> Cost:
    """Run a check, given as its file and name, with the package in `source`."""
    environment = os.environ | {"PYTHONPATH": str(source), "XDG_CACHE_HOME": str(cache)}
    command = [sys.executable, "-P", "-c", _MEASURING, *check.split(), str(repeats)]
    return Cost(*json.loads(subprocess.check_output(command, cwd=ROOT, env=environment)))


def _name(check: str) -> str:
    path, name = check.split()
    return f"{Path(path).stem} {name}"


def symmetry(compare: Compare) -> Iterator[Row]:
    """Yield the table of the search time with two symmetric sorts."""
    yield Row("| check | search before, s | now, s | speed-up |\n|---|--:|--:|--:|")
    before, now = compare(PAXOS)
    ratio = before.search / now.search
    text = f"| {_name(PAXOS)} | {before.search:.2f} | {now.search:.2f} | {ratio:.2f} |"
    yield Row(text, ratio >= LEAST_SPEED_UP)


def memory(compare: Compare) -> Iterator[Row]:
    """Yield the table of the bytes per stored state."""
    yield Row("| check | words | bytes before | now | time, before = 1 |\n|---|--:|--:|--:|--:|")
    for check in WIDTHS:
        before, now = compare(check)
        text = f"| {_name(check)} | {now.words} | {before.bytes:.1f} | {now.bytes:.1f} |"
        # A thread's fixed buffers may differ by some bytes.
        most = before.bytes + 0.05
        yield Row(f"{text} {now.search / before.search:.2f} |", now.bytes <= most)


def liveness(compare: Compare) -> Iterator[Row]:
    """Yield the table of the time for liveness, as a multiple of the same version's search."""
    yield Row("| check | liveness before, s | search = 1 | now, s | search = 1 |")
    yield Row("|---|--:|--:|--:|--:|")
    for check in LIVENESS:
        before, now = compare(check)
        cells = (f"{x.liveness:.2f} | {x.liveness / x.search:.2f}" for x in (before, now))
        text = f"| {_name(check)} | {' | '.join(cells)} |"
        yield Row(text, now.liveness <= MOST_LIVENESS * now.search)


def speed(compare: Compare) -> Iterator[Row]:
    """Yield the table of the search time, for states of each width."""
    yield Row("| check | words | search before, s | now, s | speed-up |\n|---|--:|--:|--:|--:|")
    for check in WIDTHS:
        before, now = compare(check)
        ratio = before.search / now.search
        least = LEAST_SPEED_UP_OF_MUTEX if _name(check) == "mutex c7" else 1 / MOST_SLOWDOWN
        cells = f"{now.words} | {before.search:.2f} | {now.search:.2f} | {ratio:.2f}"
        yield Row(f"| {_name(check)} | {cells} |", ratio >= least)


TABLES = {table.__name__: table for table in (symmetry, memory, liveness, speed)}


def print_tables(tables: Iterable[Iterable[Row]]) -> int:
    """Print each row as soon as it is measured; return 1 if some target is missed, else 0."""
    missed = False
    for table in tables:
        for row in table:
            print(row.text if row.met else f"{row.text} MISSED", flush=True)
            missed |= not row.met
        print()
    return int(missed)


def _compare(
    scratch: Path, repeats: int, known: dict[str, tuple[Cost, Cost]], check: str
) -> tuple[Cost, Cost]:
    if check not in known:
        sources = (scratch / "earlier", ROOT)
        before, now = (measure(each, scratch / "cache", check, repeats) for each in sources)
        if before.result != now.result:
            sys.exit(f"{check}: {now.result}, but before {before.result}")
        known[check] = before, now
    return known[check]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("table", nargs="?", choices=TABLES, help="only this table")
    parser.add_argument("--against", help="the earlier commit")
    parser.add_argument("-n", "--repeats", type=int, default=3)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as scratch:
        earlier = options.against or (COMPRESSING if options.table == "speed" else BEFORE)
        extract(earlier, Path(scratch, "earlier"))
        # Each version finds imports among its own templates.
        shutil.copytree(ROOT / "specs", Path(scratch, "earlier/specs"), dirs_exist_ok=True)
        compare = partial(_compare, Path(scratch), options.repeats, {})
        names = [options.table] if options.table else ["symmetry", "memory", "liveness"]
        return print_tables(TABLES[name](compare) for name in names)


if __name__ == "__main__":
    sys.exit(main())
