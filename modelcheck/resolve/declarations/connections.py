"""Finds the connections of a member or group: the values that `lose` crashes together with it.

Clients of several kinds share a module through a union, such as
`type Connection = Of(w: Worker) | Janitor`. `Of(w)` is then a connection of the member `w`, and
`Janitor` is one of the group `janitor`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from typing import TypeAlias

from modelcheck.model import terms as core
from modelcheck.model.statements import Bind
from modelcheck.model.types import Option, Set, Type, Union
from modelcheck.model.variables import is_named_after
from modelcheck.resolve.symbols.variables import is_member
from modelcheck.source import Span

_Test: TypeAlias = Callable[[core.Term], core.Term | None]
"""Builds the condition that a value is what crashes; None if its type rules that out."""


def of_group(group: str, keys: Sequence[Union], span: Span) -> Iterator[Bind | core.Binder]:
    """Yield the variants without fields that are named after a group, and what contains them.

    Case and underscores do not count: `LeaseKeeper` is named after `lease_keeper`.

    keys  the unions that have `each` groups or `on lose` blocks
    span  the `lose` statement
    """

    def named(type_: Type) -> Iterator[int]:
        for number, form in enumerate(type_.forms if isinstance(type_, Union) else ()):
            if not form.fields and is_named_after(form.name, group):
                yield number

    def is_group(value: core.Term) -> core.Term | None:
        return _any([core.IsForm(value, number, span=span) for number in named(value.type)], span)

    for key in keys:
        for number in named(key):
            value = core.Make(number, (), type=key, span=span)
            yield Bind(_name(key, number, span), value, span=span)
        for number in range(len(key.forms)):
            yield from _containing(key, number, is_group, span)


def of_member(
    member: core.Term, types: Sequence[Type], keys: Sequence[Union], span: Span
) -> Iterator[Bind | core.Binder]:
    """Yield the values that have a member in one of their fields, at any depth.

    A variant with several such values gives a binder, which ranges over them.

    types  the types that the member belongs to
    """

    def can_be(type_: Type) -> bool:
        return any(is_member(each, type_) for each in types)

    def is_it(value: core.Term) -> core.Term | None:
        return core.Equal(value, member, span=span) if can_be(value.type) else None

    for key in keys:
        for number, form in enumerate(key.forms):
            if len(form.fields) == 1 and can_be(form.fields[0].type):
                value = core.Make(number, (member,), type=key, span=span)
                yield Bind(_name(key, number, span), value, span=span)
            else:
                yield from _containing(key, number, is_it, span)


def _name(key: Union, number: int, span: Span) -> str:
    """Return a name for a connection that cannot be written in a file."""
    return f"<{key.name} {key.forms[number].name} {span.start}>"


def _containing(key: Union, number: int, test: _Test, span: Span) -> Iterator[core.Binder]:
    """Yield a binder for the values of one variant that contain what crashes, if any can."""
    name = _name(key, number, span)
    where = _in_variant(core.Name(name, type=key, span=span), key, number, test, span)
    if where is not None:
        values = core.Values(core.Universe(key, type=Set(key), span=span), span=span)
        yield core.Binder(name, values, where, type=key, span=span)


def _in_variant(
    value: core.Term, union: Union, number: int, test: _Test, span: Span
) -> core.Term | None:
    fields = (core.Get(value, f.name, type=f.type, span=span) for f in union.forms[number].fields)
    inside = _any([_in_value(each, test, span) for each in fields], span)
    if inside is None:
        return None
    return core.And((core.IsForm(value, number, span=span), inside), span=span)


def _in_value(value: core.Term, test: _Test, span: Span) -> core.Term | None:
    type_ = value.type
    if isinstance(type_, Option):
        inside = _in_value(core.Item(value, type=type_.item, span=span), test, span)
        if inside is None:
            return None
        return core.And((core.IsPresent(value, span=span), inside), span=span)
    tests = [test(value)]
    if isinstance(type_, Union):
        tests += [_in_variant(value, type_, n, test, span) for n in range(len(type_.forms))]
    return _any(tests, span)


def _any(tests: Sequence[core.Term | None], span: Span) -> core.Term | None:
    possible = tuple(each for each in tests if each is not None)
    if len(possible) > 1:
        return core.Or(possible, span=span)
    return possible[0] if possible else None
