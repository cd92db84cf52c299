"""Generates the atoms of candidate lemmas.

An atom is a condition that can:

- compare two values that the file relates, also with an offset: `now < sent + DURATION`;
- test membership in a set, or state that two sets are disjoint or that one is within the other;
- repeat a condition of a guard, an update or a goal with other values, or call a `let` of the file;
- state that some member, message or quorum satisfies a condition: `exists n in Node: k in n.owns`.

Inference also tries linear equations and bounds on numbers, lengths, sizes, counts and sums, such
as `free + held + sold == STOCK`.

*Light* atoms are those of weight 0.

A name such as `ticket_lock` is a benchmark protocol that is not proved without the atoms described.
"""

from __future__ import annotations

import operator
from collections.abc import Callable, Iterator, Sequence
from functools import cache
from itertools import islice
from typing import Any

from modelcheck.core.model.proof import Proof
from modelcheck.core.model.subtypes import agree
from modelcheck.core.model.terms import (
    Absent,
    Arithmetic,
    Binder,
    Call,
    Collect,
    Combine,
    Compare,
    Count,
    Equal,
    Exists,
    Get,
    In,
    IsEmpty,
    IsVariant,
    Item,
    Majority,
    Make,
    Name,
    Not,
    Number,
    Size,
    Subset,
    Term,
    literal,
)
from modelcheck.core.model.types import (
    INT,
    Bag,
    Bool,
    Int,
    Option,
    Range,
    Seq,
    Set,
    Sort,
    Type,
    Union,
)
from modelcheck.core.model.values import NONE
from modelcheck.engines.proving.lemmas.atoms import (
    INNER,
    Atom,
    Body,
    Contains,
    Family,
    InnerLiteral,
    Operand,
    Place,
    Quantifier,
    Threshold,
    condition,
    conjunction,
    equal,
    guarded,
    guards_of,
    has_value,
    negation,
    type_name,
)
from modelcheck.engines.proving.lemmas.equations import Observer
from modelcheck.engines.proving.lemmas.laws import Laws
from modelcheck.engines.proving.lemmas.operands import (
    Operands,
    is_number,
    is_process,
    is_record,
    position_mask,
    proper_subsets,
)
from modelcheck.engines.proving.lemmas.patterns import thresholds
from modelcheck.support.stopping import poll

_QUANTIFIER_WEIGHT = 1

_MOST_BODIES = 300
"""The most pairs of literals in a quorum, per outer element and kind that is bound."""


class Vocabulary(Operands):
    """Generates, on demand, the atomic conditions from which candidate lemmas are built.

    observer  the source of linear equations and inequalities; there are none without it
    """

    def __init__(
        self,
        proof: Proof,
        static: int = 0,
        observer: Observer | None = None,
        *,
        with_limits: bool = False,
    ) -> None:
        super().__init__(proof, static, with_limits=with_limits)
        self.laws = Laws(self, observer, lambda places: self.family(places, 0).atoms)
        self._thresholds = thresholds(proof)
        self._offsets: dict[Term, Operand] = {}
        self._plain: dict[tuple[Place, ...], list[Atom]] = {}
        self._families: dict[tuple[tuple[Place, ...], int], Family] = {}

    def family(self, places: tuple[Place, ...], weight: int) -> Family:
        """Return the atoms of one weight that mention exactly these quantified elements."""
        if (places, weight) not in self._families:
            plain = [atom for atom in self._unquantified(places) if atom.weight == weight]
            # A law (a linear equation or inequality guessed from samples) is about at most one
            # element, and then has a weight of at least 1.
            if len(places) <= min(weight, 1):
                plain += (law for law in self.laws.about(places) if law.weight == weight)
            kinds = self.kinds if weight == _QUANTIFIER_WEIGHT and len(places) <= 1 else ()
            quantifiers = [self._quantified(places, kind) for kind in kinds]
            wanted = (quantifier for quantifier in quantifiers if quantifier.atoms)
            binders = [self.binders(place) for place in places]
            self._families[places, weight] = Family(places, binders, plain, wanted)
        return self._families[places, weight]

    def _unquantified(self, places: tuple[Place, ...]) -> list[Atom]:
        """List the unquantified atoms of any weight about exactly these elements, except laws."""
        if places not in self._plain:
            uses = position_mask(places)
            pool = [o for o in self.pool(places) if not (o.static or is_process(o.type))]
            found = [
                atom for operand in self.operands(places) for atom in self._unary_atoms(operand)
            ]
            for left, right in self._pairs([*self.named, *pool], uses):
                found += self._binary_atoms(left, right)
            found += self._relations(pool, uses)
            for pattern in self.patterns:
                if isinstance(pattern.term.type, Bool):
                    found += (
                        a for operand in self.filled(pattern, places) for a in condition(operand)
                    )
            self._plain[places] = found
        return self._plain[places]

    # --- one operand ---

    def _unary_atoms(self, operand: Operand) -> Iterator[Atom]:
        """Yield the tests of one value.

        They ask whether it is true (`decentralized_lock`), which variant it has (`ticket_lock`),
        whether it is `none` or empty, and whether a number is small or positive (`token_bucket`).
        """
        term = operand.term
        operands = (operand,)
        match operand.type:
            case Bool():
                yield from condition(operand, link=operand.uses.bit_count() > 1)
            case Union(_, variants) as union if len(variants) > 1 and not isinstance(term, Make):
                is_enum = union.is_enum and not union.is_process
                # Of two variants, one is the negation of the other, unless an option has neither.
                both = len(variants) > 2 or (is_enum and isinstance(term, Item))
                for variant in range(len(variants) if both else 1):
                    if is_enum:
                        yield from has_value(operand, Make(variant, (), type=union), (variant,))
                    else:
                        yield from guarded(IsVariant(term, variant), _is_variant(variant), operands)
            case Option():
                yield from guarded(Equal(term, Absent(type=operand.type)), NONE.__eq__, operands)
            case Int() | Range() if operand.reads or operand.uses:
                for value in _constants(operand.type):
                    yield from has_value(operand, literal(value), value)
                if operand.type == INT and not isinstance(term, Name | Size):
                    yield from guarded(Compare("<=", (literal(0),), (term,)), (0).__le__, operands)
                    yield from guarded(Compare("<", (literal(0),), (term,)), (0).__lt__, operands)
            case Set(element) | Bag(element):
                # That some message is in flight, whichever, is an `exists` and explains little.
                is_vague = is_record(element) and not operand.static
                yield from guarded(IsEmpty(term), operator.not_, operands, weight=is_vague)
            case _:
                pass

    # --- two operands ---

    def _pairs(self, pool: list[Operand], uses: int) -> Iterator[tuple[Operand, Operand]]:
        """Yield the pairs that mention exactly `uses`, and whose types may have an atom."""
        for index, left in enumerate(pool):
            poll()
            # Keys for its type and for that of its items, if any. A pair has the same type, or one
            # is a collection of the other.
            own, inner = left.type_key
            for right in pool[index + 1 :]:
                is_alike = own in right.type_key or inner == right.type_key[0]
                if is_alike and left.uses | right.uses == uses:
                    yield left, right

    def _binary_atoms(self, left: Operand, right: Operand) -> Iterator[Atom]:
        """Yield equalities (`decentralized_lock`), and comparisons of sets (`leader_election`)."""
        for element, holder in ((left, right), (right, left)):
            type_ = holder.type
            if isinstance(type_, Set | Bag) and agree(type_.element, element.type):
                yield from self._membership(element, holder)
        if isinstance(left.term, Make) or not agree(left.type, right.type):
            return
        operands = (left, right)
        match left.type:
            case Int() | Range():
                yield from self._numbers(left, right)
            case Set(member):
                yield from guarded(Subset(left.term, right.term), _is_subset, operands)
                yield from guarded(Subset(right.term, left.term), _is_superset, operands)
                common = Combine("intersect", left.term, right.term, type=left.type)
                yield from guarded(
                    IsEmpty(common), _are_disjoint, operands, weight=is_record(member)
                )
            case Union(_, variants) if len(variants) == 1 and left.type.is_enum:
                pass  # the type has one value
            case Sort() | Union() | Option():
                yield from equal(left, right)
            case _:
                pass

    def _membership(self, element: Operand, holder: Operand) -> Iterator[Atom]:
        """Yield `x in s` (`sync_replication`). A number must have the items' type or unit."""
        is_typed = getattr(holder.type, "element", None) == element.type != INT
        if not is_number(element.type) or is_typed or self.units.related(element.term, holder.term):
            term = In(element.term, holder.term)
            yield from guarded(term, Contains(), (holder, element), link=True)

    def _numbers(self, left: Operand, right: Operand) -> Iterator[Atom]:
        """Yield the comparisons of two numbers of the same unit (`sync_replication`)."""
        operands = (left, right)
        varying = [operand for operand in operands if operand.reads or operand.uses]
        if not varying or not self.units.related(left.term, right.term):
            return
        yield from equal(left, right)
        yield from guarded(Compare("<=", (left.term,), (right.term,)), operator.le, operands)
        yield from guarded(Compare("<=", (right.term,), (left.term,)), operator.ge, operands)
        if len(varying) == 2:
            for offset in self.units.offsets(left.term, right.term):
                yield from self._with_offset(left, right, offset)
                yield from self._with_offset(right, left, offset)

    def _with_offset(self, low: Operand, high: Operand, offset: Term) -> Iterator[Atom]:
        """Yield `x <= y + 1` (`fuzzy_checkpoint`), or the same with a parameter (`timed_lease`)."""
        more = Arithmetic("+", high.term, offset, type=INT)
        at_most = Compare("<=", (low.term,), (more,))
        if isinstance(offset, Number):
            yield from guarded(at_most, _at_most_sum, (low, high), weight=1)
        else:
            operands = (low, high, self._offsets.setdefault(offset, Operand(offset)))
            yield from guarded(Compare("<", (low.term,), (more,)), _below_sum, operands)
            yield from guarded(at_most, _at_most_sum, operands)

    # --- more operands ---

    def _relations(self, pool: list[Operand], uses: int) -> Iterator[Atom]:
        """Yield the atoms that relate several operands.

        They are that a collection has a record made of them (`toy_consensus_epr`), and calls of the
        file's predicates (`ring_election_one_sort`).
        """
        light = sorted((o for o in pool if not o.weight), key=lambda operand: operand.indirect)
        for holder in light:
            if isinstance(holder.type, Set | Bag | Seq) and is_record(holder.type.element):
                union = holder.type.element
                assert isinstance(union, Union)
                for index, variant in enumerate(union.variants):
                    # A lemma must be able to write the record's constructor.
                    if union.is_fresh or not self.proof.can_name(variant.name, union):
                        continue
                    types = [field.type for field in variant.fields]
                    for chosen in self.arguments(types, light, uses, holder.uses):
                        made = Make(index, tuple(operand.term for operand in chosen), type=union)
                        if self._has_units(made):
                            term = In(made, holder.term)
                            operands = (holder, *chosen)
                            yield from guarded(term, Contains(index), operands, link=True)
        for let in self.lets:
            if len(let.parameters) > 1 and isinstance(let.result, Bool):
                for chosen in self.arguments([type_ for _, type_ in let.parameters], light, uses):
                    call = Call(let, tuple(operand.term for operand in chosen), type=let.result)
                    yield from condition(Operand(call, guards_of(chosen), uses), link=True)

    def _has_units(self, made: Make) -> bool:
        """Return true if each unbounded number in a record has the unit of its field."""
        assert isinstance(made.type, Union)
        pairs = zip(made.type.variants[made.variant].fields, made.arguments, strict=True)
        return all(
            self.units.related(value, Get(made, field.name, type=INT))
            for field, value in pairs
            if field.type == INT
        )

    # --- quantified atoms ---

    def _quantified(self, places: tuple[Place, ...], kind: int) -> Quantifier:
        """Build the `exists` and quorum atoms that bind an inner element of this kind.

        An `exists` has one literal that links it to the outer element (`firewall`). A quorum has
        one literal (`toy_consensus_epr`) or two (`abd_register`).

        places  no outer element or one. The body of each atom mentions it
        """
        binders = self.binders((INNER, kind))
        literals = self._inner_literals(places, kind)
        inner = Name(binders[0].name)
        # `exists x: x == y and P(x)` is just `P(y)`.
        free = [
            n for n, literal in enumerate(literals) if inner not in _sides(literal.atom.parts[-1])
        ]
        # A body is a pair of indices into `literals`. For one literal, the index is repeated.
        singles = [(index, index) for index in free if len(literals[index].outer) == len(places)]
        links = [pair for pair in singles if places and literals[pair[0]].is_link]
        bodies = [Body(*pair, None) for pair in links]
        # A quorum counts the members of a whole type, not the items of a collection in the state.
        is_member = len(binders) == 1 and not self.domain_reads(kind)
        if is_member and (quorums := self._thresholds_of(binders[0].type)):
            pairs = [*singles, *_literal_pairs(literals, free)] if places else singles
            bodies += (Body(*pair, quorum) for pair in pairs for quorum in quorums)
        poll()
        terms = ((_quantified_term(body, literals, binders), body) for body in bodies)
        atoms = [Atom((term,), _QUANTIFIER_WEIGHT, body=body) for term, body in terms]
        return Quantifier(kind, self.domain_reads(kind), literals, atoms)

    def _thresholds_of(self, element: Type) -> list[Threshold]:
        """List the thresholds for members of a type. Plain numbers have no majority."""
        return [
            threshold
            for threshold in self._thresholds
            if type_name(element) and threshold.element == element
        ]

    def _inner_literals(self, places: tuple[Place, ...], kind: int) -> list[InnerLiteral]:
        """List the light literals about the inner element; first those that link it to others."""
        literals: list[InnerLiteral] = []
        for some in (*proper_subsets(places), places):
            family = self.family((*some, (INNER, kind)), 0)
            outer = tuple(map(places.index, some))
            for atom in family.atoms:
                # Two kinds of atom are not negated: an equality of numbers, whose negation says
                # little, and one with guards (several parts), whose opposite is an atom already.
                is_rare = atom.link and all(is_number(operand.type) for operand in atom.operands)
                truths = (True,) if is_rare or len(atom.parts) > 1 else (True, False)
                literals += (InnerLiteral(family, atom, outer, truth) for truth in truths)

        def rank(inner_literal: InnerLiteral) -> tuple[bool, bool, int]:
            distance = sum(operand.indirect for operand in inner_literal.atom.operands)
            return not inner_literal.outer, not inner_literal.is_link, distance

        return sorted(literals, key=rank)


def _literal_pairs(
    literals: Sequence[InnerLiteral], among: Sequence[int]
) -> Iterator[tuple[int, int]]:
    """Yield the indices of two literals, of which at least one mentions the outer element."""

    def is_usable(first: int, second: int) -> bool:
        one = literals[first]
        other = literals[second]
        return one.atom is not other.atom and bool(one.outer or other.outer)

    pairs = ((among[i], among[j]) for i, j in _ranked_pairs() if j < len(among))
    return islice((pair for pair in pairs if is_usable(*pair)), _MOST_BODIES)


@cache
def _ranked_pairs() -> list[tuple[int, int]]:
    """List pairs of ranks, the best first. The best literal has 500 partners, the 40th has few."""
    pairs = ((i, j) for i in range(50) for j in range(i + 1, 2000 // (i + 4)))
    return sorted(pairs, key=lambda pair: (pair[0] + 4) * pair[1])


def _quantified_term(
    body: Body, literals: Sequence[InnerLiteral], binders: tuple[Binder, ...]
) -> Term:
    """Build the expression of a quantified atom."""
    sides = [
        literal.atom.parts if literal.truth else (negation(literal.atom.term),)
        for literal in (literals[index] for index in dict.fromkeys((body.first, body.second)))
    ]
    term = conjunction(list({id(part): part for side in sides for part in side}.values()))
    if body.threshold is None:
        return Exists(binders, term)
    if not body.threshold.is_majority:
        return body.threshold.of(Count(binders, term, type=INT))
    (binder,) = binders
    those = (Binder(binder.name, binder.domain, term, type=binder.type),)
    members = Collect(Name(binder.name, type=binder.type), those, type=Set(binder.type))
    return Majority(members, binder.type)


def _sides(term: Term) -> tuple[Term, ...]:
    """Return the two sides of `==` or `!=`, and () for any other expression."""
    term = term.operand if isinstance(term, Not) else term
    return (term.left, term.right) if isinstance(term, Equal) else ()


def _constants(type_: Int | Range) -> range:
    """Return the constants to compare with: all values of a small range, otherwise the least."""
    if isinstance(type_, Range):
        return range(type_.low, type_.high + 1 if type_.high - type_.low < 4 else type_.low + 1)
    low = type_.low.value if isinstance(type_.low, Number) else 0
    return range(low, low + 1)


# --- the tests of atoms, on values -----------------------------------------------------


def _is_variant(variant: int) -> Callable[[Any], bool]:
    return lambda value: bool(value[0] == variant)


def _is_subset(left: Any, right: Any) -> bool:
    return not left or set(right).issuperset(left)


def _is_superset(left: Any, right: Any) -> bool:
    return not right or set(left).issuperset(right)


def _are_disjoint(left: Any, right: Any) -> bool:
    return not left or set(left).isdisjoint(right)


def _below_sum(low: int, high: int, step: int) -> bool:
    return low < high + step


def _at_most_sum(low: int, high: int, step: int = 1) -> bool:
    return low <= high + step
