"""The search in which messages stay, without the search that comes before it."""

from __future__ import annotations

from attrs import evolve

from modelcheck.checking.kept_messages import search_with_kept_messages
from modelcheck.core.model.model import Check
from modelcheck.core.results.check_result import KeptMessages
from modelcheck.core.results.conclude import broken_off
from modelcheck.core.results.progress import NOTHING
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search.dispatch import search
from modelcheck.support.limits import Limits, Stop, StopReason


def with_kept_messages(
    check: Check, engine: str = "reference", states: int = 20_000, *, with_errors: bool = True
) -> KeptMessages | None:
    """What kept messages would decide if `--states` had stopped the check at once."""
    first = broken_off(check, evolve(NOTHING, distinct=1), Stop(StopReason.STATES, states))
    options = SearchOptions(limits=Limits(states=states), engine=engine)
    return search_with_kept_messages(first, check, options, search, with_errors=with_errors)


def said_to_hold(check: Check, engine: str = "reference", states: int = 20_000) -> set[str]:
    """The properties that would be said to hold."""
    kept = with_kept_messages(check, engine, states, with_errors=False)
    return set() if kept is None else set(kept.holding)


def excludes_errors(check: Check, engine: str = "reference", states: int = 20_000) -> bool:
    """Whether the check would be said to have no deadlock and no runtime error."""
    kept = with_kept_messages(check, engine, states)
    return kept is not None and kept.excludes_errors
