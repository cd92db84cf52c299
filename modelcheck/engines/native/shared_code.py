"""Lets the searches of models that differ only in one initial value use the same machine code.

An audit puts many mutants into one model, where a variable selects one of them. Compiling takes
much longer than most of these searches, so it is done once, for all values of that variable.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable
from typing import Any

from attrs import evolve

from modelcheck.core.model.model import Initial, Model
from modelcheck.core.model.terms import Number
from modelcheck.engines.native.layout import StateLayout
from modelcheck.engines.native.search.initial import Combinations


class SharedCode:
    """The compiled code of the models that `selecting` derives from one general model.

    general   a model in which a variable outside any `each` group starts with any value of its
              type, which is a range from 0 to at least 1
    position  the position of that variable

    The searches that use one object must run one after the other.
    """

    def __init__(self, general: Model, position: int) -> None:
        self._position = position
        self._any_value = general.initial[position]
        self._compiled: dict[Hashable, tuple[Model, Any]] = {}

    def selecting(self, general: Model, value: int) -> Model:
        """Return a general model, with any inferred bounds, in which the variable is `value`."""
        number = Number(value, type=general.variables[self._position].type)
        return self._starting(general, Initial(value=number))

    def compiled[T](self, model: Model, what: Hashable, make: Callable[[Model], T]) -> T:
        """Return what `make` builds from the general model of `model`, building it only once.

        what  identifies `make` and everything else that it depends on
        """
        # Comparing models would take long. Each entry keeps its model, so that no id is reused.
        key = (id(model.actions), id(model.properties), model.inferred, model.probed, what)
        if key not in self._compiled:
            self._compiled[key] = model, make(self._starting(model, self._any_value))
        made: T = self._compiled[key][1]
        return made

    def narrowed(self, general: Combinations, layout: StateLayout, model: Model) -> Combinations:
        """Reduce the candidate initial states of the general model to those of `model`."""
        number = model.initial[self._position].value
        assert isinstance(number, Number)
        offset = layout.entries[self._position].offset
        (switch,) = (choice for choice in general.choices if choice.offset == offset)
        chosen = evolve(switch, values=[switch.values[number.value]])
        return evolve(general, choices=tuple(chosen if c is switch else c for c in general.choices))

    def _starting(self, model: Model, first: Initial) -> Model:
        initial = list(model.initial)
        initial[self._position] = first
        return evolve(model, initial=tuple(initial))
