"""Runs the stages of an audit in order.

1. The checks are run as they are written. Unless each ends as it expects, that is all.
2. Mutants are searched to see if the checks notice. This and other searches give the findings.
3. The fault budgets are varied, to see how many faults the design tolerates.
4. The `fair` marks are examined, to see which of them the properties need.
5. The incidents of a pipeline are tried; see `incidents/`. A file that has only stages gets
   nothing else.
"""

from __future__ import annotations

import time
from collections import defaultdict
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import closing
from itertools import product
from math import inf

from attrs import evolve

from modelcheck.auditing import guarantees
from modelcheck.auditing.bounds import Bounds, recording
from modelcheck.auditing.caveats import caveats_of
from modelcheck.auditing.findings.collect import file_findings, with_findings
from modelcheck.auditing.findings.hidden_deadlock import hidden_deadlock
from modelcheck.auditing.findings.main_effect import lost_effect
from modelcheck.auditing.findings.pending import Need, PossibleFindings
from modelcheck.auditing.findings.weak_properties import weak_properties
from modelcheck.auditing.mutation.controls import trial_by_control
from modelcheck.auditing.mutation.evidence import Evidence, MutantRecord
from modelcheck.auditing.mutation.larger import larger_instances
from modelcheck.auditing.mutation.mutants import constant_mutants, mutants_of
from modelcheck.auditing.mutation.observers import Observers
from modelcheck.auditing.mutation.result import LargerInstance, MutantResult, MutantVerdict
from modelcheck.auditing.mutation.searcher import MutantSearcher
from modelcheck.auditing.mutation.separation import separated
from modelcheck.auditing.mutation.targets import Targets
from modelcheck.auditing.mutation.trials import MutationTarget
from modelcheck.auditing.mutation.unmutated import Unmutated, ill_typed, unmutated_parts
from modelcheck.auditing.mutation.well_typed import well_typed
from modelcheck.auditing.mutation.workers import Workers
from modelcheck.auditing.pipelines import as_written, with_pipelines
from modelcheck.auditing.queue import Queue
from modelcheck.auditing.result import Audit, Section
from modelcheck.auditing.settings import AuditSettings
from modelcheck.auditing.tolerance.search import BudgetSearch, faults_to_vary
from modelcheck.checking.allowance import COMPILING, Allowance, stored_states
from modelcheck.checking.audit_progress import AuditProgress, Monitor
from modelcheck.checking.decide import decide
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.analysis.fairness_instances import promises
from modelcheck.core.model.model import Liveness, Refinement, is_lemma, sampling_of
from modelcheck.core.results.outcome import Outcome, declared
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.engines.native.options import SearchOptions
from modelcheck.explaining.explanations import explained
from modelcheck.explaining.fairness_needed import fairness_needed
from modelcheck.explaining.runs.outcomes import explain_runs
from modelcheck.language.loading.file import File
from modelcheck.pipelines.incidents.selection import has_only_stages, pipeline_checks
from modelcheck.support.callbacks import never
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.recursion import deep_recursion


@deep_recursion()
def run_audit(
    file: File,
    checks: Sequence[str],
    settings: AuditSettings,
    *,
    progress: Callable[[AuditProgress], None],
    should_stop: Callable[[], bool] = never,
    on_section: Callable[[Audit, Section], None],
) -> Audit:
    """Audit the named checks of a file, or all.

    `frontends/api/audits.py` describes the errors and the cost.

    progress     called often
    should_stop  once it returns true, the audit ends early and is not `clean`
    on_section   called with the audit so far, as soon as each section of it is known
    """
    started = time.monotonic()
    file.require_checks()
    monitor = Monitor(settings.seconds, progress, should_stop)
    pipelines = [] if settings.lines else pipeline_checks(file, checks)
    if pipelines and has_only_stages(file):
        selected = [file[name] for name in dict.fromkeys(checks)] or pipelines
        result = as_written(file, selected, settings, monitor)
        on_section(result, Section.CHECKS)
    else:
        result = _audit_protocol(file, checks, settings, monitor, on_section)
    if pipelines:
        result = with_pipelines(result, pipelines, monitor)
        on_section(result, Section.INCIDENTS)
    return evolve(result, seconds=time.monotonic() - started)


def _audit_protocol(
    file: File,
    checks: Sequence[str],
    settings: AuditSettings,
    monitor: Monitor,
    on_section: Callable[[Audit, Section], None],
) -> Audit:
    # A mutant that random runs miss may still be wrong, so only searched checks can be audited.
    sampled = {check.name for check in file.checks if sampling_of(check.expectations)}
    names = list(dict.fromkeys(checks)) or [name for name in file if name not in sampled]
    if not names or sampled.intersection(names):
        raise _nothing_to_audit("a check with random runs cannot be audited")
    tree = file.syntax
    # The protocol gets its own copy of each `let` that a property uses too, so that no mutant
    # changes a property.
    parts = separated(tree)
    others = (file[name].model for name in names[1:] if not monitor.deadline.is_over())
    mutants = mutants_of(parts, file[names[0]].model, others)
    if lines := settings.lines:
        missing = sorted(set(lines) - {mutant.line for mutant in mutants})
        # After a stop, `others` may have left out the check in which such a line has a mutant.
        if missing and not monitor.stopped:
            raise _nothing_to_audit(f"line {missing[0]} has nothing to mutate")
        mutants = [mutant for mutant in mutants if mutant.line in lines]
    else:
        # These write a wrong constant. They are searched only for a property that no other mutant
        # violates.
        mutants += constant_mutants(parts, file[names[0]].model)
    variants = Variants(deadline=monitor.deadline)
    searcher = MutantSearcher(file, parts, mutants, 10 * settings.states, variants)
    with closing(Workers(searcher, monitor, settings.processes)) as workers:
        result = _Stages(settings, workers, monitor, is_named=bool(checks)).run(names, on_section)
    return evolve(result, left_out=caveats_of(result))


def _nothing_to_audit(headline: str) -> SpecError:
    help = (
        "an audit needs a check with `expect holds`, and mutates the guards and updates of actions"
    )
    return SpecError([Diagnostic("nothing-to-audit", headline, help=(help,))])


class _Stages:
    """The stages of one audit; `is_named` if the caller has chosen the checks."""

    def __init__(
        self, settings: AuditSettings, workers: Workers, monitor: Monitor, *, is_named: bool
    ) -> None:
        self.settings = settings
        self.workers = workers
        self.searcher = workers.searcher
        self.file = workers.searcher.file
        self.variants = workers.searcher.variants
        self.monitor = monitor
        self.is_named = is_named
        # By check, the sizes of its inferred ranges and capacities. The search in `_check` fills
        # them in.
        self.bounds = defaultdict[str, Bounds](dict)

    def run(self, names: Sequence[str], on_section: Callable[[Audit, Section], None]) -> Audit:
        """Run the named checks, and audit them if they pass."""
        outcomes = tuple(self._check(name, n, len(names)) for n, name in enumerate(names))
        audit = Audit(self.file, self.settings, outcomes)
        if not all(outcome.as_expected for outcome in outcomes):
            on_section(audit, Section.CHECKS)
            return evolve(audit, stopped=self.monitor.stopped)
        targets = [t for t in map(self._target, outcomes) if t.claims or t.scenarios]
        if not any(target.claims for target in targets):
            raise _nothing_to_audit("no selected check requires a property to hold")
        on_section(audit, Section.CHECKS)
        audit = evolve(
            audit,
            audited=tuple(target.check for target in targets),
            properties=tuple(_properties(outcomes, targets)),
        )
        audit = self._with_findings(audit, targets)
        on_section(audit, Section.FINDINGS)
        if not self.settings.lines:
            searched = [target for target in targets if target.claims]
            # Both stages take many searches, so by default they examine only one check.
            main = searched if self.is_named else [_main_target(searched, outcomes)]
            checks = [target.check for target in main]
            audit = self._with_tolerances(audit, checks)
            on_section(audit, Section.FAULTS)
            audit = self._with_fairness(audit, checks)
            on_section(audit, Section.FAIRNESS)
        return evolve(audit, stopped=self.monitor.stopped)

    def _check(self, name: str, done: int, total: int) -> Outcome:
        self.monitor.so_far = AuditProgress("checks", done, total)
        options = SearchOptions(threads=self.settings.processes, unexpected_only=True)
        check = recording(self.file[name], self.bounds[name])
        # Mutants are compared with the real states, so the covering search must not stand in.
        real = CheckOptions(search=options, needs_real_states=True)
        deadline = self.monitor.deadline
        outcome = explained(decide(check, real, deadline=deadline), deadline)
        return explain_runs(outcome, Wanted.UNEXPECTED)

    def _target(self, outcome: Outcome) -> MutationTarget:
        """Make a target of a check that has passed.

        Its mutants overflow a little above the inferred bounds that the check has needed. A
        thorough audit passes no bounds, so that they grow as far as each mutant needs.
        """
        return MutationTarget.of(
            outcome, {} if self.settings.thorough else self.bounds[outcome.check.name]
        )

    def _with_tolerances(self, audit: Audit, checks: Collection[str]) -> Audit:
        """Add, for each of these checks that has faults, the budgets that it tolerates."""
        tolerances = []
        for outcome in (o for o in audit.outcomes if o.check.name in checks and faults_to_vary(o)):
            name = outcome.check.name
            self.monitor.so_far = AuditProgress(f"faults of {name}", 0, None)
            allowance = _allowance_for_assumptions(outcome, self.settings)
            search = BudgetSearch(
                self.file,
                evolve(self.variants, allowance=allowance),
                outcome,
                self.bounds[name],
                max_faults=self.settings.max_faults,
                states=self.settings.states_per_instance,
            )
            tolerances.append(search.tolerance())
        return evolve(audit, tolerances=tuple(tolerances))

    def _with_fairness(self, audit: Audit, checks: Collection[str]) -> Audit:
        """Add the fairness that these checks need, unless that is beyond the allowance."""
        variants = self.variants.with_options(stop_at_failure=False)
        needed = {}
        unexamined = []
        for outcome in audit.outcomes:
            name = outcome.check.name
            if name in checks and _can_afford_fairness(outcome, self.settings):
                self.monitor.so_far = AuditProgress(f"fairness of {name}", 0, None)
                needed[name] = fairness_needed(outcome, variants.search_and_mark)
            elif name in checks:
                unexamined.append(name)
        return evolve(audit, fairness=needed, unexamined_fairness=tuple(unexamined))

    def _with_findings(self, audit: Audit, audited: Sequence[MutationTarget]) -> Audit:
        """Add the verdicts on the mutants, the larger instances, and the findings.

        First come the findings that need no mutant: `warnings`, and `unfinished` for those whose
        search did not end. Then the queue searches mutants for as long as `findings` lists a search
        that could make or refute a finding. Last, `with_findings` turns all of that into
        diagnostics, and matches these with the comments in the file that accept them.
        """
        settings = self.settings
        targets = Targets.of(audited, audit.outcomes, all_main=settings.thorough or self.is_named)
        warnings, unfinished = self._without_mutants(audit, audited) if audit.is_whole else ([], [])
        tautologies = {str(warning.subject) for warning in warnings if warning.id == "tautology"}
        # Groups of properties that are reported as `never-broken` unless a mutant violates one of
        # the group. A tautology has its own finding, and what a check violates can evidently fail.
        must_fail = guarantees.must_fail(
            audit.outcomes,
            () if settings.lines else audit.properties,
            tautologies | guarantees.violated(audit.outcomes),
            strict=settings.strict,
        )
        evidence = self._initial_evidence(audit, targets)
        findings = PossibleFindings(audit, targets, must_fail, evidence)
        has_searched_checks = Queue(findings, targets, settings, self.workers).run()
        # In these checks a mutant is not compared with the protocol state by state, so one that
        # changes no run may be listed as a survivor.
        too_large = targets.too_large_to_compare(needs_a_verdict=settings.tries_every_mutant)
        audit = evolve(
            audit,
            too_large=tuple(too_large),
            large=tuple(target.check for target in targets.large),
            mutants=tuple(self._results(findings)),
            unmutated=self._unmutated(audit, evidence.records),
            larger=evidence.larger_instances(findings.for_larger_instances()),
            stopped=self.monitor.stopped,
        )
        # The properties of `must_fail` that no mutant has violated. Only a violation in a check
        # counts, so a stop in the larger instances changes nothing.
        unbroken = findings.unbroken() if has_searched_checks else []
        counts = {name: evidence.count_undecided(name) for name in unbroken}
        self.monitor.so_far = AuditProgress("the main effect", 0, None)
        is_examined = audit.is_whole and not audit.stopped
        lost = lost_effect(self.searcher, audit, audited) if is_examined else None
        return with_findings(audit, warnings, unfinished, counts, lost)

    def _initial_evidence(self, audit: Audit, targets: Targets) -> Evidence:
        """Create a record for each well-typed mutant, and list the larger instances.

        `can_share` says that a mutant can be compiled together with others. Raises SpecError if
        lines were selected and have no such mutant.
        """
        mutants = well_typed(self.workers, tests_fairness=self.settings.tries_every_mutant)
        records = {
            index: MutantRecord(self.searcher.mutants[index], can_share)
            for index, can_share in mutants.items()
        }
        if self.settings.lines and not records and not self.monitor.stopped:
            raise _nothing_to_audit("the selected lines have no well-typed mutant")
        # A control that removes a named rule has already searched the mutant without that rule.
        for record, target in product(records.values(), targets.checks):
            rule = record.mutant.rule
            if rule and (trial := trial_by_control(rule, target, audit.outcomes)):
                record.trials[target.check] = trial
        larger = larger_instances(self.searcher, targets.checks, self.settings.larger)
        # More faults are less likely to show something than larger sizes.
        in_order = sorted(larger, key=lambda target: bool(target.sizes.budgets))
        instances = {t: LargerInstance(t.check, t.sizes, finished=False) for t in in_order}
        return Evidence(records, instances)

    def _results(self, findings: PossibleFindings) -> Iterator[MutantResult]:
        """Yield the result of each mutant, except those that a stopped audit has not decided."""
        # The mutants that lack a search on which a finding depends. They count as unfinished,
        # unless a check has already shown a violation or an error other than an overflow.
        pending = {search.mutant for search, need in findings.pending() if need is Need.VERDICT}
        # Mutants of constants are only a last resort, and are listed only if they violate
        # something.
        indexes = (*findings.audited_mutants(), *findings.killed_constants())
        for index in sorted(indexes, key=lambda index: self.searcher.mutants[index].span.start):
            result = findings.evidence.records[index].result(is_pending=index in pending)
            # The checks do notice a mutant that loses an expected failure, and its violation in a
            # `larger` instance does not make them too small. Only a thorough audit demands that a
            # check shows the bug itself.
            if result.lost and not self.settings.thorough:
                result = evolve(result, larger=None)
            if not (self.monitor.stopped and result.verdict is MutantVerdict.UNFINISHED):
                yield result

    def _without_mutants(
        self, audit: Audit, targets: Sequence[MutationTarget]
    ) -> tuple[list[Diagnostic], list[Diagnostic]]:
        """The findings that need no mutant of the protocol, and those that are left undecided."""
        found = file_findings(self.file, audit.outcomes, self.variants)
        self.monitor.so_far = AuditProgress("stronger properties", 0, None)
        # A property that already has a finding, such as a tautology, is not also called weak.
        reported = {finding.subject for finding in found}
        weak, unfinished = weak_properties(self.file, self.variants, targets)
        found += (finding for finding in weak if finding.subject not in reported)
        unfinished = [finding for finding in unfinished if finding.subject not in reported]
        deadlock, undecided_deadlock = hidden_deadlock(self.variants, audit)
        return [*found, *deadlock], [*unfinished, *undecided_deadlock]

    def _unmutated(self, audit: Audit, well_typed: Collection[int]) -> tuple[Unmutated, ...]:
        """The code of the selected lines that decides something and has no well-typed mutant."""
        parts = self.searcher.separated
        model = audit.outcomes[0].check.model
        # The searcher has only the mutants of the selected lines.
        mutants = mutants_of(parts, model)
        found = unmutated_parts(parts, self.file.resolved.module, mutants, Observers(parts, model))
        if not self.monitor.stopped:  # or else the others may just not have been reached
            found += ill_typed(
                mutant for i, mutant in enumerate(self.searcher.mutants) if i not in well_typed
            )
        lines = self.settings.lines
        selected = (
            unmutated
            for unmutated in dict.fromkeys(found)
            if not lines or unmutated.span.line in lines
        )
        return tuple(sorted(selected, key=lambda unmutated: unmutated.span.start))


def _main_target(targets: Sequence[MutationTarget], outcomes: Sequence[Outcome]) -> MutationTarget:
    """The first target with the most claims; if possible, of those that remove no named rule."""
    weakened = {
        outcome.check.name for outcome in outcomes if outcome.check.model.settings.removed_rules
    }
    return max(targets, key=lambda target: (target.check not in weakened, len(target.claims)))


def _properties(outcomes: Sequence[Outcome], targets: Sequence[MutationTarget]) -> list[str]:
    """The properties that some target claims, in file order and without lemmas."""
    claimed = frozenset[str]().union(*(target.claims for target in targets))
    properties = declared(outcomes).values()
    return [prop.name for prop in properties if prop.name in claimed and not is_lemma(prop)]


def _allowance_for_assumptions(outcome: Outcome, settings: AuditSettings) -> Allowance:
    """The allowance for the fault budgets of a check, and again for its fairness.

    Neither can lead to a finding, so they take nothing from the allowances of the queue.
    """
    return Allowance(inf if settings.thorough else settings.states + 2 * stored_states(outcome))


def _can_afford_fairness(outcome: Outcome, settings: AuditSettings) -> bool:
    """Return true if the allowance covers a search of a check for each of its `fair` marks."""
    model = outcome.check.model
    stored = stored_states(outcome)
    if not any(isinstance(prop, Liveness | Refinement) for prop in model.properties):
        return True
    work = len(list(promises(model))) * (stored + COMPILING)
    return work <= _allowance_for_assumptions(outcome, settings).left
