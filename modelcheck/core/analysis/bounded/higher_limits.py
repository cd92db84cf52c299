"""Builds the model whose limits stop only the finite faults: conditions 1 and 2 of this package."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from attrs import evolve, has

from modelcheck.core.analysis.limits import without_limits
from modelcheck.core.analysis.members import types_in
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Action, Initial, Liveness, Model, Obligation
from modelcheck.core.model.statements import Assign, Change, Choice, Guard, Place, Statement
from modelcheck.core.model.types import BOOL, Map, Range, Type
from modelcheck.core.model.variables import Owner, Variable
from modelcheck.core.model.visit import children, field_names, names_read, walk

_Comparing = core.Equal | core.In | core.Subset | core.Size | core.Combine | Change


class NotApplicable(Exception):
    """Raised with a clause that says why a model does not meet the conditions."""


def with_original_goals(high: Model, low: Model, names: Iterable[str]) -> Model:
    """Return the instance with raised parameters, with these goals as the original has them.

    Raises NotApplicable.
    """
    if [v.owner for v in low.variables] != [v.owner for v in high.variables]:
        raise NotApplicable("a parameter of a limit also counts members")
    own, other = (without_limits(model) for model in (high, low))
    if len(own.actions) != len(other.actions):
        raise _depends("the list of actions")
    for action, original in zip(own.actions, other.actions, strict=True):
        _with_constants_of(action, original, f"`{action.name}`", may_differ=False)
    starts = ((model.initial, model.init) for model in (own, other))
    _with_constants_of(next(starts), next(starts), "an initial value", may_differ=False)
    goals = []
    for name in names:
        raised, given = high.property(name), low.property(name)
        assert isinstance(raised, Liveness) and isinstance(given, Liveness)
        if [*map(_inner_domains, raised.obligations)] != [*map(_inner_domains, given.obligations)]:
            raise _depends(f"a range in `{name}`")
        goals.append(_with_constants_of(raised, given, f"`{name}`"))
        # A name may pass a constant on to the end of a range.
        inner = walk(tuple(map(_inner_parts, raised.obligations)))
        if any(isinstance(node, core.Interval) and names_read(node) for node in inner):
            parts = (tuple(map(_inner_parts, own.obligations)) for own in (raised, given))
            _with_constants_of(next(parts), next(parts), f"`{name}`", may_differ=False)
    return evolve(high, properties=tuple(goals), stops=core.Truth(True), scenarios=())


def with_limits_as_guards(model: Model) -> Model:
    """Turn each `limit` into a `when`. No run of the result is beyond a limit, or cut by one."""

    def plain(line: Statement) -> Statement:
        return evolve(line, limit=None) if isinstance(line, Guard) else line

    actions = (evolve(action, body=tuple(map(plain, action.body))) for action in model.actions)
    return evolve(model, actions=tuple(actions))


def with_beyond(high: Model, low: Model) -> Model:
    """Add the ghost `beyond` as the last variable, and let it end the finite faults."""
    beyond = Variable("beyond", Owner(".limits", "single"), BOOL, len(high.variables), ghost=True)
    model = high.with_variables({beyond: Initial(core.Truth(False))})
    pairs = zip(model.actions, low.actions, strict=True)
    return evolve(model, actions=tuple(_marking(action, old, beyond) for action, old in pairs))


def _marking(action: Action, original: Action, beyond: Variable) -> Action:
    """A finite fault keeps its original limits. Any other step that passes one sets `beyond`."""
    guards: list[Statement] = []
    marks: list[Statement] = []
    for line, old in zip(action.guards, original.guards, strict=True):
        if isinstance(line, Guard) and line.limit:
            assert isinstance(old, Guard)
            within = _with_constants_of(line.condition, old.condition, f"`limit {line.limit}`")
            if action.is_finite:
                line = Guard(within)
            else:
                mark = Assign(Place(beyond, type=BOOL), core.Truth(True))
                marks.append(Choice(within, (), (mark,)))
        guards.append(line)
    if action.is_finite:
        guards.insert(bool(action.control_guard), Guard(core.Not(core.Read(beyond, type=BOOL))))
    return evolve(action, body=(*guards, *marks, *action.updates))


def _inner_parts(line: Obligation) -> tuple[object, ...]:
    return line.premise, line.goal, line.on_loop


def _compared_keys(node: object) -> list[Type]:
    """Return the keys of the maps of which a node may compare all entries."""
    if not isinstance(node, _Comparing):
        return []
    operands = (child for child in children(node) if isinstance(child, core.Typed))
    return [t.key for operand in operands for t in types_in(operand.type) if isinstance(t, Map)]


def _inner_domains(line: Obligation) -> list[object]:
    domains: list[object] = []
    for node in walk(_inner_parts(line)):
        match node:
            case core.Universe(of=whole) | core.Majority(of=whole) | core.MapOf(type=Map(whole)):
                domains.append(whole)
            case core.Interval():
                domains += (part.value for part in walk(node) if isinstance(part, core.Number))
    return domains


def _depends(subject: str) -> NotApplicable:
    return NotApplicable(f"{subject} depends on the parameter of a limit")


def _with_constants_of[T](raised: T, original: T, subject: str, *, may_differ: bool = True) -> T:
    """Return a part of the raised instance, with the constants that it has in the original.

    Raises NotApplicable if they differ in anything else than these and the bounds of types.
    """
    done: dict[tuple[int, int], Any] = {}  # what is shared stays shared

    def of(high: Any, low: Any) -> Any:
        if type(high) is not type(low) or (isinstance(high, tuple) and len(high) != len(low)):
            raise _depends(subject)
        if _compared_keys(high) != _compared_keys(low):
            raise _depends(subject)
        match high:
            case tuple():
                return tuple(map(of, high, low, strict=True))
            case core.Number() | core.Truth() if may_differ:
                return low
            case core.Universe() | core.Majority() if high.of != low.of:
                if not may_differ:
                    raise _depends(subject)
                return evolve(of_parts(high, low), of=low.of)
            case Range():  # the type of an expression must allow both values
                return evolve(high, low=min(high.low, low.low), high=max(high.high, low.high))
        if isinstance(high, Type | Variable):
            return high
        if has(type(high)):
            return of_parts(high, low)
        if high != low:
            raise _depends(subject)
        return high

    def of_parts(high: Any, low: Any) -> Any:
        key = id(high), id(low)
        if key not in done:
            names = field_names(high.__class__)
            done[key] = evolve(high, **{n: of(getattr(high, n), getattr(low, n)) for n in names})
        return done[key]

    result: T = of(raised, original)
    return result
