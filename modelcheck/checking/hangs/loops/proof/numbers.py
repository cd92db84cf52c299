"""Numbers that depend on the round k, for all k >= 0 at once.

They work in Python's own operators, so the interpreter needs no code for them. An operation either
has a result that is right for every k, or raises NotProved.
"""

from __future__ import annotations

import math
from typing import Any, NamedTuple, NoReturn


class NotProved(Exception):
    """The loop is not shown to repeat for ever."""


class ChangesLater(NotProved):
    """A comparison has another result in a later round. A proof may still start after that one."""


class Alternates(NotProved):
    """A remainder recurs only after `period` rounds. A proof may still take those as one round."""

    def __init__(self, period: int) -> None:
        super().__init__("a remainder changes in a later round")
        self.period = period


class CannotTell(NotProved):
    """The proof does not support an operation. That is no evidence that the loop ends."""


class Line(NamedTuple):
    """The function `start + slope * k`. As the end of an interval, `start` may be infinite."""

    start: Any
    slope: int = 0

    def plus(self, other: Line) -> Line:
        """Return the sum of two lines."""
        return Line(self.start + other.start, self.slope + other.slope)

    def minus(self, other: Line) -> Line:
        """Return the difference of two lines."""
        return Line(self.start - other.start, self.slope - other.slope)

    def times(self, factor: int) -> Line:
        """Return a multiple of the line."""
        return Line(self.start * factor, self.slope * factor) if factor else Line(0)

    def is_at_least(self, least: int) -> bool:
        """Return true if the line is at least this high for every k."""
        return bool(self.start >= least and self.slope >= 0)


class Opaque:
    """A symbolic value. It raises on any use that needs one concrete value, such as hashing."""

    __slots__ = ()

    def _reject(self, *_: object) -> NoReturn:
        raise CannotTell("a value that changes with the round is used as a plain one")

    # A hash table would hide that two values meet in a later round.
    __hash__ = __index__ = __int__ = __bool__ = __len__ = __iter__ = __getitem__ = _reject
    __lt__ = __le__ = __gt__ = __ge__ = __rmod__ = __rfloordiv__ = _reject


class Affine(Opaque):
    """A number between two affine functions of k; *exact* if they are equal. See `between`."""

    __slots__ = ("high", "low")

    def __init__(self, low: Line, high: Line) -> None:
        self.low = low
        self.high = high

    def __repr__(self) -> str:
        return f"Affine({self.low}, {self.high})"

    @property
    def is_exact(self) -> bool:
        """True if this is one number for each k."""
        return self.low == self.high

    def __add__(self, other: Any) -> Any:
        low, high = ends(other)
        return between(self.low.plus(low), self.high.plus(high))

    def __mul__(self, factor: Any) -> Any:
        if isinstance(factor, Affine):
            self._reject()
        low, high = (self.low, self.high) if factor >= 0 else (self.high, self.low)
        return between(low.times(factor), high.times(factor))

    __radd__ = __add__
    __rmul__ = __mul__

    def __sub__(self, other: Any) -> Any:
        low, high = ends(other)
        return between(self.low.minus(high), self.high.minus(low))

    def __rsub__(self, other: Any) -> Any:
        return self * -1 + other

    def __mod__(self, divisor: Any) -> int:
        if isinstance(divisor, Affine) or not self.is_exact:
            self._reject()
        if self.low.slope % divisor:
            raise Alternates(divisor // math.gcd(self.low.slope, divisor))
        return int(self.low.start % divisor)

    def __floordiv__(self, divisor: Any) -> Any:
        whole = self.low.start - self % divisor
        return affine(whole // divisor, self.low.slope // divisor)

    def __eq__(self, other: object) -> bool:
        difference = self - other
        if not isinstance(difference, Affine):
            return bool(difference == 0)
        if difference.is_exact and difference.low.start % difference.low.slope:
            return False  # the two pass each other between two rounds
        return not (_is_positive(difference) or _is_positive(difference * -1))

    def __ne__(self, other: object) -> bool:
        return not self == other

    __hash__ = Opaque._reject

    def __gt__(self, other: Any) -> bool:  # type: ignore[override]
        return _is_positive(self - other)

    def __lt__(self, other: Any) -> bool:  # type: ignore[override]
        return _is_positive(other - self)

    def __ge__(self, other: Any) -> bool:  # type: ignore[override]
        return not self < other

    def __le__(self, other: Any) -> bool:  # type: ignore[override]
        return not self > other


def _is_positive(number: Any) -> bool:
    """Return whether a number is above 0, if that is the same for all k and all its values."""
    low, high = ends(number)
    if low.is_at_least(1):
        return True
    if high.times(-1).is_at_least(0):
        return False
    if low == high:
        raise ChangesLater("a comparison changes in a later round")
    raise CannotTell("a comparison differs among the older elements of a collection")


def ends(number: Any) -> tuple[Line, Line]:
    """Return the lowest and the highest line of a plain or affine number."""
    return (number.low, number.high) if isinstance(number, Affine) else (Line(number), Line(number))


def between(low: Line, high: Line) -> Any:
    """Return a number between two lines; a plain one if it is always the same."""
    return low.start if low == high and not low.slope else Affine(low, high)


def affine(start: int, slope: int) -> Any:
    """Return the exact number `start + slope * k`."""
    return between(Line(start, slope), Line(start, slope))


def spanning(lowest: Any, highest: Any) -> Any:
    """Return some number from `lowest` to `highest`."""
    return between(ends(lowest)[0], ends(highest)[1])


def at_least(lowest: Any) -> Any:
    """Return some number that is not below `lowest`."""
    return between(ends(lowest)[0], Line(math.inf))


def is_exact(value: Any) -> bool:
    """Return true if a value of any type consists of plain values and exact numbers."""
    if isinstance(value, tuple):
        return all(map(is_exact, value))
    return value.is_exact if isinstance(value, Affine) else not isinstance(value, Opaque)


def is_plain(value: Any) -> bool:
    """Return true if a value of any type is the same in every round."""
    return all(map(is_plain, value)) if isinstance(value, tuple) else not isinstance(value, Opaque)
