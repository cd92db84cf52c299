"""The covering search without the search beside it, and a comparison of their results."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from modelcheck.core.model.model import ERROR_KINDS, Check
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.core.results.progress import Exercised
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference.confirm import confirmed
from modelcheck.engines.search import dispatch
from modelcheck.engines.search.covering.rounds import CoveringSearch
from modelcheck.support.limits import Limits

MOST_STATES = 20_000


def covering_search(check: Check, **fields: Any) -> CoveringSearch:
    """Make the covering search of a check to its end. `fields` are those of `SearchOptions`."""
    options = SearchOptions(limits=Limits(states=MOST_STATES), **fields)
    search = CoveringSearch(check, options, Exercised(check.model, (), ()))
    for _ in search.slices():
        pass
    return search


def whole_search(check: Check, engine: str = "reference", states: int = MOST_STATES) -> Outcome:
    """Search every state of a check in the plain way, whatever it violates."""
    options = SearchOptions(engine=engine, keep_going=True, limits=Limits(states=states))
    return dispatch.search(check, options)


def covered_names(search: CoveringSearch) -> set[str]:
    """Return the names of the sets that were covered in the end."""
    instance = search.instance
    if instance is None or instance.variant is None:
        return set()
    return {instance.model.variables[position].full_name for position in instance.variant.covered}


def decided_by(search: CoveringSearch) -> dict[str, PropertyResult]:
    """Return the results that a covering search has decided."""
    results = () if search.outcome is None else search.outcome.results
    return {r.name: r for r in results if r.verdict is not Verdict.UNDECIDED} | search.found


def differences(search: CoveringSearch, plain: Outcome) -> list[str]:
    """Return what a covering search says, but a complete plain one does not. Replay its traces."""
    assert plain.complete
    found = []
    for name, result in decided_by(search).items():
        expected = plain[name]
        if result.trace is not None:
            confirmed(result.model_of_trace(plain.check.model), result)
        if result.verdict is not expected.verdict and not _is_without_value(result, expected):
            found.append(f"{name}: {result.verdict.value}, not {expected.verdict.value}")
        elif result.steps is None and result.coverage != expected.coverage:
            found.append(f"{name}: {result.coverage}, not {expected.coverage}")
        elif (result.steps or 0) < (expected.steps or 0):
            found.append(f"{name}: {result.steps} steps, but the shortest has {expected.steps}")
    if search.outcome is not None:
        found += _differences_in_use(search.outcome, plain)
    return found


def _is_without_value(result: PropertyResult, expected: PropertyResult) -> bool:
    """Return true for a real run to a property that has a runtime error in another state."""
    is_error = result.kind in ERROR_KINDS
    return result.steps is not None and expected.verdict is Verdict.UNDECIDED and not is_error


def _differences_in_use(covered: Outcome, plain: Outcome) -> Iterator[str]:
    """Compare which actions were enabled and which limits reached. The numbers may differ."""
    enabled = dict(plain.stats.enabled)
    for name, count in covered.stats.enabled:
        if bool(count) != bool(enabled[name]):
            yield f"{name} is enabled {count} times, not {enabled[name]}"
    mine, theirs = (list(map(bool, each.stats.at_limits)) for each in (covered, plain))
    if mine != theirs:
        yield f"the reached limits are {mine}, not {theirs}"
    if bool(covered.outside) != bool(plain.outside):
        yield f"{covered.outside} states are outside the constraint, not {plain.outside}"
