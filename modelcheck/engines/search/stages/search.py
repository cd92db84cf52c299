"""Searches the reduced model of a pipeline, and the whole model where that does not suffice."""

from __future__ import annotations

from collections.abc import Callable

from attrs import evolve

from modelcheck.core.model.model import (
    ERROR_KINDS,
    Check,
    ExpectCount,
    ExpectError,
    Invariant,
    Model,
)
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.core.results.progress import Snapshot
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search.whole_traces import with_whole_traces

_NEED_WHOLE_MODEL = ("deadlock", *ERROR_KINDS)
"""In the reduced model, these may only mean that a condition of the reduction is broken."""


def is_reducible(check: Check) -> bool:
    """Return true if a search of the check begins with a reduced model."""
    return _reduced(check, SearchOptions()) is not None


def search_by_stages(
    check: Check,
    options: SearchOptions,
    control: Control,
    search: Callable[[Check, SearchOptions, Control], Outcome],
) -> Outcome:
    """Run `search` on the reduced model if there is one, and return an outcome of the whole check.

    The counts are those of the model that was searched last. The traces are runs of the whole one.
    """
    reduced = _reduced(check, options)
    if reduced is None:
        return search(check, options, control)
    outcome = search(evolve(check, model=reduced), options, control.part(_trustworthy))
    if any(r.kind in _NEED_WHOLE_MODEL and r.verdict is Verdict.FAILS for r in outcome.results):
        return search(check, options, control)
    results = tuple(_with_own_part(result, reduced, check.model) for result in outcome.results)
    entries = len(check.model.variables) + len(check.model.counters)
    outcome = evolve(outcome, results=results, stats=evolve(outcome.stats, by_stages=True))
    return with_whole_traces(outcome, check, lambda _, state: state[:entries])


def _reduced(check: Check, options: SearchOptions) -> Model | None:
    model = check.model
    # A probe looks for runtime errors, and an expected count is that of the whole model.
    needs_whole = any(
        isinstance(expectation, ExpectCount | ExpectError) for expectation in check.expectations
    )
    if model.start is not None:  # the reduction assumes that no stage has taken a step yet
        return None
    # Soundness does not depend on the links. They spare other models the analysis.
    if needs_whole or model.probed or not model.pipeline.has_links:
        return None
    from modelcheck.engines.search.stages.reduction import reduced_model

    if options.shared is None:
        return reduced_model(model)
    # Shared code is found by the identity of the actions. Its models differ in one initial value.
    general = options.shared.compiled(model, "stages", reduced_model)
    if general is None:
        return None
    return evolve(general, initial=model.initial + general.initial[len(model.initial) :])


def _trustworthy(so_far: Snapshot) -> Snapshot:
    """Drop a report's violations if a condition may be broken: shorter traces may then exist."""
    if any(name in _NEED_WHOLE_MODEL for name in so_far.seen):
        return evolve(so_far, violated=(), seen=())
    return so_far


def _with_own_part(result: PropertyResult, reduced: Model, whole: Model) -> PropertyResult:
    """Replace the violated conjunct of an invariant by that conjunct as it is written."""
    if result.part is None:
        return result
    searched = reduced.property(result.name)
    written = whole.property(result.name)
    assert isinstance(searched, Invariant) and isinstance(written, Invariant)
    return evolve(result, part=written.parts[searched.parts.index(result.part)])
