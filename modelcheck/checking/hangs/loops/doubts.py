"""Keeps the fair cycles of a sampled graph that are not confirmed as loops.

A loop is proved only if its rounds are all alike. With a backoff or a backlog they grow longer, and
the graph still has their cycle. So a cycle that a real run follows once is a *doubt*, unless that
run shows it to be unfair, or to exist only because the design mentions the bound of a limit.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple, override

from modelcheck.checking.hangs.loops.design import Design
from modelcheck.checking.hangs.loops.following import Follower
from modelcheck.checking.hangs.loops.goals import LoopGoal
from modelcheck.checking.hangs.loops.graph.sampled import SampledGraph
from modelcheck.checking.hangs.loops.open_bounds import (
    has_passed_a_bound,
    require_for_higher_bounds,
)
from modelcheck.checking.hangs.loops.proof.induction import enabled_in, fairness_instance
from modelcheck.checking.hangs.loops.proof.numbers import NotProved
from modelcheck.checking.hangs.loops.proposals import Cycle, CycleSearch
from modelcheck.checking.hangs.loops.rounds import Repeated, outline
from modelcheck.core.model.model import Action
from modelcheck.core.model.open_model import limits_of
from modelcheck.core.model.stuttering import counts_for_fairness
from modelcheck.core.model.values import State
from modelcheck.core.results.trace import Trace


class Doubt(NamedTuple):
    """A run that misses a goal, and has followed a cycle with these actions at least once."""

    goal: LoopGoal
    run: Follower
    actions: Sequence[Action]

    @property
    def is_retry(self) -> bool:
        """True if the cycle has a step with a limit, as each retry has that a limit ends."""
        return any(map(limits_of, self.actions))

    @property
    def is_wait(self) -> bool:
        """True for a cycle that no limit ends, and that its run has left, such as a countdown."""
        return self.run.lost is not None and not self.is_retry

    def is_refuted(self, design: Design) -> bool:
        """Return true if the run is unfair, or would not exist with a higher bound."""
        run, last = self.run, len(self.run.rounds) - 1
        with suppress(NotProved):  # a runtime error of a fair step refutes nothing
            # One round cannot show starvation: a message may arrive in the next.
            is_unfair = run.lost is None and _starves_a_step(design, run.trace(last, first=1))
            if is_unfair or _enables_a_new_step(design, run.trace(1)):
                return True
        try:
            require_for_higher_bounds(design, self.goal, Repeated(run.trace(last), None))
        except NotProved:
            return has_passed_a_bound(design, run.trace(last))
        return False


class SampledSearch(CycleSearch):
    """The search of a sampled graph. It adds to the graph where a real run leaves a cycle."""

    graph: SampledGraph

    def __init__(self, graph: SampledGraph, deep: float, deep_until: int) -> None:
        super().__init__(graph, deep, deep_until)
        self._doubts: list[Doubt] = []

    def doubts(self) -> list[Doubt]:
        """Return the doubts so far, among them the refuted ones."""
        # A wait is no hang by itself. But a retry may follow it, in shapes that were not expanded.
        is_complete = self.explorer.is_complete()
        return [doubt for doubt in self._doubts if not (is_complete and doubt.is_wait)]

    @override
    def _followed(self, cycle: Cycle) -> tuple[LoopGoal, Follower]:
        goal, run = super()._followed(cycle)
        if _has_gone_round(cycle, run):
            numbers = dict.fromkeys(edge.action for edge in cycle.loop)
            actions = [self.graph.design.searched.actions[number] for number in numbers]
            self._doubts.append(doubt := Doubt(goal, run, actions))
            if not doubt.is_retry:  # a wait that ends is not worth a proposal
                run.follow_on(cycle.loop)
        return goal, run

    @override
    def _rule_out(self, cycle: Cycle, run: Follower) -> None:
        if not _has_gone_round(cycle, run):
            super()._rule_out(cycle, run)
            return
        run.follow_on(cycle.loop)
        super()._rule_out(cycle, run)
        if run.lost is not None:
            # A shape has the steps of one state. If that is far from the end of a countdown, the
            # graph would never get past it.
            at = [edge.target for edge in cycle.loop].index(run.node) + 1
            self._detours[run.node] = cycle.loop[at:] + cycle.loop[:at]
            self.graph.add_steps(run.node, run.state)
            self.explorer.revisit(run.node)


def _has_gone_round(cycle: Cycle, run: Follower) -> bool:
    return bool(cycle.loop) and len(run.rounds) > 1


def _starves_a_step(design: Design, run: Trace) -> bool:
    """Return true if a fair step is enabled all along the loop of a run, and is never taken."""
    states = run.states[run.loop :]
    waiting = set(enabled_in(design.semantics, states[0]))
    for state, step, after in zip(states, run.steps[run.loop :], states[1:], strict=False):
        if counts_for_fairness(design.model, step.action, state, after):
            waiting.discard(fairness_instance(step.action, step.arguments))
        if not waiting:
            return False
        waiting.intersection_update(enabled_in(design.semantics, after))
    return bool(waiting)


def _enables_a_new_step(design: Design, run: Trace) -> bool:
    """Return true if a round ends with a fair step enabled that it lacks, and did not begin with.

    The two states then only seem similar, because their shape has left out some old elements.
    """

    def enabled(state: State) -> set[object]:
        return {
            (step.action.name, outline(step.action, step.arguments))
            for step in design.semantics.successors(state)
            if step.after and counts_for_fairness(design.model, step.action, state, step.after)
        }

    taken = {(s.action.name, outline(s.action, s.arguments)) for s in run.steps[run.loop :]}
    return bool(enabled(run.states[-1]) - enabled(run.states[run.loop or 0]) - taken)
