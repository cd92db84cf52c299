"""Adds the audits of pipelines to an `Audit`, with their findings, warnings and gaps."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial

from attrs import evolve

from modelcheck.auditing.findings.collect import unused_comment
from modelcheck.auditing.result import Audit, Finding
from modelcheck.auditing.settings import AuditSettings
from modelcheck.checking.audit_progress import Monitor
from modelcheck.checking.search import search
from modelcheck.core.model.model import Check
from modelcheck.core.results.caveats import Caveats, Gap
from modelcheck.core.results.control import Control
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search.small_searches import interpreted_if_small
from modelcheck.language.loading.file import File
from modelcheck.pipelines.incidents.findings import (
    PREVENTABLE,
    accepting_comments,
    finding_of,
    gaps_of,
)
from modelcheck.pipelines.incidents.search import audit_pipeline
from modelcheck.pipelines.incidents.selection import has_only_stages, untried_checks
from modelcheck.pipelines.incidents.single_failure import SINGLE_FAILURE
from modelcheck.support.acceptances import acceptance_for, acceptances
from modelcheck.support.diagnostics import Diagnostic, listing
from modelcheck.support.limits import Limits

_MOST_INTERPRETED = 1_000
"""A check with fewer states is searched in less time than it takes to compile the first model."""


def _search_options(settings: AuditSettings) -> SearchOptions:
    limits = Limits(states=None if settings.thorough else 10 * settings.states)
    return SearchOptions(threads=settings.processes, limits=limits, keep_going=True)


def as_written(
    file: File, checks: Sequence[Check], settings: AuditSettings, monitor: Monitor
) -> Audit:
    """Begin the audit of a file that has only stages, by searching its checks."""
    options = _search_options(settings)
    searches = (partial(search, check, control=Control(monitor.deadline)) for check in checks)
    outcomes = (
        interpreted_if_small(check_search, options, _MOST_INTERPRETED) for check_search in searches
    )
    return Audit(file, settings, tuple(outcomes))


def with_pipelines(audit: Audit, checks: Sequence[Check], monitor: Monitor) -> Audit:
    """Audit the pipeline of each check. Unlike mutants, incidents are also tried if it fails."""
    options = _search_options(audit.settings)
    # The checks of a file with mutants were searched with other options.
    known = {
        outcome.check.name: outcome for outcome in audit.outcomes if has_only_stages(audit.file)
    }
    audited = (
        audit_pipeline(audit.file, check, options, monitor, known.get(check.name))
        for check in checks
    )
    pipelines = tuple(pipeline for pipeline in audited if pipeline is not None)
    findings = [
        Finding(finding_of(audit.file, proposal), proposal.accepted)
        for pipeline in pipelines
        for proposal in pipeline.proposals
    ]
    gaps = [gap for pipeline in pipelines for gap in gaps_of(pipeline)]
    stopped = monitor.stopped
    if stopped:
        gaps.append(Gap(None, "the incidents, because the audit was stopped early"))
    assumed = [*audit.left_out.assumptions, *(name for p in pipelines for name in p.not_tried)]
    assumed += (clause for check in checks for clause in _restrictions(check))
    assumed += (SINGLE_FAILURE for pipeline in pipelines if pipeline.has_single_failure)
    assumed += untried_checks(audit.file, [check.name for check in checks])
    audit = evolve(
        audit,
        pipelines=pipelines,
        findings=(*audit.findings, *findings),
        left_out=Caveats((*audit.left_out.gaps, *gaps), tuple(dict.fromkeys(assumed))),
        stopped=stopped,
    )
    return evolve(audit, warnings=(*audit.warnings, *_unused_comments(audit)))


def _restrictions(check: Check) -> Iterator[str]:
    """Say what a check has switched off, because "survives" does not cover that."""
    settings = check.model.settings
    disabled = (name for name, budget in settings.budgets.items() if budget == 0)
    if names := [*settings.left_out, *disabled]:
        yield f"the check `{check.name}` leaves out {listing(names)}"


def _unused_comments(audit: Audit) -> Iterator[Diagnostic]:
    proposals = (proposal for pipeline in audit.pipelines for proposal in pipeline.proposals)
    used = accepting_comments(audit.file, [s for proposal in proposals for s in proposal.settings])
    # A comment may be meant for a check that was not audited.
    is_complete = len(audit.pipelines) == len(audit.file.checks)
    for comment in acceptances(audit.file.resolved.source):
        is_ours = comment.id == PREVENTABLE or has_only_stages(audit.file)
        is_used = comment in used or comment in map(acceptance_for, audit.file.resolved.warnings)
        if is_ours and not is_used and (is_complete or not comment.reason):
            yield unused_comment(comment)
