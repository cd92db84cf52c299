"""The `trace` command for a record or a folder of records, which are replayed, not searched."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache
from pathlib import Path

from attrs import evolve, field

from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Outcome, Stats
from modelcheck.core.results.recorded import Recorded
from modelcheck.explaining.diagnose.replay import Departure, Opened, ReplayResult, open_run
from modelcheck.explaining.runs.results import explain_result
from modelcheck.explaining.runs.traces import explain_trace
from modelcheck.frontends.browse.departures import picture_of_departure
from modelcheck.frontends.browse.documents import record_document
from modelcheck.frontends.browse.page import Document, page
from modelcheck.frontends.browse.static_report import (
    entry,
    first_page,
    record_entry,
    record_pages,
    write_report,
)
from modelcheck.frontends.commands.console import rejecting_unwritable, write_file
from modelcheck.frontends.commands.events import ExitCode
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.replay_report import replay_report
from modelcheck.frontends.commands.terminal import NOT_AS_EXPECTED, terminal_width
from modelcheck.frontends.commands.trace import Tracing
from modelcheck.frontends.commands.usage_errors import unknown_lanes
from modelcheck.frontends.running.records import BrokenModel, file_of, read_record, record_paths
from modelcheck.language.loading import loader, shipped
from modelcheck.language.loading.file import File
from modelcheck.report.checks import words
from modelcheck.report.checks.finding_picture import picture_of_finding
from modelcheck.report.checks.replay import NOT_SEARCHED, record_notes
from modelcheck.report.checks.report import traces
from modelcheck.report.trace.picture.mermaid import mermaid
from modelcheck.report.trace.picture.svg import svg
from modelcheck.report.trace.table import table
from modelcheck.support.diagnostics import Diagnostic, SpecError, listing
from modelcheck.support.lazy_attrs import define
from modelcheck.support.text import command_line, plural, visible


@define
class TracingRecords(Tracing):
    """Shows recorded runs as `Tracing` shows those of a search.

    A run that no longer fits its model is shown up to that step, and makes the exit code 1.
    """

    _load: Callable[[str], File] = field(factory=lambda: cache(loader.load), init=False)

    def show(self, argument: Path, wanted: Sequence[str]) -> None:
        """Show the first run of each record at a path, or the runs of the `wanted` properties."""
        with self.out.guarded(f"finding {argument}"):
            if self.html and argument.is_dir():
                self._write_report(self.html, record_paths(argument))
                return
            for path in record_paths(argument):
                interruption.leave()
                with self.out.guarded(f"record {path.as_posix()}"):
                    self._show_record(path, read_record(path), wanted)

    def _show_record(self, path: Path, recorded: Recorded, wanted: Sequence[str]) -> None:
        runs = {run.name: run for run in recorded.runs}
        # The command line may name the check too, as it does for a model.
        names = [name for name in wanted if name != recorded.check] or [recorded.runs[0].name]
        if unknown := [name for name in names if name not in runs]:
            headline = f"`{path.as_posix()}` has no trace of {listing(unknown)}"
            help_ = (f"it has {listing(list(runs))}",)
            raise SpecError([Diagnostic("unknown-property", headline, help=help_)])
        try:
            file, check = self._check(path, recorded)
        except Departure as departure:
            self._show_departure(path, recorded, departure)
            return
        if errors := unknown_lanes(check.model, self.only):
            raise SpecError(errors)
        for name in names[:1] if self.svg or self.html else names:
            opened = open_run(check, runs[name])
            result = opened.result
            if isinstance(result, Departure):
                self._show_departure(path, recorded, result)
            else:
                line = f"recorded: {recorded.file} {check.name}  {words.finding(result)}"
                self.out.say_apart(visible(f"{line}  {check.model.settings}".rstrip()))
                # That a goal is never reached is the record's claim: only a search confirms it.
                self.out.say_notes([NOT_SEARCHED] if result.misses_a_goal else [])
            if result.trace is not None:
                self._show_run(file, opened, [path.as_posix(), name, *self.options.words])

    def _check(self, path: Path, recorded: Recorded) -> tuple[File, Check]:
        """Load a record's check with the command line's overrides. Raises Departure, SpecError."""
        self.out.start_item()
        file = file_of(recorded, path, self._load)
        check = file.instance(
            recorded.check,
            self.options.settings,
            shown=self.options.shown,
            private=self.options.private,
        )
        return file, check

    def _show_departure(self, path: Path, recorded: Recorded, departure: Departure) -> None:
        result = ReplayResult(recorded, None, departure)
        self.out.count(result)
        self.out.show(replay_report(result, self.out.report_options, path.as_posix()))

    def _show_run(self, file: File, opened: Opened, arguments: Sequence[str]) -> None:
        """Print or write a run; `arguments` select it on a command line."""
        check = opened.check
        result = opened.result
        width = terminal_width()
        if not isinstance(result, Departure):
            result = explain_result(check, result)
            opened = evolve(opened, result=result)
        if self.svg or self.out.format == "mermaid":
            if isinstance(result, Departure):
                assert result.trace is not None
                picture = picture_of_departure(
                    explain_trace(check.model, result.trace),
                    result,
                    self.only,
                    summarised=bool(self.svg),
                )
            else:
                picture = picture_of_finding(
                    check, result, full=self.full, only=self.only, summarised=bool(self.svg)
                )
            if self.out.format == "mermaid":
                self.out.say_apart(mermaid(picture))
            if self.svg:
                subtitle = f"{shipped.called(file.path)} {check.name}"
                notes = [] if isinstance(result, Departure) else record_notes(result)
                drawn = svg(picture, subtitle, self.theme, fold=not self.full, notes=notes)
                write_file(self.svg, drawn)
        if self.html:
            document = record_document(file, opened, only=self.only, next_steps=True)
            command = command_line(["modelcheck", "browse", *arguments])
            write_file(self.html, page(document | {"command": command}))
        if written := [path.as_posix() for path in (self.svg, self.html) if path]:
            self.out.say(f"wrote {visible(' and '.join(written))}")
        elif self.out.format == "mermaid":
            return
        elif isinstance(result, Departure):
            assert result.trace is not None
            explained = explain_trace(check.model, result.trace)
            self.out.say_apart(table(explained, width=width, full=self.full, only=self.only))
        else:
            # `traces` needs the outcome of a search. There was none, so this one has no counts.
            outcome = Outcome(
                check,
                Stats(0, 0, 0, ()),
                complete=False,
                limits=(),
                results=(result,),
                as_expected=None,
            )
            for text in traces(
                outcome, [result], lambda _: "", width, full=self.full, only=self.only
            ):
                self.out.say_apart(text)

    def _write_report(self, html: Path, paths: Sequence[Path]) -> None:
        with rejecting_unwritable(html):
            write_report(html, "Recorded traces", map(self._entry, paths))
        written = visible(first_page(html).as_posix())
        self.out.say(f"wrote {written}: {plural(len(paths), 'record')}")

    def _entry(self, path: Path) -> Document:
        """Build a record's entry in a report. One that cannot be opened has the reason."""
        interruption.leave()
        name = path.as_posix()
        why = "see the output of the command"
        with self.out.guarded(f"record {name}"):
            try:
                recorded = read_record(path)
                pages = record_pages(*self._check(path, recorded), recorded, name)
            except SpecError as error:
                why = str(error)
                raise
            except Departure as departure:
                self._show_departure(path, recorded, departure)
                status = "error" if isinstance(departure, BrokenModel) else "outdated"
                return entry(recorded.file, recorded.check, status, str(departure))
            made = record_entry(recorded, pages)
            if made["status"] == "outdated":
                self.out.emit(ExitCode(NOT_AS_EXPECTED))
                self.out.say(f"{visible(name)} no longer fits its model")
            return made
        return entry(name, path.stem, "error", why)
