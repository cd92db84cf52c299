"""Expressions that bind a name to a value: a local `let`, `fold` and `reach`."""

from __future__ import annotations

from typing import TYPE_CHECKING

from .chance import Stuck
from .expressions import Expr, Level, compare
from .kinds import (
    BOOL,
    Data,
    Kind,
    Num,
    SeqOf,
    SetOf,
    is_loose,
    is_ordered,
    is_plain,
    number,
    set_of,
    size,
)
from .world import Scope

if TYPE_CHECKING:
    from .terms import Terms


def local_let(t: Terms, kind: Kind, scope: Scope, depth: int) -> Expr:
    """`let x = value: body`"""
    line, inner = let_line(t, scope, depth - 1)
    body = t.value(kind, inner, depth - 1)
    return Expr(f"{line}: {body.text}", Level.OPEN, body.low, body.high)


def let_line(t: Terms, scope: Scope, depth: int) -> tuple[str, Scope]:
    """`let x = value`, and the scope below it."""
    # The type of a local name is inferred, so its value must not depend on an expected type.
    kinds = [k for k in (BOOL, *t.world.domains()) if is_plain(k) and not is_loose(k)]
    kind = t.chance.pick([k for k in kinds if not isinstance(k, Data) or not t.world.shared])
    value = t.value(kind, scope, depth)
    if isinstance(kind, Num):
        kind = number(value.low, value.high)
    name = t.world.local(kind, scope)
    return f"let {name} = {value.text}", scope.bind(name, kind)


def ordered_domain(t: Terms, scope: Scope) -> tuple[str, Kind, int]:
    """A domain that has an order, with the type of its values and about how many there are."""
    domains: list[tuple[str, Kind, int]] = [("1..2", number(1, 2), 2)]
    for each in t.world.reads(scope):
        if isinstance(each.kind, SeqOf):
            domains += [(t.as_term(each, scope).text, each.kind.element, each.kind.bound.most)] * 2
        elif isinstance(each.kind, SetOf) and is_ordered(each.kind.element):
            times = size(each.kind.element)
            domains += [(t.as_term(each, scope).text, each.kind.element, times)] * 2
    return t.chance.pick(domains)


def fold(t: Terms, kind: Kind, scope: Scope, depth: int) -> Expr:
    """`fold total: T = initial for x in D where P: body`"""
    if not kind.ref or kind.ref == "int":
        raise Stuck
    domain, element, times = ordered_domain(t, scope)
    t.room(scope, times)
    initial = t.value(kind, scope, depth - 1)
    name = t.world.local(element, scope)
    inner, where = scope.bind(name, element).repeated(times), ""
    if t.chance.roll(0.3):
        condition = t.condition(inner, depth - 1)
        inner, where = condition.then, f" where {condition.expr.text}"
    total = t.world.local(kind, inner)
    body = t.value(kind, inner.bind(total, kind), depth - 1)
    is_inferred = not is_loose(kind) and not t.world.shared and t.chance.roll(0.5)
    declared = total if is_inferred else f"{total}: {kind.ref}"
    text = f"fold {declared} = {initial.text} for {name} in {domain}{where}: {body.text}"
    made = Expr(text, Level.OPEN)
    return made.number(kind.low, kind.most) if isinstance(kind, Num) else made


def reach(t: Terms, kind: SetOf, scope: Scope, depth: int) -> Expr:
    """`reach(x in start: successors)`"""
    element = kind.element
    if is_loose(kind) or kind.bound is not None or isinstance(element, Num) or size(element) > 6:
        raise Stuck  # a number may be computed in a type that is wider at each round
    t.room(scope, size(element))
    start = t.read(kind, scope) if t.chance.roll(0.5) else None
    text = start.text if start else f"{{{t.value(element, scope, 0).text}}}"
    name = t.world.local(element, scope)
    inner = scope.bind(name, element).repeated(size(element))
    return Expr(f"reach({name} in {text}: {t.value(set_of(element), inner, depth - 1).text})")


def is_reached(t: Terms, scope: Scope, depth: int) -> Expr:
    """`y in reach(x in start: successors)`"""
    element = t.chance.pick([k for k in t.world.domains() if not isinstance(k, Num)])
    return compare("in", t.value(element, scope, 0), reach(t, set_of(element), scope, depth))
