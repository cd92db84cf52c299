"""`OldRead`: a line that reads a variable below a write to it, and so gets the old value."""

from __future__ import annotations

from typing import NamedTuple

from modelcheck.support.source import Span


class OldRead(NamedTuple):
    """The subject of a `read-below-write` warning that is shown only beside a symptom.

    variable  its full name
    line      the first line of the statement or condition that reads it
    written   the statement above it that may write it
    """

    variable: str
    line: Span
    written: Span
