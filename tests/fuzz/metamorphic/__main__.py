"""Compares variants of the models from a seed on. Exits with 1 if any of them differs."""

from __future__ import annotations

import gc
import os
import re
import sys
import time
from argparse import ArgumentParser
from collections import Counter
from collections.abc import Sequence
from itertools import count, islice
from pathlib import Path
from tempfile import TemporaryDirectory

from .campaign import TRANSFORMATIONS, Trial, trials_of_seed
from .comparison import Status

SAVED_OF_A_GROUP = 3


def main(arguments: Sequence[str]) -> int:
    parser = ArgumentParser(prog="python -m tests.fuzz.metamorphic", description=__doc__)
    parser.add_argument("--variants", type=int, default=1000, help="how many to compare")
    parser.add_argument("--seed", type=int, default=0, help="the seed of the first model")
    parser.add_argument(
        "--failures", type=Path, default="build/metamorphic", help="where to save failing pairs"
    )
    options = parser.parse_args(arguments)

    counts = Counter[tuple[str, Status]]()
    groups = Counter[str]()
    trials = ((seed, each) for seed in count(options.seed) for each in trials_of_seed(seed))
    for number, (seed, trial) in enumerate(islice(trials, options.variants), start=1):
        status = trial.comparison.status
        counts.update([(trial.transformation, status), ("total", status)])
        if status is not Status.DIFFERENT:
            continue
        groups[trial.group] += 1
        if groups[trial.group] == 1:
            print(f"variant {number}, seed {seed}: {trial.group} ({trial.variant.detail})")
            sys.stdout.flush()
        if groups[trial.group] <= SAVED_OF_A_GROUP:
            folder = options.failures / re.sub(r"\W+", "-", trial.group)[:200]
            _save(trial, folder / f"seed-{seed}-variant-{number}")

    print(" " * 22 + "".join(f"{each.value:>12}" for each in Status))
    for name in (*(each.name for each in TRANSFORMATIONS), "total"):
        print(f"{name:22}" + "".join(f"{counts[name, each]:12,}" for each in Status))
    for group, size in groups.most_common():
        print(f"{size:6,} {group}")
    if groups:
        print(f"The failing pairs are in {options.failures}.")
    print(f"{time.process_time():,.0f} seconds of processor time")
    return 1 if groups else 0


def _save(trial: Trial, folder: Path) -> None:
    trial.original.write(folder / "original")
    trial.variant.project.write(folder / "variant")
    (folder / "difference.txt").write_text(str(trial), encoding="utf-8")


if __name__ == "__main__":
    gc.set_threshold(100_000, 50)  # By default, collecting takes a sixth of the time.
    # The syntax trees of thousands of variants do not belong in the user's cache.
    with TemporaryDirectory() as cache:
        os.environ["XDG_CACHE_HOME"] = cache
        sys.exit(main(sys.argv[1:]))
