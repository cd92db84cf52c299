"""Ctrl-C while a pool starts a thread must not keep the process from ending.

The thread then runs, but its pool has not registered it, and so does not end it at exit.
"""

from __future__ import annotations

import threading
from collections.abc import Callable

import pytest

from modelcheck.native.search import tier_up
from modelcheck.native.threads import ThreadPool


@pytest.mark.parametrize(
    "begin", [lambda: ThreadPool(2), lambda: tier_up.in_background(int)], ids=["search", "compile"]
)
def test_a_thread_whose_start_was_interrupted_ends(
    begin: Callable[[], object], monkeypatch: pytest.MonkeyPatch
) -> None:
    started: list[threading.Thread] = []
    start = threading.Thread.start

    def interrupted(thread: threading.Thread) -> None:
        thread.daemon = True  # so that a failure of this test does not hang the run
        start(thread)
        started.append(thread)
        raise KeyboardInterrupt

    monkeypatch.setattr(tier_up, "_pool", None)
    monkeypatch.setattr(threading.Thread, "start", interrupted)
    with pytest.raises(KeyboardInterrupt) as raised:
        begin()
    (thread,) = started
    thread.join(60)
    assert not thread.is_alive()
    assert raised.traceback  # it has kept the pool alive until here, as pytest's own report does
