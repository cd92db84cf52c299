"""Resolves type syntax to model types, tests assignability, and describes types in messages.

Compatibility is structural. Number types agree whatever their bounds, which are checked when a
value is written. `Nothing` agrees with every type, so an empty literal fits anywhere and an
expression with an error causes no second error.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from itertools import chain
from typing import TypeAlias, assert_never

from attrs import Factory, evolve, field

from modelcheck.core.analysis.members import types_in
from modelcheck.core.model.capacities import AMPLE, Inferred
from modelcheck.core.model.open_model import TypeBound
from modelcheck.core.model.size_conditions import SizeCondition
from modelcheck.core.model.subtypes import agree
from modelcheck.core.model.terms import Term
from modelcheck.core.model.types import (
    BOOL,
    FRESH_FIELD,
    INT,
    NOTHING,
    Bag,
    Bool,
    DeclaredRange,
    Field,
    Int,
    Map,
    Nothing,
    Option,
    Range,
    Seq,
    Set,
    Sort,
    Type,
    Union,
    Variant,
)
from modelcheck.core.model.values import cardinality, is_finite
from modelcheck.language.parse import tree
from modelcheck.language.resolve.symbols.duplicates import is_new
from modelcheck.language.resolve.symbols.intervals import is_number
from modelcheck.language.resolve.symbols.names import (
    BoundType,
    BoundValue,
    ObjectEntity,
    ParameterEntity,
    ProtocolEntity,
    SortEntity,
    SymbolTable,
    TemplateEntity,
    TypeEntity,
    VariantEntity,
)
from modelcheck.language.resolve.symbols.uses import UNWANTED, Uses
from modelcheck.language.resolve.symbols.widening import Widening
from modelcheck.support.diagnostics import Collector, Label, hint
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.source import Span

ConstantBound: TypeAlias = Callable[[tree.Term, SymbolTable], int | None]
"""Evaluates a bound: None while a parameter in it has no value, or after an error."""

BoundTerm: TypeAlias = Callable[[tree.Term, SymbolTable], Term]
"""A callback that elaborates the bound of a type as an expression."""

SortOf: TypeAlias = Callable[[SortEntity], Type]

WIDEST_BIT_SET = 256
"""The largest element type, in values, for which a set is a bit set rather than a list."""

MOST_PARTS = 20_000
"""The limit on the variants and fields of a type, which nesting can multiply exponentially."""


_COLLECTIONS: dict[type, type[Set | Bag | Seq]] = {
    tree.SetType: Set,
    tree.BagType: Bag,
    tree.SeqType: Seq,
}


@frozen(eq=False)
class BoundInference:
    """How to choose the bounds that a file does not write.

    capacities        the sizes of inferred bounds, to which `TypeTable.sized` adds missing ones
    first_sizes       the size with which a new inferred bound starts, by kind
    unbounded_locals  the locals, with their processes, that are an `int` although a range would
                      hold them
    """

    capacities: dict[Inferred, int]
    first_sizes: Mapping[str, int] = AMPLE
    unbounded_locals: frozenset[tuple[str, str]] = frozenset()


@define(eq=False)
class TypeTable:
    """Resolves type syntax to model types, and caches each declared type.

    instantiated  whether the settings of a check or proof are applied, so that bounds have values
    general       whether a proof leaves parameters open; a bound without a value stays an
                  expression
    """

    collector: Collector
    instantiated: bool
    constant: ConstantBound
    sort: SortOf
    general: bool
    bound_term: BoundTerm
    resolved: dict[TypeEntity, Type] = Factory(dict)
    _open: list[TypeEntity] = field(factory=list)
    _sizes: dict[int, int] = Factory(dict)
    _without_up_to: dict[int, Type] = Factory(dict)
    """The bags and sequences without `up to`, by `id`: they equal those with an open bound."""
    inference: BoundInference | None = None
    """None: infer no bounds."""
    uses: Uses = UNWANTED
    interpreted: bool = False
    """True if only the interpreter will take steps: the native engine's sizes do not apply."""
    size_conditions: list[SizeCondition] = Factory(list)
    """In a proof, what a check would demand of the capacities and divisors that are left open."""
    open_ranges: list[SizeCondition] = Factory(list)
    """In a proof: that no written range is empty, and no argument of a module below its range."""
    widening: Widening | None = None
    """In the open model of a check: the written bounds that become hidden parameters."""

    def require_divisor(self, divisor: Term, span: Span) -> None:
        """In a proof, note that a divisor which is left open must be positive."""
        self.size_conditions.append(SizeCondition.at_least(1, divisor, span))

    def require_argument(self, argument: Term, declared: Range) -> None:
        """In a proof, note that an argument of a module must not be below its range."""
        self.open_ranges.append(SizeCondition.at_least(declared.low, argument))

    def continue_from(self, other: TypeTable) -> None:
        """Take over the types that another table has resolved."""
        self.resolved = dict(other.resolved)
        self._without_up_to = dict(other._without_up_to)

    def of(self, ref: tree.TypeRef, module: SymbolTable) -> Type:
        """Resolve type syntax to a model type; return `NOTHING` after an error."""
        match ref:
            case tree.BasicType(name, optional):
                basic: Type = BOOL if name == "bool" else INT
                return Option(basic) if optional else basic
            case tree.NamedType(name, optional):
                named = self.named(name, ref.span, module)
                if not optional:
                    return named
                return self.option(named, ref.span)
            case tree.RangeType(low, high):
                return self.range(low, high, module)
            case tree.SetType() | tree.BagType() | tree.SeqType():
                return self._collection(ref, module)
            case tree.MapType(key, value):
                return Map(self.key(key, module), self.of(value, module))
            case _:
                assert_never(ref)

    def of_proof_variable(self, ref: tree.TypeRef, module: SymbolTable, keys: Type) -> Type:
        """Resolve a type as `of` does, but allow `int` keys in a map and in maps of maps.

        keys  the type that stands for them
        """
        written, home = self._behind_aliases(ref, module)
        if not isinstance(written, tree.MapType):
            return self.of(ref, module)
        return Map(
            keys if self.is_int(written.key, home) else self.key(written.key, home),
            self.of_proof_variable(written.value, home, keys),
        )

    def is_int(self, ref: tree.TypeRef, module: SymbolTable) -> bool:
        """Return true for `int` and its aliases, which `of` may not tell from an open range."""
        written, _ = self._behind_aliases(ref, module)
        return (
            isinstance(written, tree.BasicType) and written.name == "int" and not written.optional
        )

    def _behind_aliases(
        self, ref: tree.TypeRef, module: SymbolTable
    ) -> tuple[tree.TypeRef, SymbolTable]:
        """Follow declarations such as `type Epoch = int` to the syntax that they stand for."""
        while isinstance(ref, tree.NamedType) and not ref.optional:
            entity = module.find_upper(ref.name)
            if not (isinstance(entity, TypeEntity) and isinstance(entity.declaration, tree.Alias)):
                break
            self.uses.add(ref.span, entity)
            if not self.instantiated and _has_error(self.declared(entity, ref.span)):
                break  # it may be recursive
            ref, module = entity.declaration.type, entity.module
        return ref, module

    def _collection(
        self, ref: tree.SetType | tree.BagType | tree.SeqType, module: SymbolTable
    ) -> Type:
        kind = _COLLECTIONS[type(ref)]
        made = kind(self.of(ref.element, module), self.bound(ref.bound, module))
        if ref.bound is None and kind is not Set:
            self._without_up_to[id(made)] = made
        elif ref.bound is not None and made.bound is None and self.general:
            capacity = self.bound_term(ref.bound, module)
            self.size_conditions.append(SizeCondition.at_least(0, capacity, ref.bound.span))
            return kind(made.element, open_bound=capacity)
        elif self.widening and ref.bound is not None and made.bound is not None:
            wider = self.widening.widened(TypeBound("capacity", made.bound), ref.bound)
            return made if wider is None else kind(made.element, open_bound=wider)
        return made

    def sized(self, type_: Type, owner: str, name: str) -> Type:
        """Return the type of a variable or field with inferred bounds added where it has none.

        `seq of int` gets two, which are entered into `capacities`: a capacity, and a range, for
        which the size 8 means `-8..7`. `owner` and `name` identify them: a group and its variable,
        or a variant and its field.
        """
        if (inference := self.inference) is None:
            return type_

        match type_:
            case Int():
                numbers = Inferred("range", owner, name)
                size = inference.capacities.setdefault(numbers, inference.first_sizes["range"])
                return Range(-size, size - 1, inferred=numbers)
            case Option(item):
                return Option(self.sized(item, owner, name))
            case Map(key, value):
                return Map(key, self.sized(value, owner, name))
            case Set(element, bound) | Bag(element, bound) | Seq(element, bound):
                inner = self.sized(element, owner, name)
                needs_no_capacity = self.interpreted or (
                    is_finite(inner) and cardinality(inner) <= WIDEST_BIT_SET
                )
                if bound is not None or (isinstance(type_, Set) and needs_no_capacity):
                    return type(type_)(inner, bound)
                elements = Inferred("capacity", owner, name)
                size = inference.capacities.setdefault(elements, inference.first_sizes["capacity"])
                return type(type_)(inner, size, inferred=elements)
        return type_

    def is_endless(self, type_: Type) -> bool:
        """Return true if a type, as written in the file, is infinite or needs an inferred bound."""
        parts = list(types_in(type_))
        return (
            INT in parts
            or any(id(part) in self._without_up_to for part in parts)
            or self.inferred_field(type_) is not None
        )

    def inferred_field(self, type_: Type) -> Inferred | None:
        """Return the inferred bound of a field that occurs in a type, or None if there is none."""
        unions = (part for part in types_in(type_) if isinstance(part, Union))
        variants = (variant for union in unions for variant in union.variants)
        field_types = (field.type for variant in variants for field in variant.fields)
        for part in chain.from_iterable(map(types_in, field_types)):
            if isinstance(part, Range | Set | Bag | Seq) and part.inferred is not None:
                return part.inferred
        return None

    def option(self, item: Type, span: Span) -> Type:
        """Build the option type `T?`; report an error if `T` is already an option."""
        if isinstance(item, Option):
            self.collector.error(
                "nested-option",
                "optional types cannot be nested",
                span,
                notes=("the outer `none` could not be told from the inner one",),
                help=("declare a union: `type Answer = Unknown | Nobody | Somebody(n: Node)`",),
            )
            return item
        return Option(item)

    def range(self, low: tree.Term, high: tree.Term, module: SymbolTable, name: str = "") -> Type:
        """Resolve the range type `low..high`; its bounds are unknown while a parameter is unset.

        `0..MAX` is `INT` while the file is type-checked, `Range(0, 2)` in a check with `MAX = 2`,
        and an `Int` with both bounds as expressions in a proof for any `MAX`.

        name  that of the `type` declaration whose whole right side it is
        """
        lowest = self.constant(low, module)
        highest = self.constant(high, module)
        lower = higher = None
        if self.widening and lowest is not None:
            lower = self.widening.widened(TypeBound("low", lowest, name), low)
        if self.widening and highest is not None:
            higher = self.widening.widened(TypeBound("high", highest, name), high)
        if lowest is not None and highest is not None and not (lower or higher):
            return Range(lowest, highest)
        if self.general:
            ends = lower or self.bound_term(low, module), higher or self.bound_term(high, module)
            return self._between(*ends, low.span.to(high.span))
        return NOTHING if self.instantiated else INT

    def _between(self, low: Term, high: Term, span: Span) -> Type:
        if isinstance(low.type, Nothing) or isinstance(high.type, Nothing):
            return NOTHING
        self.open_ranges.append(SizeCondition(low, high, span=span))
        return Int(low, high)

    def bound(self, term: tree.Term | None, module: SymbolTable) -> int | None:
        """Evaluate the capacity after `up to`; None if it is absent, not yet known or invalid."""
        if term is None:
            return None
        value = self.constant(term, module)
        if value is not None and value < 0:
            self.collector.error(
                "negative-capacity",
                f"a capacity must not be negative, but is {value}",
                term.span,
                notes=("`up to` gives the maximum number of elements",),
                help=("use a capacity of 0 or more",),
            )
            return None
        return value

    def key(self, ref: tree.ElementType, module: SymbolTable) -> Type:
        """Resolve the key type of a map, which must be finite and contain no collections."""
        found = self.of(ref, module)
        inner = next((p for p in types_in(found) if isinstance(p, Set | Bag | Seq | Map)), None)
        if inner is not None:
            self.collector.error(
                "collection-in-key",
                f"a map key cannot contain {describe(inner)}",
                ref.span,
                notes=(
                    "a map stores an entry for every possible key, and there would be too many",
                ),
                help=("use a set of records, each with a key and its value",),
            )
            return NOTHING
        if self.instantiated and self.is_endless(found):
            self.collector.error(
                "not-finite",
                "a map cannot have infinitely many keys",
                ref.span,
                notes=("only a `proof` variable can be a `map int to ...`",),
                help=("give the numbers in the key a range, such as `0..MAX`",),
            )
            return NOTHING
        return found

    def named(self, name: str, span: Span, module: SymbolTable) -> Type:
        """Resolve an upper-case name to a type; report an error if it does not name one."""
        entity = module.find_upper(name)
        self.uses.add(span, entity)
        help_ = "write a type here: `bool`, a range, a `sort` or a declared `type`"
        match entity:
            case SortEntity():
                return self.sort(entity)
            case BoundType():
                return entity.type
            case TypeEntity():
                return self.declared(entity, span)
            case None:
                known = module.names_of(TypeEntity, SortEntity, BoundType)
                self.collector.error(
                    "unknown-type",
                    f"unknown type `{name}`",
                    span,
                    help=(hint(name, known, "declare it: `type T = 0..3` or `sort T`"),),
                    subject=name,
                )
                return NOTHING
            case VariantEntity():
                what = f"a variant of `{entity.type.name}`"
                help_ = f"write its type, `{entity.type.name}`"
            case ParameterEntity() | BoundValue():
                what = "a parameter"
            case TemplateEntity():
                what = "a template"
            case ObjectEntity():
                what = "an object"
            case ProtocolEntity():
                what = "a protocol"
            case _:
                assert_never(entity)
        self.collector.error(
            "not-a-type",
            f"`{name}` is {what}, not a type",
            span,
            labels=(Label(entity.span, "declared here"),),
            help=(help_,),
        )
        return NOTHING

    def declared(self, entity: TypeEntity, span: Span) -> Type:
        """Resolve a `type` declaration once, and report recursive or oversized types."""
        if entity in self.resolved:
            return self.resolved[entity]
        if entity in self._open:
            self.collector.error(
                "recursive-type",
                f"the type `{entity.name}` is recursive",
                span,
                labels=(Label(entity.span, "declared here"),),
                notes=("a type that contains itself has infinitely many values",),
                help=(
                    "store the elements in a `seq of ... up to k`, or refer to them by an index "
                    "from a range",
                ),
            )
            return NOTHING
        self._open.append(entity)
        result = self._elaborate(entity)
        self._open.pop()
        parts = self._count_parts(result)
        if parts > MOST_PARTS:
            self.collector.error(
                "too-deep",
                f"`{entity.name}` has more than {MOST_PARTS:,} variants and fields",
                entity.span,
                notes=("the count includes the variants and fields of nested types",),
                help=("remove fields whose values can be looked up elsewhere",),
            )
            parts = 1
            result = NOTHING
        self.resolved[entity] = result
        self.uses.add(entity.span, entity, result)
        self._sizes[id(result)] = parts
        return result

    def _count_parts(self, type_: Type) -> int:
        """Count the variants and leaf fields of a type with all nested types expanded."""
        # The id is that of a declared type, which `resolved` keeps alive.
        if id(type_) in self._sizes:
            return self._sizes[id(type_)]
        match type_:
            case Union(_, variants):
                fields = (field for variant in variants for field in variant.fields)
                return len(variants) + sum(self._count_parts(field.type) for field in fields)
            case Option(item):
                return self._count_parts(item)
            case Set(element) | Bag(element) | Seq(element):
                return self._count_parts(element)
            case Map(key, value):
                return self._count_parts(key) + self._count_parts(value)
            case _:
                return 1

    def _elaborate(self, entity: TypeEntity) -> Type:
        """Build the type of a declaration.

        `type T = A` is a union with one variant if the symbol table has made `A` a variant of `T`.
        A range remembers its declaration, which tells `Disk = 0..2` from `Slot = 0..2`. A fresh
        type is a record with one hidden number.
        """
        declaration = entity.declaration
        match declaration:
            case tree.Alias():
                ref = declaration.type
                if isinstance(ref, tree.NamedType) and not ref.optional:
                    variant = entity.module.find_upper(ref.name)
                    if isinstance(variant, VariantEntity) and variant.type is entity:
                        only = Variant(ref.name)
                        self.uses.declare(only, ref.span)
                        return Union(entity.name, (only,), origin=entity.origin)
                if not isinstance(ref, tree.RangeType):
                    return self.of(ref, entity.module)
                type_ = self.range(ref.low, ref.high, entity.module, entity.name)
                if is_number(type_):
                    return evolve(type_, declared=DeclaredRange(entity.name, type_, entity.origin))
                return type_
            case tree.Union(fresh=True):
                number = Field(FRESH_FIELD, self.sized(INT, entity.name, FRESH_FIELD))
                return Union(entity.name, (Variant(entity.name, (number,)),), origin=entity.origin)
            case tree.Union():
                variants = tuple(self._variant(variant, entity) for variant in declaration.variants)
                return Union(
                    entity.name, variants, ordered=declaration.ordered, origin=entity.origin
                )
            case _:
                assert_never(declaration)

    def _variant(self, variant: tree.Variant, entity: TypeEntity) -> Variant:
        seen: dict[str, Span] = {}
        fields: list[Field] = []
        for declared_field in variant.fields:
            name = declared_field.name.name
            if not is_new("duplicate-field", declared_field.name, seen, self.collector):
                continue
            fields.append(
                Field(
                    name,
                    self.sized(
                        self.of(declared_field.type, entity.module), variant.name.name, name
                    ),
                )
            )
            self.uses.declare(fields[-1], declared_field.name.span)
        made = Variant(variant.name.name, tuple(fields))
        self.uses.declare(made, variant.name.span)
        return made


def _has_error(type_: Type) -> bool:
    return NOTHING in types_in(type_)


def fits(type_: Type, wanted: Type) -> bool:
    """Return true if a value of `type_` is assignable to the type `wanted`, ignoring bounds.

    A value converts to an option, and a set to a bag in which each element occurs once.
    """
    if agree(type_, wanted):
        return True
    if isinstance(wanted, Option) and not isinstance(type_, Option):
        return agree(type_, wanted.item)
    return (
        isinstance(wanted, Bag) and isinstance(type_, Set) and agree(type_.element, wanted.element)
    )


def describe(type_: Type) -> str:
    """Name a type for a message, as a model writes it: "`set of Node`", "`Node?`".

    Numbers and the types of empty literals have no single spelling, and are described in words.
    """
    match type_:
        case Int() | Range():
            return "a number"
        case Option(Nothing()):
            return "`none`"
        case Set(Nothing()):
            return "the empty set"
        case Bag(Nothing()):
            return "the empty bag"
        case Seq(Nothing()):
            return "the empty sequence"
        case Nothing():
            return "an invalid expression"
        case _:
            return f"`{spelled(type_)}`"


def spelled(type_: Type, number: Callable[[Int | Range], str] = lambda _: "int") -> str:
    """Write a type in the syntax of the language, with `_` for an unknown element type.

    By default ranges are written `int`. Capacities are left out. Neither causes a type error.

    number  writes a type of numbers
    """
    match type_:
        case Bool():
            return "bool"
        case Int() | Range():
            return number(type_)
        case Sort() | Union():
            return type_.name
        case Option(item):
            inner = spelled(item, number)
            is_compound = isinstance(item, Set | Bag | Seq | Map) or ".." in inner
            return f"({inner})?" if is_compound else f"{inner}?"
        case Set(element) | Bag(element) | Seq(element):
            return f"{type(type_).__name__.lower()} of {spelled(element, number)}"
        case Map(key, value):
            return f"map {spelled(key, number)} to {spelled(value, number)}"
        case Nothing():
            return "_"
        case _:
            assert_never(type_)
