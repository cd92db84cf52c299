"""Run checks and proofs for the editor, each as a `modelcheck` subprocess.

A verdict is valid for the source texts of one analysis, and is dropped when one of them changes.
"""

from __future__ import annotations

import asyncio
import json
import os
import sys
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from pathlib import Path
from tempfile import mkdtemp
from typing import Any, Final

from attrs import Factory

from modelcheck.frontends.lsp.workspace import Analysis
from modelcheck.language.loading import loader
from modelcheck.support.diagnostics import Diagnostic, Label, Severity, SpecError
from modelcheck.support.lazy_attrs import define
from modelcheck.support.orphan_guard import OrphanGuard
from modelcheck.support.source import Span

ALL: Final = ""
"""Used in place of a check's name to select all checks of the file."""


@define(eq=False)
class Runs:
    """The running checks and proofs of one analysed file, and their results, keyed by name.

    folder    the directory in which HTML trace pages are written
    verdicts  one line of text for each finished check or proof
    traced    the checks that have a trace to show
    pages     the HTML files that show these traces, once they are written
    """

    analysis: Analysis
    folder: str
    running: dict[str, asyncio.subprocess.Process | None] = Factory(dict)
    verdicts: dict[str, str] = Factory(dict)
    traced: set[str] = Factory(set)
    pages: dict[str, Path] = Factory(dict)
    diagnostics: dict[str, list[Diagnostic]] = Factory(dict)
    violations: dict[str, list[Diagnostic]] = Factory(dict)

    def found(self) -> list[Diagnostic]:
        """Return the diagnostics of all runs, and the violations that no check expects."""
        lists = (*self.diagnostics.values(), *self.violations.values())
        return [diagnostic for some in lists for diagnostic in some]

    def unsaved(self) -> list[str]:
        """Return the paths of the files whose text in the editor differs from that on disk."""
        sources = self.analysis.sources.items()
        lines = {path: source.text.splitlines() for path, source in sources}
        return [path for path in lines if _saved(path) != lines[path]]

    async def run(self, name: str, begun: Callable[[], None]) -> tuple[bool, str]:
        """Run a check or proof; return whether the result is as expected, and a summary line.

        begun  is called once the process has started
        """
        path = self.analysis.source.path
        page = Path(mkdtemp(dir=self.folder), f"{name}.html")
        if name == ALL:
            command = ["check", path]
        elif name[0].isupper():  # proofs have upper-case names, and checks lower-case ones
            command = ["prove", path, name]
        else:
            command = ["trace", path, name, "--html", str(page)]
        code, output, complaint = await self._call(name, command, begun)
        if self.unsaved():
            return False, "the file has changed on disk since the run began"
        try:
            document = json.loads(output)
        except ValueError:
            return False, f"{Path(path).name}: no verdict; {complaint.strip() or 'stopped'}"
        if page.exists():
            self.pages[name] = page
        self.diagnostics[name] = list(map(self._diagnostic, document["diagnostics"]))
        lines = list(self._note(document))
        if name == ALL:
            checks = self.analysis.file.checks if self.analysis.file else ()
            good = sum(line.startswith("PASS") for line in lines)
            lines = [f"{good} of {len(checks)} checks passed"]
        errors = [d.headline for d in self.diagnostics[name] if d.severity is Severity.ERROR]
        verdicts = lines or errors[:1] or [complaint.strip() or "no verdict"]
        summary = "; ".join([*verdicts, *_qualifications(document)])
        return code == 0, f"{name or Path(path).name}: {summary}"

    async def _call(
        self, name: str, command: list[str], begun: Callable[[], None]
    ) -> tuple[int | None, bytes, str]:
        """Run a subcommand, and return its exit code, standard output and standard error."""
        # None marks the run as started during the `await`, so that it is not started twice.
        self.running[name] = process = None
        self.verdicts.pop(name, None)
        try:
            # -P: a Python file in the user's folder must not take the place of a module.
            self.running[name] = process = await asyncio.create_subprocess_exec(
                *(sys.executable, "-P", "-m", "modelcheck", *command, "--format", "json"),
                stdin=asyncio.subprocess.DEVNULL,
                stdout=asyncio.subprocess.PIPE,
                stderr=asyncio.subprocess.PIPE,
            )
            with closing(OrphanGuard(process.pid)):
                begun()
                output, complaint = await process.communicate()
        finally:
            del self.running[name]
            if process is not None and process.returncode is None:
                process.kill()
        return process.returncode, output, complaint.decode(errors="replace")

    def stop(self, *names: str) -> None:
        """Terminate the named runs, or all. Each still reports its partial results."""
        for name in names or list(self.running):
            if process := self.running.get(name):
                with suppress(ProcessLookupError):
                    process.terminate()

    def _note(self, document: dict[str, Any]) -> Iterator[str]:
        """Store the verdicts of a JSON report, and yield a line for each."""
        for file in document["files"]:
            for proof in file.get("proofs", ()):
                self.verdicts[proof["name"]] = f"{proof['status'].upper()} {proof['verdict']}"
                yield self.verdicts[proof["name"]]
            for check in file.get("checks", ()):
                name = check["name"]
                self.verdicts[name] = f"{check['status'].upper()} {check['summary']}"
                if any(prop["trace"] for prop in check["properties"]):
                    self.traced.add(name)
                self.violations[name] = [
                    self._violation(name, unexpected) for unexpected in check["unexpected"]
                ]
                yield self.verdicts[name]

    def _violation(self, check: str, unexpected: dict[str, Any]) -> Diagnostic:
        place = self._label(unexpected["place"]) or self._check(check)
        return Diagnostic(
            unexpected["id"],
            unexpected["message"],
            place,
            notes=(f"in the check `{check}`", *unexpected["notes"]),
        )

    def _check(self, name: str) -> Label | None:
        checks = self.analysis.file.checks if self.analysis.file else ()
        return next((Label(check.span) for check in checks if check.name == name), None)

    def _diagnostic(self, data: dict[str, Any]) -> Diagnostic:
        labels = tuple(filter(None, map(self._label, data["labels"])))
        notes = tuple(data["notes"])
        help_ = tuple(data["help"])
        severity = Severity(data["severity"])
        id_ = data["id"]
        primary = self._label(data["primary"])
        return Diagnostic(id_, data["headline"], primary, labels, notes, help_, severity)

    def _label(self, place: dict[str, Any] | None) -> Label | None:
        source = place and self.analysis.sources.get(os.path.abspath(place["file"]))
        if not place or not source:
            return None
        start, end = (
            source.line_start(min(at["line"], source.line_count)) + at["column"] - 1
            for at in (place, place["end"])
        )
        return Label(Span(source, start, end), place.get("text", ""))


def _qualifications(document: dict[str, Any]) -> Iterator[str]:
    """Yield the notes that qualify the verdicts of a JSON report, such as a limit that was reached.

    Those that are also diagnostics are left out, because the editor shows them at their place.
    """
    placed = {diagnostic["headline"] for diagnostic in document["diagnostics"]}
    for file in document["files"]:
        for check in file.get("checks", ()):
            notes = (note for note in check["warnings"] if note not in placed)
            yield from (f"note on `{check['name']}`: {note}" for note in notes)


def _saved(path: str) -> list[str] | None:
    with suppress(SpecError):
        return loader.read_source(Path(path)).text.splitlines()
    return None
