"""The search in which messages stay, without the search that comes before it."""

from __future__ import annotations

from attrs import evolve

from modelcheck.checking.kept_messages import search_with_kept_messages
from modelcheck.core.model.model import Check
from modelcheck.core.results.conclude import broken_off
from modelcheck.core.results.progress import NOTHING
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search.dispatch import search
from modelcheck.support.limits import Limits, Stop, StopReason


def said_to_hold(check: Check, engine: str = "reference", states: int = 20_000) -> set[str]:
    """The properties that would be said to hold if `--states` had stopped the check at once."""
    first = broken_off(check, evolve(NOTHING, distinct=1), Stop(StopReason.STATES, states))
    options = SearchOptions(limits=Limits(states=states), engine=engine)
    kept = search_with_kept_messages(first, check, options, search, with_errors=False)
    return set() if kept is None else set(kept.holding)
