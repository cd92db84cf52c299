"""IR text becomes machine code in this process."""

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

from modelcheck.lazy_attrs import define
from modelcheck.native.kernel.abi import CHECKSUM, FOLDER

NativeFunction: TypeAlias = Callable[..., int]
"""Takes addresses and integers; gives an i64. It runs without Python's lock."""


_BITCODE = FOLDER / "bitcode"

_INTERFACE = (
    "step",
    "check_properties",
    "inside",
    "accept",
    "map",
    "arrive",
    "emit",
    "fair",
    "history",
    "own",
    "links",
    "rename_state",
    "rename_instance",
    "number_of_value",
    "value_of_number",
)
"""What model and kernel call of each other. Nobody else does, so LLVM may inline and drop them."""


class BadIR(Exception):
    """The text is not a module: a mistake of ours."""


@define(eq=False)
class Native:
    """Machine code, which lives as long as this does."""

    _engine: llvm.ExecutionEngine = field(repr=False)
    _functions: dict[str, NativeFunction] = field(factory=dict, repr=False)

    def address(self, name: str) -> int:
        """Where a function is."""
        return int(self._engine.get_function_address(name))

    def function(self, name: str, arguments: int) -> NativeFunction:
        """A function of `arguments` words that gives a word."""
        found = self._functions.get(name)
        if found is None:
            kind = ctypes.CFUNCTYPE(ctypes.c_int64, *[ctypes.c_int64] * arguments)
            found = self._functions[name] = kind(self.address(name))
        return found


def _give_back() -> None:
    """Have the C library return what the compiler has freed to the system."""
    with contextlib.suppress(OSError, AttributeError, TypeError):  # not every C library can
        ctypes.CDLL(None).malloc_trim(0)


@cache
def _initialize() -> None:
    llvm.initialize_native_target()
    llvm.initialize_native_asmprinter()


@cache
def _processor() -> tuple[str, str]:
    """Its name and its features."""
    return llvm.get_host_cpu_name(), llvm.get_host_cpu_features().flatten()


def _machine(level: int) -> llvm.TargetMachine:
    """Code for the processor this runs on."""
    _initialize()
    target = llvm.Target.from_default_triple()
    cpu, features = _processor()
    return target.create_target_machine(cpu=cpu, features=features, opt=level, jit=True)


@cache
def _bitcode(part: str) -> bytes:
    if (_BITCODE / "checksum").read_text("ascii") != CHECKSUM:
        raise BadIR("the kernel has changed: run `python -m modelcheck.native.kernel.build`")
    return (_BITCODE / f"{part}.bc").read_bytes()


def cache_key(text: str, level: int, parts: Sequence[str]) -> list[str]:
    """All that `object_code` depends on. Raises BadIR."""
    return [*_compiler(), *_processor(), text, str(level), *(_bitcode(p).hex() for p in parts)]


@cache
def _compiler() -> tuple[str, ...]:
    versions = llvmlite.__version__, llvm.llvm_version_info, llvm.get_default_triple()
    return str(versions), Path(__file__).read_text("utf-8")


@contextmanager
def _linked(text: str, parts: Sequence[str], level: int) -> Iterator[tuple[Any, Any]]:
    """A module with parts of the kernel, and the target machine.

    Modules take more memory than a small search, and must not outlive their context. So they are
    closed here, and not by the garbage collector.
    """
    machine, context = _machine(level), llvm.create_context()
    with contextlib.ExitStack() as modules:
        try:
            module = modules.enter_context(llvm.parse_assembly(text, context))
            module.verify()
        except RuntimeError as error:
            raise BadIR(str(error)) from error
        module.triple, module.data_layout = machine.triple, str(machine.target_data)
        for part in parts:
            with llvm.parse_bitcode(_bitcode(part), context) as other:
                other.triple, other.data_layout = module.triple, module.data_layout
                module.link_in(other)
        for function in module.functions if text and parts else ():
            if function.name in _INTERFACE and not function.is_declaration:
                function.linkage = "internal"
        yield module, machine


def linked_text(text: str, parts: Sequence[str]) -> str:
    """A module with parts of the kernel, as the optimiser gets it. Raises BadIR."""
    with _linked(text, parts, 0) as (module, _):
        return str(module)


def object_code(text: str, level: int, parts: Sequence[str] = ()) -> bytes:
    """A module with parts of the kernel, as an object file for this processor. Raises BadIR."""
    with _linked(text, parts, level) as (module, machine):
        if text:  # clang has optimised the kernel by itself
            builder = llvm.create_pass_builder(machine, llvm.create_pipeline_tuning_options(level))
            builder.getModulePassManager().run(module, builder)
        return bytes(machine.emit_object(module))


def link(*codes: bytes) -> Native:
    """Object files as functions of this process."""
    engine = llvm.create_mcjit_compiler(llvm.parse_assembly(""), _machine(0))
    for code in codes:
        engine.add_object_file(llvm.ObjectFileRef.from_data(code))
    engine.finalize_object()
    _give_back()
    return Native(engine)
