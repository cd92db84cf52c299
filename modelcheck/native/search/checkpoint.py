"""The finished levels of a search on disk, so that it can go on after any end.

Each search has a folder of its own, named after all that its states depend on. In it:

    levels        a line for each record: a checksum, and JSON
    states-...    packets, each behind its length and checksum; a file for each writer

Nothing is rewritten, and nothing trusted that a checksum does not confirm. So a write that was cut
short costs the levels from there on, and never a wrong result. Threads, machines and limits leave
no trace: one machine can go on where many have ended, and the other way round.
"""

from __future__ import annotations

import json
import logging
import os
import struct
import time
import zlib
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import Future, wait
from contextlib import suppress
from itertools import takewhile
from pathlib import Path
from typing import NamedTuple

from attrs import astuple, evolve

from modelcheck.lazy_attrs import frozen
from modelcheck.native.budget import OutOfMemory
from modelcheck.native.histories import Histories
from modelcheck.native.search.levels import Range
from modelcheck.native.search.packets import Packers, packed
from modelcheck.native.search.searcher import Counts
from modelcheck.native.search.store import Store
from modelcheck.native.threads import ThreadPool, start_threads

try:
    import fcntl
except ImportError:  # not on Windows
    fcntl = None  # type: ignore[assignment]

INDEX = "levels"
_FRAME = struct.Struct("<II")
_BETWEEN_SYNCS_SECONDS = 2.0
_TICK_SECONDS = 0.05

_log = logging.getLogger(__name__)


class NoCheckpoint(Exception):
    """The folder cannot be used; the text says why."""


class _Damaged(NoCheckpoint):
    """A file is gone, or not what was written."""


class Extent(NamedTuple):
    """Some packets in a file of the folder."""

    file: str
    start: int
    end: int


@frozen
class Record:
    """A level that has ended, or some small ones.

    first    the depth of the first of them
    sizes    of each, its stored states, those outside the constraint included
    inside   the states of the last that are within the constraint
    counts   of the whole search, when they had ended
    hits     the events that the last of them brought
    extents  their states; of several levels, in order
    """

    first: int
    sizes: Sequence[int]
    inside: int
    counts: Counts
    hits: Sequence[int]
    extents: Sequence[Extent] = ()

    @property
    def end(self) -> int:
        """The depth of the level after them."""
        return self.first + len(self.sizes)


class StatesFile:
    """Packets that one writer appends. Its name is new: a writer thought dead can do no harm."""

    def __init__(self, folder: Path) -> None:
        self._path = folder / f"states-{os.urandom(8).hex()}"
        self._synced = time.monotonic()

    def append(self, depth: int, packets: Iterable[bytes]) -> Extent:
        """Write the states of the record that begins at a depth. Raises OSError."""
        with self._path.open("ab") as file:
            start = file.tell()
            for packet in packets:
                file.write(_FRAME.pack(len(packet), zlib.crc32(packet, depth)))
                file.write(packet)
            if time.monotonic() - self._synced > _BETWEEN_SYNCS_SECONDS:
                file.flush()
                os.fsync(file.fileno())
                self._synced = time.monotonic()
            return Extent(self._path.name, start, file.tell())


def read_packets(folder: Path, depth: int, extents: Iterable[Extent]) -> Iterator[bytes]:
    """What `append` has written. Raises NoCheckpoint."""
    for name, at, end in extents:
        try:
            with (folder / name).open("rb") as file:
                file.seek(at)
                while at < end:
                    length, checksum = _FRAME.unpack(file.read(_FRAME.size))
                    at += _FRAME.size + length
                    packet = file.read(length) if at <= end else b""
                    if not packet or zlib.crc32(packet, depth) != checksum:
                        raise struct.error
                    yield packet
        except FileNotFoundError:
            raise _Damaged(f"`{folder / name}` is gone") from None
        except OSError as error:
            raise NoCheckpoint(f"cannot read `{folder / name}`: {reason(error)}") from None
        except struct.error:
            raise _Damaged(f"`{folder / name}` is damaged") from None


def damage(folder: Path, depth: int, extents: Iterable[Extent]) -> str | None:
    """What is wrong with the packets, if anything. Raises NoCheckpoint for what may pass."""
    try:
        for _ in read_packets(folder, depth, extents):
            pass
    except _Damaged as error:
        return str(error)
    return None


def reason(error: OSError) -> str:
    return (error.strerror or type(error).__name__).lower()


class Checkpoint:
    """The folder of one search, for this process alone. Raises NoCheckpoint.

    histories  of the model, with none numbered yet; they get the numbers of before
    """

    def __init__(self, folder: Path, histories: Histories | None = None) -> None:
        self.folder, self._histories = folder.absolute(), histories
        self.states = StatesFile(self.folder)
        self._records: dict[int, Record] = {}
        self._before = {1: _Position(0, 0, 0)}
        """Where the index stands before the record of each depth."""
        self._failed = False
        try:
            folder.mkdir(parents=True, exist_ok=True)
            self._index = (folder / INDEX).open("a+b", buffering=0)
        except OSError as error:
            raise NoCheckpoint(f"cannot write `{folder.parent}`: {reason(error)}") from None
        try:
            self._lock()
            self._read()
        except OSError as error:
            self.close()
            raise NoCheckpoint(f"cannot read `{folder / INDEX}`: {reason(error)}") from None
        except BaseException:
            self.close()
            raise
        self._keep(self.end)
        if self._records:
            _log.info(f"going on from the checkpoint, which has {self.end} levels")

    def close(self) -> None:
        self._index.close()

    @property
    def end(self) -> int:
        """The depth of the first level that it lacks. The initial states are never kept."""
        return next(reversed(self._before))

    def at(self, depth: int) -> Record | None:
        """The record that begins at a depth."""
        return self._records.get(depth)

    def lacks(self, depth: int) -> bool:
        """Whether a record that begins at this depth is wanted."""
        if self._histories is not None:
            self._histories.raise_if_broken()  # a level that has just ended would lack states
        return depth == self.end and not self._failed

    def add(self, record: Record) -> None:
        """Enter a record whose states have been written."""
        before, histories = self._before[record.first], self._histories
        origins = [] if histories is None else histories.tracker.origins(before.histories)
        text = json.dumps([astuple(record), origins], separators=(",", ":")).encode()
        line = b"%08x %b\n" % (zlib.crc32(text, before.checksum), text)
        try:
            rest = line
            while rest:
                rest = rest[self._index.write(rest) :]
        except OSError as error:
            self.give_up(reason(error))
        else:
            self._note(record, line, len(origins))

    def say_what_is_kept(self) -> None:
        """The search ends before its time."""
        if self._records:
            _log.info(f"the checkpoint has {self.end} levels; another run goes on from there")

    def give_up(self, why: str) -> None:
        """A write has failed. What was written before stays, and the search goes on."""
        _log.warning(
            f"cannot write to `{self.folder.parent}`: {why}; "
            f"the search goes on, and the checkpoint stays at {self.end} levels"
        )
        self._failed = True
        self._keep(self.end)

    def drop(self, record: Record, why: str) -> None:
        """Forget a record that cannot be read, and all after it."""
        _log.warning(f"{why}; searching again from depth {record.first - 1}")
        self._keep(record.first)

    def _lock(self) -> None:
        # Without a lock, two writers cost each other levels: each line names the one before.
        with suppress(OSError):
            try:
                if fcntl is not None:
                    fcntl.flock(self._index, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                raise NoCheckpoint(f"another process is using `{self.folder}`") from None

    def _read(self) -> None:
        self._index.seek(0)
        for line in self._index.readall().splitlines(keepends=True):
            text = line[9:-1]
            if line != b"%08x %b\n" % (zlib.crc32(text, self._before[self.end].checksum), text):
                return
            (first, sizes, inside, counts, hits, extents), origins = json.loads(text)
            counts = evolve(Counts(*counts), enabled=tuple(counts[3]))
            record = Record(first, sizes, inside, counts, hits, [Extent(*e) for e in extents])
            if self._histories is not None:
                self._histories.tracker.repeat(origins)
            self._note(record, line, len(origins))

    def _note(self, record: Record, line: bytes, histories: int) -> None:
        before = self._before[record.first]
        self._records[record.first] = record
        self._before[record.end] = _Position(
            before.bytes + len(line), int(line[:8], 16), before.histories + histories
        )

    def _keep(self, end: int) -> None:
        """Remove all but the levels below a depth, also what nobody had entered."""
        self._records = {depth: each for depth, each in self._records.items() if depth < end}
        self._before = {depth: each for depth, each in self._before.items() if depth <= end}
        sizes = {e.file: e.end for each in self._records.values() for e in each.extents}
        with suppress(OSError):
            self._index.truncate(self._before[end].bytes)
            for path in self.folder.glob("states-*"):
                if path.name not in sizes:
                    path.unlink()
                elif path.stat().st_size > sizes[path.name]:
                    os.truncate(path, sizes[path.name])


class Writer:
    """Writes levels of a store while the next is searched: a search leaves processors idle at the
    end of a level, and while its table grows. Nobody else may change the checkpoint meanwhile."""

    def __init__(self, checkpoint: Checkpoint, threads: int, packers: Packers) -> None:
        self._checkpoint, self._packers = checkpoint, packers
        self._thread, _ = start_threads(1, "checkpoint")
        self._pool = ThreadPool(threads)
        self._writing: Future[None] | None = None
        self._closing = False

    def write(self, record: Record, store: Store, ranges: Sequence[Range]) -> None:
        """Begin to write a record and its states, if it is wanted. `wait` must come first."""
        if self._checkpoint.lacks(record.first):
            self._writing = self._thread.submit(self._write, record, store, ranges)

    def wait(self, tick: Callable[[], None]) -> None:
        """Until nothing is being written."""
        if self._writing is not None:
            while wait([self._writing], _TICK_SECONDS).not_done:
                tick()
            self._writing.result()

    def close(self) -> None:
        """What is still being written is given up."""
        self._closing = True
        self._thread.shutdown()
        self._pool.close()

    def _write(self, record: Record, store: Store, ranges: Sequence[Range]) -> None:
        checkpoint, in_order = self._checkpoint, len(record.sizes) > 1
        packets = packed(store, ranges, self._pool, self._packers, in_order=in_order)
        try:
            wanted = takewhile(lambda _: not self._closing, packets)
            extent = checkpoint.states.append(record.first, wanted)
        except OSError as error:
            checkpoint.give_up(reason(error))
        except OutOfMemory:
            checkpoint.give_up("out of memory")
        else:
            if not self._closing:
                checkpoint.add(evolve(record, extents=[extent]))


class _Position(NamedTuple):
    """In the index: the bytes before, the checksum of the last line, the histories so far."""

    bytes: int
    checksum: int
    histories: int
