"""Replays the steps of a random run, to name them and to shorten the run.

Detailed code emits a record for every step. A native filter keeps only the wanted records, so
finding one among a million successors needs no Python loop.
"""

from __future__ import annotations

import ctypes
from array import array
from collections.abc import Sequence
from typing import TypeAlias

from modelcheck.model.model import Model
from modelcheck.model.values import State
from modelcheck.native import record
from modelcheck.native.kernel.abi import struct
from modelcheck.native.memory import allocate, as_bytes
from modelcheck.native.search.stepper import Record, Stepper
from modelcheck.native.simulation.walker import read_log

Label: TypeAlias = tuple[int, ...]
"""Identifies a step: the number of its action, followed by the words of its arguments."""

Successor: TypeAlias = tuple[bytes, int]
"""A packed successor state, and a flag that is set if the target event occurs in it."""

_WORD_BYTES = 8
_MOST_SUCCESSORS = 1 << 12
"""The maximum number of successors listed for a state; the rest are left out."""

_NO_ACTION = -1


_LEVEL = 1
"""The LLVM optimisation level of the replay code."""


class Replayer:
    """Replays and identifies individual steps on packed states, for simulation traces.

    Raises Unsupported.

    work  grows with what is asked, the same on every machine
    """

    def __init__(self, model: Model) -> None:
        self.model = model
        self._stepper = Stepper(model, _LEVEL)
        self.program = self._stepper.program
        self._filter = struct("Filter")
        self._label = self._filter.allocate("label", self.program.argument_words + 2)
        self._stepper.c.filter = self._filter.address
        self._stepper.ensure_capacity(_MOST_SUCCESSORS)

    @property
    def work(self) -> int:
        """A machine-independent count of the work done so far, used to budget trace shortening."""
        return int(self._filter.work)

    def unpack(self, state: bytes) -> State:
        """Convert a packed state to its tuple of values."""
        return self.program.layout.unpack(int.from_bytes(state, "little"))

    def expand(self, state: bytes, goal: int) -> tuple[bool, list[Successor]]:
        """Expand a state; return true if that raises the event `goal`, and the successors.

        The number of successors listed is capped. A state outside the constraint has none.
        """
        self._select()
        stepper = self._stepper
        skip = self.program.record_words * _WORD_BYTES
        hit = stepper.call("expand", state, goal)
        data = as_bytes(stepper.entries)
        width = stepper.entry_words * _WORD_BYTES
        starts = range(skip, min(stepper.c.count, _MOST_SUCCESSORS) * width, width)
        return bool(hit), [(bytes(data[at : at + len(state)]), data[at - skip]) for at in starts]

    def label(self, state: bytes, position: int) -> Label:
        """Return the action and arguments of a state's step number `position`."""
        self._select(position=position)
        words = self._first("list_steps", state)
        number = words[record.INDEX]
        count = sum(record.words_of(b.type) for b in self.model.actions[number].binders)
        return (number, *words[record.ARGUMENTS : record.ARGUMENTS + count])

    def taken(self, state: bytes, label: Label) -> Record:
        """Return the record of the step with the given label from a state."""
        self._select()
        self._label[: len(label) + 1] = [len(label), *label]
        self._filter.label = ctypes.addressof(self._label)
        return self._stepper.decode(self._first("list_steps", state))

    def culprit(
        self, state: bytes, whats: Sequence[int], *, kind: int = -1, hit: int = -1
    ) -> Record:
        """Return a state's first record that explains a runtime error or a violation.

        whats  the kinds of record to consider
        kind   if not -1, the kind of runtime error that the record must have
        hit    if not -1, the event that the record must report
        """
        self._select(whats, kind=kind, hit=hit)
        function = {record.STATE_PROPERTY: "list_checked", record.INIT: "list_init"}.get(whats[0])
        return self._stepper.decode(self._first(function or "list_steps", state))

    def replay(
        self, state: bytes, labels: Sequence[Label], goal: int
    ) -> tuple[bool, list[tuple[int, bytes]]]:
        """Take the labelled steps in order from a state, skipping those that are not enabled.

        Stops when the event `goal` occurs. Returns true if it did, and for each step taken its
        position in `labels` and the state after it. The starting state is not checked.
        """
        labels = [*labels, (_NO_ACTION,)]  # so that the last state is stepped too
        coded = array("q", [word for label in labels for word in (len(label), *label)])
        words = self.program.layout.words + 1
        log = allocate(len(labels) * words)
        self._select()
        arguments = goal, coded.buffer_info()[0], len(labels), ctypes.addressof(log)
        count = self._stepper.call("replay", state, *arguments)
        return self._stepper.hits[goal] != 0, read_log(log, words, count)

    def _select(
        self,
        whats: Sequence[int] = (record.TAKEN,),
        position: int = -1,
        kind: int = -1,
        hit: int = -1,
    ) -> None:
        c = self._filter
        c.whats = sum(1 << what for what in whats)
        c.position = position
        c.kind = kind
        c.hit = hit
        c.label = 0
        c.taken = 0

    def _first(self, function: str, state: bytes) -> list[int]:
        self._filter.work += 1
        self._stepper.call(function, state)
        assert self._stepper.c.count, "the record is there"
        return self._stepper.entries[: self._stepper.entry_words]
