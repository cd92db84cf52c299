"""Show which share of the engines' branches the models of `tests/corpus` reach.

    python -m tests.covering

The first check of each model is lowered (but not compiled) and interpreted for a few states, under
branch coverage. The measure is what the shipped protocols reach. Those that would add the most to
the corpus are listed, chosen greedily. It takes about two minutes.
"""

from __future__ import annotations

from pathlib import Path

from coverage import Coverage

from modelcheck.engines.native.lower.program import lower
from modelcheck.language.loading import loader
from modelcheck.support.limits import Limits
from tests import corpus
from tests.differential.native.agreement import WRITTEN
from tests.protocols import catalog
from tests.searching import plain_search

MEASURED = ["*/modelcheck/engines/native/lower/*", "*/modelcheck/core/interpreter/*"]
SUGGESTIONS = 5

Branch = tuple[str, int, int]


def branches(path: Path) -> set[Branch]:
    """The jumps between lines of the engines that the first check of a protocol takes."""
    file = loader.load(path)
    check = file[next(iter(file))]
    coverage = Coverage(data_file=None, branch=True, include=MEASURED)
    with coverage.collect():
        lower(check.model, WRITTEN[0], detailed=True)
        plain_search(check, Limits(states=5), "reference")
    data = coverage.get_data()
    return {(name, *arc) for name in data.measured_files() for arc in data.arcs(name) or ()}


def main() -> None:
    branches(corpus.MODELS[0])  # Lines that run only once, on import, must count for no model.
    covered = set().union(*map(branches, corpus.MODELS))
    reached = {name: branches(catalog.path_of(name)) for name in catalog.FILES}
    everything = set().union(covered, *reached.values())
    print(f"{len(covered) / len(everything):.1%}  the corpus")
    for _ in range(SUGGESTIONS):
        best = max(reached, key=lambda name: len(reached[name] - covered))
        covered |= reached[best]
        print(f"{len(covered) / len(everything):.1%}  with {best}")


if __name__ == "__main__":
    main()
