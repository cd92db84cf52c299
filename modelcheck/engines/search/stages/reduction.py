"""Builds the reduced model, whose runs follow one path of stages and reset the finished stages.

The reduced model has one more variable, the *current* stage. At first that is any root, and then it
is the stage of the last step. An action, a property or a line of `stops when` is *active* if its
home is the current stage or a descendant of it. Only what is active is enabled or checked. A
stage's first step resets the variables and fault counters that nothing active will read again.

T1 to T4 of `tree.py` are shown before the search. Two conditions are checked by the search itself,
in which a step that breaks one is a runtime error:

C1. No step of a stage is enabled while one of its children can start.
C2. When a stage starts, the lines of `stops when` are true whose home is its parent, or that have
    none. Each sibling can start without a fault, or its lines and its descendants' are true.

The outcome is used only if the search has met no runtime error and no deadlock. It is then right:

1. *Each reduced run is a run of the whole model.* The new guards only remove steps, and nothing
   active reads a variable that was reset. So whatever is active has the same value in both.

2. *Each run of the whole model has a reduced run for each home H, which is no longer.* Delete the
   steps of all stages but H and its ancestors. By T1 and T2 the rest is a run, and by T3 all that
   has the home H has the same value at its end. It is a reduced run, by induction on its steps. By
   T4, a stage starts after its parent. By C1, the parent then has no enabled step. It never has one
   again, because it reads only itself and its ancestors, for which the same is true.

3. So a predicate with a home is true, false or undefined in some state of the whole model exactly
   if it is so in a reduced state where it is active, and at the same least depth. That covers
   invariants, `reachable`, the tests for vacuity, enabled actions, limits, and runtime errors.
   For a violation at depth d, this needs C1 only in the levels that the search has expanded before.

4. *The whole model has no deadlock.* In one, no limit holds an action back, and some line of `stops
   when` is false. Take the reduced run for the home of that line, and extend it by any stuttering
   steps that start further stages on the way to the home. The current stage has no step. If no
   child can start, the reduced model has a deadlock. If one can, its first step breaks C2. The same
   goes for a line that is undefined. A stuttering step may change a ghost, so neither `stops when`
   nor a limit may read one.

The argument does not cover other kinds of property, which can observe the deleted steps, or a
constraint, by which one stage can stop another. A model that has any of them is not reduced.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from attrs import evolve

from modelcheck.core.analysis.equations import least_value
from modelcheck.core.analysis.members import sorts_in
from modelcheck.core.model import terms
from modelcheck.core.model.constant import constant
from modelcheck.core.model.model import Action, Initial, Invariant, Model, Property, Reachable
from modelcheck.core.model.statements import Assign, Change, Choice, Guard, Place, Statement
from modelcheck.core.model.terms import And, Not, Or, Read, Term, literal
from modelcheck.core.model.types import BOOL, Range, Set
from modelcheck.core.model.variables import Owner, Variable
from modelcheck.engines.search.stages.conditions import (
    all_of,
    any_of,
    is_enabled,
    only_where,
    parts_of_stops,
)
from modelcheck.engines.search.stages.forgetting import unneeded
from modelcheck.engines.search.stages.tree import Stage, StageTree

_SEARCH = Owner(".search", "single")  # no name in a file begins with a dot


def reduced_model(model: Model) -> Model | None:
    """Return the reduced model; None if the reduction does not apply, or would save nothing.

    Its states begin with the entries of a state of `model`. Its actions and properties have the
    same names, parameters and number of lines. Cost: a few traversals of the model.
    """
    if model.constraint is not None or model.history is not None or model.stops is None:
        return None
    if not all(isinstance(prop, Invariant | Reachable) for prop in model.properties):
        return None
    tree = StageTree(model)
    if not _multiplies_states(tree):
        return None
    stops_reads = (model.variables[position] for position in tree.anywhere.reads(model.stops))
    if any(variable.ghost or variable.ghost_locals for variable in stops_reads):
        return None
    reducer = _Reducer(tree)
    return reducer.model() if _multiplies_states(tree) else None


def _multiplies_states(tree: StageTree) -> bool:
    """Return true if the tree branches, or if a stage behind another goes on after it starts."""
    return any(len(tree.children(stage)) > 1 for stage in (None, *tree.stages)) or any(
        tree.parent(stage) and len(tree.openings(stage)) < len(stage.actions)
        for stage in tree.stages
    )


class _Reducer:
    """Rewrites the model of a tree, after it has added all readers to the tree."""

    def __init__(self, tree: StageTree) -> None:
        model = tree.model
        self._tree = tree
        self._held_back, self._stops = parts_of_stops(model)
        readers = (*model.actions, *model.properties, *self._held_back, *self._stops)
        tree.add_readers(readers)
        self._unneeded = unneeded(tree, readers)
        self._variables = list(model.variables)
        self._initial = list(model.initial)
        zero = Initial(literal(0))
        # No statement can reset the counter of a fault, so a variable takes its position.
        for fault in model.counters:
            assert fault.at_most is not None and fault.counter == len(self._variables)
            self._declare(f"fault_{fault.counter}", Range(0, fault.at_most), zero)
        numbers = Range(0, len(tree.stages) - 1)
        roots = terms.SetOf(tuple(map(self._number, tree.children(None))), type=Set(numbers))
        self._current = self._declare("current", numbers, Initial(choice=terms.Values(roots)))
        self._broken = self._declare("broken_conditions", Range(0, 0), zero)
        self._lets_child_start = {stage: self._some_child_can_start(stage) for stage in tree.stages}

    def model(self) -> Model:
        """Build the reduced model."""
        model = self._tree.model
        # A limit of a stage that has not started must not excuse the deadlock of its sibling.
        held_back = (And((self._is_at_home(condition), condition)) for condition in self._held_back)
        stops = all_of(Or((Not(self._is_active(line)), line)) for line in self._stops)
        return evolve(
            model,
            owners=(*model.owners, _SEARCH),
            variables=tuple(self._variables),
            initial=tuple(self._initial),
            actions=tuple(map(self._action, model.actions)),
            properties=tuple(map(self._property, model.properties)),
            stops=Or((*held_back, stops)),
            declared_stops=stops,
            shown=(),
            scenarios=(),
        )

    def _declare(self, name: str, type_: Range, initial: Initial) -> Variable:
        self._variables.append(Variable(name, _SEARCH, type_, len(self._variables)))
        self._initial.append(initial)
        return self._variables[-1]

    def _property(self, prop: Property) -> Property:
        assert isinstance(prop, Invariant | Reachable)
        return only_where(self._is_active(prop), prop)

    def _action(self, action: Action) -> Action:
        guards = [Guard(self._is_active(action))]
        updates: list[Statement] = []
        if action.counter is not None and action.at_most is not None:
            counter = self._variables[action.counter]
            guards.append(Guard(terms.Compare("<", (_read(counter),), (literal(action.at_most),))))
            updates.append(_increment(counter))
        if (stage := self._tree.owner(action)) is not None:
            if self._tree.children(stage):
                updates.append(self._error_if(self._lets_child_start[stage]))  # C1
            parent = self._tree.parent(stage)
            if parent and any(opening is action for opening in self._tree.openings(stage)):
                updates.append(Choice(self._is_at([parent]), tuple(self._start(stage, parent))))
        first = 0 if action.control_guard is None else 1  # the engines look for that guard there
        body = (*action.body[:first], *guards, *action.body[first:], *updates)
        return evolve(action, body=body, at_most=None, counter=None)

    def _start(self, stage: Stage, parent: Stage) -> Iterator[Statement]:
        """Yield what the first step of a stage does in addition."""
        yield self._error_if(Not(all_of(self._leaves_no_deadlock(stage, parent))))  # C2
        yield Assign(_place(self._current), self._number(stage))
        for position in sorted(self._unneeded[stage] - self._unneeded[parent]):
            variable = self._variables[position]
            # Any value would do. The least one of a sort would single out a member, though.
            least = None if sorts_in(variable.type) else least_value(variable.type)
            value = self._tree.initial.get(position, least)
            if value is not None and variable.owner.key is None:
                yield Assign(_place(variable), constant(variable.type, value))

    def _leaves_no_deadlock(self, stage: Stage, parent: Stage) -> Iterator[Term]:
        tree = self._tree
        lines = [(line, tree.home(line) or parent) for line in self._stops]
        yield self._named(
            "may_stop", parent, all_of(line for line, home in lines if home is parent)
        )
        for sibling in tree.children(parent):
            if sibling is not stage:
                can_start = (
                    is_enabled(opening) for opening in tree.openings(sibling) if not opening.fault
                )
                may_stop = all_of(line for line, home in lines if sibling in tree.path_to(home))
                yield self._named("is_not_stuck", sibling, Or((*can_start, may_stop)))

    def _some_child_can_start(self, stage: Stage) -> Term:
        tree = self._tree
        openings = (action for child in tree.children(stage) for action in tree.openings(child))
        return self._named("lets_child_start", stage, any_of(map(is_enabled, openings)))

    def _named(self, name: str, stage: Stage, predicate: Term) -> Term:
        """Make a function of a predicate, so that its local names cannot clash with an action's."""
        function = terms.Function(f"{stage.actions[0].name}.{name}", (), BOOL, predicate)
        return terms.Call(function, (), type=BOOL)

    def _error_if(self, condition: Term) -> Statement:
        return Choice(condition, (_increment(self._broken),))

    def _is_active(self, reader: object) -> Term:
        home = self._tree.home(reader)
        return terms.Truth(True) if home is None else self._is_at(self._tree.path_to(home))

    def _is_at_home(self, reader: object) -> Term:
        home = self._tree.home(reader)
        return terms.Truth(True) if home is None else self._is_at([home])

    def _is_at(self, stages: Iterable[Stage]) -> Term:
        numbers = terms.SetOf(tuple(map(self._number, stages)), type=Set(self._current.type))
        return terms.In(_read(self._current), numbers)

    def _number(self, stage: Stage) -> Term:
        return literal(self._tree.stages.index(stage))


def _read(variable: Variable) -> Term:
    return Read(variable, type=variable.type)


def _place(variable: Variable) -> Place:
    return Place(variable, type=variable.type)


def _increment(variable: Variable) -> Statement:
    return Change(_place(variable), "+=", literal(1))
