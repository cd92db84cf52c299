"""The bounds that the tool infers for collections without `up to` and for `int`.

A type without a written bound gets an *inferred* one: at the size 16, `int` becomes `-16..15` (the
kind "range") and `seq of T` holds 16 elements (the kind "capacity"). A value that exceeds such a
bound is no bug: the search has to be repeated with a larger size.
"""

from __future__ import annotations

from typing import NamedTuple

from modelcheck.support.lazy_attrs import frozen

SIZES: dict[str, tuple[int, ...]] = {
    "capacity": (3, 7, 15, 31, 63, 127, 255),
    "range": tuple(4**n for n in range(1, 25)),
}
"""The sizes to try in turn, by kind of bound. A range of size n is -n..n - 1."""

MODERATE = {"capacity": 255, "range": 4**8}
"""The sizes up to which a bound is raised however long the run is that exceeds it."""

LONGEST_RUN = 4096
"""A larger bound than `MODERATE` is raised only for a run of at most this many steps.

Numbers in real units, such as milliseconds, get large in a few steps and take few values. A counter
that grows without end takes a new value in step after step.
"""

AMPLE = {"capacity": 15, "range": 1024}
"""Generous sizes, by kind of bound, for commands that take steps without a search."""


class BoundTooLarge(Exception):
    """An inferred bound would have to be larger than the caller of the search allows."""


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
        return next((candidate for candidate in SIZES[self.kind] if candidate > size), None)

    def holds(self, size: int, number: int) -> bool:
        """Return true if this bound, at a size, allows a number or that many elements."""
        return -size <= number < size if self.kind == "range" else number <= size

    def size_for(self, number: int) -> int:
        """Return the smallest size that `holds` a number, or else the largest."""
        sizes = SIZES[self.kind]
        return next((size for size in sizes if self.holds(size, number)), sizes[-1])


WINDOW = Inferred("range", "int", "window")
"""The range that stands for all integers in a finite instance of a proof: see `integers.py`."""


@frozen
class Raised:
    """The sizes of a check's inferred bounds, and how they came about.

    is_raised  true if a run has exceeded some bound
    is_guess   true if some size may be larger than a search would have made it
    """

    sizes: dict[Inferred, int]
    is_raised: bool = False
    is_guess: bool = False
