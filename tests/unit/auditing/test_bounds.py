"""An audit gives up a search whose inferred bounds outgrow those of the unchanged protocol."""

from __future__ import annotations

import pytest

from modelcheck.auditing.bounds import giving_up_beyond
from modelcheck.core.model.capacities import SIZES, BoundTooLarge
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Verdict
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search.dispatch import search
from modelcheck.support.limits import INTERRUPTION, Limits
from tests.loading import load

ENDLESS = """\
protocol Endless

state
  counter
    n: int = 0

action increment
  counter.n += 1

invariant Natural
  counter.n >= 0

check only
  expect holds
"""


def limited() -> Check:
    check = load(ENDLESS)["only"]
    return giving_up_beyond(check, dict.fromkeys(check.model.inferred, SIZES["range"][0]))


def test_a_bound_is_raised_only_once() -> None:
    check = limited()
    (bound,) = check.model.inferred
    assert check.resized is not None
    check.resized({bound: SIZES["range"][1]})
    with pytest.raises(BoundTooLarge):
        check.resized({bound: SIZES["range"][2]})


@pytest.mark.parametrize("engine", ["reference", "native"])
def test_the_search_ends_undecided_and_does_not_blame_the_time_limit(engine: str) -> None:
    outcome = search(limited(), SearchOptions(engine=engine, limits=Limits(seconds=86_400)))
    assert outcome["Natural"].verdict is Verdict.UNDECIDED
    assert outcome.limits == (INTERRUPTION,)
