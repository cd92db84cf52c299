"""Builds the connections of a member or process: the values that `lose` crashes together with it.

Clients of several kinds share a module through a union, such as
`type Connection = Of(w: Worker) | Janitor`. `Of(w)` is then a connection of the member `w`.
`Janitor` is one of the process that calls the module with it, which `ownership.py` finds.

A connection is yielded as a `Bind` that names the one value, or as a `Binder` that ranges over all
matching values of a type. The caller builds the crash for that name.

With a further variant `Pooled(w: Worker, i: Slot)`:

    lose w          let c = Of(w)
                    c in Connection where c is Pooled and c.w == w
    lose janitor    let c = Janitor
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import TypeAlias

from modelcheck.core.model import terms as core
from modelcheck.core.model.statements import Bind
from modelcheck.core.model.types import Bool, Option, Set, Type, Union, Variant, origin_of
from modelcheck.language.resolve.symbols.value_patterns import (
    Known,
    OwnedConnection,
    Unknown,
    ValuePattern,
)
from modelcheck.language.resolve.symbols.variables import is_member
from modelcheck.support.source import Span

_Test: TypeAlias = Callable[[core.Term], core.Term | None]
"""Builds the condition that a value is what crashes; None if its type rules that out."""


def of_process(
    owned: Sequence[OwnedConnection], member: core.Term | None, keys: Sequence[Type], span: Span
) -> Iterator[Bind | core.Binder]:
    """Yield the connections that a process owns, and the values that contain them; each once.

    member  the member that runs the process; None for a single process
    keys    the types that have `each` groups or `on lose` blocks
    span    the `lose` statement
    """

    def patterns(type_: Type) -> list[ValuePattern]:
        return [connection.pattern for connection in owned if connection.type == origin_of(type_)]

    def is_owned(value: core.Term) -> core.Term | None:
        return _any([_matches(value, pattern, member) for pattern in patterns(value.type)], span)

    for position, key in enumerate(keys):
        name = f"<connection {position} {span.start}>"
        value = core.Name(name, type=key, span=span)
        where = _in_value(value, is_owned, span)
        if where is None:
            continue
        variants = [s.tag for s in patterns(key) if isinstance(s, Known) and not s.fields]
        if (
            isinstance(key, Union)
            and len(variants) == len(patterns(key))
            and where == is_owned(value)
        ):
            # The usual case needs no loop: all owned values are variants without fields, and no
            # other value of the type can contain an owned one.
            for number in variants:
                variant = core.Make(number, (), type=key, span=span)
                yield Bind(_name(key, number, span), variant, span=span)
        else:
            yield every_value(name, key, span, where)


def every_value(name: str, key: Type, span: Span, where: core.Term | None = None) -> core.Binder:
    """Build a binder over the values of a type."""
    values = core.Values(core.Universe(key, type=Set(key), span=span), span=span)
    return core.Binder(name, values, where, type=key, span=span)


def _matches(value: core.Term, pattern: ValuePattern, member: core.Term | None) -> core.Term:
    """Build the condition that a value matches a pattern such as `Pooled(_, 1)`."""
    span = value.span
    if pattern is Unknown.ANY:
        return core.Truth(True, span=span)
    if pattern is Unknown.MEMBER:
        assert member is not None
        return core.Equal(value, member, span=span)
    assert isinstance(pattern, Known), "no process owns a value that varies"
    match value.type:
        case Union(_, variants):
            tests: list[core.Term] = [core.IsVariant(value, pattern.tag, span=span)]
            for inner, field in zip(pattern.fields, variants[pattern.tag].fields, strict=True):
                part = core.Get(value, field.name, type=field.type, span=span)
                tests.append(_matches(part, inner, member))
            return core.And(tuple(tests), span=span) if pattern.fields else tests[0]
        case Option(item) if pattern.fields:
            inside = _matches(core.Item(value, type=item, span=span), pattern.fields[0], member)
            return core.And((core.IsPresent(value, span=span), inside), span=span)
        case Option():
            return core.Not(core.IsPresent(value, span=span), span=span)
        case Bool():
            return core.Equal(value, core.Truth(bool(pattern.tag)), span=span)
        case _:
            return core.Equal(value, core.literal(pattern.tag), span=span)


def of_member(
    member: core.Term, types: Sequence[Type], keys: Sequence[Type], span: Span
) -> Iterator[Bind | core.Binder]:
    """Yield the values that have a member in one of their fields, at any depth.

    A variant with several such values gives a binder, which ranges over them.

    types  the types that the member belongs to
    """

    def can_be(type_: Type) -> bool:
        return any(is_member(member_type, type_) for member_type in types)

    def is_it(value: core.Term) -> core.Term | None:
        return core.Equal(value, member, span=span) if can_be(value.type) else None

    for key in (key for key in keys if isinstance(key, Union)):
        for number, variant in enumerate(key.variants):
            if len(variant.fields) == 1 and can_be(variant.fields[0].type):
                value = core.Make(number, (member,), type=key, span=span)
                yield Bind(_name(key, number, span), value, span=span)
            else:
                yield from _containing(key, number, is_it, span)


def fields_for(variant: Variant, types: Sequence[Type]) -> Iterator[str]:
    """Yield the paths of the fields in which one value of a variant can have a member at once.

    types  the types that the member belongs to
    """
    for field in variant.fields:
        type_ = field.type.item if isinstance(field.type, Option) else field.type
        if any(is_member(member_type, type_) for member_type in types):
            yield field.name
        elif isinstance(type_, Union):
            inner = max(
                (list(fields_for(inner_variant, types)) for inner_variant in type_.variants),
                key=len,
            )
            yield from (f"{field.name}.{path}" for path in inner)


def _name(key: Union, number: int, span: Span) -> str:
    """Return a name for a connection that cannot be written in a file."""
    origin = " ".join(map(str, key.origin or ()))
    return f"<{origin} {key.variants[number].name} {span.start}>"


def _containing(key: Union, number: int, test: _Test, span: Span) -> Iterator[core.Binder]:
    """Yield a binder for the values of one variant that contain what crashes, if any can."""
    name = _name(key, number, span)
    where = _in_variant(core.Name(name, type=key, span=span), key, number, test, span)
    if where is not None:
        yield every_value(name, key, span, where)


def _in_variant(
    value: core.Term, union: Union, number: int, test: _Test, span: Span
) -> core.Term | None:
    """Build the condition that a value has the variant `number` and contains what crashes."""
    fields = (
        core.Get(value, f.name, type=f.type, span=span) for f in union.variants[number].fields
    )
    inside = _any([_in_value(field, test, span) for field in fields], span)
    if inside is None:
        return None
    return core.And((core.IsVariant(value, number, span=span), inside), span=span)


def _in_value(value: core.Term, test: _Test, span: Span) -> core.Term | None:
    """Build the condition that a value is or contains what crashes; None if its type cannot."""
    type_ = value.type
    if isinstance(type_, Option):
        inside = _in_value(core.Item(value, type=type_.item, span=span), test, span)
        if inside is None:
            return None
        return core.And((core.IsPresent(value, span=span), inside), span=span)
    tests = [test(value)]
    if isinstance(type_, Union):
        tests += [_in_variant(value, type_, n, test, span) for n in range(len(type_.variants))]
    return _any(tests, span)


def _any(tests: Sequence[core.Term | None], span: Span) -> core.Term | None:
    possible = tuple(test for test in tests if test is not None)
    if len(possible) > 1:
        return core.Or(possible, span=span)
    return possible[0] if possible else None
