"""Which members a search may rename, and the group of these renamings for the kernel."""

from __future__ import annotations

import ctypes
from collections.abc import Collection, Iterator
from itertools import chain, permutations, product
from math import factorial, prod

from modelcheck.analysis.members import Member, member_loops, renamed, sorts_in
from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Model
from modelcheck.model.statements import AbandonOperation, CallOperation, ReturnOperation
from modelcheck.model.types import BOOL, Sort, Type
from modelcheck.model.values import Value, cardinality
from modelcheck.model.visit import walk
from modelcheck.native.kernel.abi import C, struct


@frozen
class Symmetry:
    """The sorts whose members are renamed; false if there is none.

    The kernel numbers the members of all these sorts through.

    in_history  those of them that a history of calls and returns may name
    """

    sorts: tuple[Sort, ...] = ()
    in_history: tuple[Sort, ...] = ()

    def __bool__(self) -> bool:
        return bool(self.sorts)

    @property
    def members(self) -> int:
        return sum(map(cardinality, self.sorts))

    @property
    def count_words(self) -> int:
        """Of a count of states or steps: one word more than the size of the group takes."""
        size = prod(factorial(cardinality(sort)) for sort in self.sorts)
        return -(-size.bit_length() // 64) + bool(self)

    def numbers(self, sort: Sort) -> range:
        """The kernel's numbers for the members of a sort."""
        first = sum(map(cardinality, self.sorts[: self.sorts.index(sort)]))
        return range(first, first + cardinality(sort))

    def changes(self, type_: Type) -> bool:
        """Whether a renaming may change a value of the type."""
        return any(sort in self.sorts for sort in sorts_in(type_))

    def members_in(self, type_: Type, value: Value) -> list[Member]:
        """Those that a value names, each once."""
        found: dict[Member, int] = {}
        renamed(type_, value, lambda member: found.setdefault(member, member[1]))
        return [member for member in found if member[0] in self.sorts]


NO_SYMMETRY = Symmetry()


def symmetry_of(model: Model) -> Symmetry:
    """The sorts in the state that have several members, as far as the kernel has room."""
    types = (type_ for each in model.variables for type_ in (each.owner.key, each.type) if type_)
    fixed, found = set(_fixed_sorts(model)), NO_SYMMETRY
    for sort in dict.fromkeys(chain.from_iterable(map(sorts_in, types))):
        if sort not in fixed and 1 < cardinality(sort) <= C.MOST_MEMBERS - found.members:
            found = Symmetry((*found.sorts, sort))
    named = set(_history_sorts(model))
    return Symmetry(found.sorts, tuple(sort for sort in found.sorts if sort in named))


_Marker = CallOperation | ReturnOperation | AbandonOperation


def _history_sorts(model: Model) -> Iterator[Sort]:
    """Those of callers, and those that an object holds, takes or answers."""
    if model.history is None:
        return
    markers = (each for each in walk(model.actions) if isinstance(each, _Marker))
    types = [each.caller.type for each in markers if each.caller]
    for claim in model.history.claims:
        types += (each.type for each in claim.object.variables)
        for operation in claim.object.operations:
            types += [operation.result or BOOL, *(type_ for _, type_ in operation.parameters)]
    yield from chain.from_iterable(map(sorts_in, types))


def _fixed_sorts(model: Model) -> Iterator[Sort]:
    """Those over which a loop calls or returns: it does so in the order of the members."""
    for loop in member_loops(model.actions):
        if any(isinstance(each, _Marker) for each in walk(loop)):
            yield from (sort for each in loop.binders for sort in sorts_in(each.type))


class Group:
    """The kernel's `Group`: all renamings that leave the `pinned` members as they are.

    listed  a group of at most this size is tried in full, which is quicker than sorting members
    """

    def __init__(self, symmetry: Symmetry, pinned: Collection[Member], listed: int) -> None:
        self.pinned = pinned
        alone = sorted(symmetry.numbers(sort)[number] for sort, number in pinned)
        cells = [[m for m in symmetry.numbers(sort) if m not in alone] for sort in symmetry.sorts]
        cells += ([member] for member in alone)
        order, ends = list[int](), list[int]()
        for cell in cells:
            order += cell
            ends += [len(order)] * len(cell)
        size = prod(factorial(len(cell)) for cell in cells)
        self.c = struct("Group")
        fields = {"order": bytes(order), "ends": bytes(ends)}
        fields["size"] = size.to_bytes(8 * symmetry.count_words, "little")
        if size <= listed:
            _, *others = product(*map(permutations, cells))
            pairs = (sorted(zip(order, chain(*each), strict=True)) for each in others)
            fields["list"], self.c.listed = bytes(new for _, new in chain(*pairs)), size - 1
        for name, data in fields.items():
            ctypes.memmove(self.c.allocate(name, -(-len(data) // 8)), data, len(data))
