"""Recognizes the runs whose result may be due to the workers being threads of one process.

Such a run is a gap and no verdict: real processes might have done better, or worse.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from modelcheck.conformance.drive.pausing.pauses import Contact
from modelcheck.conformance.drive.pausing.stacks import short_place
from modelcheck.conformance.drive.redelivery.broker import DeliveryRun, during_pause, was_killed
from modelcheck.conformance.drive.redelivery.memory.worker_memory import memory_waiver
from modelcheck.conformance.drive.schedule import CallRecord, Raised
from modelcheck.core.results.caveats import Gap

RECONNECT = (
    "connect in each call, use a pool, or give each worker its own connection in `__init__`; "
    "`observe` needs one that does not lead through the proxy"
)

_BROKEN = re.compile(
    r"(?i)connection.*\b(closed|lost|reset)|(closed|lost).* connection|gone away|reconnect"
)
"""Database drivers raise the same class for a broken connection as for a conflict."""


def met_broken_connection(call: CallRecord) -> bool:
    """Return true if a call that was not interrupted has raised for a connection that is gone."""
    error = call.reply
    return isinstance(error, Raised) and (
        issubclass(error.kind, ConnectionError) or bool(_BROKEN.search(error.message))
    )


def doubt(run: DeliveryRun, known: Sequence[Gap]) -> Gap | None:
    """Return why a failed run may be impossible in production. `known` has the gaps so far."""
    call = run.scheduled[-1]
    name = call.input.action
    last_calls = {call.input.action: call for call in run.recovery}
    has_broken_observer = run.error is not None and _BROKEN.search(str(run.error))
    if has_broken_observer or any(map(met_broken_connection, last_calls.values())):
        description = f"a connection that was cut in `{name}` is never opened again"
        return Gap(f"{name}.reconnect", description, RECONNECT)
    again = last_calls.get(name)
    is_idle = again and all(point.contact is Contact.ACKNOWLEDGEMENT for point in again.points)
    if is_idle and was_killed(call):
        return Gap(
            f"{name}.memory",
            f"after a kill, `{name}` ends without any contact, so it relies on memory that a real "
            "kill would empty",
            "give each worker its own objects, and use the real server in place of a cache in "
            "memory",
        )
    others = during_pause(call)
    files = (point.signature for point in call.points if point.contact is Contact.WRITE)
    if others and any(signature.startswith("lockf") for signature in files):
        description = f"`{name}` uses `lockf`, which does not keep the threads of one process apart"
        return Gap(f"{name}.lockf", description, "use `flock`")
    if any(other.was_blocked for other in others):
        return next((gap for gap in known if gap.name == f"{name}.blocked"), None)
    return None


def unclear_memory(variable: str, action: str, *, fails_if_lost: bool) -> Gap:
    """Return the gap for a variable that decides a run, and may be a worker's or a mock's."""
    fate = "is lost with its process" if fails_if_lost else "outlives its process"
    return Gap(
        memory_waiver(variable),
        f"`{action}` goes wrong if `{variable}` {fate}, and `drive` cannot tell whether that is "
        "a worker's memory or a mock of something outside",
        "if it is a worker's, keep it in the database; if it is a mock's, change it in a function "
        "that calls `modelcheck.pause()` before and afterwards",
    )


def hidden_failures(run: DeliveryRun) -> Iterator[Gap]:
    """Yield why a run that has ended well may still fail in separate processes."""
    call = run.scheduled[-1]
    name = call.input.action
    for variable in run.loss.stuck:
        yield Gap(
            memory_waiver(variable),
            f"the generator `{variable}` has advanced, and a kill of `{name}` cannot reset it",
            "keep its state in ordinary variables, or give each worker its own",
        )
    for stop in call.stops:
        is_at_pause = stop.stop.point is not None and stop.stop.point.contact is Contact.MARK
        # A mock may call `pause()` under a lock of its own, as its server would have one.
        mocks = [(line.file, line.function) for line in stop.stack[-1:] if is_at_pause]
        for other in stop.others:
            if other.lock is not None and (other.lock.file, other.lock.function) not in mocks:
                yield Gap(
                    f"{name}.lock",
                    f"a second worker waited for `{name}` at the lock in "
                    f"{short_place(other.lock)}, which separate processes would not share",
                    "give each worker its own lock",
                )


def shared_transaction(name: str) -> Gap:
    """Return the gap for a run that says nothing about separate workers, even if it ends well."""
    description = f"a second worker ran inside the open SQLite transaction of `{name}`"
    return Gap(f"{name}.transaction", description, "give each worker its own connection to a file")


def effect_after_kill(call: CallRecord) -> Gap:
    """Return the gap for a killed call that has changed the state while it was unwinding."""
    name = call.input.action
    return Gap(
        f"{name}.after-kill",
        f"`{name}` was killed {call.stops[-1].description}, and still changed what `observe` "
        "returns, as an `except` or `finally` block can do in memory",
        "call `modelcheck.pause()` at the start of the fake that records the effect; a killed call "
        "does not get past it",
    )
