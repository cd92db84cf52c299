"""Joins a model's code with a part of the kernel."""

from __future__ import annotations

from modelcheck.native.background_compile import compile_ir
from modelcheck.native.ir import Module
from modelcheck.native.jit import Native
from modelcheck.native.shape import Shape

_OF_KERNEL = """\
declare ptr @emit(ptr, ptr)
declare ptr @note(ptr, ptr, ptr, ptr)
declare void @fair(ptr, i64, i64, ptr, i64)
declare i64 @history(i64, i64, ptr, i64)
"""


def text_for_kernel(module: Module, shape: Shape, **constants: int) -> str:
    """The model's IR, with what the kernel expects beside it: its `extern const`s, and `arrive`."""
    values = (shape.constants | constants).items()
    lines = [f"@{name} = constant i64 {value:d}" for name, value in values]
    if not shape.arrives:
        lines.append("define void @arrive(ptr %s) { ret void }")
    return "\n".join([*lines, _OF_KERNEL, module.text()])


def with_kernel(part: str, module: Module, shape: Shape, level: int, **constants: int) -> Native:
    """Machine code for the model and `part`.c. Raises what `compile_ir` does."""
    return compile_ir(
        text_for_kernel(module, shape, **constants), level, (part, *module.parts), module.addresses
    )


def kernel_alone(part: str) -> Native:
    """Machine code for a `part`.c that needs no model."""
    return compile_ir("", 0, (part,), "")
