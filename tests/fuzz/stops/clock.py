"""A fake clock, on which the time runs out at a chosen place in the code."""

from __future__ import annotations

import inspect
import threading
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from random import Random
from typing import TypeAlias

import pytest
from attrs import frozen

from modelcheck.frontends.commands import interruption
from modelcheck.support.deadline import Deadline

LIMIT_SECONDS = 100_000
"""The time limit to give a command. Only the jump of the clock reaches it."""

_RECURSIVE = (
    "modelcheck.core.interpreter",
    "modelcheck.core.model",
    "modelcheck.language.resolve",
    "modelcheck.engines.native.lower",
    "modelcheck.engines.solver.formulas",
)
"""These packages walk over expressions. Their many call stacks count as one."""

Stack: TypeAlias = tuple[tuple[str, int], ...]
"""The module and the line of each call, outermost first."""


@frozen
class Reading:
    """One reading of the clock: its call stack, and how often that stack has read it by then."""

    stack: Stack
    count: int

    def is_in(self, module: str) -> bool:
        """Return true if one of the callers is this module of modelcheck, or is in this package."""
        return any(name.startswith(f"modelcheck.{module}") for name, _ in self.stack)


class FakeClock:
    """A clock that hardly moves, but jumps past the time limit at the reading `jump`.

    has_grace  if false, the alarm of `--total-seconds` rings at once, and each later reading takes
               so long that every period of grace ends too
    """

    def __init__(self, jump: Reading | None = None, *, has_grace: bool = True) -> None:
        self.readings: list[Reading] = []
        self._counts = Counter[Stack]()
        self._jump = jump
        self._has_grace = has_grace
        self._has_jumped = False
        self._real = time.monotonic
        self._is_installed = False
        self._thread = threading.current_thread()
        # A few durations in reports begin on the real clock, and must not be negative.
        self._now = time.monotonic() + LIMIT_SECONDS

    def __call__(self) -> float:
        if not self._is_installed:  # A module that was first imported under this clock keeps it.
            return self._real()
        self._now += 2.0 if self._has_jumped and not self._has_grace else 1e-6
        if not self._has_jumped and threading.current_thread() is self._thread:
            stack = _call_stack()
            self._counts[stack] += 1
            self.readings.append(Reading(stack, self._counts[stack]))
            if self.readings[-1] == self._jump:
                self._has_jumped = True
                self._now += 2 * LIMIT_SECONDS
                if not self._has_grace:
                    interruption.interruption._wake(0, None)
        return self._now

    @contextmanager
    def installed(self) -> Iterator[None]:
        """Make modelcheck use this clock, test its limits at every chance, and set no alarm."""
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(self, "_is_installed", True)
            patch.setattr(time, "monotonic", self)
            patch.setattr(Deadline.__init__, "__kwdefaults__", {"clock": self})
            patch.setattr(interruption.interruption, "_clock", self)
            patch.setattr(interruption.interruption, "deadline", Deadline())
            patch.setattr(interruption, "_wake_after", lambda _: True)
            patch.setattr("modelcheck.support.stopping._BETWEEN_CHECKS_SECONDS", 0)
            patch.setattr("modelcheck.core.results.control._BETWEEN_REPORTS_SECONDS", 0)
            yield


def _call_stack() -> Stack:
    calls = []
    frame = inspect.currentframe()
    while frame is not None:
        module = frame.f_globals.get("__name__", "")
        if module.startswith("modelcheck.") and not module.startswith(_RECURSIVE):
            calls.append((module, frame.f_lineno))
        frame = frame.f_back
    return tuple(dict.fromkeys(reversed(calls)))


def spread(
    readings: Sequence[Reading], count: int, random: Random, depth: int = 1
) -> list[Reading]:
    """Choose readings so that each stage of a command, and each part of a stage, gets its share."""
    if len(readings) <= count or all(len(each.stack) < depth for each in readings):
        return random.sample(readings, min(count, len(readings)))
    by_caller: dict[Stack, list[Reading]] = {}
    for each in readings:
        by_caller.setdefault(each.stack[:depth], []).append(each)
    groups = random.sample(list(by_caller.values()), min(count, len(by_caller)))
    chosen: list[Reading] = []
    for done, group in enumerate(sorted(groups, key=len)):
        share = (count - len(chosen)) // (len(groups) - done)
        chosen += spread(group, share, random, depth + 1)
    return chosen
