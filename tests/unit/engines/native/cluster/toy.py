"""A worker that does what a test tells it to."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor

from modelcheck.engines.native.cluster.exchange import WorkerContext


class Toy:
    def __init__(self, place: WorkerContext) -> None:
        self._place = place

    def where(self) -> tuple[int, int, int]:
        return self._place.number, self._place.workers, self._place.threads

    def memory(self) -> int:
        return self._place.memory

    def echo(self, *arguments: object) -> tuple[object, ...]:
        print("a worker prints", flush=True)
        return arguments

    def send(self, mail: list[bytes], size: int) -> tuple[list[tuple[bytes, int]], list[bytes]]:
        """Each buffer begins with its sender and its receiver."""
        number, workers, _ = self.where()
        sent = [bytes([number, to]) * size for to in range(workers)]
        return [(each[:2], len(each)) for each in mail], sent

    def ask(self, questions: list[object]) -> list[object]:
        with ThreadPoolExecutor(3) as threads:
            return list(threads.map(self._place.ask, questions))

    def hang(self) -> None:
        self._place.ask("hanging")
        time.sleep(600)

    def fail(self, error: Exception | None) -> None:
        if error is not None:
            raise error

    def close(self) -> None:
        pass


def refuse(place: WorkerContext) -> Toy:
    raise MemoryError(place.number)
