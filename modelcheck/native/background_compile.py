"""Compiles long code in a subprocess, which can be killed and frees its memory.

The optimising compiler leaves some 15 MB behind in the process it runs in: as much as a search
of 700,000 small states takes. Run as a program, this is that process: a module in, its object
file out.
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
"""Compiling so many takes about half a second."""

_OUT_OF_MEMORY = 3
"""The exit code of a process that has outgrown its budget."""

_KEPT = 4


@lru_cache(maxsize=_KEPT)
def compile_ir(
    text: str,
    level: int = 3,
    parts: tuple[str, ...] = (),
    addresses: str = "",
    memory: int | None = None,
) -> Native:
    """Machine code for a module, from the cache if it was compiled before.

    level      how much is optimised, from 0 to 3
    parts      of the kernel. At level 0 nothing is inlined, so each is compiled once for all models
    addresses  a second module, with the constants that differ from run to run
    memory     if given, a subprocess with so many bytes compiles even a short module
    Raises BadIR; in a subprocess also OutOfTime and OutOfMemory, by the current budget.
    """
    inlined, shared = (parts, ()) if level else ((), parts)

    def make() -> bytes:
        if memory or text.count("\n") >= (_MANY_LINES if level else _MANY_UNOPTIMISED_LINES):
            return object_code_in_subprocess(
                text, level, memory or current_budget().memory, inlined
            )
        return object_code(text, level, inlined)

    codes = [cached(cache_key(text, level, inlined), make), *map(_kernel_code, shared)]
    return link(*codes, *([object_code(addresses, 0)] if addresses else []))


@cache
def _kernel_code(part: str) -> bytes:
    return cached(cache_key("", 1, (part,)), lambda: object_code("", 1, (part,)))


def object_code_in_subprocess(
    text: str, level: int, memory: float, parts: Sequence[str] = ()
) -> bytes:
    """As `object_code`, by a process that may grow by so many bytes; here, if none can be had.

    Raises BadIR, OutOfMemory, and OutOfTime by the current budget.
    """
    with contextlib.suppress(OSError, ValueError, MemoryError):
        status, code = _run_compiler(text, str(level), str(memory), _digest(level, parts), *parts)
        if status == _OUT_OF_MEMORY:
            raise OutOfMemory("the compiler needs more")
        if status == 0 and code:
            return code
    return object_code(text, level, parts)


def _digest(level: int, parts: Sequence[str]) -> str:
    return sha256(str(cache_key("", level, parts)).encode()).hexdigest()


def _run_compiler(text: str, *arguments: str) -> tuple[int, bytes]:
    """The exit code and the output of the process."""
    with tempfile.TemporaryFile() as module:
        module.write(text.encode())
        module.seek(0)
        process = subprocess.Popen(
            [sys.executable, "-P", "-m", __name__, *arguments],
            env=os.environ | {"PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path))},
            stdin=module,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            start_new_session=True,  # an interruption is for this process alone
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
    """End this process when it has grown too much, or its parent was killed."""
    try:
        while os.getppid() == parent:
            budget.check()
            time.sleep(_BETWEEN_LOOKS_SECONDS)
    except OutOfMemory:
        os._exit(_OUT_OF_MEMORY)
    os._exit(1)


def main() -> int:
    """Compile what is on stdin; the arguments are the level, its bytes, a digest, and the parts."""
    level, parent = int(sys.argv[1]), os.getppid()
    object_code("define void @warm() { ret void }", level)  # LLVM's own pages do not count
    Thread(target=_watch, args=(Budget(memory=float(sys.argv[2])), parent), daemon=True).start()
    try:
        if sys.argv[3] != _digest(level, sys.argv[4:]):  # another version has been installed
            return 1
        code = object_code(sys.stdin.buffer.read().decode(), level, sys.argv[4:])
    except BadIR:
        return 1
    sys.stdout.buffer.write(code)
    return 0


if __name__ == "__main__":
    sys.exit(main())
