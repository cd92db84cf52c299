"""Keeps the outcomes of searches in a folder, by the content of what was searched.

The key holds all that an engine is given, but for doc comments and the positions of spans. An
outcome refers to actions, terms and spans of its check by number. So when it is read back, it
points into the text as that is now. Entries are JSON: reading one runs no code.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from contextlib import suppress
from enum import Enum
from pathlib import Path
from typing import Any, get_args

from attrs import astuple, evolve

from modelcheck.analysis.fingerprint import PLAIN, Content
from modelcheck.cache import code_digest, load, store
from modelcheck.diagnostics import Diagnostic, Severity
from modelcheck.model.failure import Failure, Overflow
from modelcheck.model.model import Check, ExpectHolds
from modelcheck.reference.replay import with_own_histories
from modelcheck.results.estimate import Estimate
from modelcheck.results.outcome import (
    Coverage,
    Machines,
    Measured,
    Outcome,
    PropertyResult,
    Stats,
    Verdict,
)
from modelcheck.results.reasons import Evaluated, Reason, Undecided
from modelcheck.results.trace import Process, Step, Trace

_CLASSES = {
    each.__name__: each
    for each in (
        *(Outcome, Stats, Measured, PropertyResult, Verdict, Failure, Coverage),
        *(Trace, Step, Process, ExpectHolds, Estimate, Machines),
        *(Overflow, Diagnostic, Severity, Evaluated, *get_args(Reason)),
    )
}


def cached_search(
    folder: Path, check: Check, options_key: str, search: Callable[[], Outcome]
) -> Outcome:
    """What the search finds, or found for an equal check. Raises what it does.

    options_key  from `SearchOptions.cache_key`
    """
    parts = _Parts(check)
    key = [code_digest(), options_key, parts.text]
    if (content := load(folder, key)) is not None:
        kept = with_own_histories(parts.decode(json.loads(content)))
        return evolve(kept, stats=evolve(kept.stats, cached=True))
    outcome = search()
    if _is_final(outcome):
        with suppress(_Foreign):
            store(folder, key, json.dumps(parts.encode(outcome)).encode())
    return outcome


def _is_final(outcome: Outcome) -> bool:
    """Whether no limit had a part in it. One may also stop the passes after a search."""
    left_open = (each for each in outcome.found if each.verdict is Verdict.UNDECIDED)
    return not outcome.limits and all(each.reason is Undecided.ENDED_EARLY for each in left_open)


class _Foreign(Exception):
    """An outcome holds something that is neither a result nor a part of its check."""


class _Parts(Content):
    """Refers to the parts of a check by their numbers."""

    def encode(self, part: Any) -> Any:
        """As JSON has it. Raises _Foreign."""
        kind = type(part)
        if kind in PLAIN:
            return part
        if kind is tuple:
            return list(map(self.encode, part))
        if id(part) in self._numbers:
            return {"part": self._numbers[id(part)]}
        if kind not in _CLASSES.values():
            raise _Foreign(kind)
        inside = [part.value] if isinstance(part, Enum) else astuple(part, recurse=False)
        return {kind.__name__: list(map(self.encode, inside))}

    def decode(self, data: Any) -> Any:
        """The inverse of `encode`."""
        if isinstance(data, list):
            return tuple(map(self.decode, data))
        if not isinstance(data, dict):
            return data
        ((name, inside),) = data.items()
        return self._parts[inside] if name == "part" else _CLASSES[name](*self.decode(inside))
