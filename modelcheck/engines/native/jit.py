"""Compiles LLVM IR text with files of the kernel, and loads the machine code into this process."""

from __future__ import annotations

import contextlib
import ctypes
from collections.abc import Callable, Sequence
from functools import cache
from typing import TypeAlias

from attrs import field

from modelcheck.engines.native import compiler
from modelcheck.engines.native.kernel.abi import CHECKSUM, FOLDER
from modelcheck.engines.native.layout import Unsupported
from modelcheck.engines.native.memory import require_address_space
from modelcheck.support.lazy_attrs import define

NativeFunction: TypeAlias = Callable[..., int]
"""A compiled function that takes addresses and integers and returns an i64. Releases the GIL."""

_BITCODE = FOLDER / "bitcode"

# LLVM aborts the process if an allocation fails, so it is called only if there is room for it.
# We measured up to 4 MiB for a kernel file, and 15 bytes for each character of unoptimised IR.
_COMPILER_BYTES = 6 << 20
_BYTES_PER_CHARACTER = 32
_BYTES_PER_OPTIMISED_CHARACTER = 128
_LINKER_BYTES = 1 << 20
_COPIES_OF_AN_OBJECT_FILE = 4


class ExecutionForbidden(Unsupported):
    """Raised for every model on a system that lets no process run code that it has generated."""

    def __init__(self, what: str = "a system that forbids executable memory") -> None:
        super().__init__(what)


@define(eq=False)
class Native:
    """Loaded machine code, which stays valid for as long as this object lives."""

    _engine: compiler.Engine = field(repr=False)
    _functions: dict[str, NativeFunction] = field(factory=dict, repr=False)
    _addresses: dict[str, int] = field(factory=dict, repr=False)

    def address(self, name: str) -> int:
        """Return the address of the compiled function with this name."""
        if name not in self._addresses:  # LLVM's lock may be held by a thread that compiles
            self._addresses[name] = int(self._engine.get_function_address(name))
        return self._addresses[name]

    def function(self, name: str, arguments: int) -> NativeFunction:
        """Return a Python callable for a compiled function that takes `arguments` words."""
        function = self._functions.get(name)
        if function is None:
            kind = ctypes.CFUNCTYPE(ctypes.c_int64, *[ctypes.c_int64] * arguments)
            function = self._functions[name] = kind(self.address(name))
        return function


def _give_back() -> None:
    """Make the C library return the memory that the compiler has freed to the system."""
    with contextlib.suppress(OSError, AttributeError, TypeError):  # only glibc has it
        ctypes.CDLL(None).malloc_trim(0)


@cache
def _bitcode(part: str) -> bytes:
    if (_BITCODE / "checksum").read_text("ascii") != CHECKSUM:
        raise compiler.BadIR(
            "the kernel has changed: run `python -m modelcheck.engines.native.kernel.build`"
        )
    return (_BITCODE / f"{part}.bc").read_bytes()


def cache_key(text: str, level: int, parts: Sequence[str]) -> list[str]:
    """Return the cache key of an object file: every input of `object_code`. Raises BadIR."""
    kernel = (_bitcode(part).hex() for part in parts)
    return [*compiler.version(), *compiler.processor_for(text), text, str(level), *kernel]


def linked_text(text: str, parts: Sequence[str]) -> str:
    """Return a module's IR with kernel files linked in, before optimisation. Raises BadIR."""
    with compiler.linked(text, kernel_of(parts), 0) as (module, _):
        return str(module)


def kernel_of(parts: Sequence[str]) -> list[bytes]:
    """Return the bitcode of these kernel files. Raises BadIR."""
    return list(map(_bitcode, parts))


def bytes_to_compile(text: str, level: int) -> int:
    """Return the bytes of address space that must be free for compiling this IR."""
    per_character = _BYTES_PER_OPTIMISED_CHARACTER if level else _BYTES_PER_CHARACTER
    return _COMPILER_BYTES + per_character * len(text)


def object_code(text: str, level: int, parts: Sequence[str] = ()) -> bytes:
    """Compile LLVM IR and kernel files to an object file. Raises BadIR and OutOfMemory."""
    require_address_space(bytes_to_compile(text, level))
    return compiler.compiled(text, kernel_of(parts), level)


def link(*codes: bytes) -> Native:
    """Load object files into this process, to call their functions.

    Raises OutOfMemory and ExecutionForbidden.
    """
    require_address_space(_LINKER_BYTES + _COPIES_OF_AN_OBJECT_FILE * sum(map(len, codes)))
    if not compiler.may_execute():
        raise ExecutionForbidden
    engine = compiler.loaded(codes)
    _give_back()
    return Native(engine)
