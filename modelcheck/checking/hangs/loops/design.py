"""A check's design without limits, as the searches and proofs for one liveness property use it."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from functools import cached_property

from attrs import evolve

from modelcheck.checking.hangs.loops.bounds import bounds_of
from modelcheck.checking.hangs.loops.flow import Flow
from modelcheck.checking.hangs.loops.known_steps import KnownSteps, known_steps
from modelcheck.checking.hangs.loops.opening import dense, sparse
from modelcheck.checking.hangs.loops.tables import TableSemantics, converted_state
from modelcheck.checking.hangs.unlimited import unlimited_design, without_idle_updates
from modelcheck.core.analysis.goals import liveness_of, with_only_goals_of
from modelcheck.core.model import statements as st
from modelcheck.core.model.model import (
    Action,
    AlwaysPossible,
    Check,
    Fairness,
    Initial,
    Liveness,
    Model,
)
from modelcheck.core.model.stuttering import may_change_history
from modelcheck.core.model.terms import literal
from modelcheck.core.model.types import Map, Range, Type
from modelcheck.core.model.values import State
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import walk
from modelcheck.engines.reference.semantics import Semantics


class Design:
    """The forms of one design.

    searched   the check's model, with its limits, and with only the one property
    model      the sparse design (`opening.py`), with its `liveness` and its `semantics`
    active     the same without the updates of the variables that are `idle`
    silent     the actions that may change the state unseen in `active`
    is_possibility  true if the goal only has to stay within reach (`graph/possible.py`)

    outgrown  as in `Flow`
    """

    def __init__(self, check: Check, name: str, outgrown: Collection[Range] = ()) -> None:
        prop = check.model.property(name)
        liveness = liveness_of(prop)
        assert liveness is not None
        self.check = check
        self.is_possibility = isinstance(prop, AlwaysPossible)
        self.searched = evolve(check.model, properties=(liveness,))
        if self.is_possibility:
            actions = tuple(map(_fair_for_each_argument, check.model.actions))
            self.searched = evolve(self.searched, actions=actions)
        self.flow = Flow(self.searched, liveness, outgrown)
        self.bounds = bounds_of(check, self.searched, self.flow)
        self.model = sparse(self.searched, self.bounds)
        (widened,) = self.model.properties
        assert isinstance(widened, Liveness)
        self.liveness = widened
        self.semantics = TableSemantics(self.model)
        unconstrained = evolve(self.model, constraint=None)
        actions, self.idle = without_idle_updates(
            unconstrained, set(range(len(self.model.variables)))
        )
        self.active = with_only_resets(evolve(unconstrained, actions=actions))
        self.silent = {action.name for action in self.model.actions if self._is_silent(action)}

    def _is_silent(self, action: Action) -> bool:
        dropped = [v for v in self.model.variables if v.position in self.idle and not v.ghost]
        return may_change_history(action) or any(
            any(map(line.resets, dropped))
            if isinstance(line, st.Lose)
            else isinstance(line, st.Assign | st.Change) and line.place.variable in dropped
            for line in walk(action, terms=False)
        )

    @cached_property
    def steps(self) -> dict[str, KnownSteps]:
        """The steps of `semantics` by action, for the searches that meet them again and again."""
        return known_steps(self.semantics)

    def only_grows(self, variable: Variable | None, collection: Type) -> bool:
        """Return true for a table, and a collection from which only a fault removes elements."""
        if isinstance(collection, Map):
            return True
        return variable is not None and variable.position not in self._shrinking

    @cached_property
    def _shrinking(self) -> set[int]:
        own = tuple(action for action in self.searched.actions if not action.fault)
        return {
            line.place.variable.position
            for line in walk(own, terms=False)
            if isinstance(line, st.Assign)
            or (isinstance(line, st.Change) and line.operator == "-=")
        }

    def initial_states(self) -> Iterator[State]:
        """Yield the initial states of the check, as the sparse design has them."""
        for state, failure in Semantics(self.searched).initial_states():
            if failure is None:
                yield converted_state(state, self.searched, self.model)

    def without_idle(self, state: State) -> State:
        """Return a state in which the idle variables have their first initial values."""
        return tuple(self._first[at] if at in self.idle else part for at, part in enumerate(state))

    @cached_property
    def _first(self) -> State:
        return next(self.initial_states())

    @property
    def is_opened(self) -> bool:
        """True if the design without limits has more keys or values than the check's types."""
        return bool(self.bounds.domains or self.bounds.keys or self.bounds.groups)

    def shown(self, highest: int | None) -> Model:
        """Return the model in which reports show a run: see `EndlessLoop.highest`."""
        model = with_only_goals_of(self.check.model, self.liveness.name)
        return unlimited_design(model) if highest is None else dense(model, self.bounds, highest)


def _fair_for_each_argument(action: Action) -> Action:
    """Make a graph list the steps of an action that surely change the state, as `enabled`."""
    fairness = Fairness(strong=True, per=tuple(range(len(action.binders))))
    return action if action.fault else evolve(action, fairness=fairness)


def with_only_resets(model: Model) -> Model:
    """Return a model with only the initial values that steps need, which `lose` assigns."""
    pairs = zip(model.variables, model.initial, strict=True)
    kept = (first if variable.volatile else Initial(literal(0)) for variable, first in pairs)
    return evolve(model, initial=tuple(kept))
