"""Tier-up: code that runs for long is replaced by optimised code, and nothing waits for that.

Searches, passes, traces and random runs all begin with unoptimised code, and have one rule. The
optimiser starts in the background once the time for which the code has run, plus half of the
estimated remaining time, is as long as optimising will take. The caller switches between two calls
of the kernel: all state is in memory that both versions share. If the work ends first, the compiler
finishes for the next run: see `handover.py`.
"""

from __future__ import annotations

import atexit
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Future
from ctypes import c_uint64
from threading import Thread, get_ident

from modelcheck.cache import cached, is_cached
from modelcheck.callbacks import do_nothing
from modelcheck.native.background_compile import compile_ir, optimise_ir
from modelcheck.native.budget import Budget, OutOfTime
from modelcheck.native.handover import Handover, new_handover
from modelcheck.native.ir import Module
from modelcheck.native.jit import Native, cache_key
from modelcheck.native.link import text_for_kernel, with_kernel
from modelcheck.native.lower import lending
from modelcheck.native.lower.program import Program
from modelcheck.native.memory import available_memory
from modelcheck.native.shape import KernelShape

FOR_LONG_SEARCHES = 2
"""The LLVM optimisation level. In measurements, level 3 compiled longer and ran no faster."""

_KERNEL_SECONDS = 0.7
_LINES_PER_SECOND = 3_000
"""The optimiser's measured time for the kernel, and its speed in lines of the unoptimised IR."""

_TRUSTED = 30
"""Early estimates are poor, so the remaining time counts as at most this times the time so far."""

_LEAST_BYTES = 1 << 26
"""The free memory needed to start the compiler without starving the search."""


class TieredCode:
    """A model's machine code, linked with the kernel file `part`.c. Raises as `compile_ir`.

    module  the model's IR, which is compiled at `level`
    write   lowers the model again for a higher level; None if the code is never replaced
    constants  those of the kernel file that are not in `shape`
    first   the code to begin with, if `module` has been compiled already
    native  the best code so far. Earlier code stays loaded, because it may still be called
    lent_step  the address of the function that `native` lends to passes; 0 if it lends none
    spent   the processor seconds for which the code has run, in all searches that share it
    cost    the estimated processor seconds of optimising it
    """

    def __init__(
        self,
        part: str,
        shape: KernelShape,
        module: Module,
        write: Callable[[int], Program] | None,
        level: int = 0,
        constants: Mapping[str, int] | None = None,
        first: Native | None = None,
    ) -> None:
        constants = constants or {}
        self.shape = shape
        self.lent_step = c_uint64()
        self.first = first or with_kernel(part, module, shape, level, **constants)
        self._use(self.first)
        text = module.text()
        self.spent = 0.0
        self.cost = _KERNEL_SECONDS + text.count("\n") / _LINES_PER_SECOND
        self.is_final = write is None or level > 0
        self._part = part
        self._write = write
        self._constants = constants
        self._job: _Job | None = None
        self._was_long = ["optimised", part, text]  # a hint: avoids lowering again in vain
        if not self.is_final and is_cached(self._was_long):
            inputs = self._lowered_again()
            if is_cached(cache_key(*inputs[:3])):
                self._use(compile_ir(*inputs))
                self.is_final = True

    def is_due(self, remaining: float = 0.0) -> bool:
        """Return true if the optimiser should start, with `remaining` seconds of work expected.

        At a cost of 2 s, it is due after 2 s without an estimate, or after 0.5 s if 3 s remain.
        """
        if self.is_final or self._job is not None:
            return False
        return self.spent + min(remaining, _TRUSTED * self.spent) / 2 >= self.cost

    def advance(self, memory: int, remaining: float = 0.0) -> bool:
        """Start the optimiser if it is due, or take its code; return true if `native` has changed.

        memory  the bytes that the compiler may use
        """
        if self.is_due(remaining):
            self.is_final = available_memory() < _LEAST_BYTES
            self._job = None if self.is_final else _Job(self._optimised, memory)
        if self._job is None or not self._job.result.done():
            return False
        job = self._job
        self._job = None
        job.stop(keep=False)
        if isinstance(job.result.exception(), OutOfTime):  # it was stopped, and may start again
            self.spent = 0.0
            return False
        self.is_final = True
        if job.result.exception() is None:  # without memory, thread or process, the code stays
            self._use(job.result.result())
        return self.native is not self.first

    def _use(self, native: Native) -> None:
        self.native = native
        self.lent_step.value = native.address(lending.NAME)

    def _lowered_again(self) -> tuple[str, int, tuple[str, ...], str]:
        """Return the arguments of `compile_ir` for the optimised code."""
        assert self._write is not None
        module = self._write(FOR_LONG_SEARCHES).module
        text = text_for_kernel(module, self.shape, **self._constants)
        return text, FOR_LONG_SEARCHES, (self._part, *module.parts), module.addresses

    def _optimised(self, memory: int, handover: Handover | None) -> Native:
        inputs = self._lowered_again()
        cached(self._was_long, bytes)  # before compiling, which may outlast this process
        return optimise_ir(*inputs, memory, handover)


class TierUp:
    """Times one piece of work, and has the code that it runs optimised, in the order of `codes`.

    memory     the bytes that the compiler may use
    on_switch  called when one of the codes has changed
    """

    def __init__(
        self, memory: int, codes: Sequence[TieredCode], on_switch: Callable[[], object] = do_nothing
    ) -> None:
        self._memory = memory
        self._codes = codes
        self._on_switch = on_switch
        self._began = self._charged = time.process_time()

    def charge(self) -> None:
        """Add the processor time since the last call to the time for which the codes have run."""
        now = time.process_time()
        for code in self._codes:
            code.spent += now - self._charged
        self._charged = now

    def tick(self, factor: float = 1.0) -> None:
        """Apply the rule. Call this often while the work goes on.

        factor  the estimated size of the whole work, divided by that of the work so far
        """
        self.charge()
        code = next((each for each in self._codes if not each.is_final), None)
        remaining = (self._charged - self._began) * (factor - 1)
        if code is not None and code.advance(self._memory, remaining):
            self._on_switch()


class _Job:
    """An optimisation in the background: a thread lowers the model, and waits for the compiler."""

    def __init__(self, work: Callable[[int, Handover | None], Native], memory: int) -> None:
        self.owner = get_ident()
        self.result = Future[Native]()
        self._budget = Budget()
        self._handover = new_handover()
        # A daemon, because Python would otherwise wait for it before it calls `_stop_at_exit`.
        self.thread = Thread(target=self._run, args=(work, memory), name="compile", daemon=True)
        _JOBS.add(self)
        try:
            self.thread.start()
        except (RuntimeError, MemoryError) as error:
            self.result.set_exception(error)

    def _run(self, work: Callable[[int, Handover | None], Native], memory: int) -> None:
        try:
            with self._budget.applied():
                self.result.set_result(work(memory, self._handover))
        except Exception as error:
            self.result.set_exception(error)

    def stop(self, *, keep: bool) -> None:
        """Stop waiting for the compiler, and let it finish alone or kill it."""
        if self._budget.deadline.has_expired:
            return
        if self._handover is not None and keep:
            self._handover.give()
        self._budget.deadline.cancel()
        self.result.add_done_callback(self._forget)

    def _forget(self, _: object) -> None:
        _JOBS.discard(self)
        if self._handover is not None:
            self._handover.close()


_JOBS = set[_Job]()


def stop_optimising(*, keep: bool) -> None:
    """Stop waiting for the optimisations that this thread has started, because its work has ended.

    keep  let their compilers finish for the next run; otherwise they are killed
    """
    for job in _JOBS.copy():
        if job.owner == get_ident():
            job.stop(keep=keep)


@atexit.register
def _stop_at_exit() -> None:
    """The process must not end while a thread is inside LLVM."""
    for job in _JOBS.copy():
        job.stop(keep=False)
        if job.thread.is_alive():
            job.thread.join()
