"""Says which goals a property has: what runs must reach, and a `limit` may therefore hide.

All code that examines a property beyond the limits selects by `liveness_of`, not by its class.
"""

from __future__ import annotations

from typing import Any, assert_never

from attrs import evolve

from modelcheck.core.model.model import (
    AlwaysPossible,
    Invariant,
    Linearizable,
    Liveness,
    Model,
    Obligation,
    Property,
    Reachable,
    Refinement,
    SequentiallyConsistent,
    StepProperty,
)
from modelcheck.core.model.terms import And, Call, Function, Read
from modelcheck.core.model.types import BOOL, Type
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import rebuilt
from modelcheck.support.identity_cache import cached_by_identity


def liveness_of(prop: Property | None) -> Liveness | None:
    """Return the goals of a property as lines about its own model; None if it has none.

    For `always possible P`, that is `always eventually P`, which only some runs have to meet.
    """
    match prop:
        case Liveness():
            return prop
        case AlwaysPossible():
            return _of_possibility(prop)
        case Refinement():
            return _of_refinement(prop) if abstract_lines(prop) else None
        case None | Invariant() | StepProperty() | Linearizable() | SequentiallyConsistent():
            return None
        case Reachable():  # one run decides it, and a limit only removes runs
            return None
        case _:
            assert_never(prop)


def abstract_lines(refinement: Refinement) -> list[tuple[Liveness, Obligation]]:
    """Return the liveness lines that a refinement claims, in the order of its `liveness_of`."""
    claimed = refinement.abstract.properties if refinement.liveness else ()
    return [(p, line) for p in claimed if isinstance(p, Liveness) for line in p.obligations]


def with_refined_liveness(model: Model) -> Model:
    """Return the model with its `liveness_of` in place of each refinement that has goals."""
    properties = (
        (liveness_of(prop) or prop) if isinstance(prop, Refinement) else prop
        for prop in model.properties
    )
    return evolve(model, properties=tuple(properties))


def with_only_goals_of(model: Model, name: str) -> Model:
    """Leave out the other properties with goals, and apply `with_refined_liveness`."""
    kept = (prop for prop in model.properties if prop.name == name or not liveness_of(prop))
    return with_refined_liveness(evolve(model, properties=tuple(kept)))


@cached_by_identity
def _of_possibility(prop: AlwaysPossible) -> Liveness:
    goal = And(prop.parts, type=BOOL, span=prop.span)
    line = Obligation("always eventually", (), None, goal, span=prop.span)
    return Liveness(prop.name, (line,), span=prop.span)


@cached_by_identity
def _of_refinement(refinement: Refinement) -> Liveness:
    # A function has names of its own, so the mapping captures no name of a line.
    mapped = [
        Function(
            variable.full_name,
            ((member, variable.owner.key),) if member and variable.owner.key else (),
            variable.type,
            term,
            span=term.span,
        )
        for variable, (member, term) in zip(
            refinement.abstract.variables, refinement.mapping, strict=True
        )
    ]
    done: dict[int, Any] = {}  # what is shared stays shared

    def concrete(part: Any) -> Any:
        if part is None or isinstance(part, str | int | Variable | Type):
            return part
        if isinstance(part, Read):
            members = () if part.index is None else (concrete(part.index),)
            return Call(mapped[part.variable.position], members, type=part.type, span=part.span)
        if id(part) not in done:
            done[id(part)] = rebuilt(part, concrete)
        return done[id(part)]

    lines = tuple(concrete(line) for _, line in abstract_lines(refinement))
    return Liveness(refinement.name, lines, doc=refinement.doc, span=refinement.span)
