"""A `Memory` whose answers outlive the process, in a folder that the user names.

A formula is identified by a digest of its text and its declarations, so no entry is ever stale.
Whoever can write to the folder can make a proof pass, as with the verdict cache of `check`.

Each answer is written at once, so a proof that is stopped loses nothing. `support/cache.py` detects
a damaged entry, and deletes the least recently used ones.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from hashlib import sha256
from pathlib import Path
from typing import Any

import z3
from attrs import field

from modelcheck.engines.solver.memory import FailedAttempt, Memory
from modelcheck.engines.solver.no_answer import from_stored
from modelcheck.engines.solver.process.script import written
from modelcheck.support import cache
from modelcheck.support.lazy_attrs import define

_MOST_CORES = 8
"""For one goal. An edit of a hypothesis adds a core, and the edit may be undone."""


@define(eq=False)
class StoredMemory(Memory):
    """Reads an entry of the folder when it is first needed."""

    folder: Path = field(kw_only=True)
    is_kept: bool = True
    _digests: dict[int, str] = field(factory=dict, init=False)
    """By the address of the formula."""
    _read_cores: dict[int, list[list[str]]] = field(factory=dict, init=False)
    """By the address of the last assertion: the cores that earlier runs have found."""

    def addresses(self, formulas: Iterable[Any]) -> tuple[int, ...]:
        """Do as `Memory` does. The digests are made here, because other threads cannot use Z3."""
        addresses = Memory.addresses(self, formulas)
        for address in addresses:
            if address not in self._digests:
                self._digests[address] = _digest(self._formulas[address])
        return addresses

    def was_refuted_earlier(self, assertions: Sequence[int]) -> bool:
        """Return true if an earlier run has found that these formulas contradict one another."""
        if assertions[-1] not in self._read_cores:
            self._read_cores[assertions[-1]] = self._load("cores", assertions[-1:], [])
        digests = {self._digests[address] for address in assertions}
        return any(map(digests.issuperset, self._read_cores[assertions[-1]]))

    def add_core(self, core: Sequence[int]) -> None:
        """Record that the formulas at these addresses contradict one another."""
        Memory.add_core(self, core)
        cores = [[self._digests[address] for address in core], *self._load("cores", core[-1:], [])]
        self._store("cores", core[-1:], cores[:_MOST_CORES])

    def failure(self, assertions: tuple[int, ...], attempt: str) -> FailedAttempt | None:
        """Return how an attempt at these formulas has failed, in this run or an earlier one."""
        if (known := Memory.failure(self, assertions, attempt)) is not None:
            return known
        stored = self._load("failures", assertions, {}).get(attempt)
        if stored is None:
            return None
        status, reason, *rest = stored
        return FailedAttempt(status, from_stored(reason), *rest)

    def add_failure(
        self, assertions: tuple[int, ...], attempt: str, failure: FailedAttempt
    ) -> None:
        """Record how an attempt has failed; for later runs only if no clock has decided that."""
        Memory.add_failure(self, assertions, attempt, failure)
        if not failure.has_stalled:
            failures = self._load("failures", assertions, {})
            self._store("failures", assertions, failures | {attempt: failure})

    def recall(self, key: Sequence[str]) -> Any:
        """Return what this or an earlier process has passed to `keep`; None if nothing is known."""
        entry = cache.load(self.folder, _with_versions(key))
        return None if entry is None else json.loads(entry)

    def keep(self, key: Sequence[str], content: object) -> None:
        """Store JSON data about finished work in the folder."""
        cache.store(self.folder, _with_versions(key), json.dumps(content).encode())

    def _key(self, kind: str, addresses: Sequence[int]) -> Sequence[str]:
        return kind, " ".join(self._digests[address] for address in addresses)

    def _load(self, kind: str, addresses: Sequence[int], default: object) -> Any:
        return self.recall(self._key(kind, addresses)) or default

    def _store(self, kind: str, addresses: Sequence[int], content: object) -> None:
        self.keep(self._key(kind, addresses), content)


def _with_versions(key: Sequence[str]) -> Sequence[str]:
    return *key, cache.code_digest(), z3.get_version_string()


def _digest(formula: Any) -> str:
    # A script names its subterms by numbers that differ between runs, and `sexpr` lacks the sorts.
    declarations, _, _ = written([formula]).text.partition("(assert")
    return sha256(f"{declarations}{formula.sexpr()}".encode()).hexdigest()[:32]
