"""The events of a command: all that it prints or records, as values that a worker can send."""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum, auto
from typing import Any, TypeAlias

from modelcheck.core.results.result import Status
from modelcheck.report.reports import Report
from modelcheck.support.diagnostics import Diagnostic, Label
from modelcheck.support.lazy_attrs import frozen


@frozen
class Text:
    """Lines to print, and whether an empty line separates them from their neighbours.

    status  that of the result, if this is a result line
    """

    text: str
    blank_before: bool = False
    blank_after: bool = False
    status: Status | None = None


@frozen
class Details:
    """The paragraphs below a report's result line. A trace that was printed before is left out."""

    report: Report


@frozen
class Diagnosed:
    """A diagnostic, with its text and with the exit code that applies if it is an error."""

    diagnostic: Diagnostic
    text: str
    code: int

    @property
    def key(self) -> str:
        """Of the diagnostics with the same key, only the first is printed and listed."""
        if self.diagnostic.id == "rejected-arguments":  # a wrong call is wrong for every check
            return self.text.partition("= note: in the ")[0]  # whichever check the note names
        return self.text


@frozen
class ExitCode:
    """The command must end with this exit code, or with a more severe one."""

    code: int


@frozen
class Counted:
    """A result that counts for the exit code and the summary line.

    is_selected  false for an additional result, such as that of a larger instance
    """

    report: Report
    is_selected: bool = True


@frozen
class Listed:
    """A report for the JSON document and the CI files.

    is_final  false if the next report with the same path and name replaces it
    """

    report: Report
    is_final: bool = False


@frozen
class Selected:
    """The number of checks or proofs that the command is to run, by path."""

    counts: Mapping[str, int]


@frozen
class Skipped:
    """A file that the command does not examine."""

    path: str
    reason: str


@frozen
class Noted:
    """A note for GitHub's annotations and the HTML report, which is no error and no warning."""

    note: Label


@frozen
class Remark:
    """A phrase at the end of the summary line."""

    text: str


@frozen
class FileData:
    """Keys for the JSON entry of a file. A list is appended to an earlier one with its key."""

    path: str
    data: Mapping[str, Any]


@frozen
class Answer:
    """A key of the JSON document, for a command that has no list of files. The last one counts."""

    key: str
    value: Any


class Milestone(Enum):
    """How far the command has come, which decides what is still written when it ends."""

    WORK_STARTED = auto()
    FILE_STARTED = auto()
    SUMMARIZED = auto()


Event: TypeAlias = (
    Text
    | Details
    | Diagnosed
    | ExitCode
    | Counted
    | Listed
    | Selected
    | Skipped
    | Noted
    | Remark
    | FileData
    | Answer
    | Milestone
)
