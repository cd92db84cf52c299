"""Numbers the long records that a trace repeats, so that their fields are printed once.

    b3: asking=Fetch#1(from=b3, to=b2, epoch=1, offset=0)
    network: - Fetch#1, + Reply(request=Fetch#1, answer=Nothing)

Equal texts get the same number, and each name of a record counts from 1.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Sequence

_SHORT = 30
"""The most characters of a record that is easier to read again than to look up."""

_START = re.compile(r"(\w+)\(")


def with_numbered_records(texts: Sequence[str]) -> list[str]:
    """Return the texts with `Name#1(fields)` for a repeated record, and later only `Name#1`."""
    counts = Counter[str]()
    labels: dict[tuple[str, str], str] = {}
    last_number = Counter[str]()

    def count(name: str, fields: str) -> str:
        counts[name + fields] += 1
        # A repetition will not show its fields, so the records among them do not count again.
        return _replaced(fields, count) if counts[name + fields] == 1 else ""

    def number(name: str, fields: str) -> str:
        if (name, fields) in labels:
            return labels[name, fields]
        label = name
        if counts[name + fields] > 1:
            last_number[name] += 1
            label = labels[name, fields] = f"{name}#{last_number[name]}"
        return label + _replaced(fields, number)

    for text in texts:
        _replaced(text, count)
    return [_replaced(text, number) for text in texts]


def _replaced(text: str, replace: Callable[[str, str], str]) -> str:
    """Replace each outermost long record by `replace` of its name and its fields in parentheses."""
    parts = []
    done = 0
    while start := _START.search(text, done):
        end = _after_parentheses(text, start.end())
        record = text[start.start() : end]
        if len(record) > _SHORT:
            record = replace(start[1], record.removeprefix(start[1]))
        parts += [text[done : start.start()], record]
        done = end
    return "".join([*parts, text[done:]])


def _after_parentheses(text: str, inside: int) -> int:
    """Return the position after the parenthesis that closes the one before `inside`."""
    depth = 1
    while depth and inside < len(text):
        depth += (text[inside] == "(") - (text[inside] == ")")
        inside += 1
    return inside
