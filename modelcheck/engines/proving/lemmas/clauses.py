"""Candidate lemmas, as combinations of atoms (atomic conditions) that they forbid.

A clause quantifies over up to three elements, and is the negation of a part of a row.

For example, let the atoms of a schema be `n.up`, `n.leader` and `n.voted`, from the lowest bit. The
clause with `part=0b110` and `row=0b010` is `forall n in Node: n.leader implies n.voted`. So the
atoms that are true in the forbidden combination are premises, and the others are conclusions.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property, reduce
from itertools import combinations, product
from operator import or_
from typing import NamedTuple

from modelcheck.core.model.terms import Compare, Equal, In, IsEmpty, Make, Subset
from modelcheck.engines.proving.lemmas.atoms import HEAVIEST, Atom, Family, negation
from modelcheck.engines.proving.lemmas.operands import is_number
from modelcheck.engines.proving.lemmas.vocabulary import Vocabulary
from modelcheck.support.lazy_attrs import frozen


class Block(NamedTuple):
    """A family of atoms, applied to elements of a schema.

    positions  the positions of these elements in the schema
    start      the bit of its first atom in a row
    """

    family: Family
    positions: tuple[int, ...]
    start: int


class ClauseSchema:
    """A template for clauses: the kinds of quantified elements, and all atoms up to a weight.

    kinds            the kinds of its elements, ascending
    atoms            the atoms in the order of the bits of a row, each with its block
    up_to_weight     for each weight the atoms that are no heavier, as bits
    conclusion_only  the atoms that cannot be premises, as bits: an `exists` would be one more
                     element there, and an atom that can be undefined would be an error
    allowed          the rows seen so far in states that no clause may exclude
    """

    def __init__(self, vocabulary: Vocabulary, kinds: tuple[int, ...], weight: int) -> None:
        self.kinds = kinds
        self.blocks: list[Block] = []
        self.atoms: list[tuple[Atom, Block]] = []
        self.up_to_weight = [0] * (HEAVIEST + 1)
        self.conclusion_only = 0
        self.allowed: set[int] = set()
        self._reads = reduce(or_, map(vocabulary.domain_reads, kinds), 0)
        self._slices: dict[int, int] = {}
        for atom_weight, size in product(range(weight + 1), range(len(kinds) + 1)):
            for positions in combinations(range(len(kinds)), size):
                family = vocabulary.family(
                    tuple(enumerate(kinds[at] for at in positions)), atom_weight
                )
                if family.atoms:
                    block = Block(family, positions, len(self.atoms))
                    self.blocks.append(block)
                    self.atoms += [(atom, block) for atom in family.atoms]
                    self.conclusion_only |= family.existential << block.start
            self.up_to_weight[atom_weight:] = [(1 << len(self.atoms)) - 1] * (
                HEAVIEST + 1 - atom_weight
            )

    def reading_only(self, variables: int) -> int:
        """Return the atoms that read only these variables; both are given as bits."""
        if variables not in self._slices:
            self._slices[variables] = sum(
                atoms << block.start
                for block in self.blocks
                for reads, atoms in block.family.readers.items()
                if not (reads | self._reads) & ~variables
            )
        return self._slices[variables]


@frozen
class Clause:
    """A candidate lemma: a universally quantified clause that forbids a combination of atoms.

    part  the bit mask of the schema's atoms that occur in the clause
    row   the bit mask of those that are true in the forbidden combination
    """

    schema: ClauseSchema
    part: int
    row: int

    @cached_property
    def cost(self) -> int:
        """The complexity of the clause: its elements, plus its literals and their weights."""
        return len(self.schema.kinds) + sum(1 + atom.weight for atom, _, _ in self.literals)

    @cached_property
    def literals(self) -> list[tuple[Atom, Block, bool]]:
        """The forbidden combination, as (atom, block, truth value) for each atom in the clause."""
        return [(*self.schema.atoms[i], bool(self.row >> i & 1)) for i in set_bits(self.part)]

    @property
    def has_unread_element(self) -> bool:
        """True if the clause quantifies over an element that none of its literals reads.

        Such a clause says no more than a shorter one, or only adds that a collection is not empty.
        """
        read = {
            block.positions[index]
            for atom, block, _ in self.literals
            for index in block.family.elements_read(atom)
        }
        return len(read) < len(self.schema.kinds)

    @cached_property
    def narrowness(self) -> int:
        """An estimate of how few states the clause excludes, to choose among those of equal cost.

        A combination is rare if its literals are. So `a < b` is a better lemma than `a != b`, and
        a condition on the fields of all messages is better than the absence of one message.
        """
        return sum(_rarity(atom, truth) for atom, _, truth in self.literals)


def _rarity(atom: Atom, truth: bool) -> int:
    """Score how seldom the atom has this truth value. Each guard that must hold adds one."""
    if atom.body is not None:
        return int(atom.body.first != atom.body.second)
    guards = len(atom.parts) - 1 if truth else 0
    holds = truth is atom.polarity
    match atom.parts[-1] if atom.polarity else negation(atom.parts[-1]):
        case Equal(left) if holds and is_number(left.type):
            return guards + 3
        case In(Make()) | IsEmpty() if holds:
            return guards + 4
        case Compare() | Subset():
            return guards + 1
        case _:
            return guards


def set_bits(bits: int) -> Iterator[int]:
    """Yield the positions of the bits that are set, ascending."""
    while bits:
        lowest = bits & -bits
        yield lowest.bit_length() - 1
        bits ^= lowest
