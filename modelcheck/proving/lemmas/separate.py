"""Finds the shortest clauses that exclude one state and hold in all allowed states.

A clause speaks of up to three elements. Their kinds are its *shape*, and the truth values of
the shape's atoms for one choice of elements are a *row*. The clause is the negation of a part of a
row of the unwanted state, and no row of an allowed state may have that part. So the part must hit
the difference to each allowed row: a hitting set. Allowed rows are too many to be listed. Each
candidate is tried on all states at once, and where it fails the nearest row is added to those that
must be hit (implicit hitting sets: Moreno-Centeno and Karp, 2013).
"""

from __future__ import annotations

from bisect import insort
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from heapq import nsmallest
from itertools import combinations, product
from typing import Any, TypeAlias

from modelcheck.interpreter.choices import choices
from modelcheck.interpreter.frame import Failed, Frame
from modelcheck.lazy_attrs import frozen
from modelcheck.model.terms import Exists
from modelcheck.model.values import State
from modelcheck.proving.lemmas.columns import Columns, value_in
from modelcheck.proving.lemmas.instance import Instance
from modelcheck.proving.lemmas.vocabulary import HEAVIEST, INNER, Atom, Vocabulary

MOST_LITERALS = 4
"""The maximum cost of a clause's literals, beyond the weight of its shape."""

_NEAREST = 30
"""The number of nearest known allowed rows with which the hitting-set search starts."""

_MOST_WORK = 5000
"""The number of atoms tried for one row and length before the search gives up."""

_ALTERNATIVES = 4
"""The maximum number of clauses of one length to find for one row."""

Choice: TypeAlias = Sequence[Any]
"""An element: a value, or a column, for each of its binders."""


@frozen(eq=False)
class Block:
    """A group of atomic conditions with equal weight that mention the same quantified elements.

    positions  the positions of these elements in the shape; the atoms number them 0, 1, ...
    names      the names by which the atoms refer to the binders of these elements
    """

    atoms: list[Atom]
    positions: tuple[int, ...]
    names: tuple[str, ...]

    def bound(self, chosen: Sequence[Choice]) -> dict[str, Any]:
        """Map the variable names in the atoms to their values, given a choice of the elements."""
        values = (value for position in self.positions for value in chosen[position])
        return dict(zip(self.names, values, strict=True))


class Shape:
    """A template for clauses: the kinds of quantified elements, and all atoms up to a weight.

    kinds    the kinds of its elements, ascending
    atoms    the atoms in the order of the bits of a row, each with its block
    within   for each weight the atoms that are no heavier, as bits
    exists   the atoms that are an `exists`, as bits
    allowed  the rows of reachable states that have been seen so far
    """

    def __init__(self, vocabulary: Vocabulary, kinds: tuple[int, ...], weight: int) -> None:
        self.kinds = kinds
        self.blocks = []
        for each, size in product(range(weight + 1), range(len(kinds) + 1)):
            for positions in combinations(range(len(kinds)), size):
                places = tuple(enumerate(kinds[position] for position in positions))
                names = tuple(b.name for place in places for b in vocabulary.binders(place))
                if atoms := vocabulary.atoms(places, each):
                    self.blocks.append(Block(atoms, positions, names))
        self.atoms = [(atom, block) for block in self.blocks for atom in block.atoms]
        self.allowed: set[int] = set()
        atoms = [atom for atom, _ in self.atoms]
        self.within = [_bits(e.weight <= most for e in atoms) for most in range(HEAVIEST + 1)]
        self.exists = _bits(isinstance(each.term, Exists) for each in atoms)


@frozen
class Clause:
    """A candidate lemma: a universally quantified clause that forbids a combination of atoms.

    part  the bit mask of the shape's atoms that occur in the clause
    row   the bit mask of those that are true in the forbidden combination
    """

    shape: Shape
    part: int
    row: int

    @property
    def cost(self) -> int:
        """The complexity of the clause: its elements, plus its literals and their weights."""
        return len(self.shape.kinds) + sum(1 + atom.weight for atom, _, _ in self.literals)

    @property
    def literals(self) -> list[tuple[Atom, Block, bool]]:
        """The forbidden combination, as (atom, block, truth value) for each atom in the clause."""
        return [(*self.shape.atoms[i], bool(self.row >> i & 1)) for i in _numbers(self.part)]


class Rows:
    """Evaluates atoms in one state, giving a bit vector (row) per choice of quantified elements."""

    def __init__(self, vocabulary: Vocabulary, instance: Instance, state: State) -> None:
        self.instance = instance
        self.state = state
        self._blocks: dict[tuple[Any, ...], int] = {}
        self._rows: dict[Shape, list[int]] = {}
        self._vocabulary = vocabulary

    @cached_property
    def elements(self) -> list[list[Choice]]:
        """For each kind of quantified element, the values that it can take in this state."""
        return [list(self._of_kind(kind)) for kind in self._vocabulary.kinds]

    def _of_kind(self, kind: int) -> Iterator[Choice]:
        binders = self.instance.closed(self._vocabulary.binders((0, kind)))
        frame = Frame(self.state, {})
        with suppress(Failed):
            for _ in choices(binders, self.instance.evaluators.of)(frame):
                yield tuple(frame.names[each.name] for each in binders)

    def all(self, shape: Shape) -> list[int]:
        """Return the distinct bit vectors of atom values over all choices of a shape's elements."""
        if shape not in self._rows:
            chosen = product(*(self.elements[kind] for kind in shape.kinds))
            self._rows[shape] = list({self.row(shape, each): None for each in chosen})
        return self._rows[shape]

    def row(self, shape: Shape, chosen: Sequence[Choice]) -> int:
        """Return the truth values of a shape's atoms, as bits, for one choice of its elements."""
        row = 0
        for block in reversed(shape.blocks):
            key = (id(block.atoms), *[chosen[position] for position in block.positions])
            bits = self._blocks.get(key)
            if bits is None:
                self._vocabulary.check_time()
                bits = self._blocks[key] = self._bits(block, Frame(self.state, block.bound(chosen)))
            row = row << len(block.atoms) | bits
        return row

    def _bits(self, block: Block, frame: Frame) -> int:
        bits = 0
        for number, evaluator in enumerate(self.instance.evaluators_of(block.atoms)):
            try:
                if evaluator(frame):
                    bits |= 1 << number
            except Failed:
                continue
        return bits

    def excluded_by(self, clause: Clause) -> bool:
        """Return true if the clause is false in this state."""
        return any(row & clause.part == clause.row for row in self.all(clause.shape))


class Sample:
    """A sample of an instance's reachable states, against which candidate clauses are tested."""

    def __init__(self, vocabulary: Vocabulary, instance: Instance, states: Sequence[State]) -> None:
        self.instance = instance
        self.columns = Columns(states, instance.evaluators)
        self._vocabulary = vocabulary
        self._elements: dict[int, list[tuple[int, Choice]]] = {}
        self._blocks: dict[tuple[int, ...], list[int]] = {}
        self._rows: dict[int, Rows] = {}

    def allows(self, clause: Clause) -> bool:
        """Return true if the clause holds in all sampled states."""
        return self._against(clause) is None

    def _against(self, clause: Clause) -> tuple[int, tuple[Choice, ...]] | None:
        """Find a choice of elements that falsifies the clause, and the states in which it does."""
        by_last: list[list[tuple[Atom, Block, bool]]] = [[] for _ in range(INNER + 1)]
        for each in clause.literals:
            by_last[1 + max(each[1].positions, default=-1)].append(each)
        every = self.columns.all
        return self._first(clause.shape, by_last, (), every) if every else None

    def nearest(self, shape: Shape, row: int, part: int) -> int | None:
        """Find a sampled row (bit vector of atom values) that equals `row` on the bits in `part`.

        Prefer one that also agrees on many other bits. Return None if there is none.
        """
        found = self._against(Clause(shape, part, row & part))
        if found is None:
            return None
        there, chosen = found
        light = (block for block in shape.blocks if not block.atoms[0].weight)
        columns = (each for block in light for each in self._block(block, chosen))
        for true, bit in zip(columns, reversed(f"{row:0{len(shape.atoms)}b}"), strict=False):
            agreeing = there & true if bit == "1" else there ^ there & true
            if agreeing:
                there = agreeing
        number = next(_numbers(there))
        if number not in self._rows:
            self._rows[number] = Rows(self._vocabulary, self.instance, self.columns.states[number])
        values = [tuple(value_in(column, number) for column in each) for each in chosen]
        return self._rows[number].row(shape, values) & ~part | row & part

    def _first(
        self,
        shape: Shape,
        by_last: list[list[tuple[Atom, Block, bool]]],
        chosen: tuple[Choice, ...],
        there: int,
    ) -> tuple[int, tuple[Choice, ...]] | None:
        """Extend `chosen` to a choice that matches all literals; return it with its states."""
        for atom, block, truth in by_last[len(chosen)]:
            true = self.columns.true(self.instance.closed(atom.term), block.bound(chosen))
            there = there & true if truth else there ^ there & true
            if not there:
                return None
        if len(chosen) == len(shape.kinds):
            return there, chosen
        self._vocabulary.check_time()
        for where, each in self._of_kind(shape.kinds[len(chosen)]):
            if there & where and (
                found := self._first(shape, by_last, (*chosen, each), there & where)
            ):
                return found
        return None

    def _of_kind(self, kind: int) -> list[tuple[int, Choice]]:
        if kind not in self._elements:
            binders = self.instance.closed(self._vocabulary.binders((0, kind)))
            self._elements[kind] = [
                (there, tuple(names[each.name] for each in binders))
                for there, names in self.columns.choices(binders, {})
            ]
        return self._elements[kind]

    def _block(self, block: Block, chosen: Sequence[Choice]) -> list[int]:
        key = (id(block.atoms), *[id(chosen[position]) for position in block.positions])
        if key not in self._blocks:
            names = block.bound(chosen)
            closed = self.instance.closed
            self._blocks[key] = [self.columns.true(closed(a.term), names) for a in block.atoms]
        return self._blocks[key]


class Separator:
    """Searches for clauses that exclude an unwanted state but hold in all allowed states.

    samples  reachable states
    assumed  states that must be allowed too, whether or not they are reachable
    """

    def __init__(
        self, vocabulary: Vocabulary, samples: list[Sample], check_time: Callable[[], None]
    ) -> None:
        self.vocabulary = vocabulary
        self.samples = samples
        self._check_time = check_time
        self.assumed: list[Rows] = []
        self._shapes: dict[tuple[tuple[int, ...], int], Shape] = {}
        self._assumed: dict[Shape, tuple[int, set[int]]] = {}
        self._too_few: dict[tuple[Shape, int], int] = {}

    def clauses(self, unwanted: Rows, cost: int, weight: int) -> Iterator[Clause]:
        """Yield the clauses of this cost and weight that exclude the unwanted state.

        The search assumes that no cheaper clause does.
        """
        elements = [(kind, each) for kind, some in enumerate(unwanted.elements) for each in some]
        for size in range(INNER + 1):
            literals = cost - size
            if not 1 <= literals - weight <= MOST_LITERALS or size + weight > INNER + 1:
                continue
            for chosen in combinations(elements, size):
                self._check_time()
                shape = self._shape(tuple(kind for kind, _ in chosen), weight)
                row = unwanted.row(shape, [each for _, each in chosen])
                if self._too_few.get((shape, row), 0) < literals:
                    parts = self._parts(shape, row, literals)
                    if not parts:
                        self._too_few[shape, row] = literals
                    yield from (Clause(shape, part, row & part) for part in parts)

    def _shape(self, kinds: tuple[int, ...], weight: int) -> Shape:
        if (kinds, weight) not in self._shapes:
            self._shapes[kinds, weight] = Shape(self.vocabulary, kinds, weight)
        return self._shapes[kinds, weight]

    def _assumed_rows(self, shape: Shape) -> set[int]:
        count, rows = self._assumed.get(shape, (0, set()))
        for each in self.assumed[count:]:
            rows.update(each.all(shape))
        self._assumed[shape] = len(self.assumed), rows
        return rows

    def _parts(self, shape: Shape, row: int, literals: int) -> list[int]:
        """Find subsets of the row, costing at most `literals`, that no allowed row contains."""
        assumed = self._assumed_rows(shape)
        if row in shape.allowed or row in assumed:
            return []
        usable = ~(row & shape.exists)  # among the premises, an `exists` is one more element
        known = [(row ^ each) & usable for rows in (shape.allowed, assumed) for each in rows]
        some_literal = shape.within[HEAVIEST] & usable
        differences = nsmallest(_NEAREST, known, key=int.bit_count) or [some_literal]
        found: list[int] = []
        work = iter(range(_MOST_WORK))

        def hitting(left: list[int], budget: int, barred: int) -> Iterator[int]:
            """Yield the hitting sets of the differences in `left`, whose first is the smallest."""
            if not left:
                yield 0
                return
            choice = left[0] & ~barred & shape.within[min(budget - 1, HEAVIEST)]
            if budget == 1:  # the last atom must hit all remaining differences
                for each in left:
                    choice &= each
                    if not choice:
                        return
            for number in _numbers(choice):
                bit = 1 << number
                rest = budget - 1 - shape.atoms[number][0].weight
                if next(work, None) is None:
                    return
                if rest:
                    others = [each for each in left if not each & bit]
                    yield from (bit | more for more in hitting(others, rest, barred))
                elif all(each & bit for each in left):
                    yield bit
                barred |= bit

        while len(found) < _ALTERNATIVES:
            self._check_time()
            for part in hitting(differences, literals, 0):
                if part in found:
                    continue
                missed = min((d for d in known if not d & part), key=int.bit_count, default=None)
                if missed is None:
                    for sample in self.samples:
                        if (other := sample.nearest(shape, row, part)) is not None:
                            shape.allowed.add(other)
                            missed = (row ^ other) & usable
                            break
                if missed is None:
                    found.append(part)
                else:
                    insort(differences, missed, key=int.bit_count)
                break
            else:
                break
        return found


def _bits(truths: Iterable[bool]) -> int:
    return sum(truth << number for number, truth in enumerate(truths))


def _numbers(bits: int) -> Iterator[int]:
    while bits:
        lowest = bits & -bits
        yield lowest.bit_length() - 1
        bits ^= lowest
