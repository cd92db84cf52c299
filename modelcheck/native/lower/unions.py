"""Terms over unions, records and options as code."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import assert_never

from modelcheck.model.error_text import NO_ITEM, no_field_clause
from modelcheck.model.terms import Get, Item, Make, Present, Replace
from modelcheck.model.types import Union
from modelcheck.native.lower.bits import placeholder
from modelcheck.native.lower.context import Context
from modelcheck.native.lower.failures import checked_value, fail_here, undefined_if
from modelcheck.native.lower.parts import (
    field_of,
    is_present,
    item_of,
    make_form,
    make_some,
    tag_of,
)
from modelcheck.native.lower.scope import Scope, Value
from modelcheck.native.lower.values import merge_arms
from modelcheck.source import Span


def union_term(c: Context, term: Make | Present | Item | Get | Replace, scope: Scope) -> Value:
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
            return _get(c, term, scope)
        case Replace():
            return _with(c, term, scope)
        case _:
            assert_never(term)


def _make(c: Context, term: Make, scope: Scope) -> Value:
    union = term.type
    assert isinstance(union, Union)
    form = union.forms[term.form]
    fields = []
    for field, argument in zip(form.fields, term.arguments, strict=True):
        value = c.evaluate(c, argument, scope)
        what = f"`{field.name}` of `{form.name}`"
        fields.append(checked_value(c, value, field.type, scope, what, "would be", argument.span))
    return make_form(c, union, term.form, fields)


def _get(c: Context, term: Get, scope: Scope) -> Value:
    subject = c.evaluate(c, term.subject, scope)
    return field_by_form(
        c,
        subject,
        term.field,
        scope,
        term.span,
        lambda form, i: field_of(c, subject, form, i),
        term.places,
    )


def field_by_form(
    c: Context,
    subject: Value,
    name: str,
    scope: Scope,
    span: Span | None,
    of: Callable[[int, int], Value],
    places: Sequence[int | None] = (),
) -> Value:
    """`of(form, index of the field)` of the subject; undefined where its form has none such.

    places  for each form the index of the field, if not simply where its name is
    """
    f, union = c.f, subject.type
    assert isinstance(union, Union)
    places = places or [form.position(name) for form in union.forms]
    fields = zip(union.forms, places, strict=True)
    none_type = next(form.fields[p].type for form, p in fields if p is not None)
    tag = tag_of(c, subject)
    if len(union.forms) == 1 and places[0] is not None:
        return of(0, places[0])
    arms: list[tuple[Value, str]] = []
    ends: list[str] = []
    labels = [f.label("form") for _ in places]
    end, none = f.label("field"), f.label("none")
    f.switch(tag, list(enumerate(labels)), none)
    f.begin(none)
    f.unreachable()
    for number, (place, label) in enumerate(zip(places, labels, strict=True)):
        f.begin(label)
        if place is None:
            clause = no_field_clause(name, union.forms[number].name)
            fail_here(c, scope, "undefined", lambda _, clause=clause: clause, span)  # type: ignore[misc]
            continue
        value = of(number, place)
        after = f.label("got")
        if f.reachable:
            arms.append((value, after))
        f.jump(after)
        ends.append(after)
    return merge_arms(c, arms, end, none_type)


def _with(c: Context, term: Replace, scope: Scope) -> Value:
    f, old, union = c.f, c.evaluate(c, term.subject, scope), term.type
    assert isinstance(union, Union)
    tag = tag_of(c, old)
    arms: list[tuple[Value, str]] = []
    labels = [f.label("form") for _ in union.forms]
    none = f.label("none")
    f.switch(tag, list(enumerate(labels)), none)
    f.begin(none)
    f.unreachable()
    for number, label in enumerate(labels):
        f.begin(label)
        if f.reachable:
            new = _with_in(c, term, union, number, old, scope)
            after = f.label("got")
            if f.reachable:
                arms.append((new, after))
            f.jump(after)
    return merge_arms(c, arms, f.label("replaced"), union)


def _with_in(
    c: Context, term: Replace, union: Union, number: int, old: Value, scope: Scope
) -> Value:
    form = union.forms[number]
    fields = [field_of(c, old, number, i) for i in range(len(form.fields))]
    for name, replacement in term.fields:
        place = form.position(name)
        if place is None:
            clause = no_field_clause(name, form.name)
            fail_here(c, scope, "undefined", lambda _, clause=clause: clause, term.span)  # type: ignore[misc]
            return placeholder(c, union)
        value = c.evaluate(c, replacement, scope)
        what = f"`{name}` of `{form.name}`"
        fields[place] = checked_value(
            c, value, form.fields[place].type, scope, what, "would be", replacement.span
        )
    return make_form(c, union, number, fields)
