"""Adds terminal colours to finished reports.

Regular expressions find the text to highlight, so reports need not know about colour, and their
text is the same with and without it.
"""

from __future__ import annotations

import io
import os
import re
from collections.abc import Mapping
from typing import Literal, TextIO, TypeAlias

Color: TypeAlias = Literal["auto", "always", "never"]

_STYLES = {
    "error": "bold red",
    "warning": "bold yellow",
    "good": "green",
    "bad": "bold red",
    "open": "bold yellow",
    "fault": "yellow",
    "frame": "blue",
    "mark": "bold red",
    "dashes": "blue",
    "kind": "bold",
}

_PATTERNS = (
    r"(?m)^(?P<error>(error|violated|unproved)\[[a-z-]+\]):",
    r"(?m)^(?P<warning>warning\[[a-z-]+\]):",
    r"(?m)^((?P<good>PASS|XFAIL|SAMPLED)|(?P<bad>FAIL)|(?P<open>UNDECIDED))  ",
    r"(?m)^(?P<bad>FAILED) ",
    r"  (?P<bad>FAIL): ",  # a cell of a matrix
    r"(?m)^(?P<kind>\S+):$",  # the heading of a file
    r"(?m)^(?P<kind>changed)  ",
    r"(?m)^(?P<fault> *\d+! .*)$",
    r"(?m)^(?P<bad>>[ \d].*)$",  # the deciding step, and its row
    r"(?m)^(?P<frame> *(-->|:::)) ",
    r"(?m)^(?P<frame> *\d* \|)",
    r"(?m)^ +(?P<kind>= (note|help|reproduce):)",
)

_SUMMARY = re.compile(
    r"(?m)^[\d,]+ (passed|sampled|failed( as expected)?|undecided|not run|errors?)"
    r"(, [\w, ]+)? in [\d.]+ s"
)
_COUNTS = {
    "good": r"\d[\d,]* (passed|sampled|failed as expected)",
    "bad": r"\d[\d,]* (failed(?! as expected)|errors?)",
    "open": r"\d[\d,]* (undecided|not run)|stopped early",
}

_MARKS = re.compile(r"(?m)^ +\| ([ ^-]*[-^](?=[ ^-]|$)[ ^-]*)")


def wants_color(stream: TextIO, choice: Color, environment: Mapping[str, str] = os.environ) -> bool:
    """Return true if output to `stream` should be coloured.

    An explicit choice wins, then NO_COLOR, then FORCE_COLOR, each if not empty; otherwise colour is
    used if the stream is a terminal.
    """
    if choice != "auto":
        return choice == "always"
    if environment.get("NO_COLOR"):
        return False
    if environment.get("FORCE_COLOR"):
        return True
    return stream.isatty() and environment.get("TERM") != "dumb"


def paint(text: str) -> str:
    """Add ANSI colour codes to the text of a report."""
    from rich.console import Console
    from rich.text import Text
    from rich.theme import Theme

    styled = Text(text, end="")
    for pattern in _PATTERNS:
        styled.highlight_regex(pattern, style_prefix="modelcheck.")
    for line in _SUMMARY.finditer(text):
        for name, pattern in _COUNTS.items():
            for count in re.compile(pattern).finditer(text, *line.span()):
                styled.stylize(f"modelcheck.{name}", *count.span())
    for row in _MARKS.finditer(text):
        for run in re.finditer(r"\^+|-+", row[1]):
            style = "modelcheck.mark" if run[0].startswith("^") else "modelcheck.dashes"
            styled.stylize(style, row.start(1) + run.start(), row.start(1) + run.end())
    console = Console(
        file=io.StringIO(),
        force_terminal=True,
        color_system="standard",
        theme=Theme({f"modelcheck.{name}": style for name, style in _STYLES.items()}),
        width=10_000,
        legacy_windows=False,
        no_color=False,
        _environ={},
    )
    with console.capture() as capture:
        console.print(styled, soft_wrap=True, end="")
    return capture.get()
