"""Compute `COVERING` of `tests/corpus.py`: few protocols that reach most branches of the engines.

    python -m tests.covering

The first check of each protocol is lowered (but not compiled) and interpreted for a few states,
under branch coverage. Protocols are then chosen greedily. It takes about two minutes.
"""

from __future__ import annotations

from pathlib import Path

from coverage import Coverage

from modelcheck import api
from modelcheck.model.limits import Limits
from modelcheck.native.lower.program import lower
from tests import corpus
from tests.differential.native.agreement import WRITTEN

MEASURED = ["*/modelcheck/native/lower/*", "*/modelcheck/interpreter/*"]
SHARE = 0.96
"""The share of the branches that all protocols reach which the chosen ones must reach."""

FIRST = corpus.PROTOCOLS / "fencing" / "fenced_leader.model"
"""Always chosen, because the documentation is built on it."""
TOO_SLOW = ("raft", "two_sinks", "zab")
"""Never chosen, because the solver needs minutes for them."""

Branch = tuple[str, int, int]


def branches(path: Path) -> set[Branch]:
    """The jumps between lines of the engines that the first check of a protocol takes."""
    file = api.load(path)
    check = file[next(iter(file))]
    coverage = Coverage(data_file=None, branch=True, include=MEASURED)
    with coverage.collect():
        lower(check.model, WRITTEN[0], detailed=True)
        api.check(check, Limits(states=5), "reference")
    data = coverage.get_data()
    return {(name, *arc) for name in data.measured_files() for arc in data.arcs(name) or ()}


def main() -> None:
    branches(FIRST)  # Lines that run only once, on import, must count for no protocol.
    reached = {path: branches(path) for path in corpus.ALL}
    total = len(set().union(*reached.values()))
    candidates = [path for path in corpus.ALL if path.stem not in TOO_SLOW]
    covered: set[Branch] = set()
    best = FIRST
    while len(covered) < SHARE * total and reached[best] - covered:
        covered |= reached[best]
        print(f'"{corpus.short_name(best)}",  # {len(covered) / total:.1%}')
        best = max(candidates, key=lambda path: len(reached[path] - covered))


if __name__ == "__main__":
    main()
