"""Takes plain data apart, and carries a value from one run over to another."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Hashable, Mapping
from datetime import date, datetime, timedelta
from decimal import Decimal
from os import lstat  # this name escapes the hooks, for which it would be a contact of the call
from os.path import dirname
from pathlib import Path, PurePath
from typing import Any, Final, TypeAlias
from uuid import UUID

Steps: TypeAlias = tuple[Hashable, ...]
"""The way to a part of a value."""

SCALARS: Final = frozenset({str, bytes, int, float, UUID, Decimal, date, datetime, type(Path())})

_DEEPEST = 6
_SHORTEST_GIVEN = 4
"""A shorter text occurs inside others by chance."""

_PATH = re.compile(r"(?:[A-Za-z]:)?(?:[/\\][^\s/\\'\"?:\0]+){2,}")
_PORT = re.compile(r"\b\d{2,5}\b")


def mapped(value: Any, change: Callable[[Steps, Any], Any], steps: Steps = ()) -> Any:
    """Apply a function to the scalars in a value. Only what has a changed part is copied.

    >>> mapped({"a": [1, None]}, lambda steps, part: part * 2)
    {'aa': [2, None]}
    """
    kind = type(value)  # `isinstance` would wake a lazy proxy
    if kind in SCALARS:
        return change(steps, value)
    if len(steps) > _DEEPEST or kind not in (dict, list, tuple, set, frozenset):
        return value
    old = list(value.items() if kind is dict else value)
    if kind in (set, frozenset):
        old.sort(key=lambda part: text_of(part) if type(part) in SCALARS else "")
    new = [mapped(part, change, (*steps, number)) for number, part in enumerate(old)]
    return value if all(a is b for a, b in zip(old, new, strict=True)) else kind(new)


def text_of(value: object) -> str:
    """Return the text of a scalar."""
    if type(value) is int and value.bit_length() > 4096:  # `str` rejects a very long number
        return hex(value)
    return value.decode("latin-1") if isinstance(value, bytes) else str(value)


def altered(value: Any) -> Any:
    """Return another scalar of the same type."""
    match value:
        case UUID():
            return UUID(int=value.int ^ 1)
        case date():
            return value - timedelta(days=1)
        case bytes():
            return value + b"2"
        case str() | PurePath():
            return type(value)(f"{value}2")
        case _:
            return value + 1


def handles_in(value: object, ports: Collection[int]) -> list[object]:
    """Return the ports and the existing paths in a scalar. Each process has its own."""
    text = text_of(value)
    found: list[object] = [int(port) for port in _PORT.findall(text) if int(port) in ports]
    for path in _PATH.findall(text):
        while dirname(path) != path and not _exists(path):
            path = dirname(path)
        if dirname(path) != path:
            found.append(path)
    return found


def _exists(path: str) -> bool:
    try:
        lstat(path)
    except OSError, ValueError:
        return False
    return True


def translated(value: Any, source: Mapping[str, Any], target: Mapping[str, Any]) -> Any:
    """Return what a scalar would be with the given values of another run.

    >>> translated("charge-7c1e", {"order": "7c1e"}, {"order": "90ab"})
    'charge-90ab'
    """
    texts = {}
    for name, old in source.items():
        if (new := target.get(name, old)) == old:
            continue
        if type(old) is type(value) and old == value:
            return new
        if len(text_of(old)) >= _SHORTEST_GIVEN:
            texts[text_of(old)] = text_of(new)
        if isinstance(old, UUID) and isinstance(new, UUID):
            texts[old.hex] = new.hex
    if not texts or not isinstance(value, str | bytes | PurePath):
        return value
    pattern = "|".join(map(re.escape, sorted(texts, key=len, reverse=True)))
    text = re.sub(pattern, lambda match: texts[match[0]], text_of(value))
    return text.encode("latin-1", "replace") if isinstance(value, bytes) else type(value)(text)
