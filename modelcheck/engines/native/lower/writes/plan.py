"""A static analysis that finds the updates of an action that may write overlapping places.

An update that overlaps no other, not even itself in another iteration of a loop, can be applied at
once. The others are deferred to the end of the step, when their targets are known.

The analysis is conservative: it may report an overlap that cannot occur, but misses none.

For example, `m[1]` and `m[2]` never overlap, but `m[i]` and `m[j]` may. In a loop over `n`, the
target `m[n]` differs in each iteration, whereas `m[i]` overlaps itself.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TypeAlias, assert_never

from modelcheck.core.model.statements import (
    AbandonOperation,
    Assign,
    AtField,
    Bind,
    CallOperation,
    Change,
    Choice,
    Guard,
    Invoke,
    Lose,
    Repeat,
    ReturnOperation,
    Statement,
)
from modelcheck.core.model.terms import Make, Name, Number, Term, Truth
from modelcheck.support.lazy_attrs import frozen

Chain: TypeAlias = tuple[int, ...]
"""The identity of a statement: its index in each enclosing block, from the outermost inwards."""


@frozen(eq=False)
class _Frame:
    """One invocation of an effect: the argument expression for each of its parameters."""

    arguments: Mapping[str, Term]
    outer: _Frame | None


@frozen(eq=False)
class _Key:
    """A member, key or index in an update's target: an expression, with the frame of its names."""

    term: Term
    frame: _Frame

    def names(self, binder: str, frame: _Frame) -> bool:
        """Return true if the key is exactly the variable `binder` of a loop in `frame`."""
        return isinstance(self.term, Name) and self.term.name == binder and self.frame is frame


@frozen(eq=False)
class _Enclosing:
    """A statement that encloses an update: a loop, or a conditional and one of its branches."""

    chain: Chain
    statement: Choice | Repeat
    frame: _Frame
    arm: bool = True


@frozen(eq=False)
class _Site:
    """An update statement, with its position in the action and its target.

    keys  the member (None if there is none), then each key or field name of the path
    """

    chain: Chain
    statement: Assign | Change
    keys: tuple[_Key | str | None, ...]
    around: tuple[_Enclosing, ...]


@frozen(eq=False)
class Plan:
    """The result of the conflict analysis of an action: which of its updates must be deferred.

    together     the chains of the updates that are deferred to the end of the step
    repeated     the positions of the variables that have a deferred update inside a loop
    loses_first  true if every `lose` precedes every update, and shares no statement with one
    """

    together: frozenset[Chain]
    repeated: frozenset[int]
    loses_first: bool


def plan_of(body: Sequence[Statement]) -> Plan:
    """Analyse an action's body to find the updates that may conflict."""
    sites = list(_sites(body, (), _Frame({}, None), ()))
    together = set[Chain]()
    for i, site in enumerate(sites):
        for other in sites[: i + 1]:
            if _meets_itself(site) if other is site else _may_meet(site, other):
                together |= {site.chain, other.chain}
    repeated = {
        site.statement.place.variable.position
        for site in sites
        if site.chain in together and any(isinstance(a.statement, Repeat) for a in site.around)
    }
    return Plan(frozenset(together), frozenset(repeated), _loses_first(body))


def _sites(
    body: Sequence[Statement], chain: Chain, frame: _Frame, around: tuple[_Enclosing, ...]
) -> Iterator[_Site]:
    """Yield the updates of a block, also those in conditionals, loops and invoked effects.

    A conditional (`Choice`) adds 1 to the chain for `then` and 0 for `else`. So (2, 1, 0) is the
    first statement in the `then` of statement 2.
    """
    for index, statement in enumerate(body):
        here = (*chain, index)
        match statement:
            case Assign(place) | Change(place):
                keys: list[_Key | str | None] = [
                    None if place.index is None else _resolved_key(place.index, frame)
                ]
                for step in place.path:
                    keys.append(
                        step.name if isinstance(step, AtField) else _resolved_key(step.key, frame)
                    )
                yield _Site(here, statement, tuple(keys), around)
            case Choice(_, then, otherwise):
                for arm, block in ((True, then), (False, otherwise)):
                    inside = _Enclosing(here, statement, frame, arm)
                    yield from _sites(block, (*here, int(arm)), frame, (*around, inside))
            case Repeat(_, inner):
                yield from _sites(inner, here, frame, (*around, _Enclosing(here, statement, frame)))
            case Invoke(effect, arguments):
                names = [name for name, _ in effect.parameters]
                inner_frame = _Frame(dict(zip(names, arguments, strict=True)), frame)
                yield from _sites(effect.body, here, inner_frame, around)
            case (
                Guard() | Bind() | Lose() | CallOperation() | ReturnOperation() | AbandonOperation()
            ):
                pass
            case _:
                assert_never(statement)


def _resolved_key(term: Term, frame: _Frame) -> _Key:
    """Resolve an expression that is an effect's parameter to the argument passed for it."""
    while isinstance(term, Name) and term.name in frame.arguments and frame.outer is not None:
        term = frame.arguments[term.name]
        frame = frame.outer
    return _Key(term, frame)


def _meets_itself(site: _Site) -> bool:
    """Return true if two iterations of the loops around an update may write the same place."""
    return not all(_separates_iterations(site, enclosing) for enclosing in site.around)


def _separates_iterations(site: _Site, around: _Enclosing) -> bool:
    """Return true if each iteration writes its own place, because every loop variable is a key."""
    if not isinstance(around.statement, Repeat):
        return True
    keys = [key for key in site.keys if isinstance(key, _Key)]
    binders = around.statement.binders
    return all(any(key.names(b.name, around.frame) for key in keys) for b in binders)


def _may_meet(a: _Site, b: _Site) -> bool:
    if a.statement.place.variable.position != b.statement.place.variable.position:
        return False
    if any(_differ(x, y) for x, y in zip(a.keys, b.keys, strict=False)):
        return False
    return not _exclude_each_other(a, b)


def _differ(x: _Key | str | None, y: _Key | str | None) -> bool:
    """Return true if two keys are certainly different."""
    if not isinstance(x, _Key) or not isinstance(y, _Key):
        return x != y
    constants = (Number, Truth)
    if isinstance(x.term, constants) and isinstance(y.term, constants):
        return x.term != y.term
    if isinstance(x.term, Make) and isinstance(y.term, Make):
        return x.term.variant != y.term.variant
    return False


def _exclude_each_other(a: _Site, b: _Site) -> bool:
    """Return true if two updates are in opposite branches of a conditional, and cannot meet."""
    # Opposite branches exclude each other only within one evaluation of the condition. In a loop,
    # one iteration may take `then` and another `else`. So, from the outside in, each common loop
    # must have all its variables as keys at the same positions of both targets. A loop visits no
    # value twice, so equal targets then imply the same iteration.
    for x, y in zip(a.around, b.around, strict=False):
        if x.chain != y.chain:
            return False
        if isinstance(x.statement, Repeat) and not _same_iteration(a, b, x):
            return False
        if x.arm != y.arm:
            return True
    return False


def _same_iteration(a: _Site, b: _Site, loop: _Enclosing) -> bool:
    """Return true if two updates can only overlap within the same iteration of the loop."""
    assert isinstance(loop.statement, Repeat)
    pairs = [
        (x, y)
        for x, y in zip(a.keys, b.keys, strict=False)
        if isinstance(x, _Key) and isinstance(y, _Key)
    ]
    return all(
        any(x.names(b.name, loop.frame) and y.names(b.name, loop.frame) for x, y in pairs)
        for b in loop.statement.binders
    )


def _loses_first(body: Sequence[Statement]) -> bool:
    kinds = list(_kinds(body))
    loses = [i for i, kind in enumerate(kinds) if kind == "lose"]
    writes = [i for i, kind in enumerate(kinds) if kind == "write"]
    if not loses or not writes:
        return True
    return max(loses) < min(writes) and not any(
        {"lose", "write"} <= set(_kinds([statement]))
        for statement in body
        if not isinstance(statement, Assign)
    )


def contains_lose(statement: Statement) -> bool:
    """Return true if a statement is a `lose`, or has one in a block or an effect."""
    return "lose" in _kinds([statement])


def _kinds(body: Sequence[Statement]) -> Iterator[str]:
    for statement in body:
        match statement:
            case Lose():
                yield "lose"
            case Assign() | Change():
                yield "write"
            case Choice(_, then, otherwise):
                yield from _kinds(then)
                yield from _kinds(otherwise)
            case Repeat(_, inner):
                yield from _kinds(inner)
            case Invoke(effect, _):
                yield from _kinds(effect.body)
            case Guard() | Bind() | CallOperation() | ReturnOperation() | AbandonOperation():
                pass
            case _:
                assert_never(statement)
