"""A disk cache of search outcomes, keyed by the content of the check and the options.

The key contains all that an engine is given, except doc comments and source positions. A stored
outcome refers to the actions, expressions and spans of its check by number, so after loading it
points into the current text. Entries are JSON, so reading one runs no code.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from contextlib import suppress
from enum import Enum
from pathlib import Path
from typing import Any, get_args

from attrs import astuple, evolve

from modelcheck.core.analysis.fingerprint import PLAIN, Content
from modelcheck.core.model.failure import Failure, Overflow
from modelcheck.core.model.model import Check, ExpectHolds
from modelcheck.core.results.estimate import Estimate
from modelcheck.core.results.expectations import unchecked_lengths
from modelcheck.core.results.outcome import (
    Coverage,
    DiskUse,
    Machines,
    Measured,
    Origin,
    Outcome,
    PropertyResult,
    Stats,
    Verdict,
)
from modelcheck.core.results.reasons import Evaluated, Reason, TraceLost, UndecidedReason
from modelcheck.core.results.sample import Recoveries, SimulationResult
from modelcheck.core.results.trace import Process, Step, Trace
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference.replay import with_own_histories
from modelcheck.support.cache import code_digest, load, store
from modelcheck.support.diagnostics import Diagnostic, Severity
from modelcheck.support.identity_cache import cached_by_identity
from modelcheck.support.limits import Stop, StopReason

_CLASSES = {
    class_.__name__: class_
    for class_ in (
        *(Outcome, Stats, Measured, PropertyResult, Verdict, Failure, Coverage),
        *(Trace, Step, Process, ExpectHolds, Estimate, Machines, DiskUse, Origin, SimulationResult),
        *(
            Recoveries,
            Stop,
            StopReason,
            Overflow,
            Diagnostic,
            Severity,
            Evaluated,
            *get_args(Reason),
        ),
    )
}

_COVERED = "covering search with "
_REFUTED = "refuted by random runs"


def cached_search(
    check: Check, options: SearchOptions, search: Callable[[], Outcome], whole: Check
) -> Outcome:
    """Return the cached outcome of an equal check, or else call `search` and cache its outcome.

    whole  the check from which the outer layers have made this one, as by leaving out ghosts
    """
    if (folder := options.cache) is None:
        return search()
    parts = _Parts(check)
    _refutation_keys(whole).add(refuted := tuple(parts.key(_REFUTED)))
    if load(folder, refuted) is not None:
        return search()  # a search from the cache starts no random runs
    if (kept := _load(folder, parts, options.cache_key())) is not None:
        return _marked(kept)
    outcome = search()
    is_repeatable = options.caches_unfinished and outcome.stop_reasons == {StopReason.STATES}
    if is_repeatable or _is_final(outcome):
        _store(folder, check, options.cache_key(), outcome)
    return outcome


def load_covered(check: Check, options: SearchOptions) -> Outcome | None:
    """Return what the covering search has concluded about an equal check, if that is cached."""
    if options.cache is None:
        return None
    kept = _load(options.cache, _Parts(check), _COVERED + options.cache_key())
    return None if kept is None else _marked(kept)


def store_covered(check: Check, options: SearchOptions, outcome: Outcome) -> None:
    """Cache what the covering search has concluded, unless that has a trace."""
    if options.cache is not None and not any(result.trace for result in outcome.results):
        _store(options.cache, check, _COVERED + options.cache_key(), outcome)


def refute_cached_searches(folder: Path, check: Check) -> None:
    """Note that random runs have found a violation of a check which its search does not show."""
    for key in _refutation_keys(check):
        store(folder, key, b"1")


@cached_by_identity
def _refutation_keys(_whole: Check) -> set[tuple[str, ...]]:
    """Return the keys that mark the searches for a check as refuted; `cached_search` adds them.

    They describe what the engine was given, so no edit loses the mark and still finds the entry.
    """
    return set()


def cached_runs(
    check: Check, options: str, folder: Path, simulate: Callable[[], SimulationResult]
) -> SimulationResult:
    """Return the cached result of the same random runs, or else call `simulate` and cache it.

    check    has the inferred bounds with which the runs begin
    options  all that the runs depend on besides
    """
    kept: SimulationResult | None = _load(folder, _Parts(check), options)
    if kept is not None:
        return evolve(kept, outcome=_marked(kept.outcome))
    result = simulate()
    # The key has the model that was run. If its bounds had to be raised, that is not `check`,
    # which may have lost a comparison with a large number; such an entry is never found.
    if not result.outcome.stop_reasons:
        _store(folder, result.outcome.check, options, result)
    return result


def _load(folder: Path, parts: _Parts, options: str) -> Any:
    content = load(folder, parts.key(options))
    return None if content is None else parts.decode(json.loads(content))


def _store(folder: Path, check: Check, options: str, result: object) -> None:
    parts = _Parts(check)
    with suppress(_Foreign):
        store(folder, parts.key(options), json.dumps(parts.encode(result)).encode())


def _marked(kept: Outcome) -> Outcome:
    return evolve(with_own_histories(kept), stats=evolve(kept.stats, cached=True))


def _is_final(outcome: Outcome) -> bool:
    """Return true if no limit or failure affected the search or the passes that follow it."""
    if any(isinstance(result.reason, TraceLost) for result in outcome.results):
        return False
    if unchecked_lengths(outcome):  # memory may have been too short for the trace
        return False
    left_open = (result for result in outcome.results if result.verdict is Verdict.UNDECIDED)
    repeatable = (UndecidedReason.ENDED_EARLY, UndecidedReason.CHECK_FAILED)
    return not outcome.limits and all(result.reason in repeatable for result in left_open)


class _Foreign(Exception):
    """Raised when an outcome contains a value that the cache cannot encode."""


class _Parts(Content):
    """Converts outcomes to and from JSON, referring to the check's objects by number."""

    def key(self, options: str) -> list[str]:
        """Return the key of the check with these options."""
        # The digest of our own code keeps a wrong verdict from outliving the fix of its bug.
        return [code_digest(), options, self.text]

    def encode(self, part: Any) -> Any:
        """Convert an outcome, or a value inside one, to JSON data. Raises _Foreign."""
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
        """Rebuild an outcome, or a value inside one, from the JSON data of `encode`."""
        if isinstance(data, list):
            return tuple(map(self.decode, data))
        if not isinstance(data, dict):
            return data
        ((name, inside),) = data.items()
        return self._parts[inside] if name == "part" else _CLASSES[name](*self.decode(inside))
