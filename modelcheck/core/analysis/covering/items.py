"""Splits a state into its core and the elements of its covered sets."""

from __future__ import annotations

from collections.abc import Collection, Container, Iterator
from typing import Any, NamedTuple

from modelcheck.core.model.model import Model
from modelcheck.core.model.types import Map, Type
from modelcheck.core.model.values import State, Value


class Slot(NamedTuple):
    """One covered set: its variable, and the indexes that lead to it within that in a State."""

    position: int
    keys: tuple[int, ...] = ()


class Item(NamedTuple):
    """An element of one covered set."""

    slot: Slot
    value: Value


class Items:
    """The elements of the states of a model, whose variables at these positions are covered."""

    def __init__(self, model: Model, covered: Collection[int]) -> None:
        self._types = {position: model.variables[position].whole_type for position in covered}

    def of(self, state: State) -> frozenset[Item]:
        """Return the elements of a state."""
        types = self._types.items()
        return frozenset(item for at, type_ in types for item in _all(type_, state[at], Slot(at)))

    def only(self, state: State, kept: Container[Item] = ()) -> State:
        """Return the state without its other elements; by default its bare core."""
        return tuple(
            _kept(self._types[at], value, Slot(at), kept) if at in self._types else value
            for at, value in enumerate(state)
        )


def _all(type_: Type, value: Any, slot: Slot) -> Iterator[Item]:
    if isinstance(type_, Map):
        for index, entry in enumerate(value):
            yield from _all(type_.value, entry, Slot(slot.position, (*slot.keys, index)))
    else:
        yield from (Item(slot, element) for element in value)


def _kept(type_: Type, value: Any, slot: Slot, kept: Container[Item]) -> Value:
    if not isinstance(type_, Map):
        return tuple(element for element in value if Item(slot, element) in kept)
    slots = (Slot(slot.position, (*slot.keys, index)) for index in range(len(value)))
    return tuple(_kept(type_.value, *pair, kept) for pair in zip(value, slots, strict=True))
