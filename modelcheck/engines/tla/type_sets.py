"""Translates a type to the set of its values, or to the test whether a value belongs to it."""

from __future__ import annotations

from collections.abc import Iterator
from enum import Enum, auto
from typing import assert_never

from modelcheck.core.analysis.members import types_in
from modelcheck.core.model import types
from modelcheck.core.model.types import Type
from modelcheck.engines.tla import build, prelude, values
from modelcheck.engines.tla import syntax as tla
from modelcheck.engines.tla.syntax import LARGEST_NUMBER, Expr
from modelcheck.support.source import Span

_LONG_RANGE = 1000


class SetUse(Enum):
    """What a set is for. TLC can test for membership in sets that it cannot enumerate."""

    ENUMERATION = auto()
    DECLARED_BOUNDS = auto()
    ALL_BOUNDS = auto()


class TypeSets:
    """The sets of one module. Sorts, unions and named ranges get definitions."""

    def __init__(self) -> None:
        self.representation = values.Representation()
        self.definitions: dict[tuple[str, Expr], tla.Operator] = {}

    def universe(self, type_: Type, at: Span | None) -> Expr:
        """Build the set of all values of a finite type, which is needed at the place `at`."""
        return self._set(type_, SetUse.ENUMERATION, at)

    def fits(self, value: Expr, type_: Type, use: SetUse) -> Expr:
        """Build the test whether a value has a type, and is within its ranges and capacities."""
        if any(map(_lacks_cheap_set, types_in(type_))):
            return build.all_of(self._tests_of_parts(value, type_, use))
        match self._set(type_, use, None):
            case tla.Prefixed("SUBSET", elements):
                return build.infix(value, "\\subseteq", elements)
            case whole:
                return build.member(value, whole)

    def _tests_of_parts(self, value: Expr, type_: Type, use: SetUse) -> Iterator[Expr]:
        name = tla.BoundName("x")
        match type_:
            case types.Option(item):
                fits = self.fits(values.item_of(value, item), item, use)
                yield build.implies(values.is_present(value), fits)
            case types.Set(element) | types.Bag(element) | types.Seq(element):
                elements = values.elements(value, type_)
                yield build.for_all(name, elements, self.fits(name, element, use))
                if (capacity := _capacity(type_, use)) is not None:
                    yield build.infix(values.size(value, type_), "<=", capacity)
            case types.Map(_, item):
                fits = self.fits(build.select(value, name), item, use)
                yield build.for_all(name, tla.Prefixed("DOMAIN", value), fits)
            case types.Union(_, variants):
                field = self.representation.field
                for variant in variants:
                    fits = build.all_of(
                        self.fits(
                            build.select(value, field(variant_field.name)), variant_field.type, use
                        )
                        for variant_field in variant.fields
                    )
                    yield build.implies(values.is_variant(value, type_, variant), fits)
            case types.Bool() | types.Int() | types.Range() | types.Sort() | types.Nothing():
                pass
            case _:
                assert_never(type_)

    def _set(self, type_: Type, use: SetUse, at: Span | None) -> Expr:
        match type_:
            case types.Bool():
                return prelude.BOOLEAN
            case types.Nothing():
                return tla.EMPTY_SET
            case types.Int():
                return prelude.INT
            case types.Range():
                return self._range(type_, use, at)
            case types.Sort(name):
                return self._named(name, build.set_of(self.representation.members(type_)))
            case types.Union():
                return self._union(type_, use, at)
            case types.Option(item):
                items = self._set(item, use, at)
                if isinstance(item, types.Option):
                    items = tla.RecordOf(":", ((values.SOME, items),))
                return build.infix(build.set_of([tla.NONE]), "\\cup", items)
            case types.Set(element) | types.Bag(element) | types.Seq(element):
                return _collections(type_, self._set(element, use, at), use)
            case types.Map(key, item):
                return tla.FunctionSet(self.universe(key, at), self._set(item, use, at))
            case _:
                assert_never(type_)

    def _range(self, type_: types.Range, use: SetUse, at: Span | None) -> Expr:
        if type_.inferred is not None and use is SetUse.DECLARED_BOUNDS:
            return prelude.INT
        low, high = type_.low, type_.high
        if use is not SetUse.ENUMERATION:  # TLC reports an overflow before a value gets further
            low = max(low, -LARGEST_NUMBER)
            high = min(high, LARGEST_NUMBER)
        numbers = build.infix(tla.Numeral(low, at), "..", tla.Numeral(high, at))
        if type_.declared is not None and type_.declared.numbers == type_:
            return self._named(type_.declared.name, numbers)
        return numbers

    def _union(self, union: types.Union, use: SetUse, at: Span | None) -> Expr:
        name = f"{union.name}.State" if union.is_process else union.name
        if union.is_enum:
            return self._named(name, build.set_of(tla.Quoted(v.name) for v in union.variants))
        if use is not SetUse.DECLARED_BOUNDS and has_inferred_bound(union):
            name = f"Bounded.{name}"
        sets = []
        for variant in union.variants:
            tag = build.set_of([tla.Quoted(variant.name)])
            fields = (self._set(field.type, use, at) for field in variant.fields)
            sets.append(tla.RecordOf(":", self.representation.entries(union, variant, tag, fields)))
        return self._named(name, build.combined("\\cup", sets))

    def _named(self, name: str, body: Expr) -> Expr:
        if body == tla.EMPTY_SET:
            return body
        return self.definitions.setdefault((name, body), tla.Operator(name, body))


def has_inferred_bound(type_: Type) -> bool:
    """Return true if a type has a range or capacity that the file does not write."""
    return any(
        isinstance(inner, types.Range | types.Set | types.Bag | types.Seq) and inner.inferred
        for inner in types_in(type_)
    )


def has_collection(type_: Type) -> bool:
    """Return true if a type has a set, bag or sequence, so that `universe` is costly for TLC."""
    return any(isinstance(inner, types.Set | types.Bag | types.Seq) for inner in types_in(type_))


def _lacks_cheap_set(type_: Type) -> bool:
    """Return true if TLC would enumerate a large set to test a value of this type."""
    match type_:
        case types.Option(types.Range(low, high)):
            return high - low > _LONG_RANGE
        case _:
            return isinstance(type_, types.Bag)


def _capacity(type_: types.Set | types.Bag | types.Seq, use: SetUse) -> Expr | None:
    if type_.bound is None or (type_.inferred is not None and use is SetUse.DECLARED_BOUNDS):
        return None
    return tla.Numeral(min(type_.bound, LARGEST_NUMBER))


def _collections(type_: types.Set | types.Bag | types.Seq, elements: Expr, use: SetUse) -> Expr:
    capacity = _capacity(type_, use)
    if isinstance(type_, types.Bag):
        assert capacity is not None, "the bags are only ever enumerated, so they are finitely many"
        return build.apply(prelude.ALL_BAGS, elements, capacity)
    if isinstance(type_, types.Set):
        if capacity is None:
            return tla.Prefixed("SUBSET", elements)
        return build.apply(prelude.BOUNDED_SET, elements, capacity)
    if capacity is None:
        return build.apply(prelude.SEQ, elements)
    sequences = prelude.ALL_SEQS if use is SetUse.ENUMERATION else prelude.BOUNDED_SEQ
    return build.apply(sequences, elements, capacity)
