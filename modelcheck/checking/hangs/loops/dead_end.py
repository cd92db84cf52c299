"""Proves that the goal of an `always possible` property is out of reach at the end of a run."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from random import Random

from modelcheck.checking.hangs.loops.design import Design
from modelcheck.checking.hangs.loops.goals import LoopGoal
from modelcheck.checking.hangs.loops.open_bounds import has_passed_a_bound
from modelcheck.checking.hangs.loops.proof.induction import require_run
from modelcheck.checking.hangs.loops.proof.numbers import NotProved
from modelcheck.core.analysis.limits import without_limits
from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.terms import Typed
from modelcheck.core.model.values import State
from modelcheck.core.model.visit import walk
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.nearby import Nearby
from modelcheck.engines.reference.semantics import ActionInstance
from modelcheck.support.stopping import poll

_MOST_STATES = 200
_MOST_FAR_STATES = 1_000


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
        further = _far_states(run.states[-1], steps_from) if nearby.is_cut else ()
        if any(goal.is_met(semantics, state) for state in further):
            return False
    except Failed:
        raise NotProved("the goal is undefined") from None
    return None if nearby.is_cut or has_mention else True


def _far_states(
    start: State, steps_from: Callable[[State], list[ActionInstance]]
) -> Iterator[State]:
    """Yield the states of a seeded run that visits none twice. A goal may follow a long wait."""
    random, seen, path = Random(0), {start}, [start]
    while path and len(seen) < _MOST_FAR_STATES:
        poll()
        new = [s.after for s in steps_from(path[-1]) if s.after is not None and s.after not in seen]
        if not new:
            path.pop()
            continue
        path.append(state := random.choice(new))
        seen.add(state)
        yield state
