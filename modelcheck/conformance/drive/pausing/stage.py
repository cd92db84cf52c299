"""How the hooks, and the public `pause`, `acknowledge` and `through`, find the running call.

The hooks run deep inside the code under test, so they need a global: the `Stage` of the current
test.
"""

from __future__ import annotations

import os
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from contextvars import Context

from modelcheck.conformance.drive.pausing.activity import CURRENT
from modelcheck.conformance.drive.pausing.bypasses import Bypasses
from modelcheck.conformance.drive.pausing.monitor import CallMonitor
from modelcheck.conformance.drive.pausing.pauses import Contact, Killed
from modelcheck.conformance.drive.pausing.proxy import Proxy

_HIGHEST_PORT = 65_535


class Stage:
    """The place where the calls of one test are watched. Create it in the driver's thread.

    monitor        that of the call which is running; None between calls
    proxies      by the name that a gap gives them
    bypasses     None if the calls run in another process
    loop_thread  the thread in which `async` calls run
    """

    def __init__(self, proxies: dict[str, Proxy], bypasses: Bypasses | None = None) -> None:
        self.monitor: CallMonitor | None = None
        self.proxies = proxies
        self.bypasses = bypasses
        self.loop_thread: int | None = None
        self._driver = threading.get_ident()
        self._process = os.getpid()

    def set_running(self, monitor: CallMonitor | None, action: str | None) -> None:
        """Report contacts to a monitor from now on, and count bypasses as those of an action."""
        self.monitor = monitor
        if self.bypasses is not None:
            self.bypasses.attribute_to(action)

    @property
    def is_in_system(self) -> bool:
        """False if the running code is the driver's, or is in a process that was forked."""
        return threading.get_ident() != self._driver and os.getpid() == self._process


_stage: Stage | None = None
_proxies: dict[str, Proxy] = {}
_proxies_lock = threading.Lock()
_one_test_at_a_time = threading.RLock()
_older_than_tests: list[set[str]] = []
"""An entry for each test that is running: the proxies that were there before the first one."""


@contextmanager
def closing_new_proxies() -> Iterator[None]:
    """Close the proxies that are started during a test, once no other test is running either."""
    with _proxies_lock:
        _older_than_tests.append(_older_than_tests[0] if _older_than_tests else set(_proxies))
    try:
        yield
    finally:
        with _proxies_lock:
            older = _older_than_tests.pop()
            if not _older_than_tests:
                for name in _proxies.keys() - older:
                    _proxies.pop(name).close()


@contextmanager
def staged() -> Iterator[Stage]:
    """Watch the calls of this process within a `with` block."""
    global _stage
    with _one_test_at_a_time, closing(Bypasses(_proxies)) as bypasses:
        for proxy in _proxies.values():
            proxy.error = None
        outer = _stage
        _stage = Stage(_proxies, bypasses)
        try:
            yield _stage
        finally:
            _stage = outer


def proxied_servers() -> frozenset[str]:
    """Return the host and port of each server that has a proxy."""
    with _proxies_lock:
        return frozenset(_proxies)


def is_in_system() -> bool:
    """Return true if the running code belongs to a system whose calls are watched."""
    return (stage := _stage) is not None and stage.is_in_system


def is_in_loop() -> bool:
    """Return true in the thread of the `async` calls, which must not wait for another call."""
    return (stage := _stage) is not None and threading.get_ident() == stage.loop_thread


def current_monitor() -> CallMonitor | None:
    """Return the monitor of the call that is running, if there is one."""
    return None if (stage := _stage) is None else stage.monitor


def is_in_worker() -> bool:
    """Return true during a call, except in a mock server that the call is waiting for."""
    monitor = current_monitor()
    return monitor is not None and (CURRENT.get() is not None or not monitor.waits_for_reply)


def contact(kind: Contact, signature: str, describe: Callable[[], str]) -> CallMonitor | None:
    """Block the thread while its call is paused here, and return its monitor. Raises Killed.

    signature  identifies the contact from run to run, such as a statement without its values
    describe   returns a phrase for a report; it is called only if the call is stopped here
    """
    stage = _stage
    if stage is None or (monitor := stage.monitor) is None or not stage.is_in_system:
        return None
    # A fake provider may run in a thread of the test. It must not die together with its client.
    if monitor.is_delivery and monitor.waits_for_reply and CURRENT.get() is None:
        return None
    # A read has no effect. Logging a traceback reads files, and must not abort a pool's cleanup.
    if monitor.is_delivery and monitor.is_killed and kind is Contact.READ:
        return None
    if is_in_loop():
        signature = f"{kind.name} {signature}"
        kind = Contact.BLOCKING
    if (gate := monitor.arrive(kind, signature, describe)) is not None:
        gate.result()
    if monitor.is_killed:
        raise Killed
    return monitor


def pause(label: str = "") -> None:
    """Mark a point at which `drive` may pause the running call to make others, or kill it.

    Use it where `drive` sees no contact by itself, as between two accesses to shared memory.
    Outside `drive` it does nothing. In an `async` method it cannot pause, and the result has a
    gap. `label` names the point in reports.
    """
    caller = sys._getframe(1)
    signature = f"{caller.f_code.co_qualname}:{caller.f_lineno}"
    contact(Contact.MARK, signature, lambda: f"at `pause({label!r})`" if label else "at `pause()`")


def acknowledge() -> None:
    """Tell `drive` that the message of the running call is acknowledged from now on.

    Call it where the real server acknowledges before the handler has ended, as a web server does
    when it sends the response. If the call is killed or raises afterwards, the message is not
    delivered again. Without it, a message is acknowledged when the adapter's method returns.

    It works in any thread or task of the call, and never raises. It does nothing after a kill, and
    outside a test of an adapter with `redelivered`.
    """
    activity = CURRENT.get()
    # Two calls run at once when one has blocked the other, so the context is the better witness.
    # But a long-lived thread or task has none, or that of the call which started it.
    monitor = activity.monitor if activity and not activity.monitor.is_closed else current_monitor()
    if monitor is not None and monitor.is_delivery:
        gate = monitor.arrive(Contact.ACKNOWLEDGEMENT, "", lambda: "after its acknowledgement")
        if gate is not None:
            # A kill takes effect at the next contact. Raising `Killed` here would end the event
            # loop of a test client that later calls need.
            gate.result()


def through(port: int, host: str = "127.0.0.1") -> int:
    """Return a port of 127.0.0.1 that leads to a TCP server, and at which `drive` can pause calls.

    Give it to the code under test in place of the server's own: `"PORT": through(5432)`. The same
    server always gets the same proxy. One that is started while `drive` runs is closed when that
    ends. Any other lasts as long as the process, and just passes data on between tests.

    Raises ValueError if `port` is not a port number, and OSError if no port is free.
    """
    if type(port) is not int or not 0 < port <= _HIGHEST_PORT:
        raise ValueError(f"`port` must be a number from 1 to {_HIGHEST_PORT}, not {port!r}")
    with _proxies_lock:
        if (name := f"{host}:{port}") not in _proxies:
            # In the context of a running call, the proxy's thread would count as that call's.
            _proxies[name] = Context().run(Proxy, (host, port), current_monitor)
        return _proxies[name].port
