"""Whether the encoding knows of every way in which a step can fail.

A step with an error is not taken. Where the encoding leaves an error out it allows too many steps,
which does no harm to an induction. But a proof of liveness must not count on such a step.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TypeAlias

from modelcheck.model import statements as stmt
from modelcheck.model.model import Action
from modelcheck.model.subtypes import covers, has_capacity
from modelcheck.model.terms import Binder, Function, Make, Name, Replace
from modelcheck.model.types import INT, Bag, Set, Type
from modelcheck.model.visit import walk
from modelcheck.solver.formulas.system import Transition
from modelcheck.solver.formulas.unknowns import has_unseen_capacity

_Write: TypeAlias = stmt.Assign | stmt.Change
_Around: TypeAlias = tuple[Binder | stmt.Invoke, ...]
"""The loops and calls of effects that a write stands in, outermost first."""


def doubt(action: Action, steps: Sequence[Transition]) -> str | None:
    """What may keep an enabled step from being taken, unseen by the solver; a clause, or None.

    steps  of the action. They say which loops are open: a small type may hold a part of an open set
    """
    markers = stmt.CallOperation | stmt.ReturnOperation | stmt.AbandonOperation
    if any(isinstance(each, markers) for each in walk(action)):
        return "calls and returns are not encoded"
    if any(map(has_unseen_capacity, _filled(action))):
        return "it may exceed an `up to` that the solver does not check"
    writes = list(_writes(action.updates, ()))
    for write, around in writes:
        in_open_loop = any(place is write.place for step in steps for place in step.looped)
        if in_open_loop and not (_fits(write) and _is_alone(write, around, writes)):
            return "an update in its `for` may fail, and the solver does not check that"
    return None


def _filled(action: Action) -> Iterator[Type]:
    """The types that values must fit."""
    for each in walk(action):
        match each:
            case stmt.Assign(place) | stmt.Change(place, "+="):
                yield place.variable.type
            case Make() | Replace():
                yield each.type
            case Function(_, parameters, result):
                yield from (result, *(type_ for _, type_ in parameters))
            case stmt.Effect(_, parameters):
                yield from (type_ for _, type_ in parameters)


def _writes(body: Sequence[stmt.Statement], around: _Around) -> Iterator[tuple[_Write, _Around]]:
    for each in body:
        match each:
            case stmt.Assign() | stmt.Change():
                yield each, around
            case stmt.Choice(_, then, otherwise):
                yield from _writes((*then, *otherwise), around)
            case stmt.Repeat(binders, inner):
                yield from _writes(inner, (*around, *binders))
            case stmt.Invoke(effect):
                yield from _writes(effect.body, (*around, each))


def _fits(write: _Write) -> bool:
    """Whether its place is there, and takes what is written."""
    place, value = write.place.type, write.value.type
    if write.place.path:
        return False
    if isinstance(write, stmt.Assign):
        return covers(place, value)
    if isinstance(place, Set | Bag) and isinstance(value, Set | Bag):
        fits = not has_capacity(place) and covers(place.element, value.element)
        return fits or write.operator == "-="
    return place == INT


def _is_alone(write: _Write, around: _Around, writes: Sequence[tuple[_Write, _Around]]) -> bool:
    """Whether no other write, nor this one for another choice, can clash with it."""
    rivals = [each for each, _ in writes if each.place.variable == write.place.variable]
    if all(isinstance(each, stmt.Change) and not each.place.path for each in rivals):
        return True
    match around:
        case (Binder(name),):
            return len(rivals) == 1 and write.place.index == Name(name)
    return False
