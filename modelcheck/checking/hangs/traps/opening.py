"""Builds the open model of a check, if that stands for the design that was searched."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import NamedTuple

from attrs import evolve

from modelcheck.core.analysis.fingerprint import digest
from modelcheck.core.analysis.goals import with_refined_liveness
from modelcheck.core.analysis.limits import without_limits
from modelcheck.core.analysis.members import types_in
from modelcheck.core.model.capacities import Inferred
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.open_model import OpenModel, TypeBound, limits_of
from modelcheck.core.model.statements import Bind, Guard, Statement
from modelcheck.core.model.terms import (
    Call,
    Function,
    MapOf,
    Number,
    Parameter,
    SeqOf,
    SetOf,
    Typed,
)
from modelcheck.core.model.types import Bag, Int, Range, Seq, Set, Type, Union
from modelcheck.core.model.visit import dependence, dependencies, names_read, walk
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.language.loading.long_chains import rejecting_long_chains
from modelcheck.language.resolve.instance import instantiate
from modelcheck.language.resolve.open_model import open_model
from modelcheck.support.diagnostics import SpecError


class CannotOpen(Exception):
    """The check has no open model. The argument is the reason, as a sentence for users."""


def require_design_of_file(check: LoadedCheck, name: str) -> None:
    """Raise CannotOpen if the check's model was changed in a way that matters to a property."""
    model = check.model
    with rejecting_long_chains():
        own = instantiate(check.file.resolved, check.name, check.overrides, _sizes(model)).model
    if _design(with_refined_liveness(own), name) != _design(model, name):
        raise CannotOpen("the model that was searched is not that of the file")


def _design(model: Model, name: str) -> str:
    return digest((model.variables, _actions(model), model.find_property(name)))


def _actions(model: Model) -> tuple[Action, ...]:
    return tuple(action for action in model.actions if not action.fault)


def _sizes(model: Model) -> dict[Inferred, int]:
    """Return the sizes that the search has given to the inferred bounds."""
    nodes = (node for node in walk((model.actions, model.properties)) if isinstance(node, Typed))
    used = (*(node.type for node in nodes), *(variable.type for variable in model.variables))
    types = {id(type_): type_ for type_ in used}
    sizes = {}
    for part in (part for type_ in types.values() for part in types_in(type_)):
        if isinstance(part, Range | Set | Bag | Seq) and part.inferred is not None:
            sizes[part.inferred] = -part.low if isinstance(part, Range) else part.bound or 0
    return sizes


class Opening(NamedTuple):
    """What to leave open: the parameters of some actions' limits, and some bounds of types."""

    actions: frozenset[str]
    bounds: tuple[TypeBound, ...] = ()


def opened(check: LoadedCheck, name: str, opening: Opening) -> OpenModel:
    """Build the open model for a property. Raises CannotOpen."""
    limits = {limit.limit or "" for limit in _limits(check.model, opening.actions)}
    named = set(check.limit_parameters(limits))
    made = _built(check, name, named, opening.bounds)
    # A limit may name a parameter only in a type, as in `has_rows(a: Attempt)`. To raise that one
    # raises no limit. It might give a group further members, about which no fact is known.
    if (deciding := named & _deciding(made.model, opening.actions)) != named:
        made = _built(check, name, deciding, opening.bounds)
    if _layout(made.model) != _layout(check.model):
        raise CannotOpen("a higher limit gives the model other variables")
    if (constant := _shared_constant(made.model, opening.actions)) is not None:
        raise CannotOpen(
            f"both a limit and the design read `{constant}`; make it a number parameter of the file"
        )
    return evolve(made, unlimited=opening.actions)


def _built(
    check: LoadedCheck, name: str, parameters: Collection[str], bounds: Sequence[TypeBound]
) -> OpenModel:
    try:
        with rejecting_long_chains():
            made = open_model(
                check.file.resolved,
                check.name,
                check.overrides,
                check.numbers,
                goal=name,
                opened=parameters,
                widened=bounds,
            )
    except SpecError as error:
        problem = error.diagnostics[0].headline
        raise CannotOpen(f"the model cannot be built for every limit: {problem}") from None
    return evolve(made, model=with_refined_liveness(made.model))


def _deciding(model: Model, actions: Collection[str]) -> set[str]:
    """Return the open parameters that can change the truth of these actions' limits."""
    waiting: list[object] = [_with_lets(a) for a in model.actions if a.name in actions]
    called = set[Function]()
    found = set[str]()
    while waiting:
        for node in walk(waiting.pop(), called=False):
            if isinstance(node, Parameter):
                found.add(node.name)
            elif isinstance(node, MapOf):
                found |= dependencies(node.type)
            elif isinstance(node, Call) and node.function not in called:
                called.add(node.function)
                waiting.append(node.function.body)
    return found


def _with_lets(action: Action) -> tuple[Statement, ...]:
    """Return the limits of an action, and the `let` lines that they read."""
    lines: tuple[Statement, ...] = tuple(limits_of(action))
    for line in reversed(action.guards):
        if isinstance(line, Bind) and line.name in names_read(lines):
            lines += (line,)
    return lines


def _limits(model: Model, actions: Collection[str]) -> tuple[Guard, ...]:
    return tuple(line for a in model.actions if a.name in actions for line in limits_of(a))


def _layout(model: Model) -> list[object]:
    """Describe the variables without their bounds. The facts of a trap rely only on this."""

    def structure(part: Type) -> object:
        if isinstance(part, Union):
            return [(v.name, [field.name for field in v.fields]) for v in part.variants]
        return Int if isinstance(part, Range) else type(part)

    return [(v.full_name, list(map(structure, types_in(v.whole_type)))) for v in model.variables]


def _shared_constant(model: Model, actions: Collection[str]) -> str | None:
    """Return a named constant that is not open, although a limit and other code both read it.

    An example is the argument of a module, `MAX = 2`. To raise that limit changes the other code.
    """

    def constants(part: object) -> set[str]:
        nodes = (node for node in walk(part) if isinstance(node, Number | SeqOf | SetOf | Call))
        named = ((n.span.text, n) for n in nodes if n.span and n.span.text.isidentifier())
        return {name for name, node in named if dependence(node) is None}

    if not (in_limits := constants(_limits(model, actions))):
        return None
    design = (_actions(without_limits(model)), model.properties)
    return min(in_limits & constants(design), default=None)
