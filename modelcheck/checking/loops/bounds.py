"""Finds where the bound of a limit reaches the design, outside of the `limit` lines.

With `limit sent < MAX`, the goal `received == MAX` is missed by a source that goes on, and
`forall k in 1..MAX` says nothing about later values. So each such place is one of two kinds:

- The design without limits *opens* it: `t in Term` then ranges over all terms, and a map from terms
  has a key for each.
- Or it is a *mention*. A proof that evaluates one is given up, and a loop must be the same for
  every higher value of it (`open_bounds.py`).
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from modelcheck.checking.loops.flow import Flow, Slot
from modelcheck.core.analysis import limits
from modelcheck.core.analysis.dependencies import positions_read, variables_read
from modelcheck.core.analysis.unlimited import without_idle_updates
from modelcheck.core.model import terms as t
from modelcheck.core.model.model import Check, Liveness, Model
from modelcheck.core.model.open_model import limits_of
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.statements import Guard
from modelcheck.core.model.types import Map, Range, Type, identity
from modelcheck.core.model.values import cardinality
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import children, dependence, names_read, walk
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Span

NAMES_THE_BOUND = "the design uses the bound of a limit outside a `limit` line"


class Bounds(NamedTuple):
    """The places of a model, with one liveness property, that depend on the bound of a limit.

    mentions   the constants, types and sizes that do
    doubtful   the literal domains of limited counters. Only a loop must not depend on them
    variables  those that the design reads, and whose initial values depend on a bound
    domains    the open domains, by the place of their upper ends, with the slots of their numbers
    keys       the ranges of keys whose maps are open
    groups     the names of the `each` groups that are open
    """

    mentions: frozenset[Span]
    doubtful: frozenset[Span]
    variables: tuple[Variable, ...]
    domains: Mapping[Span | None, Slot]
    keys: frozenset[Range]
    groups: frozenset[str]

    def open_domain(self, domain: t.Domain) -> tuple[t.Term, Slot] | None:
        """Return the lower end and the slot of an open domain; None for any other."""
        match domain:
            case t.Values(t.Universe(Range(low)) as universe) if universe.span in self.domains:
                return t.literal(low), self.domains[universe.span]
            case t.Interval(low, high) if high.span in self.domains:
                return low, self.domains[high.span]
        return None

    def is_mention(self, node: object) -> bool:
        """Return true for a node of the model that is one of the `mentions`."""
        return isinstance(node, _Constant) and node.span in self.mentions


_Constant = t.Number | t.Universe | t.Majority | t.Size


def bounds_of(check: Check, model: Model, flow: Flow) -> Bounds:
    """Find the bounds of a check's model, of which `model` has only one liveness property."""
    changed, rising, has_literal_limit = _raised(check)
    guards = [guard for action in model.actions for guard in limits_of(action)]
    # The design without limits exceeds the type of a variable that a limit keeps within it.
    types = {identity(variable.type) for variable in variables_read(tuple(guards))}
    limited = [(term, slot) for term, slot in flow.domains if term.span and flow.is_limited(slot)]
    keys = {keys for slot, keys in flow.keys.items() if flow.is_limited(slot)}
    irregular = set(_irregular_keys(model))
    groups = _regular_groups(model, keys)
    # A domain stays closed if its higher numbers would be missing from a map or a group.
    lacking = irregular | {owner.key for owner in model.owners if owner.name not in groups}
    closed = {flow.find(slot) for slot, own in flow.keys.items() if own in lacking}
    domains: dict[Span | None, Slot] = {
        term.span: slot
        for term, slot in limited
        if term.span and flow.find(slot) not in closed and _is_open(term, rising, types)
    }
    literals = {term.span for term, _ in limited if term.span and term.span not in domains}
    sized = {_counted(node) for node in walk(tuple(guards))}
    sizes = (size for size, slot in flow.sizes if _counted(size) in sized and flow.is_limited(slot))
    mentions = changed | set(filter(None, [*domains, *(size.span for size in sizes)]))
    mentions |= literals if has_literal_limit else set()
    return Bounds(
        frozenset(mentions),
        frozenset(literals),
        _initialised_with(mentions, model),
        domains,
        frozenset(keys - irregular),
        frozenset(groups),
    )


def _counted(node: object) -> Type | None:
    is_size = isinstance(node, t.Size) and isinstance(node.collection, t.Universe)
    return node.collection.of if is_size else None  # type: ignore[attr-defined]


def _is_open(upper: t.Term, rising: set[Span], types: set[object]) -> bool:
    """Return true if a domain grows with the bound. `upper` is its type or its upper end."""
    match upper:
        case t.Universe(Range() as whole):
            return upper.span in rising or (whole.declared is not None and identity(whole) in types)
        case t.Arithmetic("+" | "-", left, t.Number()):
            return _is_open(left, rising, types)
    return isinstance(upper, t.Number) and upper.span in rising


# --- the parameters of limits ------------------------------------------------------


def _raised(check: Check) -> tuple[set[Span], set[Span], bool]:
    """Raise each parameter that is a bound, and compare the constants.

    Return the places that change, those that only rise, and whether some limit stays the same.
    """
    if not isinstance(check, LoadedCheck):
        return set(), set(), True
    if not (parameters := check.limit_parameters(check.model.limits)):
        return set(), set(), True
    # The check may be a mutant, so it is not compared with an instance of its file.
    settings = check.settings or Settings()
    try:
        given = check.file.instance(check.name, settings).model
        higher = [
            check.file.instance(check.name, settings | Settings({name: value + 1})).model
            for name, value in parameters.items()
        ]
    except SpecError:  # an axiom may forbid the higher value
        return {span for span, _ in _constants(check.model) if not span.text.isdigit()}, set(), True
    changed, not_rising, relaxed = set[Span](), set[Span](), set[str]()
    constants, room = _constants(given), _room(given)
    for model in higher:
        gained = {text: n - room.get(text, n) for text, n in _room(model).items()}
        # In `limit now + TTL <= MAX`, the design's own TTL is no bound.
        if min(gained.values(), default=0) < 0 >= max(gained.values()):
            continue
        relaxed |= {text for text, n in gained.items() if n > 0}
        others = _constants(model)
        new = dict(others - constants)
        for span, value in constants - others:
            changed.add(span)
            if not _rises(value, new.get(span)):
                not_rising.add(span)
    return changed, changed - not_rising, not relaxed.issuperset(check.model.limits)


def _constants(model: Model) -> set[tuple[Span, object]]:
    goals = tuple(prop for prop in model.properties if isinstance(prop, Liveness))
    parts = (limits.without_limits(model).actions, goals, model.initial, model.init)
    return {
        (node.span, node.value if isinstance(node, t.Number) else node.of)
        for node in walk(parts)
        if isinstance(node, t.Number | t.Universe | t.Majority) and node.span is not None
    }


def _rises(given: object, higher: object) -> bool:
    if isinstance(given, Range) and isinstance(higher, Range):
        return given.low == higher.low and given.high < higher.high
    return isinstance(given, int) and isinstance(higher, int) and given < higher


def _room(model: Model) -> dict[str, int]:
    """Return for each limit a number that rises if the limit is relaxed."""

    def value(term: t.Term) -> int:
        match term:
            case t.Number(number):
                return number
            case t.Size(t.Universe(whole)):
                return cardinality(whole)
            case t.Arithmetic("+" | "-" as operator, left, right):
                return value(left) + (value(right) if operator == "+" else -value(right))
        return 0

    def room(condition: t.Term) -> int:
        match condition:
            case t.Compare(operator, (left,), (right,)):
                return (value(right) - value(left)) * (1 if "<" in operator else -1)
            case t.And(operands) | t.Or(operands):
                return sum(map(room, operands))
            case t.Call(function):
                return room(function.body)
        return 0

    guards = (line for action in model.actions for line in action.body if isinstance(line, Guard))
    return {guard.limit: room(guard.condition) for guard in guards if guard.limit}


def _initialised_with(mentions: set[Span], model: Model) -> tuple[Variable, ...]:
    def has_mention(part: object) -> bool:
        return any(isinstance(node, _Constant) and node.span in mentions for node in walk(part))

    pairs = zip(model.variables, model.initial, strict=True)
    found = {variable.position for variable, first in pairs if has_mention(first)}
    for _ in model.init:  # one line of `init` may pass the bound on to the variables of another
        for line in model.init:
            if has_mention(line) or found & positions_read(line):
                found |= positions_read(line)
    _, idle = without_idle_updates(limits.without_limits(model), found)
    return tuple(variable for variable in model.variables if variable.position in found - idle)


# --- maps and groups ---------------------------------------------------------------


def _irregular_keys(model: Model) -> Iterator[Type]:
    """Yield the keys of the maps that do not all start from one value at every key.

    The other maps can be stored as that value and the entries that differ from it.
    """
    defaults: dict[object, t.Term] = {}
    for node in walk((model.initial, model.init, model.actions, model.properties)):
        if isinstance(node, t.MapOf):
            assert isinstance(node.type, Map)
            kind = node.type.key, type(node.type.value)
            is_constant = dependence(node.body) is None and not names_read(node.body)
            if not is_constant or defaults.setdefault(kind, node.body) != node.body:
                yield node.type.key
        elif isinstance(node, t.Universe):
            yield from _keys_in(node.of)
        elif isinstance(node, t.Fold) and not node.copies_in_order:  # tables have another order
            yield from _keys_in(node.binder.type)


def _keys_in(part: object) -> Iterator[Type]:
    if isinstance(part, Map):
        yield part.key
    for child in (*children(part), *([part.type] if hasattr(part, "type") else [])):
        yield from _keys_in(child)


def _regular_groups(model: Model, keys: set[Range]) -> set[str]:
    """Name the groups with one of these keys that behave like maps from them."""
    names = {owner.name for owner in model.owners if owner.key in keys}
    chosen = positions_read(model.init)
    for variable, first in zip(model.variables, model.initial, strict=True):
        if first.value is None or variable.position in chosen or variable.ghost_locals:
            names.discard(variable.owner.name)
    return names
