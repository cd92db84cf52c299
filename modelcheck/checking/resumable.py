"""Lets a search return at the end of a level, and go on later.

Several layers around the engines may start a search again, and each keeps its place on the stack.
So the search gets a stack of its own, a greenlet. Unlike a thread, that receives Ctrl-C, and never
runs at the same time as its caller.
"""

from __future__ import annotations

from collections.abc import Callable
from contextvars import copy_context

from greenlet import getcurrent, greenlet

from modelcheck.core.results.control import Control, SideWork
from modelcheck.core.results.progress import NOTHING, Snapshot
from modelcheck.core.results.reasons import UndecidedReason


class Resumable:
    """A search that runs only within `advance`. Call `close` in any case.

    search  makes the whole search, and passes its argument on as `Control.after_level`
    so_far  the counts at the level at which it waits
    """

    def __init__(self, search: Callable[[SideWork], None]) -> None:
        self.so_far = NOTHING
        self._stack = greenlet(lambda: search(self._after_level))
        # The stop conditions of the search must not apply to the work between two calls.
        self._stack.gr_context = copy_context()
        self._caller = getcurrent()
        self._must_return: Callable[[Snapshot], bool] = lambda _: False
        self._waiting: Control | None = None

    @property
    def is_waiting(self) -> bool:
        """True if the search has begun, and has not ended."""
        return self._waiting is not None

    def advance(self, must_return: Callable[[Snapshot], bool] = lambda _: False) -> None:
        """Search to the end, or until the counts after a level meet the condition.

        The native engine expands small levels many at a time. Raises what the search raises.
        """
        self._must_return = must_return
        self._waiting = None
        self._stack.switch()

    def end(self, reason: UndecidedReason) -> None:
        """Let a waiting search conclude without another level, since other work has decided."""
        assert self._waiting is not None
        self._waiting.stop(reason)
        self.advance()

    def close(self) -> None:
        """Release all that a waiting search holds."""
        if self.is_waiting:
            self._waiting = None
            self._stack.throw()

    def _after_level(self, so_far: Snapshot, control: Control) -> None:
        if self._must_return(so_far):
            self.so_far, self._waiting = so_far, control
            self._caller.switch()
