"""Calls workers, and moves data between them. It knows nothing of states."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any, Protocol, TypeAlias

from modelcheck.lazy_attrs import frozen

Tick: TypeAlias = Callable[[], object]
"""Called about ten times a second while the caller waits. What it raises ends the wait."""


class Lost(Exception):
    """A worker or its machine is gone. No worker is of use until `start` is called again."""


class NoCluster(Exception):
    """The cluster cannot be used: why, and what would help."""

    def __init__(self, reason: str, *help: str) -> None:
        super().__init__(reason, *help)
        self.reason, self.help = reason, help


@frozen
class Place:
    """What a worker is told of where it runs.

    number   its own, below `workers`
    threads  the processors that it may use
    memory   the bytes that it may take
    ask      puts a question to the `answer` of `start`, and waits; any thread may call it
    """

    number: int
    workers: int
    threads: int
    memory: int
    ask: Callable[[Any], Any]


class Exchange(Protocol):
    """Workers, one for each machine. Arguments and results must be fit for `pickle`.

    Every method raises Lost, NoCluster, and what a worker or `tick` raises.
    """

    def start(
        self, make: Callable[[Place], object], answer: Callable[[Any], Any], tick: Tick
    ) -> Sequence[str]:
        """End all workers, and make new ones; the names of their machines.

        answer  runs in this process, perhaps in another thread, while a call is waited for
        """

    def call(self, method: str, arguments: Sequence[tuple[Any, ...]], tick: Tick) -> list[Any]:
        """The results of a method of all workers, each with its own arguments."""

    def turn(self, method: str, arguments: Sequence[tuple[Any, ...]], tick: Tick) -> list[Any]:
        """As `call`, and data goes from worker to worker without passing this process.

        The method first takes a list of what each worker sent to this one in the turn before.
        It returns its result, and a list of what it sends to each.
        """

    def close(self) -> None:
        """End all workers. `start` may follow."""


class InProcess:
    """An Exchange whose workers take turns in this process: for tests and measurements."""

    def __init__(self, workers: int, threads: int = 1, memory: int = 1 << 30) -> None:
        self._count, self._threads, self._memory = workers, threads, memory
        self._workers: list[Any] = []
        self._mail: list[list[Any]] = []

    def start(
        self, make: Callable[[Place], object], answer: Callable[[Any], Any], tick: Tick
    ) -> Sequence[str]:
        self.close()
        for number in range(self._count):
            place = Place(number, self._count, self._threads, self._memory, answer)
            self._workers.append(make(place))
        self._mail = [[] for _ in self._workers]
        return [f"part {number}" for number in range(self._count)]

    def call(self, method: str, arguments: Sequence[tuple[Any, ...]], tick: Tick) -> list[Any]:
        results = []
        for worker, own in zip(self._workers, arguments, strict=True):
            tick()
            results.append(getattr(worker, method)(*own))
        return results

    def turn(self, method: str, arguments: Sequence[tuple[Any, ...]], tick: Tick) -> list[Any]:
        with_mail = [(mail, *own) for mail, own in zip(self._mail, arguments, strict=True)]
        results, sent = zip(*self.call(method, with_mail, tick), strict=True)
        self._mail = [list(each) for each in zip(*sent, strict=True)]
        return list(results)

    def close(self) -> None:
        while self._workers:
            self._workers.pop().close()
