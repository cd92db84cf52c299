"""Patterns for the arguments of an action, in which None stands for any value."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.model.values import Value

Wanted = Sequence["Value | None"]
"""A pattern for the arguments of an action: one value each, where None matches anything."""


def fits(arguments: Sequence[Value], wanted: Wanted) -> bool:
    """Return true if the arguments chosen so far match the pattern `wanted`."""
    pairs = zip(arguments, wanted, strict=False)
    return all(expected is None or expected == value for value, expected in pairs)
