"""The resource limits of a search, and the reasons for which a search stops early."""

from __future__ import annotations

from enum import Enum, auto

from attrs import field

from modelcheck.support.lazy_attrs import frozen

NOT_IN_CACHE_KEY = {"in_key": False}
"""Field metadata that leaves an option out of `SearchOptions.cache_key`."""


class StopReason(Enum):
    """The kinds of event that end a search before it has visited every state."""

    STATES = auto()
    DEPTH = auto()
    SECONDS = auto()
    MEMORY = auto()
    INTERRUPTED = auto()
    SKIPPED = auto()  # a phase of a check, by `--skip`
    MACHINE_LOST = auto()
    # A search that went on to disk has one of these after its MEMORY.
    DISK_FULL = auto()
    DISK_FAILED = auto()
    FILE_DAMAGED = auto()


@frozen
class Stop:
    """A limit that a search has reached, or another event that has stopped it.

    amount   the limit, in states, levels, seconds or bytes. For MACHINE_LOST the number of losses
             in a row, or None if the cluster as a whole was lost
    machine  the machine of a cluster whose memory is full; None for this one
    total_seconds  the time limit of the whole command, if that has interrupted the search. Only the
             words of a report differ from those for any other interruption
    """

    reason: StopReason
    amount: float | None = None
    machine: str | None = None
    total_seconds: float | None = field(default=None, eq=False, repr=False)


INTERRUPTION = Stop(StopReason.INTERRUPTED)
"""The stop of a search whose deadline was interrupted."""


@frozen
class Limits:
    """The limits on states, depth, time and memory of a search. None means no limit.

    states   the search ends after the level in which this number is reached, or while it still
             enumerates initial states
    least_work  the native engine goes on past `states` until it has done this much work, in word
             steps at one word a state. A state of a symmetric model costs little
    depth    the search ends after this number of levels, of which the initial states are the first.
             This is the unit of `Stats.depth`
    seconds  the time limit, which can end the search in the middle of a level
    memory   the maximum bytes for states and the hash table. With None the native engine takes most
             of the free memory. For the reference engine and scenarios, it limits the growth
             of the process
    """

    states: int | None = None
    least_work: int = field(default=0, kw_only=True)
    depth: int | None = None
    # An outcome that one of these has cut short is never cached, and no other depends on them.
    seconds: float | None = field(default=None, metadata=NOT_IN_CACHE_KEY)
    memory: int | None = field(default=None, metadata=NOT_IN_CACHE_KEY)

    @property
    def steps(self) -> int | None:
        """The most steps that a run within the limit on depth can have."""
        return None if self.depth is None else self.depth - 1
