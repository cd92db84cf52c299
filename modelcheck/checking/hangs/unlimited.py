"""Builds the design without limits: no `limit` guards, and no bounds on what a place can hold.

A bound on a type never changes what a step does; it only turns the step into a runtime error. So a
run of the widened model is a run of the design, or the design has a runtime error on the way.

A type that lists *values* is another matter, and stays as it is here: the keys of a map, the
members of a group, and the domain in `t in Term`. See `checking/hangs/loops/bounds.py`.
"""

from __future__ import annotations

from typing import Any, TypeAlias, assert_never

from attrs import evolve

from modelcheck.core.analysis import limits
from modelcheck.core.analysis.dependencies import positions_read
from modelcheck.core.analysis.goals import liveness_of
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.statements import Assign, Change, Choice, Effect, Invoke, Repeat
from modelcheck.core.model.terms import (
    Absent,
    And,
    Compare,
    Fold,
    If,
    Interval,
    Item,
    Majority,
    Number,
    SeqOf,
    Term,
    Universe,
    literal,
)
from modelcheck.core.model.types import INT, Bag, Int, Map, Range, Seq, Set, Type
from modelcheck.core.model.variables import Owner
from modelcheck.core.model.visit import rebuilt
from modelcheck.support.source import Span

_Widened: TypeAlias = (
    core.Operator | core.ShortCircuit | core.Comprehension | core.The | core.Let | core.MapOf
    | core.Name | core.Parameter | core.Read | core.Next | core.OperationResult | core.Call
    | Universe | Majority | Fold
)  # fmt: skip
"""The expressions whose value survives widening. That of the last three depends on the bounds of a
type, so `Widener` has a case for each. A map keeps the type of its keys."""


def unlimited_design(model: Model, widener: Widener | None = None) -> Model:
    """Return the design without limits. Its states are those of `model`, without the history.

    A ghost that no goal and no limit depends on keeps its initial value.
    """
    widened = widener or Widener()
    ghosts = {variable.position for variable in model.variables if variable.ghost}
    actions, _ = without_idle_updates(model, ghosts)
    actions = limits.without_limits(evolve(model, actions=actions)).actions
    return evolve(
        model,
        owners=widened(model.owners),
        variables=widened(model.variables),
        initial=widened(model.initial),
        actions=widened(actions),
        properties=tuple(widened(p) if liveness_of(p) else p for p in model.properties),
        stops=widened(model.declared_stops),
        declared_stops=widened(model.declared_stops),
        constraint=widened(model.constraint),
        shown=widened(model.shown),
        views=tuple(evolve(view, shown=widened(view.shown)) for view in model.views),
        actions_with_proof_updates=None if model.actions_with_proof_updates is None else (),
        history=None,
        inferred=(),
        probed=(),
        scenarios=(),
    )


class Widener:
    """Copies a part of a model with unbounded types. What is shared stays shared."""

    def __init__(self) -> None:
        self._done: dict[int, tuple[object, Any]] = {}  # the key's object is kept alive

    def __call__(self, part: Any) -> Any:
        """Return the copy of a node, a type or a tuple of them."""
        if part is None or isinstance(part, str | int):
            return part
        if id(part) not in self._done:
            self._done[id(part)] = (part, self._copy(part))
        return self._done[id(part)][1]

    def _copy(self, part: Any) -> Any:
        match part:
            case Owner():
                return part
            case Range() | Int():
                return INT
            case Set() | Bag() | Seq():
                return type(part)(self(part.element))
            case Map(key, value):
                return Map(key, self(value))
            case Universe():
                return evolve(part, type=self(part.type))
            case Majority():
                return evolve(part, members=self(part.members))
            case Effect():
                return evolve(rebuilt(part, self), shown_result=self(part.shown_result))
            case Fold(until_stable=True):  # `reach` takes as many rounds as its type has values
                rounds = evolve(part.binder, domain=Interval(literal(1), literal(1 << 62)))
                return rebuilt(evolve(part, binder=rounds), self)
            case If(
                And((Compare("<=", (low,), (Number() as at,)), Compare("<=", (same,), (high,))))
            ):
                if at is same and at.span is None:
                    return self._position(part, at.value, low, high)
            case SeqOf((), type=Seq(bound=1)) if part.span and "|" in part.span.text:
                # An unrolled comprehension for which the old types allow no position at all.
                return self._undefined(self(part.type), part.span)
        if isinstance(part, Term) and not isinstance(part, _Widened):
            assert_never(part)
        return rebuilt(part, self)

    def _undefined(self, type_: Type, span: Span | None) -> Term:
        return Item(Absent(), type=type_, span=span)

    def _position(self, piece: If, position: int, low: Term, high: Term) -> Term:
        """Copy one position of a sequence comprehension that the resolver has unrolled.

        There are only the positions that the old types allow. Rather than lose further elements,
        the first and the last position become undefined if there are any.
        """
        assert isinstance(low.type, Range) and isinstance(high.type, Range)
        is_complete = []
        if position == low.type.low:
            is_complete.append(Compare(">=", (self(low),), (literal(position),)))
        if position == high.type.high:
            is_complete.append(Compare("<=", (self(high),), (literal(position),)))
        copy: If = rebuilt(piece, self)
        undefined = self._undefined(copy.type, high.span)
        return If(And(tuple(is_complete)), copy, undefined, type=copy.type) if is_complete else copy


def without_idle_updates(model: Model, among: set[int]) -> tuple[tuple[Action, ...], set[int]]:
    """Return the actions without the updates of the idle variables, and the positions of those.

    A variable is *idle* if neither a goal nor the rest of the actions reads it.

    among  the positions of the variables that may be left out
    """
    idle = among - positions_read(tuple(filter(None, map(liveness_of, model.properties))))
    while idle:
        actions: tuple[Action, ...] = _without_updates(model.actions, idle, {})
        if not (needed := positions_read(actions) & idle):
            return actions, idle
        idle -= needed
    return model.actions, idle


def _without_updates(part: Any, positions: set[int], done: dict[int, Any]) -> Any:
    def is_idle(line: object) -> bool:
        match line:
            case Assign(place) | Change(place):
                return place.variable.position in positions
            case Choice(_, then, otherwise):
                return all(map(is_idle, then + otherwise))
            case Repeat(_, body):
                return all(map(is_idle, body))
        return False

    if isinstance(part, tuple):
        return tuple(_without_updates(line, positions, done) for line in part if not is_idle(line))
    if not isinstance(part, Action | Choice | Repeat | Invoke | Effect):
        return part
    if id(part) not in done:
        done[id(part)] = rebuilt(part, lambda child: _without_updates(child, positions, done))
    return done[id(part)]
