"""Compiles large LLVM modules in a subprocess, which can be killed and frees its memory on exit.

The optimising compiler leaves about 15 MB behind in the process it runs in, as much as a search
of 700,000 small states needs. Run as a program, this module is the subprocess: it reads LLVM IR
from stdin and writes an object file to stdout.
"""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence
from functools import cache, lru_cache
from hashlib import sha256
from threading import Thread

from modelcheck.engines.native.budget import Budget, OutOfMemory, current_budget
from modelcheck.engines.native.jit import BadIR, Native, cache_key, link, object_code
from modelcheck.support.cache import cached
from modelcheck.support.effort import charged_to, count_one
from modelcheck.support.orphan_guard import OrphanGuard

_BETWEEN_LOOKS_SECONDS = 0.05

_MANY_LINES = 5_000
_MANY_UNOPTIMISED_LINES = 100_000
"""Lines of IR that take about a second to compile, with and without optimisation. A subprocess
needs half of that to start."""

_OUT_OF_MEMORY = 3
"""The exit code of a compiler process that has exceeded its memory budget."""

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
    return cached(cache_key("", 1, (part,)), lambda: object_code("", 1, (part,)))


def object_code_in_subprocess(
    text: str, level: int, memory: float, parts: Sequence[str] = ()
) -> bytes:
    """Compile LLVM IR to an object file in a subprocess that may grow by `memory` bytes.

    Raises NoCompiler, BadIR, OutOfMemory, and OutOfTime according to the current budget.
    """
    with contextlib.suppress(OSError, ValueError, MemoryError):
        status, code = _run_compiler(text, str(level), str(memory), _digest(level, parts), *parts)
        if status == _OUT_OF_MEMORY:
            raise OutOfMemory("the compiler needs more memory")
        if status == 0 and code:
            return code
    current_budget().check()  # it may have given up because the work has ended
    raise NoCompiler


def _digest(level: int, parts: Sequence[str]) -> str:
    return sha256(str(cache_key("", level, parts)).encode()).hexdigest()


def _run_compiler(text: str, *arguments: str) -> tuple[int, bytes]:
    """Run the compiler subprocess on `text`, and return its exit code and output."""
    # Files, not pipes: a full pipe would block, and this thread has to watch the budget.
    with tempfile.TemporaryFile() as module, tempfile.TemporaryFile() as output:
        module.write(text.encode())
        module.seek(0)
        process = subprocess.Popen(
            [sys.executable, "-P", "-m", __name__, *arguments],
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
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        process.wait(_BETWEEN_LOOKS_SECONDS)
            finally:
                process.kill()
                process.wait()
        output.seek(0)
        return process.returncode, output.read()


def _watch(budget: Budget) -> None:
    """Exit this process when it exceeds its memory budget."""
    try:
        while True:
            budget.check()
            time.sleep(_BETWEEN_LOOKS_SECONDS)
    except OutOfMemory:
        os._exit(_OUT_OF_MEMORY)
    finally:
        os._exit(1)


def main() -> int:
    """Run the compiler subprocess: compile the IR on stdin, and write an object file to stdout.

    The command-line arguments are the optimisation level, the memory limit in bytes, a digest of
    the parent's compiler and kernel, and the kernel files to link in. Returns the exit code.
    """
    written_level, memory, digest, *parts = sys.argv[1:]
    level = int(written_level)
    object_code("define void @warm() { ret void }", level)  # load LLVM before measuring
    budget = Budget(memory=float(memory))
    text = sys.stdin.buffer.read().decode()
    try:
        if digest != _digest(level, parts):  # the installed version has changed
            return 1
        Thread(target=_watch, args=(budget,), daemon=True).start()
        code = object_code(text, level, parts)
    except BadIR:
        return 1
    except OutOfMemory:
        return _OUT_OF_MEMORY
    sys.stdout.buffer.write(code)
    return 0


if __name__ == "__main__":
    sys.exit(main())
