"""Loops that lie too deep for a search by levels, in designs with three nodes and a network."""

from pathlib import Path

import pytest

from modelcheck.checking.hangs.loops.search import Examination
from modelcheck.support.deadline import Deadline
from tests.loading import load_once

from .looping import growth_of


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("design", "goal", "counter"), [("split_vote", "Elects", "n1.term"), ("duel", "L", "g.top")]
)
def test_a_deep_loop_is_found_within_the_smaller_budget(design, goal, counter):
    check = load_once(Path(__file__).parent / "deep" / f"{design}.model")["c"]
    found = Examination(check, goal, holds=True, deadline=Deadline()).find_loop()
    assert growth_of(found)[counter] > 0
