"""Compares states of two models that were built from one file with different settings.

The types of such models may differ in their bounds, in the keys of maps, and in the locals that a
process stores. Only what both models have is compared.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Any

from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.model import Model
from modelcheck.core.model.types import Bag, Int, Map, Option, Range, Seq, Set, Sort, Type, Union
from modelcheck.core.model.values import State, Value, key_positions, show
from modelcheck.core.model.variables import Variable
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.lazy_attrs import frozen


@frozen
class Difference:
    """A variable, or an entry of a map, that has different values in a trace and in a baseline.

    place  such as `n1.votes[n2]`
    """

    place: str
    type: Type
    value: Value
    baseline_type: Type
    baseline_value: Value


def have_same_variables(ours: Model, theirs: Model) -> bool:
    """Return true if two models have the same variables, and the same members in each group."""
    own, its = (
        [(variable.owner, variable.name) for variable in model.variables]
        for model in (ours, theirs)
    )
    return own == its


def are_alike(ours: Sequence[Type], theirs: Sequence[Type]) -> bool:
    """Return true if two lists of types represent their values alike, whatever their bounds."""
    return list(map(_structure, ours)) == list(map(_structure, theirs))


def _structure(type_: Type) -> object:
    match type_:
        case Int() | Range():
            return Int
        case Union():
            return [
                (variant.name, [_structure(f.type) for f in variant.fields])
                for variant in type_.variants
            ]
        case Option(item) | Set(item) | Bag(item) | Seq(item):
            return type(type_), _structure(item)
        case Map():
            return type_.key, _structure(type_.value)
        case _:
            return type_


def differences(ours: Semantics, state: State, theirs: Semantics, other: State) -> list[Difference]:
    """List where two states differ; ghosts and private variables come last.

    The models must have the same variables. Fault counters and histories of calls are ignored.
    What a module with a `summary` shows comes first: a setting may change that, and no variable.
    """
    found = shown_differences(ours, state, theirs, other)
    pairs = zip(ours.model.variables, theirs.model.variables, strict=True)
    for own, its in sorted(pairs, key=lambda pair: (pair[0].ghost, pair[0].private)):
        if not own.for_proofs:
            members = zip(_members(own, state), _members(its, other), strict=True)
            for (place, value), (_, its_value) in members:
                found += _by_key(Difference(place, own.type, value, its.type, its_value))
    return found


def shown_differences(
    ours: Semantics, state: State, theirs: Semantics, other: State
) -> list[Difference]:
    """List where two states differ in what the modules with a `summary` show."""
    found: list[Difference] = []
    shown = _shown(ours, state)
    its_shown = _shown(theirs, other)
    for place in (place for place in shown if place in its_shown):
        found += _by_key(Difference(place, *shown[place], *its_shown[place]))
    return found


def _shown(semantics: Semantics, state: State) -> dict[str, tuple[Type, Value]]:
    """The values that the modules with a verdict of their own show, by qualified name."""
    values: dict[str, tuple[Type, Value]] = {}
    for view in (view for view in semantics.model.views if view.name in semantics.model.summaries):
        for name, term in view.shown:
            with suppress(Failed):
                values[f"{view.name}.{name}"] = term.type, semantics.evaluate(term, state)
    return values


def _members(variable: Variable, state: Any) -> Iterator[tuple[str, Value]]:
    """Yield the name and the value of a variable, for each member if it is in an `each` group."""
    key = variable.owner.key
    value = state[variable.position]
    if key is None:
        yield variable.full_name, value
        return
    for member, position in key_positions(key).items():
        name = show(key, member)
        owner = name if isinstance(key, Sort | Union) else f"{variable.owner.name}[{name}]"
        yield f"{owner}.{variable.name}", value[position]


def _by_key(whole: Difference) -> Iterator[Difference]:
    """Yield nothing if the two values agree, the differing entries of maps, and else the whole."""
    ours = whole.type
    theirs = whole.baseline_type
    if isinstance(ours, Map) and isinstance(theirs, Map):
        for key, value, other in _common_entries(ours, whole.value, theirs, whole.baseline_value):
            place = f"{whole.place}[{show(ours.key, key)}]"
            yield from _by_key(Difference(place, ours.value, value, theirs.value, other))
    elif not agree(ours, whole.value, theirs, whole.baseline_value):
        yield whole


def _common_entries(
    ours: Map, value: Any, theirs: Map, other: Any
) -> Iterator[tuple[Value, Value, Value]]:
    positions = key_positions(theirs.key)
    for key, position in key_positions(ours.key).items():
        if key in positions:
            yield key, value[position], other[positions[key]]


def agree(ours: Type, value: Any, theirs: Type, other: Any) -> bool:
    """Return true if two values are equal in all keys and fields that both types have."""
    match ours, theirs:
        case Map(), Map():
            entries = _common_entries(ours, value, theirs, other)
            return all(agree(ours.value, a, theirs.value, b) for _, a, b in entries)
        case Union(), Union():
            variant = ours.variants[value[0]]
            its_variant = theirs.variants[other[0]]
            return variant.name == its_variant.name and all(
                agree(field.type, own, its_variant.fields[at].type, other[at + 1])
                for field, own in zip(variant.fields, value[1:], strict=True)
                if (at := its_variant.position(field.name)) is not None
            )
        case (
            Option(item) | Set(item) | Bag(item) | Seq(item),
            Option(its_item) | Set(its_item) | Bag(its_item) | Seq(its_item),
        ):
            pairs = zip(value, other, strict=False)
            return len(value) == len(other) and all(agree(item, a, its_item, b) for a, b in pairs)
        case _:
            return bool(value == other)
