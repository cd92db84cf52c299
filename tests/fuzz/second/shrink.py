"""Leaves out of a drawn protocol what a difference does not need."""

from __future__ import annotations

from collections.abc import Iterator

from attrs import evolve

from .compare import by_python, differences
from .part import Part
from .protocol import Protocol


def shrunk(protocol: Protocol, what: list[str]) -> Protocol:
    """The same differences in a protocol of which no part can be left out or made simpler."""
    found = True
    while found:
        found = False
        for whole in simpler(protocol.whole):
            one = evolve(protocol, whole=whole)
            if _differ(one) == what:
                protocol, found = one, True
                break
    return protocol


def _differ(protocol: Protocol) -> list[str] | None:
    try:
        right = by_python(protocol)
    except Exception:  # something is used that was left out
        return None
    return None if right is None else differences(protocol, right)


def simpler(part: Part) -> Iterator[Part]:
    """The piece with less in it: the greatest savings first."""
    if part.model == "$&":
        size = len(part.parts)
        while size:
            for start in range(0, len(part.parts), size):
                yield evolve(part, parts=part.parts[:start] + part.parts[start + size :])
            size //= 2
    if part.kind is not None:
        yield from (one for one in within(part) if one.kind == part.kind)
    for place, inner in enumerate(part.parts):
        for one in simpler(inner):
            yield evolve(part, parts=(*part.parts[:place], one, *part.parts[place + 1 :]))


def within(part: Part) -> Iterator[Part]:
    """The pieces of a piece, and theirs."""
    for inner in part.parts:
        yield inner
        yield from within(inner)
