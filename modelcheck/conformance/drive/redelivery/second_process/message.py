"""Finds the data that a test has made up for its message, such as a random order number.

Every delivery would carry the same message, so it does not matter that a second process makes up
another. This is the plain data in the adapter's arguments, in the variables of an enclosing test,
and in the global dicts and objects that only the adapter uses; and what the adapter makes anew for
each run. An object whose methods run during a call is the worker or a mock, and no data.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import AbstractContextManager, suppress
from functools import partial
from types import CodeType, FunctionType, SimpleNamespace
from typing import Any, NamedTuple

from modelcheck.conformance.drive.adapters.python_adapter import PythonAdapter
from modelcheck.conformance.drive.pausing.patches import MethodPatch, patched
from modelcheck.conformance.drive.redelivery.memory.origins import is_users_class
from modelcheck.conformance.drive.redelivery.memory.stores import attributes_of
from modelcheck.conformance.drive.redelivery.second_process.values import SCALARS

_DEEPEST = 6


class MessageField(NamedTuple):
    """A scalar of the test's data. `write` is None if it cannot be replaced."""

    name: str
    value: Any
    write: Callable[[Any], None] | None


def lasting_fields(adapter: PythonAdapter, code: Collection[CodeType]) -> Iterator[MessageField]:
    """Yield the data that all runs share. `code` has the functions that run during calls."""
    yield from _fields("arguments", adapter.lasting[1:], None, _classes_of(code), set())
    bases = type(adapter.instance).__mro__
    methods = [m for base in bases for m in vars(base).values() if type(m) is FunctionType]
    own = tuple(f"{base.__qualname__}." for base in bases)
    of_workers = {name for c in code if not c.co_qualname.startswith(own) for name in c.co_names}
    for method in methods:
        roots: list[tuple[str, object, Callable[[Any], None] | None]] = []
        for name, cell in zip(method.__code__.co_freevars, method.__closure__ or (), strict=True):
            with suppress(ValueError):  # it has not been assigned yet
                roots.append((name, cell.cell_contents, partial(setattr, cell, "cell_contents")))
        for name in method.__code__.co_names:
            value = method.__globals__.get(name)
            # A global such as `STARTED` may as well be the worker's.
            if name not in of_workers and type(value) not in SCALARS:
                roots.append((name, value, None))
        for name, value, write in roots:
            yield from _fields(name, value, write, _classes_of(code), set())


def fields_of_run(instance: object, code: Collection[CodeType]) -> Iterator[MessageField]:
    """Yield the data in the attributes of the adapter."""
    return _fields("self", attributes_of(instance), None, _classes_of(code), set())


def assigning(
    kind: Any, message: Mapping[str, Any], code: Collection[CodeType]
) -> AbstractContextManager[None]:
    """Give new adapters the fields of another message at once, before they can store their own."""
    assign = kind.__setattr__

    def assign_other(instance: object, name: str, value: object) -> None:
        assign(instance, name, value)
        for field in fields_of_run(instance, code):
            if field.write is not None and field.name in message:
                field.write(message[field.name])

    return patched([MethodPatch(kind, "__setattr__", assign_other)])


def _classes_of(code: Collection[CodeType]) -> set[str]:
    return {c.co_qualname.rpartition(".")[0] for c in code if not c.co_name.startswith("__")}


def _fields(
    name: str,
    value: Any,
    write: Callable[[Any], None] | None,
    running: Collection[str],
    seen: set[int],
    depth: int = 0,
) -> Iterator[MessageField]:
    kind = type(value)
    if kind in SCALARS:
        yield MessageField(name, value, write)
        return
    if id(value) in seen or depth == _DEEPEST:
        return
    seen.add(id(value))
    is_data = is_users_class(kind) and all(b.__qualname__ not in running for b in kind.__mro__)
    if not issubclass(kind, type | tuple) and (is_data or kind is SimpleNamespace):
        value = attributes_of(value)
    if type(value) is dict:
        parts = list(value.items())
    elif kind is list or issubclass(kind, tuple):
        parts = list(enumerate(value))
    else:
        return
    for key, part in parts:
        if type(key) in (str, int):
            write = None if issubclass(kind, tuple) else partial(value.__setitem__, key)
            yield from _fields(f"{name}.{key}", part, write, running, seen, depth + 1)
