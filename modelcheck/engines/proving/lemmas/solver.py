"""Asks whether a claim is inductive relative to others in a finite instance; caches unsat cores."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence

from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, Goal
from modelcheck.core.model.values import State
from modelcheck.engines.proving.lemmas.instance import FiniteInstance
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.steps import Steps
from modelcheck.support.lazy_attrs import frozen


@frozen
class Cti:
    """A counterexample to induction (CTI) in a finite instance.

    goal    what is broken: a goal or a candidate of the proof for any size
    before  None if `after` is an initial state
    action  None if there is no step, or if it ends in a runtime error
    """

    goal: Goal
    instance: FiniteInstance
    before: State | None
    action: str | None
    after: State


class Solver:
    """The steps of one instance. All invariants are given as they are in the proof for any size.

    goals  what is to be proved; the invariants among them are assumed before each step
    known  invariants that are already proved
    only   the name of the one action to encode; None for all

    Raises Unsupported and OutOfTime.
    """

    def __init__(
        self,
        instance: FiniteInstance,
        goals: Sequence[Goal],
        known: tuple[Invariant, ...],
        options: ProofOptions,
        only: str | None = None,
    ) -> None:
        self.instance = instance
        assumed = instance.instantiated(tuple(goals)), instance.instantiated(known)
        self._steps = Steps(instance.proof, instance.encoding, *assumed, options, only)
        self._goal: Goal = NO_RUNTIME_ERRORS
        """What the solver was last asked about."""
        self._cores = defaultdict[int, list[list[int]]](list)
        """For each goal, the sets of assumptions that are known to suffice, all by `id`."""

    def core(self, goal: Goal, assumed: Sequence[Invariant]) -> list[int] | None:
        """Return the indices of assumptions that keep steps from violating the goal.

        Return None if it is violated despite all of them. `cti` then shows how.
        """
        index = {id(assumption): number for number, assumption in enumerate(assumed)}
        for known in reversed(self._cores[id(goal)]):
            if all(assumption_id in index for assumption_id in known):
                return [index[assumption_id] for assumption_id in known]
        self._goal = goal
        # The instance keeps a reference to all that it has instantiated, so no `id` is reused.
        instantiated = self.instance.instantiated
        core = self._steps.ask(instantiated(goal), [instantiated(a) for a in assumed])
        if core is not None:
            self._cores[id(goal)].append([id(assumed[number]) for number in core])
        return core

    def cti(self) -> Cti:
        """Return a counterexample with small sets, after `core` has returned None."""
        return Cti(self._goal, self.instance, *self._steps.counterexample())
