"""Builds the design without limits, in which domains and maps of counters have no upper end.

There are two forms. The search and the proofs use the *sparse* one, where a map with open keys is a
table (`tables.py`), an open group has one table for each variable, and an open domain is `Numbers`.
Reports use the *dense* one, an ordinary model in which all of these end at some higher number.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any, Literal, cast

from attrs import evolve, field

from modelcheck.checking.hangs.loops.bounds import Bounds
from modelcheck.checking.hangs.loops.flow import Slot
from modelcheck.checking.hangs.unlimited import Widener, unlimited_design
from modelcheck.core.model import statements as st
from modelcheck.core.model import terms as t
from modelcheck.core.model.model import Initial, Model, Obligation
from modelcheck.core.model.types import INT, Map, Range, Type
from modelcheck.core.model.variables import Owner, Variable
from modelcheck.core.model.visit import rebuilt
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span

RESET: Any = "lose"
"""The operator of an update that takes the place of `lose` for one member of an open group."""

Part = Literal["near", "beyond", "all"]
Selecting = t.Forall | t.Exists | t.Count | t.Sum | t.Collect | t.The | st.Repeat


@frozen
class Numbers(t.Typed):
    """The numbers from `low` upwards, as the domain of a binder.

    part  those "beyond" all that the state holds, the "near" ones that remain, or "all"
    """

    low: t.Term
    part: Part
    slot: Slot = field(eq=False)


@frozen
class OpenKey(t.Typed):
    """A key of a table. It is undefined below `low`, since no higher limit adds such a key."""

    key: t.Term
    low: int


@frozen
class Mention(t.Typed):
    """An expression without a value, in place of one that depends on where a domain ends."""


def sparse(model: Model, bounds: Bounds) -> Model:
    """Return the sparse design. The binders of its goals keep their domains."""
    unshown = evolve(model, shown=(), views=(), declared_stops=None)
    design = unlimited_design(unshown, _Sparse(model, bounds))
    initial = (
        Initial(t.MapOf("<key>", first.value, type=new.type))
        if first.value is not None and old.owner.name in bounds.groups
        else first
        for old, new, first in zip(model.variables, design.variables, design.initial, strict=True)
    )
    return evolve(design, initial=tuple(initial), init=(), equations=())


def dense(model: Model, bounds: Bounds, highest: int) -> Model:
    """Return the dense design, whose open domains and keys go up to `highest`."""
    return unlimited_design(model, _Dense(bounds, highest))


def binders_of(node: Selecting) -> tuple[t.Binder, ...]:
    """Return the binders of a quantifier, a comprehension or a `for`."""
    return (node.binder,) if isinstance(node, t.The) else node.binders


def with_binders(node: Selecting, binders: Sequence[t.Binder]) -> Any:
    """Return such a node with other binders."""
    if isinstance(node, t.The):
        return evolve(node, binder=binders[0])
    return evolve(node, binders=tuple(binders))


def selected(node: Selecting) -> t.Term:
    """Build the condition that a choice of its binders affects the result of such a node."""
    match node:
        case t.Forall():
            return t.Not(node.body)
        case t.Exists() | t.Count() | t.The():
            return node.body
        case t.Sum():
            return t.Not(t.Equal(node.body, t.literal(0)))
    return t.Truth(True)


class _Sparse(Widener):
    def __init__(self, model: Model, bounds: Bounds) -> None:
        super().__init__()
        self._model = model
        self._bounds = bounds

    def _undefined(self, type_: Type, span: Span | None) -> t.Term:
        return cast(t.Term, Mention(type=type_, span=span))

    def _resets(self, lose: st.Lose) -> Iterator[st.Change]:
        for variable, first in zip(self._model.variables, self._model.initial, strict=True):
            if lose.resets(variable):
                place = st.Place(variable, lose.index, type=variable.type, span=lose.span)
                yield st.Change(self(place), RESET, self(first.value), span=lose.span)

    def _is_open(self, owner: Owner) -> bool:
        return owner.name in self._bounds.groups

    def _key(self, keys: Type | None, key: t.Term | None) -> Any:
        assert isinstance(keys, Range) and key is not None
        return OpenKey(self(key), keys.low, type=INT, span=key.span)

    def _path(self, place: st.Place) -> Iterator[st.AtField | st.AtKey]:
        for step, keys in zip(place.path, place.key_types(), strict=True):
            if isinstance(step, st.AtKey) and keys in self._bounds.keys:
                yield evolve(step, key=self._key(keys, step.key))
            else:
                yield self(step)

    def _copy(self, part: Any) -> Any:
        match part:
            case Map(key, value) if key in self._bounds.keys:
                return Map(INT, self(value))
            case t.Lookup(t.Typed(type=Map(keys)), key) if keys in self._bounds.keys:
                return evolve(rebuilt(part, self), key=self._key(keys, key))
            case Owner() if self._is_open(part):
                return evolve(part, kind="single", key=None)
            case Variable(owner=owner) if self._is_open(owner):
                return evolve(part, owner=self(owner), type=Map(INT, self(part.type)))
            case t.Read(variable, index) if self._is_open(variable.owner):
                table = t.Read(self(variable), type=self(variable).type, span=part.span)
                member = self._key(variable.owner.key, index)
                return t.Lookup(table, member, type=self(part.type), span=part.span)
            case st.Place(variable, index) if self._is_open(variable.owner):
                path = (st.AtKey(self._key(variable.owner.key, index)), *self._path(part))
                return st.Place(self(variable), None, path, type=self(part.type), span=part.span)
            case st.Place():
                return evolve(rebuilt(part, self), path=tuple(self._path(part)))
            case st.Lose(owner, index) if index is not None and self._is_open(owner):
                return st.Choice(t.Truth(True), tuple(self._resets(part)), span=part.span)
            case t.Binder() if (found := self._bounds.open_domain(part.domain)) is not None:
                numbers = Numbers(self(found[0]), "all", found[1], span=part.domain.span)
                return evolve(rebuilt(part, self), domain=t.Values(cast(t.Term, numbers)))
            case t.Fold(until_stable=False):
                return evolve(rebuilt(part, self), binder=rebuilt(part.binder, self))
            case Obligation():
                closed = tuple(rebuilt(binder, self) for binder in part.binders)
                return evolve(rebuilt(part, self), binders=closed)
        copy = super()._copy(part)
        return _unless_endless(copy) if isinstance(copy, Selecting) else copy


def _unless_endless(node: Selecting) -> Any:
    """Make a quantifier undefined if the numbers beyond those of the state affect its result.

    In `forall k in Offset: k in delivered`, the author means the offsets up to the bound.
    """
    binders = binders_of(node)
    places = [at for at, binder in enumerate(binders) if numbers_of(binder) is not None]
    if not places:
        return node
    beyond = (
        t.Exists((*binders[:at], _only(binders[at], "beyond"), *binders[at + 1 :]), selected(node))
        for at in places
    )
    is_endless = t.Or(tuple(beyond))
    near = with_binders(node, [_only(binder, "near") for binder in binders])
    mention = cast(t.Term, Mention(span=binders[places[0]].span or node.span))
    if isinstance(node, st.Repeat):
        return st.Choice(is_endless, (st.Bind("<bound>", mention),), (near,), span=node.span)
    return t.If(is_endless, mention, near, type=node.type, span=node.span)


def numbers_of(binder: t.Binder) -> Numbers | None:
    """Return the domain of a binder of the sparse design, if it is open."""
    term: object = binder.domain.term if isinstance(binder.domain, t.Values) else None
    return term if isinstance(term, Numbers) else None


def _only(binder: t.Binder, part: Part) -> t.Binder:
    if (numbers := numbers_of(binder)) is None:
        return binder
    return evolve(binder, domain=t.Values(cast(t.Term, evolve(numbers, part=part))))


class _Dense(Widener):
    def __init__(self, bounds: Bounds, highest: int) -> None:
        super().__init__()
        self._bounds = bounds
        self._highest = highest

    def _raised(self, keys: Range) -> Range:
        return evolve(keys, high=max(keys.high, self._highest))

    def _copy(self, part: Any) -> Any:
        match part:
            case Map(Range() as key, value) if key in self._bounds.keys:
                return Map(self._raised(key), self(value))
            case Owner(name, key=Range() as key) if name in self._bounds.groups:
                return evolve(part, key=self._raised(key))
            case t.Binder() if (found := self._bounds.open_domain(part.domain)) is not None:
                domain = t.Interval(self(found[0]), t.literal(self._highest), span=part.domain.span)
                return evolve(rebuilt(part, self), domain=domain)
        return super()._copy(part)
