"""Reads the records of a history from JSON lines, a JSON array or EDN, whichever a file has."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator

from modelcheck.conformance.records.json_lines import (
    JsonLine,
    JsonLines,
    RepeatedKey,
    decode_unique,
)
from modelcheck.conformance.records.translation import Translate
from modelcheck.support.diagnostics import Diagnostic, Label, SpecError
from modelcheck.support.source import Source, Span
from modelcheck.support.stopping import poll

_EDN = re.compile(r"(?:[\s,\[(]|;[^\n]*)*+(?:#[\w./-]+\s*)?\{[\s,]*:")
_JSON_ARRAY = re.compile(r'\s*\[\s*(?=\{\s*")')
_AFTER_ELEMENT = re.compile(r"\s*(?:,\s*|(?P<end>\]\s*\Z))")

_HEAD = 1 << 16
"""The format is recognised by this many bytes."""


def records(log: JsonLines, translate: Translate | None) -> Iterator[JsonLine]:
    """Yield the records of a file, or the events that they are translated to. Raises SpecError.

    A record without events gives one line without data. Only JSON lines are read as a stream.
    """
    head = log.head(_HEAD)
    lines = iter(log)
    if _EDN.match(head):
        from modelcheck.conformance.histories.edn import edn_lines  # its parser is slow to import

        lines = edn_lines(log.source(), only_jepsen=translate is None)
    elif _JSON_ARRAY.match(head):
        lines = _elements(log.source())
    if translate is None:
        return lines
    return (
        line._replace(data=event, is_translated=True)
        for line in lines
        for event in translate(line) or [{}]
    )


def _elements(source: Source) -> Iterator[JsonLine]:
    text = source.text
    opening = _JSON_ARRAY.match(text)
    assert opening is not None
    start = opening.end()
    number = 1
    counted = 0
    while True:
        poll()
        try:
            data, end = decode_unique(text, start)
        except json.JSONDecodeError as error:
            raise _invalid(source, error.pos, error.msg.lower().removesuffix(" at")) from None
        except RepeatedKey as error:
            raise _invalid(source, start, f"an object has the key `{error}` twice") from None
        except (RecursionError, ValueError):
            raise _invalid(source, start, "too deep a value, or too long a number") from None
        if not isinstance(data, dict):
            raise _invalid(source, start, "expected an object")
        number += text.count("\n", counted, start)
        counted = start
        yield JsonLine(source.path, number, start, " ".join(text[start:end].splitlines()), data)
        following = _AFTER_ELEMENT.match(text, end)
        if following is None:
            raise _invalid(source, end, "expected a comma, or a `]` that ends the file")
        if following["end"]:
            return
        start = following.end()


def _invalid(source: Source, position: int, reason: str) -> SpecError:
    position = min(position, len(source.text.rstrip()) - 1)
    at = Label(Span(source, position, position + 1))
    advice = "write one complete array of objects, or one object on each line"
    return SpecError([Diagnostic("invalid-json", f"invalid JSON: {reason}", at, help=(advice,))])
