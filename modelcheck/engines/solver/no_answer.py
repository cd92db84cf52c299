"""Why the solver has no answer to a query. Each value is the text for the user."""

from __future__ import annotations

from enum import StrEnum
from typing import TypeAlias

from modelcheck.core.results.proof_stop import Cutoff
from modelcheck.support.stopping import OutOfTime


class Unsolved(StrEnum):
    """A reason that is the same on every machine."""

    NOT_TRIED = "no solver strategy was tried"
    SHORT_TRY = "the solver has had only a short try"
    OUT_OF_WORK = "the solver has reached its limit on work"
    INCOMPLETE = "the formula is outside the logic that the solver can decide"


class Z3Words(str):
    """A reason of Z3 that we have no name for. It is only shown."""


NoAnswer: TypeAlias = Cutoff | Unsolved | Z3Words


class SolverEnded(OutOfTime):
    """The solver's process has died or stalled, during work that cannot go on without its reply."""

    def __init__(self, cause: Cutoff) -> None:
        super().__init__()
        self.cause = cause


def from_z3(words: str) -> Unsolved | Z3Words:
    """Translate Z3's reason for an "unknown" that no clock has caused."""
    # Z3 has two words for `rlimit`. There is no reason if a rewriting has used up the work.
    if not words or "canceled" in words or "resource limit" in words:
        return Unsolved.OUT_OF_WORK
    return Unsolved.INCOMPLETE if "incomplete" in words else Z3Words(words)


def from_stored(text: str) -> Unsolved | Z3Words:
    """Return the reason that was stored as its text. A `Cutoff` is never stored."""
    return Unsolved(text) if text in Unsolved else Z3Words(text)
