"""The reference engine's breadth-first search, which builds the state graph level by level.

A level is the set of states at one depth, and is expanded as a whole. States are checked when they
are discovered, and steps while their level is expanded. Between levels the search tests whether it
may stop.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence

from attrs import Factory

from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.values import State
from modelcheck.core.results.control import Control
from modelcheck.core.results.graph import StateGraph
from modelcheck.core.results.outcome import Stats
from modelcheck.core.results.progress import Snapshot
from modelcheck.engines.reference.safety import Safety
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.lazy_attrs import define
from modelcheck.support.limits import Limits, Stop, StopReason
from modelcheck.support.memory_watch import MemoryWatch
from modelcheck.support.stopping import OutOfTime, stopping_when


@define(eq=False)
class Exploration:
    """The result of a reference search: the state graph, its counts and its safety violations.

    depth       the number of levels that have states within the constraint
    outside     the number of the graph's states that violate the constraint
    unchecked   the number of states (0 or 1) found but not checked before a limit was reached. Such
                a state is not `inside`, and is in no count
    no_initial  candidate initial states in which `init` raised a runtime error, with that error
    enabled     for each action, how many of its instances were enabled
    at_limits   the number of states in which a `limit` guard blocks a step: in total, then for each
    complete    every state was expanded
    limits      the limits that stopped the search
    """

    semantics: Semantics
    graph: StateGraph
    safety: Safety
    generated: int = 0
    depth: int = 0
    outside: int = 0
    unchecked: int = 0
    no_initial: list[tuple[State, Failure]] = Factory(list)
    enabled: list[int] = Factory(list)
    at_limits: list[int] = Factory(list)
    complete: bool = False
    limits: tuple[Stop, ...] = ()
    started: float = Factory(time.monotonic)

    @property
    def distinct(self) -> int:
        """The number of distinct checked states that satisfy the constraint."""
        return len(self.graph.states) - self.outside - self.unchecked

    @property
    def stats(self) -> Stats:
        """The search's counts of states and steps so far, and its elapsed time."""
        names = (action.name for action in self.semantics.model.actions)
        return Stats(
            self.distinct,
            self.generated,
            self.depth,
            tuple(zip(names, self.enabled, strict=True)),
            time.monotonic() - self.started,
            at_limits=tuple(self.at_limits),
        )


def explore(
    semantics: Semantics,
    limits: Limits,
    decided: Callable[[Exploration], bool],
    control: Control | None = None,
    runs: Sequence[Sequence[State]] | None = None,
) -> Exploration:
    """Search the reachable states breadth first within the limits, checking safety properties.

    decided   called after every level; the search stops if it returns true
    control   has the time limit, so `limits.seconds` is not used
    runs      if given, the search begins as these runs do, and checks and expands only their states

    A limit may end it in the middle of a state. That state has only some of its edges, and is not
    checked for deadlock; the exploration is then not `complete`.
    """
    safety = Safety(semantics)
    found = Exploration(semantics, StateGraph(), safety, enabled=[0] * len(semantics.model.actions))
    found.at_limits = [0] * semantics.model.limit_counts
    control = control or Control()
    search = _ReferenceSearch(found, limits, decided, control, runs)
    try:
        with stopping_when(search.is_stopped):
            search.run()
    except OutOfTime:
        if control.decided is None:
            found.limits += (control.deadline.reason,)
    return found


class _ReferenceSearch:
    """One search, which fills in `found`.

    States are numbered as they are discovered, so a level is a range of numbers. A state is
    expanded only if `graph.inside` is true for it. That is false if it violates the constraint, if
    time ran out while it was checked, or if it is not among `only`, the states of the given runs.
    """

    def __init__(
        self,
        found: Exploration,
        limits: Limits,
        decided: Callable[[Exploration], bool],
        control: Control,
        runs: Sequence[Sequence[State]] | None,
    ) -> None:
        self.starts = found.semantics.combinations() if runs is None else (run[0] for run in runs)
        self.only = None if runs is None else {state for run in runs for state in run}
        self.found = found
        self.limits = limits
        self.memory = MemoryWatch(limits.memory)
        self.decided = decided
        self.control = control
        self.level = range(0)
        self.expanded = 0
        self.numbers: dict[State, int] = {}
        model = found.semantics.model
        self.positions = {action.name: i for i, action in enumerate(model.actions)}

    def run(self) -> None:
        """Expand level after level until the search is complete, decided or at a limit."""
        if not self._begin():
            return
        steps = 0
        level = range(len(self.found.graph.states))
        while True:
            self.level = level
            if not any(self.found.graph.inside[number] for number in level):
                self.found.complete = True
                return
            if self.decided(self.found):
                return
            self._stop_between_levels(steps + 1)
            if self.found.limits:
                return
            self.control.pass_level(self._snapshot)
            if not self._expand_level(level, steps):
                return
            steps += 1
            level = range(level.stop, len(self.found.graph.states))

    def _begin(self) -> bool:
        """Add the initial states to the graph; return false if a limit was reached first."""
        semantics = self.found.semantics
        most = self.limits.states
        for state in self.starts:
            if self._must_end():
                return False
            try:
                if not semantics.is_initial(state):
                    continue
            except Failed as failed:
                self.found.no_initial.append((state, failed.failure))
                continue
            if most is not None and self.found.distinct >= most:
                self.found.limits += (Stop(StopReason.STATES, most),)
                return False
            self._discover(state, 0)
            self._end_if_unchecked()
            self.found.generated += 1
        return True

    def _stop_between_levels(self, levels: int) -> None:
        states = self.limits.states
        if states is not None and self.found.distinct >= states:
            self.found.limits += (Stop(StopReason.STATES, states),)
        if self.limits.depth is not None and levels >= self.limits.depth:
            self.found.limits += (Stop(StopReason.DEPTH, self.limits.depth),)

    def _expand_level(self, level: range, steps: int) -> bool:
        """Expand every state of a level; return false if the search had to stop first."""
        for number in level:
            self.expanded = number - level.start
            if self._must_end():
                return False
            if self.found.graph.inside[number]:
                self._expand(number, steps)
        return True

    def is_stopped(self) -> bool:
        """Report progress, and return true if the control ends the search."""
        self.control.report(self._snapshot)
        return self.control.reason is not None

    def _must_end(self) -> bool:
        """Return true, and record the limit, if memory is full. Raises OutOfTime if stopped."""
        if self.is_stopped():
            raise OutOfTime
        if self.memory.is_exceeded():
            self.found.limits += (Stop(StopReason.MEMORY, self.limits.memory),)
            return True
        return False

    def _snapshot(self) -> Snapshot:
        return Snapshot(
            self.found.distinct,
            self.found.generated,
            self.found.depth,
            frontier=len(self.level),
            expanded=self.expanded,
            bytes=0,
            seconds=time.monotonic() - self.found.started,
        )

    def _expand(self, number: int, steps: int) -> None:
        """Add all steps from a state to the graph, and check them."""
        found = self.found
        graph = self.found.graph
        state = graph.states[number]
        edges = graph.edges[number]
        if found.at_limits and (reached := found.semantics.limits_at(state)):
            found.at_limits[0] += 1
            for limit in reached:
                found.at_limits[1 + found.semantics.model.limits.index(limit)] += 1
        rests = True
        for instance in found.semantics.successors(state):
            rests = rests and not found.semantics.prevents_deadlock(state, instance)
            action = self.positions[instance.action.name]
            if instance.enabled:
                found.generated += 1
                found.enabled[action] += 1
            if instance.after is None:
                found.safety.see_failure(graph, number, instance, action)
                continue
            target = self._discover(instance.after, steps + 1)
            edge = instance.edge(action, target)
            edges.append(edge)
            self._end_if_unchecked()  # only now: the trace of a violation there needs the edge
            found.safety.see_step(graph, number, instance.action.name, edge)
        if rests:
            found.safety.see_rest(graph, number)

    def _end_if_unchecked(self) -> None:
        if self.found.unchecked:
            raise OutOfTime

    def _discover(self, state: State, steps: int) -> int:
        """Return a state's number, adding and checking the state if it is new."""
        known = self.numbers.get(state)
        if known is not None:
            return known
        graph = self.found.graph
        number = self.numbers[state] = graph.add(state, steps)
        if self.only is not None and state not in self.only:
            graph.inside[number] = False
            return number
        try:
            graph.inside[number] = self.found.safety.see_constraint(graph, number)
            self.found.safety.see_state(graph, number)
        except OutOfTime:
            graph.inside[number] = False
            self.found.unchecked = 1
            return number
        if graph.inside[number]:
            self.found.depth = steps + 1
        else:
            self.found.outside += 1
        return number
