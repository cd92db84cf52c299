"""Translates the properties of a model, and its freedom from deadlock."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from typing import Literal, NamedTuple, TypeAlias

from attrs import evolve

from modelcheck.core.model.model import (
    EventPattern,
    Invariant,
    Liveness,
    Obligation,
    Property,
    Reachable,
    Refinement,
    StepProperty,
)
from modelcheck.engines.tla import build
from modelcheck.engines.tla import syntax as tla
from modelcheck.engines.tla.behaviour import TlaBehaviour
from modelcheck.engines.tla.binders import nested
from modelcheck.engines.tla.errors import has_history
from modelcheck.engines.tla.expressions import for_each_member, top_scope
from modelcheck.engines.tla.omissions import has_ghost_locals, why_left_out
from modelcheck.engines.tla.scope import TlaScope
from modelcheck.engines.tla.syntax import Expr, Operator

ExportedKind: TypeAlias = Literal[
    "invariant", "deadlock", "reachable", "step", "refines", "liveness"
]

_TEMPORAL_SIGNS = {"eventually": "<>", "always eventually": "[]<>", "eventually always": "<>[]"}


class TlaProperty(NamedTuple):
    """The definitions for one property. `ExportedProperty` describes the fields."""

    name: str
    kind: ExportedKind
    operator: Operator
    step: Operator | None = None
    initial: Operator | None = None


def translate_properties(behaviour: TlaBehaviour) -> Iterator[TlaProperty]:
    """Yield the properties that are not left out, and then deadlock. Raises SpecError."""
    model = behaviour.model
    for prop in model.properties:
        if why_left_out(prop, model) is None:
            yield _property(prop, behaviour)
    if not has_ghost_locals(model):
        yield _no_deadlock(behaviour)


def _property(prop: Property, behaviour: TlaBehaviour) -> TlaProperty:
    name = prop.name
    define = partial(Operator, name, doc=prop.doc)
    match prop:
        case Invariant() | Reachable():
            lines = build.all_of(map(behaviour.scope.of, prop.parts))
            predicate = define(behaviour.about_state(lines))
            if isinstance(prop, Invariant):
                return TlaProperty(name, "invariant", predicate)
            never = Operator(f"Never.{name}", build.negation(predicate))
            return TlaProperty(name, "reachable", never)
        case StepProperty():
            step = Operator(f"{name}.Step", _step_claim(prop, behaviour), doc=prop.doc)
            return TlaProperty(name, "step", Operator(name, _always(step, behaviour)), step)
        case Liveness():
            lines = build.all_of(
                _obligation(obligation, behaviour, behaviour.scope)
                for obligation in prop.obligations
            )
            if lines is tla.TRUE:  # all its domains are empty
                lines = tla.Prefixed("<>", behaviour.about_state(lines))
            return TlaProperty(name, "liveness", define(lines))
        case Refinement():
            initial, step = _refinement(prop, behaviour)
            whole = define(build.all_of([initial, _always(step, behaviour)]))
            return TlaProperty(name, "refines", whole, step, initial)
        case _:
            raise AssertionError("every other property is left out, or its model is rejected")


def _always(step: Operator, behaviour: TlaBehaviour) -> Expr:
    return tla.Prefixed("[]", tla.Subscripted("or stutters", step, behaviour.vars))


def _step_claim(prop: StepProperty, behaviour: TlaBehaviour) -> Expr:
    if prop.events is None:
        return build.all_of(map(behaviour.scope.of, prop.parts))

    def claim(event: EventPattern, arguments: Sequence[Expr]) -> Expr:
        names = {
            name: argument for name, argument in zip(event.names, arguments, strict=True) if name
        }
        return build.all_of(map(evolve(behaviour.scope, names=names).of, prop.parts))

    return build.all_of(
        behaviour.actions[event.action].every_step(partial(claim, event))
        for event in prop.events
        if event.action in behaviour.actions
    )


def _obligation(line: Obligation, behaviour: TlaBehaviour, outer: TlaScope) -> Expr:
    def claim(scope: TlaScope) -> Expr:
        if line.unstable is not None:
            return build.negation(_obligation(line.unstable, behaviour, scope))
        goal = behaviour.about_state(scope.of(line.goal))
        if line.premise is None:
            return tla.Prefixed(_TEMPORAL_SIGNS[line.kind], goal)
        goal = tla.Prefixed("[]", goal) if line.kind == "eventually always" else goal
        return tla.Infix(behaviour.about_state(scope.of(line.premise)), "~>", goal)

    def body(scope: TlaScope) -> Expr:
        assumed = build.all_of(_obligation(inner, behaviour, scope) for inner in line.assumed)
        return build.implies(assumed, claim(scope))

    def for_all(name: tla.Symbol, domain: Expr, inner: Expr) -> Expr:
        quantified = build.for_all(name, domain, inner)
        if quantified is tla.TRUE or build.has_elements(domain):
            return quantified
        # TLC rejects an empty quantifier among the conjuncts of a property, so `TRUE =>` hides it.
        # It also needs some temporal formula to be left when it has expanded the quantifier.
        trivial = tla.Prefixed("<>", behaviour.about_state(tla.TRUE))
        return tla.Infix(tla.TRUE, "=>", build.all_of([trivial, quantified]))

    return nested(line.binders, outer, for_all, body)


def _refinement(prop: Refinement, behaviour: TlaBehaviour) -> tuple[Operator, Operator]:
    """Return what a refinement claims of the initial states, and of each step.

    The abstract model is translated into the same module, with a definition for each variable.
    """
    if prop.abstract.history is not None:
        raise has_history(prop.abstract.history)
    mapping = {
        variable.position: Operator(
            f"{prop.name}.{variable.full_name}",
            for_each_member(variable, member, value, behaviour.scope),
        )
        for variable, (member, value) in zip(prop.abstract.variables, prop.mapping, strict=True)
    }
    # The mapping does not define the counters of faults, so their budgets do not apply.
    actions = tuple(evolve(action, at_most=None, counter=None) for action in prop.abstract.actions)
    scope = top_scope(behaviour.scope.sets, mapping)
    abstract = TlaBehaviour(evolve(prop.abstract, actions=actions), scope, prop.name)
    is_step = build.all_of([tla.WithPrime(abstract.type_ok), abstract.next])
    is_allowed = build.any_of([tla.Prefixed("UNCHANGED", abstract.vars), is_step])
    initial = evolve(abstract.init, body=behaviour.about_state(abstract.init.body))
    return initial, Operator(f"{prop.name}.Step", is_allowed)


def _no_deadlock(behaviour: TlaBehaviour) -> TlaProperty:
    progress = tla.Subscripted("and changes", behaviour.protocol_step, behaviour.visible)
    stops = behaviour.model.stops
    may_stop = tla.FALSE if stops is None else behaviour.scope.of(stops)
    body = behaviour.about_state(build.any_of([tla.Prefixed("ENABLED", progress), may_stop]))
    if behaviour.constraint is not None:
        # TLC checks invariants outside the constraint too, where no step is ever tried.
        body = build.implies(behaviour.constraint, body)
    doc = (
        "This replaces TLC's test for deadlock. Faults and stuttering steps are no progress,\n"
        "and a run may end where `stops when` holds or a `limit` stops a step that is progress."
    )
    return TlaProperty("deadlock", "deadlock", Operator("NoDeadlock", body, doc=doc))
