"""Times the resolver alone: type-checking some files, and building the model of each check.

    python -m benchmarks.search.resolving NAME...

A name is that of a starter or of a shipped protocol, so each version reads its own text of it.
"""

from __future__ import annotations

import gc
import json
import sys
from pathlib import Path
from time import process_time

import modelcheck
from modelcheck.language.loading import loader, shipped

ROUNDS = 3
"""The fastest one counts. The first also imports the resolver and parses the files."""


def seconds_for(path: Path) -> tuple[float, float]:
    """Return the processor time to load a file, and to build the models of its checks."""
    gc.collect()
    start = process_time()
    file = loader.load_file(path)
    loaded = process_time()
    for name in file:
        file.instance(name)
    return loaded - start, process_time() - loaded


def main(names: list[str]) -> None:
    """Print the times for all the files together, as JSON."""
    starters = Path(modelcheck.__file__).with_name("frontends") / "starters"
    figures = {"files s": 0.0, "checks s": 0.0}
    for name in names:
        path = shipped.find(name) if "/" in name else starters / f"{name}.model"
        rounds = [seconds_for(path) for _ in range(ROUNDS)]
        figures["files s"] += min(load for load, _ in rounds)
        figures["checks s"] += min(build for _, build in rounds)
    print(json.dumps({**figures, "total s": sum(figures.values())}))


if __name__ == "__main__":
    main(sys.argv[1:])
