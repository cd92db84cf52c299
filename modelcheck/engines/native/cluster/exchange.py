"""The transport of a distributed search: remote calls, and data transfer between workers."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any, Protocol, TypeAlias

from modelcheck.support.lazy_attrs import frozen

Tick: TypeAlias = Callable[[], object]
"""A callback run about ten times a second during a wait. An exception from it ends the wait."""


class Lost(Exception):
    """A cluster worker or its machine was lost.

    No worker is usable until `start` is called again.
    """


class NoCluster(Exception):
    """The error raised when the cluster cannot be used, with a reason and hints for the user."""

    def __init__(self, reason: str, *help: str) -> None:
        super().__init__(reason, *help)
        self.reason = reason
        self.help = help


@frozen
class WorkerContext:
    """A cluster worker's number, its resources, and its channel to the driver.

    number   the worker's index, below `workers`
    threads  the number of processors that it may use
    memory   the number of bytes that it may allocate
    ask      sends a query to the `answer` callback of `start` and waits for the reply; thread-safe
    """

    number: int
    workers: int
    threads: int
    memory: int
    ask: Callable[[Any], Any]


class Exchange(Protocol):
    """The interface for calling a cluster's workers, one per machine.

    Arguments and results must be picklable.

    Every method raises Lost, NoCluster, and any exception raised by a worker or by `tick`.
    """

    def start(
        self, make: Callable[[WorkerContext], object], answer: Callable[[Any], Any], tick: Tick
    ) -> Sequence[str]:
        """Replace all workers by new ones built with `make`; return their machines' names.

        answer  handles the workers' queries in this process, possibly in another thread, while a
                call is in progress
        """

    def call(self, method: str, arguments: Sequence[tuple[Any, ...]], tick: Tick) -> list[Any]:
        """Call a method on every worker, each with its own arguments, and return the results."""

    def turn(self, method: str, arguments: Sequence[tuple[Any, ...]], tick: Tick) -> list[Any]:
        """Call a method on every worker, and pass data directly from worker to worker.

        The method's first argument lists what each worker sent to this one in the previous turn. It
        returns its result, and a list of what to send to each worker.
        """

    def close(self) -> None:
        """Stop all workers. `start` may be called again afterwards."""
