"""Decides which values of a worker a new process would compute differently.

They are the answers of `identity.py` during a call, and the variables of `start_values.py`.
"""

from __future__ import annotations

import os
from collections.abc import Collection, Hashable, Iterable, Iterator
from types import CodeType, FrameType, FunctionType

from modelcheck.conformance.drive.pausing.activity import CURRENT
from modelcheck.conformance.drive.pausing.stage import current_monitor
from modelcheck.conformance.drive.redelivery.memory.origins import is_users_class
from modelcheck.conformance.drive.redelivery.memory.other_values import SCALARS
from modelcheck.conformance.drive.redelivery.memory.start_values import StartValues, ValueSource
from modelcheck.conformance.drive.redelivery.memory.stores import (
    Attributes,
    Dictionary,
    Environment,
    Store,
    Variable,
)
from modelcheck.conformance.drive.redelivery.memory.walk import variable_of_code


def is_in_worker() -> bool:
    """Return true during a call, except in a mock server that the call is waiting for."""
    monitor = current_monitor()
    return monitor is not None and (CURRENT.get() is not None or not monitor.waits_for_reply)


def variable_of_answer(function: str, caller: FrameType, adapter: type | None) -> Variable:
    """Name the answers that some code gets from a function: `shop.key_of.hash`."""
    code = caller.f_code
    variable = variable_of_code(caller.f_globals["__name__"], code).member(function)
    owner = type(caller.f_locals.get("self"))
    # An operation of the adapter is the worker, but its private methods may be mocks.
    is_operation = owner is adapter and not code.co_name.startswith("_")
    return variable._replace(owner=owner if is_users_class(owner) and not is_operation else None)


def renewed_entries(
    stores: Collection[Store], start: StartValues, running: Iterable[CodeType]
) -> Iterator[tuple[Store, Hashable, ValueSource]]:
    """Yield the entries that get another value at each start.

    running  the functions that were at work for a call, other than mocks
    """
    classes = {code.co_qualname.rpartition(".")[0] for code in running}
    data = tuple(f"{s.variable.name}." for s in stores if _is_test_data(s, start, classes))
    settings = set(os.environ.values())
    for store in stores:
        for key, value in store.fresh.items():
            if type(value) not in SCALARS or not value:
                continue
            name = store.variable_of(key).name
            short_names = (".".join(name.split(".")[-2:]), *_names_in_classes(store, key))
            origin = next(filter(None, map(start.origins.get, short_names)), None)
            if origin is None or name.startswith(data):
                continue
            if isinstance(store, Environment) and key not in start.literals:
                continue  # the user's code does not read it
            if type(value) is str:
                # In `os.getenv("NAME", random_name())`, the default may not have been needed.
                is_setting = value in settings and not isinstance(store, Environment)
                is_given = is_setting and not origin.source.startswith("environ.")
                # A new process would create its own folder, and a made-up one does not exist.
                if is_given or value in start.literals or os.path.exists(value):
                    continue
            yield store, key, origin


def _names_in_classes(store: Store, key: Hashable) -> Iterator[str]:
    if isinstance(store, Attributes):
        yield from (f"{base.__name__}.{key}" for base in type(store.subject).__mro__)


def _is_test_data(store: Store, start: StartValues, running_classes: set[str]) -> bool:
    """Return true for a dict or an object that the test holds and no call runs, like a message."""
    name = store.variable.name
    kind = type(store.subject)
    if name.rpartition(".")[0] != "self" and name not in start.test_data:
        return False
    if isinstance(store, Dictionary):
        return True
    is_instance = is_users_class(kind) and not issubclass(kind, type | FunctionType)
    return is_instance and running_classes.isdisjoint(base.__qualname__ for base in kind.__mro__)
