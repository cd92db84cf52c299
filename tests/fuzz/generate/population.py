"""A population of generated models, each with what it has and what it comes to."""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator
from functools import lru_cache

from attrs import field, frozen

from modelcheck.core.results.outcome import VIOLATED, Outcome
from modelcheck.engines.reference import engine
from modelcheck.support.limits import Limits

from .constructs import of_check, of_file, of_text
from .drawn import generate
from .generated import Generated
from .loading import fixed, resolve_files

FEW_STATES = Limits(states=300)
"""Nobody knows how large a model is. So many states take the referee a few tenths of a second."""


@frozen
class Specimen:
    """A model, its first check searched as far as it takes no second."""

    generated: Generated
    constructs: frozenset[str] = field(repr=False)
    outcome: Outcome = field(repr=False)
    seconds: float = 0.0

    @property
    def states(self) -> int:
        return self.outcome.stats.distinct

    @property
    def violations(self) -> list[str]:
        """The kinds of what is violated."""
        return [each.kind for each in self.outcome.results if each.verdict in VIOLATED]


def constructs(made: Generated) -> frozenset[str]:
    """What the language has and the model uses, by the names of `constructs.ALL`."""
    found: set[str] = set()
    loaded = resolve_files(made.files)
    for path, text in made.files.items():
        found |= of_text(text)
        if path in loaded.trees:
            found |= of_file(loaded.trees[path])
    for each in loaded.checks():
        found |= of_check(each)
    return frozenset(found)


def specimen(made: Generated) -> Specimen:
    """The model's constructs and its outcome."""
    started = time.perf_counter()
    found = constructs(made)
    outcome = engine.check(
        fixed(resolve_files(made.files).checks()[0]), FEW_STATES, keep_going=True
    )
    return Specimen(made, found, outcome, time.perf_counter() - started)


@lru_cache(maxsize=256)
def model(seed: int) -> Generated:
    """The model of the seed, made once."""
    return generate(seed)


def population(seeds: Iterable[int]) -> Iterator[Specimen]:
    """The models of the seeds."""
    return (specimen(model(seed)) for seed in seeds)
