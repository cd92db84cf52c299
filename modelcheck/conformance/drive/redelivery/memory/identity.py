"""Lets `hash`, the process id and the host name answer as they would in another process.

Only the user's code gets the other answers. Libraries use them to notice a fork, or to find their
own files, and their memory outlasts a kill.
"""

from __future__ import annotations

import os
import platform
import socket
import sys
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from datetime import date, datetime, time
from pathlib import PurePath
from types import FrameType, FunctionType
from typing import Any, Final

from modelcheck.conformance.drive.pausing.patches import FunctionPatch
from modelcheck.conformance.drive.redelivery.memory.origins import is_users_module
from modelcheck.conformance.drive.redelivery.memory.other_values import other_value

_REAL_HASH: Final = hash  # the name `hash` leads to the replacement, also in this module

_HOST_FUNCTIONS: Final[tuple[Callable[[], object], ...]] = (
    socket.gethostname,
    platform.node,
    *([os.uname] if os.name != "nt" else []),
)
HOST_FUNCTION_NAMES: Final = frozenset(function.__name__ for function in _HOST_FUNCTIONS)

_HASHED: ContextVar[list[object] | None] = ContextVar("what a __hash__ has hashed", default=None)


class Identity:
    """The replacements of one test.

    differs  gets the name of a function and the frame that calls it, and returns true if that is
             to get the other answer. While it is None, all calls get the real one
    """

    def __init__(self) -> None:
        self.differs: Callable[[str, FrameType], bool] | None = None

    def patches(self) -> Iterator[FunctionPatch]:
        """Yield the replacements."""
        functions: list[Callable[..., object]] = [_REAL_HASH, os.getpid, *_HOST_FUNCTIONS]
        for function in functions:
            yield FunctionPatch(function, _Replacement(function, self))


class _Replacement:
    """Like a built-in function, and unlike one of Python, it is no method if a class holds it."""

    def __init__(self, function: Callable[..., Any], identity: Identity) -> None:
        self.__name__ = function.__name__
        self._function = function
        self._identity = identity

    def __call__(self, *arguments: object) -> Any:
        answer = self._function(*arguments)
        if (differs := self._identity.differs) is None:
            return answer
        if (hashed := _HASHED.get()) is not None:
            hashed += arguments
            return answer
        caller = sys._getframe(1)
        if caller.f_code.co_qualname == "BaseProcess.ident":  # `current_process().pid`
            caller = sys._getframe(2)
        if not is_users_module(caller.f_globals.get("__name__")):
            return answer
        # The dicts and sets of the mocks must still find their keys.
        if arguments and (_is_in_hash_method(caller) or not _hash_varies(*arguments)):
            return answer
        if not differs(self.__name__, caller):
            return answer
        if isinstance(answer, os.uname_result):
            return os.uname_result((answer.sysname, other_value(answer.nodename), *answer[2:]))
        return other_value(answer)


def _is_in_hash_method(frame: FrameType | None) -> bool:
    while frame is not None and frame.f_code.co_name != "__hash__":
        frame = frame.f_back
    return frame is not None


def _hash_varies(value: Any) -> bool:
    """Return true if the hash of a value depends on the process: on its seed, or on an address."""
    method: Any = type(value).__hash__
    if isinstance(value, PurePath):  # it remembers the hash of its text
        return True
    if type(method) is FunctionType:  # as of a dataclass, an enum or a UUID
        hashed: list[object] = []
        with _HASHED.set(hashed):
            method(value)
        return any(map(_hash_varies, hashed))
    if isinstance(value, tuple | frozenset):
        return any(map(_hash_varies, value))
    if isinstance(value, datetime | time):
        return value.utcoffset() is None  # otherwise it is hashed as a number of seconds
    if isinstance(value, str | bytes | memoryview | date):
        return bool(value)
    return method is object.__hash__
