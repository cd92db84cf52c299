"""Cancels running machine code, even in the middle of expanding one state.

The kernel checks its `stop` flag between states, and can resume there. That is not enough if one
state has 2^48 choices. So long loops of a model call `@poll` (see `lower.polls`). If the thread's
work has been cancelled, `@poll` jumps straight back to where Python made the call (`longjmp`), and
the call raises OutOfTime.

No code ever sees the result of an evaluation that was cut short, so a cancelled call cannot report
a deadlock or a violation that is not there. But it cannot be resumed, and leaves its counts and
buffers as they were at that moment.

This is safe because Python owns all memory, the kernel holds no lock while the model's code runs,
and no Python frame lies between the call and a poll.
"""

from __future__ import annotations

import ctypes
import os
import threading
from collections.abc import Callable
from functools import cache

from modelcheck.engines.native.jit import Native, NativeFunction, link, object_code
from modelcheck.support.stopping import OutOfTime, stopping_when

_MOST_ARGUMENTS = 5
_LEFT = -(1 << 63)
"""The value that `@guard` returns after a `longjmp`."""

# A thread finds its current call through Python's thread-specific storage, which works without
# the GIL on every system. The call's frame has the address of the flag, and from byte 16 on the
# `jmp_buf`. The null that `_setjmp` gets tells Windows not to unwind; other systems ignore it.
_RUNTIME = """
define void @poll() {{
  %call = call ptr {tss_get}(ptr {key})
  %guarded = icmp ne ptr %call, null
  br i1 %guarded, label %ask, label %continue
ask:
  %flag = load ptr, ptr %call
  %word = load atomic i64, ptr %flag monotonic, align 8
  %cancelled = icmp ne i64 %word, 0
  br i1 %cancelled, label %leave, label %continue
leave:
  %buffer = getelementptr i8, ptr %call, i64 16
  call void {longjmp}(ptr %buffer, i32 1)
  unreachable
continue:
  ret void
}}

define i64 @guard(ptr %flag, ptr %function, i64 %a, i64 %b, i64 %c, i64 %d, i64 %e) {{
  %call = alloca [128 x i64], align 16
  store ptr %flag, ptr %call
  call i32 {tss_set}(ptr {key}, ptr %call)
  %buffer = getelementptr i8, ptr %call, i64 16
  %jumped = call i32 {setjmp}(ptr %buffer, ptr null) returns_twice
  %first = icmp eq i32 %jumped, 0
  br i1 %first, label %run, label %left
run:
  %result = call i64 %function(i64 %a, i64 %b, i64 %c, i64 %d, i64 %e)
  call i32 {tss_set}(ptr {key}, ptr null)
  ret i64 %result
left:
  call i32 {tss_set}(ptr {key}, ptr null)
  ret i64 {left}
}}
"""

_runtime: Native | None = None
"""The code of `@poll` and `@guard`, compiled on first use. Until then calls need no guard."""
_runtime_lock = threading.Lock()
_thread = threading.local()


class Cancellation:
    """A flag with which one thread cancels the work of other threads. Once set, it stays set."""

    def __init__(self) -> None:
        self._flag = ctypes.c_int64()

    def cancel(self) -> None:
        """Make the running work raise OutOfTime at its next poll. Any thread may call this."""
        self._flag.value = 1

    def is_cancelled(self) -> bool:
        """Return true if `cancel` has been called."""
        return bool(self._flag.value)

    def run[T](self, work: Callable[[], T]) -> T:
        """Call `work` in this thread, letting this flag cancel it. Raises OutOfTime."""
        _thread.cancellation = self
        try:
            with stopping_when(self.is_cancelled):
                return work()
        finally:
            _thread.cancellation = None

    def call(self, function: NativeFunction, *arguments: int) -> int:
        """Call a native function. Raises OutOfTime if the call was cancelled at a poll."""
        if _runtime is None:
            return function(*arguments)
        unused = [0] * (_MOST_ARGUMENTS - len(arguments))
        guard = _runtime.function("guard", 2 + _MOST_ARGUMENTS)
        result = guard(ctypes.addressof(self._flag), _address(function), *arguments, *unused)
        if result == _LEFT and self.is_cancelled():
            raise OutOfTime
        return result


def current_cancellation() -> Cancellation | None:
    """Return the cancellation flag that governs this thread's work, or None."""
    cancellation: Cancellation | None = getattr(_thread, "cancellation", None)
    return cancellation


def poll_address() -> int:
    """Return the address of the native function `void @poll()`, compiling it on first use."""
    global _runtime
    with _runtime_lock:
        if _runtime is None:
            constants = {name: f"inttoptr (i64 {at} to ptr)" for name, at in _addresses().items()}
            _runtime = link(object_code(_RUNTIME.format(**constants, left=_LEFT), 0))
        return _runtime.address("poll")


@cache
def _addresses() -> dict[str, int]:
    """Return the addresses of the CPython and libc symbols that `_RUNTIME` uses, and its key."""
    python = ctypes.pythonapi
    key = ctypes.PYFUNCTYPE(ctypes.c_void_p)(("PyThread_tss_alloc", python))()
    if not key or python.PyThread_tss_create(ctypes.c_void_p(key)):
        raise MemoryError("cannot allocate a thread-specific key")
    library = ctypes.CDLL("msvcrt" if os.name == "nt" else None)
    return {
        "key": key,
        "tss_get": _address(python.PyThread_tss_get),
        "tss_set": _address(python.PyThread_tss_set),
        "setjmp": _address(library["_setjmp"]),
        "longjmp": _address(library["longjmp" if os.name == "nt" else "_longjmp"]),
    }


def _address(function: object) -> int:
    return ctypes.cast(function, ctypes.c_void_p).value or 0  # type: ignore[arg-type]
