"""Rebuilds a shortest trace from the levels, without predecessor pointers.

A level is stored completely, so the steps into it can be found by expanding the previous level
again. Going backwards level by level, every state on a shortest path to a goal is marked with the
cost of the remaining path for each process that may act next. The trace is then built forwards,
taking the least of the cheapest steps. It depends only on the levels as sets, not on the order in
which threads found their states.

Ties between shortest paths are broken by the fewest context switches, then the fewest faults, then
the least initial state, then step by step the earliest action with the least arguments.

With symmetry reduction the marked states are representatives. The trace still takes real steps from
a real initial state, and uses the representatives only to look up costs.

Cost: about one more search of the levels before the goal, and memory for every marked state.

So in a large search, and in one that has run out of time, ties are not broken in that way. Each
level is scanned only until a step into the next one's marked states is found, from the place where
the search has discovered them (`Levels.from_discoverer`). The trace is a shortest one all the same,
and `grouping.py` removes its needless context switches. But it may differ from run to run, with the
order of the threads or the place at which a level was cut. The same is true on disk, once the
memory for marked states has run out.
"""

from __future__ import annotations

import ctypes
from collections.abc import Sequence

from attrs import evolve

from modelcheck.core.model.model import ERROR_KINDS
from modelcheck.core.model.values import State
from modelcheck.core.results.trace import Step, Trace
from modelcheck.core.results.word_steps import QUICK_WORK
from modelcheck.engines.native import record
from modelcheck.engines.native.kernel.abi import C
from modelcheck.engines.native.memory import state_words
from modelcheck.engines.native.search.explored import Explored
from modelcheck.engines.native.search.grouping import grouped_by_process
from modelcheck.engines.native.search.marks import Goal, Marked, Marker
from modelcheck.engines.native.search.stepper import Stepper, StepRecord
from modelcheck.engines.native.threads import stoppable
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import StopReason
from modelcheck.support.stopping import OutOfTime

CHANGE: int = 1 << C.CHANGE_BIT
"""The cost of a context switch. A fault costs 1."""
NO_PATH: int = 1 << C.NO_PATH_BIT

_OUT_OF_TIME = (StopReason.SECONDS, StopReason.INTERRUPTED)

_LEAST_BYTES = 1 << 28
"""The memory that the marked states of a search on disk may take, however small its budget."""


@frozen(eq=False)
class ShortestPath:
    """A shortest trace to a goal, with its last state and the record of its last step.

    end   the record of the last step, if the goal is a step (or its failure)
    last  the last state
    """

    trace: Trace
    end: StepRecord | None
    last: State


class Backtracker:
    """Reconstructs shortest traces from the states that a search has stored.

    mappings  the refinements whose mappings the stepper also evaluates
    """

    def __init__(
        self, stepper: Stepper, explored: Explored, *, mappings: Sequence[str] = ()
    ) -> None:
        assert explored.store is not None
        self.stepper = stepper
        self.explored = explored
        self.mappings = mappings
        self.marker = Marker(stepper, explored.store, explored.levels)
        self.columns = self.marker.columns
        self._number = {process: i for i, process in enumerate(stepper.processes)}

    def path_to(self, goal: Goal) -> ShortestPath:
        """Return a shortest trace to the goal, which must be reachable.

        Raises OutOfTime, StatesLost.
        """
        self.marker.any_path = self._is_any_path_enough(goal)
        marked = self._mark(goal)
        if not marked[0].count:  # a search that was stopped within a state has dropped the goal
            assert self.explored.cancelled
            raise OutOfTime
        path = self._walk(goal, marked)
        if not self.marker.any_path:
            return path
        return evolve(path, trace=grouped_by_process(self.stepper, path.trace))

    def _is_any_path_enough(self, goal: Goal) -> bool:
        """Return true if comparing all shortest paths to the goal would keep the user waiting."""
        explored = self.explored
        if any(stop.reason in _OUT_OF_TIME for stop in explored.limits):
            return True
        levels = explored.levels
        expanded = max(0, len(levels) - 1)
        work = explored.counts.work(self.marker.store.config)
        before = levels.within(min(goal.steps, expanded))
        return work * before > QUICK_WORK * levels.within(expanded)

    # --- backwards ---

    def _mark(self, goal: Goal) -> list[Marked]:
        """Return the states on a shortest path to the goal, for each level from level 0 on.

        A level is on the machines of a cluster from depth `elsewhere.first` on, in `explored.file`
        if the search went to disk (except level 0), and otherwise in the store.
        """
        # A goal that is a state lies in the last level, one that is a step leaves the one before.
        states = evolve(goal, stepping=None, step=None)
        steps = Goal(goal.steps - 1, stepping=goal.stepping, step=goal.step)
        found = [Marked()]
        elsewhere = self.explored.elsewhere
        memory = max(self.marker.store.budget - self.marker.store.bytes, _LEAST_BYTES)
        # One goal for each level, from the last to level 0. `Goal(depth)` has nothing to look for,
        # so it marks only the states with a step into `found[-1]`.
        for level_goal in [states, steps, *map(Goal, range(goal.steps - 2, -1, -1))][
            : goal.steps + 1
        ]:
            # No goal lies in this level, and the next has no marked state to step to.
            if level_goal == Goal(level_goal.steps) and not found[-1].count:
                found.append(Marked())
            elif elsewhere is not None and level_goal.steps >= elsewhere.first:
                found.append(elsewhere.mark(level_goal, found[-1], self.mappings))
            elif self.explored.file is not None and level_goal.steps > 0:
                batches = self.explored.batches(level_goal.steps)
                # The indexing of a level and the joining of its batches take as much again.
                found.append(self.marker.mark_batches(level_goal, found[-1], batches, memory // 4))
                memory -= found[-1].bytes
            else:
                found.append(self.marker.mark(level_goal, found[-1]))
        # In reverse, and without the empty entry with which the list began.
        return found[:0:-1]

    # --- forwards ---

    def _walk(self, goal: Goal, marked: list[Marked]) -> ShortestPath:
        """Build the trace from an initial state, by steps that keep the total cost at its least."""
        first = marked[0]
        # The initial states lie in the arena in their order.
        costs = [self._remaining_cost(self._costs(first, row), None) for row in range(first.count)]
        cost_left = min(costs)
        row = costs.index(cost_left)
        here = self.explored.initial_state(first.indices[row])
        states = [self.stepper.program.layout.unpack(here)]
        steps = list[Step]()
        last_actor: int | None = None
        while True:
            level = marked[len(steps)]
            cost = self._costs(level, row)
            if len(steps) == goal.steps and cost[self.columns] < NO_PATH:
                return ShortestPath(Trace(tuple(states), tuple(steps)), None, states[-1])
            seen, row = self._next(goal, marked, len(steps), cost_left, last_actor, states[-1])
            steps.append(self.stepper.step_of(seen))
            if seen.what != record.NOT_TAKEN:
                assert seen.after is not None
                states.append(seen.after)
            if row < 0:
                return ShortestPath(Trace(tuple(states), tuple(steps)), seen, states[-1])
            cost_left -= self._step_cost(seen, last_actor)
            last_actor = self._actor(seen)

    def _next(
        self,
        goal: Goal,
        marked: list[Marked],
        depth: int,
        wanted: int,
        last_actor: int | None,
        state: State,
    ) -> tuple[StepRecord, int]:
        """Choose the least of the cheapest steps from a state.

        Returns the step and the row of its target among the marked states, or -1 if the step is the
        goal.

        `state` is at `depth`. `wanted` is the least cost of the rest of the path, including this
        step. `last_actor` is the `_actor` of the step before, or None in the initial state.
        """
        after = marked[depth + 1] if depth + 1 < len(marked) else None
        if after is not None and after.count:
            self.marker.look_among(after)
        candidates: list[tuple[StepRecord, int]] = []
        events = self.stepper.steps(state)
        for number, seen in enumerate(events):
            if seen.what not in (record.TAKEN, record.NOT_TAKEN):
                continue
            price = self._step_cost(seen, last_actor)
            if depth + 1 == goal.steps and price == wanted:
                is_goal = self._is_goal(goal, events, number)
                if is_goal or self._passes(goal, state, seen):
                    candidates.append((seen, -1))
            if seen.code is None or after is None or not after.count:
                continue
            # `who` is the actor's number in the representative, whose row has the costs.
            row, who = self.marker.find(seen.code, self._actor(seen))
            if row < 0:
                continue
            if self._remaining_cost(self._costs(after, row), who) + price == wanted:
                candidates.append((seen, row))
        return min(candidates, key=lambda c: (c[0].number, c[0].arguments, c[1] < 0, c[1]))

    def _is_goal(self, goal: Goal, events: list[StepRecord], number: int) -> bool:
        """Return true if the step of record `number` raises the goal's `stepping` event."""
        event = goal.stepping
        if event is None:
            return False
        seen = events[number]
        if event < len(self.stepper.model.properties):
            return event in seen.lines
        kind = ERROR_KINDS[event - self.stepper.program.events.stepping]
        if seen.failure is not None:
            return seen.failure.kind == kind
        failures = (step_record.failure for step_record in step_failures(events, number))
        return any(failure is not None and failure.kind == kind for failure in failures)

    def _passes(self, goal: Goal, state: State, seen: StepRecord) -> bool:
        """Return true if the step passes the goal's step test."""
        if goal.step is None or seen.code is None:
            return False
        words = self.stepper.program.layout.words
        before = state_words(self.stepper.program.layout.pack(state), words)
        after = state_words(seen.code, words)
        places = ctypes.addressof(before), ctypes.addressof(after)
        return bool(stoppable(goal.step.function, polls=True)(goal.step.data, *places))

    def _actor(self, seen: StepRecord) -> int:
        """Return the number of a step's process; an extra one if member order may matter."""
        return (
            self.columns - 2 if self.marker.collective[seen.number] else self._number[seen.process]
        )

    def _costs(self, marked: Marked, row: int) -> list[int]:
        """Return a marked state's row of costs: the least cost, followed by the columns.

        Entry `1 + p` is the cost if process p acts next, and the last is that of ending here.
        """
        size = self.columns + 1
        return list(marked.rows[row * size : (row + 1) * size])

    def _remaining_cost(self, costs: list[int], last_actor: int | None) -> int:
        """Return the least cost of the rest of a path. `last_actor` is None in an initial state."""
        if last_actor is None:
            return min(costs)
        own = costs[1 + last_actor]
        # The same process goes on, or the path ends here, or there is a switch to the cheapest.
        return min(own, costs[self.columns], costs[0] + CHANGE)

    def _step_cost(self, seen: StepRecord, last_actor: int | None) -> int:
        change = CHANGE if last_actor is not None and self._actor(seen) != last_actor else 0
        return change + self.marker.faults[seen.number]


def step_failures(events: list[StepRecord], number: int) -> list[StepRecord]:
    """Return the records of the runtime errors that step properties raised on one step.

    They directly precede the step's own record, `events[number]`.
    """
    found = []
    while number > 0 and events[number - 1].what == record.STEP_PROPERTY:
        number -= 1
        found.append(events[number])
    return found[::-1]
