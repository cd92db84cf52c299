"""Compiles large LLVM modules in a subprocess, which can be killed and frees its memory on exit.

The optimising compiler leaves about 15 MB behind in the process it runs in, as much as a search
of 700,000 small states needs. The subprocess runs `compiler.py`.
"""

from __future__ import annotations

import contextlib
import marshal
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from functools import cache, lru_cache

from modelcheck.engines.native import compiler
from modelcheck.engines.native.budget import OutOfMemory, current_budget
from modelcheck.engines.native.jit import (
    Native,
    bytes_to_compile,
    cache_key,
    kernel_of,
    link,
    object_code,
)
from modelcheck.support.address_space import address_space_limit
from modelcheck.support.cache import cached, prebuilt
from modelcheck.support.effort import charged_to, count_one
from modelcheck.support.memory_watch import resident_bytes
from modelcheck.support.orphan_guard import OrphanGuard

_BETWEEN_LOOKS_SECONDS = 0.02

_MANY_LINES = 5_000
_MANY_UNOPTIMISED_LINES = 100_000
"""Lines of IR that take about a second to compile, with and without optimisation."""

_BYTES_AT_START = 80 << 20
"""The memory of the subprocess before it compiles. Most of it is LLVM's code, which is shared."""

_ADDRESSES_AT_START = 180 << 20
"""The address space of the subprocess before it compiles."""

_KEPT = 4


class NoCompiler(Exception):
    """Raised when the compiler process cannot be started, or fails."""


@lru_cache(maxsize=_KEPT)
@charged_to("compiling")
def compile_ir(
    text: str, level: int = 3, parts: tuple[str, ...] = (), addresses: str = ""
) -> Native:
    """Compile and load a module of LLVM IR, using the cached object code if there is any.

    level      the optimisation level, from 0 to 3
    parts      the kernel files to link in. At level 0 nothing is inlined, so each is compiled once
               for all models
    addresses  the IR of a second module, with the constants that differ from run to run

    Raises BadIR and OutOfMemory; in a subprocess also OutOfTime, according to the current budget.
    """
    inlined = parts if level else ()
    shared = () if level else parts

    def make() -> bytes:
        if text:
            count_one("compilations")
        if text.count("\n") >= (_MANY_LINES if level else _MANY_UNOPTIMISED_LINES):
            with contextlib.suppress(NoCompiler):  # this process has to wait anyway
                return object_code_in_subprocess(text, level, current_budget().memory, inlined)
        return object_code(text, level, inlined)

    code = cached(cache_key(text, level, inlined), make)
    return _loaded([code, *map(kernel_code, shared)], addresses)


def optimise_ir(
    text: str, level: int, parts: tuple[str, ...], addresses: str, memory: int
) -> Native:
    """Do as `compile_ir` at a level above 0, but always in a subprocess of `memory` bytes.

    Raises NoCompiler rather than compile here: the search would have to wait for LLVM's lock.
    """
    key = cache_key(text, level, parts)
    code = cached(key, lambda: object_code_in_subprocess(text, level, memory, parts))
    return _loaded([code], addresses)


def _loaded(codes: Sequence[bytes], addresses: str) -> Native:
    return link(*codes, object_code(addresses, 0)) if addresses else link(*codes)


@cache
def kernel_code(part: str) -> bytes:
    """Return the object code of a kernel file for unoptimised models. Raises as `object_code`."""
    return prebuilt(cache_key("", 1, (part,)), lambda: object_code("", 1, (part,)))


def object_code_in_subprocess(
    text: str, level: int, memory: float, parts: Sequence[str] = ()
) -> bytes:
    """Compile LLVM IR to an object file in a subprocess that may grow by `memory` bytes.

    Raises NoCompiler, BadIR, OutOfMemory, and OutOfTime according to the current budget.
    """
    # The subprocess inherits the limit, but not the addresses that a search has taken here.
    limit = address_space_limit()
    if limit is not None and limit < _ADDRESSES_AT_START + bytes_to_compile(text, level):
        raise OutOfMemory("the limit on the address space is too low")
    job = marshal.dumps((compiler.version(), text, kernel_of(parts), level))
    with contextlib.suppress(OSError, ValueError, MemoryError):
        status, code = _run_compiler(job, memory)
        if status == 0 and code:
            return code
    current_budget().check()  # it may have given up because the work has ended
    raise NoCompiler


def _run_compiler(job: bytes, memory: float) -> tuple[int, bytes]:
    """Run the compiler subprocess, and return its exit code and output. Raises as its caller."""
    # Files, not pipes: a full pipe would block, and this thread has to watch the budget.
    with tempfile.TemporaryFile() as module, tempfile.TemporaryFile() as output:
        module.write(job)
        module.seek(0)
        process = subprocess.Popen(
            [sys.executable, "-P", "-m", compiler.__name__],
            env=os.environ | {"PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))},
            stdin=module,
            stdout=output,
            stderr=subprocess.DEVNULL,
            start_new_session=True,  # Ctrl-C must reach only the parent
        )
        with contextlib.ExitStack() as guards:
            try:
                # Starting the guard takes milliseconds, in which Ctrl-C may come.
                guards.enter_context(contextlib.closing(OrphanGuard(process.pid)))
                while process.poll() is None:
                    current_budget().check()
                    current_budget().count_subprocess(process.pid)
                    if resident_bytes(process.pid) > _BYTES_AT_START + memory:
                        raise OutOfMemory("the compiler needs more memory")
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        process.wait(_BETWEEN_LOOKS_SECONDS)
            finally:
                process.kill()
                process.wait()
        output.seek(0)
        return process.returncode, output.read()
