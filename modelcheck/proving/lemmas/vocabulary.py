"""Generates the atoms of candidate lemmas: see `atoms.py` for what they are."""

from __future__ import annotations

import operator
from collections.abc import Callable, Iterator, Sequence
from functools import cache
from itertools import islice, permutations, product
from typing import Any

from attrs import evolve

from modelcheck.model.proof import Proof
from modelcheck.model.stopping import poll
from modelcheck.model.subtypes import agree
from modelcheck.model.terms import (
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
    If,
    In,
    IsEmpty,
    IsForm,
    Item,
    Majority,
    Make,
    Multiplicity,
    Name,
    Not,
    Number,
    Or,
    Size,
    Slice,
    Subset,
    Sum,
    Term,
    Universe,
)
from modelcheck.model.types import INT, Bag, Bool, Int, Option, Range, Seq, Set, Sort, Union
from modelcheck.model.values import NONE
from modelcheck.model.visit import parameter_in, walk
from modelcheck.proving.lemmas.atoms import (
    HEAVIEST,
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
    law,
    negation,
    number,
)
from modelcheck.proving.lemmas.equations import Observer, equations, is_stored_number
from modelcheck.proving.lemmas.inequalities import inequalities
from modelcheck.proving.lemmas.operands import (
    Operands,
    bits,
    is_number,
    is_process,
    is_record,
    proper,
)
from modelcheck.proving.lemmas.patterns import thresholds
from modelcheck.proving.lemmas.slices import variables_read

_MOST_BODIES = 300
"""The most pairs of literals under a quantifier, per choice of elements and kind that is bound."""

_MOST_SUMS = 60
"""The most atoms `x == y + len(s)` per choice of elements."""

_MOST_MEASURES = 60
"""The most numbers, counts and sums among which linear laws are sought."""


class Vocabulary(Operands):
    """Generates, on demand, the atomic conditions from which candidate lemmas are built.

    observer  the source of linear equations and inequalities; there are none without it

    See `Operands` for the other arguments.
    """

    def __init__(
        self,
        proof: Proof,
        idle: int = 0,
        observer: Observer | None = None,
        *,
        with_limits: bool = False,
    ) -> None:
        super().__init__(proof, idle, with_limits=with_limits)
        self._observer = observer
        self._thresholds = thresholds(proof)
        self._laws_of: dict[tuple[Place, ...], list[Atom]] = {}
        self._offsets: dict[Term, Operand] = {}
        self._plain: dict[tuple[Place, ...], list[Atom]] = {}
        self._families: dict[tuple[tuple[Place, ...], int], Family] = {}

    def family(self, places: tuple[Place, ...], weight: int) -> Family:
        """Return the atoms of one weight that mention exactly these quantified elements."""
        if (places, weight) not in self._families:
            plain = [each for each in self._unquantified(places) if each.weight == weight]
            if len(places) <= min(weight, 1):
                plain += (each for each in self.laws(places) if each.weight == weight)
            kinds = self.kinds if weight and len(places) < INNER else ()
            quantifiers = [self._quantified(places, kind, weight) for kind in kinds]
            wanted = (each for each in quantifiers if each.atoms)
            binders = [self.binders(each) for each in places]
            self._families[places, weight] = Family(places, binders, plain, wanted)
        return self._families[places, weight]

    def _unquantified(self, places: tuple[Place, ...]) -> list[Atom]:
        if places not in self._plain:
            uses = bits(places)
            pool = [e for e in self.pool(places) if not (e.idle or is_process(e.type))]
            found = [atom for each in self.operands(places) for atom in self._about(each)]
            for left, right in self._pairs([*self.named, *pool], uses):
                found += self._between(left, right)
            found += self._relations(pool, uses)
            found += islice(self._sums(pool, uses), _MOST_SUMS)
            for pattern in self.patterns:
                if isinstance(pattern.term.type, Bool):
                    found += (a for each in self.filled(pattern, places) for a in condition(each))
            self._plain[places] = found
        return self._plain[places]

    # --- one operand ---

    def _about(self, operand: Operand) -> Iterator[Atom]:
        term = operand.term
        of = (operand,)
        match operand.type:
            case Bool():
                yield from condition(operand, link=operand.uses.bit_count() > 1)
            case Union(_, forms) as union if len(forms) > 1 and not isinstance(term, Make):
                is_enum = union.is_enum and not union.is_process
                # Of two variants, one is the negation of the other, unless an option has neither.
                both = len(forms) > 2 or (is_enum and isinstance(term, Item))
                for form in range(len(forms) if both else 1):
                    if is_enum:
                        yield from has_value(operand, Make(form, (), type=union), (form,))
                    else:
                        yield from guarded(IsForm(term, form), _is_form(form), of)
            case Option():
                yield from guarded(Equal(term, Absent(type=operand.type)), NONE.__eq__, of)
            case Int() | Range() if (operand.reads or operand.uses) and not _is_count(term):
                for value in _constants(operand.type):
                    yield from has_value(operand, number(value), value)
                if operand.type == INT and not isinstance(term, Name | Size | Multiplicity):
                    yield from guarded(Compare("<=", (number(0),), (term,)), (0).__le__, of)
                    yield from guarded(Compare("<", (number(0),), (term,)), (0).__lt__, of)
            case Set(element) | Bag(element):
                # That some message is in flight, whichever, is an `exists` and explains little.
                is_vague = is_record(element) and not operand.idle
                yield from guarded(IsEmpty(term), operator.not_, of, is_vague)
                if isinstance(operand.type, Set) and not operand.idle:
                    for each in self._thresholds_of(element):
                        yield from condition(evolve(operand, term=_enough(each, term)))

    def _thresholds_of(self, element: object) -> list[Threshold]:
        is_named = not isinstance(element, Int | Range) or element.declared is not None
        return [each for each in self._thresholds if is_named and each.element == element]

    # --- two operands ---

    def _pairs(self, pool: list[Operand], uses: int) -> Iterator[tuple[Operand, Operand]]:
        """Yield the pairs that mention exactly `uses`, and whose types may have an atom."""
        for index, left in enumerate(pool):
            poll()
            own, inner = left.outline
            for right in pool[index + 1 :]:
                is_alike = own in right.outline or inner == right.outline[0]
                if is_alike and left.uses | right.uses == uses and left.weight + right.weight <= 1:
                    yield left, right

    def _between(self, left: Operand, right: Operand) -> Iterator[Atom]:
        for element, holder in ((left, right), (right, left)):
            type_ = holder.type
            if isinstance(type_, Set | Bag | Seq) and agree(type_.element, element.type):
                yield from self._membership(element, holder)
        if isinstance(left.term, Make) or not agree(left.type, right.type):
            return
        of = (left, right)
        match left.type:
            case Int() | Range():
                yield from self._numbers(left, right)
            case Set(member) if not is_record(member) or not (left.weight or right.weight):
                yield from guarded(Subset(left.term, right.term), _is_subset, of)
                yield from guarded(Subset(right.term, left.term), _is_superset, of)
                common = Combine("intersect", left.term, right.term, type=left.type)
                yield from guarded(IsEmpty(common), _are_disjoint, of, is_record(member))
            case Seq():
                yield from equal(left, right)
                for start, whole in (of, (right, left)):
                    length = Size(start.term, type=INT)
                    prefix = Slice(whole.term, number(1), length, type=whole.type)
                    yield from guarded(Equal(prefix, start.term), _is_prefix, (start, whole))
            case Union(_, forms) if len(forms) == 1 and left.type.is_enum:
                pass
            case Sort() | Union() | Option():
                yield from equal(left, right)

    def _membership(self, element: Operand, holder: Operand) -> Iterator[Atom]:
        weight = int(isinstance(holder.type, Seq))  # it is an `exists` over the positions
        if is_number(element.type):
            is_typed = getattr(holder.type, "element", None) == element.type != INT
            weight |= not (is_typed or self.units.related(element.term, holder.term))
        of = (holder, element)
        yield from guarded(In(element.term, holder.term), Contains(), of, weight, link=True)
        if isinstance(holder.type, Bag):
            copies = Multiplicity(holder.term, element.term, type=INT)
            once = Compare("<=", (copies,), (number(1),))
            at_most_once = Operand(once, guards_of(of), holder.uses | element.uses)
            yield from condition(evolve(at_most_once, weight=holder.weight + element.weight))

    def _numbers(self, left: Operand, right: Operand) -> Iterator[Atom]:
        of = (left, right)
        is_constant = [not (each.reads or each.uses) for each in of]
        is_related = self.units.related(left.term, right.term)
        if all(is_constant) or not (is_related or _are_plain(left, right, is_constant)):
            return
        weight = int(not is_related)
        yield from equal(left, right, weight)
        yield from guarded(Compare("<=", (left.term,), (right.term,)), operator.le, of, weight)
        yield from guarded(Compare("<=", (right.term,), (left.term,)), operator.ge, of, weight)
        for offset in self.units.offsets(left.term, right.term) if is_related else ():
            if not any(is_constant):
                yield from self._with_offset(left, right, offset)
                yield from self._with_offset(right, left, offset)

    def _with_offset(self, low: Operand, high: Operand, offset: Term) -> Iterator[Atom]:
        """Yield the comparisons of one number with another plus 1, or plus a parameter."""
        more = Arithmetic("+", high.term, offset, type=INT)
        of: tuple[Operand, ...] = (low, high)
        if not isinstance(offset, Number):
            of += (self._offsets.setdefault(offset, Operand(offset)),)
            yield from guarded(Compare("<", (low.term,), (more,)), _below_sum, of)
        yield from guarded(Compare("<=", (low.term,), (more,)), _at_most_sum, of, len(of) == 2)
        yield from guarded(Equal(low.term, more), _is_sum, of, 1)

    # --- more operands ---

    def _relations(self, pool: list[Operand], uses: int) -> Iterator[Atom]:
        """Yield membership tests of constructed records, and calls of the file's predicates."""
        light = sorted((each for each in pool if not each.weight), key=lambda each: each.far)
        for holder in light:
            if isinstance(holder.type, Set | Bag | Seq) and is_record(holder.type.element):
                union = holder.type.element
                assert isinstance(union, Union)
                for index, form in enumerate(union.forms):
                    if union.is_fresh or form.name not in self.proof.names:
                        continue
                    types = [each.type for each in form.fields]
                    for chosen in self.arguments(types, light, uses, holder.uses):
                        made = Make(index, tuple(each.term for each in chosen), type=union)
                        if self._has_units(made):
                            term, of = In(made, holder.term), (holder, *chosen)
                            yield from guarded(term, Contains(index), of, link=True)
        for let in self.lets:
            if len(let.parameters) > 1 and isinstance(let.result, Bool):
                for chosen in self.arguments([type_ for _, type_ in let.parameters], light, uses):
                    call = Call(let, tuple(each.term for each in chosen), type=let.result)
                    yield from condition(Operand(call, guards_of(chosen), uses), link=True)

    def _has_units(self, made: Make) -> bool:
        """Return true if each unbounded number in a record has the unit of its field."""
        assert isinstance(made.type, Union)
        pairs = zip(made.type.forms[made.form].fields, made.arguments, strict=True)
        return all(
            self.units.related(value, Get(made, field.name, type=INT))
            for field, value in pairs
            if field.type == INT
        )

    def _sums(self, pool: list[Operand], uses: int) -> Iterator[Atom]:
        """Yield `x == y + n`, where n is the length of a sequence or a position in one."""
        numbers = [e for e in pool if is_number(e.type) and not e.weight and (e.reads or e.uses)]
        steps = [e for e in numbers if e.type == INT and isinstance(e.term, Size | Name)]
        others = [each for each in numbers if each not in steps]
        for total, base in permutations(others if steps else (), 2):
            if self.units.related(total.term, base.term):
                for step in (each for each in steps if total.uses | base.uses | each.uses == uses):
                    term = Equal(total.term, Arithmetic("+", base.term, step.term, type=INT))
                    yield from guarded(term, _is_sum, (total, base, step), 1)

    # --- quantified atoms ---

    def _quantified(self, places: tuple[Place, ...], kind: int, weight: int) -> Quantifier:
        """Build the `exists` and quorum atoms that bind one more element."""
        binders = self.binders((INNER, kind))
        literals = self._inner_literals(places, kind)
        is_member = len(binders) == 1 and not variables_read(binders)
        quorums = self._thresholds_of(binders[0].type) if is_member else []
        inner = Name(binders[0].name)
        # `exists x: x == y and P(x)` is just `P(y)`.
        free = [n for n, e in enumerate(literals) if inner not in _sides(e.atom.parts[-1])]
        bodies: list[Body] = []
        for first, second in _bodies(literals, free, len(places), weight):
            is_linked = literals[first].atom.link and literals[first].truth
            if is_linked if places else weight == HEAVIEST:
                bodies.append(Body(first, second, False, None))
        # A file with quorums nearly always needs a lemma about one, so these atoms weigh less.
        if quorums and weight == max(1, len(places)):
            pairs = [(*each, False) for each in _bodies(literals, free, len(places), 1)]
            if places:
                every = range(len(literals))
                pairs += ((*each, True) for each in _bodies(literals, every, len(places), 2))
                pairs += ((*each, False) for each in _bodies(literals, free, len(places), 2))
            bodies += (Body(*pair, each) for pair in pairs for each in quorums)
        poll()
        atoms = [Atom((_said(each, literals, binders),), weight, body=each) for each in bodies]
        return Quantifier(kind, variables_read(binders), literals, atoms)

    def _inner_literals(self, places: tuple[Place, ...], kind: int) -> list[InnerLiteral]:
        """List the light literals about the inner element; first those that link it to others."""
        literals: list[InnerLiteral] = []
        for some in (*proper(places), places):
            family = self.family((*some, (INNER, kind)), 0)
            outer = tuple(map(places.index, some))
            for atom in family.atoms:
                is_rare = atom.link and all(is_number(each.type) for each in atom.operands)
                truths = (True,) if is_rare or len(atom.parts) > 1 else (True, False)
                literals += (InnerLiteral(family, atom, outer, truth) for truth in truths)

        def rank(each: InnerLiteral) -> tuple[bool, bool, int]:
            distance = sum(operand.far for operand in each.atom.operands)
            return not each.outer, not (each.atom.link and each.truth), distance

        return sorted(literals, key=rank)

    # --- linear laws ---

    def laws(self, places: tuple[Place, ...]) -> list[Atom]:
        """Return the linear equations and inequalities that mention exactly these elements."""
        if places not in self._laws_of:
            self._laws_of[places] = [self._law(each) for each in self._guessed(places)]
        return self._laws_of[places]

    def _guessed(self, places: tuple[Place, ...]) -> Iterator[Operand]:
        if self._observer is None or not self.units.has_arithmetic:
            return
        measures = list(islice(self._measures(places), _MOST_MEASURES))
        if any(is_stored_number(each) or isinstance(each.term, Sum) for each in measures):
            yield from equations(places, measures, self._observer)
            # A message is not there both before and after every step.
            if not variables_read(tuple(map(self.binders, places))):
                yield from inequalities(places, self._accounts(measures), self._observer)

    def _accounts(self, measures: list[Operand]) -> list[Operand]:
        """Leave out counts, unless a goal counts or a number is spent, as credits are."""
        if self.units.has_decrement or _counts(self.model.properties):
            return measures
        return [each for each in measures if not (each.reads and _counts(each.term))]

    def _law(self, operand: Operand) -> Atom:
        # Counting is hard for the solver. It is a last resort unless a goal counts too, or the law
        # bounds what a goal reads by a parameter.
        goals = self.model.properties
        is_bound = parameter_in(operand.term) and operand.reads & variables_read(goals)
        is_foreign = _counts(operand.term) and not (_counts(goals) or is_bound)
        weight = HEAVIEST if is_foreign else operand.uses.bit_count()
        return law(evolve(operand, weight=weight), evident=not is_foreign)

    def _measures(self, places: tuple[Place, ...]) -> Iterator[Operand]:
        """Yield the terms of laws: constants, stored numbers (not `far`), sizes and sums."""
        pool = [each for each in self.pool(places) if not (each.guards or each.idle)]
        numbers = [e for e in pool if is_number(e.type) and not isinstance(e.term, Arithmetic)]
        stored = [each for each in numbers if each.reads and not each.weight]
        for each in (each for each in numbers if not (each.reads or each.uses)):
            if any(self.units.related(each.term, other.term) for other in numbers if other.reads):
                yield each
        members = (self.binders((0, kind))[0].type for kind in self.kinds)
        for sort in dict.fromkeys(each for each in members if isinstance(each, Sort)):
            yield Operand(Size(Universe(sort, type=Set(sort)), type=INT))
        yield from (evolve(e, far=False) for e in stored if not isinstance(e.term, _DERIVED))
        yield from (each for each in stored if isinstance(each.term, Size | Multiplicity))
        for each in pool:
            if isinstance(each.type, Set | Bag) and not each.weight:
                yield evolve(each, term=Size(each.term, type=INT), far=True)
        for bag, element in product(pool, pool):
            is_held = isinstance(bag.type, Bag) and bag.type.element == element.type
            if is_held and isinstance(element.term, Name) and not bag.weight:
                yield Operand(Multiplicity(bag.term, element.term, type=INT), uses=bits(places))
        for kind in self.kinds:
            yield from self._totals(places, kind)
        yield from (each for each in numbers if isinstance(each.term, Count | Sum))

    def _is_plain_range(self, binder: Binder) -> bool:
        is_group = any(each.owner.key == binder.type for each in self.model.variables)
        return is_number(binder.type) and binder.type != INT and not is_group

    def _totals(self, places: tuple[Place, ...], kind: int) -> Iterator[Operand]:
        """Yield the sums and counts over the elements of a kind that mention the places."""
        binders = self.binders((INNER, kind))
        if self._is_plain_range(binders[0]):
            return  # how many numbers of a range have a property is better said with `<=`
        own = (*places, (INNER, kind))
        for each in self.operands(own):
            is_plain = not (each.weight or each.idle or isinstance(each.term, Name))
            is_own = not (each.far and variables_read(binders))  # of a message, only its fields
            if is_plain and is_own and is_number(each.type):
                term = each.term
                if each.guards:
                    term = If(conjunction(each.guards), term, number(0), type=INT)
                yield Operand(Sum(binders, term, type=INT), uses=bits(places))
        for atom in self.family(own, 0).atoms:
            first, *others = atom.operands
            is_about_one = not (others or places or first.idle or is_number(first.type))
            is_about_one &= not (first.far and variables_read(binders))
            is_link = places and atom.link and not is_number(first.type)
            if len(atom.parts) == 1 and (is_about_one or is_link):
                # All members begin in the first variant, so it is the others that are counted.
                is_start = _is_first_value(atom.term)
                if not is_start or _is_one_of_two(first):
                    body = negation(atom.term) if is_start else atom.term
                    yield Operand(Count(binders, body, type=INT), uses=bits(places))


_DERIVED = Size | Count | Sum | Multiplicity


def _counts(part: object) -> bool:
    return any(isinstance(each, Sum) or _is_count(each) for each in walk(part))


def _is_count(term: object) -> bool:
    """Return true for a number of elements. That it is 0 is better said with a quantifier."""
    is_size = isinstance(term, Size) and not isinstance(term.collection.type, Seq)
    return is_size or isinstance(term, Count)


def _is_first_value(test: Term) -> bool:
    match test:
        case IsForm(_, 0) | Equal(_, Make(0, ()) | Absent()) | IsEmpty():
            return True
        case _:
            return False


def _is_one_of_two(operand: Operand) -> bool:
    return not isinstance(operand.type, Union) or len(operand.type.forms) == 2


def _bodies(
    literals: Sequence[InnerLiteral], among: Sequence[int], outer: int, length: int
) -> Iterator[tuple[int, int]]:
    """Yield the numbers of one literal (twice), or of two, that mention all outer elements."""

    def is_whole(first: int, second: int) -> bool:
        one, other = literals[first], literals[second]
        return one.atom is not other.atom and len({*one.outer, *other.outer}) == outer

    if length == 1 or not outer:
        return ((each, each) for each in among if len(literals[each].outer) == outer)
    pairs = ((among[i], among[j]) for i, j in _ranked_pairs() if j < len(among))
    return islice((pair for pair in pairs if is_whole(*pair)), _MOST_BODIES)


@cache
def _ranked_pairs() -> list[tuple[int, int]]:
    """List pairs of ranks, such that the better a literal ranks, the more partners it gets."""
    pairs = ((i, j) for i in range(50) for j in range(i + 1, 2000 // (i + 4)))
    return sorted(pairs, key=lambda pair: (pair[0] + 4) * pair[1])


def _said(body: Body, literals: Sequence[InnerLiteral], binders: tuple[Binder, ...]) -> Term:
    """Build the expression of a quantified atom."""
    sides = [
        each.atom.parts if each.truth else (negation(each.atom.term),)
        for each in (literals[index] for index in dict.fromkeys((body.first, body.second)))
    ]
    if body.either:
        term: Term = Or(tuple(map(conjunction, sides)))
    else:
        term = conjunction(list({id(part): part for side in sides for part in side}.values()))
    if body.threshold is None:
        return Exists(binders, term)
    if not body.threshold.is_majority:
        return body.threshold.of(Count(binders, term, type=INT))
    (binder,) = binders
    those = (Binder(binder.name, binder.domain, term, type=binder.type),)
    members = Collect(Name(binder.name, type=binder.type), those, type=Set(binder.type))
    return Majority(members, binder.type)


def _enough(threshold: Threshold, members: Term) -> Term:
    if threshold.is_majority:
        return Majority(members, threshold.element)
    return threshold.of(Size(members, type=INT))


def _sides(term: Term) -> tuple[Term, ...]:
    term = term.operand if isinstance(term, Not) else term
    return (term.left, term.right) if isinstance(term, Equal) else ()


def _are_plain(left: Operand, right: Operand, is_constant: Sequence[bool]) -> bool:
    """Return true if two numbers may be compared although the file never relates them."""
    return not (left.weight or right.weight or any(is_constant))


def _constants(type_: Int | Range) -> range:
    """Return the constants to compare with: all values of a small range, otherwise the least."""
    if isinstance(type_, Range):
        return range(type_.low, type_.high + 1 if type_.high - type_.low < 4 else type_.low + 1)
    low = type_.low.value if isinstance(type_.low, Number) else 0
    return range(low, low + 1)


# --- the tests of atoms, on values -----------------------------------------------------


def _is_form(form: int) -> Callable[[Any], bool]:
    return lambda value: bool(value[0] == form)


def _is_subset(left: Any, right: Any) -> bool:
    return not left or set(right).issuperset(left)


def _is_superset(left: Any, right: Any) -> bool:
    return not right or set(left).issuperset(right)


def _are_disjoint(left: Any, right: Any) -> bool:
    return not left or set(left).isdisjoint(right)


def _is_prefix(start: Any, whole: Any) -> bool:
    return bool(whole[: len(start)] == start)


def _below_sum(low: int, high: int, step: int) -> bool:
    return low < high + step


def _at_most_sum(low: int, high: int, step: int = 1) -> bool:
    return low <= high + step


def _is_sum(total: int, base: int, step: int = 1) -> bool:
    return total == base + step
