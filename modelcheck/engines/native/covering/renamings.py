"""The renamings of a symmetry group, by the numbers that `kernel/masks.h` gives them."""

from __future__ import annotations

from itertools import chain, permutations, product
from math import factorial

from modelcheck.core.analysis.members import Member, renamed
from modelcheck.core.model.types import Type
from modelcheck.core.model.values import Value, cardinality
from modelcheck.engines.native.ir import Module
from modelcheck.engines.native.kernel.abi import Struct
from modelcheck.engines.native.memory import as_bytes
from modelcheck.engines.native.symmetry import Group, Symmetry

MOST_RENAMINGS = 5040
"""Each element has an entry for each renaming. This allows seven members of one sort."""

_WITHOUT_SYMMETRY = {
    "canonical": "ptr %group, ptr %s, ptr %names",
    "own": "ptr %s, ptr %keys",
    "rename_state": "ptr %s, ptr %out, ptr %names",
}


def define_no_symmetry(module: Module) -> None:
    """Define the functions that the kernel names, but does not call without symmetry."""
    for name, operands in _WITHOUT_SYMMETRY.items():
        module.declare(name, f"define void @{name}({operands}) {{ ret void }}")


def small_part_of(symmetry: Symmetry) -> Symmetry:
    """Return the symmetry of the largest sorts that have at most `MOST_RENAMINGS` together."""
    kept = []
    size = 1
    for sort in sorted(symmetry.sorts, key=cardinality, reverse=True):
        if (larger := size * factorial(cardinality(sort))) <= MOST_RENAMINGS:
            kept.append(sort)
            size = larger
    return Symmetry(tuple(kept), tuple(sort for sort in symmetry.in_history if sort in kept))


class Renamings:
    """All renamings in lexicographic order, so that 0 is the identity.

    names  for each renaming, the new number of each member
    """

    def __init__(self, symmetry: Symmetry) -> None:
        self._symmetry = symmetry
        cells = [symmetry.numbers(sort) for sort in symmetry.sorts]
        self.names = [bytes(chain(*parts)) for parts in product(*map(permutations, cells))]
        self._numbers = {names: number for number, names in enumerate(self.names)}
        self._tables = [names.ljust(256) for names in self.names]
        self._first = {sort: cell.start for sort, cell in zip(symmetry.sorts, cells, strict=True)}

    def __len__(self) -> int:
        return len(self.names)

    def describe_to(self, c: Struct, listed: int) -> None:
        """Fill in a kernel's `group`, `renamings` and `names`. `listed` is that of `Group`."""
        self._group = Group(self._symmetry, (), listed)
        c.group, c.renamings = self._group.c.address, len(self)
        names = b"".join(self.names)
        as_bytes(c.allocate("names", len(names) // 8 + 1))[: len(names)] = names

    def composed(self, first: int, second: int) -> int:
        """Return the renaming that applies one and then the other."""
        return self._numbers[self.names[first].translate(self._tables[second])]

    def applied(self, renaming: int, type_: Type, value: Value) -> Value:
        """Return a value after a renaming."""
        names = self.names[renaming]

        def name(member: Member) -> int:
            sort, number = member
            first = self._first.get(sort)
            return number if first is None else names[first + number] - first

        return renamed(type_, value, name)
