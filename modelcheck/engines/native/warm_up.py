"""Compiles the search kernel on another core while a command reads its files.

This matters only with an empty cache, as in a new container. The workers that are forked afterwards
then inherit the kernel, instead of compiling it once each.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from threading import Event, Thread

from modelcheck.engines.native.background_compile import kernel_code
from modelcheck.engines.native.memory import address_space_is_limited


@contextmanager
def compiling_kernel() -> Iterator[None]:
    """Compile or load the kernel in a thread, which has ended after the `with` block."""
    finished = Event()
    thread = Thread(target=_compile, args=(finished,), name="kernel")
    if not address_space_is_limited():  # the thread's heap would take addresses from the search
        with suppress(RuntimeError):  # the system has no thread left
            thread.start()
    try:
        yield
    finally:
        if thread.is_alive():
            # An interrupted `join` marks the thread as ended. Python would then exit while the
            # thread is inside LLVM.
            finished.wait()
            thread.join()


def _compile(finished: Event) -> None:
    with suppress(Exception):  # the search tries again, and reports the error
        kernel_code("search")
    finished.set()
