"""Pickles what a worker sends to the main process. Both have the same loaded file.

Three things need more than a copy:

- Sources are compared by identity, so a span must point into the receiver's own source.
- A check holds functions. The receiver instantiates the check again if one of them is called.
- The states of a trace hold numbers of call histories, which are valid in one process only.
"""

from __future__ import annotations

import io
import pickle
from functools import cache
from typing import Any

from attrs import fields

from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.reference.replay import with_own_histories
from modelcheck.language.loading.file import CheckOrigin, File
from modelcheck.support.source import Source

_FUNCTIONS = ("resized", "sizes", "growth", "baselines", "edits", "stage_settings")
"""The fields of `Check` that hold functions."""


def encode(value: object, file: File) -> bytes:
    """Pickle a value about a file. Raises RecursionError if it is nested too deeply."""
    stream = io.BytesIO()
    _Encoder(stream, file).dump(value)
    return stream.getvalue()


def decode(data: bytes, file: File) -> Any:
    """Rebuild the value that a worker of this process has given to `encode`."""
    return _Decoder(io.BytesIO(data), file).load()


def _inherited(file: File) -> list[File | Source]:
    """Return the objects that are sent as their position in this list."""
    return [file, *file.resolved.sources]


class _Reference:
    """Stands in a pickle for the function that returns an inherited object by its position."""


class _Encoder(pickle.Pickler):
    def __init__(self, stream: io.BytesIO, file: File) -> None:
        super().__init__(stream, pickle.HIGHEST_PROTOCOL)
        self._positions = {id(each): index for index, each in enumerate(_inherited(file))}

    # Not `persistent_id`, which would also be called for every number, string and tuple.
    def reducer_override(self, value: Any) -> Any:
        if id(value) in self._positions:
            return _Reference, (self._positions[id(value)],)
        if type(value) is Outcome:
            return _outcome, (_arguments(value),)
        if type(value) is Check:
            arguments = _arguments(value)
            functions = [name for name in _FUNCTIONS if arguments.pop(name) is not None]
            return _check, (arguments, functions)
        return NotImplemented


class _Decoder(pickle.Unpickler):
    def __init__(self, stream: io.BytesIO, file: File) -> None:
        super().__init__(stream)
        self._inherited = _inherited(file)

    def find_class(self, module: str, name: str) -> Any:
        found = super().find_class(module, name)
        return self._inherited.__getitem__ if found is _Reference else found


def _arguments(value: Any) -> dict[str, Any]:
    return {each.alias: getattr(value, each.name) for each in fields(type(value)) if each.init}


def _outcome(arguments: dict[str, Any]) -> Outcome:
    return with_own_histories(Outcome(**arguments))


def _check(arguments: dict[str, Any], functions: list[str]) -> Check:
    origin: CheckOrigin = arguments["origin"]

    @cache
    def instance() -> Check:
        return origin.file.instance(arguments["name"], origin.settings)

    def delegate(name: str) -> Any:
        return lambda *values, **keywords: getattr(instance(), name)(*values, **keywords)

    return Check(**arguments, **{name: delegate(name) for name in functions})
