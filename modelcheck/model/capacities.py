"""The bounds that the tool infers for collections without `up to` and for `int`."""

from __future__ import annotations

from typing import NamedTuple

SIZES: dict[str, tuple[int, ...]] = {
    "capacity": (3, 7, 15, 31, 63, 127, 255),
    "range": tuple(4**n for n in range(1, 9)),
}
"""The sizes to try in turn, by kind of bound. A range of size n is -n..n - 1."""

AMPLE = {"capacity": 15, "range": 1024}
"""Generous sizes, by kind of bound, for commands that take steps without a search."""


class Inferred(NamedTuple):
    """Identifies a bound that the tool infers because the file does not write it.

    kind         "range" for the numbers, "capacity" for the collections in a variable or field
    owner, name  the variable or field
    """

    kind: str
    owner: str
    name: str

    def after(self, size: int) -> int | None:
        """Return the next larger size to try for this bound; None after the largest."""
        return next((each for each in SIZES[self.kind] if each > size), None)
