"""Shows a function the values of the user's code during calls, and lets it replace them.

These are the local variables before each line, and the arguments of each Python function that the
code calls. So one hook serves for mocks, database drivers and HTTP clients, with any protocol.
"""

from __future__ import annotations

import sys
import threading
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from types import CodeType, FrameType
from typing import Any, Final, NamedTuple

from modelcheck.conformance.drive.pausing.activity import CURRENT
from modelcheck.conformance.drive.pausing.pauses import CodeLine
from modelcheck.conformance.drive.pausing.stage import is_in_system, is_in_worker
from modelcheck.conformance.drive.redelivery.memory.origins import is_users_class, is_users_module
from modelcheck.conformance.drive.redelivery.memory.stores import attributes_of
from modelcheck.conformance.drive.redelivery.second_process.values import SCALARS, Steps, mapped

_MOST_ROUNDS = 200
"""How often a line is looked at in one run. A long computation would take minutes otherwise."""

_DESCRIPTORS = range(1024)
"""A variable with such a number may be a file descriptor, and another would name a foreign file."""


class Site(NamedTuple):
    """A line of the user's code, and the function that it calls, or "".

    It has no file name, because a test may write its modules to a temporary folder.
    """

    module: str
    function: str
    line: int
    callee: str = ""


class Spot(NamedTuple):
    """Where a scalar occurs in a run. `steps` begins with the name of a variable."""

    site: Site
    round: int
    steps: Steps


class NoTracing(Exception):
    """Raised if other tools have taken all of the interpreter's monitoring."""


class Tracer:
    """Traces one run.

    visit     gets each scalar, and returns it or its replacement
    lines     the sites that have run
    code      the user's functions that have run
    has_sets  true if a variable or an argument has held a set with several elements
    """

    def __init__(self, visit: Callable[[Spot, Any], Any]) -> None:
        self.lines: Final[dict[Site, CodeLine]] = {}
        self.code: Final[set[CodeType]] = set()
        self.has_sets = False
        self._visit: Final = visit
        self._rounds: Final[Counter[Site]] = Counter()
        self._thread = 0
        self._replaced: Final[list[tuple[dict[str, Any], str, object, object]]] = []

    @contextmanager
    def tracing(self) -> Iterator[None]:
        """Enclose the calls of the run. Raises NoTracing."""
        monitoring = sys.monitoring
        # The other numbers are reserved for debuggers, coverage, profilers and optimisers.
        tool = next((number for number in (3, 4) if monitoring.get_tool(number) is None), None)
        if tool is None:
            raise NoTracing
        monitoring.use_tool_id(tool, "modelcheck")
        try:
            monitoring.register_callback(tool, monitoring.events.LINE, self._at_line)
            monitoring.register_callback(tool, monitoring.events.PY_START, self._at_start)
            monitoring.set_events(tool, monitoring.events.LINE | monitoring.events.PY_START)
            yield
        finally:
            monitoring.free_tool_id(tool)
            self.restore()

    def restore(self) -> None:
        """Put back the attributes that were replaced. Their objects may outlast the worker."""
        while self._replaced:
            attributes, name, old, new = self._replaced.pop()
            if attributes.get(name) is new:
                attributes[name] = old

    def line_in_c(self) -> CodeLine | None:
        """Return the user's line if it is in a function in C, whose arguments are hidden."""
        frame = sys._current_frames().get(self._thread)
        return _line_of(frame) if frame is not None and _is_users(frame) else None

    def _at_line(self, code: CodeType, _: int) -> object:
        frame = sys._getframe(1)
        if not _is_users(frame):
            return sys.monitoring.DISABLE
        if _is_of_call(frame):
            self._thread = threading.get_ident()
            self.code.add(code)
            self._look_at(frame, frame, "")
        return None

    def _at_start(self, code: CodeType, _: int) -> None:
        frame = sys._getframe(1)
        caller = frame.f_back
        if caller is not None and _is_users(caller) and _is_of_call(caller):
            self._look_at(frame, caller, code.co_qualname)

    def _look_at(self, frame: FrameType, user: FrameType, callee: str) -> None:
        site = Site(user.f_globals["__name__"], user.f_code.co_qualname, user.f_lineno, callee)
        self._rounds[site] += 1
        if (round_ := self._rounds[site]) > _MOST_ROUNDS:
            return
        if round_ == 1:
            self.lines[site] = _line_of(user)
        code, variables = frame.f_code, frame.f_locals
        visit = partial(self._visit_part, site, round_)
        # Those of an enclosing function are left out, since a replacement would outlast the call.
        names = list(dict.fromkeys((*code.co_varnames, *code.co_cellvars)))
        # A path or a UUID that is being created has no value yet.
        for name in names[1:] if code.co_name == "__init__" else names:
            value = variables.get(name)
            self.has_sets |= type(value) in (set, frozenset) and len(value or ()) > 1
            if _may_be_descriptor(value):
                continue
            is_visible = callee or type(value) in SCALARS
            if is_visible and (new := mapped(value, visit, (name,))) is not value:
                variables[name] = new
            elif callee and is_users_class(type(value)) and not _is_users(frame):
                self._look_inside(value, name, visit)

    def _look_inside(self, value: object, name: str, visit: Callable[[Steps, Any], Any]) -> None:
        """Visit the fields of an object that a library gets, as in `payment.save()`."""
        if type(attributes := attributes_of(value)) is dict:
            for field, old in list(attributes.items()):
                is_visible = type(old) in SCALARS and not _may_be_descriptor(old)
                if is_visible and (new := visit((name, field), old)) is not old:
                    attributes[field] = new
                    self._replaced.append((attributes, field, old, new))

    def _visit_part(self, site: Site, round_: int, steps: Steps, value: Any) -> Any:
        return self._visit(Spot(site, round_, steps), value)


def _may_be_descriptor(value: object) -> bool:
    return type(value) is int and value in _DESCRIPTORS


def _is_users(frame: FrameType) -> bool:
    module = frame.f_globals.get("__name__")
    # Each named tuple, also a library's, has a constructor in a module that does not exist.
    return is_users_module(module) and not str(module).startswith("namedtuple_")


def _is_of_call(frame: FrameType | None) -> bool:
    if not (is_in_system() and is_in_worker()):
        return False
    # A mock server in a thread of the test may go on for a moment after its reply.
    while CURRENT.get() is None and frame is not None:
        if frame.f_globals.get("__name__") == "socketserver":
            return False
        frame = frame.f_back
    return True


def _line_of(frame: FrameType) -> CodeLine:
    return CodeLine(frame.f_code.co_filename, frame.f_lineno, frame.f_code.co_name)
