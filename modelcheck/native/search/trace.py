"""Rebuilds a shortest trace from the levels, without predecessor pointers.

A level is known as a whole, so the steps into it are found by stepping the level
before once more. Backwards, level by level, every state that lies on a shortest
way to a goal is marked, with what the rest of the way costs for each process
that may act next; then the trace walks forward, taking the least of the
cheapest steps. It depends on the levels as sets alone, not on the order in
which threads found them.

Among the shortest ways: the fewest changes of the acting process, then the fewest
faults, then the least initial state, then step by step the earliest action with
the least arguments.

With symmetry the marked states are representatives. The trace still takes real steps from a real
initial state, and only looks their costs up by other names.

Cost: about one more search of the levels before the goal, in one thread, and
memory for every marked state.
"""

from __future__ import annotations

import ctypes
from array import array

from attrs import evolve

from modelcheck.classes import define, frozen
from modelcheck.model.collective import is_collective
from modelcheck.model.model import ERROR_KINDS
from modelcheck.model.trace import Step, Trace
from modelcheck.model.values import State
from modelcheck.native import record
from modelcheck.native.jit import NativeFunction
from modelcheck.native.kernel.abi import C, struct
from modelcheck.native.memory import as_bytes, state_words
from modelcheck.native.search.breadth_first import Explored
from modelcheck.native.search.stepper import Record, Stepper

_CHUNK_WORDS = 1 << 16
"""Room for the rows that one call of the kernel may mark."""

CHANGE: int = 1 << C.CHANGE_BIT
NO_WAY: int = 1 << C.NO_WAY_BIT


@frozen(eq=False)
class Test:
    """What native code says of a state (and its index) or of a step (two states).

    data  the first operand of the function
    """

    function: NativeFunction
    data: int

    @property
    def address(self) -> int:
        """Of the function."""
        return ctypes.cast(self.function, ctypes.c_void_p).value or 0  # type: ignore[arg-type]


@frozen
class Goal:
    """What a trace is to lead to, all of it `steps` away.

    judging    the event of a new state
    expanding  the event of a state's expansion, if states so far away were expanded
    stepping   the event of a step, which is then the last one
    state      the test that a state passes
    step       the test that a step passes
    """

    steps: int
    judging: int | None = None
    expanding: int | None = None
    stepping: int | None = None
    state: Test | None = None
    step: Test | None = None


@frozen(eq=False)
class ShortestPath:
    """A trace, and what it leads to.

    end   the record of the last step, if the goal is a step (or its failure)
    last  the last state
    """

    trace: Trace
    end: Record | None
    last: State


@define(eq=False)
class _Marked:
    """The marked states of one level: their indices and rows, in arena order."""

    indices: array[int]
    rows: array[int]

    def __len__(self) -> int:
        return len(self.indices)


class Backtracker:
    """Finds ways through the states that a search has stored.

    least  take the least of all shortest ways, whoever acts
    """

    def __init__(self, stepper: Stepper, explored: Explored, *, least: bool = False) -> None:
        assert explored.store is not None
        self.stepper, self.levels, self.explored = stepper, explored.levels, explored
        self.store = explored.store
        self.columns = len(stepper.processes) + 2
        self._number = {process: i for i, process in enumerate(stepper.processes)}
        self._faults = [int(action.fault and not least) for action in stepper.model.actions]
        self._marks = marks = struct("Marks", store=self.store.c.address)
        self._collective = [least or is_collective(each) for each in stepper.model.actions]
        marks.allocate("collective", len(self._faults))[:] = self._collective
        marks.allocate("faults", len(self._faults))[:] = self._faults
        self._chunk = _CHUNK_WORDS // (self.columns + 1) + 1
        self._indices = as_bytes(marks.allocate("indices", self._chunk))
        self._rows = as_bytes(marks.allocate("rows", self._chunk * (self.columns + 1)))

    def way(self, goal: Goal) -> ShortestPath:
        """The trace. There must be a way."""
        marked = self._mark(goal)
        return self._walk(goal, marked)

    # --- backwards ---

    def _mark(self, goal: Goal) -> list[_Marked]:
        """For each level, the states on a shortest way; the first level first."""
        # A goal that is a state lies in the last level, one that is a step leaves the one before.
        states = evolve(goal, stepping=None, step=None)
        steps = Goal(goal.steps - 1, stepping=goal.stepping, step=goal.step)
        found = [_Marked(array("q"), array("q"))]
        self.stepper.c.marks = self._marks.address
        try:
            for each in [states, steps, *map(Goal, range(goal.steps - 2, -1, -1))][
                : goal.steps + 1
            ]:
                self._make_table(found[-1])
                found.append(self._mark_level(each))
        finally:
            self.stepper.c.marks = 0
        return found[:0:-1]

    def _mark_level(self, goal: Goal) -> _Marked:
        """The states `goal.steps` away that show the goal, or have a step to one in the table."""
        c, marked = self._marks, _Marked(array("q"), array("q"))
        if goal == Goal(goal.steps) and not c.next_count:
            return marked
        events = goal.judging, goal.expanding, goal.stepping
        c.judging, c.expanding, c.stepping = (-1 if each is None else each for each in events)
        c.state_test, c.state_data = (goal.state.address, goal.state.data) if goal.state else (0, 0)
        c.step_test, c.step_data = (goal.step.address, goal.step.data) if goal.step else (0, 0)
        # Of a level that was cut short, only the expanded states have steps.
        whole = goal.judging is not None or goal.state is not None
        mark = self.stepper.native.function("mark", 3)
        for first, stop in (self.levels.ranges if whole else self.levels.expanded)(goal.steps):
            for at in range(first, stop, self._chunk):
                mark(self.stepper.c.address, at, min(stop, at + self._chunk))
                marked.indices.frombytes(self._indices[: 8 * c.count])
                marked.rows.frombytes(self._rows[: 8 * c.count * (self.columns + 1)])
        return marked

    def _make_table(self, marked: _Marked) -> None:
        c = self._marks
        c.next_count, c.mask = len(marked), (1 << (2 * len(marked)).bit_length()) - 1
        c.next_indices, c.next_rows = marked.indices.buffer_info()[0], marked.rows.buffer_info()[0]
        c.allocate("table", c.mask + 1)
        self.stepper.native.function("index_marks", 1)(c.address)

    # --- forwards ---

    def _walk(self, goal: Goal, marked: list[_Marked]) -> ShortestPath:
        first = marked[0]
        # The initial states lie in the arena in their order.
        costs = [self._rest(self._costs(first, row), None) for row in range(len(first))]
        left = min(costs)
        row = costs.index(left)
        here = self.explored.initial_state(first.indices[row])
        states, steps = [self.stepper.program.layout.unpack(here)], list[Step]()
        acted: int | None = None
        while True:
            level = marked[len(steps)]
            cost = self._costs(level, row)
            if len(steps) == goal.steps and cost[self.columns] < NO_WAY:
                return ShortestPath(Trace(tuple(states), tuple(steps)), None, states[-1])
            seen, row = self._next(goal, marked, len(steps), left, acted, states[-1])
            action = self.stepper.model.actions[seen.number]
            steps.append(Step(action, seen.arguments, seen.process, seen.result))
            if seen.what != record.NOT_TAKEN:
                assert seen.after is not None
                states.append(seen.after)
            if row < 0:
                return ShortestPath(Trace(tuple(states), tuple(steps)), seen, states[-1])
            left -= self._price(seen, acted)
            acted = self._actor(seen)

    def _next(
        self,
        goal: Goal,
        marked: list[_Marked],
        depth: int,
        wanted: int,
        acted: int | None,
        state: State,
    ) -> tuple[Record, int]:
        """The least of the cheapest steps, and the row of the state it leads to; -1: the goal."""
        after = marked[depth + 1] if depth + 1 < len(marked) else None
        if after is not None and len(after):
            self._make_table(after)
        candidates: list[tuple[Record, int]] = []
        events = self.stepper.steps(state)
        for number, seen in enumerate(events):
            if seen.what not in (record.TAKEN, record.NOT_TAKEN):
                continue
            price = self._price(seen, acted)
            if depth + 1 == goal.steps and price == wanted:
                is_goal = self._is_goal(goal, events, number)
                if is_goal or self._passes(goal, state, seen):
                    candidates.append((seen, -1))
            if seen.code is None or after is None or not len(after):
                continue
            row, who = self._find(seen.code, self._actor(seen))
            if row < 0:
                continue
            if self._rest(self._costs(after, row), who) + price == wanted:
                candidates.append((seen, row))
        return min(candidates, key=lambda c: (c[0].number, c[0].arguments, c[1] < 0, c[1]))

    def _is_goal(self, goal: Goal, events: list[Record], number: int) -> bool:
        """Whether the step of this record is what the goal speaks of."""
        event = goal.stepping
        if event is None:
            return False
        seen = events[number]
        if event < len(self.stepper.model.properties):
            return event in seen.violated
        kind = ERROR_KINDS[event - self.stepper.program.events.stepping]
        if seen.failure is not None:
            return seen.failure.kind == kind
        failures = (each.failure for each in step_failures(events, number))
        return any(failure is not None and failure.kind == kind for failure in failures)

    def _passes(self, goal: Goal, state: State, seen: Record) -> bool:
        """Whether the step passes the goal's test."""
        if goal.step is None or seen.code is None:
            return False
        words = self.stepper.program.layout.words
        before = state_words(self.stepper.program.layout.pack(state), words)
        after = state_words(seen.code, words)
        places = ctypes.addressof(before), ctypes.addressof(after)
        return bool(goal.step.function(goal.step.data, *places))

    def _find(self, code: int, process: int) -> tuple[int, int]:
        """The row of a state in the table of marked ones, or -1; and what the process is there."""
        room, marks = state_words(code, self.stepper.program.layout.words), self._marks
        marks.process = process
        row = self.stepper.native.function("find_mark", 2)(marks.address, ctypes.addressof(room))
        return row, marks.process

    def _actor(self, seen: Record) -> int:
        return self.columns - 2 if self._collective[seen.number] else self._number[seen.process]

    def _costs(self, marked: _Marked, row: int) -> list[int]:
        """The least cost, then the columns."""
        size = self.columns + 1
        return list(marked.rows[row * size : (row + 1) * size])

    def _rest(self, costs: list[int], acted: int | None) -> int:
        """The least cost from a state to which a step of `acted` has led; None: no change."""
        if acted is None:
            return min(costs)
        own = costs[1 + acted]
        return min(own, costs[self.columns], costs[0] + CHANGE)

    def _price(self, seen: Record, acted: int | None) -> int:
        change = CHANGE if acted is not None and self._actor(seen) != acted else 0
        return change + self._faults[seen.number]


def step_failures(events: list[Record], number: int) -> list[Record]:
    """The failures of step properties for the step of a record: the records just before it."""
    found = []
    while number > 0 and events[number - 1].what == record.STEP_PROPERTY:
        number -= 1
        found.append(events[number])
    return found[::-1]
