"""Turns the results of an audit into findings, and matches them with the file's acceptances."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import groupby

from attrs import evolve

from modelcheck.auditing.findings.declarations import (
    declaration_of,
    finding,
    included_at,
    single_members,
)
from modelcheck.auditing.findings.main_effect import LostEffect
from modelcheck.auditing.findings.missing_properties import missing_properties, pending_mutants
from modelcheck.auditing.guarantees import violated
from modelcheck.auditing.mutation.controls import has_control
from modelcheck.auditing.mutation.mutants import Mutant
from modelcheck.auditing.mutation.result import (
    CheckViolation,
    LargerInstance,
    MutantResult,
    MutantVerdict,
)
from modelcheck.auditing.phrases import command_for, sizes_text, violation_text
from modelcheck.auditing.result import Audit, Finding
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import VIOLATED, Outcome
from modelcheck.explaining.lint.triviality import idle_rule, triviality_warnings
from modelcheck.explaining.lint.vacuity import file_warnings
from modelcheck.explaining.never_stops import never_stops
from modelcheck.language.loading.file import File
from modelcheck.language.parse import tree
from modelcheck.pipelines.incidents.findings import PREVENTABLE
from modelcheck.support.acceptances import Acceptance, acceptance_for, acceptance_of, acceptances
from modelcheck.support.diagnostics import Diagnostic, Label, Severity, listing
from modelcheck.support.source import Span, one_line
from modelcheck.support.stopping import OutOfTime
from modelcheck.support.text import plural

_BY_SERIOUSNESS = (
    # The checks do not say what they seem to say.
    "missing-property",
    "tautology",
    "vacuous",
    "never-broken",
    # A safeguard or a fault is not tested.
    "unneeded-rule",
    "idle-rule",
    "check-too-small",
    "without-faults",
    "never-lost",
    "never-made",
    "never-stops",
    "always-disabled",
    # Something says less than it could.
    "weak-property",
    "condition-not-needed",
    "redundant-control",
    "constraint-cuts-nothing",
    "survivor",
)
_DEPEND_ON_EFFORT = ("survivor", "never-broken", "check-too-small")
"""A comment with one of these ids may be about something that only a strict audit reports."""


def file_findings(file: File, outcomes: Sequence[Outcome], variants: Variants) -> list[Diagnostic]:
    """Return the findings about the file that need no mutants, accepted or not.

    These are the errors of `check --vacuity error`, and the warnings about the file's text that
    point to a missing line. `outcomes` are those of all checks of the file.
    """
    found = [d for d in file_warnings(outcomes, error=True) if d.severity is Severity.ERROR]
    found += triviality_warnings(outcomes, file.rule_guards, found)
    with suppress(OutOfTime):  # the audit has been stopped, and does not pass
        found += never_stops(file, outcomes, variants)
    found += (warning for warning in file.resolved.warnings if warning.id in _BY_SERIOUSNESS)
    return [_in_own_file(diagnostic, file.syntax) for diagnostic in found]


def _in_own_file(found: Diagnostic, file: tree.File) -> Diagnostic:
    """Move a finding about an imported line to the `use`, where a comment can accept it."""
    if found.primary and found.primary.span.source is file.span.source:
        return found
    at = included_at(file, str(found.subject)) or file.span
    labels = (found.primary, *found.labels) if found.primary else found.labels
    return evolve(found, primary=Label(one_line(at)), labels=labels)


def with_findings(
    audit: Audit,
    warnings: Sequence[Diagnostic],
    unfinished: Sequence[Diagnostic],
    unbroken: Mapping[str, int],
    lost: LostEffect | None,
) -> Audit:
    """Add the findings and the remarks to an audit.

    warnings    the findings that need no mutant of the protocol
    unfinished  further such findings, which are neither shown nor ruled out
    unbroken    the properties that no mutant violates, each with its number of unfinished searches
    lost        the main effect of the design, if no check notices that it is deleted
    """
    idle = {warning.subject for warning in warnings if warning.id == "idle-rule"}
    serious = [
        *warnings,
        *_too_small_for_mutants(audit),
        *_unneeded_rules(audit, idle),
        *(_never_broken(audit, name, count) for name, count in unbroken.items()),
        *(missing_properties(audit, lost) if audit.is_whole else ()),
    ]
    remarks = sorted([*_survivors(audit), *_single_members(audit)], key=lambda remark: remark.order)
    if audit.settings.strict:
        serious = [*serious, *remarks]
        remarks = []
    # Nothing is more serious than a violation of a property by the protocol itself.
    diagnostics = [*_failing_instances(audit), *sorted(serious, key=_seriousness)]
    findings = (
        Finding(evolve(diagnostic, severity=Severity.ERROR), accepted.reason if accepted else None)
        for diagnostic, accepted in zip(diagnostics, map(acceptance_for, diagnostics), strict=True)
    )
    # The unfinished mutants that might be findings, each with the comment that would accept it, or
    # None. Such a comment counts as used.
    pending = pending_mutants(audit) if audit.is_whole else set()
    undecided = {
        result.mutant: acceptance_of(result.mutant.finding, result.mutant.span)
        for result in audit.mutants
        if result.mutant in pending or _may_become_a_finding(audit, result)
    }
    accepted_or_not = (*diagnostics, *unfinished, *audit.file.resolved.warnings)
    used = {*map(acceptance_for, accepted_or_not), *undecided.values()}
    return evolve(
        audit,
        findings=tuple(findings),
        remarks=tuple(
            evolve(remark, severity=Severity.WARNING)
            for remark in remarks
            if not acceptance_for(remark)
        ),
        warnings=tuple(_unused_comments(audit, used)),
        undecided=tuple(mutant for mutant, accepted in undecided.items() if accepted is None),
        undecided_findings=tuple(
            diagnostic for diagnostic in unfinished if not acceptance_for(diagnostic)
        ),
    )


def _seriousness(found: Diagnostic) -> tuple[int, object]:
    is_ranked = found.id in _BY_SERIOUSNESS
    return _BY_SERIOUSNESS.index(found.id if is_ranked else "weak-property"), found.order


def _unused_comments(audit: Audit, used: Collection[Acceptance | None]) -> Iterator[Diagnostic]:
    """Yield a warning for each acceptance that has no reason, or is known to accept nothing."""
    is_complete = audit.is_whole and not audit.stopped
    for comment in (
        comment for comment in acceptances(audit.file.resolved.source) if comment not in used
    ):
        is_known = is_complete and (audit.settings.strict or comment.id not in _DEPEND_ON_EFFORT)
        if comment.id != PREVENTABLE and (is_known or not comment.reason):
            yield unused_comment(comment)


def _by_line(audit: Audit) -> Iterator[list[MutantResult]]:
    return (list(on_line) for _, on_line in groupby(audit.mutants, lambda r: r.mutant.line))


def _too_small_for_mutants(audit: Audit) -> Iterator[Diagnostic]:
    for results in _by_line(audit):
        larger = [result for result in results if result.larger]
        yield from map(_too_small, _by_acceptance("check-too-small", larger))


def _survivors(audit: Audit) -> Iterator[Diagnostic]:
    for results in _by_line(audit):
        # The excluded ones are reported as `check-too-small` or `unneeded-rule` instead.
        missed = [r for r in results if r.is_missed and not (r.larger or r.mutant.rule)]
        # A stopped audit may not have reached the other mutants of the line.
        is_alone = not audit.stopped and all(r.is_unnoticed and not r.larger for r in results)
        yield from (_survivor(r, is_alone=is_alone) for r in _by_acceptance("survivor", missed))


def _single_members(audit: Audit) -> Iterator[Diagnostic]:
    if audit.is_whole:
        models = [outcome.check.model for outcome in audit.outcomes]
        yield from single_members(audit.file.syntax, models)


def _unneeded_rules(audit: Audit, idle: Collection[object]) -> Iterator[Diagnostic]:
    """Yield a finding for each named rule on which no property depends, unless it is in `idle`."""
    for result in audit.mutants:
        rule = result.mutant.rule
        at = result.mutant.span
        if rule is None or result.larger or rule in idle:
            continue
        if result.is_missed:
            why = "a value only overflows" if result.only_overflows else "every check still passes"
            yield _needed_only_in_a_control(audit, result.mutant) or _unneeded(rule, at, why)
        elif result.verdict is MutantVerdict.EQUIVALENT and _has_no_control(audit, rule):
            why = "the protocol has the same runs without it, in every check that holds"
            yield idle_rule(rule, at, why)
        # Only searches that have decided every property show that nothing but lemmas fails.
        elif result.is_complete and _breaks_only_lemmas(audit, result):
            lemmas = {violation.name for violation in result.violations}
            yield _unneeded(rule, at, f"only lemmas fail: {listing(sorted(lemmas))}")


def _unneeded(rule: str, at: Span, why: str) -> Diagnostic:
    headline = f"no property depends on the named rule `{rule}`"
    help = "add the property that the rule protects, or the fault that it is for"
    return finding("unneeded-rule", headline, at, [f"without it, {why}"], help)


def _by_acceptance(id: str, results: Iterable[MutantResult]) -> Iterable[list[MutantResult]]:
    """Group the mutants of a line by comment: one that quotes code accepts only some of them."""
    groups = defaultdict[Acceptance | None, list[MutantResult]](list)
    for result in results:
        groups[acceptance_of(id, result.mutant.span)].append(result)
    return groups.values()


def _has_no_control(audit: Audit, rule: str) -> bool:
    """Return true if all checks of the file are audited, and none of them removes the rule."""
    return audit.is_whole and not has_control(rule, audit.outcomes)


def _breaks_only_lemmas(audit: Audit, result: MutantResult) -> bool:
    """Return true for a named rule that no check removes, and that only lemmas seem to need."""
    rule = result.mutant.rule
    names = {violation.name for violation in result.violations}
    return bool(rule and names and names <= audit.lemmas and _has_no_control(audit, rule))


def _may_become_a_finding(audit: Audit, result: MutantResult) -> bool:
    """Return true if the search of a mutant is unfinished, and its end might be a finding."""
    if result.is_open:
        # An unfinished mutant is not tried in the larger instances, which a thorough audit needs.
        may_need_more = audit.settings.thorough and bool(audit.larger)
        return audit.settings.strict or may_need_more or result.mutant.rule is not None
    # The rule would be unneeded if the properties that are still undecided turned out to hold.
    return _breaks_only_lemmas(audit, result) and not (result.is_complete or result.errors)


def _needed_only_in_a_control(audit: Audit, mutant: Mutant) -> Diagnostic | None:
    """For a named rule that has survived, the finding that it matters at the sizes of a control.

    These sizes may be far beyond those of the larger instances, and cost no search.
    """
    rule = mutant.rule
    if rule is None:
        return None
    removed = {o.check.name: set(o.check.model.settings.removed_rules) for o in audit.outcomes}
    # A control that also removes other rules than an audited check may fail because of those.
    controls = [removed[check] | {rule} for check in audit.audited if rule not in removed[check]]
    for outcome in audit.outcomes:
        name = outcome.check.name
        if removed[name] not in controls:
            continue
        for result in outcome.results:
            if result.verdict in VIOLATED and result.name in audit.properties:
                violation = violation_text(CheckViolation.of(result, name))
                return Diagnostic(
                    "check-too-small",
                    f"no check that must hold would notice the loss of the rule `{rule}`",
                    Label(one_line(mutant.span)),
                    notes=(f"without it, {violation} in `{name}`",),
                    help=(f"add a check like `{name}` that has `with {rule}` and `expect holds`",),
                )
    return None


def _survivor(results: Sequence[MutantResult], *, is_alone: bool) -> Diagnostic:
    """One finding for the survivors of a line; `is_alone` if no mutant of the line is noticed."""
    notes = [
        f"no property fails {result.mutant.description}"
        + ("; a value only overflows" if result.only_overflows else "")
        for result in results
    ]
    help = ["add a property, or accept it with `# audit(survivor): REASON`"]
    if any(result.only_overflows for result in results):
        help.append("if the test only bounds the search, write it with `limit`")
    return Diagnostic(
        "survivor",
        "no property depends on this line"
        if is_alone
        else "no property notices a change to this line",
        Label(one_line(results[0].mutant.span)),
        notes=tuple(notes),
        help=tuple(help),
    )


def _too_small(results: Sequence[MutantResult]) -> Diagnostic:
    notes = [
        f"{result.mutant.description}, {violation_text(result.larger.violation)}, but only if "
        f"`{result.larger.violation.check}` has {sizes_text(result.larger.sizes)}"
        for result in results
        if result.larger
    ]
    first = results[0].larger
    assert first is not None
    return Diagnostic(
        "check-too-small",
        "the checks are too small to notice a bug in this line",
        Label(one_line(results[0].mutant.span)),
        notes=tuple(notes),
        help=(f"add a check like `{first.violation.check}` with {sizes_text(first.sizes)}",),
    )


def _failing_instances(audit: Audit) -> Iterator[Diagnostic]:
    """Yield a finding for each check whose protocol itself fails in a larger instance."""
    reported = set()
    # A deadlock or a runtime error at another size often shows only that two sizes must agree.
    in_order = sorted(
        audit.larger, key=lambda i: audit.file.properties.isdisjoint(v.name for v in i.violations)
    )
    for larger in in_order:
        # That a design fails with more faults is its fault tolerance, not a weakness of the check.
        if larger.check in reported or larger.sizes.budgets:
            continue
        if not larger.violations:
            continue
        settings = audit.file.instance(larger.check, larger.sizes).model.settings
        if unknown := list(_not_in_a_check(larger, settings, audit)):
            unknown.sort(key=lambda violation: violation.name not in audit.file.properties)
            reported.add(larger.check)
            span = next(check.span for check in audit.file.checks if check.name == larger.check)
            yield Diagnostic(
                "check-too-small",
                f"`{larger.check}` holds only because it is too small",
                Label(span),
                notes=(f"with {sizes_text(larger.sizes)}, {violation_text(unknown[0])}",),
                help=(f"run `{command_for(audit, larger, unknown[0].name)}`",),
            )


def _not_in_a_check(
    larger: LargerInstance, settings: Settings, audit: Audit
) -> Iterator[CheckViolation]:
    """The violations of an instance that the file does not already show at the raised sizes.

    A check shows one if it differs from the instance at most in other sizes and in its faults.
    """
    # The sizes that can grow, other than those that this instance has raised.
    free = audit.file[larger.check].growth().sizes.values.keys() - larger.sizes.values.keys()

    def fixed(all_settings: Settings) -> Settings:
        return all_settings.excluding(free).excluding_faults().excluding_properties()

    similar_checks = [
        outcome
        for outcome in audit.outcomes
        if fixed(outcome.check.model.settings) == fixed(settings)
    ]
    known_violations = violated(similar_checks)
    return (violation for violation in larger.violations if violation.name not in known_violations)


def _never_broken(audit: Audit, name: str, unfinished: int) -> Diagnostic:
    notes = [f"the audit tried {plural(len(audit.mutants), 'mutant')} of the protocol"]
    if unfinished:
        notes.append(f"for {unfinished:,} of them, a search ended without a verdict on it")
    return Diagnostic(
        "never-broken",
        f"no mutant was found that violates `{name}`",
        Label(one_line(declaration_of(audit, name))),
        notes=tuple(notes),
        help=("strengthen the property, or accept it with `# audit(never-broken): REASON`",),
        subject=name,
    )


def unused_comment(comment: Acceptance) -> Diagnostic:
    """Return the warning about a comment that accepts nothing."""
    has_reason = bool(comment.reason)
    where = "here" if comment.quoted is None else f"for `{comment.quoted}`"
    return Diagnostic(
        "unused-acceptance",
        f"there is no finding `{comment.id}` to accept {where}"
        if has_reason
        else "this comment gives no reason, so it accepts nothing",
        Label(comment.span),
        help=(
            "remove the comment, or correct its id"
            if has_reason
            else "write the reason after a colon",
        ),
        severity=Severity.WARNING,
    )
