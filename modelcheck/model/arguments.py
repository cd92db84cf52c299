"""Patterns for the arguments of an action, in which None stands for any value."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.model.values import Value

Wanted = Sequence["Value | None"]
"""Values for the arguments of an action, None for any."""


def fits(arguments: Sequence[Value], wanted: Wanted) -> bool:
    """Whether the arguments, or those that were chosen, are the wanted ones."""
    pairs = zip(arguments, wanted, strict=False)
    return all(asked is None or asked == value for value, asked in pairs)
