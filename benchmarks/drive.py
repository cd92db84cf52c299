"""How many steps `drive` needs for each bug of examples/, and whether `conform` finds it too.

python -m benchmarks.drive                       the table for all examples
python -m benchmarks.drive fenced_leader         one example
python -m benchmarks.drive --bug fence_may_fall  one bug
python -m benchmarks.drive --logs                add the verdicts for logs of 2,000 events
python -m benchmarks.drive --repeat 50           only the correct implementations, 50 times each

Random enabled steps get the budget that the default suite has used on the correct implementation.
Pairs are tried only for a bug that the defaults miss. The defaults include a time limit, so use
`--steps 5000` on a busy machine. The exit code is 1 if a correct implementation does not pass.
"""

from __future__ import annotations

import argparse
import os
import sys
import tempfile
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import psutil

import modelcheck
from examples.support.servers import Server, missing
from modelcheck.results.result import Status
from tests.system.examples.catalog import EXAMPLES, Example, with_lost_lines

EVENTS = 2000


def steps_to_find(result: modelcheck.DriveResult) -> str:
    """Format the steps that were taken until a bug showed, without shrinking."""
    if result.failure is None:
        return "missed"
    return f"{result.steps:,}" + (" (raised)" if result.failure.diagnostic else "")


def log_verdicts(example: Example, servers: Sequence[Server], bug: str | None) -> list[str]:
    """Return the verdicts for a log of the workload: whole, and with 20 % of its lines lost."""
    with tempfile.TemporaryDirectory() as folder:
        log = Path(folder, "log.jsonl")
        example.write_log(servers, bug, log, EVENTS)
        return [example.conform(each).verdict for each in (log, with_lost_lines(log))]


def cpu_seconds() -> float:
    """Return the CPU time of this process and its descendants, except the forked workers."""
    total = sum(os.times()[:4])
    for child in psutil.Process().children():
        total += sum(child.cpu_times()[:4])
    return total


def drive_correct(
    example: Example, servers: Sequence[Server], options: dict[str, Any]
) -> modelcheck.DriveResult:
    """Drive the correct implementation, and print one line, or the report unless it passes."""
    began, cpu = time.monotonic(), cpu_seconds()
    result = example.drive(servers, None, **options)
    print(
        f"{example.name}: {result.status.value}, {result.runs:,} runs, {result.steps:,} steps,"
        f" {time.monotonic() - began:.1f} s, {cpu_seconds() - cpu:.1f} CPU s without the workers",
        flush=True,
    )
    if result.status is not Status.PASS:
        print(result)
    return result


def print_row(name: str, *cells: str) -> None:
    """Print a row of a Markdown table."""
    print(f"| {name:26} | {' | '.join(f'{cell:>9}' for cell in cells)} |", flush=True)


def print_table(
    example: Example,
    servers: Sequence[Server],
    bugs: Sequence[str],
    options: dict[str, Any],
    *,
    random_steps: int,
    logs: bool,
) -> None:
    """Print a row for each bug."""
    columns = ["defaults", "pairs", "shrunk", "random", *(["log", "20 % lost"] if logs else [])]
    print()
    print_row("bug", *columns)
    print_row("-" * 26, *["--------:"] * len(columns))
    if logs:
        print_row("(none)", "", "", "", "", *log_verdicts(example, servers, None))
    for bug in bugs:
        default = example.drive(servers, bug, **options)
        pairs = None if default.failure else example.drive(servers, bug, cover="pairs")
        failure = (default if pairs is None else pairs).failure
        random = example.drive(servers, bug, cover="random", steps=random_steps)
        print_row(
            bug,
            steps_to_find(default),
            "" if pairs is None else steps_to_find(pairs),
            str(len(failure.inputs)) if failure else "",
            steps_to_find(random),
            *(log_verdicts(example, servers, bug) if logs else []),
        )
    print()


def main() -> int:
    """Run the benchmark, and return the exit code."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("examples", nargs="*", metavar="EXAMPLE", help="default: all")
    parser.add_argument("--bug", action="append", help="measure only this bug; may be repeated")
    parser.add_argument("--logs", action="store_true", help="also check logs with `conform`")
    parser.add_argument("--repeat", type=int, metavar="N", help="with the seeds 0 to N - 1")
    parser.add_argument("--steps", type=int, help="a budget of steps instead of the default one")
    arguments = parser.parse_args()
    known = {name for each in EXAMPLES for name in (each.name, *each.bugs)}
    if unknown := {*arguments.examples, *(arguments.bug or ())} - known:
        parser.error(f"no such example or bug: {', '.join(sorted(unknown))}")

    options = {"steps": arguments.steps}
    results = []
    for example in EXAMPLES:
        bugs = [name for name in example.bugs if name in (arguments.bug or example.bugs)]
        if not bugs or example.name not in (arguments.examples or [example.name]):
            continue
        if reason := missing(*example.servers):
            parser.error(reason)
        with example.running_servers() as servers:
            for seed in range(arguments.repeat or 1):
                results.append(drive_correct(example, servers, options | {"seed": seed}))
            if not arguments.repeat:
                budget = results[-1].steps
                print_table(
                    example, servers, bugs, options, random_steps=budget, logs=arguments.logs
                )
    passed = sum(result.status is Status.PASS for result in results)
    print(f"the correct implementations passed {passed} of {len(results)} times")
    return 0 if results and passed == len(results) else 1


if __name__ == "__main__":
    sys.exit(main())
