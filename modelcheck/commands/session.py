"""One call of `check` or `trace`: files are loaded, checks run, results shown as they come.

Whatever goes wrong with one file or check is told, and the others still run.
"""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, TypeAlias

from attrs import Factory, define, evolve, field, frozen

from modelcheck import api, shipped
from modelcheck.combine.fairness_needed import with_needs
from modelcheck.commands import bug_report
from modelcheck.commands.console import (
    AS_EXPECTED,
    NOT_AS_EXPECTED,
    NOT_DECIDED,
    REFUSED,
    OutputClosed,
    OutputLost,
    Printer,
    complain,
    line_width,
    progress,
    report_bug,
    terminal_width,
    timed,
    worst,
)
from modelcheck.commands.interruption import interruption
from modelcheck.diagnostics import Diagnostic, Refused, Severity
from modelcheck.model.agreement import Agreement
from modelcheck.model.conclude import without_fairness
from modelcheck.model.model import ERROR_KINDS, Check
from modelcheck.model.outcome import Found, Outcome
from modelcheck.report import crossed, fairness, records, snippet, summary, violation
from modelcheck.report.refusals import no_checks
from modelcheck.report.words import surprises
from modelcheck.why import vacuity
from modelcheck.why.lint import no_fairness

if TYPE_CHECKING:
    from modelcheck.model.limits import Limits
    from modelcheck.model.proof import Proved

Vacuity: TypeAlias = Literal["error", "warn", "off"]

_NAME = re.compile(r"[a-z][a-z0-9_]*")


@frozen
class Options:
    """What the command line says about every check.

    settings  replaced parameters and sorts, as written: ("Node", "3")
    faults    replaced fault budgets, as written, None if the file's stand
    vacuity   what to do about what never came up in the checks that ran; None: warn, if these are
              all checks of the file as it is written
    shown     terms that traces show beside the state
    """

    limits: Limits
    settings: tuple[tuple[str, str], ...] = ()
    faults: str | None = None
    keep_going: bool = False
    engine: str = "native"
    threads: int | None = None
    least: bool = False
    stats: bool = False
    vacuity: Vacuity | None = None
    explain_fairness: bool = False
    cross_check: bool = False
    shown: tuple[str, ...] = ()

    @property
    def as_written(self) -> bool:
        """Whether checks run with the settings and faults that the file gives them."""
        return not self.settings and self.faults is None

    def again(self, path: str, check: str) -> list[str]:
        """The command that cross-checks a check again, as words."""
        words = ["modelcheck", "check", path, check, "--cross-check"]
        for setting, value in self.settings:
            words += ["-D", shlex.quote(f"{setting}={value}")]
        return words if self.faults is None else [*words, "--faults", shlex.quote(self.faults)]

    def command(self, path: str, check: str, name: str, verb: str = "trace") -> str:
        """The command that shows a trace again."""
        words = ["modelcheck", verb, path, check, name]
        for setting, value in self.settings:
            words += ["-D", f"{setting}={value}"]
        if self.faults is not None:
            words += ["--faults", self.faults]
        if self.least:
            words += ["--trace", "least"]
        return shlex.join(words)


class _Disagree(Exception):
    """Search, bounded search and proofs do not say the same."""


@define
class Session:
    """Loads, checks, and shows; `code` is the exit code so far.

    as_json  then nothing is shown before `close`
    """

    options: Options
    printer: Printer
    as_json: bool = False
    _codes: list[int] = field(factory=list, init=False)
    _diagnostics: list[Diagnostic] = field(factory=list, init=False)
    _results: dict[str, list[Outcome]] = field(factory=dict, init=False)
    _carried_out: dict[str, tuple[Proved, ...]] = field(factory=dict, init=False)
    _told: set[str] = field(factory=set, init=False)
    _said: bool = field(default=False, init=False)
    _apart: bool = field(default=False, init=False)

    @property
    def code(self) -> int:
        return worst(self._codes)

    def close(self) -> None:
        """Show what is shown at the end: the JSON document."""
        if self.as_json:
            self._show_document(records.document(self._diagnostics, self._results.items()))

    def _show_document(self, document: dict[str, Any]) -> None:
        """Show it as JSON: whole, even if the process is interrupted now."""
        with interruption.held():
            self.printer.show(json.dumps(document, indent=2))

    # --- files ---

    def load(self, arguments: Sequence[str]) -> Loaded:
        """The files that the arguments name; what is no file is the name of a check in them.

        The first argument is a file; a later bare word is a check if some file has that check.
        """
        loaded = Loaded()
        words: list[str] = []
        for number, argument in enumerate(arguments):
            properties = {name for file in loaded.files for name in file.properties}
            if number > 0 and (self._name.fullmatch(argument) or argument in properties):
                words.append(argument)
            else:
                self._load(argument, loaded)
        names = {name for file in loaded.files for name in self._names(file)}
        for word in words:
            if word not in names and shipped.look_up(word) is not None:
                self._load(word, loaded)
                continue
            loaded.some = True
            if word in names:
                loaded.names.append(word)
            elif not loaded.broken:  # else the check may be in the file that cannot be read
                self.tell([self._unknown(word, loaded.files)])
        return loaded

    # What a word after the files names.

    @property
    def _name(self) -> re.Pattern[str]:
        return _NAME

    def _names(self, file: api.File) -> Iterable[str]:
        return file

    def _unknown(self, word: str, files: Sequence[api.File]) -> Diagnostic:
        return api.unknown_check(word, files)

    def _load(self, argument: str, loaded: Loaded) -> None:
        before = len(loaded.files)
        with self._guarded(f"finding {argument}") as failed:
            for path in shipped.files(argument):
                if path not in loaded.paths:
                    loaded.paths.append(path)
                    loaded.broken |= not self._load_one(path, loaded)
            if shipped.find(argument).is_dir():
                loaded.inside += loaded.files[before:]
        loaded.broken |= bool(failed)

    def _load_one(self, path: Path, loaded: Loaded) -> bool:
        with self._guarded(f"reading {path.as_posix()}") as failed:
            loaded.files.append(api.load_file(path))
        return not failed

    # --- checks ---

    def check_file(self, file: api.File, names: Sequence[str] = ()) -> None:
        """Run the file's checks, or those of the given names, and show a line for each."""
        chosen = [each for each in file.checks if not names or each.name in names]
        self._results.setdefault(file.path, [])
        if not file.checks:
            self.tell([*file.warnings, no_checks(file.path, library=file.protocol is None)])
            return
        columns = summary.Columns.of(
            ((each.name, each.expectations) for each in chosen), file.reachable
        )
        try:
            with timed(shipped.called(file.path)):
                for each in chosen:
                    interruption.leave()
                    self._check_one(file, each.name, columns)
        except KeyboardInterrupt:
            self._sum_up(file, len(chosen), interrupted=True)
            raise
        self._sum_up(file, len(chosen))

    def _check_one(self, file: api.File, name: str, columns: summary.Columns) -> None:
        """Run a check and show its line."""
        outcomes = self._results[file.path]
        # Others want the traces; here only those of surprises are shown.
        brief = not self.as_json and not self.options.cross_check
        outcome = self.run(file, name, surprises=brief)
        if outcome is not None:
            outcomes.append(outcome)
            self._show_line(file, outcome, columns)
            if self.options.cross_check:
                outcomes[-1] = self._cross_check(file, outcome)

    def _sum_up(self, file: api.File, total: int, *, interrupted: bool = False) -> None:
        """Say what came of the file's checks, of which so many were to run."""
        outcomes = self._results[file.path]
        self.tell(file.warnings)
        vacuous = 0
        with self._guarded(f"looking over {file.path}"):
            vacuous = self._look_over(file, outcomes)
        results = [outcome.as_expected for outcome in outcomes]
        if self.options.stats:
            self._say(f"{shipped.called(file.path)}: {summary.spent(outcomes)}")
        self._say(summary.closing(shipped.called(file.path), total, results, vacuous, interrupted))
        self._apart = True

    def _look_over(self, file: api.File, outcomes: Sequence[Outcome]) -> int:
        """Tell what never came up in any of the checks that ran; how much of it is an error."""
        wanted = self.options.vacuity
        whole = len(outcomes) == len(file.checks) and self.options.as_written
        if wanted == "off" or (wanted is None and not whole):
            return 0
        found = vacuity.file_warnings(outcomes, error=wanted == "error")
        errors = [each for each in found if each.severity is Severity.ERROR]
        self.tell([each for each in found if each.severity is Severity.WARNING])
        if errors:
            # As a verdict that is not as expected, and not as a file that cannot be read.
            self._codes.append(NOT_AS_EXPECTED)
            self._show_diagnostics(errors)
        return len(errors)

    def run(
        self, file: api.File, name: str, *, surprises: bool = False, until: Sequence[str] = ()
    ) -> Outcome | None:
        """The outcome of one check; None if it could not be run, which has then been told.

        surprises  whether the traces of what the check expects may be missing
        until      properties and errors; once all were seen violated, the rest may be left open
        """
        with self._guarded(f"instance {name} of {file.path}") as failed:
            options = self.options
            check = file.instance(name, options.settings, options.faults, options.shown)
        if failed:
            return None
        unfair = no_fairness(check)
        if unfair is not None:
            self.tell([unfair])
        with self._guarded(f"search of {name} of {file.path}"), progress(name) as advance:
            outcome = api.check(
                check,
                self.options.limits,
                self.options.engine,
                keep_going=self.options.keep_going,
                until=until if _are_known(check, until) and not self.options.keep_going else (),
                threads=self.options.threads,
                least=self.options.least,
                surprises=surprises,
                progress=advance,
            )
            met = {True: AS_EXPECTED, False: NOT_AS_EXPECTED, None: NOT_DECIDED}
            self._codes.append(met[outcome.as_expected])
            return self._explained(outcome)
        return None

    def _explained(self, outcome: Outcome) -> Outcome:
        """With what its liveness rests on, if that is asked."""
        if not self.options.explain_fairness:
            return outcome

        def decide(check: Check) -> Outcome:
            interruption.leave()
            options = self.options
            with progress(f"{check.name}, other fairness") as advance:
                return api.check(
                    check,
                    options.limits,
                    options.engine,
                    threads=options.threads,
                    progress=advance,
                )

        try:
            return with_needs(outcome, decide)
        except KeyboardInterrupt:
            if interruption.came:
                return outcome
            raise

    def _show_line(self, file: api.File, outcome: Outcome, columns: summary.Columns) -> None:
        with self._guarded(f"report of {outcome.check.name} of {file.path}"):
            line = summary.line(outcome, columns, line_width())
            self._say("\n".join([line, *remarks(outcome)]))
            if outcome.needs:
                self._say("\n".join(fairness.needs(outcome)))
            if self.options.stats:
                self._say("\n".join(summary.measured(outcome)))
            self._show_findings(file, outcome, surprises(outcome))

    def _cross_check(self, file: api.File, outcome: Outcome) -> Outcome:
        """Say what the outcome was compared with; where something disagrees, save that."""
        name = outcome.check.name
        stage = f"cross-check of {name} of {file.path}"
        with self._guarded(stage):
            compared = api.cross_check(outcome, self._proofs(file))
            outcome = evolve(outcome, compared=compared)
            if isinstance(compared, Agreement):
                self._say(f"  {crossed.remark(compared)}")
                return outcome
            command = self.options.again("{}", name)
            directory = bug_report.save(file, command, str(compared), Path.cwd())
            self._bug(stage, _Disagree(str(compared)))
            complain(f"  saved in {directory.name}")
        return outcome

    def _proofs(self, file: api.File) -> tuple[Proved, ...]:
        """What comes of the file's proofs, carried out once."""
        if file.path not in self._carried_out:
            self._carried_out[file.path] = api.prove(file) if file.proofs else ()
        return self._carried_out[file.path]

    def _show_findings(
        self,
        file: api.File,
        outcome: Outcome,
        findings: Sequence[Found],
        *,
        full: bool = False,
        only: Sequence[str] = (),
    ) -> None:
        """Show the findings, one below the other where they have one trace."""
        path, name = shipped.called(file.path), outcome.check.name
        for group in violation.by_trace(findings):
            for number, found in enumerate(group):
                text = violation.report(
                    outcome,
                    found,
                    command=self.options.command(path, name, found.name),
                    full=full,
                    width=terminal_width(),
                    with_trace=number == 0,
                    only=only,
                )
                self._say_apart(text)

    def emit(self, file: api.File, names: Sequence[str], what: str) -> None:
        """Show what the native engine makes of the file's checks: "ir" or "layout"."""
        show = api.emit_ir if what == "ir" else api.emit_layout
        for each in file.checks:
            if names and each.name not in names:
                continue
            with self._guarded(f"code of {each.name} of {file.path}"):
                check = file.instance(each.name, self.options.settings, self.options.faults)
                comment = ";" if what == "ir" else "#"
                self.printer.show(f"{comment} {shipped.called(file.path)} {each.name}")
                self.printer.show(show(check))

    # --- telling ---

    def tell(self, diagnostics: Iterable[Diagnostic]) -> None:
        """Show diagnostics; an error counts as a refusal."""
        diagnostics = list(diagnostics)
        if any(each.severity is Severity.ERROR for each in diagnostics):
            self._codes.append(REFUSED)
        self._show_diagnostics(diagnostics)

    def _show_diagnostics(self, diagnostics: Iterable[Diagnostic]) -> None:
        """Show diagnostics, each once."""
        for diagnostic in diagnostics:
            text = snippet.diagnostic(diagnostic, terminal_width())
            if text not in self._told:  # what is wrong with the call is wrong for every check
                self._told.add(text)
                self._diagnostics.append(diagnostic)
                self._say_apart(text)

    def _say(self, text: str) -> None:
        if not self.as_json:
            self.printer.show(f"\n{text}" if self._apart else text)
        self._apart, self._said = False, True

    def _say_apart(self, text: str) -> None:
        """Say what has several lines, with an empty line before and after."""
        self._apart = self._apart or self._said
        self._say(text)
        self._apart = True

    @contextmanager
    def _guarded(self, stage: str) -> Iterator[list[int]]:
        """Tells what goes wrong inside; the list is empty if nothing did."""
        failed: list[int] = []
        try:
            yield failed
        except Refused as refused:
            failed.append(REFUSED)
            self.tell(refused.diagnostics)
        except MemoryError:
            failed.append(NOT_DECIDED)
            self._codes.append(NOT_DECIDED)
            complain(f"out of memory: {stage}")
        except (OutputClosed, OutputLost):
            raise
        except Exception as error:
            failed.append(self._bug(stage, error))

    def _bug(self, stage: str, error: BaseException) -> int:
        code = report_bug(stage, error)
        self._codes.append(code)
        return code


@define
class Loaded:
    """
    inside  those of the files that were not named themselves, but a directory of theirs
    names   of the checks asked for; empty for all, or if `some` for none
    some    whether some checks were asked for by name
    broken  whether some file could not be used
    """

    files: list[api.File] = Factory(list)
    inside: list[api.File] = Factory(list)
    names: list[str] = Factory(list)
    paths: list[Path] = Factory(list)
    some: bool = False
    broken: bool = False

    def wants(self, file: api.File) -> bool:
        """Whether some check of the file is to run."""
        return not self.some or any(name in self.names for name in file)


def write_file(path: Path, text: str) -> None:
    """Write a file, and the directories it lies in. Raises Refused."""
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    except OSError as error:
        reason = (error.strerror or type(error).__name__).lower()
        headline = f"cannot write `{path.as_posix()}`: {reason}"
        raise Refused([Diagnostic("unwritable-file", headline)]) from None


def _are_known(check: Check, names: Sequence[str]) -> bool:
    """Whether each is a property of the check, `deadlock` or an error."""
    known = [*(each.name for each in check.model.properties), "deadlock", *ERROR_KINDS]
    return all(name in known for name in names)


def remarks(outcome: Outcome) -> list[str]:
    """The notes below a check, without what was told before its search."""
    told = no_fairness(outcome.check) is not None
    return summary.remarks(outcome, without_fairness(outcome.check.model).values() if told else ())
