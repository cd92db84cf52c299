"""Lists what modelcheck checks in a model, but TLC does not check in its export."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import Enum
from typing import assert_never

from modelcheck.core.model.model import (
    AlwaysPossible,
    Invariant,
    Linearizable,
    Liveness,
    Model,
    Property,
    Reachable,
    Refinement,
    SequentiallyConsistent,
    StepProperty,
)
from modelcheck.engines.tla.fairness import has_too_many_arguments
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.text import listed


class OmissionKind(Enum):
    """The reasons for leaving something out. The values appear in JSON."""

    ALWAYS_POSSIBLE = "always-possible"
    REACHABLE = "reachable"
    RESULT = "result"
    GHOST_LOCALS = "ghost-locals"
    FAIRNESS = "fairness"
    REFINED_LIVENESS = "refined-liveness"
    STUTTERING_STEPS = "stuttering-steps"
    SCENARIO = "scenario"
    TWO_WRITES = "two-writes"
    INTERMEDIATE_BOUNDS = "intermediate-bounds"
    UNDEFINED = "undefined"


_PHRASES = {
    OmissionKind.ALWAYS_POSSIBLE: "{} (TLA+ has no `always possible`)",
    OmissionKind.REACHABLE: "{} (`reachable` needs a run of its own: see the configuration)",
    OmissionKind.RESULT: "{} (a step in TLA+ has no `result`)",
    OmissionKind.GHOST_LOCALS: "{} (a process has locals that only ghosts or properties read)",
    OmissionKind.FAIRNESS: "{} (an action is fair for too many arguments)",
    OmissionKind.REFINED_LIVENESS: "the liveness part of {}",
    OmissionKind.STUTTERING_STEPS: "{} on steps that change nothing",
    OmissionKind.SCENARIO: "the scenarios: {}",
    OmissionKind.TWO_WRITES: "conflicting writes within one action",
    OmissionKind.INTERMEDIATE_BOUNDS: "bounds of values that are not stored, such as arguments",
    OmissionKind.UNDEFINED: "undefined values at which TLC does not stop",
}


@frozen
class Omission:
    """Something that is left out. `name` is a property, a scenario or `deadlock`, or else ""."""

    kind: OmissionKind
    name: str = ""


def has_ghost_locals(model: Model) -> bool:
    """Return true if a variable is partly a ghost, so that no tuple of variables shows progress."""
    return any(variable.ghost_locals for variable in model.variables)


def why_left_out(prop: Property, model: Model) -> OmissionKind | None:
    """Return the reason for which no part of a property is exported, or None."""
    match prop:
        case AlwaysPossible():
            return OmissionKind.ALWAYS_POSSIBLE
        case StepProperty(reads_result=True):
            return OmissionKind.RESULT
        case Liveness() if has_ghost_locals(model):
            return OmissionKind.GHOST_LOCALS
        case Liveness() if has_too_many_arguments(model):
            return OmissionKind.FAIRNESS
        case Invariant() | StepProperty() | Reachable() | Liveness() | Refinement():
            return None
        case Linearizable() | SequentiallyConsistent():
            return None  # the whole model is rejected instead
        case _:
            assert_never(prop)


def omissions_of(model: Model) -> Iterator[Omission]:
    """Yield all that the export of a model leaves out."""
    for prop in model.properties:
        if (kind := why_left_out(prop, model)) is not None:
            yield Omission(kind, prop.name)
        elif isinstance(prop, Reachable):
            yield Omission(OmissionKind.REACHABLE, prop.name)
        elif isinstance(prop, Refinement) and prop.liveness:
            yield Omission(OmissionKind.REFINED_LIVENESS, prop.name)
        elif isinstance(prop, StepProperty):
            yield Omission(OmissionKind.STUTTERING_STEPS, prop.name)
    if has_ghost_locals(model):
        yield Omission(OmissionKind.GHOST_LOCALS, "deadlock")
    for scenario in model.scenarios:
        yield Omission(OmissionKind.SCENARIO, scenario.name)
    yield Omission(OmissionKind.TWO_WRITES)
    yield Omission(OmissionKind.INTERMEDIATE_BOUNDS)
    yield Omission(OmissionKind.UNDEFINED)


def omission_phrases(omissions: Sequence[Omission]) -> list[str]:
    """Put omissions into words, with one phrase for each kind."""
    names = {
        kind: [omission.name for omission in omissions if omission.kind is kind]
        for kind in OmissionKind
    }
    return [_PHRASES[kind].format(listed(names[kind])) for kind in OmissionKind if names[kind]]
