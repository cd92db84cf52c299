"""Evaluates candidate lemmas: in one state (`Rows`), or in thousands at once (`Sample`).

The atoms of a row are laid out in three levels:

    row     a block of bits for each family, beginning at the block's `start`
    family  the atoms of one weight (complexity) about the same elements, such as `n` alone;
            a sequence of groups
    group   atoms that are evaluated together: a `Relation`, whose atoms have the same operands,
            or a `Quantifier`, whose atoms are `exists` or quorums over one more, *inner* element

`Clause(schema, part, row)` is false in a state that has a row `r` with `r & part == row`.

A set of states is an integer too, with a bit per state.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterator, Sequence
from contextlib import suppress
from itertools import chain, product
from typing import Any, TypeAlias

from modelcheck.core.interpreter.choices import choices
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.model.terms import Binder
from modelcheck.core.model.values import State
from modelcheck.engines.proving.lemmas.atoms import (
    Atom,
    Body,
    Contains,
    Family,
    Operand,
    Quantifier,
    Relation,
)
from modelcheck.engines.proving.lemmas.clauses import Block, Clause, ClauseSchema, set_bits
from modelcheck.engines.proving.lemmas.columns import Column, Columns, value_in
from modelcheck.engines.proving.lemmas.instance import FiniteInstance
from modelcheck.engines.proving.lemmas.vocabulary import Vocabulary
from modelcheck.support.stopping import poll

Chosen: TypeAlias = tuple[Any, ...]
"""A choice of elements. Each is hashable, and has a value or a column for each of its binders."""


class States(ABC):
    """Some states of a finite instance, in which clauses can be evaluated.

    every  the set of all these states, as a bit mask
    """

    def __init__(self, vocabulary: Vocabulary, instance: FiniteInstance, every: int) -> None:
        self.instance = instance
        self.every = every
        self._vocabulary = vocabulary
        self._elements: dict[int, list[tuple[int, Any]]] = {}

    def elements(self, kind: int) -> Sequence[tuple[int, Any]]:
        """List the elements of a kind, each with the states that have it."""
        if kind not in self._elements:
            binders = self.instance.instantiated(self._vocabulary.binders((0, kind)))
            self._elements[kind] = list(self._bound_by(binders))
        return self._elements[kind]

    @abstractmethod
    def _bound_by(self, binders: Sequence[Binder]) -> Iterator[tuple[int, Any]]:
        """Yield the choices of the binders, each with the states that have it."""

    @abstractmethod
    def true(self, family: Family, atom: Atom, chosen: Chosen) -> int:
        """Return the states in which an atom holds of the elements that its family mentions."""

    @abstractmethod
    def nearest(self, schema: ClauseSchema, row: int, part: int) -> int | None:
        """Find a row of these states that equals `row` on the bits in `part`; None if none does."""

    def allows(self, clause: Clause) -> bool:
        """Return true if the clause holds in all these states."""
        return self._falsifying_choice(clause) is None

    def _falsifying_choice(self, clause: Clause) -> tuple[int, Chosen] | None:
        """Find a choice of elements that falsifies the clause, and the states in which it does."""
        kinds = clause.schema.kinds
        # Each literal is tested as soon as the elements that it mentions are chosen. Entry i has
        # those that need the first i elements.
        literals_at_depth: list[list[tuple[Atom, Block, bool]]] = [
            [] for _ in range(len(kinds) + 1)
        ]
        for literal in clause.literals:
            _, block, _ = literal
            literals_at_depth[1 + max(block.positions, default=-1)].append(literal)

        def extended(chosen: Chosen, states: int) -> tuple[int, Chosen] | None:
            """Choose the remaining elements, keeping the states that have the forbidden values."""
            for atom, (family, positions, _), truth in literals_at_depth[len(chosen)]:
                true = states & self.true(family, atom, tuple([chosen[at] for at in positions]))
                states = true if truth else states ^ true
                if not states:
                    return None
            if len(chosen) == len(kinds):
                return states, chosen
            for present, element in self.elements(kinds[len(chosen)]):
                if (both := states & present) and (found := extended((*chosen, element), both)):
                    return found
            return None

        poll()
        return extended((), self.every) if self.every else None

    def _quantified(self, group: Quantifier, body: Body, chosen: Chosen) -> int:
        """Return the states in which enough inner elements satisfy the body."""
        # Entry i is the set of states in which exactly i of the elements so far satisfy the body.
        by_count = [self.every]
        for satisfying, element in self.elements(group.kind):
            for index in (body.first, body.second):
                family, atom, outer, truth = group.literals[index]
                true = self.true(family, atom, (*[chosen[at] for at in outer], element))
                satisfying &= true if truth else self.every ^ true
            by_count = [
                same & ~satisfying | fewer & satisfying
                for same, fewer in zip([*by_count, 0], [0, *by_count], strict=True)
            ]
            if not by_count[-1]:
                by_count.pop()
        meets = self.instance.meets
        return sum(states for count, states in enumerate(by_count) if meets(body.threshold, count))


class Rows(States):
    """One state, with a bit vector of atom values (a row) for each choice of elements.

    A set of states is 0 or 1 here, and an element is the tuple of the values of its binders.
    """

    def __init__(self, vocabulary: Vocabulary, instance: FiniteInstance, state: State) -> None:
        super().__init__(vocabulary, instance, 1)
        self.state = state
        self._values: dict[tuple[Any, ...], Any] = {}
        self._families: dict[tuple[Family, Chosen], int] = {}

    def _bound_by(self, binders: Sequence[Binder]) -> Iterator[tuple[int, Any]]:
        frame = Frame(self.state, {})
        with suppress(Failed):
            for _ in choices(binders, self.instance.evaluators.of)(frame):
                yield 1, tuple(frame.names[binder.name] for binder in binders)

    def choices(self, kinds: Sequence[int]) -> Iterator[Chosen]:
        """Yield every choice of elements of these kinds."""
        return product(*([element for _, element in self.elements(kind)] for kind in kinds))

    def row(self, schema: ClauseSchema, chosen: Chosen) -> int:
        """Return the truth values of a schema's atoms, as bits, for one choice of its elements."""
        row = 0
        for family, positions, start in schema.blocks:
            row |= self._bits(family, tuple([chosen[at] for at in positions])) << start
        return row

    def nearest(self, schema: ClauseSchema, row: int, part: int) -> int | None:
        found = self._falsifying_choice(Clause(schema, part, row & part))
        return None if found is None else self.row(schema, found[1])

    def true(self, family: Family, atom: Atom, chosen: Chosen) -> int:
        if atom.body is not None:
            group = family.where[atom][0]
            assert isinstance(group, Quantifier)
            return self._quantified(group, atom.body, chosen)
        values = [self._value(family, operand, chosen) for operand in atom.operands]
        return None not in values and atom.test(*values) is atom.polarity

    def _value(self, family: Family, operand: Operand, chosen: Chosen) -> Any:
        """Return the operand's value; None if undefined. It is cached by the elements it reads."""
        key = (operand, *[chosen[at] for at in family.slots[operand]])
        if key not in self._values:
            frame = Frame(self.state, dict(zip(family.names, chain(*chosen), strict=True)))
            self._values[key] = self.instance.evaluator(operand)(frame)
        return self._values[key]

    def _bits(self, family: Family, chosen: Chosen) -> int:
        """Return the truth values of a family's atoms: its block of a row."""
        bits = self._families.get((family, chosen))
        if bits is None:
            poll()
            known = {operand: self._value(family, operand, chosen) for operand in family.slots}
            bits = 0
            for group, start in family.groups:
                if isinstance(group, Quantifier):
                    bits |= self._quantifier_bits(group, chosen) << start
                elif None not in (values := [known[operand] for operand in group.operands]):
                    bits |= group.bits(values) << start
            self._families[family, chosen] = bits
        return bits

    def _quantifier_bits(self, group: Quantifier, chosen: Chosen) -> int:
        """Return the truth values of the `exists` and quorum atoms of one group, as bits."""
        elements = [element for _, element in self.elements(group.kind)]
        rows: dict[tuple[Family, tuple[int, ...]], list[int]] = {}
        satisfying = {}  # for each literal, the inner elements of which it holds, as bits
        for index in group.used:
            family, atom, outer, truth = group.literals[index]
            if (family, outer) not in rows:
                given = [chosen[at] for at in outer]
                rows[family, outer] = [
                    self._bits(family, (*given, element)) for element in elements
                ]
            at = family.numbers[atom]
            found = 0
            for row in rows[family, outer]:
                found = found << 1 | (row >> at & 1 == truth)
            satisfying[index] = found
        bits = 0
        meets = self.instance.meets
        for atom in reversed(group.atoms):
            assert atom.body is not None
            first, second, threshold = atom.body
            found = satisfying[first] & satisfying[second]
            bits = bits << 1 | (meets(threshold, found.bit_count()) if threshold else found != 0)
        return bits


class _Element(tuple[Column, ...]):
    """An element in many states: a column for each of its binders. It is compared by identity."""

    __eq__ = object.__eq__
    __hash__ = object.__hash__


class Sample(States):
    """A sample of an instance's reachable states, against which candidate clauses are tested.

    partial  the operands that were found undefined in a state where their guards hold
    """

    def __init__(
        self, vocabulary: Vocabulary, instance: FiniteInstance, states: Sequence[State]
    ) -> None:
        self.columns = Columns(states, instance.evaluators)
        super().__init__(vocabulary, instance, self.columns.all)
        self.partial: set[Operand] = set()
        self._operands: dict[tuple[Any, ...], Column] = {}
        self._tables: dict[tuple[Relation, Chosen], Column] = {}
        self._of_columns: dict[tuple[object, ...], Column] = {}
        self._true: dict[tuple[Atom, Chosen], int] = {}
        self._rows: dict[int, Rows] = {}

    def _bound_by(self, binders: Sequence[Binder]) -> Iterator[tuple[int, Any]]:
        for states, names in self.columns.choices(binders, {}):
            yield states, _Element(names[binder.name] for binder in binders)

    def nearest(self, schema: ClauseSchema, row: int, part: int) -> int | None:
        """Find a row that equals `row` on `part`, and on many other bits too; None if none does."""
        found = self._falsifying_choice(Clause(schema, part, row & part))
        if found is None:
            return None
        states, chosen = found
        state = self._most_alike(schema, row, states, chosen)
        if state not in self._rows:
            self._rows[state] = Rows(self._vocabulary, self.instance, self.columns.states[state])
        values = tuple(tuple(value_in(column, state) for column in element) for element in chosen)
        # The bits in `part` are taken from `row`, so the result is sure to match there.
        return self._rows[state].row(schema, values) & ~part | row & part

    def _most_alike(self, schema: ClauseSchema, row: int, states: int, chosen: Chosen) -> int:
        """Return the index of one of the states, chosen greedily to agree with much of the row.

        Only atoms of weight 0 are compared. Their blocks come first in a row.
        """
        for family, positions, start in schema.blocks:
            elements = tuple([chosen[at] for at in positions])
            rest = row >> start & (1 << len(family.atoms)) - 1
            for group, _ in family.groups:
                if family.atoms[0].weight or states.bit_count() == 1:
                    return next(set_bits(states))
                assert isinstance(group, Relation)
                width = len(group.atoms)
                table = self._table(family, group, elements)
                group_bits = rest & ((1 << width) - 1)
                if agreeing := states & table.get(group_bits, 0):
                    states = agreeing
                rest >>= width
        return next(set_bits(states))

    def true(self, family: Family, atom: Atom, chosen: Chosen) -> int:
        true = self._true.get((atom, chosen))
        if true is None:
            group, index = family.where[atom]
            if isinstance(group, Quantifier):
                assert atom.body is not None
                true = self._quantified(group, atom.body, chosen)
            else:
                table = self._table(family, group, chosen)
                true = sum(where for bits, where in table.items() if bits >> index & 1)
            self._true[atom, chosen] = true
        return true

    def _table(self, family: Family, group: Relation, chosen: Chosen) -> Column:
        """Map each combination of the atoms' truth values, as bits, to the states that have it."""
        if (table := self._tables.get((group, chosen))) is not None:
            return table
        operands = [self._column(family, operand, chosen) for operand in group.operands]
        # Elements share columns: each position in a member's log has the same member.
        key = (group, *map(id, operands))
        if key not in self._of_columns:
            self._of_columns[key] = self._tabulated(group, operands)
        table = self._tables[group, chosen] = self._of_columns[key]
        return table

    def _tabulated(self, group: Relation, operands: list[Column]) -> Column:
        """Compute the result of `_table` from a column for each operand of the group.

        The sets of states in a column are disjoint, so their sum is their union.
        """
        test = group.atoms[0].test
        if isinstance(test, Contains):
            # A set of messages may differ in every state, so its values are not gone through.
            element = self.columns.applied(test.element, operands[1:])
            inside = self.columns.containing(operands[0], element)
            defined = self.columns.defined(operands[0]) & sum(element.values())
            # The group has the atom and, if that has guards, its opposite: see `guarded`.
            opposite = 0b10 if len(group.atoms) > 1 else 0
            table = {0b01: inside, opposite: defined ^ inside}
        else:
            table = self.columns.applied(group.bits, operands)
        # In the remaining states an operand is undefined, so all the atoms are false.
        table[0] = table.get(0, 0) | self.every ^ sum(table.values())
        return table

    def _column(self, family: Family, operand: Operand, chosen: Chosen) -> Column:
        """Evaluate an operand where its guards hold; add it to `partial` if it fails there."""
        key = (operand, *[chosen[at] for at in family.slots[operand]])
        if key not in self._operands:
            poll()
            names = dict(zip(family.names, chain(*chosen), strict=True))
            guarded = self.every
            for guard in operand.guards:
                guarded &= self.columns.true(self.instance.instantiated(guard), names)
            column = self.columns.of(self.instance.instantiated(operand.term), names)
            if operand.guards:
                column = {v: both for v, where in column.items() if (both := where & guarded)}
            # A state that lacks one of the elements does not count as a failure.
            for element in (chosen[at] for at in family.slots[operand]):
                guarded &= self.columns.defined(element[-1]) & self.columns.defined(element[0])
            if guarded & ~self.columns.defined(column):
                self.partial.add(operand)
            self._operands[key] = column
        return self._operands[key]
