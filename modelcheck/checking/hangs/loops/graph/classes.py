"""Divides the numbers of a design into classes, and chooses their precision. Any choice is sound.

A shape records the order of two numbers only if they are in one class. Each class has a `Scale`.
"""

from __future__ import annotations

from collections.abc import Hashable
from math import lcm
from typing import NamedTuple

from modelcheck.checking.hangs.loops.design import Design
from modelcheck.checking.hangs.loops.flow import Constant, Slot
from modelcheck.checking.hangs.loops.graph.numbers import Kind
from modelcheck.core.model import terms as t
from modelcheck.core.model.types import Range
from modelcheck.support.source import Span

SHARED = -1
"""In a `Kind`, which is a class of `Flow` and a member, it stands for all members."""


class Scale(NamedTuple):
    """How precisely a shape represents the numbers of a class.

    floor   numbers up to this one are exact
    width   a gap between higher numbers is exact if it is smaller than this, and otherwise *wide*
    stride  the size of a wide gap is known modulo this
    """

    floor: int
    width: int
    stride: int


class Precision:
    """The refinements of the abstraction that earlier attempts at a proof have found necessary.

    logs       the classes of the lengths of sequences that grow
    summaries  the names of the sets, bags and tables that grow
    keeps_old  true if a collection is summarised only once it is large, not for a few old elements
    computed   the greatest values of `Flow.computed` that count as constants
    seen       those that the graphs have met so far
    """

    def __init__(self) -> None:
        self.logs: set[Slot] = set()
        self.summaries: set[tuple[Hashable, ...]] = set()
        self.keeps_old = False
        self.computed: dict[Span, int] = {}
        self.seen: dict[Span, int] = {}
        self._roots: dict[Slot, int] = {}
        self._shared: set[int] = set()
        self._parent: dict[int, int] = {}

    def kind(self, root: Slot, member: int) -> Kind:
        """Return the class of a member's numbers. It is separate until `join` merges it."""
        number = self._roots.setdefault(root, len(self._roots))
        if number not in self._shared:
            return number, member
        while number in self._parent:
            number = self._parent[number]
        return number, SHARED

    def roots(self, kind: Kind) -> list[Slot]:
        """List the classes of `Flow` of which a class consists."""
        return [root for root in self._roots if self.kind(root, kind[1]) == kind]

    def join(self, *kinds: Kind) -> None:
        """Merge these classes, together with the corresponding classes of all other members."""
        first, *others = sorted({number for number, _ in kinds})
        self._shared |= {first, *others}
        self._parent |= dict.fromkeys(others, first)


class Classes:
    """The classes for one graph.

    is_exact  false for a sampled graph, in which members share their classes
    """

    def __init__(self, design: Design, width: int, precision: Precision, *, is_exact: bool) -> None:
        self.design = design
        self.width = width
        self.precision = precision
        self.is_exact = is_exact
        self.kinds: dict[Kind, None] = {}
        self._floors: dict[Slot, int] = {}
        self._scales: dict[Kind, Scale] = {}
        for slot in design.bounds.domains.values():  # their numbers meet those of all members
            precision.join(precision.kind(design.flow.find(slot), SHARED))
            self.kind(slot)

    def kind(self, slot: Slot, member: int = SHARED, floor: int | None = None) -> Kind:
        """Return the class of a slot. All calls come before the first of `scale`.

        floor  a number up to which the class should be exact
        """
        root = self.design.flow.find(slot)
        if floor is not None:
            self._floors[root] = max(floor, self._floors.get(root, floor))
        kind = self.precision.kind(root, member if self.is_exact else SHARED)
        self.kinds[kind] = None
        return kind

    def scale(self, kind: Kind) -> Scale:
        """Return the floor, width and stride of a class."""
        if kind not in self._scales:
            flow, roots = self.design.flow, self.precision.roots(kind)
            found = (self._value(constant) for root in roots for constant in flow.constants(root))
            constants = [value for value in found if value is not None]
            constants += [self._floors[root] for root in roots if root in self._floors]
            computed = self.precision.computed.items()
            constants += [n for span, n in computed if flow.find(flow.computed[span]) in roots]
            if not self.is_exact:
                floor = max([0, *constants])
            elif constants:
                floor = max(constants) + max(0, self.width - 2)
            else:  # even the initial value is far above the floor, which saves the first shapes
                floor = -self.width
            self._scales[kind] = Scale(floor, self.width, lcm(*map(flow.stride, roots)))
        return self._scales[kind]

    def _value(self, constant: Constant) -> int | None:
        """Return what a constant adds to the floor of its class; None for nothing."""
        bounds, source = self.design.bounds, constant.source
        if source is None:
            return None if self.is_exact else constant.value
        if isinstance(source, Range):
            groups = (owner for owner in self.design.searched.owners if owner.key == source)
            is_open = source in bounds.keys and all(g.name in bounds.groups for g in groups)
            return source.low if is_open else constant.value
        if isinstance(source, t.Universe) and source.span in bounds.domains:
            assert isinstance(source.of, Range)
            return source.of.low
        is_bound = bounds.is_mention(source) and (self.is_exact or source.span in bounds.domains)
        return None if is_bound else constant.value
