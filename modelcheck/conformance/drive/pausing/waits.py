"""Decides how long a silent call is given before it counts as blocked by the paused one.

A lock shows only as silence. A call that is wrongly taken to be blocked causes no false failure,
since the calls still overlap, but it weakens the test. So the wait adapts to the speed of the
system, it goes on while the system is seen to work, and the result says that it was used.
"""

from __future__ import annotations

import os
import threading
import time
from bisect import insort
from collections import defaultdict
from collections.abc import Callable, Hashable
from contextlib import suppress
from pathlib import Path

from modelcheck.conformance.drive.pausing.monitor import CallMonitor

_LONG_SECONDS = 0.25
_LONG_FACTOR = 20
_SHORT_SECONDS = 0.02
_SHORT_FACTOR = 3

_MOST_EXTENSION_SECONDS = 2.0
"""A call may spin, and the timeouts of the paused call's clients are running meanwhile."""


class Waits:
    """The durations of ordinary calls, and the situations in which a call was blocked."""

    def __init__(self, timeout: float) -> None:
        self._timeout = timeout
        self._durations: defaultdict[str, list[float]] = defaultdict(list)
        self._was_blocked: dict[Hashable, bool] = {}

    def record(self, action: str, seconds: float) -> None:
        """Note the duration of a call that overlapped with no other."""
        insort(self._durations[action], seconds)

    def ends(
        self, action: str, situation: Hashable, monitor: CallMonitor, wait: Callable[[float], bool]
    ) -> bool:
        """Wait for a call to end, and return false if it has fallen silent instead.

        situation  equal for the calls that will probably be blocked if one of them was
        wait       waits for at most some seconds, and returns true if the call has ended
        """
        durations = self._durations[action] or [0.0]
        usual = durations[len(durations) * 9 // 10]
        # Code that locks correctly blocks in hundreds of runs, which would take minutes.
        if self._was_blocked.get((action, situation)):
            silence = max(_SHORT_SECONDS, _SHORT_FACTOR * usual)
        else:
            silence = max(_LONG_SECONDS, _LONG_FACTOR * usual)
        silence = min(silence, self._timeout / 2)
        last = time.monotonic() + silence + _MOST_EXTENSION_SECONDS
        while not (has_ended := wait(min(silence, _SHORT_SECONDS))) and time.monotonic() < last:
            news = monitor.last_news
            is_silent = time.monotonic() >= news + silence
            if is_silent and not _is_working(os.getpid()) and monitor.last_news == news:
                has_ended = wait(0)
                break
        self._was_blocked[action, situation] = not has_ended
        return has_ended


def _is_working(process: int) -> bool:
    """Return true if another thread of a process, or a descendant, waits for a processor or a disk.

    On a busy machine that tells a slow call from a blocked one. Only Linux has these files.
    """
    tasks: list[Path] = []
    with suppress(OSError):
        tasks = list(Path(f"/proc/{process}/task").iterdir())
    for task in tasks:
        with suppress(OSError, IndexError):  # it has ended
            state = (task / "stat").read_bytes().rpartition(b")")[2].split()[0]
            if state in (b"R", b"D") and int(task.name) != threading.get_native_id():
                return True
            if any(map(_is_working, map(int, (task / "children").read_bytes().split()))):
                return True
    return False
