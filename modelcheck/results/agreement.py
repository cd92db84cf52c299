"""The result of a cross-check: whether search, bounded search and proofs agree."""

from __future__ import annotations

from modelcheck.lazy_attrs import frozen
from modelcheck.results.reasons import NoFormula, Stopped


@frozen
class Agreement:
    """The result of a cross-check in which search, bounded search and proofs did not conflict.

    steps   the depth that the bounded search reached; -1 if it checked nothing
    reason  why the bounded search went no deeper
    open    the names of the properties that the solver left undecided
    proofs  the names of the proofs of which the check is an instance
    """

    steps: int
    reason: Stopped | NoFormula | None = None
    open: tuple[str, ...] = ()
    proofs: tuple[str, ...] = ()


@frozen
class Disagreement:
    """Two engines' conflicting results for one property, which means a bug in modelcheck.

    name    the property, `deadlock`, or a kind of runtime error
    search  the result of the search, as a phrase
    other   the result of the bounded search or the proof, as a phrase
    """

    name: str
    search: str
    other: str

    def __str__(self) -> str:
        return f"the search says that `{self.name}` {self.search}; {self.other}"
