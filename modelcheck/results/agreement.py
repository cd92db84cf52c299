"""The result of a cross-check: whether search, bounded search and proofs agree."""

from __future__ import annotations

from modelcheck.lazy_attrs import frozen
from modelcheck.results.reasons import NoFormula, Stopped


@frozen
class Agreement:
    """Nothing contradicts anything.

    steps   up to which a bounded search went along; -1 if not at all
    reason  why it did not go further
    open    what the solver did not know, by name
    proofs  names of the proofs of which the check is an instance
    """

    steps: int
    reason: Stopped | NoFormula | None = None
    open: tuple[str, ...] = ()
    proofs: tuple[str, ...] = ()


@frozen
class Disagreement:
    """Two say different things of one property, deadlock or error, each in a clause: our bug."""

    name: str
    search: str
    other: str

    def __str__(self) -> str:
        return f"the search says that `{self.name}` {self.search}; {self.other}"
