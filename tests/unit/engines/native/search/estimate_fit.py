"""Fits and scores the estimate of a search's size, on the levels of finished searches.

    python -m tests.unit.engines.native.search.estimate_fit [--collect]

This prints the weights and their scores, from levels.jsonl. With `--collect` it first searches
every instance in that file again, which takes minutes.

A line of levels.jsonl names an instance, and has the `stored` states of each level; also the
`distinct` ones, where symmetry or a constraint makes a difference.
"""

from __future__ import annotations

import argparse
import json
from bisect import bisect_right
from collections.abc import Iterator, Sequence
from itertools import accumulate, pairwise
from math import log, sqrt
from pathlib import Path
from typing import Any
from unittest.mock import patch

from attrs import frozen

from modelcheck.core.model.settings import Settings
from modelcheck.core.results.estimate import LEAST_LEVELS, WEIGHTS, Estimate, estimate, signs
from modelcheck.engines.native.search import in_memory
from modelcheck.engines.native.search.advance import FINISHED
from modelcheck.engines.native.search.in_memory import MemoryLevelStore
from modelcheck.language.loading import loader
from tests.searching import plain_search

ROOT = Path(__file__).resolve().parents[5]
DATA = Path(__file__).with_name("levels.jsonl")
MOMENTS = (0.01, 0.1, 0.25, 0.5)
_KEYS = ("stored", "distinct")


@frozen
class Search:
    """`stored[n]` and `distinct[n]` count the states of the first n levels."""

    file: str
    stored: list[int]
    distinct: list[int]

    def lessons(self) -> Iterator[tuple[Sequence[float], float, float]]:
        """Signs, what their sum should be, and how much that counts: a late level a little more.

        One for each level from 0.1% of the states to 99%.
        """
        total = self.distinct[-1]
        for levels, found in enumerate(self.distinct):
            if levels >= LEAST_LEVELS and max(1000, total / 1000) <= found < 0.99 * total:
                seen, share = signs(self.stored.__getitem__, levels), found / total
                yield seen, sqrt(-log(share)), share**0.1

    def estimate_at(self, share: float, weights: Sequence[float]) -> Estimate | None:
        """At the moment when this share of the states is found, in the middle of a level."""
        found = share * self.distinct[-1]
        n = bisect_right(self.distinct, found) - 1
        part = (found - self.distinct[n]) / (self.distinct[n + 1] - self.distinct[n])
        now = self.stored[n] + round(part * (self.stored[n + 1] - self.stored[n]))
        return estimate(self.stored.__getitem__, n, now, weights)


def rows() -> list[dict[str, Any]]:
    return [json.loads(line) for line in DATA.read_text("utf-8").splitlines()]


def searches() -> list[Search]:
    return [
        Search(row["file"], *([0, *accumulate(row.get(key, row["stored"]))] for key in _KEYS))
        for row in rows()
    ]


def collected(row: dict[str, Any]) -> dict[str, Any]:
    """The row with the levels that a search has now."""
    counts: dict[object, list[tuple[int, int]]] = {}
    advance = MemoryLevelStore.advance

    def note(memory: MemoryLevelStore) -> None:
        so_far = memory.searcher.levels.states, memory.tally.exact.distinct
        counts.setdefault(memory, [(0, 0)]).append(so_far)

    def noting(memory: MemoryLevelStore, most_states: int) -> object:
        if memory not in counts:  # the initial states
            note(memory)
        result = advance(memory, most_states)
        if result is FINISHED:
            note(memory)
        return result

    file = loader.load(str(ROOT / row["file"]))
    check = file.instance(row["check"], Settings.from_text(row["settings"].items()))
    with (
        patch.object(in_memory, "_LOG_CAPACITY", 1),  # the kernel returns after each level
        patch.object(MemoryLevelStore, "advance", noting),
    ):
        outcome = plain_search(
            check, keep_going=True, stop_when=lambda now: now.checking is not None
        )
    whole = next(each for each in counts.values() if each[-1][1] == outcome.stats.distinct)
    stored, distinct = ([b - a for a, b in pairwise(each)] for each in zip(*whole, strict=True))
    named = {key: value for key, value in row.items() if key not in _KEYS}
    return named | {"stored": stored} | ({} if distinct == stored else {"distinct": distinct})


def fit(some: Sequence[Search]) -> list[float]:
    """Weights by least squares. Each file counts the same, however many levels it has."""
    system = [[0.0] * (len(WEIGHTS) + 1) for _ in WEIGHTS]
    for search in some:
        lessons = list(search.lessons())
        times = len(lessons) * sum(each.file == search.file for each in some)
        for seen, wanted, counts in lessons:
            for row, sign in zip(system, seen, strict=True):
                by = sign * counts / times
                row[:] = [a + by * b for a, b in zip(row, [*seen, wanted], strict=True)]
    for i, pivot in enumerate(system):
        pivot[:] = [each / pivot[i] for each in pivot]
        for row in system:
            if row is not pivot:
                row[:] = [a - row[i] * b for a, b in zip(row, pivot, strict=True)]
    return [row[-1] for row in system]


def scores(every: Sequence[Search]) -> Iterator[tuple[str, float]]:
    """Shares of estimates within a factor of two. No search is judged by weights from its file."""
    files = {each.file for each in every}
    weights = {file: fit([each for each in every if each.file != file]) for file in files}

    def judged(share: float) -> list[tuple[Estimate | None, bool]]:
        made = (each.estimate_at(share, weights[each.file]) for each in every)
        return [(each, each is not None and 0.5 <= each.factor * share <= 2) for each in made]

    for share in MOMENTS:
        yield f"at {share:.0%}", sum(right for _, right in judged(share)) / len(every)
    whole = [each for step in range(1, 200) for each in judged(step / 200)]
    for name, early in (("that say `about`", False), ("that say `or far more`", True)):
        these = [right for made, right in whole if made is not None and made.early == early]
        yield name, sum(these) / len(these)


def main() -> None:
    parser = argparse.ArgumentParser(description="Fit and score the estimate of a search's size.")
    parser.add_argument("--collect", action="store_true", help="search every instance again")
    if parser.parse_args().collect:
        lines = [json.dumps(collected(row), separators=(",", ":")) + "\n" for row in rows()]
        DATA.write_text("".join(lines), "utf-8")
    every = searches()
    print(f"{len(every)} searches of {len({each.file for each in every})} files")
    print("weights:", ", ".join(f"{each:.2f}" for each in fit(every)))
    for name, share in scores(every):
        print(f"{share:4.0%} of the estimates {name} are within a factor of two")


if __name__ == "__main__":
    main()
