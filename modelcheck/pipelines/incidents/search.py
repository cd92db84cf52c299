"""Audits the pipeline of one check.

1. One set of changes is found against the routine failures and all incidents of a well-run
   pipeline. Against a defect or a mistake, the remedy is to avoid it or to monitor it.
2. Each change is described by the harm that returns without it.
3. Every incident, of any kind, gets a verdict in the changed pipeline.
4. Each loss is compared with the pipeline as it is written. A change that has added one is dropped,
   and the search starts again without it. If it is worth that price, the loss is named beside it.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache, cached_property, partial

from attrs import evolve

from modelcheck.checking.audit_progress import AuditProgress, Monitor
from modelcheck.checking.variants.arguments import ArgumentVariants, merged
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.assumption import Assumption
from modelcheck.core.model.incident import Incident, IncidentKind
from modelcheck.core.model.model import Check
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.view import Changes, ModuleSetting
from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.native.options import SearchOptions
from modelcheck.language.loading.file import File, instance_for_verdicts
from modelcheck.pipelines.faults import held_faults, without_faults
from modelcheck.pipelines.incidents.added_losses import makes_things_worse, with_added_losses
from modelcheck.pipelines.incidents.attribution import Attribution
from modelcheck.pipelines.incidents.findings import accepting_comments
from modelcheck.pipelines.incidents.result import (
    Doubt,
    IncidentResult,
    PipelineAudit,
    ProposedChange,
)
from modelcheck.pipelines.incidents.single_failure import failing_upstream, with_single_failure
from modelcheck.pipelines.incidents.trials import IncidentTrials
from modelcheck.pipelines.repairs.result import settings_of
from modelcheck.pipelines.repairs.safest import safest_changes
from modelcheck.pipelines.repairs.search import find_changes

_NO_INCIDENT = "crashes"
"""The name of the situation without an incident. That of an incident has a dot."""

_STATES_WITH_ALL_FAILURES = 5_000
"""A larger check meets each incident with a single failure, unless the searches have no limit."""


def audit_pipeline(
    file: File, check: Check, options: SearchOptions, monitor: Monitor, known: Outcome | None
) -> PipelineAudit | None:
    """Audit a check of a file, with these options for each search. None if it was stopped.

    A stopped audit has no partial result, because its changes were not checked together.

    known  the outcome of the check as it is written, if it was searched with these options
    """
    try:
        result = _PipelineSearch(file, check, options, monitor, known).run()
    except _AuditStopped:
        return None
    return None if monitor.stopped else result


class _AuditStopped(Exception):
    """Leaves the search for changes when the time is over or the user has interrupted it."""


class _PipelineSearch:
    def __init__(
        self,
        file: File,
        check: Check,
        options: SearchOptions,
        monitor: Monitor,
        known: Outcome | None,
    ) -> None:
        self.file = file
        self.check = check
        self.options = options
        self.monitor = monitor
        self._built = cache(self._build)
        self.trials = IncidentTrials(check, self._variants_with)
        if known is not None:
            self.trials.variants.remember((), known)
        self.dropped: list[ModuleSetting] = []

    def run(self) -> PipelineAudit:
        while True:
            audit = self._attempt()
            worse = (
                proposal
                for proposal in audit.proposals
                if makes_things_worse(self.trials, proposal)
            )
            settings = [setting for proposal in worse for setting in proposal.settings]
            if not settings:
                return audit
            self.dropped += settings

    def _attempt(self) -> PipelineAudit:
        basic, fixed = self._routine_changes()
        changes = self._all_changes(basic, fixed)
        self.monitor.so_far = AuditProgress("what each change prevents", 0, None)
        proposals = sorted(self._proposals(basic, changes), key=_importance)
        incidents = [None, *self.trials.incidents(changes).values()]
        results = []
        for done, incident in enumerate(incidents):
            self.monitor.so_far = AuditProgress("verdicts", done, len(incidents))
            results.append(self._result(changes, incident))
        results += self.trials.never_happened(changes)
        harms = [run for result in results for run in result.harms]
        return PipelineAudit(
            self.check.name,
            with_added_losses(self.trials, changes, proposals, harms),
            tuple(results),
            self._not_tried(changes),
            self._simpler(basic, changes),
            self._has_single_failure,
            tuple(self.dropped),
        )

    @cached_property
    def _has_single_failure(self) -> bool:
        is_bounded = self.options.limits.states is not None
        if not (is_bounded and any(failing_upstream(self.check.model).values())):
            return False
        routine = self.trials.variants.outcome(self.trials.switches(None))
        return routine is not None and routine.stats.distinct > _STATES_WITH_ALL_FAILURES

    def _build(self, arguments: Changes, is_described: bool) -> Check:
        name = self.check.name
        return instance_for_verdicts(
            self.file, name, Settings(), arguments, is_described=is_described
        )

    def _variants_with(self, settings: Settings) -> ArgumentVariants:
        def build(changes: Changes, *, is_described: bool = True) -> Check:
            if self.monitor.deadline.is_over():
                raise _AuditStopped
            check = self._built(merged(held_faults(self.check.model) + changes), is_described)
            if settings.budgets:  # this is far cheaper than to build the model again
                return evolve(check, model=without_faults(check.model, settings.budgets))
            if _happening(check) - _happening(self.check) and self._has_single_failure:
                return evolve(check, model=with_single_failure(check.model))
            return check

        return ArgumentVariants(
            build,
            Variants(self.options, self.monitor.deadline),
            build_quickly=partial(build, is_described=False),
        )

    def _routine_changes(self) -> tuple[Changes, Changes]:
        """Return the changes that need no incident, and those of them that failures would hide."""
        basic = self._changes_against([])
        fixed = self._changes_hidden_by_failures(basic)
        if not fixed:
            return basic, ()
        extended = self._changes_against([], fixed)
        # `fixed` was found without failures. With it, a crash might lose what it only repeated.
        worst = self.trials.worst_of(self.trials.properties).intersection(self.trials.properties)
        avoided = worst - self.trials.violated(basic, None)
        if self.trials.variants.all_hold(extended + self.trials.switches(None), avoided):
            return extended, fixed
        return basic, ()

    def _changes_hidden_by_failures(self, basic: Changes) -> Changes:
        """Find the changes against a symptom of ordinary runs that a crash causes in any case.

        A source that repeats rows after a crash should still not repeat them in every poll.
        """
        if not self.trials.violated(basic, None):
            return ()
        situations = {_NO_INCIDENT: lambda _: basic + self.trials.switches(None)}
        return find_changes(
            self.trials.without_failures,
            situations,
            {_NO_INCIDENT: self.trials.properties},
            self._may_change,
        )

    def _all_changes(self, basic: Changes, fixed: Changes) -> Changes:
        """Extend the changes that crashes need, until no further incident does harm.

        A change can open another hole: only a transaction can time out.
        """
        changes = basic
        harmful: list[str] = []
        while further := [name for name in self._harmful(changes) if name not in harmful]:
            harmful += further
            changes = self._changes_against(harmful, fixed)
        return changes

    def _harmful(self, changes: Changes) -> Iterator[str]:
        usual = self.trials.violated(changes, None)
        names = self.trials.preventable(changes)
        for done, name in enumerate(names):
            self.monitor.so_far = AuditProgress("incidents", done, len(names))
            violated = self.trials.violated(changes, name) - usual
            if violated and not self._is_hopeless(changes, name, violated):
                yield name

    def _is_hopeless(self, changes: Changes, name: str, violated: frozenset[str]) -> bool:
        """Return true if each harmed sink has its worst symptom even with the safest settings.

        A change that only keeps the remaining events in order is then not worth proposing.
        Nor is one against a monitored incident, unless it prevents a loss.
        """
        if self._is_monitored(name) and violated.isdisjoint(self.trials.losses):
            return True
        worst = self.trials.worst_of(violated)
        return worst <= violated and self.trials.variants.all_fail(
            self._safest(changes, name), worst
        )

    def _is_monitored(self, name: str | None) -> bool:
        return any(i.name == name and i.is_monitored for i in self.check.model.pipeline.incidents)

    def _safest(self, changes: Changes, name: str | None) -> Changes:
        """Return the arguments for the safest settings, with the named incident if any."""
        variants = self.trials.variants
        situation = partial(self.trials.switches_of, name)

        def may_change(setting: ModuleSetting) -> bool:
            return self._may_change(setting) and not (setting.is_code and self._is_monitored(name))

        start = merged(safest_changes(variants, may_change=may_change) + changes)
        safest = safest_changes(variants, situation, may_change, start)
        return safest + situation(safest)

    def _result(self, changes: Changes, incident: Incident | None) -> IncidentResult:
        """Try an incident. Harm is only left as it is if the search for a change had a verdict."""
        result = self.trials.result(changes, incident)
        needs_change = incident is None or not incident.is_avoidable
        if result.doubt or not (result.harms and needs_change):
            return result
        name = None if incident is None else incident.name
        violated = frozenset(run.property for run in result.harms)
        if name is not None and self._is_hopeless(changes, name, violated):
            return result
        variants = self.trials.variants
        safest = self._safest(changes, name)
        if variants.all_fail(safest, violated - variants.holding(safest, violated)):
            return result
        return evolve(result, doubt=Doubt.REPAIR_UNDECIDED)

    def _changes_against(self, incidents: list[str], fixed: Changes = ()) -> Changes:
        """Add to the `fixed` changes those that the routine failures and these incidents need."""

        def situation(name: str | None, changes: Changes) -> Changes:
            return fixed + self.trials.switches_of(name, changes + fixed)

        situations = {name or _NO_INCIDENT: partial(situation, name) for name in (None, *incidents)}

        def show(name: str) -> None:
            self.monitor.so_far = AuditProgress(
                "changes", [*situations].index(name), len(situations)
            )

        goals = {
            name: self.trials.losses if self._is_monitored(name) else self.trials.properties
            for name in situations
        }
        found = find_changes(self.trials.variants, situations, goals, self._may_change, show)
        return merged(found + fixed)

    def _may_change(self, setting: ModuleSetting) -> bool:
        """Move a threshold only if the file says that it is crossed, and so by how much."""
        if any((s.module, s.name) == (setting.module, setting.name) for s in self.dropped):
            return False
        return not setting.is_threshold or any(
            incident.is_switched_on
            and incident.stage == setting.module
            and setting.name in incident.watched
            for incident in self.check.model.pipeline.incidents
        )

    def _proposals(self, basic: Changes, changes: Changes) -> Iterator[ProposedChange]:
        changed = self.trials.variants.described_check(changes) or self.check
        settings = settings_of(changed.model, changes)
        for group, runs in Attribution(self.trials, basic, tuple(settings)).groups():
            grouped = tuple(settings[change] for change in group)
            reasons = (acceptance.reason for acceptance in accepting_comments(self.file, grouped))
            yield ProposedChange(grouped, runs, next(reasons, None))

    def _simpler(self, basic: Changes, changes: Changes) -> tuple[ModuleSetting, ...]:
        """Return the repair for crashes, if a stronger change against an incident replaced it."""
        variants = self.trials.variants
        failures = self.trials.switches(None)
        if set(basic) <= set(changes):
            return ()
        check = variants.described_check(basic)
        holding = variants.holding(changes + failures, self.trials.properties)
        if check is None or not holding or not variants.all_hold(basic + failures, holding):
            return ()
        return tuple(settings_of(check.model, basic).values())

    def _not_tried(self, changes: Changes) -> tuple[Assumption, ...]:
        arguments = changes + self.trials.switches(None)
        check = self.trials.variants.described_check(arguments) or self.check
        tried = {incident.assumption for incident in check.model.pipeline.incidents}
        return tuple(
            assumption for assumption in check.model.assumptions if assumption not in tried
        )


def _happening(check: Check) -> set[str]:
    """Return the names of the incidents that a check has beside the routine failures."""
    incidents = (incident for incident in check.model.pipeline.incidents if incident.is_switched_on)
    return {incident.name for incident in incidents if incident.kind is not IncidentKind.FAILURE}


def _importance(proposal: ProposedChange) -> tuple[float, bool, int]:
    """Sort by the worst symptom, then by whether it needs an incident, then by how many have it."""
    rank = min((run.rank for run in proposal.prevents), default=float("inf"))
    worst = [run for run in proposal.prevents if run.rank == rank]
    return rank, all(run.incident for run in worst), -len(worst)
