"""How far a search may go, and what stopped it."""

from __future__ import annotations

from enum import Enum, auto

from attrs import field

from modelcheck.lazy_attrs import frozen

NOT_IN_CACHE_KEY = {"in_key": False}
"""Field metadata that leaves an option out of `SearchOptions.cache_key`."""


class StopReason(Enum):
    """The kinds of event that end a search before it has visited every state."""

    STATES = auto()
    DEPTH = auto()
    SECONDS = auto()
    MEMORY = auto()
    INTERRUPTED = auto()
    MACHINE_LOST = auto()


@frozen
class Stop:
    """A limit that a search has reached, or another event that has stopped it.

    amount   the limit, in states, steps, seconds or bytes. For MACHINE_LOST the number of losses in
             a row, or None if the cluster as a whole was lost
    machine  the machine of a cluster whose memory is full; None for this one
    """

    reason: StopReason
    amount: float | None = None
    machine: str | None = None


INTERRUPTION = Stop(StopReason.INTERRUPTED)
"""The stop of a search whose progress callback has returned true."""


@frozen
class Limits:
    """How far a search may go; None is as far as there are states.

    states   it ends after the level in which so many have been found, or while it still
             looks for initial states
    depth    steps from an initial state
    seconds  it ends wherever it is
    memory   bytes for states and the table of those seen, at any moment; None leaves it to the
             engine (the native one takes most of what is free). The referee knows no such limit
    """

    states: int | None = None
    depth: int | None = None
    # An outcome that one of these has cut short is never cached, and no other depends on them.
    seconds: float | None = field(default=None, metadata=NOT_IN_CACHE_KEY)
    memory: int | None = field(default=None, metadata=NOT_IN_CACHE_KEY)
