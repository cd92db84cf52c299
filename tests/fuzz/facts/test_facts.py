"""Every engine confirms facts that are true by construction."""

from __future__ import annotations

from random import Random

import pytest

from modelcheck.support.diagnostics import SpecError
from tests.differential.native.agreement import WRITTEN
from tests.markers import nightly_after
from tests.seeds import NewSeeds

from .chance import Profile
from .draft import Draft
from .engines import assert_formulas_allow, assert_searches_confirm
from .model import FACTS_IN_A_MODEL, fact_of, facts_of
from .shapes import GREATEST, INT, KEYS, LEAST, Shape
from .uses.edges import EDGES, Edge
from .uses.plain import add_step, has_value


def confirm(seed: int) -> int:
    """Give the facts of a seed to all engines, and return how many the searches have accepted."""
    facts = facts_of(seed)
    for each in facts:
        if each.suits_solver:
            assert_formulas_allow(each)
    return assert_searches_confirm(facts, WRITTEN[seed % 2])


@pytest.mark.parametrize("seed", nightly_after(1, range(24)))
def test_the_engines_confirm_the_facts(seed: int) -> None:
    assert confirm(seed) >= FACTS_IN_A_MODEL // 2


def test_the_engines_confirm_new_facts(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        confirm(seed)


@pytest.mark.parametrize("name", EDGES)
def test_the_engines_confirm_each_edge(name: str) -> None:
    fact = fact_of(EDGES[name], name, Profile.SMALL)
    assert assert_searches_confirm([fact], WRITTEN[1]) == 1


@pytest.mark.parametrize("ends", [(0, 2**32 - 1), (0, GREATEST), (LEAST, GREATEST)], ids=str)
def test_each_container_stores_both_ends_of_a_range_that_fills_a_word(
    ends: tuple[int, int],
) -> None:
    (one_key,) = (each for each in KEYS if len(each.texts) == 1)
    old, new = ends[:1], ends[1:]
    facts = []
    for label, kind in enumerate(("option", "set", "bag", "seq", "map"), 1):
        draft, shape = Draft(Random(label), Profile.WIDE, label), Shape(kind, INT, one_key)
        place = draft.variable(shape, old, new, is_tight=True)
        lines = [f"@ := {draft.variable(shape, new)}"]
        add_step(draft, place, lines, has_value(draft, place, shape, new))
        facts.append(draft)
    assert assert_searches_confirm(facts, WRITTEN[0]) == len(facts)


@pytest.mark.parametrize(
    ("wrong", "error"),
    [
        (Edge(then="$one == 2"), AssertionError),
        (Edge(step="$one := 2", error="range"), AssertionError),
        (Edge(then="$one == true"), SpecError),
    ],
)
def test_a_false_or_rejected_fact_is_a_failure(wrong: Edge, error: type[Exception]) -> None:
    fact = fact_of(wrong, "wrong", Profile.SMALL, label=3)
    with pytest.raises(error):
        assert_searches_confirm([fact], WRITTEN[0])
    with pytest.raises(error):
        assert_formulas_allow(fact)
