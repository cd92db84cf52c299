"""Decides whether a mutant has the same runs as the original protocol, in one check.

It has if both start in the same states, and each action leads to the same successors from every
state that the original can reach. Steps that change no variable are ignored: without them a run
visits the same values, and has more of its fault budgets left.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import closing
from functools import lru_cache, partial

from attrs import evolve

from modelcheck.core.model.model import Action, Check, Model
from modelcheck.core.model.statements import Guard, Lose, Place
from modelcheck.core.model.terms import Read, Truth
from modelcheck.core.model.values import State
from modelcheck.core.model.visit import walk
from modelcheck.core.results.control import Control
from modelcheck.engines.native.engine import NativeRun, NotCompiled, OrderMatters
from modelcheck.engines.native.layout import StateLayout, Unsupported, layout_of
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.search.stepper import Stepper
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import Limits
from modelcheck.support.stopping import OutOfTime, polling

MOST_INTERPRETED = 1_000
"""To compare an action in more states than this, compiling it takes less time than interpreting."""
_MOST_KEPT = 50_000


@frozen(eq=False)
class PackedStates:
    """States as integers, with the layout that decodes them."""

    codes: Sequence[int]
    layout: StateLayout


def reachable_states(check: Check, deadline: Deadline) -> PackedStates:
    """List the reachable states of a check whose inferred bounds are known to suffice.

    Symmetry reduction is sound here, because no mutation treats the members of a sort
    differently. Raises OutOfTime if the search does not finish.
    """
    try:
        return _stored_states(check, deadline, symmetry=True)
    except OrderMatters, Unsupported:
        return _stored_states(check, deadline, symmetry=False)


def _stored_states(check: Check, deadline: Deadline, *, symmetry: bool) -> PackedStates:
    options = SearchOptions(limits=Limits(), keep_going=True, symmetry=symmetry, is_reported=False)
    try:
        run = NativeRun(check, options, Control(deadline))
    except NotCompiled:
        raise OutOfTime from None
    with closing(run):
        if not run.explored.complete:
            raise OutOfTime
        depths = range(len(run.explored.levels))
        codes = [code for depth in depths for code in polling(run.codes(depth))]
        assert len(codes) >= run.explored.counts.stored
        return PackedStates(codes, run.prepared.lowered.layout)


class Original:
    """The unchanged protocol in one check, with which mutants are compared.

    searched  the model whose reachable states are `states`: the protocol's, in which the inferred
              bounds are no longer marked as such
    """

    def __init__(self, model: Model, searched: Model, states: PackedStates) -> None:
        self._model = model
        self._searched = searched
        self._states = states
        # The mutants of one action come one after the other, and need the same successors.
        self._successors = lru_cache(_MOST_KEPT)(partial(_successors, self._semantics(model)))
        self._stepper = lru_cache(1)(partial(_stepper, model))

    def is_equivalent(self, mutant: Model) -> bool:
        """Return true if a mutant is shown to have the same runs. Raises OutOfTime.

        Cost: each changed action is executed in the states in which it can act differently, until
        a difference is found. If these are many, the action and its mutant are compiled.
        """
        original = self._model
        if _outside_actions(original) != _outside_actions(mutant):
            return False
        after = self._semantics(mutant)
        same_variables = original.variables == mutant.variables  # else `lose` has another effect
        for old, new in zip(original.actions, mutant.actions, strict=True):
            if old == new and (same_variables or not any(isinstance(n, Lose) for n in walk(old))):
                continue
            for code in polling(self._states_to_interpret(mutant, old, new)):
                state = self._states.layout.unpack(code)
                successors = self._successors(old.name, state)
                if successors is None or successors != _successors(after, old.name, state):
                    return False
        return True

    def _states_to_interpret(self, mutant: Model, old: Action, new: Action) -> Iterator[int]:
        """Yield the states in which the interpreter must compare two versions of an action.

        Compiled code rules out those in which both have the same successors, and no runtime error.
        """
        layout = self._states.layout
        # States that agree on the bits that the action can read or write need only one comparison.
        entries = (
            layout.entries[position] for position in _relevant_positions(self._model, old, new)
        )
        relevant = sum(((1 << entry.bits) - 1) << entry.offset for entry in entries)
        codes = list({code & relevant: code for code in reversed(self._states.codes)}.values())
        can_compile = mutant.history is None and layout_of(mutant) == layout
        if len(codes) <= MOST_INTERPRETED or not can_compile:
            yield from codes
            return
        before = self._stepper(old.name).successors(codes)
        after = _stepper(mutant, new.name).successors(codes)
        for code, expected, found in zip(codes, before, after, strict=True):
            if expected is None or expected != found:
                yield code

    def _semantics(self, model: Model) -> Semantics:
        # A state has the number of its history, and the numbers belong to the searched model.
        return Semantics(evolve(model, history=self._searched.history))


def _stepper(model: Model, action: str) -> Stepper:
    """Compile one action. The others are only disabled, because their counters are in the state."""
    never = (Guard(Truth(False)),)
    actions = tuple(
        other_action
        if other_action.name == action
        else evolve(other_action, binders=(), body=never, process=None)
        for other_action in model.actions
    )
    return Stepper(evolve(model, actions=actions, properties=(), stops=None, constraint=None))


def _outside_actions(model: Model) -> object:
    """All that determines the runs of a model, apart from the bodies of its actions."""
    variables = [
        (variable.full_name, variable.type, variable.ghost, variable.ghost_locals)
        for variable in model.variables
    ]
    actions = [
        (action.name, action.budget, action.counter, action.fairness) for action in model.actions
    ]
    return variables, actions, model.initial, model.init, model.constraint


def _relevant_positions(model: Model, *versions: Action) -> set[int]:
    """The entries of a state that the versions of an action can read or write."""
    # A state has the variables, then the counters of faults, and then the history of calls, if the
    # model has one. All but the variables always count.
    positions = set(range(len(model.variables), model.history_position + bool(model.history)))
    for node in walk(versions):
        if isinstance(node, Read | Place):
            positions.add(node.variable.position)
        elif isinstance(node, Lose):
            positions |= {v.position for v in model.variables if v.owner.name == node.owner.name}
    return positions


def _successors(semantics: Semantics, action: str, state: State) -> set[State | str] | None:
    """The states that an action changes a state into, and the kinds of its runtime errors.

    None if an error may be due to an inferred bound, which would hide the real successor.
    """
    model = semantics.model
    variables = len(model.variables)
    history = model.history_position
    found: set[State | str] = set()
    for step in semantics.steps_of(action, state):
        if step.after is None:
            assert step.failure is not None
            if model.inferred:
                return None
            found.add(step.failure.kind)
        # The counters of faults lie between the two slices. A step that changes only these is
        # ignored.
        elif step.after[:variables] != state[:variables] or step.after[history:] != state[history:]:
            found.add(step.after)
    return found
