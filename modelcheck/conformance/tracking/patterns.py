"""Converts what a system reports as JSON into patterns: model values with unknown parts.

    7, true, null           a number, a Boolean, `none`
    "web-3"                 a member of a sort
    "Leading"               a variant, with any fields
    {"token": 7}            a record; fields that are left out are unknown
    {"Leading": {...}}      a variant, and some of its fields
    [...]                   a set, a bag or a sequence
    {"key": value}          a map; keys that are left out are unknown
    "?"                     unknown

A pattern has the layout of a value (see `core/model/values.py`), and an unknown part equals
everything. So `pattern == value` tests whether a value matches.
"""

from __future__ import annotations

import json
import math
import re
from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import cache, partial
from typing import Any, NamedTuple, TypeAlias

from modelcheck.conformance.records.errors import BadValue, unknown_name
from modelcheck.core.analysis.members import sorts_in
from modelcheck.core.model import types
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.types import Type
from modelcheck.core.model.values import (
    State,
    Value,
    cardinality,
    is_finite,
    key_positions,
    show,
    values_of,
)
from modelcheck.core.model.variables import Variable
from modelcheck.support.diagnostics import listing

Pattern: TypeAlias = Any
"""A value in which any part may be `UNKNOWN`, `Entries` or `Opaque`."""


class KeyOutOfRange(BadValue):
    """A number that selects a map entry or a member of a group is outside the key type."""

    def __init__(self, key: types.Range, number: int) -> None:
        message = f"the key {number} is outside {key.low}..{key.high}"
        super().__init__(message, "correct the key, or enlarge its type", number)
        self.key = key
        self.number = number


class _Wildcard:
    """A part of a pattern that equals every value."""

    __slots__ = ()
    __hash__ = None  # type: ignore[assignment]

    def __eq__(self, other: object) -> bool:
        return True


UNKNOWN = _Wildcard()


class Opaque(_Wildcard):
    """A number that the system picked, and that stands for some number of the model.

    It matches every number. The caller relates the two, with the help of `opaque_pairs`.
    """

    __slots__ = ("number", "type_name")

    def __init__(self, type_name: str, number: int) -> None:
        self.type_name = type_name
        self.number = number


class Entries:
    """The pattern of a map: a pattern for each known entry, by the position of its key.

    has_all_keys  true if no key was left out
    """

    __slots__ = ("has_all_keys", "known")
    __hash__ = None  # type: ignore[assignment]

    def __init__(self, known: dict[int, Pattern], *, has_all_keys: bool) -> None:
        self.known = known
        self.has_all_keys = has_all_keys

    def __eq__(self, other: Any) -> bool:
        return all(pattern == other[position] for position, pattern in self.known.items())


class _Extreme:
    """A part of a value that sorts before, or after, every other."""

    def __init__(self, *, is_least: bool) -> None:
        self._is_least = is_least

    def __lt__(self, other: object) -> bool:
        return self._is_least

    def __gt__(self, other: object) -> bool:
        return not self._is_least


_LEAST = _Extreme(is_least=True)
_GREATEST = _Extreme(is_least=False)


def candidates_for(pattern: Pattern, ascending: tuple[Any, ...]) -> tuple[Value, ...]:
    """Return a slice of a set or bag that has all its elements that match a pattern.

    The slice is found by bisection. It is the shorter, the later the first unknown part comes.

    For `(0, 7, UNKNOWN)` it has the elements that begin with 0 and 7. For `(0, UNKNOWN, 7)` it has
    all that begin with 0, so the caller still has to compare them.
    """
    first = bisect_left(ascending, _filled(pattern, _LEAST))
    return ascending[first : bisect_right(ascending, _filled(pattern, _GREATEST), first)]


def _filled(pattern: Pattern, filler: _Extreme) -> Any:
    if isinstance(pattern, tuple):
        return tuple([_filled(part, filler) for part in pattern])
    return filler if isinstance(pattern, _Wildcard | Entries) else pattern


class SetItems(list[object]):
    """The elements of a Python set, after a conversion that has made them unhashable."""


class Fact(NamedTuple):
    """The reported value of one variable.

    name  the variable as the system named it: `store.fence`, `web-3.role`
    slot  the position of the member in an `each` group; None for other variables
    """

    name: str
    type: Type
    position: int
    slot: int | None
    pattern: Pattern

    def value(self, state: State) -> Value:
        """Return the value that the variable has in a state of the model."""
        value: Any = state[self.position]
        found: Value = value if self.slot is None else value[self.slot]
        return found


def differing(facts: Iterable[Fact], state: State) -> list[Fact]:
    """Return the facts that a state contradicts."""
    return [fact for fact in facts if fact.pattern != fact.value(state)]


def opaque_pairs(pattern: Pattern, value: Any) -> Iterator[tuple[Opaque, int]]:
    """Yield each opaque number of a pattern with the number at its place in a matching value."""
    if isinstance(pattern, Opaque):
        yield pattern, value
    elif isinstance(pattern, tuple):
        for part, inner in zip(pattern, value, strict=True):
            yield from opaque_pairs(part, inner)
    elif isinstance(pattern, Entries):
        for position, part in pattern.known.items():
            yield from opaque_pairs(part, value[position])


def leaves(pattern: Pattern) -> Iterator[Pattern]:
    """Yield the parts of a pattern or a value that have no parts themselves."""
    if isinstance(pattern, tuple | Entries):
        for part in pattern if isinstance(pattern, tuple) else pattern.known.values():
            yield from leaves(part)
    else:
        yield pattern


def numbers_in(pattern: Pattern) -> Iterator[int]:
    """Yield the integers in a pattern or a value, including the numbers of variants and members."""
    return (leaf for leaf in leaves(pattern) if type(leaf) is int)


def show_pattern(type_: Type, pattern: Pattern) -> str:
    """Format a pattern in the notation of the language, with `_` for unknown parts."""
    if isinstance(pattern, Opaque):
        return str(pattern.number)
    if pattern is UNKNOWN:
        return "_"
    match type_:
        case types.Union(_, variants) if variants[pattern[0]].fields and type_.is_process:
            variant = variants[pattern[0]]
            stored = zip(variant.fields, pattern[1:], strict=True)
            shown = (f"{field.name}={show_pattern(field.type, part)}" for field, part in stored)
            return f"{variant.name} ({', '.join(shown)})"
        case types.Union(_, variants) if variants[pattern[0]].fields:
            variant = variants[pattern[0]]
            fields = map(
                show_pattern, (field.type for field in variant.fields), pattern[1:], strict=False
            )
            return f"{variant.name}({', '.join(fields)})"
        case types.Option(item) if pattern:
            return show_pattern(item, pattern[0])
        case types.Set(element) | types.Bag(element) | types.Seq(element):
            items = ", ".join(show_pattern(element, part) for part in pattern)
            return f"[{items}]" if isinstance(type_, types.Seq) else f"{{{items}}}"
        case types.Map(key, item):
            keys = values_of(key)
            known = pattern.known if isinstance(pattern, Entries) else dict(enumerate(pattern))
            entries = [
                f"{show(key, keys[n])}: {show_pattern(item, known[n])}" for n in sorted(known)
            ]
            rest = ["..."] if len(known) < len(keys) else []
            return f"{{{', '.join(entries + rest)}}}"
    return show(type_, pattern)


class Names:
    """Maps names to the members of sorts. This class knows the model's own names: `n1`, `n2`."""

    def member(self, sort: types.Sort, name: str) -> int:
        """Return the number of the member with this name. Raises BadValue."""
        names = [show(sort, member) for member in values_of(sort)]
        if name not in names:
            message = f"`{name}` is not a member of `{sort.name}`"
            raise BadValue(message, f"its members are {listing(names)}", name)
        return names.index(name)

    def cached(self, lookup: Callable[..., int]) -> Callable[..., int]:
        """Return a function that looks up a member, with a cache if numbers never change."""
        return cache(lookup)


class SystemNames(Names):
    """A real system's names. Members are interchangeable, so they are numbered as they appear.

    members  for the name of each sort, the number of each name
    """

    def __init__(self) -> None:
        self.members: dict[str, dict[str, int]] = {}

    def member(self, sort: types.Sort, name: str) -> int:
        """Return the number of the member with this name; a new name gets the next number."""
        known = self.members.get(sort.name)
        if known is None:
            known = self.members[sort.name] = {}
        return known.setdefault(name, len(known))


class KeyedNames(SystemNames):
    """The names in logs. Each key has `members` of its own."""

    def switch_to(self, members: dict[str, dict[str, int]]) -> None:
        """Look names up among the members of one key from now on, and add new names to these."""
        self.members = members

    def cached(self, lookup: Callable[..., int]) -> Callable[..., int]:
        """Return the function itself, because a name may have another number for the next key."""
        return lookup


_Convert: TypeAlias = Callable[[Any], Pattern]
_Place: TypeAlias = tuple[Variable, Callable[[], int | None], _Convert]
"""A variable, the function that returns its `Fact.slot`, and the converter of its values."""


class ValuePatterns:
    """Converts reported data to patterns of given types. All methods raise BadValue.

    names      the names of the members of sorts
    opaque     the names of the number types whose values become `Opaque`
    on_opaque  is called with each `Opaque` that is created
    """

    def __init__(
        self,
        names: Names | None = None,
        opaque: Iterable[str] = (),
        on_opaque: Callable[[Opaque], None] = lambda _: None,
    ) -> None:
        self.names = names or Names()
        self.opaque = frozenset(opaque)
        self._on_opaque = on_opaque
        # Keyed by identity, because equal ranges may belong to differently named types.
        self._converters: dict[int, tuple[Type, _Convert]] = {}

    def with_names(self, names: Names) -> ValuePatterns:
        """Return a converter that differs only in the names of members."""
        return ValuePatterns(names, self.opaque, self._on_opaque)

    def pattern(self, type_: Type, data: object) -> Pattern:
        """Convert JSON data to a pattern of the given type."""
        return self._converter(type_)(data)

    def _position(self, key: Type, data: Any) -> int:
        """Return the position of a map's key or a group's member. JSON has it as a string."""
        if isinstance(key, types.Sort):
            if data == "?":
                raise _mismatch(data, f"the name of a member of `{key.name}`")
            return int(self.pattern(key, data))
        if isinstance(key, types.Range):
            if key.declared is not None and key.declared.name in self.opaque:
                message = f"the opaque type `{key.declared.name}` is used as a key"
                raise BadValue(message, "leave this variable out", data)
            if not re.fullmatch(r"-?[0-9]{1,100}", str(data)):
                raise _mismatch(data, "an integer")
            if not key.low <= int(data) <= key.high:
                raise KeyOutOfRange(key, int(data))
            return int(data) - key.low
        if isinstance(self.names, SystemNames) and sorts_in(key):
            # The position depends on the size of the sort, which grows with each new name.
            message = "a key of a type that contains a member of a sort is not supported"
            raise BadValue(message, "leave this variable out", data)
        if isinstance(data, str):
            for position, value in enumerate(values_of(key)):
                if show(key, value) == data:
                    return position
            if data == "null" or data.startswith("{"):
                try:
                    data = json.loads(data)
                except ValueError, RecursionError:
                    raise _mismatch(data, "a key written as JSON") from None
        value = _complete(self.pattern(key, data), data)
        if value not in key_positions(key):
            raise _mismatch(data, "one of the keys")
        return key_positions(key)[value]

    def _converter(self, type_: Type) -> _Convert:
        """Return the function that converts data of a type. It is built once, for speed."""
        known = self._converters.get(id(type_))
        if known is None:
            known = self._converters[id(type_)] = (type_, self._build(type_))
        return known[1]

    def _build(self, type_: Type) -> _Convert:
        match type_:
            case types.Bool():
                return lambda data: data if type(data) is bool else _unknown(data, "true or false")
            case types.Range() | types.Int():
                return self._number(type_)
            case types.Sort():
                return self._member(type_)
            case types.Option(item):
                inner = self._converter(item)
                return lambda data: (
                    () if data is None else UNKNOWN if data == "?" else (inner(data),)
                )
            case types.Union():
                return self._union(type_)
            case types.Set() | types.Bag() | types.Seq():
                return self._collection(type_)
            case types.Map():
                return self._map(type_)
        return lambda data: _unknown(data, "no value")

    def _number(self, type_: types.Range | types.Int) -> _Convert:
        if type_.declared is None or type_.declared.name not in self.opaque:
            return lambda data: data if type(data) is int else _unknown(data, "an integer")
        name = type_.declared.name

        def convert(data: Any) -> Pattern:
            if type(data) is not int:
                return _unknown(data, "an integer")
            number = Opaque(name, data)
            self._on_opaque(number)
            return number

        return convert

    def _member(self, sort: types.Sort) -> _Convert:
        def convert(data: Any) -> Pattern:
            if data != "?" and type(data) in (str, int):
                return self.names.member(sort, str(data))
            return _unknown(data, f"the name of a member of `{sort.name}`")

        return convert

    def _union(self, union: types.Union) -> _Convert:
        """Return the converter of a union or a record.

        If `Leading(term, votes)` is the second variant, `{"Leading": {"term": 3}}` becomes
        `(1, 3, UNKNOWN)`. With only one variant, its name may be left out: `{"term": 3}`.
        """
        variants = {
            variant.name: (
                index,
                {field.name: self._converter(field.type) for field in variant.fields},
            )
            for index, variant in enumerate(union.variants)
        }

        def convert(data: Any) -> Pattern:
            if union.is_fresh and data != "?" and not isinstance(data, dict):
                raise BadValue(
                    f"a real id cannot be compared with the fresh type `{union.name}`",
                    'leave the value out, or write "?"',
                    data,
                )
            if isinstance(data, str) and data != "?":
                name = data
                given = {}
            elif not isinstance(data, dict):
                return _unknown(data, f"a value of `{union.name}`")
            elif len(variants) == 1 and union.variants[0].name not in data:
                name = union.variants[0].name
                given = data
            elif len(data) == 1:
                [(name, given)] = data.items()
            else:
                raise _mismatch(data, f"one variant of `{union.name}`")
            if name not in variants:
                raise unknown_name(f"`{union.name}` has no variant `{name}`", name, variants)
            index, fields = variants[name]
            if not isinstance(given, dict):
                raise _mismatch(given, f"an object with fields of `{name}`")
            for field in given:
                if field not in fields:
                    raise unknown_name(f"`{name}` has no field `{field}`", field, fields)
            return (index, *[f(given[n]) if n in given else UNKNOWN for n, f in fields.items()])

        return convert

    def _collection(self, type_: types.Set | types.Bag | types.Seq) -> _Convert:
        element = self._converter(type_.element)
        ordered = isinstance(type_, types.Seq)

        def convert(data: Any) -> Pattern:
            if isinstance(data, set | frozenset | SetItems):
                if not isinstance(type_, types.Set):
                    lost = "the order of a sequence" if ordered else "the duplicates of a bag"
                    raise BadValue(f"a Python set hides {lost}", "return a list")
            elif not isinstance(data, list | tuple):
                return _unknown(data, "an array")
            items = [element(item) for item in data]
            if ordered:
                return tuple(items)
            # Opaque numbers have the same order as the model's, so they can be sorted too.
            keyed = [(_complete(item, data), item) for item in items]
            return tuple(item for _, item in sorted(keyed, key=lambda pair: pair[0]))

        return convert

    def _map(self, type_: types.Map) -> _Convert:
        item = self._converter(type_.value)
        size = cardinality(type_.key) if is_finite(type_.key) else math.inf

        def convert(data: Any) -> Pattern:
            if not isinstance(data, dict):
                return _unknown(data, "an object")
            known = {self._position(type_.key, k): item(v) for k, v in data.items()}
            if len(known) < len(data):
                raise BadValue("two keys stand for the same entry", "give each key once", data)
            # While logs are surveyed, a sort may have more names than the check has members.
            has_all_keys = len(known) >= size and max(known, default=-1) < len(known)
            return Entries(known, has_all_keys=has_all_keys)

        return convert


class Patterns(ValuePatterns):
    """Converts the reported arguments and variables of one model to patterns."""

    def __init__(
        self,
        model: Model,
        names: Names | None = None,
        opaque: Iterable[str] = (),
        on_opaque: Callable[[Opaque], None] = lambda _: None,
    ) -> None:
        super().__init__(names, opaque, on_opaque)
        self._model = model
        self._places: dict[str, _Place] = {}

    def arguments(self, action: Action, data: Mapping[str, object]) -> dict[str, Pattern]:
        """Convert some of an action's arguments, given by the names of its parameters."""
        given = {}
        for binder in action.binders:
            if binder.name in data:
                given[binder.name] = self._converter(binder.type)(data[binder.name])
        if len(given) < len(data):
            name = next(key for key in data if key not in given)
            known = [binder.name for binder in action.binders]
            raise unknown_name(f"`{action.name}` has no parameter `{name}`", name, known)
        return given

    def facts(self, data: Mapping[str, object]) -> list[Fact]:
        """Convert the values of variables, named as in a trace: `store.fence`, `n1.role`."""
        facts = []
        for name, value in data.items():
            place = self._places.get(name)
            if place is None:
                place = self._places[name] = self._place(name)
            variable, slot, convert = place
            facts.append(Fact(name, variable.type, variable.position, slot(), convert(value)))
        return facts

    def _place(self, name: str) -> _Place:
        """Find the variable with a reported name: `COMPONENT.VARIABLE` or `MEMBER.VARIABLE`.

        The second form is for the variables of `each` groups, whose `owner.key` is the members'
        type.
        """
        variables = self._model.visible_variables
        for variable in variables:
            if variable.owner.key is None and variable.full_name == name:
                return variable, lambda: None, self._converter(variable.type)
        # The name of a module's variable can contain dots, as in `c1.s3.reply`.
        spellings = (spelling for v in variables if v.owner.key for spelling in v.spellings)
        endings = (spelling for spelling in spellings if str(name).endswith(f".{spelling}"))
        last = max(endings, key=len, default=str(name).rpartition(".")[2])
        member = str(name).removesuffix(last).removesuffix(".")
        fitting = [
            v for v in variables if member and last in v.spellings and v.owner.key is not None
        ]
        # `Node web-3.role` names the group, which is needed if two groups have a `role`.
        fitting = [v for v in fitting if member.startswith(f"{v.owner.name} ")] or fitting
        if len(fitting) > 1:
            fitting = [v for v in fitting if self._is_model_member(v, member)] or fitting
        if not fitting:
            known = [
                variable.full_name for variable in variables if variable.owner.name == member
            ] or [
                variable.full_name
                if variable.owner.key is None
                else f"{member or 'MEMBER'}.{variable.name}"
                for variable in variables
            ]
            raise unknown_name(f"the model has no variable `{name}`", name, known)
        if len(fitting) > 1:
            spelled = listing([f"{variable.owner.name} {name}" for variable in fitting], "or")
            raise BadValue(f"several groups have a variable `{last}`", f"write {spelled}", name)
        variable = fitting[0]
        assert variable.owner.key is not None
        member = member.removeprefix(f"{variable.owner.name} ")
        slot = self.names.cached(partial(self._position, variable.owner.key, member))
        return variable, slot, self._converter(variable.type)

    def _is_model_member(self, variable: Variable, member: str) -> bool:
        """Return true if `member` is the model's own name for a member of the variable's group."""
        key = variable.owner.key
        if key is None or (isinstance(key, types.Sort) and isinstance(self.names, SystemNames)):
            return False
        return any(show(key, value) == member for value in values_of(key))


def is_value(pattern: Pattern) -> bool:
    """Return true if a pattern is a plain value, without unknown or opaque parts."""
    if isinstance(pattern, tuple):
        # The set spares a long sequence of numbers a call for each of them.
        return set(map(type, pattern)) <= {int} or all(map(is_value, pattern))
    return not isinstance(pattern, _Wildcard | Entries)


def with_plain_maps(pattern: Pattern) -> Pattern:
    """Return a pattern in which each map that has all keys is a tuple, as it is in a value."""
    if isinstance(pattern, Entries) and pattern.has_all_keys:
        return tuple(with_plain_maps(pattern.known[n]) for n in range(len(pattern.known)))
    if isinstance(pattern, tuple) and not is_value(pattern):
        return type(pattern)(map(with_plain_maps, pattern))
    return pattern


def is_known(type_: Type, pattern: Pattern) -> bool:
    """Return false if a pattern is unknown, or is a map or a record without a known part."""
    if pattern is UNKNOWN:
        return False
    if isinstance(type_, types.Map):
        return any(is_known(type_.value, part) for part in pattern.known.values())
    if isinstance(type_, types.Union) and len(type_.variants) == 1 and type_.variants[0].fields:
        return any(
            map(
                is_known,
                (field.type for field in type_.variants[0].fields),
                pattern[1:],
                strict=False,
            )
        )
    return True


def _complete(pattern: Pattern, data: object) -> Any:
    """Return the value of a pattern without unknown parts, by which it can be sorted."""
    if isinstance(pattern, Opaque):
        return pattern.number
    if isinstance(pattern, tuple):
        return tuple(_complete(part, data) for part in pattern)
    if isinstance(pattern, Entries) and pattern.has_all_keys:
        return tuple(_complete(pattern.known[n], data) for n in range(len(pattern.known)))
    if pattern is UNKNOWN or isinstance(pattern, Entries):
        raise BadValue(
            "a key, or an element of a set or bag, has an unknown part",
            'give all of its fields and keys, or write "?" for the whole collection',
            data,
        )
    return pattern


def _unknown(data: object, expected: str) -> Pattern:
    """Return the pattern for "?". Any other data has the wrong type."""
    if isinstance(data, str) and data == "?":
        return UNKNOWN
    raise _mismatch(data, expected)


def _mismatch(data: object, expected: str) -> BadValue:
    try:
        text = json.dumps(data, ensure_ascii=False)
    except TypeError, ValueError:
        text = repr(data)
    if len(text) > 40:
        text = f"{text[:37]}..."
    return BadValue(f"expected {expected}, found {text}", 'write "?" if it is unknown', data)
