"""The worker of a distributed search: one machine's partition of the states, and its operations.

Work proceeds in turns. In a turn, a partition inserts the states that the others have sent, and
then works until it is done, its outboxes are full, or half a second has passed. It returns a
report, and packets for each other partition. The transport is left to `native/cluster/exchange.py`.

A thread puts the successors that other partitions own into its *outbox*.
"""

from __future__ import annotations

import ctypes
import sys
import time
from collections.abc import Callable, Iterable, Sequence
from functools import cache, partial
from hashlib import sha256
from itertools import chain, pairwise
from math import inf
from pathlib import Path
from typing import Any, TypeAlias

from attrs import evolve

from modelcheck.core.linearizability.numbering import with_new_history
from modelcheck.core.model.model import Refinement
from modelcheck.core.results.control import Control
from modelcheck.core.results.progress import NOTHING
from modelcheck.engines.native.cluster.exchange import NoCluster, WorkerContext
from modelcheck.engines.native.cluster.owners import Owners
from modelcheck.engines.native.histories import histories_of
from modelcheck.engines.native.kernel.abi import Struct
from modelcheck.engines.native.lower.claims import Predicate, lower_claims
from modelcheck.engines.native.lower.mapping import evaluated
from modelcheck.engines.native.memory import allocate
from modelcheck.engines.native.passes.monitor import PassMonitor
from modelcheck.engines.native.passes.refinement import RefinementChecker, Seen
from modelcheck.engines.native.search.advance import FINISHED, FULL
from modelcheck.engines.native.search.checkpoint import (
    INDEX,
    Extent,
    StatesFile,
    damage,
    read_packets,
    reason,
)
from modelcheck.engines.native.search.marks import Goal, Marked, Marker
from modelcheck.engines.native.search.packets import own_packer
from modelcheck.engines.native.search.prepare import Prepared, prepare
from modelcheck.engines.native.search.searcher import Counts, Searcher
from modelcheck.engines.native.search.stepper import Stepper
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.stopping import poll

TURN_SECONDS = 0.5
OUTBOX_WORDS = 1 << 19
_OUTBOX_SHARE = 1 / 64
"""The largest fraction of a partition's memory that its outboxes initially take."""
PIECE_STATES = 1 << 18
"""The number of states per thread that one call of `refine` checks."""

Mail: TypeAlias = Sequence[Sequence[bytes]]
"""Packets of states, indexed by the partition that sent them or that is to receive them."""


class Code:
    """A model's compiled search code, in a form that can be sent to cluster workers.

    Unpickling compiles the model again, because the machines' processors may differ.
    """

    def __init__(self, prepared: Prepared) -> None:
        self.prepared = prepared
        self.is_copy = False
        self.model = prepared.lowered.model
        self.config = prepared.program.config
        self.stepper = cache(self._stepper)

    def refinement(self, name: str) -> Refinement:
        """Return the model's refinement property with the given name."""
        (found,) = (prop for prop in self.model.properties if prop.name == name)
        assert isinstance(found, Refinement)
        return found

    def _stepper(self, mappings: Sequence[str]) -> Stepper:
        predicates = tuple(Predicate(evaluated(self.refinement(name))) for name in mappings)
        write = partial(lower_claims, self.model, predicates, detailed=True)
        return Stepper(self.model, self.config, write if predicates else None)

    def __getstate__(self) -> tuple[Any, ...]:
        model = self.model
        config = self.config
        known = {} if model.history is None else histories_of(model.history).answers()
        return model, config.tuning, config.symmetry, known, self._digest(), sys.getrecursionlimit()

    def __setstate__(self, state: tuple[Any, ...]) -> None:
        model, tuning, symmetry, self.answers, digest, depth = state
        sys.setrecursionlimit(depth)
        Code.__init__(self, prepare(with_new_history(model), tuning, symmetry))
        assert self._digest() == digest, "a model has the same code on every machine"
        self.is_copy = True

    def _digest(self) -> bytes:
        return sha256(self.prepared.lowered.module.text().encode()).digest()


@frozen
class Report:
    """The status and counters that a cluster worker returns to the driver after a turn.

    done      true if the partition has finished the work that it was given
    full      true if its memory has run out
    counts    the counts of this partition alone
    inserted  its stored states, those outside the constraint included
    hits      the events that it has seen
    frontier  its states in the level being expanded; `expanded` of them are done
    bytes     the memory that it has allocated
    sent      the bytes that it has sent to all other partitions
    busy      the seconds that it has worked
    saved     for a level that has just ended: where it was written, or why writing failed
    """

    done: bool
    full: bool
    counts: Counts
    inserted: int
    hits: Sequence[int]
    frontier: int
    expanded: int
    bytes: int
    sent: int
    busy: float
    saved: Extent | str | None = None


class ClusterPartition:
    """A cluster worker, which stores and expands the states that one machine owns.

    Each method that takes `mail` runs one turn. Raises OutOfMemory, NoCluster, NoCheckpoint.

    memory  a limit in bytes, in addition to that of `place`
    folder  the checkpoint's folder, if there is one

    The driver calls `own` before any turn. For each level it then calls `expand`, `load` or `read`
    to set the work, `go_on` until all partitions are done, and `end_level`.
    """

    def __init__(
        self, code: Code, memory: int | None, folder: Path | None, place: WorkerContext
    ) -> None:
        if folder is not None and not (folder / INDEX).exists():
            raise NoCluster(
                f"not every machine has the directory `{folder.parent}`",
                "for `--checkpoint`, use a directory that all machines share under the same path",
            )
        self.code = code
        self.place = place
        self.folder = folder
        self._file = None if folder is None else StatesFile(folder)
        history = code.model.history
        self._histories = None if history is None else histories_of(history)
        # A state holds only the number of its history, so all machines must number histories alike.
        # A partition in another process asks the driver.
        if self._histories is not None and code.is_copy:
            self._histories.rely_on(place.ask, code.answers)
        self._outboxes: list[Struct] = []
        self._checkers: dict[str, RefinementChecker] = {}
        self._work: Sequence[Callable[[], int]] = ()  # paused calls resume in the next turn
        self._has_run_out = False  # of memory; the states that it has received may be incomplete
        self._turn_ends = inf
        self._sent = 0
        self._busy = 0.0
        budget = place.memory if memory is None else min(memory, place.memory)
        self.searcher = Searcher(
            code.prepared.program,
            place.threads,
            budget,
            before_growth=self._grow_outboxes,
            on_tick=self._watch_turn,
        )

    def describe(self) -> tuple[int, int]:
        """Return this worker's number of threads and its memory budget in bytes."""
        return self.searcher.pool.size, self.searcher.budget

    def own(self, owners: Owners) -> None:
        """Allocate an empty store and the outboxes for the given partition of the states."""
        self.searcher.open()
        store = self.searcher.store
        share = int(self.searcher.budget * _OUTBOX_SHARE)
        words = min(OUTBOX_WORDS, share // 8 // self.searcher.pool.size)
        enough = max(1, words // store.config.words)
        for worker in store.workers:
            box = owners.outbox(self.place.number, store, enough, enough + 2 * store.config.buffer)
            store.reserve(2 * box.bytes)  # and a sorted copy
            worker.c.outbox = box.address
            self._outboxes.append(box)
        self.searcher.begin_level()

    # --- turns ---

    def expand(self, mail: Mail) -> tuple[Report, Mail]:
        """Start expanding this worker's states of the last level, and run one turn."""
        self._work = self.searcher.expanding(self.searcher.levels.last_ranges)
        return self.go_on(mail)

    def load(self, mail: Mail, packets: Iterable[bytes]) -> tuple[Report, Mail]:
        """Start adding packed states to the next level, forwarding those that other workers own."""
        self._work = self.searcher.absorbing(packets)
        return self.go_on(mail)

    def read(self, mail: Mail, depth: int, extents: Sequence[Extent]) -> tuple[Report, Mail]:
        """Start adding states from the checkpoint to the next level, and run one turn."""
        assert self.folder is not None
        return self.load(mail, read_packets(self.folder, depth, extents))

    def go_on(self, mail: Mail) -> tuple[Report, Mail]:
        """Run one turn: insert the received states, continue the work, return states to send."""
        began = time.monotonic()
        if self._receive(mail):
            self._turn_ends = time.monotonic() + TURN_SECONDS
            if self._run(self._work):
                self._work = ()
            self._turn_ends = inf
        sent = self._send()
        return self._report(began), sent

    def end_level(self, mail: Mail, save: int | None) -> tuple[Report, Mail]:
        """Finish the current level once all workers are done.

        If `save` is given, write the level to the checkpoint under that depth.
        """
        began = time.monotonic()
        saved = None
        if self._receive(mail):
            self.searcher.place_level()
            self.searcher.end_level()
            self.searcher.begin_level()
            self.searcher.set_job([])
            saved = None if save is None else self._save(save)
        return evolve(self._report(began), saved=saved), [()] * self.place.workers

    def _receive(self, mail: Mail) -> bool:
        """Insert the states that others have sent; return false if that could not be finished."""
        return not any(mail) or self._run(self.searcher.absorbing(chain.from_iterable(mail)))

    def _run(self, calls: Sequence[Callable[[], int]]) -> bool:
        """Run kernel calls; return false if they were paused, or if memory is full."""
        result = self.searcher.run(calls)
        if result is FULL:
            self._has_run_out = True
        return result is FINISHED

    def _send(self) -> Mail:
        mail: list[list[bytes]] = [[] for _ in range(self.place.workers)]
        filled = [box for box in self._outboxes if box.count]
        for packets in self.searcher.pool.map(self._empty, filled):
            for partition, packet in packets:
                mail[partition].append(packet)
                self._sent += len(packet)
        return mail

    def _empty(self, box: Struct) -> list[tuple[int, bytes]]:
        """Drain an outbox into packets, each paired with the number of the receiving partition."""
        packer = own_packer(self.code.config.words)
        ends = allocate(self.place.workers)
        states = allocate(box.count * packer.words)
        start = ctypes.addressof(states)
        stride = 8 * packer.words
        self.searcher.kernel("sort_by_owner", box.address, start, ctypes.addressof(ends), len(ends))
        return [
            (partition, packer.pack(start + at * stride, min(packer.most, end - at)))
            for partition, (first, end) in enumerate(pairwise([0, *ends]))
            for at in range(first, end, packer.most)
        ]

    def _save(self, depth: int) -> Extent | str:
        assert self._file is not None
        count = len(self.searcher.levels)
        try:
            return self._file.append(depth, self.searcher.packed(count - 1, count))
        except OSError as error:
            return reason(error)

    def _report(self, began: float) -> Report:
        self._raise_if_broken()
        store = self.searcher.store
        self._busy += time.monotonic() - began
        return Report(
            done=not self._work,
            full=self._has_run_out,
            counts=self.searcher.counts(),
            inserted=store.inserted,
            hits=self.searcher.hits(),
            frontier=self.searcher.job.total,
            expanded=self.searcher.expanded,
            bytes=store.bytes,
            sent=self._sent,
            busy=self._busy,
        )

    def _grow_outboxes(self) -> None:
        """Grow any outbox that the successors of a single state have filled."""
        size = 8 * self.code.config.words
        for box in (outbox for outbox in self._outboxes if outbox.count == outbox.capacity):
            self.searcher.store.reserve(2 * box.capacity * size)
            larger = allocate(2 * box.capacity * size // 8)
            ctypes.memmove(larger, box.states, box.capacity * size)
            box.point("states", larger)
            box.capacity *= 2

    def _watch_turn(self) -> None:
        """Pause the threads when the turn is over."""
        poll()  # a partition in the driver's own process cannot be killed
        if time.monotonic() > self._turn_ends:
            self.searcher.store.c.pause = 1

    # --- other calls. A partition counts its levels from 0: see `driver` ---

    def damage(self, depth: int, extents: Sequence[Extent]) -> str | None:
        """Return a message if the given checkpoint extents are missing or corrupt, else None."""
        assert self.folder is not None
        return damage(self.folder, depth, extents)

    def cut_level(self) -> None:
        """Record that the search stopped in the middle of the current level."""
        self.searcher.place_level()
        self.searcher.cut_level()

    def packets(self, level: int) -> list[bytes]:
        """Return this worker's states of one level, packed for transfer."""
        return list(self.searcher.packed(level, level + 1))

    def refine(self, name: str, level: int, steps: bool, piece: int) -> Seen | None:
        """Check a refinement on one piece of this worker's states of a level.

        Returns None if `piece` is past the last one. See `RefinementChecker.level`.
        """
        size = self.searcher.pool.size * PIECE_STATES
        first = self.searcher.levels.within(level) + piece * size
        end = min(first + size, self.searcher.levels.within(level + 1))
        if first >= end:
            return None
        checker = self._checker(name)
        with checker.passes(self.searcher.store, PassMonitor(Control(), NOTHING)) as passes:
            seen = checker.level(self.searcher.levels.between(first, end), steps, passes)
        self._raise_if_broken()
        return seen

    def mark(
        self,
        goal: Goal,
        tests: Sequence[str],
        after: Marked,
        mappings: Sequence[str],
    ) -> Marked:
        """Mark this worker's states of a level that lie on a shortest path to the goal.

        Native tests cannot be pickled, so `tests` names the refinements from which the goal's state
        test and step test are rebuilt; "" stands for no test. See `Elsewhere`.
        """
        state, step = (name and self._checker(name).goal(0) for name in tests)
        goal = evolve(goal, state=state.state if state else None, step=step.step if step else None)
        stepper = self.code.stepper(tuple(mappings))
        marker = Marker(stepper, self.searcher.store, self.searcher.levels)
        marked = marker.with_states(marker.mark(goal, after))
        self._raise_if_broken()
        return marked

    def _checker(self, name: str) -> RefinementChecker:
        if name not in self._checkers:
            code = self.code
            self._checkers[name] = RefinementChecker(
                code.model, code.refinement(name), code.config, self.searcher.pool.size
            )
        return self._checkers[name]

    def _raise_if_broken(self) -> None:
        if self._histories is not None:
            self._histories.raise_if_broken()

    def close(self) -> None:
        """Stop this worker's threads and free its store."""
        self.searcher.close()
        if self.searcher.is_open:
            self.searcher.store.close()
