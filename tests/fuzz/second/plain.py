"""The semantics of the language reference in plain Python, sharing no code with the tool.

A printed program is this file and, below it, a protocol (see `protocol.py`): its kinds, `STATE`,
`INITIAL`, `ACTIONS`, `ENOUGH` and `PROPERTIES`. `search` visits what it can reach.

    number, truth     int, bool                member of a sort   0, 1, ...
    option            () or (value,)           form of a type     (its place, field, ...)
    set               frozenset                bag                tuple, sorted, with repeats
    sequence          tuple                    map                dict, in the order of its keys

A kind says which values something may have: ("number", low, high), ("option", kind),
("forms", (kind, ...), ...), ("set" or "bag" or "sequence", kind, most), ("map", keys, kind).
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from functools import cache
from itertools import chain, combinations, product
from math import inf
from typing import Any, TypeAlias

Value: TypeAlias = Any
Kind: TypeAlias = tuple[Any, ...]
State: TypeAlias = dict[str, Value]
Place: TypeAlias = tuple[Any, ...]
"""A variable, and how one goes on from there: ("key", k), ("at", i), ("field", {form: i})."""

TRUTH: Kind = ("number", False, True)


class Wrong(Exception):
    """One of the four errors, by its name."""


# --- values ------------------------------------------------------------------------


@cache
def every(kind: Kind) -> Collection[Value]:
    """All values, in order."""
    if kind[0] == "number":
        return range(kind[1], kind[2] + 1)
    if kind[0] == "option":
        return ((), *((value,) for value in every(kind[1])))
    return tuple(
        (place, *fields)
        for place, form in enumerate(kind[1:])
        for fields in product(*(every(field) for field in form))
    )


def all_maps(keys: Kind, values: Collection[Value]) -> list[Value]:
    """The maps that have any of these values for each key."""
    names = every(keys)
    return [dict(zip(names, each, strict=True)) for each in product(values, repeat=len(names))]


def misfit(kind: Kind, value: Value) -> str | None:
    """The error that a value is of which a place of this kind gets it."""
    what = kind[0]
    if what == "number":
        return None if kind[1] <= value <= kind[2] else "range"
    if what == "option":
        return misfit(kind[1], value[0]) if value else None
    if what == "map":
        return next(filter(None, (misfit(kind[2], each) for each in value.values())), None)
    if what == "forms":
        return next(filter(None, map(misfit, kind[1 + value[0]], value[1:], strict=False)), None)
    outside = next(filter(None, (misfit(kind[1], each) for each in value)), None)
    return outside or ("capacity" if len(value) > kind[2] else None)


def fitting(kind: Kind, value: Value) -> Value:
    """An argument or a result, which must lie in its type."""
    wrong = misfit(kind, value)
    if wrong:
        raise Wrong(wrong)
    return value


def in_order(values: Iterable[Value]) -> Iterable[Value]:
    """Each distinct value once: of a set from the smallest, of a sequence from the first."""
    return sorted(values) if isinstance(values, frozenset) else dict.fromkeys(values)


def some(values: Iterable[Value], of_members: bool, holds: Callable[[Value], Value]) -> bool:
    """`exists`. Among members an error counts only if it holds for none."""
    errors = []
    for value in in_order(values):
        try:
            if holds(value):
                return True
        except Wrong as error:
            errors.append(error)
            if not of_members:
                break
    if errors:
        raise errors[0]
    return False


def each_of(values: Iterable[Value]) -> Iterable[Value]:
    """Each occurrence."""
    return sorted(values) if isinstance(values, frozenset) else values


def fold(
    kind: Kind, first: Value, domain: Callable[[], Value], step: Callable[[Value, Value], Value]
) -> Value:
    """The last value of an accumulator, all of whose values must be of the kind."""
    total = fitting(kind, first)
    for each in each_of(domain()):
        total = fitting(kind, step(total, each))
    return total


def reach(start: Value, successors: Callable[[Value], Value]) -> Value:
    """The values that any number of steps lead to."""
    found = [start]
    for each in found:
        found += sorted(successors(each) - set(found))
    return frozenset(found)


def subsets(values: Collection[Value]) -> Iterable[Value]:
    found = list(in_order(values))
    return map(frozenset, chain(*(combinations(found, size) for size in range(len(found) + 1))))


def at(values: Value, place: int) -> Value:
    """What stands in a sequence at a position, from 1."""
    if not 1 <= place <= len(values):
        raise Wrong("undefined")
    return values[place - 1]


def under(table: Value, key: Value) -> Value:
    """What a map has for a key."""
    if key not in table:
        raise Wrong("undefined")
    return table[key]


def piece(values: Value, start: int, end: float = inf) -> Value:
    """The positions `start` to `end` of a sequence, as far as there are such."""
    return tuple(value for place, value in enumerate(values, 1) if start <= place <= end)


def only(values: Iterable[Value]) -> Value:
    found = list(values)
    if len(found) != 1:
        raise Wrong("undefined")
    return found[0]


def highest(values: Value) -> Value:
    return max(values) if values else only(())


def lowest(values: Value) -> Value:
    return min(values) if values else only(())


# --- a step ------------------------------------------------------------------------


def enter(value: Value, way: Any) -> Any:
    """Where in a value a part of a place leads, which must be there."""
    how, where = way
    if how == "key":
        found = where if where in value else None
    elif how == "at":
        found = where - 1 if 1 <= where <= len(value) else None
    else:
        found = dict(where).get(value[0])
    if found is None:
        raise Wrong("undefined")
    return found


def look(value: Value, ways: Place) -> Value:
    for way in ways:
        value = value[enter(value, way)]
    return value


def replaced(value: Value, ways: Place, new: Value) -> Value:
    """A value in which one place has another value."""
    if not ways:
        return new
    where = enter(value, ways[0])
    inner = replaced(value[where], ways[1:], new)
    if isinstance(value, dict):
        return {**value, where: inner}
    return (*value[:where], inner, *value[where + 1 :])


def kind_of(kind: Kind, value: Value, ways: Place) -> Kind:
    """Of a place in a value of some kind."""
    for way in ways:
        where = enter(value, way)
        if kind[0] == "forms":
            kind = kind[1 + value[0]][where - 1]
        else:
            kind = kind[2] if kind[0] == "map" else kind[1]
        value = value[where]
    return kind


def changed(value: Value, changes: list[tuple[str, Value]]) -> Value:
    """A value after all that one step adds to it and takes from it."""
    more = [by for how, by in changes if how == "+="]
    less = [by for how, by in changes if how == "-="]
    if isinstance(value, frozenset):
        return value.difference(*less).union(*more)
    if isinstance(value, tuple):
        left = list(value)
        for gone in chain(*less):
            if gone in left:
                left.remove(gone)
        return tuple(sorted(chain(left, *more)))
    return value + sum(more) - sum(less)


class Step:
    """What one step writes, to a state that stays as it is until all is known."""

    def __init__(self, state: State) -> None:
        self.state = state
        self.base = state
        self.said: list[tuple[Place, str, Value]] = []
        self.writes: dict[Place, list[tuple[str, Value]]] = {}
        self.around: dict[Place, list[Place]] = {}
        self.taken = False

    def lose(self, variables: Iterable[str], *member: Value) -> None:
        """Start from the initial values of some variables, of one member or of the group."""
        self.base = dict(self.base)
        for name in variables:
            ways = tuple(("key", one) for one in member)
            first = look(INITIAL[name][0], ways)
            self.base[name] = replaced(self.base[name], ways, first)

    def write(self, place: Place, how: str, value: Value) -> None:
        """Write, as soon as all terms of the step have their values."""
        self.said.append((place, how, value))

    def add(self, place: Place, how: str, value: Value) -> None:
        """One of the writes, which must go together with those before."""
        look(self.base[place[0]], place[1:])
        before = self.writes.setdefault(place, [])
        if before:  # the others go together with the first
            first = before[0]
            if "append" in (how, first[0]) or (":=" in (how, first[0]) and (how, value) != first):
                raise Wrong("two-writes")
        for end in range(1, len(place)):
            outer = place[:end]
            if outer in self.writes:
                self.must_agree(self.writes[outer][0], place[end:], (how, value))
            if not before:
                self.around.setdefault(outer, []).append(place)
        for inner in self.around.get(place, ()):
            self.must_agree((how, value), inner[len(place) :], self.writes[inner][0])
        before.append((how, value))

    def must_agree(self, outer: Any, ways: Place, inner: Any) -> None:
        """Of two places, one in the other, both are given a value, and the same."""
        try:
            agree = outer[0] == inner[0] == ":=" and look(outer[1], ways) == inner[1]
        except Wrong:  # the outer value has no such part
            agree = False
        if not agree:
            raise Wrong("two-writes")

    def result(self) -> State:
        """The state after the step."""
        for each in self.said:
            self.add(*each)
        after = dict(self.base)
        for (name, *ways), writes in self.writes.items():
            old = look(self.base[name], tuple(ways))
            how, value = writes[-1]
            if how == "append":
                value = (*old, value)
            elif how != ":=":
                value = changed(old, writes)
            fitting(kind_of(STATE[name], self.base[name], tuple(ways)), value)
            after[name] = replaced(after[name], tuple(ways), value)
        return after


# --- the search --------------------------------------------------------------------

STATE: dict[str, Kind] = {}
"""The kind of each variable; that of a group with members is a map from them."""
INITIAL: dict[str, list[Value]] = {}
"""The values that each variable may start with."""
ACTIONS: list[dict[str, Any]] = []
"""Each: its name, head ([domain, condition] for each name), step; of a fault how often, or inf."""
PROPERTIES: list[tuple[str, str, Callable[..., bool]]] = []
"""Each: its name, "invariant", "step" or "reachable", and what it says of a state or a step."""


def ENOUGH(s: State) -> bool:
    """Where a run may end."""
    return False


def frozen(value: Value) -> Value:
    """A state, or a part of one, as a tuple."""
    if isinstance(value, dict):
        parts = value.values()
        flat = {dict, frozenset}.isdisjoint(map(type, parts))
        return tuple(parts if flat else map(frozen, parts))
    return tuple(sorted(value)) if isinstance(value, frozenset) else value


class TooLong(Exception):
    """The search takes more work than it may."""


class Search:
    """All that can be reached, level by level. Raises TooLong.

    left  how many choices may still be tried, and places written
    """

    def __init__(self, left: float = inf) -> None:
        self.left = left
        self.seen: dict[Value, int] = {}
        """The states, and how many steps away each is."""
        self.generated = self.depth = 0
        self.enabled = {action["name"]: 0 for action in ACTIONS}
        self.found: dict[str, int] = {}
        """What came up, and after how many steps first: errors, deadlock, false properties."""
        self.no_value: set[str] = set()
        """Properties that have no value somewhere."""
        self.edges: dict[tuple[Value, str, Value], Value] = {}
        """Where a state, an action and its arguments lead; None if the step is an error."""
        self.ends: set[tuple[str, Value]] = set()
        """What came up, and the last state of a shortest way there."""

    def run(self) -> None:
        level = []
        for values in product(*INITIAL.values()):
            self.spend(1)
            state = dict(zip(INITIAL, values, strict=True))
            limited = (each["name"] for each in ACTIONS if each.get("most", inf) < inf)
            state.update({"at most " + name: 0 for name in limited})
            self.generated += 1
            if self.is_new(state, frozen(state), 0):
                level.append(state)
        while level:
            self.depth += 1
            level = [after for state in level for after in self.expand(state)]

    def spend(self, work: int) -> None:
        self.left -= work
        if self.left < 0:
            raise TooLong

    def choices(self, state: State, head: list[Any], chosen: tuple[Value, ...], wrong: Any) -> Any:
        """All choices of an action's arguments; `wrong` is told of those that have no value."""
        if len(chosen) == len(head):
            yield chosen
            return
        domain, condition = head[len(chosen)]
        try:
            values = list(in_order(domain(state, *chosen)))
        except Wrong as error:
            wrong(error)
            return
        self.spend(len(values))
        for value in values:
            try:
                if not condition(state, *chosen, value):
                    continue
            except Wrong as error:
                wrong(error)
                continue
            yield from self.choices(state, head, (*chosen, value), wrong)

    def came_up(self, name: str, steps: int, last: Value) -> None:
        if steps <= self.found.get(name, steps):
            self.found[name] = steps
            self.ends.add((name, last))

    def is_new(self, state: State, one: Value, steps: int) -> bool:
        if one in self.seen:
            return False
        self.seen[one] = steps
        for name, what, holds in PROPERTIES:
            if what != "step":
                self.judge(name, what, holds, steps, one, state)
        return True

    def judge(
        self, name: str, what: str, holds: Any, steps: int, last: Value, *states: State
    ) -> None:
        try:
            if holds(*states) == (what == "reachable"):
                self.came_up(name, steps, last)
        except Wrong as error:
            self.came_up(str(error), steps, last)
            self.no_value.add(name)

    def expand(self, state: State) -> list[State]:
        """The new states after this one."""
        steps, after, goes_on = self.depth - 1, [], False
        here = frozen(state)

        def wrong(error: Wrong) -> None:
            nonlocal goes_on
            self.came_up(str(error), steps, here)
            goes_on = goes_on or "most" not in action

        for action in ACTIONS:
            name = action["name"]
            counter = "at most " + name
            if counter in state and state[counter] >= action["most"]:
                continue
            for arguments in self.choices(state, action["head"], (), wrong):
                step = Step(state)
                try:
                    action["step"](state, step, *arguments)
                    if not step.taken:
                        continue
                    self.spend(len(step.said))
                    new = step.result()
                except Wrong as error:
                    self.came_up(str(error), steps + step.taken, here)
                    self.edges[here, name, tuple(map(frozen, arguments))] = None
                    self.count(name, step.taken)
                    goes_on = goes_on or "most" not in action
                    continue
                self.count(name, True)
                if counter in state:
                    new[counter] += 1
                goes_on = goes_on or ("most" not in action and new != state)
                pairs = zip(here, state.values(), new.values(), strict=True)
                there = tuple([was if now is old else frozen(now) for was, old, now in pairs])
                self.edges[here, name, tuple(map(frozen, arguments))] = there
                for one, what, holds in PROPERTIES:
                    if what == "step":
                        self.judge(one, what, holds, steps + 1, there, state, new)
                if self.is_new(new, there, steps + 1):
                    after.append(new)
        if not goes_on:
            self.judge("deadlock", "invariant", ENOUGH, steps, here, state)
        return after

    def count(self, name: str, taken: bool) -> None:
        self.enabled[name] += taken
        self.generated += taken
