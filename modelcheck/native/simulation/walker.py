"""Compiles random walks, and drives those of one thread."""

from __future__ import annotations

import ctypes
import math
from array import array
from collections.abc import Iterator

from attrs import evolve, field

from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Model
from modelcheck.native.jit import Native
from modelcheck.native.kernel.abi import Status, struct
from modelcheck.native.link import with_kernel
from modelcheck.native.lower.program import Program, lower
from modelcheck.native.memory import Words, as_bytes
from modelcheck.native.search.initial import Combinations, InitialTables
from modelcheck.native.search.prepare import combinations, shape_of
from modelcheck.native.shape import Shape
from modelcheck.native.threads import stoppable

TRIES = 1 << 16
"""The number of candidates that a run draws before it requests a list of initial states."""

MOST_LISTED = 1 << 24
"""The largest number of candidates that are enumerated to list the initial states."""

_WORD_BYTES = 8
_SCANNED_AT_ONCE = 1 << 14


@frozen(eq=False)
class Walks:
    """A model compiled for random simulation, with its candidate initial states.

    tables  the kernel's tables of initial values; None if some variable has no initial value
    """

    program: Program
    shape: Shape
    native: Native = field(repr=False)
    combinations: Combinations = field(repr=False)
    tables: InitialTables | None = field(repr=False)

    @property
    def total(self) -> int:
        """The number of candidate initial states, before `init` filters them."""
        return math.prod(len(choice.values) for choice in self.combinations.choices)


def compile_walks(model: Model, level: int = 2) -> Walks:
    """Compile a model with the kernel for random walks. Raises Unsupported, OutOfMemory."""
    program = lower(model, level)
    shape = evolve(shape_of(program), actions=len(model.actions) + model.limit_counts)
    native = with_kernel("walk", program.module, shape, level)
    first = combinations(program, native)
    empty = any(not choice.values for choice in first.choices)
    tables = None if empty else InitialTables(first, shape, 0)
    return Walks(program, shape, native, first, tables)


@frozen
class Tally:
    """The accumulated counts of a set of random runs.

    enabled  for each action, the number of its enabled instances
    hits     a byte for each event, not 0 if it was seen
    lost     the number of runs that found no initial state
    """

    runs: int
    steps: int
    longest: int
    lost: int
    enabled: tuple[int, ...]
    hits: bytes

    def __add__(self, other: Tally) -> Tally:
        return Tally(
            self.runs + other.runs,
            self.steps + other.steps,
            max(self.longest, other.longest),
            self.lost + other.lost,
            tuple(a + b for a, b in zip(self.enabled, other.enabled, strict=True)),
            bytes(a | b for a, b in zip(self.hits, other.hits, strict=True)),
        )


def nothing(shape: Shape) -> Tally:
    """Return the tally of zero runs, with all counts at zero."""
    return Tally(0, 0, 0, 0, (0,) * (shape.actions - shape.limits), bytes(shape.hits))


class Walker:
    """Executes a block of random runs in one thread, and counts their steps and events."""

    def __init__(self, walks: Walks, seed: int, most_steps: int) -> None:
        assert walks.tables is not None
        self.walks = walks
        self.shape = walks.shape
        shape = walks.shape
        self.first = self.last = 0
        self.c = c = struct("Walk", seed=seed, most_steps=most_steps, starts_count=-1)
        c.initial = walks.tables.c.address
        c.tries = TRIES if walks.combinations.choices else 1
        self.known = as_bytes(c.allocate("known", shape.hit_words))
        self.hits, self._counts = shape.allocate_reports(c)
        c.allocate("spare_counts", shape.actions)
        for state in ("source", "chosen", "free"):
            c.allocate(state, shape.words + 1)
        self._starts = array("q")
        self._polls = walks.program.module.polls
        self._function = stoppable(walks.native.function("walk", 1), polls=self._polls)

    # --- runs ---

    def begin(self, first: int, last: int, last_steps: int | None = None) -> None:
        """Reset the counts, and start on the runs in `range(first, last)`.

        If `last_steps` is given, the last run ends after that many steps.
        """
        self.first = first
        self.last = last
        c = self.c
        most = c.most_steps
        c.run = first
        c.last = last
        c.last_steps = most if last_steps is None else last_steps
        c.stage = c.step = 0
        c.steps = c.runs = c.longest = c.lost = 0
        self.hits[:] = bytes(len(self.hits))
        ctypes.memset(self._counts, 0, ctypes.sizeof(self._counts))

    def walk(self) -> Status:
        """Continue the random runs, without the GIL, until they finish or need attention.

        Raises OutOfTime.
        """
        return Status(self._function(self.c.address))

    def stop(self, wanted: bool = True) -> None:
        """Ask `walk` to return soon, or withdraw that request if `wanted` is false."""
        self.c.stop = int(wanted)

    @property
    def run(self) -> int:
        """The number of the random run that the walker is executing."""
        return int(self.c.run)

    @property
    def steps(self) -> int:
        """The number of steps taken since `begin`; approximate while the walker is running."""
        return int(self.c.steps)

    @property
    def place(self) -> tuple[int, int, int]:
        """The walker's current run, step and stage, as a tuple that sorts in simulation order."""
        return self.c.run, self.c.step, self.c.stage

    @property
    def state(self) -> int:
        """The walker's current state, packed into an integer."""
        size = self.shape.words * _WORD_BYTES
        data = ctypes.string_at(self.c.source, size)
        return int.from_bytes(data, "little")

    def tally(self) -> Tally:
        """Return the counts of runs, steps and events accumulated since `begin`."""
        c = self.c
        return Tally(
            c.runs,
            c.steps,
            max(c.longest, c.step),
            c.lost,
            tuple(self._counts[: self.shape.actions - self.shape.limits]),
            bytes(self.hits)[: self.shape.hits],
        )

    # --- events ---

    def news(self) -> list[int]:
        """Return the events seen that were not reported before, and mark them as reported."""
        new = [
            event for event in range(self.shape.hits) if self.hits[event] and not self.known[event]
        ]
        self.ignore(new)
        return new

    def ignore(self, events: list[int] | range) -> None:
        """Stop the given events from making `walk` return."""
        for event in events:
            self.known[event] = 255

    # --- initial states ---

    def list_starts(self) -> Iterator[array[int]]:
        """Enumerate the candidates that satisfy `init`, yielding all numbers so far per batch."""
        function = stoppable(self.walks.native.function("starts", 4), polls=self._polls)
        out = (ctypes.c_int64 * (_SCANNED_AT_ONCE + 1))()
        starts, total = array("q"), self.walks.total
        for first in range(0, total, _SCANNED_AT_ONCE):
            count = min(_SCANNED_AT_ONCE, total - first)
            found = function(self.c.address, first, count, ctypes.addressof(out))
            starts.extend(out[:found])
            yield starts

    def combination(self, number: int) -> int:
        """Return the candidate initial state with the given number, packed."""
        self.walks.native.function("combine", 2)(self.c.address, number)
        return self.state

    def use_starts(self, starts: array[int]) -> None:
        """Set the initial states to fall back on when random draws fail `init`.

        If the list is empty, such a run is counted as lost.
        """
        self._starts = starts
        self.c.starts = starts.buffer_info()[0]
        self.c.starts_count = len(starts)

    # --- one run again ---

    def states_of(self, run: int) -> list[bytes]:
        """Execute one random run and return its packed states; [] if it finds no initial state."""
        words = self.shape.words + 1
        log = self.c.allocate("log", (self.c.most_steps + 1) * words)
        self.ignore(range(self.shape.hits))
        self.use_starts(array("q"))
        self.begin(run, run + 1)
        while self.walk() is not Status.DONE:
            pass
        self.c.log = 0
        return [] if self.c.lost else [state for _, state in read_log(log, words, self.steps + 1)]

    def retrace(self, run: int, steps: int) -> list[tuple[int, bytes]]:
        """Repeat the first `steps` steps of a random run, and return its log.

        Each entry has the position of the chosen step among the previous state's successors, and
        the packed state. The first entry is for the initial state.
        """
        words = self.shape.words + 1
        log = self.c.allocate("log", (steps + 1) * words)
        self.ignore(range(self.shape.hits))
        self.begin(run, run + 1, steps)
        while self.walk() is not Status.DONE:
            pass
        assert self.c.steps == steps, "a run is a function of its number"
        self.c.log = 0
        return read_log(log, words, steps + 1)


def read_log(log: Words, words: int, count: int) -> list[tuple[int, bytes]]:
    """Decode the first `count` entries of a walk's log into (number, packed state) pairs.

    Each entry takes `words` words.
    """
    data, starts = as_bytes(log), range(0, count * words, words)
    return [(log[at], bytes(data[8 * (at + 1) : 8 * (at + words)])) for at in starts]
