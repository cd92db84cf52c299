"""Tier-up: code that runs for long is replaced by optimised code, and nothing waits for that.

Searches, passes, traces and random runs all begin with unoptimised code, and have one rule,
`TieredCode.is_due`. The optimiser starts in the background once the time for which the code has
run, with the estimated remaining time, justifies what optimising will take. The caller switches
between two calls of the kernel: all state is in memory that both versions share. If the work ends
first, the compiler is killed. Code that was ready in time stays in the cache for the next run.

All code passes through a middle tier, with the same IR as the last but only a few of its passes.
"""

from __future__ import annotations

import atexit
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future
from contextlib import contextmanager
from ctypes import c_uint64
from threading import Thread, get_ident
from typing import NamedTuple

from modelcheck.engines.native.background_compile import compile_ir, optimise_ir
from modelcheck.engines.native.budget import Budget
from modelcheck.engines.native.compiler import LIGHT
from modelcheck.engines.native.ir import Module
from modelcheck.engines.native.jit import Native, cache_key
from modelcheck.engines.native.kernel_config import KernelConfig
from modelcheck.engines.native.link import text_for_kernel, with_kernel
from modelcheck.engines.native.lower import exported_steps
from modelcheck.engines.native.lower.program import Program
from modelcheck.engines.native.memory import available_memory
from modelcheck.support.cache import cached, is_cached
from modelcheck.support.callbacks import do_nothing
from modelcheck.support.stopping import OutOfTime

FOR_LONG_SEARCHES = 2
"""The LLVM optimisation level. In measurements, level 3 compiled longer and ran no faster."""

_KERNEL_SECONDS = 0.7
_LINES_PER_SECOND = 3_000
"""The optimiser's measured time for the kernel, and its speed in lines of the unoptimised IR."""

_LIGHT_SHARE = 0.3
"""The middle tier's share of that time."""

_MOST_SMALL_LINES = 10_000
"""For more lines, a middle tier that comes too late wastes seconds. So both tiers of larger code
wait until the last one is due, and then follow each other."""

_WORK_FOR_LIGHT = 2
"""The middle tier saves about half of small code's time. So it pays only if the whole work is this
many times its cost; otherwise it takes a core from the search, and comes too late."""

_PATIENCE_AFTER_LIGHT = 3
"""The last tier saves at most a third of the middle one's time, and the optimiser takes a core from
the search. So small code must first run for this many times its cost."""

_LIKELY_REST = 12
"""Work that begins only in a large check is taken to go on for this many times its time so far."""

_TRUSTED = 30
"""Early estimates are poor, so the remaining time counts as at most this times the time so far."""

_LEAST_BYTES = 1 << 26
"""The free memory needed to start the compiler without starving the search."""


class _Source(NamedTuple):
    """The input of both optimised tiers, as `compile_ir` takes it."""

    text: str
    parts: tuple[str, ...]
    addresses: str


class TieredCode:
    """A model's machine code, linked with the kernel file `part`.c. Raises as `compile_ir`.

    module  the model's IR, which is compiled at `level`
    write   lowers the model again for a higher level; None if the code is never replaced
    constants  those of the kernel file that are not in `config`
    first   the code to begin with, if `module` has been compiled already
    lines   the size of the unoptimised IR
    native  the best code so far. Earlier code stays loaded, because it may still be called
    exported_step  the address of the function that `native` exports to passes, or 0
    spent   the processor seconds for which the code has run, in all searches that share it
    """

    def __init__(
        self,
        part: str,
        config: KernelConfig,
        module: Module,
        write: Callable[[int], Program] | None,
        level: int = 0,
        constants: Mapping[str, int] | None = None,
        first: Native | None = None,
    ) -> None:
        constants = constants or {}
        self.config = config
        self.exported_step = c_uint64()
        self.first = first or with_kernel(part, module, config, level, **constants)
        self._loaded = list[Native]()
        self._use(self.first)
        text = module.text()
        self.spent = 0.0
        self._part = part
        self._write = write
        self._constants = constants
        self.lines = text.count("\n")
        self._is_small = self.lines <= _MOST_SMALL_LINES
        self._job: _Job | None = None
        self._source: _Source | None = None
        self._levels = list[int]()  # those that are still to come
        if write is not None and level == 0:
            self._levels = [LIGHT, FOR_LONG_SEARCHES]
        self._was_long = ["optimised", part, text]  # a hint: avoids lowering again in vain
        if not self.is_final and is_cached(self._was_long):
            self._use_cached()

    @property
    def is_final(self) -> bool:
        """True if `native` will not be replaced."""
        return not self._levels

    @property
    def cost(self) -> float:
        """The estimated processor seconds of the next optimisation; for large code, of the last."""
        full = _KERNEL_SECONDS + self.lines / _LINES_PER_SECOND
        return full * _LIGHT_SHARE if self._is_small and LIGHT in self._levels else full

    @property
    def is_optimising(self) -> bool:
        """True from the start of an optimisation until `advance` has taken its result."""
        return self._job is not None

    def is_due(self, remaining: float = 0.0) -> bool:
        """Return true if the optimiser should start, with `remaining` seconds of work expected.

        Large code at a cost of 2 s is due after 2 s without an estimate, or after 0.5 s if 3 s
        remain.
        """
        if self.is_final or self.is_optimising:
            return False
        remaining = min(remaining, _TRUSTED * self.spent)
        if not self._is_small:
            return self.spent + remaining / 2 >= self.cost
        if LIGHT in self._levels:
            return self.spent + remaining >= _WORK_FOR_LIGHT * self.cost
        return self.spent >= _PATIENCE_AFTER_LIGHT * self.cost

    def advance(self, memory: int, remaining: float = 0.0) -> bool:
        """Start the optimiser if it is due, or take its code; return true if `native` has changed.

        memory  the bytes that the compiler may use
        """
        if self.is_due(remaining):
            if available_memory() < _LEAST_BYTES:
                self._levels = []
            else:
                self._job = _Job(self._optimised, memory)
        if self._job is None or not self._job.result.done():
            return False
        job = self._job
        self._job = None
        job.stop()
        if isinstance(job.result.exception(), OutOfTime):  # it was stopped, and may start again
            self.spent = 0.0
            return False
        if job.result.exception() is not None:  # without memory, thread or process, the code stays
            self._levels = []
            return False
        self._use(job.result.result())
        del self._levels[0]
        return True

    def advance_in_long_work(self, memory: int) -> None:
        """Like `advance`, for work without an estimate whose first optimisation should be early."""
        is_first = self.native is self.first
        remaining = _LIKELY_REST * self.spent if is_first else 0.0
        has_waited = is_first or self.spent >= _PATIENCE_AFTER_LIGHT * self.cost
        if (self.is_due(remaining) and has_waited) or self.is_optimising:
            self.advance(memory, remaining)

    def _use(self, native: Native) -> None:
        self._loaded.append(native)
        self.native = native
        self.exported_step.value = native.address(exported_steps.NAME)

    def _use_cached(self) -> None:
        """Switch to the best code that an earlier run has left, if there is any."""
        text, parts, addresses = self._lowered_again()
        for level in reversed(self._levels):
            if is_cached(cache_key(text, level, parts)):
                self._use(compile_ir(text, level, parts, addresses))
                self._levels = [other_level for other_level in self._levels if other_level > level]
                return

    def _lowered_again(self) -> _Source:
        assert self._write is not None
        if self._source is None:
            module = self._write(FOR_LONG_SEARCHES).module
            text = text_for_kernel(module, self.config, **self._constants)
            self._source = _Source(text, (self._part, *module.parts), module.addresses)
        return self._source

    def _optimised(self, memory: int) -> Native:
        text, parts, addresses = self._lowered_again()
        native = optimise_ir(text, self._levels[0], parts, addresses, memory)
        cached(self._was_long, bytes)
        return native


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

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Leave out the time of a block, in which other work may run."""
        self.charge()
        yield
        now = time.process_time()
        self._began += now - self._charged
        self._charged = now

    def tick(self, factor: float = 1.0) -> None:
        """Apply the rule. Call this often while the work goes on.

        factor  the estimated size of the whole work, divided by that of the work so far
        """
        self.charge()
        # One at a time, and no code gets a second optimisation while another lacks its first.
        waiting = (code for code in self._codes if not code.is_final)
        code = min(
            waiting, key=lambda c: (not c.is_optimising, c.native is not c.first), default=None
        )
        remaining = (self._charged - self._began) * (factor - 1)
        if code is not None and code.advance(self._memory, remaining):
            self._on_switch()


class _Job:
    """An optimisation in the background: a thread lowers the model, and waits for the compiler."""

    def __init__(self, work: Callable[[int], Native], memory: int) -> None:
        self.owner = get_ident()
        self.result = Future[Native]()
        self._budget = Budget()
        # A daemon, because Python would otherwise wait for it before it calls `_stop_at_exit`.
        self.thread = Thread(target=self._run, args=(work, memory), name="compile", daemon=True)
        _JOBS.add(self)
        try:
            self.thread.start()
        except (RuntimeError, MemoryError) as error:
            self.result.set_exception(error)

    def _run(self, work: Callable[[int], Native], memory: int) -> None:
        try:
            with self._budget.applied():
                self.result.set_result(work(memory))
        except Exception as error:
            self.result.set_exception(error)

    def stop(self) -> None:
        """Make the thread kill the compiler, without waiting for that."""
        self._budget.deadline.cancel()
        self.result.add_done_callback(lambda _: _JOBS.discard(self))


_JOBS = set[_Job]()


def stop_optimising() -> None:
    """Cancel the optimisations that this thread has started, because its work has ended."""
    for job in _JOBS.copy():
        if job.owner == get_ident():
            job.stop()


@atexit.register
def _stop_at_exit() -> None:
    """The process must not end while a thread is inside LLVM."""
    for job in _JOBS.copy():
        job.stop()
        if job.thread.is_alive():
            job.thread.join()
