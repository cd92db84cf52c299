"""Saves the work of Python's memory management that a short-lived process does not need."""

from __future__ import annotations

import atexit
import gc
import os
import sys
from contextlib import suppress

_is_owned = False


def collect_garbage_rarely() -> None:
    """Look for reference cycles less often: syntax trees and expressions have none."""
    gc.set_threshold(500_000, 2, 100)  # the imports alone make 200,000 objects


def own_process() -> None:
    """Declare that this process runs one command and then ends, unlike that of a test."""
    global _is_owned
    _is_owned = True


def keep_loaded_objects() -> None:
    """After `own_process`, exempt all present objects from garbage collection.

    They are mostly modules and loaded files, which the collection that frees a large search would
    otherwise visit in vain.
    """
    if _is_owned:
        gc.freeze()


def skip_teardown(code: int) -> None:
    """Let the process end with `code` without freeing its objects one by one.

    That happens only when Python exits: after it has joined the threads, and after a profiler that
    runs the command has written its results. Objects get no call of `__del__`.
    """
    atexit.register(_exit_directly, code)


def _exit_directly(code: int) -> None:
    atexit.unregister(_exit_directly)
    atexit._run_exitfuncs()  # those that were registered earlier, and would come after this one
    with suppress(OSError, ValueError):  # Python then tries again, and reports the error
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(code)
