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

from modelcheck.cache import cached
from modelcheck.native.budget import Budget, OutOfMemory, current_budget
from modelcheck.native.jit import BadIR, Native, cache_key, link, object_code

_BETWEEN_LOOKS_SECONDS = 0.05

_MANY_LINES, _MANY_UNOPTIMISED_LINES = 5_000, 50_000
"""Lines of IR that take about half a second to compile, with and without optimisation."""

_OUT_OF_MEMORY = 3
"""The exit code of a compiler process that has exceeded its memory budget."""

_KEPT = 4


@lru_cache(maxsize=_KEPT)
def compile_ir(
    text: str,
    level: int = 3,
    parts: tuple[str, ...] = (),
    addresses: str = "",
    memory: int | None = None,
) -> Native:
    """Compile and load a module of LLVM IR, using the cached object code if there is any.

    level      the optimisation level, from 0 to 3
    parts      the kernel files to link in. At level 0 nothing is inlined, so each is compiled once
               for all models
    addresses  the IR of a second module, with the constants that differ from run to run
    memory     if given, even a short module is compiled in a subprocess, with this limit in bytes

    Raises BadIR; in a subprocess also OutOfTime and OutOfMemory, according to the current budget.
    """
    inlined = parts if level else ()
    shared = () if level else parts

    def make() -> bytes:
        if memory or text.count("\n") >= (_MANY_LINES if level else _MANY_UNOPTIMISED_LINES):
            return object_code_in_subprocess(
                text, level, memory or current_budget().memory, inlined
            )
        return object_code(text, level, inlined)

    codes = [cached(cache_key(text, level, inlined), make), *map(_kernel_code, shared)]
    if addresses:
        codes.append(object_code(addresses, 0))
    return link(*codes)


@cache
def _kernel_code(part: str) -> bytes:
    return cached(cache_key("", 1, (part,)), lambda: object_code("", 1, (part,)))


def object_code_in_subprocess(
    text: str, level: int, memory: float, parts: Sequence[str] = ()
) -> bytes:
    """Compile LLVM IR to an object file in a subprocess that may grow by `memory` bytes.

    Compiles in this process instead if the subprocess cannot be started or fails.
    Raises BadIR, OutOfMemory, and OutOfTime according to the current budget.
    """
    with contextlib.suppress(OSError, ValueError, MemoryError):
        status, code = _run_compiler(text, str(level), str(memory), _digest(level, parts), *parts)
        if status == _OUT_OF_MEMORY:
            raise OutOfMemory("the compiler needs more memory")
        if status == 0 and code:
            return code
    return object_code(text, level, parts)


def _digest(level: int, parts: Sequence[str]) -> str:
    return sha256(str(cache_key("", level, parts)).encode()).hexdigest()


def _run_compiler(text: str, *arguments: str) -> tuple[int, bytes]:
    """Run the compiler subprocess on `text`, and return its exit code and output."""
    with tempfile.TemporaryFile() as module:
        module.write(text.encode())
        module.seek(0)
        process = subprocess.Popen(
            [sys.executable, "-P", "-m", __name__, *arguments],
            env=os.environ | {"PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))},
            stdin=module,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            start_new_session=True,  # Ctrl-C must reach only the parent
        )
    with process:
        try:
            while True:
                current_budget().check()
                with contextlib.suppress(subprocess.TimeoutExpired):
                    code, _ = process.communicate(timeout=_BETWEEN_LOOKS_SECONDS)
                    return process.returncode, code
        finally:
            process.kill()


def _watch(budget: Budget, parent: int) -> None:
    """Exit this process when it exceeds the memory budget or its parent has died."""
    try:
        while os.getppid() == parent:
            budget.check()
            time.sleep(_BETWEEN_LOOKS_SECONDS)
    except OutOfMemory:
        os._exit(_OUT_OF_MEMORY)
    os._exit(1)


def main() -> int:
    """Run the compiler subprocess: compile the IR on stdin, and write an object file to stdout.

    The command-line arguments are the optimisation level, the memory limit in bytes, a digest of
    the parent's compiler and kernel, and the kernel files to link in. Returns the exit code.
    """
    level = int(sys.argv[1])
    parent = os.getppid()
    object_code("define void @warm() { ret void }", level)  # load LLVM before measuring
    Thread(target=_watch, args=(Budget(memory=float(sys.argv[2])), parent), daemon=True).start()
    try:
        if sys.argv[3] != _digest(level, sys.argv[4:]):  # the installed version has changed
            return 1
        code = object_code(sys.stdin.buffer.read().decode(), level, sys.argv[4:])
    except BadIR:
        return 1
    sys.stdout.buffer.write(code)
    return 0


if __name__ == "__main__":
    sys.exit(main())
