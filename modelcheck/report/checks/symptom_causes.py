"""Says which faults are behind a symptom of a pipeline, and claims only what searches showed."""

from __future__ import annotations

from modelcheck.core.model.incident import IncidentKind
from modelcheck.core.model.view import outermost
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.outcome import Outcome, PropertyResult
from modelcheck.core.results.symptom_causes import SymptomCause
from modelcheck.report.incidents import clause, clause_of_faults
from modelcheck.support.text import listed


def cause_text(outcome: Outcome, result: PropertyResult) -> str:
    """Return a sentence about the faults of a violation; "" if no incidents explain it."""
    model = outcome.check.model
    if outermost(result.name) not in model.pipeline.audited_sinks or result.trace is None:
        return ""
    known = (cause for cause in CheckResult.of(outcome).symptom_causes if cause.name == result.name)
    cause = next(known, SymptomCause(result.name, (result.faults,)))
    if not all(cause.runs):
        return "this happens even if no stage fails"
    conditions = ", or if ".join(dict.fromkeys(clause_of_faults(model, f) for f in cause.runs))
    if not cause.is_complete:
        return f"this can happen if {conditions}"
    disabled = {fault for run in cause.runs for fault in run}
    harmless = listed(
        (
            clause(incident)
            for incident in model.pipeline.incidents
            if incident.kind is IncidentKind.FAILURE
            and incident.stage in map(outermost, disabled)
            and disabled.isdisjoint(incident.steps)
            and any(step in cause.harmless for step in incident.steps)
        ),
        "or",
    )
    contrast = f", not just because {harmless}" if harmless else ""
    return f"this happens only if {conditions}{contrast}"


def assumption_text(outcome: Outcome, sink: str) -> str:
    """Return the edit that rules out the faults for which a sink fails; "" if none is known."""
    causes = (c for c in CheckResult.of(outcome).symptom_causes if outermost(c.name) == sink)
    changes = next((cause.ruled_out_by for cause in causes), ())
    edits = listed(f"`{change.setting} = {change.value}` in {change.module}" for change in changes)
    return f"to accept that risk, and check the rest without it, write {edits}" if changes else ""
