"""Measures what the random runs of `check` find, and what they cost a search that holds.

    python -m benchmarks.hunt                      # both parts: up to about half an hour
    python -m benchmarks.hunt bugs --seconds 10    # only the bugs of hunt.toml
    python -m benchmarks.hunt cost -n 5            # only the searches that hold

Each bug is searched twice for the same time: breadth first alone (`--hunt off`), and with plain
`check`. A command is interrupted as soon as it reports the bug, or when the time is over. Every
command starts with an empty cache, so compiling counts. The exit code is 1 if fewer than 60 % of
the bugs are found by random runs only, or if a search that holds is more than 12 % slower. Use an
idle machine.
"""

from __future__ import annotations

import argparse
import json
import os
import re
import resource
import signal
import statistics
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Sequence
from pathlib import Path
from threading import Timer
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parents[1]
LEAST_FOUND, MOST_SLOWDOWN = 0.6, 1.12

HOLDING = (
    "benchmarks/models/twophase.model n10 --symmetry off",
    "benchmarks/models/paxos.model a3b4v2 -D BALLOTS=5",
    "benchmarks/models/kafka.model p2r2e4t2l3 -D EPOCHS=7",
)
"""The arguments of searches that hold, and that are long enough for random runs to start."""


class Run(NamedTuple):
    """One command: the JSON entry of its check, and its times in seconds.

    reported  when standard error first named the wanted property; None if it never did
    """

    check: dict[str, Any]
    wall: float
    processor: float
    reported: float | None


def run(
    arguments: Sequence[str], *, hunt: bool, wanted: str | None = None, seconds: float = 3600
) -> Run:
    """Run `modelcheck check` with an empty cache: to its end, a wanted violation, or `seconds`."""
    command = [sys.executable, "-m", "modelcheck", "check", *arguments, "--format", "json"]
    with tempfile.TemporaryDirectory() as cache, tempfile.TemporaryFile("w+") as output:
        environment = os.environ | {"XDG_CACHE_HOME": cache, "MODELCHECK_BACKGROUND_COMPILE": "off"}
        began, before, reported, errors = time.monotonic(), _processor_seconds(), None, ""
        with subprocess.Popen(
            command if hunt else [*command, "--hunt", "off"],
            cwd=ROOT,
            env=environment,
            stdout=output,
            stderr=subprocess.PIPE,
            text=True,
        ) as process:
            # Not `--seconds`, after which `check` goes on with smaller instances and with advice.
            timer = Timer(seconds, process.send_signal, [signal.SIGINT])
            timer.daemon = True
            timer.start()
            assert process.stderr is not None
            for line in process.stderr:
                errors += line
                if wanted and not reported and re.match(rf"note: \S+: {re.escape(wanted)} ", line):
                    reported = time.monotonic() - began
                    timer.cancel()
                    process.send_signal(signal.SIGINT)
            timer.cancel()
        wall = time.monotonic() - began
        output.seek(0)
        text = output.read()
    files = json.loads(text)["files"] if text else []
    if "bug in modelcheck" in errors or not (files and files[0]["checks"]):
        raise SystemExit(f"`{' '.join(command)}` has failed:\n{errors}{text}")
    return Run(files[0]["checks"][0], wall, _processor_seconds() - before, reported)


def _processor_seconds() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def arguments_of(bug: dict[str, Any]) -> list[str]:
    """Return the arguments of `check` for an entry of hunt.toml."""
    words = [bug["protocol"], bug["check"]]
    for name, value in bug.get("define", {}).items():
        words += ["-D", f"{name}={json.dumps(value) if isinstance(value, bool) else value}"]
    return [*words, "--faults", bug["faults"]] if "faults" in bug else words


def finding(arguments: Sequence[str], name: str, seconds: float, *, hunt: bool) -> str | None:
    """Describe when and how `check` finds the violation of a property; None if not in time."""
    done = run(arguments, hunt=hunt, wanted=name, seconds=seconds)
    (result,) = (each for each in done.check["properties"] if each["name"] == name)
    if result["verdict"] in ("holds", "undecided") or (done.reported or done.wall) > seconds:
        return None
    how = f"run {result['found_in']['run']:,}" if "found_in" in result else "search"
    return f"{done.reported or done.wall:.1f} s, {result['steps']} steps, {how}"


def measure_bugs(path: Path, seconds: float, options: Sequence[str]) -> bool:
    """Print a row for each bug; return true if random runs alone find enough of them."""
    bugs = tomllib.loads(path.read_text("utf-8"))["bug"]
    print("| protocol | check | property | breadth first | `check` |\n|---|---|---|---|---|")
    by_search = by_check = by_runs = 0
    for bug in bugs:
        name, arguments = bug["property"], [*arguments_of(bug), *options]
        alone, plain = (finding(arguments, name, seconds, hunt=h) for h in (False, True))
        by_search += alone is not None
        by_check += plain is not None
        by_runs += plain is not None and alone is None
        cells = bug["protocol"], bug["check"], name, alone or "-", plain or "-"
        print(f"| {' | '.join(cells)} |", flush=True)
    print(
        f"\nOf {len(bugs)} bugs, breadth-first search finds {by_search} in {seconds:g} s and "
        f"`check` finds {by_check}; {by_runs} only with random runs.\n"
    )
    return by_runs >= LEAST_FOUND * len(bugs)


def measure_cost(repetitions: int, options: Sequence[str]) -> bool:
    """Print the slowdown of each search that holds; return true if all are within the target."""
    print("| search | states | alone s | with runs s | ratio | ratio of processor time |")
    print("|---|--:|--:|--:|--:|--:|")
    ratios = []
    for search in HOLDING:
        arguments = [*search.split(), *options]
        pairs = [[run(arguments, hunt=h) for h in (False, True)] for _ in range(repetitions)]
        results = {(e.check["verdict"], e.check["distinct"]) for pair in pairs for e in pair}
        ((verdict, states),) = results
        assert verdict == "holds", search
        alone, plain = (statistics.median(pair[i].wall for pair in pairs) for i in (0, 1))
        processor = statistics.median(b.processor / a.processor for a, b in pairs)
        ratios.append(plain / alone)
        cells = f"{states:,} | {alone:.1f} | {plain:.1f} | {ratios[-1]:.2f} | {processor:.2f}"
        print(f"| `{search}` | {cells} |", flush=True)
    return max(ratios) <= MOST_SLOWDOWN


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("part", nargs="?", choices=["bugs", "cost"], help="default: both")
    parser.add_argument("--bugs", type=Path, default=ROOT / "benchmarks" / "hunt.toml")
    parser.add_argument("--seconds", type=float, default=30, help="the time for each bug")
    parser.add_argument("-n", type=int, default=3, help="repetitions of each search that holds")
    parser.add_argument("-j", help="the number of threads; default: one per processor")
    given = parser.parse_args()
    # A shell's background job ignores interrupts, and the commands would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    options = [] if given.j is None else ["-j", given.j]
    finds_enough = given.part == "cost" or measure_bugs(given.bugs, given.seconds, options)
    is_cheap = given.part == "bugs" or measure_cost(given.n, options)
    return int(not (finds_enough and is_cheap))


if __name__ == "__main__":
    sys.exit(main())
