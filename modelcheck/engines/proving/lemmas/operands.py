"""Generates the quantified elements of candidate lemmas, and the operands read from them.

Operands are grown from *roots*: variables, parameters, `let`s and the elements themselves. Each
gives its components (fields, the item of an option, a length), and may be a key into a *holder*, a
map or a sequence. The result of a lookup is `indirect` and is not used as a key again, which keeps
the operands few. A *pattern* is an expression of the file with holes, which operands fill.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Sequence
from itertools import combinations, islice, product

from attrs import evolve

from modelcheck.core.analysis.members import types_in
from modelcheck.core.model.integers import has_integer_keys, needs_window
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.subtypes import agree
from modelcheck.core.model.terms import (
    At,
    BagOf,
    Binder,
    Call,
    Domain,
    Get,
    If,
    Interval,
    IsPresent,
    IsVariant,
    Item,
    Lookup,
    Make,
    Name,
    Next,
    Number,
    OperationResult,
    Or,
    Parameter,
    Read,
    SeqOf,
    SetOf,
    Size,
    Term,
    Universe,
    Values,
    literal,
)
from modelcheck.core.model.types import (
    BOOL,
    INT,
    Bag,
    Int,
    Map,
    Option,
    Range,
    Seq,
    Set,
    Sort,
    Type,
    Union,
    origin_of,
)
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import dependencies, walk
from modelcheck.engines.proving.lemmas.atoms import (
    INNER,
    Operand,
    Place,
    conjunction,
    constructed_type,
    guards_of,
)
from modelcheck.engines.proving.lemmas.patterns import Pattern, key_types, patterns, within
from modelcheck.engines.proving.lemmas.slices import read_mask
from modelcheck.engines.proving.lemmas.units import Units
from modelcheck.support.stopping import poll

_MOST_ARGUMENTS = 40
"""The most argument lists tried for one record or `let`, per choice of elements."""

_MOST_FILLINGS = 8
"""The same for a pattern."""

_MOST_MEMBERS = 4096
"""The size of the largest range that a `forall` may range over."""

_MOST_NAMED = 2
"""Up to this size, a lemma names the values of an enum instead of quantifying over them."""


class Operands:
    """The kinds of elements of a proof, and their operands, which are generated on demand.

    static       the variables that never change, as bits
    with_limits  whether numbers are compared with the bounds in `limit` lines
    kinds        the numbers of the kinds of elements
    named        the values of small enums that serve as keys or set elements
    """

    def __init__(self, proof: Proof, static: int = 0, *, with_limits: bool = False) -> None:
        self.proof = proof
        self.model = proof.model
        self.units = Units(proof, with_limits=with_limits)
        self.patterns = patterns(proof)
        self._constructed = [p.term.type for p in self.patterns if isinstance(p.term, Make)]
        self._static = static
        # No candidate reads a map with `int` keys, because finite instances store it differently.
        self._variables = [v for v in self.model.variables if not has_integer_keys(v.type)]
        self.lets = [let for let in proof.lets if _is_useful(let.body) and not needs_window(let)]
        self._operands: dict[tuple[Place, ...], list[Operand]] = {}
        self._basic: dict[tuple[Place, ...], list[Operand]] = {}
        """The operands that come from no pattern. Only these fill the holes of patterns."""
        members = _member_types(proof)
        self._members = [type_ for type_ in members if not self._is_named(type_)]
        self.named = [
            value for type_ in members if self._is_named(type_) for value in self._values(type_)
        ]
        self._elements = [self._elements_at(position) for position in range(INNER + 1)]
        self.kinds = range(len(self._elements[0]))

    # --- elements ---

    def binders(self, place: Place) -> tuple[Binder, ...]:
        """Return the binders that quantify over one element of a clause.

        There is one binder, or one for a member or a message and a second for an item of it.
        """
        position, kind = place
        return self._elements[position][kind]

    def domain_reads(self, kind: int) -> int:
        """Return the variables that hold the elements of a kind, as bits; 0 for a whole type."""
        return read_mask(self.binders((0, kind)))

    def names(self, places: Iterable[Place]) -> tuple[str, ...]:
        """Return the names by which operands refer to these elements."""
        return tuple(binder.name for place in places for binder in self.binders(place))

    def _elements_at(self, position: int) -> list[tuple[Binder, ...]]:
        """List the binders of each kind of element, with the names for this position."""
        found: list[tuple[Binder, ...]] = []
        self.operands(())  # fills `_basic[()]`
        holders: list[tuple[tuple[Binder, ...], Iterable[Operand]]] = [((), self._basic[()])]
        for type_ in self._members:
            domain = domain_of(type_)
            assert domain is not None
            binder = Binder(f"#{position}", domain, type=type_)
            found.append((binder,))
            owner = Operand(Name(binder.name, type=type_), indirect=False)
            entries = self._lookups(owner, self._basic[()])
            parts = (part for entry in entries for part in self._nameable_parts(entry))
            holders.append(((binder,), parts))
        # Collections of the state, and those of each member, as in `observed_remove_set`.
        for outer, operands in holders:
            found += self._held(position, outer, operands)
        # A message may carry a set or a log of its own, as in `merge_queue`.
        for (binder,) in [binders for binders in found if len(binders) == 1 and read_mask(binders)]:
            message = Operand(Name(binder.name, type=binder.type), indirect=False)
            found += self._held(position, (binder,), components(message))
        return found

    def _held(
        self, position: int, outer: tuple[Binder, ...], operands: Iterable[Operand]
    ) -> Iterator[tuple[Binder, ...]]:
        """Yield the elements of those operands that are collections, each after `outer`.

        They are the records or numbers in a set (`timed_lease`), and the positions in a sequence
        (`send_window`).
        """
        name = f"#{position}{'+' * len(outer)}"
        for operand in operands:
            match operand.type:
                case _ if operand.static:
                    pass
                case Set(element) | Bag(element) if self._has_no_universe(element):
                    yield *outer, Binder(name, Values(_or_empty(operand)), type=element)
                case Seq():
                    positions = Interval(literal(1), Size(_or_empty(operand), type=INT))
                    yield *outer, Binder(name, positions, type=INT)
                case _:
                    pass

    def _has_no_universe(self, type_: Type) -> bool:
        """Return true if a lemma reaches the type's values only through sets that hold them."""
        return (is_record(type_) or type_ == INT) and type_ not in self._members

    # --- operands ---

    def operands(self, places: tuple[Place, ...]) -> list[Operand]:
        """Return the operands that depend on exactly these quantified elements."""
        if places not in self._operands:
            below = [operand for some in proper_subsets(places) for operand in self.operands(some)]
            found = [part for root in self._roots(places) for part in self._nameable_parts(root)]
            looked_up: set[tuple[Operand, Operand | None]] = set()
            for _ in range(2):  # an entry can be a map again, and a local can be a key
                found += self._entries(places, [*self.named, *below, *found], looked_up)
            found = _distinct(found)
            self._basic[places] = list(found)
            for pattern in self.patterns:
                if isinstance(pattern.term, Make):
                    found += self.filled(pattern, places)
            for _ in range(2):  # the keys that the file constructs, such as `Order(id)`
                pool = [*below, *found]
                found += self._entries(places, pool, looked_up, constructed=True)
            self._operands[places] = _distinct(found)
        return self._operands[places]

    def pool(self, places: tuple[Place, ...]) -> list[Operand]:
        """Return the operands that depend on no other elements than these."""
        return [
            operand for some in (*proper_subsets(places), places) for operand in self.operands(some)
        ]

    def filled(self, pattern: Pattern, places: tuple[Place, ...]) -> Iterator[Operand]:
        """Yield instances of the pattern that depend on exactly these elements."""
        uses = position_mask(places)
        basic = (
            operand for some in (*proper_subsets(places), places) for operand in self._basic[some]
        )
        usable = sorted((o for o in basic if not o.static), key=lambda operand: operand.indirect)
        choices = [
            [
                *(operand for operand in usable if self._fits(operand, hole)),
                *self._values(hole.type),
            ]
            for hole in pattern.holes
        ]
        is_made = isinstance(pattern.term, Make)
        for chosen in _covering(choices, uses)[:_MOST_FILLINGS]:
            values = [operand.term for operand in chosen]
            if len(set(chosen)) < len(chosen) or not pattern.accepts(values):
                continue
            term, guards = pattern.filled(values)
            reads = (node for node in walk(term, called=False) if isinstance(node, Read))
            if all(self._denotes(read.index, read.variable) for read in reads if read.index):
                indirect = not is_made or any(operand.indirect for operand in chosen)
                guards = guards_of(chosen) + guards
                yield Operand(term, guards, uses, weight=pattern.weight, indirect=indirect)

    def arguments(
        self, types: Sequence[Type], pool: Sequence[Operand], uses: int, used: int = 0
    ) -> list[tuple[Operand, ...]]:
        """List argument lists of these types, taken from the pool and from the values of enums.

        uses  the elements that the whole expression must mention, as bits
        used  those that it mentions apart from the arguments
        """
        choices = [[*(o for o in pool if is_key(o.type, t)), *self._values(t)] for t in types]
        return _covering(choices, uses, used)[:_MOST_ARGUMENTS]

    def _values(self, type_: Type) -> list[Operand]:
        """List the values of an enum that the file can write; none for other types."""
        variants = enumerate(type_.variants if isinstance(type_, Union) and type_.is_enum else ())
        visible = (index for index, variant in variants if self.proof.can_name(variant.name, type_))
        return [Operand(Make(index, (), type=type_), indirect=False) for index in visible]

    def _is_named(self, type_: Type) -> bool:
        """Return true for a small enum of which a lemma can write every value."""
        if not isinstance(type_, Union) or len(type_.variants) > _MOST_NAMED:
            return False
        values = self._values(type_)
        if any(variable.owner.key == type_ for variable in self.model.variables):
            values = [value for value in values if not self._is_shared_variant(value.term)]
        return len(values) == len(type_.variants)

    def _is_shared_variant(self, term: Term) -> bool:
        """Return true for a constructor that several types have. It is ambiguous before a dot."""
        if not (isinstance(term, Make) and isinstance(term.type, Union)):
            return False
        variant = term.type.variants[term.variant]
        return sum(name == variant.name for name, _ in self.proof.origins) > 1

    def _fits(self, operand: Operand, hole: Term) -> bool:
        """Return true if the operand may replace `hole`, a subexpression of a pattern."""
        if isinstance(operand.term, Parameter):
            return False  # a hole is something that varies, and `log[LENGTH]` is seldom defined
        if is_number(operand.type) and is_number(hole.type):
            return self.units.related(operand.term, hole)
        return is_key(operand.type, hole.type) and not is_process(operand.type)

    def _entries(
        self,
        places: tuple[Place, ...],
        pool: list[Operand],
        done: set[tuple[Operand, Operand | None]],
        *,
        constructed: bool = False,
    ) -> list[Operand]:
        """Look operands up in each other, and return the results that depend on all the places.

        done         the keys and holders that were tried before; updated
        constructed  whether only keys that a pattern has constructed are wanted
        """
        holders = [operand for operand in pool if isinstance(operand.type, Map | Seq)]
        found: list[Operand] = []
        uses = position_mask(places)
        for key in pool:
            if key.indirect or key.static or (constructed and not isinstance(key.term, Make)):
                continue
            poll()
            # The holder None stands for the key's own variables and `let`s: `n.term`, `f(n)`.
            own = key.uses == uses and (key, None) not in done
            # `type_key` names an operand's type, and then that of its keys or items. This is only a
            # quick filter, which any number passes because it may index a sequence.
            key_type = key.type_key[0]
            untried_holders = [
                holder
                for holder in holders
                if holder.uses | key.uses == uses
                and key_type in (holder.type_key[1], "number")
                and (key, holder) not in done
            ]
            done.update((key, holder) for holder in (None, *untried_holders))
            for entry in self._lookups(key, untried_holders, own):
                found += self._nameable_parts(entry)
        return found

    def _nameable_parts(self, operand: Operand) -> Iterator[Operand]:
        """Yield the operand and its components, except locals that no expression can denote.

        `h.k` denotes a variable of `h` if there is one of that name. It can be ambiguous if several
        processes of `h` have such a local.
        """
        hidden: set[str] = set()
        if isinstance(operand.term, Name) and operand.type in self._constructed:
            return iter([operand])  # `k.id` would only lead back to the keys `Order(id)`
        if isinstance(operand.term, Read) and operand.term.variable.is_process:
            process = operand.term.variable
            for variable in self.model.variables:
                if variable.owner != process.owner or variable == process:
                    continue
                if variable.is_process and isinstance(variable.type, Union):
                    hidden |= {
                        field.name for variant in variable.type.variants for field in variant.fields
                    }
                else:
                    hidden.add(variable.name)
        return components(operand, hidden)

    def _is_static(self, part: object) -> bool:
        reads = read_mask(part) if self._static else 0
        return bool(reads) and not reads & ~self._static

    def _roots(self, places: tuple[Place, ...]) -> Iterator[Operand]:
        """Yield the operands from which the others for exactly these elements are grown.

        For no element these are the single variables, the open parameters, and calls of `let`s on
        enum values. For one, they are its bound names and, for an index, the item there. Operands
        of several elements have no roots: they come from lookups and patterns.
        """
        if not places:
            for variable in self._variables:
                if variable.owner.key is None:
                    read = Read(variable, None, type=variable.type)
                    yield Operand(read, static=self._is_static(read))
            yield from (Operand(Parameter(name, type=BOOL)) for name in self.proof.truths)
            # That a number has reached the end of its type seldom matters, and a parameter that is
            # only added to numbers, such as a duration, is seldom compared with one.
            ends = dependencies(tuple(variable.type for variable in self.model.variables))
            for parameter in self.proof.numbers:
                yield Operand(
                    parameter, weight=parameter.name in ends or parameter not in self.units.compared
                )
            for let in self.lets:
                argument_lists = product(*(self._values(type_) for _, type_ in let.parameters))
                for arguments in islice(argument_lists, _MOST_ARGUMENTS):
                    call = Call(let, tuple(a.term for a in arguments), type=let.result)
                    yield Operand(call, static=self._is_static(call))
        elif len(places) == 1:
            for binder in self.binders(places[0]):
                name = Name(binder.name, type=binder.type)
                self.units.declare(name, binder)
                element = Operand(name, (), position_mask(places), indirect=False)
                yield element
                match binder.domain:
                    case Interval(_, Size(sequence)) if isinstance(sequence.type, Seq):
                        yield evolve(element, term=At(sequence, name, type=sequence.type.element))

    def _lookups(
        self, key: Operand, holders: Iterable[Operand], own: bool = True
    ) -> Iterator[Operand]:
        """Yield the holders' entries at the key; if `own`, also the key's variables and `let`s.

        The key is not `indirect`. A lemma says `forall n: holder == n implies n.token > 0`, and
        needs no `holder.token`.
        """
        if isinstance(key.type, Set | Bag | Seq | Map):
            return
        if own:
            result = evolve(key, indirect=True)
            for variable in self._variables:
                group = variable.owner.key
                if group and is_key(key.type, group) and self._denotes(key.term, variable):
                    read = Read(variable, key.term, type=variable.type)
                    static = bool(self._static >> variable.position & 1)
                    yield evolve(result, term=read, static=static)
            for let in self.lets:
                if len(let.parameters) == 1 and is_key(key.type, let.parameters[0][1]):
                    yield evolve(result, term=Call(let, (key.term,), type=let.result))
        for holder in holders:
            entry: Term
            guards: tuple[Term, ...]
            if isinstance(holder.type, Map) and is_key(key.type, holder.type.key):
                entry = Lookup(holder.term, key.term, type=holder.type.value)
                guards = ()
            elif isinstance(holder.type, Seq) and self._is_position(key, holder):
                entry = At(holder.term, key.term, type=holder.type.element)
                guards = within(key.term, holder.term)
            else:
                continue
            guards = guards_of((holder, key)) + guards
            yield Operand(entry, guards, holder.uses | key.uses, static=holder.static)

    def _is_position(self, key: Operand, sequence: Operand) -> bool:
        """Return true if the number is worth trying as an index into the sequence."""
        if not is_number(key.type) or sequence.static:
            return False
        return self.units.related(key.term, Size(sequence.term, type=INT))

    def _denotes(self, member: Term, variable: Variable) -> bool:
        """Return true if the text `member.name` means this variable of an `each` group.

        A value whose declared type has a group belongs only to that one. Any other, such as a plain
        number, belongs to every group of a compatible type, so the name must then be unambiguous.
        """
        assert variable.owner.key is not None
        if self._is_shared_variant(member):
            return False
        origin = None if isinstance(member, Number) else origin_of(member.type)
        if origin == origin_of(variable.owner.key):
            return True
        groups = [
            (other_variable.name, other_variable.owner.key)
            for other_variable in self.model.variables
            if other_variable.owner.key
        ]
        if origin is not None and any(origin == origin_of(key) for _, key in groups):
            return False
        return sum(name == variable.name and agree(member.type, key) for name, key in groups) == 1


def components(operand: Operand, hidden: Container[str] = ()) -> Iterator[Operand]:
    """Yield the operand and its components: option items, lengths, and fields not in `hidden`."""
    yield operand
    term = operand.term
    guards = operand.guards
    match operand.type:
        case Option(item):
            present = (*guards, IsPresent(term))
            yield from components(evolve(operand, term=Item(term, type=item), guards=present))
        case Union(_, variants) as union if not union.is_fresh:
            for field in dict.fromkeys(field for variant in variants for field in variant.fields):
                if field.name in hidden:
                    continue
                part = evolve(operand, term=Get(term, field.name, type=field.type))
                tests = [
                    IsVariant(term, n)
                    for n, variant in enumerate(variants)
                    if field in variant.fields
                ]
                if len(tests) == len(variants):
                    yield from components(part)
                elif union.is_process:
                    # A local is one variable wherever it is stored, and as direct as a field.
                    stored = tests[0] if len(tests) == 1 else Or(tuple(tests))
                    yield from components(evolve(part, guards=(*guards, stored), indirect=False))
                else:
                    for test in tests:
                        yield from components(evolve(part, guards=(*guards, test)))
        case Seq():
            yield evolve(operand, term=Size(term, type=INT), indirect=True)
        case _:
            pass


def _or_empty(collection: Operand) -> Term:
    """Return a collection that is empty where this one does not exist, as inside `none`.

    For a `forall`, `text.term_of` turns the condition into a premise. Below `exists` it stays.
    """
    if not collection.guards:
        return collection.term
    type_ = collection.type
    literal_of = SeqOf if isinstance(type_, Seq) else BagOf if isinstance(type_, Bag) else SetOf
    empty = literal_of((), type=type_)
    return If(conjunction(collection.guards), collection.term, empty, type=type_)


def _covering(
    choices: Sequence[Sequence[Operand]], uses: int, used: int = 0
) -> list[tuple[Operand, ...]]:
    """List ways to take one operand from each list, those with few indirect operands first.

    Together with the elements in the mask `used`, they must mention exactly those in `uses`.
    """

    def complete(chosen: tuple[Operand, ...]) -> bool:
        mentioned = used
        for operand in chosen:
            mentioned |= operand.uses
        return mentioned == uses

    found = filter(complete, islice(product(*choices), 50 * _MOST_ARGUMENTS))
    return sorted(found, key=lambda chosen: sum(operand.indirect for operand in chosen))


def proper_subsets(places: tuple[Place, ...]) -> Iterator[tuple[Place, ...]]:
    """Yield the proper subsets of some elements, the smallest first."""
    return (some for size in range(len(places)) for some in combinations(places, size))


def position_mask(places: Iterable[Place]) -> int:
    """Return the positions of some elements as bits."""
    return sum(1 << position for position, _ in places)


def _distinct(operands: Iterable[Operand]) -> list[Operand]:
    """Keep the first operand for each expression; for a field, one for each variant."""
    first: dict[object, Operand] = {}
    for operand in operands:
        variants = (guard for guard in operand.guards if isinstance(guard, IsVariant))
        first.setdefault((operand.term, constructed_type(operand.term), *variants), operand)
    return list(first.values())


def _is_useful(body: Term) -> bool:
    """Return false for a `let` that speaks of a step, or only gives a variable another name."""
    is_alias = isinstance(body, Read) and body.index is None
    return not is_alias and not any(isinstance(node, Next | OperationResult) for node in walk(body))


# --- types -----------------------------------------------------------------------------


def _member_types(proof: Proof) -> list[Type]:
    """List the sorts, and the finite types used as keys, set elements or `let` arguments."""
    found: list[Type] = []
    keys = key_types(proof)

    def visit(type_: Type | None, key: bool) -> None:
        match type_:
            case Sort():
                found.append(type_)
            case Range(low, high) if high - low >= _MOST_MEMBERS:
                pass
            case Range() | Int() if key and None not in (type_.low, type_.high):
                found.append(type_)
            case Union(_, variants):
                if (key and type_.is_enum) or type_ in keys:
                    found.append(type_)
                for field in (field for variant in variants for field in variant.fields):
                    visit(field.type, key=False)
            case Option(inner) | Seq(inner):
                visit(inner, key=False)
            case Set(element) | Bag(element):
                visit(element, key=True)
            case Map(index, value):
                visit(index, key=True)
                visit(value, key=False)
            case _:
                pass

    for variable in proof.model.variables:
        visit(variable.owner.key, key=True)
        visit(variable.type, key=False)
    for let in proof.lets:
        for _, type_ in let.parameters:
            visit(type_, key=True)
    for counter in _quantified_counters(proof):
        visit(counter, key=not any(isinstance(t, Int) and t.high == counter.high for t in found))
    groups = {
        origin_of(variable.owner.key) for variable in proof.model.variables if variable.owner.key
    }

    def identity(type_: Type) -> object:
        # Equal types from different declarations can have different variables.
        origin = origin_of(type_)
        return type_, origin if origin in groups else None, _range_name(type_)

    return list({identity(type_): type_ for type_ in found}.values())


def _quantified_counters(proof: Proof) -> Iterator[Int]:
    """Yield the ranges of the state over which a goal quantifies, as a lemma then must.

    For `acked: 0..N`, the goal may have `forall n in 1..p.acked` or `forall n in 1..N`.
    """
    ends = [node.high for node in walk(proof.model.properties) if isinstance(node, Interval)]
    stored = [end.type for end in ends if not isinstance(end, Size)]
    ends += (type_.high for type_ in stored if isinstance(type_, Int) and type_.high)
    types = (type_ for variable in proof.model.variables for type_ in types_in(variable.type))
    return (type_ for type_ in types if isinstance(type_, Int) and type_.high in ends)


def _range_name(type_: Type) -> str | None:
    declared = type_.declared if isinstance(type_, Int | Range) else None
    return None if declared is None else declared.name


def domain_of(type_: Type) -> Domain | None:
    """Return the domain of a binder over all values of a type; None for unbounded numbers."""
    match type_:
        case Range(low, high):
            return Interval(literal(low), literal(high))
        case Int(low, high):
            return None if low is None or high is None else Interval(low, high)
        case _:
            return Values(Universe(type_, type=Set(type_)))


def is_key(type_: Type, key: Type) -> bool:
    """Return true if values of the type can be used where the type `key` is expected."""
    if isinstance(key, Int) and key == INT:
        return is_number(type_)
    # Equal ranges that are declared under different names are kept apart.
    return type_ == key and len({_range_name(type_), _range_name(key)} - {None}) < 2


def is_number(type_: Type) -> bool:
    """Return true for `int` and for ranges."""
    return isinstance(type_, Int | Range)


def is_record(type_: Type) -> bool:
    """Return true for a union that has fields."""
    return isinstance(type_, Union) and not type_.is_enum


def is_process(type_: Type) -> bool:
    """Return true for the whole state of a process, which no expression denotes."""
    return isinstance(type_, Union) and type_.is_process
