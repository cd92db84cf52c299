"""Source files, and spans of characters in them.

A `Source` is one file as it was read. A `Span` is a half-open range of its
characters; every tree and every expression carries one, so that a diagnostic or a
trace can point at the user's own text.
"""

from __future__ import annotations

import os
from bisect import bisect_right
from functools import cached_property
from pathlib import PurePath

from attrs import field

from modelcheck.support.lazy_attrs import define, frozen


class NotAModelFile(Exception):
    """An import leads to a file that must not be read: its real path does not end in `.model`."""


def is_local(path: str) -> bool:
    """Return true if a path is absolute or begins with `./` or `../`, so that it is not shipped."""
    return bool(PurePath(path).anchor) or path.replace(os.sep, "/").startswith(("./", "../"))


def real_path(path: str | os.PathLike[str]) -> str:
    """Return what identifies a file: its absolute path without symbolic links and `..`."""
    try:
        return os.path.realpath(path)
    except OSError, ValueError:  # the working directory is gone, or no file can have this name
        return os.fspath(path)


@define(eq=False)
class Source:
    """A source file: its path as the user wrote it, and its text.

    Sources are compared by identity: two reads of one file are two sources.
    """

    path: str
    text: str

    @cached_property
    def real_path(self) -> str:
        """The identity of the file, which is equal for all spellings of its path."""
        return real_path(self.path)

    @cached_property
    def _line_starts(self) -> list[int]:
        return [0] + [i + 1 for i, character in enumerate(self.text) if character == "\n"]

    @property
    def line_count(self) -> int:
        """The number of lines; an empty text has one."""
        return len(self._line_starts)

    def position(self, offset: int) -> tuple[int, int]:
        """Line and column of a character, both from 1."""
        line = bisect_right(self._line_starts, offset)
        return line, offset - self._line_starts[line - 1] + 1

    def line(self, number: int) -> str:
        """The text of line `number` (from 1), without its line end."""
        start = self._line_starts[number - 1]
        end = self._line_starts[number] if number < self.line_count else len(self.text)
        return self.text[start:end].rstrip("\r\n")

    def line_start(self, number: int) -> int:
        """The offset of the first character of line `number` (from 1)."""
        return self._line_starts[number - 1]


@frozen
class Span:
    """A range of characters in a source file, from `start` up to but excluding `end`."""

    source: Source = field(repr=False)
    start: int
    end: int

    @property
    def text(self) -> str:
        """The source text that the span covers."""
        return self.source.text[self.start : self.end]

    @property
    def line(self) -> int:
        """The line, from 1, on which the span starts."""
        return self.source.position(self.start)[0]

    def contains(self, other: Span) -> bool:
        """Return true if `other` lies within this span, in the same source."""
        return self.source is other.source and self.start <= other.start and other.end <= self.end

    def overlaps(self, other: Span) -> bool:
        """Return true if the two spans share a character."""
        return self.source is other.source and self.start < other.end and other.start < self.end

    def to(self, other: Span) -> Span:
        """Return the smallest span that covers this span and `other`, which has the same source."""
        return Span(self.source, min(self.start, other.start), max(self.end, other.end))


@frozen
class Spanned:
    """The base class of values that may carry the source span from which they were built.

    The span takes no part in equality or printing: golden tests, caches and
    the comparison of expressions must not depend on whitespace.
    """

    span: Span | None = field(default=None, eq=False, repr=False, kw_only=True)


@frozen
class Documented(Spanned):
    """The base class of values that may carry a source span and a doc comment."""

    doc: str | None = field(default=None, eq=False, repr=False, kw_only=True)


def one_line(span: Span) -> Span:
    """Return the span of just the first line of a span, such as a declaration's header."""
    first = span.text.split("\n", 1)[0].rstrip()
    return Span(span.source, span.start, span.start + len(first))
