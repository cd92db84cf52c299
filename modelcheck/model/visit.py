"""Walks and rebuilds terms and statements, and finds what they depend on."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import cache
from typing import Any

from attrs import evolve, fields, has

from modelcheck.model.terms import Parameter, Read
from modelcheck.model.types import Sort


def children(part: Any, *, called: bool = True) -> Sequence[Any]:
    """What a term, statement, binder or tuple directly consists of; not its type or variable.

    called  whether a call consists of its `let` or effect too
    """
    if isinstance(part, tuple):
        return part
    return [getattr(part, name) for name in _inner_fields(part.__class__, called) or ()]


@cache
def _inner_fields(kind: Any, called: bool) -> list[str] | None:
    """None for what is no node, such as a number."""
    aside = ("type", "variable") if called else ("type", "variable", "function", "effect")
    return [name for name in _fields(kind) if name not in aside] if has(kind) else None


def walk(part: Any, *, called: bool = True) -> Iterator[Any]:
    """The terms, statements and binders in a part, each once, outer ones first."""
    seen, waiting = set[int](), [part]
    while waiting:
        node = waiting.pop()
        if isinstance(node, tuple):
            waiting += node[::-1]
        elif (names := _inner_fields(node.__class__, called)) is not None and id(node) not in seen:
            seen.add(id(node))
            for name in reversed(names):
                waiting.append(getattr(node, name))
            yield node


def rebuilt(part: Any, put: Callable[[Any], Any]) -> Any:
    """The part with `put` applied to all that it directly consists of, types included."""
    if isinstance(part, tuple):
        return tuple(map(put, part))
    changes = {name: put(getattr(part, name)) for name in _fields(part.__class__)}
    return evolve(part, **changes) if changes else part


@cache
def _fields(kind: Any) -> list[str]:
    return [f.name for f in fields(kind) if f.name not in ("span", "doc")] if has(kind) else []


def dependence(part: object) -> str | None:
    """The first parameter, sort without a size or variable that a term, domain or type needs.

    None if it has its value, or its values, as it stands. Functions are looked into.
    """
    for each in _open_parts(part):
        return each.variable.name if isinstance(each, Read) else each.name
    return None


def dependencies(part: object) -> set[str]:
    """The names of all that `dependence` could give."""
    parts = _open_parts(part)
    return {each.variable.name if isinstance(each, Read) else each.name for each in parts}


def read_in(part: object) -> str | None:
    """The name of the first variable that a term or domain reads; None if it reads none."""
    reads = (each for each in _open_parts(part) if isinstance(each, Read))
    return next((each.variable.name for each in reads), None)


def _open_parts(part: Any) -> Iterator[Parameter | Sort | Read]:
    match part:
        case Parameter() | Sort(_, None) | Read():
            yield part
        case tuple():
            for each in part:
                yield from _open_parts(each)
        case _:
            for name in _fields(part.__class__):
                yield from _open_parts(getattr(part, name))
