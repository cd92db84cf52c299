"""Decides whether a mutant has the same runs as the original protocol, in one check.

It has if both start in the same states, and each action leads to the same successors from every
state that the original can reach. Steps that change no variable are ignored: without them a run
visits the same values, and has more of its fault budgets left.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import closing
from functools import lru_cache, partial
from operator import itemgetter

from attrs import evolve

from modelcheck.model.limits import Limits
from modelcheck.model.model import Action, Check, Model
from modelcheck.model.statements import Lose, Place
from modelcheck.model.stopping import OutOfTime, polling
from modelcheck.model.terms import Read
from modelcheck.model.values import State
from modelcheck.model.visit import walk
from modelcheck.native.engine import NotCompiled, OrderMatters, Run
from modelcheck.native.layout import Unsupported
from modelcheck.native.options import SearchOptions
from modelcheck.reference.semantics import Semantics

_MOST_KEPT = 50_000


def reachable_states(check: Check, is_over: Callable[[], bool]) -> list[State]:
    """List the reachable states of a check whose inferred bounds are known to suffice.

    Of states that differ only by a renaming of members, one may stand for all: no mutation treats
    members differently. Raises OutOfTime if the search does not finish.
    """
    try:
        return _stored_states(check, is_over, symmetry=True)
    except (OrderMatters, Unsupported):
        return _stored_states(check, is_over, symmetry=False)


def _stored_states(check: Check, is_over: Callable[[], bool], *, symmetry: bool) -> list[State]:
    options = SearchOptions(limits=Limits(), keep_going=True, symmetry=symmetry)
    try:
        run = Run(check, options, lambda _: is_over())
    except NotCompiled:
        raise OutOfTime from None
    with closing(run):
        if not run.explored.complete:
            raise OutOfTime
        depths = range(len(run.explored.levels))
        states = [run.unpack(code) for depth in depths for code in polling(run.codes(depth))]
        assert len(states) >= run.explored.counts.stored
        return states


class Original:
    """The unchanged protocol in one check, with which mutants are compared.

    searched  the model whose reachable states are `states`: the protocol's, perhaps with other
              sizes of its inferred bounds
    """

    def __init__(self, model: Model, searched: Model, states: Sequence[State]) -> None:
        self._model = model
        self._searched = searched
        self._states = states
        # The mutants of one action come one after the other, and need the same successors.
        self._successors = lru_cache(_MOST_KEPT)(partial(_successors, self._semantics(model)))

    def is_equivalent(self, mutant: Model) -> bool:
        """Return true if a mutant is shown to have the same runs. Raises OutOfTime.

        Cost: the interpreter executes each changed action in the states in which it can act
        differently, until it finds a difference.
        """
        original = self._model
        if _frame(original) != _frame(mutant):
            return False
        after = self._semantics(mutant)
        same_variables = original.variables == mutant.variables  # else `lose` has another effect
        for old, new in zip(original.actions, mutant.actions, strict=True):
            if old == new and (same_variables or not any(isinstance(e, Lose) for e in walk(old))):
                continue
            relevant = itemgetter(*_relevant_positions(original, old, new))
            for state in polling({relevant(e): e for e in reversed(self._states)}.values()):
                successors = self._successors(old.name, state)
                if successors is None or successors != _successors(after, old.name, state):
                    return False
        return True

    def _semantics(self, model: Model) -> Semantics:
        # A state has the number of its history, and the numbers belong to the searched model.
        return Semantics(evolve(model, history=self._searched.history))


def _frame(model: Model) -> object:
    """All that determines the runs of a model, apart from the bodies of its actions."""
    variables = [(each.full_name, each.type, each.ghost) for each in model.variables]
    actions = [(each.name, each.at_most, each.counter, each.fairness) for each in model.actions]
    return variables, actions, model.initial, model.init, model.constraint


def _relevant_positions(model: Model, *versions: Action) -> set[int]:
    """The entries of a state that the versions of an action can read or write; at least one."""
    positions = {0, *range(len(model.variables), model.history_position + bool(model.history))}
    for each in walk(versions):
        if isinstance(each, Read | Place):
            positions.add(each.variable.position)
        elif isinstance(each, Lose):
            positions |= {v.position for v in model.variables if v.owner.name == each.owner.name}
    return positions


def _successors(semantics: Semantics, action: str, state: State) -> set[State | str] | None:
    """The states that an action changes a state into, and the kinds of its runtime errors.

    None if an error may be due to an inferred bound, which would hide the real successor.
    """
    model = semantics.model
    variables, history = len(model.variables), model.history_position
    found: set[State | str] = set()
    for step in semantics.steps_of(action, state):
        if step.after is None:
            assert step.failure is not None
            if model.inferred:
                return None
            found.add(step.failure.kind)
        elif step.after[:variables] != state[:variables] or step.after[history:] != state[history:]:
            found.add(step.after)
    return found
