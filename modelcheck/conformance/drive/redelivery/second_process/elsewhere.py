"""Gives the second process another host, and another time of its start.

It runs on this machine a moment later, so these are the two things in which it would not differ by
itself. They are changed only there, and only for the user's code.
"""

from __future__ import annotations

import os
import platform
import socket
import sys
import time
from collections.abc import Callable, Iterable
from datetime import UTC, date, datetime, timedelta
from typing import Any

from modelcheck.conformance.drive.redelivery.memory.origins import is_users_module
from modelcheck.conformance.drive.redelivery.memory.stores import Environment, Store
from modelcheck.conformance.drive.redelivery.second_process.values import altered, mapped

_HOST_VARIABLES = ("HOSTNAME", "POD_NAME", "DYNO")
_DAY = 86_400


def rename_host() -> None:
    """Change the host's name for good. Call this before the user's program starts."""
    for module, name in ((socket, "gethostname"), (platform, "node"), (os, "uname")):
        if hasattr(module, name):
            setattr(module, name, _renaming(getattr(module, name)))
    _rename_in_environment()


def _renaming(function: Callable[[], Any]) -> Callable[[], Any]:
    def answer() -> Any:
        real = function()
        if not is_users_module(sys._getframe(1).f_globals.get("__name__")):
            return real  # a library may look the name up
        if isinstance(real, str):
            return altered(real)
        return os.uname_result((real.sysname, altered(real.nodename), *real[2:]))

    return answer


def _rename_in_environment() -> None:
    for name in _HOST_VARIABLES:
        if name in os.environ:
            os.environ[name] = altered(os.environ[name])


def move_start(stores: Iterable[Store], message: Iterable[object]) -> None:
    """Move each variable that holds the present a day back, unless it is part of the message."""
    _rename_in_environment()  # a fixture may have set them since the start
    spared = set(map(id, message))
    for store in stores:
        if not isinstance(store, Environment):
            for key, value in store.read().items():
                new = mapped(value, lambda _, part: part if id(part) in spared else _earlier(part))
                # A dict or a list is a store of its own, and must not be replaced by a copy.
                if new is not value and type(value) not in (dict, list, set, tuple):
                    store.write(key, new)


def _earlier(value: Any) -> Any:
    """Move a coarse time. A precise one differs by itself."""
    days = {date.today(), datetime.now(UTC).date()}
    if type(value) is date and value in days:
        return altered(value)
    if type(value) is datetime and value.date() in days and not value.microsecond:
        return altered(value)
    if type(value) is int:
        for unit in (1, 60, 3600):
            if abs(value * unit - time.time()) < 2 * 3600:
                return value - _DAY // unit
    if type(value) is str:
        for day in days:
            for form in ("%Y-%m-%d", "%Y%m%d"):
                if day.strftime(form) in value and not os.path.exists(value):
                    before = day - timedelta(days=1)
                    return value.replace(day.strftime(form), before.strftime(form))
    return value
