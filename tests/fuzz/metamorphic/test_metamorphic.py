"""Variants of generated models and of the starters have the results of their originals."""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import islice
from random import Random

import pytest

from tests.seeds import NewSeeds

from .campaign import TRANSFORMATIONS, Trial, starter, starter_names, trials, trials_of_seed
from .comparison import Status
from .generator import generate


def assert_no_difference(made: Iterable[Trial]) -> None:
    for trial in made:
        files = "".join(
            f"\n# {role}: {path}\n{text}"
            for role, project in (("original", trial.original), ("variant", trial.variant.project))
            for path, text in project.files.items()
        )
        assert trial.comparison.status is not Status.DIFFERENT, f"{trial}{files}"


def test_every_transformation_keeps_the_results_of_generated_models() -> None:
    made = [each for seed in range(17) for each in islice(trials_of_seed(seed), 12)]
    assert_no_difference(made)
    equal = {each.transformation for each in made if each.comparison.status is Status.EQUAL}
    assert equal == {each.name for each in TRANSFORMATIONS}


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("name", ["lock", "worker"])
def test_variants_of_a_small_starter_keep_its_results(name: str) -> None:
    assert_no_difference(islice(trials(starter(name), Random(0)), 5))


@pytest.mark.nightly
@pytest.mark.parametrize("name", starter_names())
def test_variants_of_every_starter_keep_its_results(name: str) -> None:
    assert_no_difference(islice(trials(starter(name), Random(name)), 4))


def test_variants_of_new_models_keep_their_results(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        assert_no_difference(trials_of_seed(seed))


def test_the_generator_uses_every_construct() -> None:
    text = "".join(generate(seed).text for seed in range(200))
    constructs = (
        r"^  use Store\d\(.*CAP",
        r"^use .* if ",
        r"^use Topic",
        r"^use Sql",
        r"^use ObjectStore",
        r"^  requires ",
        r"^refines Tally",
        r"^  on lose ",
        r"^  lose service",
        r"^  lose sweeper",
        r"^  lose victim",
        r"^    service\.put1\(Of\(me\)\)",
        r"^  without careful",
        r"^    board\.pile \+= \{",
        r"\bused\(",
    )
    assert [each for each in constructs if not re.search(each, text, re.MULTILINE)] == []
