"""Compiles a `let` once for all its calls in unoptimised code, instead of inlining it at each.

A short search waits for the code generator, and library modules call the same `let`s dozens of
times in one action. There is a function for each combination of the arguments that are constants,
so all constants fold as they would in inlined code.

Only a `let` that cannot fail, and whose arguments and result fit into registers, is outlined. So a
call needs no handling of errors and no buffers, unlike one in `shared_calls.py`.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import TypeGuard

from attrs import evolve

from modelcheck.model import terms
from modelcheck.model.types import Nothing
from modelcheck.native.ir import Function
from modelcheck.native.lower.bits import from_operand, to_operand
from modelcheck.native.lower.context import Context, Outlined
from modelcheck.native.lower.scope import Scope, Site, Value, Word

LEAST_WEIGHT = 10
"""A `let` with a smaller body is about as short as a call of it."""


class _MayFail(Exception):
    """Raised when the code of a `let` turns out to need the caller's handler of errors."""


def call_outlined(
    c: Context, function: terms.Function, scope: Scope, body: Callable[[Scope], Value]
) -> Value | None:
    """Emit a call of a `let`; return None, and emit nothing, if it must be inlined.

    scope  binds the parameters
    body   emits the function's body in such a scope
    """
    # A step property reads two states, and a shared function passes its memo on to its callees.
    if c.level or scope.after is not None or scope.result is not None or c.shared.depth:
        return None
    arguments = {name: each for name, each in scope.names.items() if _is_in_register(each)}
    if len(arguments) < len(scope.names) or c.weights.of(function.body) < LEAST_WEIGHT:
        return None
    # The model keeps the function alive, so its `id` is not reused.
    key = (id(function), *map(_known_about, arguments.values()))
    if key not in c.outlined:
        c.outlined[key] = None  # reserves the number, since the body may outline other `let`s
        c.outlined[key] = _compile(c, arguments, body)
    if (callee := c.outlined[key]) is None:
        return None
    if _is_constant(callee.result):
        return callee.result
    passed = (to_operand(c, each) for each in arguments.values() if not _is_constant(each))
    operands = ", ".join([f"ptr {scope.state}", *(f"i64 {each}" for each in passed)])
    return _from_operand(c, callee.result, c.f.value(f"call i64 {callee.name}({operands})"))


def _compile(
    c: Context, arguments: Mapping[str, Word], body: Callable[[Scope], Value]
) -> Outlined | None:
    """Generate the LLVM function for such arguments; None if the `let` cannot be outlined."""
    name = f"@outlined.{len(c.outlined)}"
    variable = [each for each, value in arguments.items() if not _is_constant(value)]
    operands = {each: f"%argument{number}" for number, each in enumerate(variable)}
    heading = ", ".join(["ptr %s", *(f"i64 {each}" for each in operands.values())])
    caller, depth = c.f, c.depth
    f = c.f = Function(c.module, f"internal i64 {name}({heading})")
    try:
        received = {each: _from_operand(c, arguments[each], operands[each]) for each in variable}
        result = body(Scope("%s", {**arguments, **received}, _give_up))
        if not (f.reachable and _is_in_register(result)):
            return None
        if not _is_constant(result):
            f.ret(f"i64 {to_operand(c, result)}")
            c.module.add(f)
        return Outlined(name, result)
    except _MayFail:
        return None
    finally:
        c.f, c.depth = caller, depth


def _give_up(site: Site, shown: Sequence[Value]) -> None:
    raise _MayFail


def _is_in_register(value: Value) -> TypeGuard[Word]:
    return isinstance(value, Word) and not isinstance(value.type, Nothing)


def _is_constant(value: Word) -> bool:
    return not isinstance(value.code, str)


def _known_about(value: Word) -> tuple[object, ...]:
    """Return all that the code generator knows about an argument."""
    return value.type, value.most, value.code if _is_constant(value) else None


def _from_operand(c: Context, like: Word, operand: str) -> Word:
    return evolve(from_operand(c, like.type, operand), most=like.most)
