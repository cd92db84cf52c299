"""Runs one check in both tools, and compares the results.

Our search goes first, and TLC then searches equally deep. So a check that expects a violation is
compared up to the level of that violation. After a runtime error the tools differ by design, so
they are compared up to the level before it, and TLC is then asked whether it fails in the next.
"""

from __future__ import annotations

from enum import Enum
from pathlib import Path

from attrs import frozen

from modelcheck.core.model.model import ERROR_KINDS, Check, Model
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.engines.tla.export import TlaExport, export_model
from modelcheck.engines.tla.omissions import OmissionKind
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits

from .findings import TlcFindings, differences, search_as_tlc, search_within
from .probe import EXPORTED, ProbedExport, TlcError
from .process import TlcTimeout


class ComparisonEnd(Enum):
    """How a comparison ends if the tools do not disagree."""

    AGREED = "agreed"
    REFUSED = "refused"
    UNFINISHED = "unfinished"
    TOO_LARGE = "too large"
    """TLC was not started, because our own search has reached the limit of states."""
    NO_START = "no start"
    """There is no initial state or no step, or an initial state has a runtime error."""


_ENDS = {
    "no-tla": ComparisonEnd.REFUSED,
    "no-initial-state": ComparisonEnd.NO_START,
    "no-step": ComparisonEnd.NO_START,
}


@frozen
class TlcComparison:
    """The result of a comparison.

    findings    those of TLC, if the tools have agreed
    sees_error  whether TLC fails at our runtime error in the next level; None if there is none
    states      if TLC did not finish, how many states it was to find
    """

    end: ComparisonEnd
    findings: TlcFindings | None = None
    sees_error: bool | None = None
    states: int | None = None


class TlcDisagrees(AssertionError):
    """The tools have different results, which is a bug of the exporter or of an engine."""


def compare(
    check: Check, folder: Path, *, states: int, seconds: int, keep_going: bool = False
) -> TlcComparison:
    """Compare the tools on a check, and leave TLC's input in `folder`. Raises TlcDisagrees.

    states      our search ends with the level in which it has found so many
    seconds     the processor time for each run of TLC
    keep_going  ignore what the check expects, and compare all levels up to the limit of states
    """
    try:
        if check.model.history is not None:
            export_model(check.model, EXPORTED)  # refuses it, which saves the search
        limits = Limits(states=states)
        ours = search_as_tlc(check, limits, "native", keep_going=keep_going)
        if ours.limits and not keep_going:
            return TlcComparison(ComparisonEnd.TOO_LARGE)
        export = export_model(ours.check.model, EXPORTED)
    except SpecError as error:
        if error.diagnostics[0].id not in _ENDS:
            raise
        return TlcComparison(_ENDS[error.diagnostics[0].id])
    if lost := silently_left_out(ours.check.model, export):
        raise TlcDisagrees(f"the export neither checks nor names {', '.join(lost)}")
    if ours.stats.distinct == 0:  # the constraint excludes all initial states
        return TlcComparison(ComparisonEnd.NO_START)
    probe = ProbedExport(export, folder, seconds)
    try:
        if runtime_errors(ours):
            return _up_to_error(check, ours, probe)
        if ours.limits and ours.stats.depth == 1:  # some initial states may be missing
            return TlcComparison(ComparisonEnd.TOO_LARGE)
        within = None if ours.complete else ours.stats.depth - 1
        return TlcComparison(ComparisonEnd.AGREED, _agreed_findings(ours, probe, within))
    except TlcTimeout:
        return TlcComparison(ComparisonEnd.UNFINISHED, states=ours.stats.distinct)


def silently_left_out(model: Model, export: TlaExport) -> list[str]:
    """Return the properties that are neither in the configuration nor among the omissions.

    TLC cannot notice these: the probe has its own configuration, with what the export lists.
    """
    words = export.configuration.text().split()
    checked = {each.name for each in export.properties if each.operator in words}
    in_part = OmissionKind.STUTTERING_STEPS, OmissionKind.REFINED_LIVENESS, OmissionKind.REACHABLE
    omitted = {each.name for each in export.omissions if each.kind not in in_part}
    return sorted({"deadlock", *(each.name for each in model.properties)} - checked - omitted)


def runtime_errors(outcome: Outcome) -> list[PropertyResult]:
    """Return the runtime errors that a search has found."""
    return [outcome[kind] for kind in ERROR_KINDS if outcome[kind].verdict in VIOLATED]


def _agreed_findings(ours: Outcome, probe: ProbedExport, within: int | None) -> TlcFindings:
    try:
        theirs = probe.search(within, _liveness_groups(ours, probe.export))
    except TlcError as error:
        raise TlcDisagrees(f"only TLC has an error:\n{error}") from None
    if found := differences(ours, theirs):
        raise TlcDisagrees("\n".join(found))
    return theirs


def _liveness_groups(ours: Outcome, export: TlaExport) -> list[list[str]]:
    """One run of TLC confirms all properties that hold, but only one that is violated."""
    names = [each.name for each in export.properties if each.kind == "liveness"]
    holding = [name for name in names if ours[name].verdict is Verdict.HOLDS]
    violated = [[name] for name in names if ours[name].verdict in VIOLATED]
    return [group for group in (holding, *violated) if group]


def _up_to_error(check: Check, ours: Outcome, probe: ProbedExport) -> TlcComparison:
    # An error in a guard is only found one level after the end of its trace.
    within = min(each.steps or 0 for each in runtime_errors(ours))
    while runtime_errors(before := search_within(check, within)):
        if within == 0:
            return TlcComparison(ComparisonEnd.NO_START)
        within -= 1
    findings = _agreed_findings(before, probe, within)
    try:
        probe.search(within + 1)
    except TlcError:
        return TlcComparison(ComparisonEnd.AGREED, findings, sees_error=True)
    # The export leaves out the other runtime errors, but `TypeOK` must catch a variable's overflow.
    for each in runtime_errors(search_within(check, within + 1, "reference")):
        assert each.failure is not None
        if each.failure.overflow is not None and "would become" in each.failure.reason:
            raise TlcDisagrees(f"TLC does not see that {each.failure.reason}")
    return TlcComparison(ComparisonEnd.AGREED, findings, sees_error=False)
