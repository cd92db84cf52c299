"""Replays the steps of a random run, to name them and to shorten the run.

Detailed code emits a record for every step. A native filter keeps only the wanted records, so
finding one among a million successors needs no Python loop.
"""

from __future__ import annotations

import ctypes
from array import array
from collections.abc import Callable, Collection, Sequence
from functools import cache, cached_property
from typing import TypeAlias

from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import ERROR_KINDS, Model
from modelcheck.core.model.values import State
from modelcheck.engines.native import record
from modelcheck.engines.native.kernel.abi import C, struct
from modelcheck.engines.native.memory import allocate, as_bytes
from modelcheck.engines.native.search.stepper import Stepper, StepRecord
from modelcheck.engines.native.simulation.walker import read_log

Label: TypeAlias = tuple[int, ...]
"""Identifies a step: the number of its action, followed by the words of its arguments."""

Move: TypeAlias = tuple[Label, bytes]
"""A step, and the packed state after it."""

Successor: TypeAlias = tuple[bytes, int]
"""A packed successor state, and a flag that is set if the target event occurs in it."""

_WORD_BYTES = 8
_MOST_SUCCESSORS = 1 << 12
"""The maximum number of successors listed for a state; the rest are left out."""

ANY_STEP: Label = (C.ANY_ACTION,)
"""For `Replayer.imitate`: a random step of an action that is not barred."""

_LISTS = {record.STATE_PROPERTY: "list_checked", record.INIT: "list_init"}
"""The kernel's functions that list these kinds of record. `list_steps` lists the others."""

NO_EVENT = -1
"""A goal for `Replayer.expand` that never occurs."""


class Replayer:
    """Replays and identifies individual steps on packed states, for simulation traces.

    Raises Unsupported.

    work  grows with what is asked, the same on every machine
    """

    def __init__(self, model: Model) -> None:
        self.model = model
        self.stepper = Stepper(model)
        self.program = self.stepper.program
        self._filter = struct("Filter")
        self._label = self._filter.allocate("label", self.program.argument_words + 2)
        self._barred = allocate(len(model.actions) + 1)
        self._coded = cache(lambda label: array("q", (len(label), *label)).tobytes())
        self.stepper.c.filter = self._filter.address
        self.stepper.ensure_capacity(_MOST_SUCCESSORS)

    @property
    def work(self) -> int:
        """A machine-independent count of the work done so far, used to budget trace shortening."""
        return int(self._filter.work)

    def charge(self, work: int) -> None:
        """Add work that was done elsewhere to `work`."""
        self._filter.work += work

    def bar(self, actions: Collection[int]) -> None:
        """Keep `expand` and ANY_STEP from taking the actions with these numbers, and no others."""
        self._barred[:] = [number in actions for number in range(len(self._barred))]

    def unpack(self, state: bytes) -> State:
        """Convert a packed state to its tuple of values."""
        return self.program.layout.unpack(int.from_bytes(state, "little"))

    def expand(self, state: bytes, goal: int) -> tuple[bool, list[Successor]]:
        """Expand a state; return true if that raises the event `goal`, and the successors.

        The number of successors listed is capped. A state outside the constraint has none.

        If `goal` is NO_EVENT, no successor's flag is set.
        """
        self._select(bars=True)
        stepper = self.stepper
        skip = self.program.record_words * _WORD_BYTES
        hit = stepper.call("expand", state, goal)
        data = as_bytes(stepper.entries)
        width = stepper.entry_words * _WORD_BYTES
        # An entry is a record and then the successor. The kernel has replaced the record's first
        # word by the flag of `Successor`.
        starts = range(skip, min(stepper.c.count, _MOST_SUCCESSORS) * width, width)
        return bool(hit), [(bytes(data[at : at + len(state)]), data[at - skip]) for at in starts]

    def label(self, state: bytes, position: int, *, bars: bool = False) -> Label:
        """Return the action and arguments of a state's step number `position`.

        bars  true to count the steps as `expand` does, without the barred ones
        """
        self._select(position=position, bars=bars)
        return self._label_of(self._first("list_steps", state))

    def _label_of(self, words: Sequence[int]) -> Label:
        number = words[record.INDEX]
        return (number, *words[record.ARGUMENTS : record.ARGUMENTS + self._argument_words[number]])

    @cached_property
    def _argument_words(self) -> list[int]:
        return [sum(record.words_of(b.type) for b in a.binders) for a in self.model.actions]

    def steps(self, state: bytes) -> list[Move]:
        """Return the label and the packed successor of every step from a state."""
        after = slice(self.program.record_words, self.program.record_words + len(state) // 8)
        return [
            (self._label_of(words), array("q", words[after]).tobytes())
            for words in self._all(state, (record.TAKEN,))
        ]

    def failures(self, event: int, state: bytes) -> list[Failure]:
        """Return all the runtime errors that make a state report an event."""
        entries = self._all(state, *self.records_of(event))
        failures = (self.stepper.decode(words).failure for words in entries)
        return [failure for failure in failures if failure is not None]

    def records_of(self, event: int) -> tuple[tuple[int, ...], int]:
        """Return the kinds of record that explain a runtime error's event, and the error's kind.

        Each place of evaluation has a block of events, one for each of ERROR_KINDS. The keys of
        `groups` are the first events of these blocks, and the kind is the position in the block.
        """
        events = self.program.events
        groups = {
            events.checking: (record.STATE_PROPERTY, record.CONSTRAINT),
            events.expanding: (record.GUARD, record.STOPS),
            events.stepping: (record.NOT_TAKEN, record.STEP_PROPERTY),
            events.initial: (record.INIT,),
        }
        first = max(start for start in groups if start <= event)
        assert event - first < len(ERROR_KINDS)
        return groups[first], event - first

    def taken(self, state: bytes, label: Label) -> StepRecord:
        """Return the record of the step with the given label from a state."""
        self._select()
        self._label[: len(label) + 1] = [len(label), *label]
        self._filter.label = ctypes.addressof(self._label)
        return self.stepper.decode(self._first("list_steps", state))

    def failing_record(
        self, state: bytes, whats: Sequence[int], *, kind: int = -1, hit: int = -1
    ) -> StepRecord:
        """Return a state's first record that explains a runtime error or a violation.

        whats  the kinds of record to consider
        kind   if not -1, the kind of runtime error that the record must have
        hit    if not -1, the event that the record must report
        """
        self._select(whats, kind=kind, hit=hit)
        return self.stepper.decode(self._first(_LISTS.get(whats[0], "list_steps"), state))

    def replay(self, state: bytes, labels: Sequence[Label], goal: int) -> list[Move] | None:
        """Take the labelled steps in order from a state, skipping those that are not enabled.

        Stops when the event `goal` occurs, and returns the steps taken; None if the event does not
        occur. The starting state is not checked.
        """
        return self.imitate(state, labels, goal, tolerance=0, seed=0)

    def imitate(
        self, state: bytes, labels: Sequence[Label], goal: int, *, tolerance: int, seed: int
    ) -> list[Move] | None:
        """Like `replay`, but a step that is not enabled may give way to a similar one.

        tolerance  the percentage of such steps for which the same action is tried with the most
                   similar arguments
        """
        moves = self._replay(state, labels, goal, tolerance, seed)
        return moves() if self.stepper.hits[goal] else None

    def follow(self, state: bytes, labels: Sequence[Label]) -> list[Move]:
        """Take the labelled steps as `replay` does, but do not stop at any event."""
        # The array of hits has a spare byte after the last event, which nothing sets.
        return self._replay(state, labels, self.program.events.count, 0, 0)()

    def _replay(
        self, state: bytes, labels: Sequence[Label], goal: int, tolerance: int, seed: int
    ) -> Callable[[], list[Move]]:
        """Take steps until `goal` occurs; the result reads them.

        To shorten a run, its rest is replayed once for each step, and mostly in vain. So no Python
        code runs here for a single step.
        """
        labels = [*labels, (C.NO_ACTION,)]  # so that the last state is stepped too
        coded = array("q", b"".join(map(self._coded, labels)))
        words = self.program.layout.words + 1
        log = allocate(len(labels) * words)
        choices = array("q", bytes(_WORD_BYTES * len(labels)))
        self._select(bars=True)
        self._filter.choices = choices.buffer_info()[0]
        self._filter.tolerance = tolerance
        self._filter.random = seed
        arguments = goal, coded.buffer_info()[0], len(labels), ctypes.addressof(log)
        count = self.stepper.call("replay", state, *arguments)

        def moves() -> list[Move]:
            taken = [(labels[0], state)]
            for (position, after), choice in zip(
                read_log(log, words, count), choices, strict=False
            ):
                label = labels[position] if choice < 0 else self.label(taken[-1][1], choice)
                taken.append((label, after))
            return taken[1:]

        return moves

    def _select(
        self,
        whats: Sequence[int] = (record.TAKEN,),
        position: int = -1,
        kind: int = -1,
        hit: int = -1,
        *,
        bars: bool = False,
    ) -> None:
        """Set the filter for the next call. -1 matches anything; see `failing_record`."""
        c = self._filter
        c.whats = sum(1 << what for what in whats)
        c.position = position
        c.kind = kind
        c.hit = hit
        c.label = 0
        c.nearest = 1  # only the label's own step
        c.barred = ctypes.addressof(self._barred) if bars else 0
        c.taken = 0

    def _all(self, state: bytes, whats: Sequence[int], kind: int = -1) -> list[list[int]]:
        """Return the words of all selected records of a state, however many there are."""
        stepper = self.stepper
        while True:
            self._select(whats, kind=kind)
            stepper.call(_LISTS.get(whats[0], "list_steps"), state)
            if stepper.c.count <= stepper.c.capacity:
                break
            stepper.ensure_capacity(stepper.c.count)
        width = stepper.entry_words
        entries = stepper.entries
        listed = [entries[at : at + width] for at in range(0, stepper.c.count * width, width)]
        if stepper.c.capacity > _MOST_SUCCESSORS:  # the work of `expand` depends on the capacity
            stepper.ensure_capacity(_MOST_SUCCESSORS)
        return listed

    def _first(self, function: str, state: bytes) -> list[int]:
        """Run a kernel function, and return the words of the first selected entry."""
        self._filter.work += 1
        self.stepper.call(function, state)
        assert self.stepper.c.count, "the record is there"
        return self.stepper.entries[: self.stepper.entry_words]
