"""Chooses the covered sets of a model, and builds its variant: see the docstring of the package."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from attrs import evolve

from modelcheck.core.analysis.covering.actions import (
    Covered,
    Trait,
    covered_forms,
    lost_by,
    updates_in,
)
from modelcheck.core.analysis.covering.errors import Exposer
from modelcheck.core.analysis.covering.refusal import Obstacle, Refusal, Refused
from modelcheck.core.analysis.covering.sets import CoveredSets
from modelcheck.core.analysis.dependencies import positions_read
from modelcheck.core.analysis.monotonicity import Direction
from modelcheck.core.analysis.possible_errors import errors_of, may_be_missing
from modelcheck.core.model.model import Action, Invariant, Model, Property, Reachable, StepProperty
from modelcheck.core.model.statements import Bind, Change, Guard, Statement
from modelcheck.core.model.terms import And, Exists, Let, MapOf, SetOf, Term, Truth
from modelcheck.core.model.types import Map, Set, Sort, Type
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import conjuncts


def set_in(type_: Type) -> Set | None:
    """Return the type itself if it is a set, or that of the sets in a map; otherwise None."""
    if isinstance(type_, Map):
        return set_in(type_.value)
    return type_ if isinstance(type_, Set) else None


def sets_of_messages(model: Model) -> list[Variable]:
    """Return the sets that are in a channel, or from which an action chooses a parameter."""
    domains = tuple(binder.domain for action in model.actions for binder in action.binders)
    chosen = positions_read(domains)
    sets = (v for v in model.variables if set_in(v.type) and not v.ghost)
    return [v for v in sets if v.owner.kind == "channel" or v.position in chosen]


class ChosenSets(NamedTuple):
    """The variant of a model, and why it lacks some sets of messages. None if it covers none."""

    variant: Variant | None
    refusals: tuple[Refusal, ...]


def choose(model: Model, excluded: Collection[int] = ()) -> ChosenSets:
    """Cover as many sets as the conditions allow, those of messages first.

    excluded  the positions of variables that must stay in the core

    Cost: a few traversals of the model for each set.
    """
    messages = sets_of_messages(model)
    others = [v for v in model.variables if set_in(v.type) and v not in messages]
    variant: Variant | None = None
    refusals: dict[Variable, Refusal] = {}
    left = [variable for variable in (*messages, *others) if variable.position not in excluded]
    # A set that is copied into another one can be covered only after that, hence the second try.
    for variable in left * 2:
        covered: frozenset[int] = variant.covered if variant else frozenset()
        is_first = variable not in refusals
        may_help = is_first or refusals[variable].obstacle is Obstacle.UPDATE
        is_copied = any(refusal.obstacle is Obstacle.UPDATE for refusal in refusals.values())
        is_of_use = bool(covered) or variable in messages or is_copied
        if variable.position in covered or not (may_help and is_of_use):
            continue
        try:
            variant = Variant(model, covered | {variable.position})
            refusals.pop(variable, None)
        except Refused as refused:
            refusals[variable] = Refusal(variable.full_name, refused.obstacle, refused.span)
    if variant and variant.covered.isdisjoint(variable.position for variable in messages):
        variant = None
    return ChosenSets(
        variant, tuple(refusals[v] for v in messages if v in refusals and not _is_roster(v))
    )


class Variant:
    """What is searched if the variables at these positions are covered. Raises Refused.

    model         the variant. Its last actions may be copies, with the names of earlier ones
    traits        those of each of its actions
    losses        the actions of the original that only remove covered elements
    omitted       the names of those whose steps the variant lacks
    blocking      the sets whose elements can stop a step, or make `stops when` false
    stays_stopped  true if more elements cannot make `stops when` false
    checks_cores  true if a line may be false, or a goal true, only with fewer elements
    irrefutable   the names of the goals that may be reached although the search misses them
    must_hold     the names of the invariants that hide no runtime error only if they hold
    """

    def __init__(self, model: Model, covered: Collection[int]) -> None:
        self.covered = frozenset(covered)
        self._sets = sets = CoveredSets(self.covered)
        self._exposer = Exposer(sets)
        possible = (action for action in model.actions if action.at_most != 0)
        self.losses = [a for a in possible if set() < lost_by(a) <= self.covered]
        self._lossy = {p for loss in self.losses if loss.at_most is None for p in lost_by(loss)}
        self.omitted = {loss.name for loss in self.losses if _has_no_effect(loss, model)}
        self.checks_cores = False
        self.irrefutable: set[str] = set()
        self.must_hold: set[str] = set()
        if model.constraint is not None and sets.read_by(model.constraint):
            raise Refused(Obstacle.CONSTRAINT, model.constraint.span)
        for variable in (model.variables[position] for position in covered):
            if variable.volatile and not _is_empty(model.initial[variable.position].value):
                raise Refused(Obstacle.UPDATE, variable.span)
        forms = list(self._forms(model))
        properties = tuple(map(self._property, model.properties))
        self._check_stops(model)
        self.model = evolve(model, actions=tuple(f.action for f in forms), properties=properties)
        self.traits = [form.traits for form in forms]
        self.stays_stopped = sets.of(model.stops, {}) in Direction.UP
        self.blocking = set[int]().union(*(form.blocking for form in forms))
        if not self.stays_stopped:
            self.blocking |= sets.read_by(model.stops)

    @property
    def may_deadlock(self) -> bool:
        """False if `stops when` allows any state."""
        return Truth(True) not in (self.model.stops, self.model.declared_stops)

    def _forms(self, model: Model) -> Iterator[Covered]:
        copies: list[Covered] = []
        for action in model.actions:
            if action.at_most == 0 or action.name in self.omitted:
                disabled = evolve(action, binders=(), body=(Guard(Truth(False)),), process=None)
                # The limits of a model are numbered in the order of its actions.
                yield Covered(action if action.at_most == 0 else disabled, Trait.FAULT)
                if action.name in self.omitted:
                    probe = evolve(disabled, at_most=None, counter=None, body=self._probe(action))
                    copies.append(Covered(probe, Trait.FAULT))
            else:
                first, *others = covered_forms(action, self._sets, self._exposer, self._lossy)
                copies += others
                yield first
        yield from copies

    def _probe(self, loss: Action) -> tuple[Guard]:
        """Return the body of a copy that changes nothing, and is enabled wherever a loss may be."""
        choices, names = self._sets.of_choices(loss.binders, {})
        if choices not in Direction.UP:
            return (Guard(Truth(True)),)
        enabling = self._weakened(loss.guards, names)
        return (Guard(Exists(loss.binders, enabling) if loss.binders else enabling),)

    def _weakened(self, guards: Sequence[Statement], names: Mapping[str, Direction]) -> Term:
        """Join guards into a condition, without the parts that more elements can make false."""
        if not guards:
            return Truth(True)
        line, *later = guards
        if isinstance(line, Bind):
            rest = self._weakened(later, {**names, line.name: self._sets.of(line.value, names)})
            return Let(line.name, line.value, rest, type=rest.type)
        assert isinstance(line, Guard)
        kept = (p for p in conjuncts(line.condition) if self._sets.of(p, names) in Direction.UP)
        return And((*kept, self._weakened(later, names)))

    def _property(self, prop: Property) -> Property:
        if not self._sets.read_by(prop):
            return prop
        if isinstance(prop, Invariant):
            return self._invariant(prop)
        if not isinstance(prop, Reachable):
            raise Refused(Obstacle.STEP_PROPERTY, prop.span)
        way = self._sets.of(prop.parts, {})
        if way is Direction.UNKNOWN:
            self.irrefutable.add(prop.name)
        elif way is Direction.DOWN:
            self.checks_cores = True
        return evolve(prop, parts=self._exposer.exposed(And(prop.parts), {}, prop.span).operands)

    def _invariant(self, prop: Invariant) -> Invariant:
        for line in prop.parts:
            way = self._sets.of(line, {})
            if way is Direction.UNKNOWN:
                raise Refused(Obstacle.MIXED_LINE, line.span)
            if way is Direction.UP:
                if not self._sets.read_by(line) <= self._lossy:  # as for a guard, this is for speed
                    raise Refused(Obstacle.NO_LOSS, line.span)
                self.checks_cores = True
        if errors_of(prop):
            self.must_hold.add(prop.name)
        lines = (self._exposer.exposed(line, {}, line.span, value=True) for line in prop.parts)
        return evolve(prop, parts=tuple(lines))

    def _check_stops(self, model: Model) -> None:
        read = self._sets.read_by(model.declared_stops)
        has_ghost = any(model.variables[p].ghost for p in self._sets.read_by(model.stops))
        if has_ghost or (read and errors_of(model.declared_stops)):
            raise Refused(Obstacle.HIDDEN_ERROR, model.stop_lines.own)


def _is_roster(variable: Variable) -> bool:
    """Return true for a node's set of members. Its few subsets never make a search too large."""
    set_ = set_in(variable.type)
    return variable.owner.kind != "channel" and set_ is not None and isinstance(set_.element, Sort)


def _is_empty(value: Term | None) -> bool:
    return _is_empty(value.body) if isinstance(value, MapOf) else value == SetOf(())


def _has_no_effect(loss: Action, model: Model) -> bool:
    """Return true if no verdict depends on the step of a loss, apart from the state after it."""
    watchers = (prop for prop in model.properties if isinstance(prop, StepProperty))
    places = (update.place for update in updates_in(loss.body) if isinstance(update, Change))
    return not (
        errors_of(loss)
        or any(map(may_be_missing, places))
        or any(isinstance(line, Guard) and line.limit for line in loss.body)
        or any(prop.events_of(loss.name) for prop in watchers)
    )
