"""Lets the work on hangs treat the liveness that a refinement claims as a liveness property."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from attrs import evolve

from modelcheck.core.analysis.goals import abstract_lines, liveness_of, with_refined_liveness
from modelcheck.core.model.model import Liveness, Model, Obligation, Refinement
from modelcheck.core.results.expectations import with_results
from modelcheck.core.results.obligations import refined_liveness_result
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.engines.reference.blocked import violated_obligation
from modelcheck.engines.reference.semantics import Semantics


def has_verdict_on_goals(model: Model, result: PropertyResult) -> bool:
    """Return true if a property has goals, and the search has decided them within the limits."""
    if liveness_of(model.find_property(result.name)) is None:
        return False
    is_vacuous = result.reason is UndecidedReason.UNMET_ASSUMPTION
    return result.verdict is Verdict.HOLDS or result.misses_a_goal or is_vacuous


def as_liveness(examine: Callable[[Outcome], Outcome], outcome: Outcome) -> Outcome:
    """Apply `examine` to the outcome as it would be with `with_refined_liveness`."""
    return with_refinements(outcome, examine(with_liveness(outcome)))


def with_liveness(outcome: Outcome) -> Outcome:
    """Return the outcome as it would be with `with_refined_liveness`."""
    if not (refinements := _refinements(outcome)):
        return outcome
    given = tuple(
        _of_liveness(refinements[result.name], result) if result.name in refinements else result
        for result in outcome.results
    )
    return evolve(outcome, check=outcome.check.with_model(with_refined_liveness), results=given)


def with_refinements(outcome: Outcome, examined: Outcome) -> Outcome:
    """Undo `with_liveness(outcome)` in a later form of it."""
    if not (refinements := _refinements(outcome)):
        return examined
    model = outcome.check.model
    results = (
        _of_refinement(model, refinements[new.name], new) if new.name in refinements else new
        for new in examined.results
    )
    return with_results(evolve(examined, check=outcome.check), tuple(results))


def _refinements(outcome: Outcome) -> dict[str, Refinement]:
    model = outcome.check.model
    # An outcome may have the result of only one property: see `traps/other_hangs.py`.
    return {
        result.name: prop
        for result in outcome.results
        if isinstance(prop := model.find_property(result.name), Refinement)
        and has_verdict_on_goals(model, result)
    }


def _lines(refinement: Refinement) -> Iterator[tuple[Liveness, Obligation, Obligation]]:
    """Yield each claimed line with its abstract property, and as a line about the model itself."""
    liveness = liveness_of(refinement)
    assert liveness is not None
    for (prop, line), own in zip(abstract_lines(refinement), liveness.obligations, strict=True):
        yield prop, line, own


def _of_liveness(refinement: Refinement, result: PropertyResult) -> PropertyResult:
    part = next((own for _, line, own in _lines(refinement) if line is result.part), None)
    trace = result.trace and evolve(result.trace, mapped=())
    return evolve(result, kind="liveness", part=part, trace=trace)


def _of_refinement(model: Model, refinement: Refinement, result: PropertyResult) -> PropertyResult:
    result = evolve(result, kind="refines")
    liveness = liveness_of(refinement)
    # A violation without a line has no trace, and is as the search has left it.
    violated = liveness and violated_obligation(liveness, result)
    if result.verdict not in VIOLATED or violated is None:
        return result
    prop, line, _ = next(found for found in _lines(refinement) if found[2] is violated)
    if result.endless_loop is not None and result.at_limit is not None:
        return result  # the reason would say that it livelocks, which is not proved
    # The model of a loop has the liveness property itself, and states that no mapping may fit.
    if result.endless_loop is None and result.trace is not None:
        from modelcheck.engines.reference.refinement import with_mapped

        mapped = with_mapped(Semantics(model), refinement, result.trace)
        result = evolve(result, part=line, trace=mapped)
    abstract = evolve(result, name=f"{refinement.name}.{prop.name}")
    return refined_liveness_result(refinement, [abstract])
