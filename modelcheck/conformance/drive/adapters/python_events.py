"""Reads the events of a Python adapter: a class that has the method `events`."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from typing import Any

from attrs import evolve

from modelcheck.conformance.drive.adapters.adapter import AdapterFailure, invalid_answer
from modelcheck.conformance.drive.adapters.events import EventStep, are_weights
from modelcheck.conformance.drive.adapters.python_declarations import invalid_adapter
from modelcheck.conformance.drive.adapters.python_job import AdapterMethod
from modelcheck.conformance.drive.adapters.python_names import RESERVED, method_names
from modelcheck.conformance.drive.schedule import SystemEvent
from modelcheck.conformance.records.json_lines import RepeatedKey
from modelcheck.core.model.model import Model
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Span

_MEMBERS = ("events", "observe", "setup", "close")
"""The reserved members that have a meaning if the code leads."""


class PythonEvents:
    """An `EventSource` that calls the methods of an adapter. Raises SpecError.

    call   runs a function of the current instance under the name of a method, with the timeout
    plain  copies reported data, and converts the `Record`s in it
    """

    def __init__(
        self,
        cls: type,
        model: Model,
        call: Callable[[str, Callable[[Any], object]], object],
        plain: Callable[[object], Any],
    ) -> None:
        self._cls = cls
        self._call = call
        self._plain = plain
        if problems := [diagnostic for error in _problems(cls) for diagnostic in error.diagnostics]:
            raise SpecError(problems)
        self.weights: Mapping[str, float] = getattr(cls, "weights", {})
        self.left_out = frozenset(
            action for action, name in method_names(model).items() if getattr(cls, name, 0) is None
        )

    def events(self) -> object:
        """Call `events`."""
        return self._listed("events")

    def cause(self, event: SystemEvent) -> object:
        """Call the method that has the name of the event."""
        if event.name in RESERVED or not callable(getattr(self._cls, event.name, None)):
            headline = f"`events` lists `{event}`, but the adapter has no method for that event"
            raise self._invalid("events", headline, "give each event a method of its own name")
        steps = self._listed(event.name, *event.arguments)
        if not isinstance(steps, list | tuple):
            return steps
        try:
            return [
                evolve(step, arguments=self._plain(step.arguments), reply=self._plain(step.reply))
                if isinstance(step, EventStep)
                else step
                for step in steps
            ]
        except RepeatedKey, RecursionError:
            headline = f"`{event}` returned an argument that repeats a key or contains itself"
            raise self._invalid(event.name, headline, "use the notation of observations") from None

    def place(self, name: str) -> Span | None:
        """Return the first line of a method."""
        return AdapterMethod(self._cls, name).definition

    def _listed(self, name: str, *arguments: object) -> object:
        def call(system: Any) -> object:
            result = getattr(system, name)(*arguments)
            # A generator runs within the call, so that its errors and its timeout are handled.
            return list(result) if isinstance(result, Iterator) else result

        return self._call(name, call)

    def _invalid(self, method: str, headline: str, help: str) -> AdapterFailure:
        return invalid_answer("invalid-events", headline, help, self.place(method))


def _problems(cls: type) -> Iterator[SpecError]:
    problem = partial(invalid_adapter, cls)
    if not callable(getattr(cls, "events", None)):
        yield problem("has an `events` that is not a method", "rename it")
    for name in RESERVED:
        if name not in _MEMBERS and hasattr(cls, name):
            yield problem(f"has both `events` and `{name}`", f"remove `{name}`: the code leads")
    weights = getattr(cls, "weights", {})
    if not are_weights(weights):
        yield problem("has invalid `weights`", 'give positive numbers: {"deliver": 10}')
        return
    for name in weights:
        if not inspect.isroutine(getattr(cls, name, None)):
            yield problem(f"has a weight for `{name}`, which is not a method", "correct the name")
