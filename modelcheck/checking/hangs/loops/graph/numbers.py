"""Symbolic numbers over gaps of unknown size, and the case splits that make comparisons exact.

Each wide gap of a shape has an unknown *slack*: by how much it exceeds its least size, a multiple
of its stride. A `Far` is a number above such gaps. Its value is `least`, plus the slacks in `plus`,
minus those in `minus`. These two are bit masks, with one block of bits for each gap. A number that
is chosen inside a gap divides the block into *parts*, each with a slack of its own.

A `Far` has no hash, truth value, index or product. Any use that is not exact raises TypeError, so
no analysis of the design's arithmetic has to be trusted.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple, TypeAlias

from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span
from modelcheck.support.stopping import poll

Kind: TypeAlias = tuple[int, int]
"""A class of numbers: see `classes.py`."""

BITS = 16
_BLOCK = (1 << BITS) - 1
_MOST_CASES = 2_000
_WORK_OF_A_FORK = 3

MOST_LISTED = 1_000
TOO_MANY_NUMBERS = "a variable ranges over too many numbers below a constant of the design"


class Refusal(Exception):
    """The design does something that the proof cannot follow."""

    def __init__(self, reason: str, span: Span | None = None) -> None:
        super().__init__(reason)
        self.reason = reason
        self.span = span


class Unrelated(Refusal):
    """Raised by a comparison whose result the shape does not determine, as between two classes."""

    def __init__(self, kinds: set[Kind]) -> None:
        super().__init__("the design compares two differences of counters")
        self.kinds = kinds


class Gap(NamedTuple):
    """A wide gap of a shape. Its slack lies between the numbers `position` and `position + 1`."""

    kind: Kind
    position: int
    stride: int


class GapCase(NamedTuple):
    """One branch of a case split: constraints that select some of the states of a shape.

    least  parts with the least slack that they have; exactly that if they are in `fixed`
    cuts   the bits inside of blocks at which a further part begins
    facts  the answers to questions about what the shape has forgotten, and the chosen numbers
    """

    least: tuple[tuple[int, int], ...] = ()
    fixed: int = 0
    cuts: int = 0
    facts: Mapping[Hashable, Any] = {}

    def slack(self, parts: int) -> int:
        """Return the least sum of the slacks of some parts."""
        return sum(slack for part, slack in self.least if part & parts) if self.least else 0

    def with_least(self, part: int, slack: int) -> GapCase:
        """Return the case in which a part has at least this slack, whatever overlapped it had."""
        others = (pair for pair in self.least if not pair[0] & part)
        return self._replace(least=(*others, (part, slack)))

    def part_at(self, bit: int) -> int:
        """Return the part that has this bit."""
        whole = block((bit.bit_length() - 1) // BITS)
        if not (cuts := self.cuts & whole):
            return whole
        lower, higher = cuts & (2 * bit - 1), cuts & -2 * bit
        start = 1 << lower.bit_length() - 1 if lower else whole & -whole
        return whole & -start & ((higher & -higher) - 1)

    def knowing(self, question: Hashable, answer: Any) -> GapCase:
        """Return the case with one more fact."""
        return self._replace(facts={**self.facts, question: answer})


ANY_CASE = GapCase()


class _Fork(Exception):
    """Raised to split the current case into these cases, because the result differs among them."""

    def __init__(self, cases: Sequence[GapCase]) -> None:
        self.cases = cases


def block(gap: int) -> int:
    """Return the bits of the gap with this index."""
    return _BLOCK << gap * BITS


def gaps_in(parts: int) -> list[int]:
    """Return the indexes of the gaps to which some parts belong."""
    return [gap for gap in range(-(-parts.bit_length() // BITS)) if parts & block(gap)]


class Cases:
    """The context in which the interpreter computes with `Far` numbers.

    gaps    those of the current shape, ascending in each class; then one above all for each class
    tried   the work so far: one for each case, and more for each division of one
    splits  how often the size of a gap has mattered
    """

    def __init__(self) -> None:
        self.now = ANY_CASE
        self.gaps: Sequence[Gap] = ()
        self.splits = 0
        self.tried = 0

    def each[T](
        self, compute: Callable[[], T], within: GapCase = ANY_CASE
    ) -> Iterator[tuple[GapCase, T]]:
        """Yield cases that together cover `within`, each with the result in all its states."""
        waiting = [within]
        for _ in range(_MOST_CASES):
            self.now = case = waiting.pop()
            self.tried += 1
            try:
                result = compute()
            except _Fork as fork:
                poll()
                self.tried += _WORK_OF_A_FORK
                waiting += fork.cases
            else:
                yield case, result
            if not waiting:
                return
        raise Refusal("one step depends on too many counters")

    def is_possible(self, condition: Callable[[], object]) -> bool:
        """Return true if a condition holds in some state of the current case."""
        outer = self.now
        try:
            return any(holds for _, holds in self.each(condition, outer))
        finally:
            self.now = outer

    def guess[T](self, question: Hashable, answers: Sequence[T]) -> T:
        """Return the answer to a question about the state, splitting into one case per answer."""
        if question not in self.now.facts:
            raise _Fork([self.now.knowing(question, answer) for answer in answers])
        answer: T = self.now.facts[question]
        return answer

    def require(self, holds: bool) -> None:
        """Drop the current case unless a condition holds. It must have come from a guess."""
        if not holds:
            raise _Fork(())

    def number(self, least: int, plus: int, minus: int = 0) -> Any:
        """Return a `Far`, or a plain number if no gap is left."""
        both = plus & minus
        return least if plus == minus else Far(self, least, plus ^ both, minus ^ both)

    def settled(self, number: Any) -> Any:
        """Return a number with the slacks that the current case fixes replaced by their values."""
        case = self.now
        if type(number) is not Far or not (fixed := case.fixed) & (number.plus | number.minus):
            return number
        least = number.least + case.slack(number.plus & fixed) - case.slack(number.minus & fixed)
        return self.number(least, number.plus & ~fixed, number.minus & ~fixed)

    def is_positive(self, number: Any) -> bool:
        """Return whether a number is above 0 in all states of the current case, or else split."""
        if type(number) is not Far or type(number := self.settled(number)) is not Far:
            return bool(number > 0)
        case, parts = self.now, number.plus | number.minus
        if number.plus and number.minus:
            raise Unrelated({self.gaps[gap].kind for gap in gaps_in(parts)})
        slack = case.slack(parts)
        if number.plus and number.least + slack > 0:
            return True
        if number.minus and number.least - slack <= 0:
            return False
        self.splits += 1
        part = case.part_at(parts & -parts)
        stride = self.gaps[(part.bit_length() - 1) // BITS].stride
        wider = case.with_least(part, case.slack(part) + stride)
        raise _Fork([wider, case._replace(fixed=case.fixed | part)])

    # --- all numbers of a class ---

    def listed(self, kind: Kind, low: Any) -> list[Any]:
        """List the numbers from `low` on that the current case has; `unlisted` gives the others."""
        start = low.least if type(low) is Far else low
        if type(low) is Far and low.minus:
            raise Refusal("a range begins at a difference of counters")
        found: list[Any] = []
        for gap, part, below in self._parts(kind):
            if not below:
                start = min(start, gap.position + 1)
            if gap.position - start > MOST_LISTED:
                raise Refusal(TOO_MANY_NUMBERS)
            found += [self.number(n, below) for n in range(start, gap.position + 1)]
            start = gap.position + 1
            known = range(start - self.now.slack(part), start)  # the upper end of the slack
            found += [self.number(n, below | part) for n in known]
        return [number for number in found if number >= low]

    def unlisted(self, name: Hashable, kind: Kind, *, near: bool, beyond: bool) -> Any:
        """Return any number of a class that lies inside a gap, with a case for each place.

        name    tells this choice from the others of the current case
        near    whether it may be below some number of the state
        beyond  whether it may be above all
        """
        case = self.now
        if name in case.facts:
            return case.facts[name]
        cases = []
        *inner, last = self._parts(kind)
        for place in [*(inner if near else ()), *([last] if beyond else ())]:
            gap, part, below = place
            if part & case.fixed:
                continue
            if (half := part.bit_count() // 2) == 0:
                raise Refusal("too many variables range over all values of a counter")
            cut = (part & -part) << half
            lower = part & (cut - 1)
            # The last part has no end, and so is in no number and gets no least slack.
            divided = case.with_least(
                part ^ lower, (case.slack(part) + gap.stride) * (place != last)
            )
            divided = divided._replace(cuts=case.cuts | cut)
            numbers = (self.number(gap.position + n + 1, below | lower) for n in range(gap.stride))
            cases += [divided.knowing(name, number) for number in numbers]
        raise _Fork(cases)

    def _parts(self, kind: Kind) -> Iterator[tuple[Gap, int, int]]:
        """Yield the parts of a class upwards, each with its gap and with all parts below it."""
        below = 0
        for index, gap in enumerate(self.gaps):
            while gap.kind == kind and (rest := block(index) & ~below):
                part = self.now.part_at(rest & -rest)
                yield gap, part, below
                below |= part


class Far:
    """A number that depends on the slack of some gaps. Build one with `Cases.number`."""

    __slots__ = ("cases", "least", "minus", "plus")

    def __init__(self, cases: Cases, least: int, plus: int, minus: int) -> None:
        self.cases = cases
        self.least = least
        self.plus = plus
        self.minus = minus

    def __repr__(self) -> str:
        return f"{self.least}+"

    def __add__(self, other: Any) -> Any:
        if type(other) is not Far:
            return Far(self.cases, self.least + other, self.plus, self.minus)
        if self.plus & other.plus or self.minus & other.minus:
            raise Refusal("the design adds two counters")
        least = self.least + other.least
        return self.cases.number(least, self.plus | other.plus, self.minus | other.minus)

    __radd__ = __add__

    def __neg__(self) -> Far:
        return Far(self.cases, -self.least, self.minus, self.plus)

    def __sub__(self, other: Any) -> Any:
        if type(other) is Far and self.plus == other.plus and self.minus == other.minus:
            return self.least - other.least
        return self + -other

    def __rsub__(self, other: Any) -> Any:
        return -self + other

    def __mod__(self, divisor: Any) -> int:
        strides = (self.cases.gaps[gap].stride for gap in gaps_in(self.plus | self.minus))
        if type(divisor) is Far or any(stride % divisor for stride in strides):
            raise Refusal("the design takes a counter modulo a number that is no constant")
        return int(self.least % divisor)

    def __gt__(self, other: Any) -> bool:
        return self.cases.is_positive(self - other)

    def __lt__(self, other: Any) -> bool:
        return self.cases.is_positive(other - self)

    def __le__(self, other: Any) -> bool:
        return not self.cases.is_positive(self - other)

    def __ge__(self, other: Any) -> bool:
        return not self.cases.is_positive(other - self)

    def __eq__(self, other: object) -> bool:
        difference = self - other
        if type(difference) is not Far:
            return bool(difference == 0)
        return not (self.cases.is_positive(difference) or self.cases.is_positive(-difference))

    __hash__ = None  # type: ignore[assignment]

    def __bool__(self) -> bool:
        raise TypeError("a counter has no truth value")


@frozen(cache_hash=True)
class Key:
    """The hashable form of a `Far`."""

    least: int
    plus: int
    minus: int = 0


@frozen
class Composite:
    """The hashable form of a collection that is no tuple."""

    parts: tuple[Hashable, ...]


def key(value: Any) -> Any:
    """Return a hashable form. In one case, equal forms mean equal values; others may be equal."""
    if type(value) is tuple:
        return tuple(map(key, value))
    if type(value) is Far:
        return Key(value.least, value.plus, value.minus)
    return value if isinstance(value, int) else Composite(key(value.parts))


def may_be_equal(one: Any, other: Any, case: GapCase) -> bool:
    """Return false only if the values with these forms differ in all states of a case."""
    if type(one) is tuple and type(other) is tuple:
        pairs = zip(one, other, strict=False)
        return len(one) == len(other) and all(may_be_equal(a, b, case) for a, b in pairs)
    if type(one) is not Key and type(other) is not Key:
        return Composite in (type(one), type(other)) or bool(one == other)
    a, b = (form if type(form) is Key else Key(form, 0) for form in (one, other))
    if a.minus or b.minus:
        return True
    higher, lower = a.plus & ~b.plus, b.plus & ~a.plus
    least = a.least + case.slack(higher) - b.least - case.slack(lower)
    can_rise, can_fall = bool(higher & ~case.fixed), bool(lower & ~case.fixed)
    return least == 0 or (can_rise if least < 0 else can_fall)
