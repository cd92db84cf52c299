"""Compares modelcheck with Spin's partial-order reduction, on models that suit that reduction.

    python -m benchmarks.partial_order            the sizes in README.md
    python -m benchmarks.partial_order --quick    small sizes, to see that everything works

Each protocol is written as a user of the tool would write it, so the two versions do not have the
same states. Only the time from the text of the model to the verdict is comparable.
"""

from __future__ import annotations

import argparse
import json
import re
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from attrs import evolve, frozen

from benchmarks.cases import PEERS
from benchmarks.measure import Failed, run, with_cache

MODELS = PEERS / "partial_order"


@frozen
class Instance:
    """A protocol with a number of processes. `parameter` is that number's name in our model."""

    protocol: str
    parameter: str
    size: int


@frozen
class Result:
    """The number of states that a tool stored, and the seconds of the whole command."""

    states: int
    seconds: float


INSTANCES = (
    Instance("ring", "N", 11),
    Instance("ring", "N", 13),
    Instance("stages", "N", 7),
    Instance("commit", "Participant", 7),
)


def with_spin(instance: Instance, directory: Path, limit: float) -> Result:
    """Generate, compile and run Spin's verifier. Raises Failed unless the search passes."""
    commands = (
        ["spin", f"-DN={instance.size}", "-a", str(MODELS / f"{instance.protocol}.pml")],
        ["gcc", "-O2", "-DSAFETY", "-DVECTORSZ=2048", "-o", "pan", "pan.c"],
        ["./pan", "-m1000000"],
    )
    runs = [run(command, directory, limit) for command in commands]
    output = runs[-1].output
    stored = re.search(r"(\S+) states, stored", output)
    is_complete = "Search not completed" not in output and "depth too small" not in output
    if not (stored and "errors: 0" in output and is_complete):
        raise Failed(f"Spin's search did not pass:\n{output[-2000:]}")
    return Result(int(float(stored[1])), sum(each.seconds for each in runs))


def with_modelcheck(instance: Instance, directory: Path, limit: float) -> Result:
    """Run `modelcheck check` with one thread and no cached code. Raises Failed unless it holds."""
    command = [
        *(sys.executable, "-m", "modelcheck", "check", str(MODELS / f"{instance.protocol}.model")),
        *("-D", f"{instance.parameter}={instance.size}", "-j", "1", "--format", "json", "--stats"),
    ]
    done = run(command, directory, limit, with_cache(directory))
    if done.code != 0:
        raise Failed(f"the check did not pass:\n{done.output[-2000:]}")
    stats = json.loads(done.output)["files"][0]["checks"][0]["stats"]
    return Result(stats["representatives"] or stats["distinct"], done.seconds)


def main(arguments: Sequence[str] | None = None) -> int:
    """Print a Markdown table. Return 1 if a tool failed or exceeded the time limit."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.partial_order")
    parser.add_argument("--quick", action="store_true", help="small sizes only")
    parser.add_argument("--limit", type=float, default=600.0, metavar="SECONDS")
    options = parser.parse_args(arguments)
    print("| protocol | processes | our states | our s | Spin's states | Spin's s | Spin / ours |")
    print("|---|--:|--:|--:|--:|--:|--:|")
    small = dict.fromkeys(evolve(each, size=3) for each in INSTANCES)
    for instance in small if options.quick else INSTANCES:
        with tempfile.TemporaryDirectory(prefix="benchmark-") as scratch:
            try:
                ours = with_modelcheck(instance, Path(scratch), options.limit)
                spin = with_spin(instance, Path(scratch), options.limit)
            except Failed as failure:
                print(f"{instance.protocol}: {failure}", file=sys.stderr)
                return 1
        print(
            f"| {instance.protocol} | {instance.size} | {ours.states:,} | {ours.seconds:.1f} "
            f"| {spin.states:,} | {spin.seconds:.1f} | {spin.seconds / ours.seconds:.2f} |"
        )
    return 0


if __name__ == "__main__":
    sys.exit(main())
