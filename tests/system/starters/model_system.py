"""A system under test that is an interpreter of a model, so it fits any adapter skeleton."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from typing import Any

from modelcheck import Record
from modelcheck.conformance.drive.adapters.python_adapter import _without_records
from modelcheck.conformance.drive.adapters.python_names import method_names
from modelcheck.core.model.model import Model
from modelcheck.core.model.plain import plain
from modelcheck.core.model.values import key_positions, show
from modelcheck.engines.reference.semantics import ActionInstance, Semantics

_MOST_OWN_STEPS = 20
"""The steps that the system takes by itself after one request."""


def filled_in(skeleton: type, model: Model, logs: list[list[dict[str, Any]]]) -> type:
    """Return the skeleton of `new adapter` with all its methods implemented by the model.

    logs  receives, for each run, its steps as `conform` reads them
    """
    semantics = Semantics(model)
    by_itself = getattr(skeleton, "by_itself", ())
    fair = [each.name for each in model.actions if each.name in by_itself and each.fairness]

    class System(skeleton):
        def __init__(self) -> None:
            self._state, _ = next(semantics.initial_states())
            self._log: list[dict[str, Any]] = []
            logs.append(self._log)
            self._settle()

        def start_in(self, initial: dict[str, object]) -> None:
            states = (state for state, _ in semantics.initial_states())
            self._state = next(
                state
                for state in states
                if initial.items() <= dict(_public_values(model, state)).items()
            )
            self._log.clear()
            self._settle()

        def observe(self) -> dict[str, object]:
            return dict(_public_values(model, self._state))

        def _steps(self, action: str) -> Iterator[ActionInstance]:
            return (e for e in semantics.steps_of(action, self._state) if e.after is not None)

        def _take(self, step: ActionInstance) -> None:
            self._state = step.after
            after = {name: value for name, value in self.observe().items() if _fits_a_log(value)}
            event = {"step": step.action.name, "args": _arguments(step), "after": after}
            self._log.append(_without_records(event))

        def _settle(self) -> None:
            for _ in range(_MOST_OWN_STEPS):
                step = next((each for action in fair for each in self._steps(action)), None)
                if step is None:
                    return
                self._take(step)

    def method(action: str) -> Callable[..., None]:
        def request(self: System, *arguments: object) -> None:
            for step in self._steps(action):
                if tuple(_arguments(step).values()) == arguments:
                    self._take(step)
                    self._settle()
                    return

        return request

    if not hasattr(skeleton, "start_in"):
        del System.start_in
    for action, name in method_names(model).items():
        if callable(getattr(skeleton, name, None)):
            setattr(System, name, method(action))
    return System


def _fits_a_log(value: object) -> bool:
    """Return false for a map with records as keys, which a log does not support."""
    return not (isinstance(value, Mapping) and any(isinstance(key, Record) for key in value))


def _arguments(step: ActionInstance) -> dict[str, object]:
    pairs = zip(step.action.binders, step.arguments, strict=True)
    return {binder.name: plain(binder.type, value) for binder, value in pairs}


def _public_values(model: Model, state: Any) -> Iterator[tuple[str, object]]:
    for variable in model.variables:
        if variable.private or variable.is_process:
            continue
        value, key = state[variable.position], variable.owner.key
        if key is None:
            yield variable.full_name, plain(variable.type, value)
            continue
        for member, position in key_positions(key).items():
            yield f"{show(key, member)}.{variable.name}", plain(variable.type, value[position])
