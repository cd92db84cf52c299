"""Saves the compilation of a model that turns out to have few states."""

from __future__ import annotations

from collections.abc import Callable

from attrs import evolve

from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.limits import StopReason

MOST_INTERPRETED = 450
"""The number of states that the interpreter searches in about the time of one compilation."""


def interpreted_if_small(
    run: Callable[[SearchOptions], Outcome], options: SearchOptions, states: int
) -> Outcome:
    """Run a search with the reference engine, and if it has more `states`, with the `options`."""
    if options.engine != "reference":
        limits = evolve(options.limits, states=min(states, options.limits.states or states))
        outcome = run(evolve(options, engine="reference", limits=limits))
        if all(limit.reason is not StopReason.STATES for limit in outcome.limits):
            return outcome
    return run(options)
