"""The building blocks of candidate lemmas: quantified elements, and atoms about them.

An *element* is what a `forall` binds: a member of a sort or a range, a record in a set, a position
in a sequence. An *operand* is a value that can be read from elements and from the state. An *atom*
compares operands, looks for one in a set, or passes them to a `let` of the file.

Each atom has a weight: 0 for what nearly every lemma is made of, more for sums, for lookups by way
of another variable, and for `exists` and `majority`. Heavier atoms are tried later.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Iterable, Iterator, Sequence
from itertools import combinations, islice, product
from typing import TypeAlias

from attrs import evolve

from modelcheck.lazy_attrs import frozen
from modelcheck.model.proof import Proof
from modelcheck.model.subtypes import agree
from modelcheck.model.terms import (
    Absent,
    And,
    Arithmetic,
    At,
    Binder,
    Call,
    Collect,
    Combine,
    Compare,
    Domain,
    Equal,
    Exists,
    Get,
    In,
    Interval,
    IsEmpty,
    IsForm,
    IsPresent,
    Item,
    Lookup,
    Majority,
    Make,
    Name,
    Not,
    Number,
    Parameter,
    Present,
    Read,
    Size,
    Subset,
    Term,
    Universe,
    Values,
)
from modelcheck.model.types import (
    BOOL,
    INT,
    Bag,
    Bool,
    Int,
    Map,
    Option,
    Range,
    Seq,
    Set,
    Sort,
    Type,
    Union,
)
from modelcheck.model.variables import Variable
from modelcheck.model.visit import walk

HEAVIEST = 2

INNER = 3
"""The position of the element that an `exists` or a `majority` binds."""

_MOST_ARGUMENTS = 40
"""The most argument lists tried for one record or `let`, per choice of elements."""

_MOST_BODIES = 200
"""The most quantifier bodies of one weight, per choice of elements and kind that is bound."""

_MOST_MEMBERS = 4096
"""The size of the largest range that a `forall` may range over."""

Place: TypeAlias = tuple[int, int]
"""An element of a clause: its position there, and the number of its kind."""


@frozen(eq=False)
class Operand:
    """An expression that the atoms of a candidate lemma can compare or test.

    guards  the conditions under which the expression is defined
    uses    the positions of the elements that it is read from, as bits
    far     whether it is more than an element or a field of one
    """

    term: Term
    guards: tuple[Term, ...] = ()
    uses: int = 0
    weight: int = 0
    far: bool = True

    @property
    def type(self) -> Type:
        """The type of this expression, which a candidate lemma can compare or test."""
        return self.term.type


@frozen(eq=False)
class Atom:
    """An atomic condition of a candidate lemma, guarded so that it is always defined.

    parts  a conjunction: guards, and last the condition itself
    link   whether it relates its operands, as an equality or membership does, and so seldom holds
    """

    parts: tuple[Term, ...]
    term: Term
    weight: int
    link: bool


def negation(term: Term) -> Term:
    """Negate an expression, flipping a `<` or `<=` comparison instead of adding `not`."""
    match term:
        case Not(operand):
            return operand
        case Compare(operator, left, right):
            return Compare("<" if operator == "<=" else "<=", right, left)
        case _:
            return Not(term)


def conjunction(parts: Sequence[Term]) -> Term:
    """Build the conjunction of one or more expressions."""
    return parts[0] if len(parts) == 1 else And(tuple(parts))


class Vocabulary:
    """Generates, on demand, the atomic conditions from which candidate lemmas are built.

    kinds       the numbers of the kinds of elements
    check_time  called during all long work with these atoms; it may raise
    """

    def __init__(self, proof: Proof) -> None:
        model = self.model = proof.model
        self.check_time: Callable[[], None] = lambda: None
        self._lets = proof.lets
        terms = list(walk((model.actions, model.properties, model.init)))
        self._majorities = [each.of for each in terms if isinstance(each, Majority)]
        self._offsets = _offsets(terms)
        self._truths = proof.truths
        self._operands: dict[tuple[Place, ...], list[Operand]] = {}
        self._plain: dict[tuple[Place, ...], list[Atom]] = {}
        self._atoms: dict[tuple[tuple[Place, ...], int], list[Atom]] = {}
        self._members = _member_types(proof)
        self._elements = [self._elements_at(position) for position in range(INNER + 1)]
        self.kinds = range(len(self._elements[0]))

    # --- elements ---

    def binders(self, place: Place) -> tuple[Binder, ...]:
        """Return the binders that quantify over one element of a clause.

        There is one binder, or one for a member and a second for an item that the member holds.
        """
        return self._elements[place[0]][place[1]]

    def _elements_at(self, position: int) -> list[tuple[Binder, ...]]:
        found: list[tuple[Binder, ...]] = []
        holders: list[tuple[tuple[Binder, ...], Iterable[Operand]]] = [((), self.operands(()))]
        for type_ in self._members:
            binder = Binder(f"#{position}", _domain(type_), type=type_)
            found.append((binder,))
            owner = Operand(Name(binder.name, type=type_), far=False)
            holders.append(((binder,), self._lookups(owner, self.operands(()))))
        for outer, operands in holders:
            name = f"#{position}{'+' * len(outer)}"
            for each in operands:
                match each.type:
                    case _ if each.guards or each.weight:
                        pass
                    case Set(Union() as record) | Bag(Union() as record) if not record.is_enum:
                        found.append((*outer, Binder(name, Values(each.term), type=record)))
                    case Seq():
                        positions = Interval(_number(1), Size(each.term, type=INT))
                        found.append((*outer, Binder(name, positions, type=INT)))
        return found

    # --- operands ---

    def operands(self, places: tuple[Place, ...]) -> list[Operand]:
        """Return the operand expressions that depend on exactly these quantified elements."""
        if places not in self._operands:
            found = [part for root in self._roots(places) for part in self._parts(root)]
            below = [each for some in _proper(places) for each in self.operands(some)]
            uses = _bits(places)
            done = 0
            for _ in range(2):
                pool = [*below, *found]
                maps = [each for each in pool if isinstance(each.type, Map)]
                new = [each for each in pool[done:] if isinstance(each.type, Map)]
                for number, key in enumerate(pool):
                    self.check_time()
                    holders = maps if number >= done else new
                    for each in self._lookups(key, holders, own=number >= done):
                        if each.uses == uses and each.weight <= 1:
                            found += self._parts(each)
                done = len(pool)
            self._operands[places] = found
        return self._operands[places]

    def _parts(self, operand: Operand) -> Iterator[Operand]:
        """Yield the operand and its components, except locals that no expression can denote.

        `h.k` denotes a variable of `h` if there is one of that name. It can be ambiguous if several
        processes of `h` have such a local.
        """
        hidden: set[str] = set()
        if isinstance(operand.term, Read) and operand.term.variable.is_process:
            process = operand.term.variable
            for each in self.model.variables:
                if each.owner != process.owner or each == process:
                    continue
                if each.is_process and isinstance(each.type, Union):
                    hidden |= {field.name for form in each.type.forms for field in form.fields}
                else:
                    hidden.add(each.name)
        return _parts(operand, hidden)

    def _roots(self, places: tuple[Place, ...]) -> Iterator[Operand]:
        if not places:
            for variable in self.model.variables:
                if variable.owner.key is None:
                    yield Operand(Read(variable, None, type=variable.type))
            yield from (Operand(Parameter(name, type=BOOL)) for name in self._truths)
            for let in self._lets:
                argument_lists = product(*(list(_forms(type_)) for _, type_ in let.parameters))
                for forms in islice(argument_lists, _MOST_ARGUMENTS):
                    yield Operand(Call(let, tuple(each.term for each in forms), type=let.result))
        elif len(places) == 1:
            for binder in self.binders(places[0]):
                name = Operand(Name(binder.name, type=binder.type), (), _bits(places), far=False)
                yield name
                match binder.domain:
                    case Interval(_, Size(sequence)) if isinstance(sequence.type, Seq):
                        yield evolve(name, term=At(sequence, name.term, type=sequence.type.element))

    def _lookups(
        self, key: Operand, holders: Iterable[Operand], own: bool = True
    ) -> Iterator[Operand]:
        """Yield the maps' entries at the key; if `own`, also the key's variables and `let`s."""
        if _is_collection(key.type):
            return
        far = evolve(key, weight=key.weight + key.far, far=True)
        if own:
            for variable in self.model.variables:
                if self._is_member(key.type, variable):
                    yield evolve(far, term=Read(variable, key.term, type=variable.type))
            for let in self._lets:
                if len(let.parameters) == 1 and _is_key(key.type, let.parameters[0][1]):
                    yield evolve(far, term=Call(let, (key.term,), type=let.result))
        for each in holders:
            if isinstance(each.type, Map) and _is_key(key.type, each.type.key):
                entry = Lookup(each.term, key.term, type=each.type.value)
                guards = _guards((each, key))
                yield Operand(entry, guards, each.uses | key.uses, each.weight + far.weight)

    def _is_member(self, type_: Type, variable: Variable) -> bool:
        """Return true if `x.name` reads the variable for an `x` of this type.

        A plain number is a member of every group of numbers, so the name must then be unambiguous.
        """
        group = variable.owner.key
        if group is None or not _is_key(type_, group):
            return False
        alike = (each.owner.key for each in self.model.variables if each.name == variable.name)
        return _name(type_) == _name(group) or sum(isinstance(e, Int | Range) for e in alike) == 1

    # --- atoms ---

    def atoms(self, places: tuple[Place, ...], weight: int) -> list[Atom]:
        """Return the atoms of one weight that mention exactly these quantified elements."""
        if (places, weight) not in self._atoms:
            found = [each for each in self._unquantified(places) if each.weight == weight]
            if weight and len(places) < INNER:
                for kind in self.kinds:
                    found += self._quantified(places, (INNER, kind), weight)
            self._atoms[places, weight] = found
        return self._atoms[places, weight]

    def _unquantified(self, places: tuple[Place, ...]) -> list[Atom]:
        if places not in self._plain:
            own = self.operands(places)
            uses = _bits(places)
            pool = [*(each for some in _proper(places) for each in self.operands(some)), *own]
            # No expression denotes the whole state of a process, only `at` and its locals.
            pool = [each for each in pool if not _is_process(each.type)]
            found = [atom for each in own for atom in self._about(each)]
            for left, right in combinations(pool, 2):
                if right is pool[-1]:
                    self.check_time()
                if left.uses | right.uses == uses and left.weight + right.weight <= 1:
                    found += self._between(left, right)
            found += self._relations(pool, uses)
            self._plain[places] = found
        return self._plain[places]

    def _about(self, operand: Operand) -> Iterator[Atom]:
        term = operand.term
        of = (operand,)
        match operand.type:
            case Bool():
                yield from _both_polarities(term, of, link=operand.uses.bit_count() > 1)
            case Union(_, forms) as union if len(forms) > 1:
                for form in range(1 if len(forms) == 2 else len(forms)):
                    if union.is_enum and not union.is_process:
                        yield from _equal(operand, Operand(Make(form, (), type=union)))
                    else:
                        yield from _both_polarities(IsForm(term, form), of)
                if len(forms) == 2 and operand.guards and isinstance(term, Item) and union.is_enum:
                    yield from _equal(operand, Operand(Make(1, (), type=union)))
            case Option():
                yield from _both_polarities(Equal(term, Absent(type=operand.type)), of)
            case Int() | Range():
                for value in _constants(operand.type):
                    yield from _equal(operand, Operand(_number(value)))
            case Set(element) | Bag(element) | Seq(element):
                yield from _both_polarities(IsEmpty(term), of)
                if isinstance(operand.type, Set) and self._has_majority(element):
                    yield from _both_polarities(Majority(term, element), of)

    def _has_majority(self, type_: Type) -> bool:
        """Return true if the file uses `majority` over the type. An unnamed range never counts."""
        return type_ in self._majorities and bool(
            _name(type_) or not isinstance(type_, Int | Range)
        )

    def _between(self, left: Operand, right: Operand) -> Iterator[Atom]:
        of = (left, right)
        for element, holder in (of, (right, left)):
            if isinstance(holder.type, Set | Bag | Seq) and agree(
                holder.type.element, element.type
            ):
                weight = _apart(holder.type.element, element.type)
                yield from _both_polarities(In(element.term, holder.term), of, weight, link=True)
        if not agree(left.type, right.type):
            return
        match left.type:
            case Int() | Range():
                yield from self._numbers(left, right)
            case Set(member) if not _is_record(member):
                yield from _both_polarities(Subset(left.term, right.term), of)
                yield from _both_polarities(Subset(right.term, left.term), of)
                common = Combine("intersect", left.term, right.term, type=left.type)
                yield from _both_polarities(IsEmpty(common), of, 1)
            case Sort() | Union() | Option() | Seq():
                yield from _equal(left, right, link=True)

    def _numbers(self, left: Operand, right: Operand) -> Iterator[Atom]:
        of = (left, right)
        weight = _apart(left.type, right.type)
        yield from _equal(left, right, weight, link=True)
        for low, high in ((left.term, right.term), (right.term, left.term)):
            yield from _both_polarities(Compare("<=", (low,), (high,)), of, weight)
            for offset in self._offsets:
                more = Arithmetic("+", high, offset, type=INT)
                yield from _both_polarities(Compare("<=", (low,), (more,)), of, 1 + weight)
                if isinstance(offset, Number):
                    yield from _both_polarities(Equal(low, more), of, 1 + weight)

    def _relations(self, pool: list[Operand], uses: int) -> Iterator[Atom]:
        """Yield membership tests of constructed records, and calls of the file's predicates."""
        light = sorted((each for each in pool if not each.weight), key=lambda each: each.far)
        for holder in light:
            if isinstance(holder.type, Set | Bag | Seq) and isinstance(holder.type.element, Union):
                union = holder.type.element
                for number, form in enumerate(union.forms):
                    types = [each.type for each in form.fields]
                    for chosen in _arguments(types, light, uses, holder.uses):
                        made = Make(number, tuple(each.term for each in chosen), type=union)
                        yield from _both_polarities(
                            In(made, holder.term), (holder, *chosen), link=True
                        )
        for let in self._lets:
            if len(let.parameters) > 1 and isinstance(let.result, Bool):
                for chosen in _arguments([type_ for _, type_ in let.parameters], light, uses):
                    call = Call(let, tuple(each.term for each in chosen), type=let.result)
                    yield from _both_polarities(call, chosen, link=True)

    def _quantified(self, places: tuple[Place, ...], inner: Place, weight: int) -> Iterator[Atom]:
        """Yield the `exists` and `majority` atoms that relate an inner element to `places`."""
        binders = self.binders(inner)
        first = binders[0]
        type_ = binders[0].type
        bodies = self._bodies(places, inner, weight)
        for body, linked in bodies:
            if linked:
                yield _whole(Exists(binders, body), weight)
        if len(binders) == 1 and self._has_majority(type_):
            for body, _ in bodies:
                those = (evolve(first, where=body),)
                members = Collect(Name(first.name, type=type_), those, type=Set(type_))
                yield _whole(Majority(members, type_), weight)

    def _bodies(
        self, places: tuple[Place, ...], inner: Place, length: int
    ) -> list[tuple[Term, bool]]:
        """List conjunctions of `length` literals, each with whether it has a link; linked first."""
        bound = Name(self.binders(inner)[0].name)
        atoms = [
            (each, _bits(some))
            for some in (*_proper(places), places)
            for each in self._unquantified((*some, inner))
            if not each.weight and bound not in _sides(each.parts[-1])
        ]
        atoms += [(_whole(negation(e.term), 0), bits) for e, bits in atoms if len(e.parts) == 1]
        atoms.sort(key=lambda each: (not each[1], not each[0].link))
        if not places:
            return [(each.term, True) for each, _ in atoms if length == HEAVIEST]
        uses = _bits(places)
        whole = (some for some in combinations(atoms, length) if some[0][1] | some[-1][1] == uses)
        return [
            (conjunction(list({p: 0 for each, _ in some for p in each.parts})), some[0][0].link)
            for some in islice(whole, _MOST_BODIES)
        ]


def _is_process(type_: Type) -> bool:
    return isinstance(type_, Union) and type_.is_process


def _parts(operand: Operand, hidden: Container[str] = ()) -> Iterator[Operand]:
    """Yield the operand and its components: option items, lengths, and fields not in `hidden`."""
    yield operand
    term = operand.term
    guards = operand.guards
    match operand.type:
        case Option(item):
            guarded = (*guards, IsPresent(term))
            yield from _parts(evolve(operand, term=Item(term, type=item), guards=guarded))
        case Union(_, forms):
            shared = set(forms[0].fields).intersection(*(form.fields for form in forms))
            for number, form in enumerate(forms):
                for field in (each for each in form.fields if each.name not in hidden):
                    part = evolve(operand, term=Get(term, field.name, type=field.type))
                    if field not in shared:
                        yield from _parts(evolve(part, guards=(*guards, IsForm(term, number))))
                    elif number == 0:
                        yield from _parts(part)
        case Seq():
            yield evolve(operand, term=Size(term, type=INT), far=True)


def _both_polarities(
    term: Term, of: Sequence[Operand], weight: int = 0, link: bool = False
) -> Iterator[Atom]:
    """Yield the atom and, if it has guards, its guarded opposite, which is not its negation."""
    guards = _guards(of)
    weight += sum(each.weight for each in of)
    yield Atom((*guards, term), conjunction((*guards, term)), weight, link)
    if guards:
        parts = (*guards, negation(term))
        yield Atom(parts, And(parts), weight, False)


def _whole(term: Term, weight: int) -> Atom:
    return Atom((term,), term, weight, False)


def _equal(left: Operand, right: Operand, weight: int = 0, link: bool = False) -> Iterator[Atom]:
    """Yield the atoms for an equality. An option is compared whole instead of unwrapped."""
    if isinstance(right.term, Item):
        left, right = right, left
    if isinstance(left.term, Item) and not isinstance(right.term, Item):
        option = left.term.option
        left = evolve(left, term=option, guards=left.guards[:-1])
        right = evolve(right, term=Present(right.term, type=Option(right.type)))
    return _both_polarities(Equal(left.term, right.term), (left, right), weight, link)


def _sides(term: Term) -> tuple[Term, ...]:
    term = term.operand if isinstance(term, Not) else term
    return (term.left, term.right) if isinstance(term, Equal) else ()


def _guards(operands: Iterable[Operand]) -> tuple[Term, ...]:
    return tuple({id(guard): guard for each in operands for guard in each.guards}.values())


def _arguments(
    types: Sequence[Type], pool: Sequence[Operand], uses: int, used: int = 0
) -> Iterator[tuple[Operand, ...]]:
    """Yield argument lists of these types that, with `used`, mention exactly `uses`."""

    def complete(chosen: tuple[Operand, ...]) -> bool:
        bits = used
        for each in chosen:
            bits |= each.uses
        return bits == uses

    choices = [[*(each for each in pool if _is_key(each.type, t)), *_forms(t)] for t in types]
    argument_lists = filter(complete, islice(product(*choices), 50 * _MOST_ARGUMENTS))
    return iter(
        sorted(argument_lists, key=lambda arguments: sum(each.far for each in arguments))[
            :_MOST_ARGUMENTS
        ]
    )


def _forms(type_: Type) -> Iterator[Operand]:
    if isinstance(type_, Union) and type_.is_enum:
        yield from (Operand(Make(form, (), type=type_)) for form in range(len(type_.forms)))


def _proper(places: tuple[Place, ...]) -> Iterator[tuple[Place, ...]]:
    return (some for size in range(len(places)) for some in combinations(places, size))


def _bits(places: Iterable[Place]) -> int:
    return sum(1 << position for position, _ in places)


# --- types -----------------------------------------------------------------------------


def _member_types(proof: Proof) -> list[Type]:
    """List the sorts, and the ranges and enums used as keys, set elements or `let` arguments."""
    found: list[Type] = []

    def visit(type_: Type | None, key: bool) -> None:
        match type_:
            case Sort():
                found.append(type_)
            case Range(low, high) if high - low >= _MOST_MEMBERS:
                pass
            case Range() | Int() if key and None not in (type_.low, type_.high):
                found.append(type_)
            case Union(_, forms):
                if key and type_.is_enum:
                    found.append(type_)
                for field in (field for form in forms for field in form.fields):
                    visit(field.type, False)
            case Option(inner) | Seq(inner):
                visit(inner, False)
            case Set(element) | Bag(element):
                visit(element, True)
            case Map(index, value):
                visit(index, True)
                visit(value, False)

    for variable in proof.model.variables:
        visit(variable.owner.key, True)
        visit(variable.type, False)
    for let in proof.lets:
        for _, type_ in let.parameters:
            visit(type_, True)
    return list({(each, _name(each)): each for each in found}.values())


def _name(type_: Type) -> str | None:
    declared = type_.declared if isinstance(type_, Int | Range) else None
    return None if declared is None else declared.name


def _domain(type_: Type) -> Domain:
    match type_:
        case Range(low, high):
            return Interval(_number(low), _number(high))
        case Int(low, high):
            assert low is not None and high is not None
            return Interval(low, high)
        case _:
            return Values(Universe(type_, type=Set(type_)))


def _is_key(type_: Type, key: Type) -> bool:
    """Return true if values of the type can be used where the type `key` is expected."""
    if isinstance(key, Int) and key == INT:
        return isinstance(type_, Int | Range)
    names = {_name(type_), _name(key)} - {None}
    return type_ == key and len(names) < 2


def _apart(one: Type, other: Type) -> int:
    """Return the extra weight for a comparison: 1 if the numbers seem to count different things."""
    if not isinstance(one, Int | Range) or not isinstance(other, Int | Range):
        return 0
    return int(INT not in (one, other) and _end(one) != _end(other))


def _end(type_: Int | Range) -> object:
    if isinstance(type_, Range):
        return type_.high
    return {each.name for each in walk((type_.high,)) if isinstance(each, Parameter)}


def _constants(type_: Int | Range) -> range:
    """Return the constants to compare with: all values of a small range, otherwise the least."""
    if isinstance(type_, Range):
        return range(type_.low, type_.high + 1 if type_.high - type_.low < 4 else type_.low + 1)
    low = type_.low.value if isinstance(type_.low, Number) else 0
    return range(low, low + 1)


def _is_record(type_: Type) -> bool:
    return isinstance(type_, Union) and not type_.is_enum


def _is_collection(type_: Type) -> bool:
    return isinstance(type_, Set | Bag | Seq | Map)


def _number(value: int) -> Number:
    return Number(value, type=Range(value, value))


def _offsets(terms: Iterable[object]) -> list[Term]:
    """List the offsets that the file adds to numbers: 1 and parameters."""
    found: dict[Term, None] = {}
    for each in terms:
        if isinstance(each, Arithmetic) and isinstance(each.right, Parameter):
            found[each.right] = None
        elif isinstance(each, Arithmetic) or getattr(each, "value", None) == _number(1):
            found[_number(1)] = None
    return list(found)
