"""Calls the user's function that maps a record of a log to events."""

from __future__ import annotations

import inspect
import json
import os
import runpy
import sys
import traceback
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager, redirect_stdout
from datetime import datetime
from decimal import Decimal
from typing import Any, TypeAlias

from modelcheck.conformance.records.json_lines import JsonLine
from modelcheck.support.diagnostics import Diagnostic, Label, SpecError, hint
from modelcheck.support.recursion import users_recursion_limit
from modelcheck.support.signatures import parameters_of
from modelcheck.support.stopping import OutOfTime, polling

MappingFunction: TypeAlias = Callable[..., Any]
"""Takes a record, and returns None, an event, or several events. It may also be a generator."""

_EXAMPLE = 'return None, an event such as {"step": "NAME"}, or a list of events'


def load_function(target: str) -> MappingFunction:
    """Run the Python file of `FILE:FUNCTION`, and return that function. Raises SpecError."""
    path, _, name = target.rpartition(":")
    if not path or not name.isidentifier():
        raise _failure(f"`{target}` does not name a function", "write `--map FILE.py:FUNCTION`")
    if not os.path.isfile(path):
        raise _failure(f"there is no file `{path}`", "write `--map FILE.py:FUNCTION`")
    # As for a script, the modules next to the file can be imported.
    sys.path.insert(0, os.path.dirname(os.path.abspath(path)))
    with _reporting(f"`{path}`", None):
        names = runpy.run_path(path, run_name="modelcheck_mapping")
    if not callable(names.get(name)):
        functions = [
            function_name for function_name, value in names.items() if inspect.isfunction(value)
        ]
        advice = hint(name, functions, f"define it: `def {name}(record): ...`")
        raise _failure(f"`{path}` has no function `{name}`", advice)
    function: MappingFunction = names[name]
    return function


def wants_path(function: MappingFunction) -> bool:
    """Return true if a function has a further parameter `path`."""
    try:
        return any(parameter.name == "path" for parameter in parameters_of(function)[1:])
    except TypeError, ValueError:  # a built-in function may have no signature
        return False


def mapped(function: MappingFunction, line: JsonLine, *, with_path: bool) -> list[dict[str, Any]]:
    """Return the events of a record as JSON data. Raises SpecError if the function fails."""
    with _reporting("the mapping function", line):
        result = function(line.data, path=line.path) if with_path else function(line.data)
        if result is None:
            return []
        if isinstance(result, Mapping | str) or not isinstance(result, Iterable):
            result = [result]
        return [_as_json(event, line) for event in polling(result)]  # a generator may never end


def _as_json(event: object, line: JsonLine) -> dict[str, Any]:
    """Copy an event, so that the function may go on to change what it has returned."""
    if not isinstance(event, Mapping):
        headline = f"the mapping function returned a `{type(event).__name__}`, and not an event"
        raise _failure(headline, _EXAMPLE, line.label())
    try:
        data: dict[str, Any] = json.loads(json.dumps(dict(event), default=_json_value))
    except (TypeError, ValueError, RecursionError) as error:
        headline = f"the mapping function returned an event that is not JSON data: {error}"
        advice = "use only dictionaries, lists, sets, strings, numbers, Booleans and None"
        raise _failure(headline, advice, line.label()) from None
    return data


def _json_value(value: object) -> object:
    if isinstance(value, datetime):
        return value.isoformat()
    if isinstance(value, Decimal):
        return str(value)
    if isinstance(value, set | frozenset):
        return sorted(value, key=repr)
    raise TypeError(f"it has a `{type(value).__name__}`")


@contextmanager
def _reporting(subject: str, line: JsonLine | None) -> Iterator[None]:
    """Open a block of the user's code. What that prints must not get into a JSON report."""
    try:
        with redirect_stdout(sys.stderr), users_recursion_limit():
            yield
    except OutOfTime, SpecError:
        raise
    except (Exception, SystemExit) as error:
        what = traceback.format_exception_only(error)[-1].strip()
        advice = "correct the code; it is called for every record of the logs"
        at = None if line is None else line.label()
        raise _failure(f"{subject} raised {what}", advice, at, tuple(_origin(error))) from None


def _origin(error: BaseException) -> Iterator[str]:
    """Yield a note with the last line of the user's file that the exception went through."""
    if isinstance(error, SyntaxError):
        yield f"at {error.filename}:{error.lineno}"
        return
    frames = traceback.extract_tb(error.__traceback__)
    others = [
        frame for frame in frames if frame.filename != __file__ and "runpy" not in frame.filename
    ]
    if others:
        last = [frame for frame in others if frame.filename == others[0].filename][-1]
        yield f"at {last.filename}:{last.lineno}: {last.line}"


def _failure(
    headline: str, advice: str, at: Label | None = None, notes: tuple[str, ...] = ()
) -> SpecError:
    return SpecError([Diagnostic("invalid-mapping", headline, at, notes=notes, help=(advice,))])
