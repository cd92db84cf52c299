"""Finds what a step reads from other lanes, and whether the value is stale when it is acted on.

A read is *stale* if the trace shows all of the following:

1. After the read, somebody else changes the variable, in a step that does not inform the reader.
2. A later step of the reader, or the receipt of one of its messages, writes to another lane.
3. None of these steps has read or written the variable in between, and the last does not read it.
4. The write depends on the old value. To test that, the trace is replayed as if the read had
   returned the new value. The write must then be impossible or different.
5. The reader has not kept track of the change: it did not both ask for it and update its own copy.
6. If the trace ends in a failure, the replay does not end in the same one (`is_same_failure`).

A stale read is a remark, not an error: a correct protocol can have one, and tolerates it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property, partial
from itertools import islice, takewhile

from modelcheck.core.interpreter.next_state import reset
from modelcheck.core.model.terms import Binder
from modelcheck.core.model.values import State, Value
from modelcheck.core.results.runs.cells import Slot
from modelcheck.core.results.runs.channels import Message
from modelcheck.core.results.runs.explained import LaneRead, StaleUse
from modelcheck.core.results.runs.observed import Observed
from modelcheck.core.results.runs.run import Run
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.explaining.diagnose.reads import Observer
from modelcheck.explaining.diagnose.same_failure import is_same_failure

_MOST_CHANGES = 5
"""A read is replayed with this many later values of its variable, which bounds the cost."""

_MOST_STATES_OFF_TRACE = 20
"""The states in which a process is followed after it has left the trace."""


class Readings:
    """The reads of the steps of one trace."""

    def __init__(self, run: Run, trace: Trace, messages: Sequence[Message]) -> None:
        self._run = run
        self._trace = trace
        self._received = [message for message in messages if message.fate == "received"]
        self._observer = Observer()

    @cached_property
    def _semantics(self) -> Semantics:
        return Semantics(self._run.model)

    def of(self, number: int) -> Iterator[LaneRead]:
        """Yield what the updates of a step read from other lanes that the step does not change.

        Cost: a few replays, for each variable that changes before the reader reads it again.
        """
        act = self._run.acts[number]
        for lane, slots in act.used.items():
            if lane == act.actor or lane in act.changed:
                continue
            stale = (found for slot in slots for found in self._stale_uses(number, slot))
            yield LaneRead(lane, tuple(slots), next(stale, None))

    def _stale_uses(self, read: int, slot: Slot) -> Iterator[StaleUse]:
        """Yield the name of a stale variable, and the steps in which it changes and is used."""
        states = self._run.states
        acts = self._run.acts
        old = slot.value(states[read])
        uses = [n for n in self._steps_without_news(read, slot) if slot.value(states[n - 1]) != old]
        changes = (
            number
            for number in range(read + 1, max(uses, default=0))
            if slot.value(states[number]) not in (old, slot.value(states[number - 1]))
            if acts[read].actor not in acts[number].changed
        )
        for change in islice(changes, _MOST_CHANGES):
            start = self._after_reading(read, slot, slot.value(states[change]))
            if start is None:
                continue
            later = [use for use in uses if use > change]
            if self._is_requested(read, slot, change):
                later = list(takewhile(partial(self._is_behind, read, start), later))
            use = self._first_dependent(read, start, later)
            if use and not self._fails_anyway(read, start):
                yield StaleUse(slot.variable.name, change, use)

    def _steps_without_news(self, read: int, slot: Slot) -> Iterator[int]:
        """Yield the reader's later steps, and the receipts of its messages.

        They end before the first that reads the variable, or with the first that writes it.
        """
        acts = self._run.acts
        reader = acts[read].actor
        receipts = {m.ended for m in self._received if m.sender == reader and m.sent >= read}
        place = slot.variable.position, slot.member
        for number in range(read + 1, len(acts) + 1):
            act = acts[number]
            if act.fault or not (act.actor == reader or number in receipts):
                continue
            seen = act.observed
            if place in seen.guards.reads or place in seen.updates.reads:
                return
            yield number
            if any(Slot(write.place.variable, write.slot) == slot for write in seen.written.writes):
                return

    def _after_reading(self, read: int, slot: Slot, new: Value) -> State | None:
        """Return the state after step `read` if it had seen the value `new`; None if it cannot."""
        again = self._taken(read, _with_value(self._run.states[read - 1], slot, new))
        if again is None or again.after is None:
            return None
        return _with_value(again.after, slot, slot.value(self._run.states[read]))

    def _is_requested(self, read: int, slot: Slot, change: int) -> bool:
        """Return true if a variable's own lane changes it on a request that the reader has left.

        A request is a value that the reader has stored since the read, and the change reads.
        """
        acts = self._run.acts
        states = self._run.states
        if acts[change].actor != self._run.lane_of(slot):
            return False
        for slots in (*acts[change].guard_reads.values(), *acts[change].used.values()):
            for seen in slots:
                earlier = range(change - 1, read - 1, -1)
                stores = (n for n in earlier if seen.value(states[n]) != seen.value(states[n - 1]))
                if any(acts[last].actor == acts[read].actor for last in islice(stores, 1)):
                    return True
        return False

    def _is_behind(self, read: int, start: State, use: int) -> bool:
        """Return true if, before step `use`, the reader lacks what a fresh read would have stored.

        start  the state after that fresh read
        """
        states = self._run.states
        slots = (slot for lane in self._run.owners for slot in lane.slots)
        copies = [slot for slot in slots if slot.value(start) != slot.value(states[read])]
        return not copies or any(c.value(start) != c.value(states[use - 1]) for c in copies)

    def _fails_anyway(self, read: int, start: State) -> bool:
        """Return true if the trace has the same failure when it goes on from another state.

        Steps that have become impossible are left out.

        start  replaces the state after step `read`
        """
        states = [*self._run.states[:read], start]
        for number in range(read + 1, len(self._run.states)):
            taken = self._taken(number, states[-1])
            if taken is None and number == len(self._run.steps):  # the step that fails
                return False
            after = states[-1] if taken is None else taken.after
            if after is None:  # a runtime error shows nothing
                return False
            states.append(after)
        return is_same_failure(self._semantics, self._trace, states)

    def _first_dependent(self, read: int, start: State, uses: list[int]) -> int | None:
        """Replay the trace from another state after step `read`.

        Return the first of the steps `uses` whose writes to other lanes then differ, if any.
        """
        reader = self._run.acts[read].actor
        state = start
        for number in range(read + 1, max(uses, default=0) + 1):
            if state == self._run.states[number - 1]:  # the value has left no trace
                return None
            taken = self._taken(number, state)
            if number in uses and (writes := self._writes(self._run.acts[number].observed, reader)):
                starts = [state] if taken is not None else self._after_detours(number, state)
                others = (
                    self._observer.observe(start, self._run.steps[number - 1]) for start in starts
                )
                if all(self._writes(observed, reader) != writes for observed in others):
                    return number
            if taken is None:  # the replay goes on without this step
                continue
            if taken.after is None:  # a runtime error shows nothing
                return None
            state = taken.after
        return None

    def _after_detours(self, number: int, start: State) -> Iterator[State]:
        """Yield the states in which a step is enabled once its process has taken other steps.

        With the new value, a process may take another branch, and then make the same write.
        """
        step = self._run.steps[number - 1]
        if step.action.control_guard is None:
            return
        states = [start]
        for state in islice(states, _MOST_STATES_OFF_TRACE):  # the list grows during the loop
            if self._taken(number, state) is not None:
                yield state
            for instance in self._semantics.progress_steps(state):
                is_own = (
                    instance.action.control_guard is not None and instance.process == step.process
                )
                if is_own and instance.after is not None and instance.after not in states:
                    states.append(instance.after)

    def _taken(self, number: int, state: State) -> ActionInstance | None:
        """Take a step of the trace in another state; None if it is not enabled there."""
        step = self._run.steps[number - 1]
        arguments = dict(zip((b.name for b in step.action.binders), step.arguments, strict=True))

        def select(binder: Binder, values: Iterable[Value]) -> list[Value]:
            return [arguments[binder.name]] if arguments[binder.name] in values else []

        return next(self._semantics.steps_of(step.action.name, state, select), None)

    def _writes(self, seen: Observed, reader: str) -> list[object]:
        """Return a step's writes to the public state of the lanes other than the reader's."""
        writes: list[object] = []
        for write in seen.written.writes:
            variable = write.place.variable
            is_public = not (variable.ghost or variable.private or variable.owner.kind == "channel")
            if is_public and self._run.lane_of(Slot(variable, write.slot)) != reader:
                writes.append((variable, write.slot, write.path, write.operator, write.value))
        return writes


def _with_value(state: State, slot: Slot, value: Value) -> State:
    members = None if slot.member is None else [slot.member]
    return reset(state, slot.variable.position, members, value)
