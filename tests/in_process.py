"""A cluster without a network, for tests and measurements of the distributed search."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from modelcheck.engines.native.cluster.exchange import Tick, WorkerContext


class InProcess:
    """An Exchange whose workers take turns in this process."""

    def __init__(self, workers: int, threads: int = 1, memory: int = 1 << 30) -> None:
        self._count = workers
        self._threads = threads
        self._memory = memory
        self._workers: list[Any] = []
        self._mail: list[list[Any]] = []

    def start(
        self, make: Callable[[WorkerContext], object], answer: Callable[[Any], Any], tick: Tick
    ) -> Sequence[str]:
        """Replace all workers by new objects in this process, and return their names."""
        self.close()
        for number in range(self._count):
            place = WorkerContext(number, self._count, self._threads, self._memory, answer)
            self._workers.append(make(place))
        self._mail = [[] for _ in self._workers]
        return [f"part {number}" for number in range(self._count)]

    def call(self, method: str, arguments: Sequence[tuple[Any, ...]], tick: Tick) -> list[Any]:
        """Call a method on each worker in sequence, and return the results."""
        results = []
        for worker, own in zip(self._workers, arguments, strict=True):
            tick()
            results.append(getattr(worker, method)(*own))
        return results

    def turn(self, method: str, arguments: Sequence[tuple[Any, ...]], tick: Tick) -> list[Any]:
        """Call a method on each worker with its incoming data, and queue the data it sends."""
        with_mail = [(mail, *own) for mail, own in zip(self._mail, arguments, strict=True)]
        results, sent = zip(*self.call(method, with_mail, tick), strict=True)
        self._mail = [list(each) for each in zip(*sent, strict=True)]
        return list(results)

    def close(self) -> None:
        """Close and discard all workers."""
        while self._workers:
            self._workers.pop().close()
