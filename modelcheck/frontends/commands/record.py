"""The `record` command, which saves counterexamples and witnesses as JSON and as pages."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path, PurePath

from attrs import evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.model import Check, ExpectHolds
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.expectations import fails_as_expected, is_listed, is_sampled, wanted
from modelcheck.core.results.leading_run import leading_first, preferred_run
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult
from modelcheck.core.results.recorded import Recorded
from modelcheck.core.results.recorded_json import Unreadable, parse_record
from modelcheck.core.results.selection import unexpected_violations
from modelcheck.core.results.story import told_first
from modelcheck.explaining.diagnose.holding_check import holding_check
from modelcheck.explaining.diagnose.replay import open_run
from modelcheck.explaining.runs.results import explain_for_record
from modelcheck.frontends.commands.check import Checking, chosen_checks, remarks
from modelcheck.frontends.commands.console import Console, rejecting_unwritable
from modelcheck.frontends.commands.events import Counted
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.terminal import AS_EXPECTED, line_width
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.report.checks import markdown, recorded, summary
from modelcheck.report.reports import Report
from modelcheck.report.status import INDENT
from modelcheck.support.decoding import text_of
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.lazy_attrs import define
from modelcheck.support.sealed import (
    is_replaceable,
    remove_if_sealed,
    require_replaceable,
    write_sealed,
)
from modelcheck.support.text import plural
from modelcheck.support.writing import require_inside

INDEX = "README.md"


@define
class Recording:
    """The `record` command: runs checks and writes their traces into a directory.

    into  the directory, in which a file's records lie under the file's name
    """

    options: CheckOptions
    out: Console
    into: Path

    def prepare(self, *, is_named: bool) -> bool:
        """Return true if the output directory is usable; report a README.md that is not ours.

        is_named  whether the user has named the directory. If not, it must be in the current one
        """
        with self.out.guarded(f"reading {self.into.as_posix()}"):
            if not is_named:
                with rejecting_unwritable(self.into):
                    require_inside(Path(), self.into)
            index = self.into / INDEX
            with rejecting_unwritable(index):
                if not is_replaceable(self.into, index):
                    raise SpecError([_not_ours(index)])
        return self.out.ledger.exit_code() == AS_EXPECTED

    def record(self, file: File, names: Sequence[str] = ()) -> None:
        """Run the file's checks, or the named ones, and write their traces to disk.

        If all were asked for, the record of a check that shows nothing any more is removed; what
        is not decided, or comes out otherwise than the file expects, stays as it was recorded.
        """
        self.out.heading(shipped.called(file.path))
        if not file.checks:
            Checking(self.options, self.out).report_if_no_checks(file)
            return
        called = shipped.called(file.path).removesuffix(shipped.SUFFIX)
        is_local = shipped.called(file.path) == file.path
        place = PurePath(called)
        directory = self.into.joinpath(*(p for p in place.parts if p not in ("..", place.anchor)))
        left = set(file)
        if not names:  # the record of a renamed check must not be in the way of its new one
            self._keep_only(left, directory, called)
        written: list[PropertyResult] = []
        others: list[str] = []
        chosen, columns = chosen_checks(file, names)
        for name in chosen:
            if interruption.acknowledge():
                break
            outcome = Checking(self.options, self.out).run(file, name, leading=True)
            if outcome is None:
                continue
            line = summary.line(outcome, columns, line_width())
            is_xfail = fails_as_expected(outcome)
            report = Report(file.path, name, outcome.status, line, is_expected_failure=is_xfail)
            self.out.emit(Counted(evolve(report, is_sampled=is_sampled(outcome))))
            self.out.say("\n".join([line, *remarks(outcome)]))
            if not outcome.as_expected or outcome.limits:  # a limit may have cost it a trace
                others.append(name)
                self.out.say_notes(_how_to_record(outcome))
                continue
            shown = worth_keeping(file, outcome)
            if any(_needs_higher_limits(outcome, result) for result in shown):
                others.append(name)
                self.out.say_notes(
                    [f"{INDENT}note: its run is one of an instance with higher limits"]
                )
                continue
            if not shown:
                left.remove(name)
                continue
            with self.out.guarded(f"record of {name} of {file.path}"):
                options = self.options
                check = file.instance(
                    name, options.settings, shown=options.shown, private=options.private
                )
                outcome, shown = with_preferred_runs(check, outcome, shown)
                trace = recorded.write(called, file.about, outcome, shown, is_local=is_local)
                made = {f"{name}.json": trace}
                explained = [explain_for_record(outcome.check, result) for result in shown]
                holding = holding_check(file, check)
                made |= markdown.pages(
                    called, file.about, outcome.check, explained, holding=holding
                )
                self._write(directory, made)
                self._remove(directory, name, but=made)
                written += shown
        if not names and not interruption.acknowledge():
            self._keep_only(left, directory, called)
        phrases = [f"recorded {_counted(written)}"] if written or not others else []
        if others:
            phrases.append(f"not recorded: {', '.join(others)}")
        self.out.say("; ".join(phrases))
        interruption.leave()

    def index(self) -> None:
        """Write the index of everything that is recorded in the directory.

        If nothing is, no index is created, but that of an earlier command is emptied.
        """
        with self.out.guarded(f"index of {self.into.as_posix()}"):
            found = [(self._page_of(path), record) for path, record in known(self.into)]
            # A record that cannot be read now, as during a merge, is no reason to empty it.
            is_empty = (self.into / INDEX).exists() and not any(self.into.rglob("*.json"))
            if found or is_empty:
                self._write(self.into, {INDEX: markdown.index(found)})

    def _page_of(self, record: Path) -> str:
        """Return what the index links to: a record's page, or the record if it has lost that."""
        page = record.with_suffix(".md")
        return (page if page.is_file() else record).relative_to(self.into).as_posix()

    def _write(self, directory: Path, texts: Mapping[str, str]) -> None:
        """Write files that refer to each other: none of them, if a user's file is in the way."""
        with rejecting_unwritable(directory):
            _require_distinct_names(directory, texts)
        for name in texts:
            with rejecting_unwritable(directory / name):
                require_replaceable(self.into, directory / name)
        for name, text in texts.items():
            with rejecting_unwritable(directory / name):
                write_sealed(self.into, directory / name, text.encode())

    def _keep_only(self, checks: Collection[str], directory: Path, file: str) -> None:
        """Delete the records of a file's other checks."""
        for path, record in known(directory):
            if record.file == file and record.check not in checks:
                with self.out.guarded(f"removing {path.as_posix()}"):
                    self._remove(path.parent, path.stem)

    def _remove(self, directory: Path, check: str, but: Collection[str] = ()) -> None:
        """Delete what was recorded of a check, unless the user has edited it."""
        ours = re.compile(re.escape(check) + r"\.(json|md|([\w.-]+\.)?svg)")
        for path in list(directory.iterdir()):
            if ours.fullmatch(path.name) and path.name not in but:
                with rejecting_unwritable(path):
                    remove_if_sealed(self.into, path)


def worth_keeping(file: File, outcome: Outcome) -> list[PropertyResult]:
    """Return the results to record for a check: expected violations, then `reachable` witnesses.

    A witness is recorded if the check lists its property, or if the check is the first in its file
    that has the property and is expected to hold.
    """
    check = outcome.check
    holding = [check for check in file.checks if ExpectHolds() in wanted(check.expectations)]

    def is_recorded(name: str) -> bool:
        having = (check.name for check in holding if name not in check.settings.left_out)
        return is_listed(check, name) or next(having, None) == check.name

    witnesses = (
        result for result in outcome.results if result.kind == "reachable" and result.trace
    )
    return violations(outcome) + [witness for witness in witnesses if is_recorded(witness.name)]


def with_preferred_runs(
    check: Check, outcome: Outcome, results: list[PropertyResult]
) -> tuple[Outcome, list[PropertyResult]]:
    """Replace shortest traces by the runs without faults that they hide, as `trace` does.

    The runs then come from several models, so all are replayed in `check`, whose inferred bounds no
    search has narrowed. If a run does not show the same verdict there, the shortest trace stays.
    """
    runs = [preferred_run(outcome, result) for result in results]
    if not any(run.cause for run in runs):
        return outcome, results
    preferred = []
    for result, run in zip(results, runs, strict=True):
        opened = open_run(check, recorded.run_for(check.model, run))
        if isinstance(opened.result, PropertyResult) and opened.result.verdict is result.verdict:
            check, result = opened.check, opened.result
        preferred.append(result)
    return evolve(outcome, check=check), preferred


def _needs_higher_limits(outcome: Outcome, result: PropertyResult) -> bool:
    """Return true for a run that only the instance of the recovery runs can replay."""
    simulated = CheckResult.of(outcome).simulation
    is_raised = simulated is not None and bool(simulated.recoveries and simulated.recoveries.raised)
    if (origin := result.origin) is None or result.endless_loop is not None:
        return False
    return origin.is_of_search or (is_raised and origin.after > 0)


def _how_to_record(outcome: Outcome) -> list[str]:
    """Return a note on the line that would make `record` save a check's unexpected failure."""
    found = (result for result in unexpected_violations(outcome) if result.kind != "scenario")
    if outcome.as_expected is not False or (first := next(found, None)) is None:
        return []
    name = outcome.check.name
    # A deadlock and a runtime error have their kind as their name.
    expectation = first.name if first.kind == first.name else f"{first.name} fails"
    return [
        f"{INDENT}note: only an expected failure is recorded. To record this one, add "
        f"`check {name}_bug like {name}` with the line `expect {expectation}`"
    ]


def _counted(written: Sequence[PropertyResult]) -> str:
    """Format the number of recorded traces: `2 counterexamples, 1 witness`."""
    witnesses = sum(result.kind == "reachable" for result in written)
    text = plural(len(written) - witnesses, "counterexample")
    if not witnesses:
        return text
    noun = "witness" if witnesses == 1 else "witnesses"
    return f"{text}, {witnesses} {noun}"


def violations(outcome: Outcome) -> list[PropertyResult]:
    """Return the violations that the check lists and that have a trace.

    A record opens at the first, below the check's comment. So that is the one which the comment
    tells of, or else the leading one.
    """
    listed = [
        result
        for result in outcome.results
        if result.verdict in VIOLATED and result.trace and is_listed(outcome.check, result.name)
    ]
    return told_first(outcome.check, leading_first(outcome, listed))


def known(directory: Path) -> list[tuple[Path, Recorded]]:
    """Read all recorded traces below a directory, sorted by path, skipping other files."""
    found = []
    for path in sorted(directory.rglob("*.json")):
        try:
            found.append((path, parse_record(text_of(path.read_bytes(), "replace"))))
        except Unreadable, OSError:
            continue
    return found


def _require_distinct_names(directory: Path, names: Collection[str]) -> None:
    """Raise SpecError for a name that differs only in case from another, or from an existing file.

    Records are committed, so they must not collide on the machine of a colleague either.
    """
    taken = {path.name.casefold(): path.name for path in directory.glob("*")}
    for name in names:
        other = taken.setdefault(name.casefold(), name)
        if other != name:
            clash = Diagnostic(
                "unwritable-file",
                f"`{(directory / name).as_posix()}` and `{other}` differ only in case",
                notes=("on macOS and Windows they would be one file",),
                help=("rename one of the two checks or properties, or delete the older file",),
            )
            raise SpecError([clash])


def _not_ours(path: Path) -> Diagnostic:
    return Diagnostic(
        "unwritable-file",
        f"`{path.as_posix()}` would be overwritten, but it is your own file, or was edited",
        help=("move that file away, or choose another directory with `--into`",),
    )
