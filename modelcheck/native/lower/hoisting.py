"""Hoists guards out of the loops over arguments that they do not depend on.

A guard is asked as soon as the names in it are bound. It must not overtake what may
end without a value: then a failure that the meaning reports would go unseen. So it
stays behind guards, domains and `where`s that may fail, and stays where it is if it
may fail itself.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from attrs import frozen

from modelcheck.model.model import Action
from modelcheck.model.statements import Guard, Statement
from modelcheck.model.subtypes import covers
from modelcheck.model.terms import (
    And,
    Arithmetic,
    At,
    Call,
    End,
    Extreme,
    Get,
    Item,
    Lookup,
    Make,
    Name,
    Read,
    Replace,
    Rest,
    Result,
    Term,
    The,
)
from modelcheck.model.types import Map, Range, Type, Union
from modelcheck.model.visit import children, walk


@frozen(eq=False)
class Hoisted:
    """
    before  for each binder, the conditions to be asked before its values are gone through
    rest    the statements that stay
    """

    before: tuple[tuple[Term, ...], ...]
    rest: tuple[Statement, ...]


def hoist_guards(action: Action, guards: Sequence[Statement]) -> Hoisted:
    """Which conditions of the guards go where; guards after a `let` stay."""
    binders = action.binders
    before: list[list[Term]] = [[] for _ in binders]
    rest: list[Statement] = []
    steady = [not may_fail(binder) for binder in binders]
    bound = [{binder.name, *(name for name, _ in binder.lets)} for binder in binders]
    passable = True  # nothing that stays behind may fail, and no name has been bound
    for statement in guards:
        if not isinstance(statement, Guard):
            passable = False
            rest.append(statement)
            continue
        for condition in _conjuncts(statement.condition):
            place = _place(condition, bound, steady) if passable else None
            if place is None or may_fail(condition):
                rest.append(Guard(condition, span=statement.span))
                passable = passable and not may_fail(condition)
            else:
                before[place].append(condition)
    return Hoisted(tuple(map(tuple, before)), tuple(rest))


def _place(condition: Term, bound: Sequence[set[str]], steady: Sequence[bool]) -> int | None:
    """The first binder that the condition may precede; None if there is none."""
    names = {each.name for each in walk(condition, called=False) if isinstance(each, Name)}
    place: int | None = None
    for number in range(len(bound) - 1, -1, -1):
        if not steady[number] or names & bound[number]:
            break
        place = number
    return place


def _conjuncts(term: Term) -> Iterator[Term]:
    if isinstance(term, And):
        for operand in term.operands:
            yield from _conjuncts(operand)
    else:
        yield term


def may_fail(node: Any) -> bool:
    """Whether an evaluation of the term, or domain, may end without a value; yes if in doubt."""
    match node:
        case Item() | Replace() | At() | End() | Rest() | Extreme() | The() | Result():
            return True
        case Get():
            if None in node.places:
                return True
        case Make(form, arguments):
            assert isinstance(node.type, Union)
            wanted = [each.type for each in node.type.forms[form].fields]
            if not _all_fit(arguments, wanted):
                return True
        case Read(variable, index) if index is not None:
            if index.type != variable.owner.key:
                return True
        case Lookup(map_, key):
            if not isinstance(map_.type, Map) or key.type != map_.type.key:
                return True
        case Arithmetic(operator, _, right) if operator in ("div", "mod"):
            if not (isinstance(right.type, Range) and right.type.low > 0):
                return True
        case Call(function, arguments):
            if not _all_fit(arguments, [type_ for _, type_ in function.parameters]):
                return True
            if not covers(function.result, function.body.type) or may_fail(function.body):
                return True
        case _:
            pass
    return any(may_fail(part) for part in children(node, called=False))


def _all_fit(arguments: Sequence[Term], types: Sequence[Type]) -> bool:
    return all(covers(type_, a.type) for a, type_ in zip(arguments, types, strict=True))
