"""Tells whether a run that was recorded as a hang still misses a goal.

A record names neither the line of its property nor the values of the `forall` variables, and its
run may miss several goals. So each of them is tried, and one that is still missed is enough.

Callers pass the model through `with_refined_liveness`, so a refinement needs no case of its own.
"""

from __future__ import annotations

from collections.abc import Iterator

from attrs import evolve

from modelcheck.checking.hangs.limit_marks import marked_in
from modelcheck.checking.hangs.traps.find import FoundTrap, find_trap
from modelcheck.core.model.model import Liveness, Model
from modelcheck.core.model.values import State
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.blocked import Goal, can_reach_goal, missed_goal
from modelcheck.engines.reference.lasso import lasso_violations
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.deadline import Deadline

MOST_STATES = 20_000
"""The states that `stays_missed` explores for one goal, which takes the interpreter seconds."""


def as_lasso(trace: Trace) -> Trace:
    """A run without a loop is taken to stay in its last state for ever."""
    return evolve(trace, loop=len(trace.states) - 1) if trace.loop is None else trace


def missed_goals(model: Model, result: PropertyResult) -> Iterator[PropertyResult]:
    """Yield the result with the `part` and `binding` of each goal that its run misses."""
    claim = model.property(result.name)
    if not isinstance(claim, Liveness):
        yield result
        return
    assert result.trace is not None
    for line, binding in lasso_violations(Semantics(model), as_lasso(result.trace), claim):
        if not (result.is_blocked and line.assumed):  # such a line never blocks
            yield evolve(result, part=line, binding=binding)


def claims_a_dead_end(result: PropertyResult) -> bool:
    """Return true if a verdict is about all that can follow the run, and not about its loop."""
    return result.is_blocked or result.trap is not None


def is_same_dead_end(found: PropertyResult, recorded: Trace) -> bool:
    """Return true if a search has found a dead end that the recorded run goes through."""
    if found.trace is None or found.endless_loop is not None or not claims_a_dead_end(found):
        return False
    states = found.trace.states[: _first_dead_state(found) + 1]
    return recorded.states[: len(states)] == states


def is_way_out_near(model: Model, missed: PropertyResult) -> bool:
    """Return true if a few hundred states refute the dead end of one of the `missed_goals`."""
    return bool(can_reach_goal(*_question(model, missed)))


def stays_missed(searched: Outcome, missed: PropertyResult, *, without_limits: bool) -> bool | None:
    """Decide whether one of the `missed_goals` is out of reach; None if that is too hard.

    without_limits  true if it has to be so for all values of the limits
    """
    semantics, starts, is_goal = _question(searched.check.model, missed)
    is_reached = can_reach_goal(semantics, starts, is_goal, MOST_STATES)
    if is_reached:
        return False
    # `marked_in` and `find_trap` examine the last state, so cut the trace where the hang begins.
    assert missed.trace is not None
    end = _first_dead_state(missed)
    missed = evolve(missed, trace=Trace(missed.trace.states[: end + 1], missed.trace.steps[:end]))
    # `marked_in` explores the later states only for a blocked goal, so a livelock is passed as one.
    blocked = missed if missed.is_blocked else evolve(missed, verdict=Verdict.BLOCKS)
    needs_proof = without_limits and marked_in(semantics.model, blocked).at_limit is not None
    if is_reached is not None and not needs_proof:
        return True
    found = find_trap(searched, missed, Deadline())
    if not isinstance(found, FoundTrap) or (missed.is_blocked and found.trap.unfair):
        return None
    # The trap may lie at the end of a longer run, which says nothing about this one.
    return True if found.since <= end else None


def _question(model: Model, missed: PropertyResult) -> tuple[Semantics, tuple[State, ...], Goal]:
    """Return the actions that are said not to reach the goal, from which states, and the goal."""
    is_goal = missed_goal(model, missed)
    assert is_goal is not None and missed.trace is not None
    if not missed.is_blocked:  # the trap of a livelock holds only for the fair actions
        fair = tuple(action for action in model.actions if action.fairness is not None)
        model = evolve(model, actions=fair)
    return Semantics(model), missed.trace.states[_first_dead_state(missed) :], is_goal


def _first_dead_state(result: PropertyResult) -> int:
    assert result.trace is not None and result.steps is not None
    return result.steps if result.is_blocked else len(result.trace.states) - 1
