"""Writes random runs of a model as logs for `modelcheck conform`."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from pathlib import Path
from random import Random
from typing import Any

from modelcheck.core.model import types
from modelcheck.core.model.model import Model
from modelcheck.core.model.types import Type
from modelcheck.core.model.values import State, values_of
from modelcheck.engines.reference.semantics import ActionInstance, Semantics

Line = dict[str, Any]


def as_json(type_: Type, value: Any) -> Any:
    """Write a value as a log would. Members get names that the model does not know."""
    match type_:
        case types.Sort():
            return f"{type_.name.lower()}-{99 - value}.example.org"
        case types.Option(item):
            return as_json(item, value[0]) if value else None
        case types.Union(_, forms):
            form = forms[value[0]]
            pairs = zip(form.fields, value[1:], strict=True)
            fields = {field.name: as_json(field.type, each) for field, each in pairs}
            return {form.name: fields} if fields else form.name
        case types.Set(element) | types.Bag(element) | types.Seq(element):
            return [as_json(element, each) for each in value]
        case types.Map(key, item):
            entries = zip(values_of(key), value, strict=True)
            return {_key(key, k): as_json(item, each) for k, each in entries}
    return value


def _key(type_: Type, value: Any) -> str:
    data = as_json(type_, value)
    return data if isinstance(data, str) else json.dumps(data)


def variables(model: Model, state: State) -> dict[str, Any]:
    """Write all variables of a state, by the names that `after` uses."""
    found = {}
    for variable in model.visible_variables:
        value: Any = state[variable.position]
        key = variable.owner.key
        if key is None:
            found[variable.full_name] = as_json(variable.type, value)
            continue
        is_ambiguous = sum(each.name == variable.name for each in model.variables) > 1
        group = f"{variable.owner.name} " if is_ambiguous else ""
        for member, each in zip(values_of(key), value, strict=True):
            found[f"{group}{_key(key, member)}.{variable.name}"] = as_json(variable.type, each)
    return found


def arguments(step: ActionInstance) -> dict[str, Any]:
    """Write all arguments of a step."""
    pairs = zip(step.action.binders, step.arguments, strict=True)
    return {binder.name: as_json(binder.type, value) for binder, value in pairs}


def random_run(semantics: Semantics, random: Random, length: int) -> Iterator[Line]:
    """Yield a line for each step of a random run, with its arguments and the changed variables.

    The run ends early in a state that no step changes. Faults are rarer than other steps.
    """
    state = random.choice([each for each, error in semantics.initial_states() if error is None])
    before = variables(semantics.model, state)
    for _ in range(length):
        steps = list(semantics.progress_steps(state))
        if not steps or not semantics.is_within_constraint(state):
            return
        [step] = random.choices(steps, [1 if each.action.fault else 5 for each in steps])
        assert step.after is not None
        state = step.after
        now = variables(semantics.model, state)
        changed = {name: value for name, value in now.items() if value != before[name]}
        before = now
        yield {"step": step.action.name, "args": arguments(step), "after": changed}


def write_log(path: Path, lines: Iterable[Line]) -> Path:
    """Write JSON lines to a file, and return its path."""
    with path.open("w", encoding="utf-8") as file:
        file.writelines(f"{json.dumps(line)}\n" for line in lines)
    return path
