"""The values of the command-line options that several commands share, in four typed groups.

`options.py` declares these options, and `invocation.py` uses their values. The default of a field
is the value for a command that does not have the option. The groups are named tuples, so that
`--help` need not import attrs.
"""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Literal, NamedTuple, TypeAlias

if TYPE_CHECKING:
    from modelcheck.report.color import Color


class SettingsGroup(NamedTuple):
    """The options that override the settings of a check.

    definitions  the name and the expression of each `-D`
    """

    definitions: tuple[tuple[str, str], ...] = ()
    without: tuple[str, ...] = ()
    faults: str | None = None


class LimitsGroup(NamedTuple):
    """The options that stop the work early. None means that the option was not given."""

    states: int | None = None
    depth: int | None = None
    seconds: float | None = None
    total_seconds: float | None = None
    memory: int | None = None


class SearchGroup(NamedTuple):
    """The options that say how and where a search runs.

    disk  a folder, true for a temporary folder, or false to stop when memory is full
    """

    disk: Path | bool = False
    threads: int | None = None
    checkpoint: Path | None = None
    cluster: str | None = None
    hand_over: int | None = None
    keep_going: bool = False
    engine: Literal["native", "reference"] = "native"
    symmetry: Literal["on", "off"] = "on"


class OutputGroup(NamedTuple):
    """The options that say what is printed, and which report files are written."""

    format_: str = "text"
    color: Color = "auto"
    stats: bool = False
    junit: Path | None = None
    sarif: Path | None = None
    markdown: Path | None = None
    html_report: Path | None = None
    appends_html: bool = False


OptionGroup: TypeAlias = SettingsGroup | LimitsGroup | SearchGroup | OutputGroup
