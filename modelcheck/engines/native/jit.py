"""Compiles LLVM IR text to machine code with llvmlite, and loads it into this process."""

from __future__ import annotations

import contextlib
import ctypes
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from typing import Any, TypeAlias

import llvmlite
import llvmlite.binding as llvm
from attrs import field

from modelcheck.engines.native.kernel.abi import CHECKSUM, FOLDER
from modelcheck.engines.native.memory import require_address_space
from modelcheck.support.lazy_attrs import define

NativeFunction: TypeAlias = Callable[..., int]
"""A compiled function that takes addresses and integers and returns an i64. Releases the GIL."""

LIGHT = 1
"""The level that gives small code most of the speed of level 2, in a third of the time."""

_BITCODE = FOLDER / "bitcode"

# LLVM aborts the process if an allocation fails, so it is called only if there is room for it.
# We measured up to 4 MiB for a kernel file, and 15 bytes for each character of unoptimised IR.
_COMPILER_BYTES = 6 << 20
_BYTES_PER_CHARACTER = 32
_BYTES_PER_OPTIMISED_CHARACTER = 128
_LINKER_BYTES = 1 << 20
_COPIES_OF_AN_OBJECT_FILE = 4

_INTERFACE = (
    "step",
    "check_properties",
    "inside",
    "accept",
    "rejected_prefix",
    "map",
    "arrive",
    "emit",
    "fair",
    "acting",
    "history",
    "own",
    "own_of_main",
    "links",
    "rename_state",
    "rename_instance",
    "number_of_value",
    "value_of_number",
)
"""Functions that only the model and the kernel call, so that LLVM may inline and drop them."""


class BadIR(AssertionError):
    """Raised when the generated LLVM IR is invalid or the kernel's bitcode is stale: our bug."""


@define(eq=False)
class Native:
    """Loaded machine code, which stays valid for as long as this object lives."""

    _engine: llvm.ExecutionEngine = field(repr=False)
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
def _initialize() -> None:
    llvm.initialize_native_target()
    llvm.initialize_native_asmprinter()


@cache
def _processor() -> tuple[str, str]:
    """Return the name and the feature string of the host CPU."""
    return llvm.get_host_cpu_name(), llvm.get_host_cpu_features().flatten()


def _machine(level: int) -> llvm.TargetMachine:
    """Create an LLVM target machine for the host CPU."""
    _initialize()
    target = llvm.Target.from_default_triple()
    cpu, features = _processor()
    return target.create_target_machine(cpu=cpu, features=features, opt=level, jit=True)


@cache
def _bitcode(part: str) -> bytes:
    if (_BITCODE / "checksum").read_text("ascii") != CHECKSUM:
        raise BadIR(
            "the kernel has changed: run `python -m modelcheck.engines.native.kernel.build`"
        )
    return (_BITCODE / f"{part}.bc").read_bytes()


def cache_key(text: str, level: int, parts: Sequence[str]) -> list[str]:
    """Return the cache key of an object file: every input of `object_code`. Raises BadIR."""
    return [*_compiler(), *_processor(), text, str(level), *(_bitcode(p).hex() for p in parts)]


@cache
def _compiler() -> tuple[str, ...]:
    versions = llvmlite.__version__, llvm.llvm_version_info, llvm.get_default_triple()
    return str(versions), Path(__file__).read_text("utf-8")


@contextmanager
def _linked(text: str, parts: Sequence[str], level: int) -> Iterator[tuple[Any, Any]]:
    """Parse a module, link kernel files into it, and yield it with the target machine.

    Modules take more memory than a small search, and must not outlive their context. So they are
    closed here, and not by the garbage collector.
    """
    machine = _machine(level)
    context = llvm.create_context()
    with contextlib.ExitStack() as modules:
        try:
            module = modules.enter_context(llvm.parse_assembly(text, context))
            module.verify()
        except RuntimeError as error:
            raise BadIR(str(error)) from error
        module.triple = machine.triple
        module.data_layout = str(machine.target_data)
        for part in parts:
            with llvm.parse_bitcode(_bitcode(part), context) as other:
                other.triple = module.triple
                other.data_layout = module.data_layout
                module.link_in(other)
        if text and parts:
            for function in module.functions:
                if function.name in _INTERFACE and not function.is_declaration:
                    function.linkage = "internal"
        yield module, machine


def linked_text(text: str, parts: Sequence[str]) -> str:
    """Return a module's IR with kernel files linked in, before optimisation. Raises BadIR."""
    with _linked(text, parts, 0) as (module, _):
        return str(module)


def object_code(text: str, level: int, parts: Sequence[str] = ()) -> bytes:
    """Compile LLVM IR and kernel files to an object file for the host CPU.

    level  LLVM's optimisation level, except that `LIGHT` runs only a few passes

    Raises BadIR, and OutOfMemory if `ulimit -v` leaves too little for the compiler.
    """
    per_character = _BYTES_PER_OPTIMISED_CHARACTER if level else _BYTES_PER_CHARACTER
    require_address_space(_COMPILER_BYTES + per_character * len(text))
    with _linked(text, parts, level) as (module, machine):
        if text:  # the kernel alone is already optimised by clang
            builder = llvm.create_pass_builder(machine, llvm.create_pipeline_tuning_options(level))
            passes = _light_passes() if level == LIGHT else builder.getModulePassManager()
            passes.run(module, builder)
        return bytes(machine.emit_object(module))


def _light_passes() -> Any:
    """Return the passes that keep values in registers, and specialise the kernel for the model."""
    passes = llvm.create_new_module_pass_manager()
    passes.add_always_inliner_pass()
    passes.add_sroa_pass()
    passes.add_sccp_pass()
    passes.add_simplify_cfg_pass()
    passes.add_global_dead_code_eliminate_pass()
    return passes


def link(*codes: bytes) -> Native:
    """Load object files into this process, to call their functions. Raises OutOfMemory."""
    require_address_space(_LINKER_BYTES + _COPIES_OF_AN_OBJECT_FILE * sum(map(len, codes)))
    engine = llvm.create_mcjit_compiler(llvm.parse_assembly(""), _machine(0))
    for code in codes:
        engine.add_object_file(llvm.ObjectFileRef.from_data(code))
    engine.finalize_object()
    _give_back()
    return Native(engine)
