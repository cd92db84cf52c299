"""Explains the result of one property. What is explained already is never explained again."""

from __future__ import annotations

from attrs import evolve

from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.view import outermost
from modelcheck.core.results.outcome import VIOLATED, PropertyResult
from modelcheck.core.results.runs.explained import BlamedEdit, ExplainedRun
from modelcheck.explaining.diagnose.baseline_search import SearchedBaselines
from modelcheck.explaining.diagnose.deciding_step import dependence_of, ignoring_edits
from modelcheck.explaining.diagnose.differing_steps import Dependence
from modelcheck.explaining.diagnose.message import message_of
from modelcheck.explaining.runs.deciding import described
from modelcheck.explaining.runs.excerpts import timeline_of, violation_excerpt
from modelcheck.explaining.runs.scenario import why_it_fails
from modelcheck.explaining.runs.traces import explain_trace


def with_short_message(model: Model, result: PropertyResult) -> PropertyResult:
    """Add to a violation the phrase that its result line has."""
    if result.short_message is not None or result.verdict not in VIOLATED:
        return result
    is_scenario = result.kind == "scenario"
    return evolve(
        result,
        short_message=why_it_fails(result) if is_scenario else message_of(model, result) or "",
    )


def explain_result(
    check: Check, result: PropertyResult, searched: SearchedBaselines | None = None
) -> PropertyResult:
    """Return a result of a check with its `explanation`. It may read Git, and search baselines.

    searched  shared by the violations of one check, so that no baseline is searched twice
    """
    if result.explanation is not None:
        return result
    model = result.model_of_trace(check.model)
    result = with_short_message(model, result)
    trace = result.trace
    explained = ExplainedRun(
        None if trace is None else explain_trace(model, trace), timeline=timeline_of(model, result)
    )
    stage = None
    found = dependence_of(check, result, [] if searched is None else searched)
    if found is not None and trace is not None:
        deciding = described(found, check.model, trace) if found.steps else None
        explained = evolve(explained, deciding=deciding, edit=_blamed_edit(found))
        if outermost(result.name) in check.model.summaries:
            # The arguments of this `use` cause the violation at a pipeline's sink.
            stage = dict(check.model.uses).get(found.setting.stage)
    if result.verdict in VIOLATED:
        excerpt = violation_excerpt(model, result, explained.timeline, stage)
        explained = evolve(explained, excerpt=excerpt)
    return evolve(result, explanation=explained)


def explain_for_record(check: Check, result: PropertyResult) -> PropertyResult:
    """Explain a result without its edits: a record must not change when the model is committed."""
    return explain_result(ignoring_edits(check), evolve(result, explanation=None))


def _blamed_edit(found: Dependence) -> BlamedEdit | None:
    if found.setting.kind != "edit":
        return None
    place = found.steps[0].place if found.steps else None
    return BlamedEdit(found.setting, bool(found.steps), place)
