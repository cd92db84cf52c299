"""Capacities that a file leaves to the run: of collections without `up to`, and of `int`."""

from __future__ import annotations

from typing import NamedTuple

SIZES: dict[str, tuple[int, ...]] = {
    "capacity": (3, 7, 15, 31, 63, 127, 255),
    "range": tuple(4**n for n in range(1, 9)),
}
"""The sizes that are tried, by the error of too small a one. A range of size n is -n..n - 1."""

AMPLE = {"capacity": 15, "range": 1024}
"""For whatever takes steps without a search."""


class Inferred(NamedTuple):
    """The numbers (`range`) or the collections (`capacity`) in a variable or a field."""

    kind: str
    owner: str
    name: str

    def after(self, size: int) -> int | None:
        """The next size; None after the largest."""
        return next((each for each in SIZES[self.kind] if each > size), None)
