"""Lets a neighbour treat a key above those of a map as what it is: a number beyond a range.

The language calls that an undefined value. But a search reports only the first of those, so to
ignore them all would hide the real ones.
"""

from __future__ import annotations

from collections.abc import Container
from typing import Any

from attrs import evolve

from modelcheck.core.analysis.members import types_in
from modelcheck.core.model import statements as st
from modelcheck.core.model import terms as t
from modelcheck.core.model.model import Model
from modelcheck.core.model.types import Map, Range, Type, identity
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import rebuilt
from modelcheck.core.results.outcome import Outcome


def ranges_of_keys(model: Model) -> set[object]:
    """Return the `identity` of the keys of each map and group in the state of a model."""
    types = (part for variable in model.variables for part in types_in(variable.whole_type))
    return {identity(part.key) for part in types if isinstance(part, Map)}


def has_outgrown(outcome: Outcome, ranges: Container[object]) -> bool:
    """Return true if the first undefined value of a search is a key above one of these ranges."""
    failure = outcome["undefined"].failure
    return bool(failure and failure.outgrown and identity(failure.outgrown) in ranges)


def with_range_errors(model: Model, ranges: Container[object]) -> Model:
    """Return the model in which a key above one of these ranges is a `range` error."""
    done: dict[int, Any] = {}  # what is shared stays shared

    def checked(keys: Type | None, key: Any) -> Any:
        if not (isinstance(keys, Range) and isinstance(key.type, Range)):
            return key
        if identity(keys) not in ranges or key.type.high <= keys.high:
            return key
        fitting = Range(min(key.type.low, keys.low), keys.high)  # a call checks its arguments
        same = t.Function("key", (("key", fitting),), fitting, t.Name("key", type=fitting))
        return t.Call(same, (key,), type=fitting, span=key.span)

    def with_checks(node: Any) -> Any:
        match node:
            case t.Lookup(t.Typed(type=Map(keys)), key):
                return evolve(node, key=checked(keys, key))
            case t.Read(variable, index):
                return evolve(node, index=index and checked(variable.owner.key, index))
            case st.Place(variable, index, path):
                steps = (
                    evolve(step, key=checked(keys, step.key))
                    if isinstance(step, st.AtKey)
                    else step
                    for step, keys in zip(path, node.key_types(), strict=True)
                )
                member = index and checked(variable.owner.key, index)
                return evolve(node, index=member, path=tuple(steps))
        return node

    def copy(part: Any) -> Any:
        if part is None or isinstance(part, str | int | Variable | Model | Type):
            return part
        if id(part) not in done:
            done[id(part)] = with_checks(rebuilt(part, copy))
        return done[id(part)]

    return evolve(
        model,
        actions=copy(model.actions),
        properties=copy(model.properties),
        stops=copy(model.stops),
    )
