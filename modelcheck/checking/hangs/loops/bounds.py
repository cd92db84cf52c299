"""Finds where the bound of a limit reaches the design, outside of the `limit` lines.

With `limit sent < MAX`, the goal `received == MAX` is missed by a source that goes on, and
`forall k in 1..MAX` says nothing about later values. So each such place is one of two kinds:

- The design without limits *opens* it: `t in Term` then ranges over all terms, and a map from terms
  has a key for each. That also enables further fair steps, so it is done only where the
  domain surely grows with the bound.
- Or it is a *mention*. A proof that evaluates one is given up, and a loop must be the same for
  every higher value of it (`open_bounds.py`).
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import NamedTuple, TypeGuard

from modelcheck.checking.hangs.loops.flow import Flow, Slot
from modelcheck.checking.hangs.loops.raised import raised
from modelcheck.checking.hangs.unlimited import without_idle_updates
from modelcheck.core.analysis import limits
from modelcheck.core.analysis.dependencies import positions_read, variables_read
from modelcheck.core.model import terms as t
from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.open_model import limits_of
from modelcheck.core.model.statements import Assign, Change
from modelcheck.core.model.types import Map, Range, Type, identity
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import children, dependence, names_read, walk
from modelcheck.support.source import Span

NAMES_THE_BOUND = "the design may depend on the bound of a limit"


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


_Constant = t.Number | t.Truth | t.Universe | t.Majority | t.Size


def bounds_of(check: Check, model: Model, flow: Flow) -> Bounds:
    """Find the bounds of a check's model, of which `model` has only one liveness property."""
    changed, rising, has_literal_limit = raised(check)
    guards = [guard for action in model.actions for guard in limits_of(action)]
    exceeded = {*_exceeded_types(model), *map(identity, flow.outgrown)}

    def is_open(upper: t.Term) -> bool:
        """Return true if a domain grows with the bound. `upper` is its type or its upper end."""
        match upper:
            case t.Universe(Range() as whole) if upper.span not in changed:
                return identity(whole) in exceeded
            case t.Arithmetic("+" | "-", left, t.Number() as offset) if offset.span not in changed:
                return is_open(left)
        return isinstance(upper, t.Number | t.Universe) and upper.span in rising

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
        if term.span and flow.find(slot) not in closed and is_open(term)
    }
    literals = {term.span for term, _ in limited if term.span and term.span not in domains}
    sized = {_counted(node) for node in walk(tuple(guards))}
    sizes = (size for size, slot in flow.sizes if _counted(size) in sized and flow.is_limited(slot))
    # The design without limits may exceed the type of a variable that a limit reads.
    types = {identity(variable.type) for variable in variables_read(tuple(guards))}
    named = (term.span for term, _ in flow.domains if _named_range(term) in types)
    mentions = {*changed, *filter(None, [*domains, *named, *(size.span for size in sizes)])}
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


def _named_range(term: t.Term) -> object:
    is_named = isinstance(term, t.Universe) and isinstance(term.of, Range) and term.of.declared
    return identity(term.of) if is_named else None  # type: ignore[union-attr]


def _exceeded_types(model: Model) -> Iterator[object]:
    """Yield the named types of the counters that only a limit such as `x < 3` keeps within them."""
    for action in model.actions:
        increased = {line.place.variable for line in walk(action) if _increases(line)}
        for node in walk(tuple(limits_of(action))):
            match node:
                case t.Compare("<" | "<=", (left,), (t.Number(bound),)):
                    read = set(variables_read(left))
                    type_ = read.pop().type if len(read) == 1 and read <= increased else None
                    if isinstance(type_, Range) and type_.declared and bound <= type_.high:
                        yield identity(type_)


def _increases(line: object) -> TypeGuard[Assign | Change]:
    match line:
        case Change(_, "+=") | Assign(_, t.Arithmetic("+") | t.Name()):
            return True
    return False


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
