"""Finds the shortest clauses that exclude one state and hold in all allowed states.

The *allowed* states are the sampled reachable ones, and any that the search assumes.

The wanted clause is the negation of a part of a row of the bad state, and no row of an allowed
state may have that part. So the part must hit the difference to each allowed row: a hitting set.
Allowed rows are too many to be listed. Each candidate is tried on all states at once, and where it
fails the nearest row is added to those that must be hit (implicit hitting sets: Moreno-Centeno and
Karp, 2013).

For example, the bad row 0b011 differs from the allowed rows 0b001 and 0b110 in 0b010 and 0b101.
The part 0b011 hits both differences, and gives the clause "not both of the first two atoms".
"""

from __future__ import annotations

from bisect import insort
from collections.abc import Iterator
from heapq import nsmallest
from itertools import combinations

from modelcheck.core.model.terms import Compare, Lookup, Read
from modelcheck.engines.proving.lemmas.atoms import HEAVIEST, MOST_ELEMENTS, Atom
from modelcheck.engines.proving.lemmas.clauses import Clause, ClauseSchema, set_bits
from modelcheck.engines.proving.lemmas.operands import is_number
from modelcheck.engines.proving.lemmas.rows import Rows, Sample
from modelcheck.engines.proving.lemmas.vocabulary import Vocabulary
from modelcheck.support.stopping import poll

_MOST_LITERALS = 4
"""The maximum cost of a clause's literals, beyond the weight of its schema."""

_NEAREST = 30
"""The number of nearest known allowed rows with which the hitting-set search starts."""

_MOST_WORK = 5000
"""The number of atoms tried for one row and length before the search gives up."""

_ALTERNATIVES = 4
"""The maximum number of clauses of one length to find for one row."""

ALL_VARIABLES = -1
"""The bit mask that has every variable."""


class Separator:
    """Searches for clauses that exclude a bad state but hold in all allowed states.

    samples  reachable states. The list is not copied, so samples that are added later count too
    assumed  states that must be allowed too, whether or not they are reachable
    """

    def __init__(self, vocabulary: Vocabulary, samples: list[Sample]) -> None:
        self.vocabulary = vocabulary
        self.samples = samples
        self.assumed: list[Rows] = []
        self._schemas: dict[tuple[tuple[int, ...], int], ClauseSchema] = {}
        self._failed_budget: dict[tuple[ClauseSchema, int, int], int] = {}
        """For a schema, a row and the usable atoms, the cost up to which there is no clause."""

    def clauses(
        self, bad: Rows, cost: int, weight: int, variables: int = ALL_VARIABLES
    ) -> Iterator[Clause]:
        """Yield clauses of this cost that exclude the bad state, from atoms up to this weight.

        variables  those that a clause may read, as bits

        The search assumes that no cheaper clause excludes the state.
        """
        kinds = self.vocabulary.kinds
        elements = [(kind, element) for kind in kinds for _, element in bad.elements(kind)]
        for size in range(MOST_ELEMENTS + 1):
            # What is left for the atoms. It must pay for at least one atom of this weight.
            literals = cost - size
            if not 1 <= literals - weight <= _MOST_LITERALS or size + weight > MOST_ELEMENTS + 1:
                continue
            for chosen in combinations(elements, size):
                poll()
                schema = self._schema(tuple(kind for kind, _ in chosen), weight)
                # `up_to_weight[w]` is the mask of the atoms of weight at most w, so this is all.
                among = schema.up_to_weight[HEAVIEST]
                if variables != ALL_VARIABLES and not (among := schema.reading_only(variables)):
                    continue
                row = bad.row(schema, tuple(element for _, element in chosen))
                key = schema, row & among, among
                if self._failed_budget.get(key, 0) < literals:
                    parts = self._parts(schema, row, among, literals)
                    if parts is None:
                        # The largest budget there is, so this row is never tried again.
                        self._failed_budget[key] = HEAVIEST + _MOST_LITERALS
                    elif not parts:
                        self._failed_budget[key] = literals
                    yield from (Clause(schema, part, row & part) for part in parts or ())

    def seeds(self) -> Iterator[Clause]:
        """Yield the clauses of one literal that hold in all samples and are seldom a coincidence.

        They rule out one value of one variable, or a negative number, or they are linear laws.
        """
        vocabulary = self.vocabulary
        # The kinds that range over a whole type, and not over a collection in the state.
        members = [kind for kind in vocabulary.kinds if not vocabulary.domain_reads(kind)]
        for kinds in ((), *((kind,) for kind in members)):
            laws = vocabulary.laws.about(tuple(enumerate(kinds)))
            schema = self._schema(kinds, max((law.weight for law in laws if law.seed), default=0))
            for number, (atom, block) in enumerate(schema.atoms):
                # The atom must mention all the elements.
                if len(block.positions) == len(kinds) and (atom.seed or _is_simple(atom)):
                    both = (Clause(schema, 1 << number, truth << number) for truth in (0, 1))
                    yield from (c for c in both if all(s.allows(c) for s in self.samples))

    def _schema(self, kinds: tuple[int, ...], weight: int) -> ClauseSchema:
        if (kinds, weight) not in self._schemas:
            self._schemas[kinds, weight] = ClauseSchema(self.vocabulary, kinds, weight)
        return self._schemas[kinds, weight]

    def _parts(self, schema: ClauseSchema, row: int, among: int, literals: int) -> list[int] | None:
        """Find subsets of the row, costing at most `literals`, that no allowed row contains.

        among  the atoms that may be used

        Return None if no subset of any cost will do, and [] if none was found within the budget.

        The schema keeps what is learnt for later calls: `schema.allowed` gains the allowed rows
        that refute a subset, and `schema.conclusion_only` the atoms that can be undefined.
        """
        # An atom that is true in the row would be a premise of the clause.
        usable = among & ~(row & schema.conclusion_only)
        # Rows are bit masks of true atoms. A subset tells the bad row from an allowed one exactly
        # if it has an atom in which they differ, that is, if it hits their XOR.
        known = [(row ^ allowed_row) & usable for allowed_row in schema.allowed]
        # With no allowed row known, `[usable]` only demands that the subset is not empty.
        differences = nsmallest(_NEAREST, known, key=int.bit_count) or [usable]
        found: list[int] = []
        work = iter(range(_MOST_WORK))

        def hitting(left: list[int], budget: int, barred: int) -> Iterator[int]:
            """Yield the hitting sets of the differences in `left`, whose first is the smallest.

            They cost at most `budget`, and have none of the atoms in `barred`.
            """
            if not left:
                yield 0
                return
            # Every hitting set has an atom of `left[0]`, so branching on these loses none.
            choice = left[0] & ~barred & schema.up_to_weight[min(budget - 1, HEAVIEST)]
            if budget == 1:  # the last atom must hit all remaining differences
                for difference in left:
                    choice &= difference
                    if not choice:
                        return
            for number in set_bits(choice):
                bit = 1 << number
                rest = budget - 1 - schema.atoms[number][0].weight
                if next(work, None) is None:
                    return
                if rest:
                    others = [difference for difference in left if not difference & bit]
                    yield from (bit | more for more in hitting(others, rest, barred))
                elif all(difference & bit for difference in left):
                    yield bit
                # This branch has covered the sets with this atom.
                barred |= bit

        # `differences` has only some of the constraints. If they have no solution, neither have
        # all; but a solution must still be tested against the rest. One that fails adds a
        # constraint or bars an atom, so it is not proposed again. An empty difference sorts first,
        # and means that the usable atoms cannot tell the bad row from an allowed one.
        while differences[0] and len(found) < _ALTERNATIVES:
            poll()
            parts = hitting(differences, literals, row & schema.conclusion_only)
            part = next((part for part in parts if part not in found), None)
            if part is None:
                return found
            missed = min((d for d in known if not d & part), key=int.bit_count, default=None)
            if missed is None and (other := self._allowed_row(schema, row, part)) is not None:
                schema.allowed.add(other)
                missed = (row ^ other) & usable
            if missed is not None:
                insort(differences, missed, key=int.bit_count)
            elif undefined := self._undefined_atoms(schema, row & part):
                schema.conclusion_only |= undefined
            else:
                found.append(part)
        return found or None

    def _allowed_row(self, schema: ClauseSchema, row: int, part: int) -> int | None:
        """Find a row of an allowed state that has this part of the bad state's row."""
        for states in (*self.samples, *self.assumed):
            if (other := states.nearest(schema, row, part)) is not None:
                return other
        return None

    def _undefined_atoms(self, schema: ClauseSchema, atoms: int) -> int:
        """Return those of the atoms that are undefined in some reachable state, despite guards."""
        found = 0
        for number in set_bits(atoms):
            atom, block = schema.atoms[number]
            operands = block.family.operands_of(atom)
            if any(not sample.partial.isdisjoint(operands) for sample in self.samples):
                found |= 1 << number
        return found


def _is_simple(atom: Atom) -> bool:
    """Return true for a test of one variable. Of a number that changes, only the sign counts.

    One part means that the atom has no guard. The only `<=` whose sole operand is a variable `x` is
    `0 <= x`.
    """
    if atom.weight or len(atom.operands) != 1 or len(atom.parts) != 1:
        return False
    (operand,) = atom.operands
    is_entry = isinstance(operand.term, Read | Lookup) and operand.reads.bit_count() == 1
    is_sign = isinstance(atom.term, Compare) and atom.term.operator == "<="
    return is_entry and (operand.static or is_sign or not is_number(operand.type))
