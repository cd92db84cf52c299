"""Relations between types: subtyping, compatibility and least common supertypes.

Three relations are easy to confuse. Take `0..3` and `0..9`:

- `agree`: values can be compared. Bounds do not matter, so these two agree in either order.
- `within(inner, outer)`: `0..3` is within `0..9`. A number with unknown bounds is taken to fit.
- `covers(target, source)`: `0..9` covers `0..3`, but not a number with unknown bounds.

A `Range` has known bounds. An `Int` has none (`INT`), or has bounds that depend on the parameters
of a proof. `Nothing` is the type without values, such as that of an element of `{}`.
"""

from __future__ import annotations

from typing import assert_never

from attrs import evolve

from modelcheck.core.model.types import (
    INT,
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


def within(inner: Type, outer: Type) -> bool:
    """Return true if every value of the type `inner` is also a value of the type `outer`.

    Number types whose bounds are not known are taken to fit.
    """
    if inner == outer or isinstance(inner, Nothing):
        return True
    match inner, outer:
        case Range(), Range():
            return outer.low <= inner.low and inner.high <= outer.high
        case ((Int() | Range()), (Int() | Range())):
            return True
        case Option(a), Option(b):
            return within(a, b)
        case (Set(a, m), Set(b, n)) | (Bag(a, m), Bag(b, n)) | (Seq(a, m), Seq(b, n)):
            return within(a, b) and _holds_as_many(n, m)
        case Map(key, a), Map(other, b):
            return key == other and within(a, b)
        case Union(), Union():
            return len(inner.variants) == len(outer.variants) and all(
                _variant_within(a, b) for a, b in zip(inner.variants, outer.variants, strict=True)
            )
        case _:
            return False


def _holds_as_many(bound: int | None, other: int | None) -> bool:
    return bound is None or (other is not None and other <= bound)


def _variant_within(inner: Variant, outer: Variant) -> bool:
    return [f.name for f in inner.fields] == [f.name for f in outer.fields] and all(
        within(a.type, b.type) for a, b in zip(inner.fields, outer.fields, strict=True)
    )


def covers(target: Type, source: Type) -> bool:
    """Return true if every value of `source` certainly fits `target`, so needs no bounds check.

    The two types must have the same structure.
    """
    if target is source:
        return True
    match target, source:
        case (_, Nothing()) | (Bool(), _) | (Sort(), _) | (Int(None, None), _):
            return True
        case Range(low, high), Range(first, last):
            return (low <= first and last <= high) or first > last
        case Union(_, variants), Union(_, others):
            return all(
                covers(f.type, g.type)
                for variant, other in zip(variants, others, strict=True)
                for f, g in zip(variant.fields, other.fields, strict=True)
            )
        case Option(item), Option(other_item):
            return covers(item, other_item)
        case (Set(a, m), Set(b, n)) | (Bag(a, m), Bag(b, n)) | (Seq(a, m), Seq(b, n)):
            assert isinstance(target, Set | Bag | Seq) and isinstance(source, Set | Bag | Seq)
            fits = target.open_bound in (None, source.open_bound) and _holds_as_many(m, n)
            return fits and covers(a, b)
        case Map(_, value), Map(_, other_value):
            return covers(value, other_value)
        case _:
            return target == source


def has_capacity(type_: Type) -> bool:
    """Return true if the type is a collection with a capacity, known or left open by a proof."""
    return isinstance(type_, Set | Bag | Seq) and (type_.bound, type_.open_bound) != (None, None)


def always_fits(type_: Type) -> bool:
    """Return true if the type has no range or capacity that a value could exceed."""
    match type_:
        case Bool() | Nothing() | Sort():
            return True
        case Int(low, high):
            return low is None and high is None
        case Range():
            return False
        case Union():
            return all(always_fits(f.type) for variant in type_.variants for f in variant.fields)
        case Option():
            return always_fits(type_.item)
        case Set() | Bag() | Seq():
            return not has_capacity(type_) and always_fits(type_.element)
        case Map():
            return always_fits(type_.value)
        case _:
            assert_never(type_)


def agree(left: Type, right: Type) -> bool:
    """Return true if values of the two types may be compared, ignoring their bounds."""
    if left is right or isinstance(left, Nothing) or isinstance(right, Nothing):
        return True
    match left, right:
        case (Int() | Range(), Int() | Range()) | (Bool(), Bool()):
            return True
        case Sort(name), Sort(other):
            return name == other
        case Union(_, variants) as one, Union(_, others) as other_union:
            if one.origin != other_union.origin and one.is_fresh:
                return False  # each fresh type numbers its values by itself
            return len(variants) == len(others) and all(
                map(_variants_agree, variants, others, strict=False)
            )
        case (Option(a), Option(b)) | (Set(a), Set(b)) | (Bag(a), Bag(b)) | (Seq(a), Seq(b)):
            return agree(a, b)
        case Map(key, a), Map(other_key, b) if not _equal_only_for_some_sizes(key, other_key):
            return keys_agree(key, other_key) and agree(a, b)
        case _:
            return False


def keys_agree(left: Type, right: Type) -> bool:
    """Return true if two key types of maps have the same keys; known bounds must be equal."""
    if parts := _corresponding_parts(left, right):
        return all(keys_agree(a, b) for a, b in parts)
    if isinstance(left, Range) and isinstance(right, Range):
        return left == right
    if isinstance(left, Int) and isinstance(right, Int) and INT not in (left, right):
        return left == right
    return agree(left, right)


def _equal_only_for_some_sizes(left: Type, right: Type) -> bool:
    """Return true if a proof leaves the bounds of one range open, and those of the other not."""
    if parts := _corresponding_parts(left, right):
        return any(_equal_only_for_some_sizes(a, b) for a, b in parts)
    return {type(left), type(right)} == {Int, Range} and INT not in (left, right)


def _corresponding_parts(left: Type, right: Type) -> list[tuple[Type, Type]]:
    """Pair the items of two options, or the fields of two unions that agree; else return []."""
    match left, right:
        case Option(item), Option(other):
            return [(item, other)]
        case Union(_, variants), Union(_, others) if agree(left, right):
            return [
                (a.type, b.type)
                for one, another in zip(variants, others, strict=True)
                for a, b in zip(one.fields, another.fields, strict=True)
            ]
        case _:
            return []


def _variants_agree(left: Variant, right: Variant) -> bool:
    return (
        left.name == right.name
        and len(left.fields) == len(right.fields)
        and all(
            a.name == b.name and agree(a.type, b.type)
            for a, b in zip(left.fields, right.fields, strict=True)
        )
    )


def hull(left: Int | Range, right: Int | Range) -> Int | Range:
    """Return the smallest number type that contains both. An empty range adds nothing."""
    together: Int | Range = INT
    if left == right:
        together = left
    elif isinstance(left, Range) and isinstance(right, Range):
        if left.low > left.high:
            together = right
        elif right.low > right.high:
            together = left
        else:
            together = Range(min(left.low, right.low), max(left.high, right.high))
    return evolve(together, declared=_in_common(left, right))


def _in_common(left: Int | Range, right: Int | Range) -> DeclaredRange | None:
    """Return the declared range type that contains both; a plain number may be in any."""
    declared = left.declared or right.declared
    if declared is None or (right.declared or declared) != declared:
        return None
    return declared if all(_within(type_, declared.numbers) for type_ in (left, right)) else None


def _within(part: Int | Range, whole: Int | Range) -> bool:
    """Return true if the numbers of `part` are among those of `whole`, as far as is known."""
    if isinstance(part, Range) and isinstance(whole, Range):
        return part.low > part.high or (whole.low <= part.low and part.high <= whole.high)
    return INT in (part, whole) or part == whole


def join(left: Type, right: Type, *, in_field: bool = False) -> Type | None:
    """Return the smallest type that contains both types; None if they are incompatible.

    The result is an option if one of them is. A set has no capacity in it, so that it also holds
    the union of the two. But `in_field` of a record it keeps one, since that must be stored.
    """
    if isinstance(left, Nothing):
        return right
    if isinstance(right, Nothing):
        return left
    if isinstance(left, Int | Range) and isinstance(right, Int | Range):
        return hull(left, right)
    if isinstance(left, Option) or isinstance(right, Option):
        item = join(
            left.item if isinstance(left, Option) else left,
            right.item if isinstance(right, Option) else right,
            in_field=in_field,
        )
        return None if item is None else Option(item)
    return _joined(left, right, in_field) if agree(left, right) else None


def _joined(left: Type, right: Type, in_field: bool) -> Type:
    """Do as `join` for two types that agree. Their parts then agree too, so this cannot fail."""
    match left, right:
        case Set(a, k, inferred=None), Set(b, m, inferred=None) if in_field:
            return Set(join(a, b, in_field=in_field) or a, _larger(k, m))
        case Set(a), Set(b):
            return Set(join(a, b, in_field=in_field) or a)
        case Bag(a, k), Bag(b, m):
            return Bag(join(a, b, in_field=in_field) or a, _larger(k, m))
        case Seq(a, k), Seq(b, m):
            return Seq(join(a, b, in_field=in_field) or a, _larger(k, m))
        case Map(key, a), Map(_, b):
            return Map(key, join(a, b, in_field=in_field) or a)
        case Union(name, variants, origin=origin), Union(_, others) if left != right:
            return Union(
                name, tuple(map(_joined_variant, variants, others, strict=False)), origin=origin
            )
        case _:
            return left


def _larger(left: int | None, right: int | None) -> int | None:
    return None if left is None or right is None else max(left, right)


def _joined_variant(left: Variant, right: Variant) -> Variant:
    pairs = zip(left.fields, right.fields, strict=True)
    return Variant(
        left.name,
        tuple(Field(a.name, join(a.type, b.type, in_field=True) or a.type) for a, b in pairs),
    )
