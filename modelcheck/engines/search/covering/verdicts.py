"""Builds the results of the covering search: from a real run, or from a complete round."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from attrs import evolve

from modelcheck.core.analysis.covering.variant import Variant
from modelcheck.core.analysis.possible_errors import errors_of
from modelcheck.core.model.model import ERROR_KINDS, Check, Model, Refinement
from modelcheck.core.model.values import State
from modelcheck.core.results.conclude import all_undecided, conclude
from modelcheck.core.results.outcome import (
    Outcome,
    PropertyResult,
    Stats,
    Verdict,
    whole_graph_properties,
)
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search.covering.events import Fact, Used, counters_of, coverage_from
from modelcheck.engines.search.covering.instance import CoveredInstance
from modelcheck.engines.search.covering.real_runs import RealRuns
from modelcheck.engines.search.covering.shrink import shrunk
from modelcheck.engines.search.ghosts import without_storing


class Complete(NamedTuple):
    """The counts of a round that has expanded all its states.

    outside  the number of its cores that are outside the constraint
    totals   the sum of each counter of the variant's machine code
    """

    cores: int
    outside: int
    totals: tuple[int, ...]
    excludes_deadlock: bool


def with_trace(
    check: Check,
    options: SearchOptions,
    instance: CoveredInstance,
    runs: RealRuns,
    run: Sequence[State],
    name: str,
) -> PropertyResult:
    """Return the result of a violation or goal that a real run shows, with a short trace."""

    def result_along(states: Sequence[State]) -> PropertyResult:
        return next(result for result in runs.examined(states).results if result.name == name)

    trace = result_along(run).trace
    assert trace is not None
    result = evolve(result_along(shrunk(runs.semantics, trace, name)), shortest=False)
    whole = evolve(check, model=evolve(instance.whole, inferred=()))
    is_wanted = not options.unexpected_only if options.traced is None else name in options.traced
    if result.kind == "reachable" and not is_wanted:
        return evolve(result, trace=None, covered_model=whole.model)
    alone = Outcome(
        check, Stats(0, 0, 0, ()), complete=False, limits=(), results=(result,), as_expected=None
    )
    (result,) = without_storing(instance.ghosts, whole, lambda _: alone).results
    return evolve(result, covered_model=whole.model)


def concluded(
    check: Check,
    variant: Variant,
    complete: Complete,
    real: Collection[Fact],
    found: Mapping[str, PropertyResult],
) -> Outcome:
    """Return the outcome once every event of a complete round is among the `real` facts.

    What only another search has a run for stays undecided.
    """
    model = check.model
    open_ = {*variant.irrefutable, *whole_graph_properties(model)}
    if not complete.excludes_deadlock:
        open_ |= {"deadlock", *errors_of(model.declared_stops)}
    for prop in map(model.property, whole_graph_properties(model)):
        open_ |= {*ERROR_KINDS} if isinstance(prop, Refinement) else errors_of(prop)

    def decided(result: PropertyResult) -> PropertyResult:
        if result.name in real or result.name in open_:
            return found.get(result.name, result)
        # This is where a property comes to hold: no covering state or step violates it.
        verdict = Verdict.FAILS if result.kind == "reachable" else Verdict.HOLDS
        prop = model.find_property(result.name)
        coverage = () if prop is None else coverage_from(real, prop)
        return PropertyResult(result.name, result.kind, verdict, coverage=coverage)

    results = tuple(map(decided, all_undecided(model, UndecidedReason.DECIDED_BY_COVERING)))
    stats = _stats(model, variant, complete, real)
    return conclude(check, results, stats, complete=False, limits=(), outside=complete.outside)


def _stats(model: Model, variant: Variant, complete: Complete, real: Collection[Fact]) -> Stats:
    totals = Counter[Used | None]()
    for counter, total in zip(counters_of(variant.model), complete.totals, strict=False):
        totals[counter] += total
    actions = (Used("enabled", action.name) for action in model.actions)
    enabled = tuple((fact.name, totals[fact] or int(fact in real)) for fact in actions)
    at_limits = (totals[None], *(totals[Used("reached", text)] for text in model.limits))
    return Stats(
        complete.cores,
        sum(count for _, count in enabled),
        0,
        enabled,
        at_limits=at_limits[: model.limit_counts],
        covered=tuple(model.variables[p].full_name for p in sorted(variant.covered)),
    )
