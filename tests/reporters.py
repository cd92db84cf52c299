"""Reporters for tests of the public functions."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

import modelcheck


class ProgressCall(NamedTuple):
    """The arguments of one call of `Reporter.progress`."""

    stage: str
    done: int
    total: int | None


class Recorder(modelcheck.Reporter):
    """Keeps all that it is told."""

    def __init__(self) -> None:
        self.calls: list[ProgressCall] = []
        self.results: list[modelcheck.Result] = []

    def progress(self, stage: str, done: int, total: int | None) -> None:
        self.calls.append(ProgressCall(stage, done, total))

    def partial_result(self, result: modelcheck.Result) -> None:
        self.results.append(result)


class StopWhen(Recorder):
    """Stops the work at the first progress for which a condition is true."""

    def __init__(self, condition: Callable[[ProgressCall], object]) -> None:
        super().__init__()
        self._condition = condition

    def should_stop(self) -> bool:
        return bool(self._condition(self.calls[-1]))
