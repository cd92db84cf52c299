"""Links a model's generated code with a file of the C kernel, and compiles them.

The two call each other: the kernel calls the model's `@step`, which passes each successor to the
kernel's `@emit`. The kernel reads sizes, such as the width of a state, from constants that are
defined here from a `KernelConfig`, so that LLVM can specialise it for the model.
"""

from __future__ import annotations

from modelcheck.engines.native.background_compile import compile_ir
from modelcheck.engines.native.ir import Module
from modelcheck.engines.native.jit import Native
from modelcheck.engines.native.kernel_config import KernelConfig

_OF_KERNEL = """\
declare ptr @emit(ptr, ptr)
declare ptr @note(ptr, ptr, ptr, ptr)
declare void @fair(ptr, i64, i64, ptr, i64)
declare i64 @history(i64, i64, ptr, i64)
"""
_OF_STORED_STATES = ("STORED_WORDS", "SEGMENT_BITS", "SAME_HASH")


def text_for_kernel(module: Module, config: KernelConfig, **constants: int) -> str:
    """Return the model's IR plus the definitions that the kernel needs: constants and `arrive`."""
    lines = _definitions(config.constants | constants)
    # `@arrive` is a hook that completes each new state. Even if unused, it must be defined.
    if not config.arrives:
        lines.append("define void @arrive(ptr %s) { ret void }")
    return "\n".join([*lines, _OF_KERNEL, module.text()])


def with_kernel(
    part: str, module: Module, config: KernelConfig, level: int, **constants: int
) -> Native:
    """Compile the model's code together with the kernel file `part`.c. Raises as `compile_ir`."""
    return compile_ir(
        text_for_kernel(module, config, **constants), level, (part, *module.parts), module.addresses
    )


def with_adapter(part: str, adapter: Module, config: KernelConfig, **constants: int) -> Native:
    """Link the kernel file `part`.c with a few lines that call loaded code by its addresses."""
    return compile_ir("", 0, (part,), text_for_kernel(adapter, config, **constants))


def kernel_for(part: str, config: KernelConfig) -> Native:
    """Compile and optimise a kernel file that needs only to know how states are stored."""
    constants = {name: config.constants[name] for name in _OF_STORED_STATES}
    return compile_ir("\n".join(_definitions(constants)), 2, (part,), "")


def _definitions(constants: dict[str, int]) -> list[str]:
    return [f"@{name} = constant i64 {value:d}" for name, value in constants.items()]


def kernel_alone(part: str) -> Native:
    """Compile a kernel file `part`.c that needs no model code."""
    return compile_ir("", 0, (part,), "")
