"""Reads the maps of an EDN file, each with the line on which it begins.

The package edn_format parses the values. It gives no positions, so this module first finds where
each map begins and ends, by matching brackets outside strings and comments.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence, Set
from itertools import islice
from typing import Any, NamedTuple

import edn_format

from modelcheck.conformance.histories.jepsen import is_jepsen
from modelcheck.conformance.histories.reading import is_event
from modelcheck.conformance.records.json_lines import JsonLine, RepeatedKey, unique_keys
from modelcheck.support.diagnostics import Diagnostic, Label, SpecError
from modelcheck.support.source import Source, Span
from modelcheck.support.stopping import poll

_TAG = r"#[A-Za-z][^\s,\[\]{}()\"]*"
_TEXT = r'"[^"\\]*(?:\\.[^"\\]*)*"|\\.|;[^\n]*'
"""A string, a character or a comment, in which a bracket means nothing."""

_TOKEN = re.compile(rf'{_TEXT}|[\[\]{{}}()"]', re.DOTALL)
_BETWEEN_MAPS = re.compile(rf"(?:[\s,]+|;[^\n]*|{_TAG}(?=\s*{{))*+")
_TEXT_OR_TAG = re.compile(rf"({_TEXT})|(?<![^\s,\[\]{{}}()]){_TAG}|\r", re.DOTALL)
_CLOSING = {"[": "]", "(": ")", "{": "}"}

_BATCH = 5000
"""The parser builds its tables anew for each call, so it gets this many maps at once."""

_ADVICE = "give the file that Jepsen has written, such as `history.edn`, without changes"


class _Map(NamedTuple):
    start: int
    text: str


def edn_lines(source: Source, *, only_jepsen: bool) -> Iterator[JsonLine]:
    """Yield the maps of a file, or of its one vector or list, as JSON data. Raises SpecError.

    Keywords become strings, and tags such as `#jepsen.history.Op` are dropped.

    only_jepsen  true if a map that is no operation of Jepsen is an error
    """
    maps = _maps(source)
    number = 1
    counted = 0
    while batch := list(islice(maps, _BATCH)):
        for each, items in zip(batch, _parsed(source, batch), strict=True):
            number += source.text.count("\n", counted, each.start)
            counted = each.start
            data = _operation(source, each.start, items)
            if only_jepsen and (not is_jepsen(data) or is_event(data)):
                headline = "this is not an operation of Jepsen, with `:f` and `:type`"
                raise _invalid(source, each.start, headline)
            text = each.text.splitlines()[0]
            yield JsonLine(source.path, number, each.start, text, data, as_json=json.dumps(data))


def _maps(source: Source) -> Iterator[_Map]:
    text = source.text
    position = _skip(text, 0)
    closing = _CLOSING[text[position]] if text.startswith(("[", "("), position) else ""
    position = _skip(text, position + len(closing))
    while text.startswith("{", position):
        poll()
        end = _end_of_map(source, position)
        yield _Map(position, text[position:end])
        position = _skip(text, end)
    if closing and position == len(text):
        last = len(text.rstrip()) - 1
        raise _invalid(source, last, f"the file ends before the `{closing}` of its history")
    if closing and text.startswith(closing, position):
        position = _skip(text, position + 1)
    if position < len(text):
        raise _invalid(source, position, "expected an operation, such as {:type :invoke ...}")


def _skip(text: str, position: int) -> int:
    found = _BETWEEN_MAPS.match(text, position)
    assert found is not None, "it matches the empty text"
    return found.end()


def _end_of_map(source: Source, start: int) -> int:
    expected = []
    for token in _TOKEN.finditer(source.text, start):
        if token[0] in _CLOSING:
            expected.append(_CLOSING[token[0]])
        elif token[0] == '"':
            break  # a string without an end
        elif token[0] in ("]", ")", "}"):
            if token[0] != (closing := expected.pop()):
                headline = f"this operation has a `{token[0]}` where a `{closing}` is missing"
                raise _invalid(source, start, headline)
            if not expected:
                return token.end()
    raise _invalid(source, start, "the file ends before this operation does")


def _parsed(source: Source, batch: Sequence[_Map]) -> list[list[Any]]:
    """Parse maps to their keys and values. If that fails, find the invalid one by bisection."""
    poll()
    # As a map, the parser would keep only the last value of a repeated key.
    vectors = "\n".join(f"[{each.text[1:-1]}]" for each in batch)
    text = _TEXT_OR_TAG.sub(lambda found: found[1] or " ", vectors)
    try:
        return [_as_json(each) for each in edn_format.loads_all(text, write_ply_tables=False)]
    # The parser passes on whatever the conversion of a number, a tag or a set raises.
    except (ArithmeticError, RuntimeError, TypeError, ValueError, edn_format.EDNDecodeError):
        if len(batch) == 1:
            raise _invalid(source, batch[0].start, "this operation is not valid EDN") from None
    middle = len(batch) // 2
    return _parsed(source, batch[:middle]) + _parsed(source, batch[middle:])


def _operation(source: Source, start: int, items: list[Any]) -> dict[str, Any]:
    if len(items) % 2:
        raise _invalid(source, start, "this operation is not valid EDN: a key has no value")
    try:
        return unique_keys(list(zip(map(_key, items[::2]), items[1::2], strict=True)))
    except RepeatedKey as error:
        raise _invalid(source, start, f"this operation has the key `{error}` twice") from None


def _as_json(value: object) -> Any:
    if value is None or isinstance(value, str | int | float):
        return value
    if isinstance(value, edn_format.Keyword | edn_format.Symbol):
        return value.name
    if isinstance(value, Mapping):
        return {_key(key): _as_json(item) for key, item in value.items()}
    if isinstance(value, Set):
        return sorted(map(_as_json, value), key=json.dumps)
    if isinstance(value, Sequence):
        return [_as_json(each) for each in value]
    return str(value)


def _key(key: object) -> str:
    data = _as_json(key)
    return data if isinstance(data, str) else json.dumps(data)


def _invalid(source: Source, position: int, headline: str) -> SpecError:
    at = Label(Span(source, position, position + 1))
    return SpecError([Diagnostic("invalid-edn", headline, at, help=(_ADVICE,))])
