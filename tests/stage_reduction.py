"""Compares the search by stages with the search of the whole model."""

from __future__ import annotations

from enum import Enum

from modelcheck.core.model.model import Check
from modelcheck.core.model.terms import Term
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference import engine as reference
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.search.native import native
from modelcheck.engines.search.stages.search import is_reducible, search_by_stages
from modelcheck.support.limits import Limits
from modelcheck.support.recursion import deep_recursion


class Compared(Enum):
    """How a comparison ended that found no difference."""

    IDENTICAL = "the reduction leaves the model as it is"
    GIVEN_UP = "the reduced search met an error or a deadlock, so the whole model is searched"
    UNFINISHED = "a search reached the limit; what both have decided is equal"
    EQUAL = "both searches are complete"


def compare(check: Check, engine: str = "reference", states: int = 20_000) -> Compared:
    """Assert that all results are equal with and without the reduction, within so many states."""
    searched: list[Check] = []

    def search(each: Check, options: SearchOptions, _: Control) -> Outcome:
        searched.append(each)
        if engine == "native":
            return native(each, options)
        return reference.check(each, options.limits, options.keep_going)

    # Native traces need a second compilation. Their lengths are known without it.
    options = SearchOptions(limits=Limits(states=states), keep_going=True, traced=())
    with deep_recursion():
        if not is_reducible(check):
            return Compared.IDENTICAL
        reduced = search_by_stages(check, options, Control(), search)
        if searched[-1] is check:
            return Compared.GIVEN_UP
        whole = search(check, options, None)
        _assert_whole_traces(reduced)
    is_complete = reduced.complete and whole.complete
    for ours, theirs in zip(reduced.results, whole.results, strict=True):
        if is_complete or Verdict.UNDECIDED not in (ours.verdict, theirs.verdict):
            assert (ours.verdict, ours.steps) == (theirs.verdict, theirs.steps), ours.name
    if not is_complete:
        return Compared.UNFINISHED
    assert _exercised(reduced) == _exercised(whole)
    return Compared.EQUAL


def _exercised(outcome: Outcome) -> object:
    """What warnings and assumptions are derived from."""
    return (
        {each.name: each.coverage for each in outcome.results},
        [name for name, count in outcome.stats.enabled if count],
        [count > 0 for count in outcome.stats.at_limits],
    )


def _assert_whole_traces(outcome: Outcome) -> None:
    for result in outcome.results:
        if result.trace is not None:
            semantics = Semantics(outcome.check.model)
            states = result.trace.states
            assert (states[0], None) in semantics.initial_states()
            for before, step, after in zip(states, result.trace.steps, states[1:], strict=False):
                assert (step, after) in ((e.step, e.after) for e in semantics.successors(before))
            if isinstance(result.part, Term):
                assert not semantics.evaluate(result.part, states[-1])
