"""Proves that the goal of an `always possible` property is out of reach at the end of a run."""

from __future__ import annotations

from modelcheck.checking.loops.design import Design
from modelcheck.checking.loops.goals import LoopGoal
from modelcheck.checking.loops.open_bounds import has_passed_a_bound
from modelcheck.checking.loops.proof.induction import require_run
from modelcheck.checking.loops.proof.numbers import NotProved
from modelcheck.core.analysis.limits import without_limits
from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.terms import Typed
from modelcheck.core.model.values import State
from modelcheck.core.model.visit import walk
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.nearby import Nearby
from modelcheck.engines.reference.semantics import ActionInstance

_MOST_STATES = 200


def is_dead_end(design: Design, goal: LoopGoal, run: Trace) -> bool | None:
    """Search all that actions can do after a run; None if it finds no goal, but proves nothing.

    Raises NotProved at a runtime error, and if the run has passed a bound that the design mentions.
    """
    semantics, bounds = design.semantics, design.bounds
    own = walk((without_limits(design.searched).actions, design.searched.properties))
    places = {node.span for node in own if isinstance(node, Typed)}
    has_mention = bounds.variables or not places.isdisjoint(bounds.mentions | bounds.doubtful)
    if has_mention and has_passed_a_bound(design, run):
        raise NotProved("a higher bound may keep the goal within reach")
    require_run(semantics, design.searched, run)

    def steps_from(state: State) -> list[ActionInstance]:
        steps = [step for step in semantics.successors(state) if not step.action.fault]
        if any(step.after is None for step in steps):
            raise NotProved("a step has a runtime error")
        return steps

    nearby = Nearby([run.states[-1]], steps_from, _MOST_STATES)
    try:
        if any(goal.is_met(semantics, state) for state, _ in nearby):
            return False
    except Failed:
        raise NotProved("the goal is undefined") from None
    return None if nearby.is_cut or has_mention else True
