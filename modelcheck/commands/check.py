"""The `check` command, which runs checks and prints each result as it arrives.

An error in one file or check is reported, and the others still run.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from attrs import Factory, evolve

from modelcheck import api, shipped
from modelcheck.checking.faults.causes import CauseSearch
from modelcheck.checking.grow import grow
from modelcheck.checking.smaller_instances import at_any_size, is_too_large, largest_that_fits
from modelcheck.commands.console import Console
from modelcheck.commands.interruption import interruption
from modelcheck.commands.loader import instance
from modelcheck.commands.settings import Options
from modelcheck.commands.terminal import (
    BUG,
    NOT_AS_EXPECTED,
    line_width,
    progress,
    stages,
)
from modelcheck.diagnose.blocked import with_continuations
from modelcheck.diagnostics import Diagnostic, Severity
from modelcheck.lazy_attrs import define, frozen
from modelcheck.lint import vacuity
from modelcheck.lint.accepted import acceptance_of
from modelcheck.lint.hollow import hollow_warnings
from modelcheck.lint.lint import no_fairness
from modelcheck.model.effort import Effort, effort_so_far
from modelcheck.model.limits import Limits
from modelcheck.model.model import ERROR_KINDS, Check, ExpectHolds, ExpectScenario
from modelcheck.model.settings import Settings
from modelcheck.report.caveats import declared_lines, file_notes
from modelcheck.report.checks import summary
from modelcheck.report.checks.causes import cause_paragraphs
from modelcheck.report.checks.larger_instances import larger_instances_lines
from modelcheck.report.checks.report import check_report
from modelcheck.report.checks.unfinished import smaller_instances_lines
from modelcheck.report.reports import Report, ReportOptions, as_error
from modelcheck.report.status import UNALIGNED, Columns, result_line
from modelcheck.results import expectations
from modelcheck.results.expectations import narrowed_to
from modelcheck.results.outcome import Outcome, Proposal
from modelcheck.results.progress import ANY_VIOLATION
from modelcheck.results.result import Status
from modelcheck.text import command_line, plural, visible

_BYTES_TO_COMPILE = 64 << 20


@frozen
class CheckedFile:
    """All that is printed about a file whose checks a worker process has run.

    assumed   the notes that name the declared assumptions of all its checks
    vacuity   the warnings and errors about all its checks together
    may_grow  true if `--grow` would have larger instances to try
    """

    reports: tuple[Report, ...]
    assumed: tuple[str, ...]
    vacuity: tuple[Diagnostic, ...]
    may_grow: bool


@define
class Checking:
    """The `check` command: runs the checks of files and prints their results.

    outcomes  of the checks that this process has run, by the path of each file that was begun
    """

    options: Options
    out: Console
    outcomes: dict[str, list[Outcome]] = Factory(dict)

    def check_file(self, file: api.File, names: Sequence[str] = ()) -> None:
        """Run the file's checks, or those of the given names, and show a line for each."""
        self._begin_file(file)
        if not file.checks:
            self.out.report(file.warnings)
            self.report_if_no_checks(file)
            return
        chosen, columns = chosen_checks(file, names)
        try:
            for name in chosen:
                interruption.leave()
                self._check_one(file, name, columns)
        except KeyboardInterrupt:
            self._finish_file(file)
            raise
        self._finish_file(file)

    def show_file(self, file: api.File, checked: CheckedFile) -> None:
        """Print what `check_file` would print, for a file that a worker has checked."""
        self._begin_file(file)
        for report in checked.reports:
            self.out.add(report)
        self.out.say_notes(checked.assumed)
        self.out.report(file.warnings)
        self._show_vacuity(file, checked.vacuity)
        self._suggest_growing(checked.may_grow)

    def _begin_file(self, file: api.File) -> None:
        self.outcomes.setdefault(file.path, [])
        self.out.files.setdefault(file.path, {"checks": []})
        self.out.heading(shipped.called(file.path))

    def report_if_no_checks(self, file: api.File) -> None:
        """Report an error if the file has no checks."""
        with self.out.guarded(f"checks of {file.path}"):
            file.require_checks()

    def _check_one(self, file: api.File, name: str, columns: Columns) -> None:
        """Run a check and show its line."""
        outcomes, counted = self.outcomes[file.path], len(self.out.codes)
        outcome = self.run(file, name, is_text_only=not self.out.report_options.needs_all_traces)
        if outcome is None:
            return
        outcomes.append(outcome)
        report: Report | None = None
        causes: CauseSearch | None = None
        with self.out.report_options.guard(f"causes of {name} of {file.path}"):
            if not interruption.item_is_over():
                causes = api.cause_search(file, outcome, self.options.search, self.options.settings)
            if causes is not None:
                outcomes[-1] = outcome = causes.without_faults(_is_over)
        with self.out.guarded(f"report of {name} of {file.path}"):
            report = report_of(self.options, self.out.report_options, file, outcome, columns)
            self.out.add(report)
        # The line is printed first, because what follows may take much longer than the search.
        try:
            if causes is None:
                outcomes[-1] = self._with_other_sizes(file, outcome)
            else:
                with self.out.guarded(f"causes of {name} of {file.path}"):
                    outcomes[-1] = self._with_other_causes(outcome, causes)
        finally:
            has_bug = BUG in self.out.codes[counted:]
            if report is not None and (has_bug or outcomes[-1] is not outcome):
                with self.out.guarded(f"report of {name} of {file.path}"):
                    self._revise(file, report, outcomes[-1], has_bug=has_bug)

    def _with_other_causes(self, shown: Outcome, causes: CauseSearch) -> Outcome:
        """Search for the causes that `shown` lacks, print them, and return the outcome with all."""
        with stages(shown.check.name) as bar:
            outcome = causes.with_all(lambda: bar.show("looking for other causes") or _is_over())
        known = {each.name for each in shown.causes or ()}
        new = [each for each in outcome.causes or () if each.name not in known]
        for paragraph in cause_paragraphs(outcome, new, self.out.report_options.width):
            self.out.say_apart(paragraph)
        return outcome

    def _with_other_sizes(self, file: api.File, outcome: Outcome) -> Outcome:
        """Search larger or smaller instances, if any are called for, and add them to `outcome`."""
        name = outcome.check.name
        if self.options.grow is not None and outcome.verdict != "holds" and outcome:
            self.out.remark("`--grow` skipped the checks that do not expect `holds`")
        if self.options.grow is not None and outcome.verdict == "holds":
            with self.out.guarded(f"larger instances of {name} of {file.path}"):
                return self._grow(file, outcome, self.options.grow)
        elif is_too_large(outcome) and self._may_shrink():
            with self.out.guarded(f"smaller instances of {name} of {file.path}"):
                return self._shrink(file, outcome)
        return outcome

    def _revise(self, file: api.File, earlier: Report, outcome: Outcome, *, has_bug: bool) -> None:
        """Put the results for other sizes or faults into the JSON document and the CI files."""
        from modelcheck.commands.ci_files import BUG_SUMMARY

        if not (self.out.as_json or self.out.wants_ci):
            return
        parts = self.out.report_options
        report = report_of(self.options, parts, file, outcome)
        if (grown := outcome.larger_instances) is not None:
            phrases = [report.summary, *map(str.strip, larger_instances_lines(grown))]
            if grown.failed is not None:
                # CI has one test for each check, and a larger instance that fails makes it fail.
                sizes, failed = grown.failed
                options = self.options.with_settings(grown.settings(sizes))
                larger = report_of(options, evolve(parts, data=False), file, failed)
                report = evolve(larger, data=report.data, seconds=report.seconds)
            report = evolve(report, summary="; ".join(phrases))
        if has_bug:
            report = as_error(report, f"{BUG_SUMMARY}; {report.summary}")
        self.out.revise(earlier, report)

    def _may_shrink(self) -> bool:
        """Return true if no other check has tried smaller instances, and memory suffices."""
        from modelcheck.native.memory import available_memory

        done = any(each.smaller_instances for ran in self.outcomes.values() for each in ran)
        return not done and available_memory() >= _BYTES_TO_COMPILE

    def _shrink(self, file: api.File, first: Outcome) -> Outcome:
        """Search smaller instances, and show the largest that finishes."""
        name = first.check.name

        def attempt(sizes: Settings, limits: Limits) -> Proposal:
            options = self.options.with_settings(sizes)
            options = options.with_search(limits=limits, checkpoint=None, cluster=None, disk=False)
            outcome = _search_resized(options, file, name, at_any_size)
            command = ["modelcheck", "check", shipped.called(file.path), name, *options.words]
            return Proposal(sizes, command_line(command), outcome)

        smaller = largest_that_fits(first, self.options.limits, attempt)
        self.out.say("\n".join(smaller_instances_lines(first, smaller)))
        return evolve(first, smaller_instances=smaller)

    def _grow(self, file: api.File, first: Outcome, seconds: float) -> Outcome:
        """Search larger instances, and print their results."""
        name, options = first.check.name, self.options

        def larger(sizes: Settings, seconds: float) -> Outcome:
            nonlocal options
            limits = evolve(self.options.limits, seconds=seconds)
            options = self.options.with_settings(sizes).with_search(limits=limits)
            return _search_resized(options, file, name, _expecting_to_hold)

        grown = grow(first, seconds, larger)
        self.out.say("\n".join(larger_instances_lines(grown)))
        if grown.failed is not None:
            parts = evolve(self.out.report_options, problems=False, data=False, pages=False)
            report = report_of(options, parts, file, grown.failed[1])
            self.out.tally(report.status, selected=False)
            self.out.show(report)
        return evolve(first, larger_instances=grown)

    def _finish_file(self, file: api.File) -> None:
        """Print the assumptions, warnings and statistics that concern a file as a whole."""
        outcomes = self.outcomes[file.path]
        self.out.say_notes(file_notes(outcomes))
        self.out.report(file.warnings)
        with self.out.guarded(f"warnings of {file.path}"):
            self._show_vacuity(file, vacuity_of(self.options, file, outcomes))
        self._suggest_growing(any(map(may_grow, outcomes)))

    def show_effort(self, began: Effort) -> None:
        """With `--stats`, print where all time has gone since `effort_so_far` returned `began`."""
        if self.options.stats:
            self.out.say("\n".join(summary.spent("whole command", effort_so_far().since(began))))

    def _suggest_growing(self, is_possible: bool) -> None:
        if is_possible and self.options.grow is None and sys.stdout.isatty():
            self.out.remark("`--grow 30s` tries larger instances")

    def _show_vacuity(self, file: api.File, found: Sequence[Diagnostic]) -> None:
        errors = [item for item in found if item.severity is Severity.ERROR]
        self.out.report([item for item in found if item.severity is Severity.WARNING])
        self.out.report(errors, NOT_AS_EXPECTED)  # a verdict, not a file that cannot be read
        # Vacuity is a property of all checks together, so it has a result line of its own.
        if errors:
            self.out.tally(Status.FAIL, selected=False)
            text = f"{plural(len(errors), 'vacuity error')} (`--vacuity error`)"
            called = shipped.called(file.path)
            self.out.say(result_line(Status.FAIL, called, text, width=line_width()))

    def run(
        self,
        file: api.File,
        name: str,
        *,
        is_text_only: bool = False,
        until: Sequence[str] = (),
        traced: tuple[str, ...] | None = None,
    ) -> Outcome | None:
        """Run one check and return its outcome; None after reporting an error.

        is_text_only  whether the traces that the text does not show may be left out
        until         properties and errors; the search may stop once all of them are violated.
                      If the check expects that, its other expectations are then dropped
        traced        if given, only these properties need a trace
        """
        if (check := instance(self.options, self.out, file, name)) is None:
            return None
        unfair = no_fairness(check)
        if unfair is not None:
            self.out.report([unfair])
        keep_going = self.options.search.keep_going
        options = evolve(self.options, search=evolve(self.options.search, traced=traced))
        if is_text_only:
            options = evolve(options, search=options.search.for_text(check))
        until = until if _are_known(check, until) and not keep_going else ()
        with self.out.guarded(f"search of {name} of {file.path}"):
            outcome = search(
                options, check, name, keep_going=keep_going, until=until, stop_at_failure=True
            )
            outcome = narrowed_to(outcome, until)
            self.out.count(outcome)
            return outcome
        return None

    def emit(self, file: api.File, names: Sequence[str], what: str) -> None:
        """Print the LLVM IR ("ir") or the state layout ("layout") of the file's checks."""
        from modelcheck.checking.search import rejecting_uncompiled
        from modelcheck.native.layout import layout_of
        from modelcheck.native.search.prepare import text_of

        self.report_if_no_checks(file)
        for each in file.checks:
            if names and each.name not in names:
                continue
            with self.out.guarded(f"code of {each.name} of {file.path}"), rejecting_uncompiled():
                model = file.instance(each.name, self.options.settings).model
                comment = ";" if what == "ir" else "#"
                self.out.printer.show(f"{comment} {visible(shipped.called(file.path))} {each.name}")
                self.out.printer.show(text_of(model) if what == "ir" else layout_of(model).table())


def chosen_checks(file: api.File, names: Sequence[str]) -> tuple[list[str], Columns]:
    """Return the named checks, or all, in file order, and the columns for their result lines."""
    chosen = [check for check in file.checks if not names or check.name in names]
    expectations = ((check.name, check.expectations) for check in chosen)
    return [check.name for check in chosen], summary.columns_for(expectations, file.reachable)


def report_of(
    options: Options,
    report_options: ReportOptions,
    file: api.File,
    outcome: Outcome,
    columns: Columns = UNALIGNED,
) -> Report:
    """Build the report of a check that was searched with the options of this command line.

    Its line lacks the declared assumptions, which are printed once for the file.
    """
    unfair = no_fairness(outcome.check)
    report = check_report(
        outcome,
        evolve(report_options, declared=False),
        file.path,
        partial(options.command_for, shipped.called(file.path), outcome),
        columns=columns,
        stats=options.stats,
        warnings=() if unfair is None else (unfair,),
    )
    if report.details and outcome.failed_modules and outcome.check.model.changes:
        words = ["matrix", shipped.called(file.path), outcome.check.name, *options.words]
        hint = f"To look for a setting that repairs this: {command_line(['modelcheck', *words])}"
        report = evolve(report, details=(*report.details, hint))
    if report_options.pages:
        from modelcheck.browse.static_report import with_pages

        called, name = shipped.called(file.path), outcome.check.name
        with report_options.guard(f"pages of {name} of {file.path}"):
            command = partial(options.command, called, name, verb="browse")
            report = with_pages(report, file, outcome, command)
    return report


def vacuity_of(options: Options, file: api.File, outcomes: Sequence[Outcome]) -> list[Diagnostic]:
    """Find the vacuous properties and unused actions, as warnings or errors as `--vacuity` says."""
    wanted = options.vacuity
    whole = len(outcomes) == len(file.checks) and not options.settings
    if wanted == "off" or (wanted is None and not whole):
        return []
    found = vacuity.file_warnings(outcomes, error=wanted == "error")
    return found + [
        evolve(warning, severity=Severity.ERROR) if wanted == "error" else warning
        for warning in hollow_warnings(outcomes, file.rule_guards, found)
        if warning.primary is None or acceptance_of(warning.id, warning.primary.span) is None
    ]


def search(options: Options, check: Check, label: str, **purpose: Any) -> Outcome:
    """Search a check with the options of the command, and show a progress line. Raises SpecError.

    purpose  the fields of `SearchOptions` that depend on the purpose of the search. `keep_going`
             and `stop_at_failure` are false unless they are given here, so `--keep-going` does not
             reach the extra searches that a command makes on its own
    """
    chosen = evolve(options.search, keep_going=False, stop_at_failure=False)
    chosen = evolve(chosen, **purpose)
    interruption.start_item(chosen.limits.seconds)
    with progress(label) as advance:
        return with_continuations(api.check_with(check, chosen, advance))


def _is_over() -> bool:
    """Return true if the user has interrupted the command, or the time of this check is up."""
    return interruption.came or interruption.item_is_over()


def _search_resized(
    options: Options, file: api.File, name: str, adapt: Callable[[Check], Check]
) -> Outcome:
    """Search a larger or smaller instance of the check `name`. Raises SpecError.

    options  has the sizes of the instance, and the limits of this try
    adapt    replaces the expectations that are about the original sizes
    """
    interruption.start_item(options.limits.seconds)
    check = adapt(file.instance(name, options.settings))
    should_hold = ExpectHolds() in expectations.wanted(check.expectations)
    until = (ANY_VIOLATION,) if should_hold else ()
    label = f"{name} {' '.join(options.words)}"
    return search(options, check, label, unexpected_only=True, until=until, hunt=None)


def _expecting_to_hold(check: Check) -> Check:
    scenarios = (each for each in check.expectations if isinstance(each, ExpectScenario))
    return evolve(check, expectations=(ExpectHolds(), *scenarios))


def may_grow(outcome: Outcome) -> bool:
    """Return true if a check holds and has sizes that `--grow` can raise."""
    return outcome.verdict == "holds" and bool(outcome.check.growth().sizes)


def _are_known(check: Check, names: Sequence[str]) -> bool:
    """Return true if every name is a property of the check, `deadlock` or a runtime error."""
    known = [*(each.name for each in check.model.properties), "deadlock", *ERROR_KINDS]
    return all(name in known for name in names)


def remarks(outcome: Outcome) -> list[str]:
    """Return the notes to print below a check's line, except those printed before its search."""
    already_warned = no_fairness(outcome.check) is not None
    notes = summary.remarks(outcome, ("no-fairness",) if already_warned else ())
    return [*notes, *declared_lines(outcome)]
