"""Lowers expressions over unions, records and options."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TypeAlias, assert_never

from modelcheck.core.model.error_text import NO_ITEM, no_field_message
from modelcheck.core.model.terms import Get, Item, Make, Present, Replace
from modelcheck.core.model.types import Type, Union
from modelcheck.engines.native.lower.bits import placeholder
from modelcheck.engines.native.lower.context import Context
from modelcheck.engines.native.lower.failures import checked_value, fail_here, undefined_if
from modelcheck.engines.native.lower.parts import (
    field_of,
    is_present,
    item_of,
    make_some,
    make_variant,
    tag_of,
)
from modelcheck.engines.native.lower.scope import Scope, Value
from modelcheck.engines.native.lower.values import merge_arms, retype
from modelcheck.support.source import Span

UnionTerm: TypeAlias = Make | Present | Item | Get | Replace


def union_term(c: Context, term: UnionTerm, scope: Scope) -> Value:
    """Emit code for an expression that builds, reads or updates a union, record or option."""
    match term:
        case Make():
            return _make(c, term, scope)
        case Present(item):
            return make_some(c, c.evaluate(c, item, scope))
        case Item(option):
            value = c.evaluate(c, option, scope)
            missing = c.f.not_(is_present(c, value))
            undefined_if(c, missing, scope, lambda _: NO_ITEM, term.span)
            return item_of(c, value)
        case Get():
            subject = c.evaluate(c, term.subject, scope)
            return get_field(c, subject, term.field, term.places, scope, term.span)
        case Replace():
            return _with(c, term, scope)
        case _:
            assert_never(term)


def _make(c: Context, term: Make, scope: Scope) -> Value:
    union = term.type
    assert isinstance(union, Union)
    variant = union.variants[term.variant]
    fields = []
    for field, argument in zip(variant.fields, term.arguments, strict=True):
        value = c.evaluate(c, argument, scope)
        what = f"`{field.name}` of `{variant.name}`"
        fields.append(checked_value(c, value, field.type, scope, what, "would be", argument.span))
    return make_variant(c, union, term.variant, fields)


def get_field(
    c: Context,
    subject: Value,
    name: str,
    places: Sequence[int | None],
    scope: Scope,
    span: Span | None,
) -> Value:
    """Emit a read of a named field of a union value; undefined if its variant lacks the field.

    places  the field's index in each variant, or None
    """
    assert isinstance(subject.type, Union)
    variants = subject.type.variants
    type_ = next(f.fields[p].type for f, p in zip(variants, places, strict=True) if p is not None)

    def field(variant: int) -> Value:
        if (place := places[variant]) is not None:
            return field_of(c, subject, variant, place)
        message = no_field_message(name, variants[variant].name)
        fail_here(c, scope, "undefined", lambda _: message, span)
        return placeholder(c, type_)

    return field(0) if len(variants) == 1 else _by_variant(c, subject, field, type_)


def _with(c: Context, term: Replace, scope: Scope) -> Value:
    union = term.type
    assert isinstance(union, Union)
    # The value's fields may have narrower bounds than the expression's, and so other codes.
    old = retype(c, c.evaluate(c, term.subject, scope), union)
    return _by_variant(c, old, lambda variant: _with_in(c, term, union, variant, old, scope), union)


def _by_variant(c: Context, subject: Value, of: Callable[[int], Value], type_: Type) -> Value:
    """Emit a switch that evaluates `of(variant)` for the subject's variant at run time."""
    assert isinstance(subject.type, Union)
    f = c.f
    labels = [c.f.label("form") for _ in subject.type.variants]
    none = c.f.label("none")
    f.switch(tag_of(c, subject), list(enumerate(labels)), none)
    f.begin(none)
    f.unreachable()
    return merge_arms(c, labels, of, type_)


def _with_in(
    c: Context, term: Replace, union: Union, number: int, old: Value, scope: Scope
) -> Value:
    variant = union.variants[number]
    fields = [field_of(c, old, number, i) for i in range(len(variant.fields))]
    for name, replacement in term.fields:
        place = variant.position(name)
        if place is None:
            message = no_field_message(name, variant.name)
            fail_here(c, scope, "undefined", lambda _, message=message: message, term.span)  # type: ignore[misc]
            return placeholder(c, union)
        value = c.evaluate(c, replacement, scope)
        what = f"`{name}` of `{variant.name}`"
        fields[place] = checked_value(
            c, value, variant.fields[place].type, scope, what, "would be", replacement.span
        )
    return make_variant(c, union, number, fields)
