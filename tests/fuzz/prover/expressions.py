"""Draws well-typed expressions, as text."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from itertools import count
from random import Random
from typing import NamedTuple

from attrs import evolve, field, frozen

from modelcheck.core.model.model import ErrorKind

from .types import (
    BOOL,
    INT,
    KIND,
    LEVEL,
    MESSAGE,
    NODE,
    SLOT,
    TWO,
    Collection,
    Map,
    Number,
    Option,
    Type,
    Union,
    is_enumerable,
)

_COMPARISONS = ("==", "!=", "<", "<=", ">", ">=")


class Impossible(Exception):
    """The scope has nothing to make this expression of: a member of a sort has no literal."""


class Typed(NamedTuple):
    text: str
    type: Type


@frozen
class Scope:
    """What an expression may use.

    risk       the one kind of runtime error that is not always guarded against. With several
               kinds, an error that the prover finds would hide one that it misses
    types      the composite types of the protocol
    variables  of the state, and parameters that are sets or maps
    members    the variables of `each` groups, with the type that keys the group
    bound      the names that binders and patterns have bound, innermost last
    tests      the `let`s that return a truth value, with the type of their parameter
    """

    random: Random
    risk: ErrorKind | None
    types: Sequence[Type]
    variables: tuple[Typed, ...] = ()
    members: tuple[tuple[Type, Typed], ...] = ()
    bound: tuple[Typed, ...] = ()
    tests: tuple[Typed, ...] = ()
    _numbers: Iterator[int] = field(factory=count)

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def risks(self, kind: ErrorKind) -> bool:
        """Whether to leave out a guard against this runtime error."""
        return self.risk == kind and self.chance(0.6)

    def pick[T](self, options: Sequence[T]) -> T:
        if not options:
            raise Impossible
        return self.random.choice(options)

    def one_of[T](self, *ways: Callable[[], T]) -> T:
        """The result of a random one of the ways that is possible."""
        for way in self.random.sample(ways, len(ways)):
            try:
                return way()
            except Impossible:
                continue
        raise Impossible

    def binding(self, type_: Type) -> tuple[str, Scope]:
        """A new name, and the scope in which it has the type."""
        name = f"x{next(self._numbers)}"
        return name, evolve(self, bound=(*self.bound, Typed(name, type_)))

    def guarded(self, guard: str, partial: str, otherwise: str) -> str:
        """An expression that is only defined under the guard; at a risk, without that."""
        return (
            partial if self.risks("undefined") else f"(if {guard} then {partial} else {otherwise})"
        )


# --- names, and their parts ---


def roots(scope: Scope) -> list[Typed]:
    """The variables, with those of the members that have a name."""
    named = (*scope.bound, *scope.variables)
    owned = [
        Typed(f"{owner.text}.{variable.text}", variable.type)
        for key, variable in scope.members
        for owner in named
        if owner.type == key
    ]
    return [*scope.variables, *owned]


def parts(scope: Scope, whole: Typed) -> Iterator[Typed]:
    """The value itself, its fields, and its entries at some key."""
    yield whole
    match whole.type:
        case Union(_, (record,)):
            for name, type_ in record.fields:
                yield from parts(scope, Typed(f"{whole.text}.{name}", type_))
        case Map(_, key, type_):
            names = [each.text for each in scope.bound if each.type == key]
            try:
                # A key is drawn without the state, or it could contain this entry again.
                constant = evolve(scope, variables=(), members=(), bound=())
                at = scope.pick(names) if names else literal(constant, key, 0)
            except Impossible:
                return
            yield from parts(scope, Typed(f"{whole.text}[{at}]", type_))


def named(scope: Scope, wanted: Callable[[Type], bool]) -> Typed:
    """A name or a part of one. Names that were bound last are the most likely."""
    for wholes in (scope.bound[-1:], scope.bound, (*scope.bound, *roots(scope))):
        found = [part for each in wholes for part in parts(scope, each) if wanted(part.type)]
        if found and scope.chance(0.45):
            break
    return scope.pick(found)


def _collection(scope: Scope, depth: int, *kinds: str) -> tuple[str, Collection]:
    """An expression whose type is known without a context."""
    text, type_ = named(scope, lambda each: isinstance(each, Collection) and each.kind in kinds)
    assert isinstance(type_, Collection)
    if depth > 0 and type_.kind != "bag" and scope.chance(0.3):
        text = _changed(scope, text, type_, depth - 1, may_grow=True)
    return text, type_


# --- values of a type ---


def value(scope: Scope, type_: Type, depth: int) -> str:
    """An expression for a place that expects the type. It fits, except at the scope's risk."""
    if type_ == BOOL:
        return condition(scope, depth)
    if type_ == INT:
        return number(scope, depth)
    if isinstance(type_, Number) and scope.risks("range"):
        # One more or less than a value that fits leaves the range only at its ends.
        fitting = value(evolve(scope, risk=None), type_, depth)
        return scope.pick((f"({fitting} + 1)", f"({fitting} - 1)", number(scope, depth)))

    def conditional() -> str:
        then, otherwise = (value(scope, type_, depth - 1) for _ in range(2))
        return f"(if {condition(scope, depth - 1)} then {then} else {otherwise})"

    ways = [
        lambda: named(scope, lambda each: each == type_).text,
        lambda: literal(scope, type_, depth),
        lambda: _computed(scope, type_, depth),
    ]
    if isinstance(type_, Number) and scope.bound:
        ways += [lambda: _computed(scope, type_, depth)] * 2
    if depth > 0 and scope.chance(0.5):
        ways += [conditional, lambda: _element(scope, type_, depth - 1)]
    return scope.one_of(*ways)


def literal(scope: Scope, type_: Type, depth: int) -> str:
    """A constant, or a constructor with drawn arguments."""
    match type_:
        case Number(_, low, high):
            return scope.pick(("0", "1", "N") if high is None else (str(low), f"({high})"))
        case Union(_, variants):
            variant = scope.pick(variants)
            fields = ", ".join(value(scope, of, depth - 1) for _, of in variant.fields)
            return f"{variant.name}({fields})" if fields else variant.name
        case Option(item):
            return scope.one_of(lambda: "none", lambda: value(scope, item, depth))
        case Collection(_, kind, element, capacity):
            most = 1 if capacity == "M" and not scope.risks("capacity") else 2
            try:
                size = scope.pick((0, 1, 1, 1, most, most))
                items = ", ".join(value(scope, element, depth - 1) for _ in range(size))
            except Impossible:
                items = ""
            return f"[{items}]" if kind == "seq" else f"{{{items}}}"
        case Map(_, key, item):
            name, inner = scope.binding(key)
            return f"(each {name} in {key.name}: {value(inner, item, depth)})"
        case _ if type_ == BOOL:
            return scope.pick(("true", "false"))
        case _:
            raise Impossible


def _computed(scope: Scope, type_: Type, depth: int) -> str:
    match type_:
        case Number(_, int(low), high):
            # `min(k, 2)` fits 1..2 only because of the type of `k`, which the prover must know.
            def at_least(each: Type) -> bool:
                return isinstance(each, Number) and each.low is not None and each.low >= low

            if depth > 0 and scope.chance(0.3):
                return f"max({low}, min({number(scope, depth - 1)}, {high}))"
            return f"min({named(scope, at_least).text}, {high})"
        case Union(_, (record,)):
            name, of = scope.pick(record.fields)
            old = named(scope, lambda each: each == type_).text
            return f"({old} with ({name} = {value(scope, of, depth - 1)}))"
        case Collection(_, kind, element, capacity) if kind != "bag" and depth > 0:
            may_grow = capacity is None or scope.risks("capacity")
            if kind == "set" and may_grow and scope.chance(0.4):
                binder, inner = binder_in(scope, depth - 1)
                return f"{{{value(inner, element, depth - 1)} | {binder}}}"
            if kind == "seq" and may_grow and scope.chance(0.4):
                return comprehension(scope, element, depth - 1)
            old = named(scope, lambda each: each == type_).text
            return _changed(scope, old, type_, depth - 1, may_grow=may_grow)
        case _:
            raise Impossible


def comprehension(scope: Scope, element: Type, depth: int) -> str:
    """A sequence comprehension over a sequence, a set of numbers or a range."""

    def has_order(each: Type) -> bool:
        if not isinstance(each, Collection):
            return False
        return each.kind == "seq" or (each.kind == "set" and isinstance(each.element, Number))

    def elements() -> Typed:
        text, type_ = named(scope, has_order)
        assert isinstance(type_, Collection)
        return Typed(text, type_.element)

    def interval() -> Typed:
        return Typed(scope.pick(("0..N", "2..N", "M..N", "Slot")), INT)

    text, type_ = scope.one_of(elements, elements, interval)
    name, inner = scope.binding(type_)
    where = f" where {condition(inner, 0)}" if scope.chance(0.5) else ""
    return f"[{value(inner, element, depth)} | {name} in {text}{where}]"


def _changed(scope: Scope, old: str, type_: Collection, depth: int, *, may_grow: bool) -> str:
    item = value(scope, type_.element, depth)
    if type_.kind == "set":
        operator = scope.pick(("minus", "intersect", *("union", "union") * may_grow))
        return f"({old} {operator} {{{item}}})"
    at = number(scope, 0)
    shorter = (f"prefix({old}, {at})", f"{old}[{at}..]", f"{old}[2..{at}]")
    rest = scope.guarded(f"len({old}) > 0", f"rest({old})", old)
    longer = (f"({old} ++ [{item}])", f"([{item}] ++ {old})", f"({old} ++ {old})")
    return scope.pick((*shorter, rest, *longer * may_grow))


def _element(scope: Scope, type_: Type, depth: int) -> str:
    """One that is taken out of a collection or a map, if that has it."""

    def holds_it(each: Type) -> bool:
        if isinstance(each, Map):
            return each.value == type_ and isinstance(each.key, Number)
        return isinstance(each, Collection) and each.kind != "bag" and each.element == type_

    text, of = named(scope, holds_it)
    at, otherwise = number(scope, depth), value(scope, type_, 0)
    if isinstance(of, Map):
        return scope.guarded(f"{at} in {of.key.name}", f"{text}[{at}]", otherwise)
    assert isinstance(of, Collection)
    if of.kind == "seq" and scope.chance(0.5):
        return scope.guarded(f"1 <= {at} and {at} <= len({text})", f"{text}[{at}]", otherwise)
    if of.kind == "seq" or isinstance(type_, Number):
        function = scope.pick(("first", "last") if of.kind == "seq" else ("min", "max"))
        return scope.guarded(f"not empty({text})", f"{function}({text})", otherwise)
    name, _ = scope.binding(type_)
    return scope.guarded(f"size({text}) == 1", f"(the {name} in {text}: true)", otherwise)


def number(scope: Scope, depth: int) -> str:
    """Any number."""

    def name() -> str:
        return named(scope, lambda each: isinstance(each, Number)).text

    def looked_up() -> str:
        at = number(scope, 0)
        return scope.guarded(f"{at} in Two", f"[N, 0][{at}]", "1")

    def constant() -> str:
        return scope.pick(("0", "1", "1", "2", "3", "N", "N", "M"))

    def arithmetic() -> str:
        a, b = number(scope, depth - 1), number(scope, 0)
        divided = scope.guarded("N > 0", f"({a} mod N)", b)
        simple = (f"({a} + {b})", f"({a} - {b})", f"({a} + 1)", f"({a} - 1)", f"(2 * {a})")
        return scope.pick((*simple, f"min({a}, {b})", f"max({a}, {b})", f"({a} div 2)", divided))

    def size() -> str:
        return f"size({_collection(scope, depth - 1, 'set', 'bag', 'seq')[0]})"

    def occurrences() -> str:
        text, bag = _collection(scope, 0, "bag")
        return f"{text}[{value(scope, bag.element, 0)}]"

    def counted() -> str:
        binder, inner = binder_in(scope, depth - 1)
        return f"(count {binder}: {condition(inner, depth - 1)})"

    def summed() -> str:
        binder, inner = binder_in(scope, depth - 1)
        return f"(sum {binder}: {number(inner, depth - 1)})"

    def listed() -> str:
        sequence, at = comprehension(scope, INT, depth - 1), scope.pick(("1", "2", "N"))
        if scope.chance(0.3):
            return f"len({sequence})"
        return scope.guarded(f"1 <= {at} and {at} <= len({sequence})", f"{sequence}[{at}]", "0")

    def named_first() -> str:
        bound, inner = scope.binding(INT)
        return f"(let {bound} = {number(scope, depth - 1)}: {number(inner, depth - 1)})"

    def folded() -> str:
        # A proof for any size can only fold over a domain of a fixed size.
        bound, inner = scope.binding(TWO)
        total, inner = inner.binding(INT)
        declared = ": Level" if scope.risks("range") else ""
        start, body = number(scope, 0), number(inner, depth - 1)
        return f"(fold {total}{declared} = {start} for {bound} in Two: {body})"

    def reached() -> str:
        bound, inner = scope.binding(TWO)
        successors = f"Two intersect {{{number(inner, depth - 1)}}}"
        return f"size(reach({bound} in {{1}}: {successors}))"

    def element() -> str:
        return _element(scope, scope.pick((INT, SLOT, LEVEL, TWO)), depth - 1)

    if depth <= 0:
        return scope.one_of(name, name, constant)
    if scope.risks("undefined"):
        return scope.one_of(element, element, looked_up)
    rare = (counted, summed, listed, named_first, folded, reached) if scope.chance(0.4) else ()
    return scope.one_of(name, constant, arithmetic, arithmetic, size, occurrences, element, *rare)


# --- binders and conditions ---


def domain(scope: Scope, depth: int) -> Typed:
    """What a binder goes through, with the type of its values."""

    def whole(types: Sequence[Type]) -> Typed:
        type_ = scope.pick(types)
        return Typed(type_.name, type_)

    def elements() -> Typed:
        text, type_ = _collection(scope, depth, "set", "seq", "bag")
        return Typed(text, type_.element)

    def interval() -> Typed:
        high = named(scope, lambda each: each in (SLOT, LEVEL)).text
        return Typed(f"{scope.pick(('0', '1', '2'))}..{high}", INT)

    keys = [each.key for each in scope.types if isinstance(each, Map)]
    keys += [key for key, _ in scope.members]
    return scope.one_of(
        lambda: whole((NODE, NODE, SLOT, SLOT, LEVEL, KIND, MESSAGE)),
        lambda: whole(keys),
        lambda: whole([each for each in scope.types if is_enumerable(each)]),
        elements,
        elements,
        *[interval] * scope.chance(0.5),
    )


def binder_in(scope: Scope, depth: int) -> tuple[str, Scope]:
    """`x in D`, perhaps with `where`, and the scope inside."""
    text, type_ = domain(scope, depth)
    name, inner = scope.binding(type_)
    where = f" where {condition(inner, 0)}" if scope.chance(0.2) else ""
    return f"{name} in {text}{where}", inner


def pattern(scope: Scope) -> tuple[str, Scope]:
    """`v is Variant(x)`, and the scope in which it has matched."""

    def has_variants(type_: Type) -> bool:
        return isinstance(type_, Option) or (isinstance(type_, Union) and len(type_.variants) > 1)

    text, type_ = named(scope, has_variants)
    if isinstance(type_, Option):
        name, inner = scope.binding(type_.item)
        if isinstance(type_.item, Number) and name.endswith(tuple("02468")):
            # Half of the optional numbers are narrowed. Adding 0 makes each use a plain number.
            narrowed = Typed(f"({text} + 0)", type_.item)
            return f"{text} != none", evolve(scope, bound=(*scope.bound, narrowed))
        return f"{text} is some({name})", inner
    assert isinstance(type_, Union)
    variant = scope.pick(type_.variants)
    if not variant.fields:
        return f"{text} is {variant.name}", scope
    ((_, of),) = variant.fields
    name, inner = scope.binding(of)
    return f"{text} is {variant.name}({name})", inner


def other_than(text: str, draw: Callable[[], str]) -> str:
    """A drawn expression that seldom is this one: `x == x` and `x := x` test little."""
    for _ in range(3):
        if (drawn := draw()) != text:
            return drawn
    return text


def comparison(scope: Scope, depth: int) -> str:
    left = number(scope, depth)
    return f"({left} {scope.pick(_COMPARISONS)} {other_than(left, lambda: number(scope, 0))})"


def quantifier(scope: Scope, depth: int) -> str:
    binder, inner = binder_in(scope, depth - 1)
    return f"({scope.pick(('forall', 'exists'))} {binder}: {condition(inner, depth - 1)})"


def condition(scope: Scope, depth: int) -> str:
    """A truth value."""

    def equality() -> str:
        text, type_ = named(scope, lambda each: each != BOOL)
        other = other_than(text, lambda: value(scope, type_, depth - 1))
        operator = scope.pick(("==", "!="))
        if type_ == KIND and operator == "!=":  # the ordered enum
            return f"(min({text}, {other}) < max({{{other}, Left}}))"
        return f"({text} {operator} {other})"

    def about_collection() -> str:
        text, type_ = _collection(scope, depth - 1, "set", "bag", "seq")
        ways = [
            lambda: f"empty({text})",
            lambda: f"({value(scope, type_.element, depth - 1)} in {text})",
        ]
        if type_.kind == "set":
            ways.append(lambda: f"({text} subset {value(scope, type_, depth - 1)})")
        if type_.kind == "set" and type_.element in (NODE, SLOT):
            ways.append(lambda: f"majority({text})")
        return scope.one_of(*ways)

    def connective() -> str:
        operator = scope.pick(("and", "or", "implies"))
        return f"({condition(scope, depth - 1)} {operator} {condition(scope, depth - 1)})"

    def cases() -> str:
        test, inner = pattern(scope)
        then, otherwise = condition(inner, depth - 1), condition(scope, depth - 1)
        if otherwise.startswith("(if "):
            return f"(if {test} then {then} el{otherwise.removeprefix('(')}"
        return f"(if {test} then {then} else {otherwise})"

    def call() -> str:
        name, type_ = scope.pick(scope.tests)
        return f"{name}({value(scope, type_, depth - 1)})"

    ways = [lambda: named(scope, lambda each: each == BOOL).text, lambda: comparison(scope, depth)]
    if depth >= 0:
        ways += [equality, about_collection]
    if depth > 0:
        ways += [connective, cases, call, lambda: f"(not {condition(scope, depth - 1)})"]
        ways += [lambda: quantifier(scope, depth)] * 2
    return scope.one_of(*ways)


def partial_quantifier(scope: Scope) -> str:
    """A quantifier whose body may be undefined for some values, and settle it for others.

    Whether it is defined depends on the order of its domain.
    """
    unions = [each for each in scope.types if isinstance(each, Union) and is_enumerable(each)]
    text, type_ = domain(scope, 0)
    if scope.chance(0.8):
        type_ = scope.pick((*unions, MESSAGE, MESSAGE))
        text = type_.name
    name, inner = scope.binding(type_)
    own = evolve(inner, variables=(), members=(), bound=inner.bound[-1:])

    try:
        test, matched = pattern(own)
    except Impossible:
        test, matched = condition(inner, 0), own
    arms = []
    for of, is_partial in zip((matched, own), scope.random.sample((True, False), 2), strict=True):
        try:
            at = named(of, lambda each: isinstance(each, Number)).text
        except Impossible:
            at = number(inner, 0)
        if is_partial:
            arms.append(f"[true, false][{at}{scope.pick(('', '', ' - 1', ' + 1'))}]")
        else:
            arms.append(f"{at} {scope.pick(('==', '!=', '<', '>='))} {scope.pick(('1', 'N'))}")
    word = scope.pick(("forall", "exists"))
    return f"({word} {name} in {text}: if {test} then {arms[0]} else {arms[1]})"
