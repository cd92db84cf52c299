"""Reads files with one JSON object on each line as a stream, and locates their errors."""

from __future__ import annotations

import json
import os
import shutil
import stat
import sys
import tempfile
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import nullcontext, suppress
from typing import IO, Any, NamedTuple

from modelcheck.conformance.records.errors import BadValue
from modelcheck.support.decoding import text_of
from modelcheck.support.diagnostics import Diagnostic, Label, SpecError
from modelcheck.support.source import Source, Span
from modelcheck.support.stopping import poll
from modelcheck.support.text import clipped

LONGEST_LINE = 1 << 24
"""The maximum length of a line, in bytes."""

_decode = json.JSONDecoder().raw_decode
_BLANK = " \t\r\n"

_LONGEST_TRANSLATION = 300

KINDS = ("step", "steps", "after")
"""A line needs one of these fields to be an event."""

EVENT_FIELDS = frozenset({*KINDS, "args", "return", "time", "key", "maybe"})
"""The fields of an event."""


def is_event(data: Mapping[str, Any]) -> bool:
    """Return true for a line with a step, a list of steps, or a state."""
    return (
        "step" in data or isinstance(data.get("steps"), list) or isinstance(data.get("after"), dict)
    )


class RepeatedKey(Exception):
    """Raised by `unique_keys`. The argument is the key."""


def unique_keys(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    """Build a JSON object, as an `object_pairs_hook`. Raises RepeatedKey."""
    data = dict(pairs)
    if len(data) < len(pairs):
        raise RepeatedKey(Counter(key for key, _ in pairs).most_common(1)[0][0])
    return data


_decode_unique = json.JSONDecoder(object_pairs_hook=unique_keys).raw_decode


def _decode_checked(text: str, start: int) -> tuple[Any, int]:
    """Decode a line. Raises RepeatedKey only for a key in the fields of an event."""
    try:
        return _decode_unique(text, start)
    except RepeatedKey:
        data, end = _decode(text, start)
    if isinstance(data, dict) and not data.keys().isdisjoint(KINDS):
        # Decode each object as a tuple of pairs, which keeps repeated keys. Then visit the objects
        # in the fields that are read; `pending` grows during the loop.
        pairs, _ = json.JSONDecoder(object_pairs_hook=tuple).raw_decode(text, start)
        pending: list[Any] = [tuple(pair for pair in pairs if pair[0] in EVENT_FIELDS)]
        for value in pending:
            if isinstance(value, tuple):
                pending += unique_keys(list(value)).values()
            elif isinstance(value, list):
                pending += value
    return data, end


class JsonLine(NamedTuple):
    """One line of a file of JSON lines.

    number  counted from 1
    offset  the position of its first byte in the file
    text    without the line end
    data    the decoded object, or an event that it was translated to
    """

    path: str
    number: int
    offset: int
    text: str
    data: dict[str, Any]
    is_translated: bool = False

    def record(self) -> dict[str, Any]:
        """Decode the object in `text` anew. It is not `data` if the line was translated."""
        record: dict[str, Any] = json.loads(self.text)
        return record

    def unread(self) -> dict[str, Any]:
        """Return the fields of the record that the format of events gives no meaning."""
        if self.is_translated:
            return self.record()
        return {name: value for name, value in self.data.items() if name not in EVENT_FIELDS}

    def key(self) -> str | None:
        """Return the `key` of an event as JSON text; None if it has none. Raises BadValue."""
        if "key" not in self.data:
            return None
        if type(self.data["key"]) not in (str, int):
            raise BadValue("`key` is neither a string nor an integer", 'write "key": "user-7"')
        return json.dumps(str(self.data["key"]), ensure_ascii=False)

    def label(self, subject: object = None, within: str | None = None) -> Label:
        """Build the label of a diagnostic about this line.

        subject  the key or value to underline; the whole line if it is None or cannot be found
        within   the key of the object after which the search for `subject` starts
        """
        start = 0 if within is None else max(0, self.text.find(json.dumps(within)))
        spellings = list(_spellings(subject))
        if start:
            spellings.append(json.dumps(within))
        for spelling in spellings:
            if (found := self.text.find(spelling, start)) >= 0:
                end = found + len(spelling)
                return Label(line_span(self.path, self.number, self.text, found, end))
        return Label(line_span(self.path, self.number, self.text))


def invalid_event(line: JsonLine, error: BadValue, field: str | None = None) -> SpecError:
    """Build the error for a line that does not fit the format or the model."""
    at = line.label(error.subject, field)
    notes = (f"it was read as {shown_translation(line.data)}",) if line.is_translated else ()
    return SpecError([Diagnostic("invalid-event", str(error), at, notes=notes, help=(error.help,))])


def shown_translation(event: Mapping[str, Any]) -> str:
    """Format the event that a record was translated to."""
    return clipped(json.dumps(event, ensure_ascii=False, default=float), _LONGEST_TRANSLATION)


class JsonLines:
    """An open file of JSON lines that can be read more than once. Use it in a `with` statement.

    The path `-` is the standard input. A pipe is first copied to a temporary file. All methods
    raise SpecError for a file that cannot be read and for a line that is not a JSON object.
    """

    def __init__(self, path: str | os.PathLike[str]) -> None:
        self.path = os.fspath(path)
        try:
            self._file = _open_seekable(self.path)
        except (OSError, ValueError) as error:
            raise self._unreadable(error) from None

    def __enter__(self) -> JsonLines:
        return self

    def __exit__(self, *_: object) -> None:
        self._file.close()

    def __iter__(self) -> Iterator[JsonLine]:
        """Yield the lines from the start of the file, except blank ones. Can raise OutOfTime."""
        number = offset = 0
        while raw := self._read(offset):
            poll()
            number += 1
            if not raw.isspace():
                yield self._parse(raw, number, offset, _decode_checked)
            offset += len(raw)

    def line_at(self, offset: int, number: int) -> JsonLine:
        """Read a line again, given the `offset` and the `number` that it had."""
        return self._parse(self._read(offset), number, offset, _decode)

    def _read(self, offset: int) -> bytes:
        """Read the line at an offset."""
        try:
            self._file.seek(offset)
            return self._file.readline(LONGEST_LINE + 1)
        except OSError as error:
            raise self._unreadable(error) from None

    def _unreadable(self, error: Exception) -> SpecError:
        reason = (getattr(error, "strerror", None) or str(error)).lower()
        return SpecError([Diagnostic("unreadable-file", f"cannot read `{self.path}`: {reason}")])

    def _parse(
        self, raw: bytes, number: int, offset: int, decode: Callable[[str, int], tuple[Any, int]]
    ) -> JsonLine:
        if len(raw) > LONGEST_LINE:
            start = text_of(raw[:60], "replace")
            raise self._invalid(f"the line is longer than {LONGEST_LINE:,} bytes", number, start, 0)
        try:
            text = text_of(raw).rstrip(_BLANK)
        except UnicodeDecodeError as error:
            raise self._not_utf8(error.object, number, error.start) from None
        try:
            data, end = decode(text, len(text) - len(text.lstrip(_BLANK)))
        except RepeatedKey as error:
            spelling = json.dumps(error.args[0], ensure_ascii=False)
            column = max(0, text.rfind(spelling))
            at = Label(line_span(self.path, number, text, column, column + len(spelling)))
            headline = f"an object has the key {spelling} twice"
            advice = "give each key once, and write each event on a line of its own"
            raise SpecError([Diagnostic("invalid-json", headline, at, help=(advice,))]) from None
        except json.JSONDecodeError as error:
            if error.pos >= len(text) or error.msg.startswith("Unterminated"):
                headline = "the line ends before its JSON object does"
                raise self._invalid(headline, number, text, len(text) - 1) from None
            reason = error.msg[0].lower() + error.msg[1:].removesuffix(" at")
            raise self._invalid(f"invalid JSON: {reason}", number, text, error.pos) from None
        except RecursionError, ValueError:
            headline = "the line is nested too deeply, or has too long a number"
            raise self._invalid(headline, number, text, 0) from None
        if end < len(text):
            raise self._invalid("the line continues after its JSON value", number, text, end)
        if not isinstance(data, dict):
            raise self._invalid("the line is not a JSON object", number, text, 0)
        return JsonLine(self.path, number, offset, text, data)

    def _invalid(self, headline: str, number: int, text: str, column: int) -> SpecError:
        column = max(0, column)
        at = Label(line_span(self.path, number, text, column, column + 1))
        advice = "write one complete JSON object on each line"
        return SpecError([Diagnostic("invalid-json", headline, at, help=(advice,))])

    def _not_utf8(self, raw: bytes, number: int, position: int) -> SpecError:
        text = raw.decode("utf-8", "replace").rstrip(_BLANK)
        column = len(raw[:position].decode("utf-8"))
        at = Label(
            line_span(self.path, number, text, column, column + 1), f"byte {raw[position]:#x}"
        )
        advice = "write the log as UTF-8, without compression"
        return SpecError([Diagnostic("not-utf8", "the file is not UTF-8 text", at, help=(advice,))])


def distinct_files(paths: Iterable[str | os.PathLike[str]]) -> list[str]:
    """Return the first path of each file. Reading a file twice would duplicate its events."""
    first: dict[str, str] = {}
    for given_path in paths:
        identity = path = os.fspath(given_path)
        with suppress(ValueError):  # `JsonLines` reports an invalid path
            identity = path if path == "-" else os.path.realpath(path)
        first.setdefault(identity, path)
    return list(first.values())


def _open_seekable(path: str) -> IO[bytes]:
    if path != "-" and stat.S_ISREG(os.stat(path).st_mode):
        return open(path, "rb")
    with nullcontext(sys.stdin.buffer) if path == "-" else open(path, "rb") as stream:
        copy = tempfile.TemporaryFile()  # noqa: SIM115  (the caller closes it)
        shutil.copyfileobj(stream, copy)
    return copy


def line_span(path: str, number: int, text: str, start: int = 0, end: int | None = None) -> Span:
    """Build a span in a source that has only this line, preceded by empty ones."""
    before = "\n" * (number - 1)
    return Span(Source(path, before + text), len(before) + start, len(before + text[:end]))


def _spellings(subject: object) -> Iterator[str]:
    """Yield the usual ways in which a value is written as JSON."""
    if subject is not None:
        for separators in ((", ", ": "), (",", ":")):
            for ascii_only in (False, True):
                yield json.dumps(subject, separators=separators, ensure_ascii=ascii_only)
