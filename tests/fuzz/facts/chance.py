"""Draws shapes, values and bounds."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum
from itertools import count
from random import Random

from .shapes import BOOL, GREATEST, INT, KEYS, LEAST, LEVEL, SORT, Shape, Value, Variant, replaced


class Profile(Enum):
    """What the types of a model are like."""

    SMALL = "every engine can encode them"
    WIDE = "their bounds are at the edges of machine words"
    INFERRED = "some have no bounds or capacities"
    MEMBERS = "they contain members of a sort"


_BASES = (0, 0, 0, -1, -3, 2)
_MORE_BASES = {
    Profile.WIDE: (62, 254, -129, 2**31 - 2, 2**32 - 2, -(2**31), 2**62, GREATEST - 3, LEAST),
    Profile.INFERRED: (6, 14, -9, 254, 1022),
}
_WIDTHS = (3, 6, 6, 8, 8, 16, 21, 32, 57, 63, 64, 64)


class Chance:
    """The random choices of one fact.

    numbers  the integers that its values contain. They are few, so that values are often equal
    """

    def __init__(self, random: Random, profile: Profile, label: int) -> None:
        self.random = random
        self.profile = profile
        self.label = label
        self.is_wide = profile is Profile.WIDE
        self._serial = count(1)
        base = self.pick(*_BASES, *_MORE_BASES.get(profile, ()))
        self.numbers: Sequence[int] = range(base, base + 4)
        if self.is_wide and self.roll(0.4):  # both ends of a type that fills its bits
            width = self.pick(*_WIDTHS)
            low = -(2 ** (width - 1)) if width == 64 or self.roll() else 0
            high = low + 2**width - 1
            self.numbers = (low, low, low + 1, high - 1, high, high)

    def pick[T](self, *choices: T) -> T:
        """Return one of the arguments."""
        return self.random.choice(choices)

    def roll(self, probability: float = 0.5) -> bool:
        """Return true with this probability."""
        return self.random.random() < probability

    def shuffled[T](self, items: Sequence[T]) -> tuple[T, ...]:
        """Return the items in a random order."""
        return tuple(self.random.sample(items, len(items)))

    def name(self, stem: str = "x") -> str:
        """Return a name that nothing else in the model has."""
        return f"{stem}{self.label}_{next(self._serial)}"

    def shape(self, depth: int) -> Shape:
        """Draw a shape with at most `depth` levels around a scalar."""
        if depth == 0:
            is_member = self.profile is Profile.MEMBERS and self.roll()
            return SORT if is_member else self.pick(INT, INT, INT, BOOL, LEVEL)
        item = self.shape(depth - 1)
        match self.pick("option", "set", "bag", "seq", "map", "union"):
            case "union":
                return self.union_around(item)
            case "map":
                return Shape("map", item, self.pick(*KEYS))
            case kind:
                return item if kind == item.kind == "option" else Shape(kind, item)

    def union_around(self, item: Shape) -> Shape:
        """Draw a union or a record whose field `it` has the shape `item`."""
        variants = []
        for index in range(self.pick(1, 1, 2, 3)):
            fields = [("it", item), (f"f{index}", self.shape(0))][: self.pick(1, 2, 2)]
            variants.append(Variant(self.name("V"), self.shuffled(fields)))
        return Shape("union", item, variants=tuple(variants))

    def value(self, shape: Shape) -> Value:
        """Draw a value."""
        match shape.kind:
            case "bool":
                return self.roll()
            case "int":
                return self.pick(*self.numbers)
            case "level":
                return self.pick(0, 1, 2)
            case "sort":
                return self.pick(0, 1)
            case "option":
                return (self.value(shape.item),) if self.roll(0.7) else ()
            case "map":
                return tuple(self.value(shape.item) for _ in shape.keys.texts)
            case "union":
                tag = self.random.randrange(len(shape.variants))
                return (tag, *(self.value(each) for _, each in shape.variants[tag].fields))
            case _:
                return shape.collect(self.values(shape.item))

    def values(self, shape: Shape, most: int = 3) -> tuple[Value, ...]:
        """Draw some values, which need not be distinct."""
        return tuple(self.value(shape) for _ in range(self.random.randint(0, most)))

    def other(self, shape: Shape, value: Value) -> Value:
        """Draw a different value, preferably one that differs in a single component."""
        found = value
        while found == value:
            found = self.value(shape)
            if shape.inner and value and self.roll(0.7):
                index = self.position(shape, value)
                found = shape.collect(replaced(value, index, self.other(shape.item, value[index])))
        return found

    def position(self, shape: Shape, value: Value) -> int:
        """Draw the index of a component that has the shape `shape.item`."""
        return shape.position_of_it(value) if shape.variants else self.random.randrange(len(value))

    def range_around(self, low: int, high: int) -> tuple[int, int]:
        """Draw a range that contains another, usually at one of its ends."""
        spare = self.pick(0, 0, 1, 2)
        if self.is_wide and self.roll(0.7):
            size = 2 ** self.pick(*_WIDTHS) + self.pick(-1, 0, 0, 1)
            spare = max(0, size - (high - low + 1))
        below = min(self.pick(0, 0, spare, spare, spare // 2), low - LEAST)
        return low - below, min(GREATEST, high + spare - below)
