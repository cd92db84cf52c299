"""Bounds a series of searches. Work is counted in states, so no result depends on the machine."""

from __future__ import annotations

from math import inf

from modelcheck.core.results.outcome import Outcome
from modelcheck.support.lazy_attrs import define

COMPILING = 50_000
"""About as many states are searched in the time that compiling a model takes."""
SEEKING_A_LOOP = 2 * COMPILING
"""About as many states are searched in the time that the search for a hidden loop takes."""
_INTERPRETING = 50
"""About as many states are searched in the time that the reference engine takes for one."""


@define
class Allowance:
    """The number of states that may still be searched; infinite for no bound."""

    left: float = inf

    @property
    def is_spent(self) -> bool:
        """True if no further search may begin."""
        return self.left <= 0

    @property
    def is_bounded(self) -> bool:
        """True if the allowance can be spent."""
        return self.left < inf

    def spend(self, states: float) -> None:
        """Subtract work that has been done."""
        self.left -= states


def stored_states(outcome: Outcome) -> int:
    """Return the number of states of a search after symmetry reduction."""
    stats = outcome.stats
    return stats.measured.stored if stats.measured else stats.distinct


def work_of(outcome: Outcome, *, is_shared: bool = False) -> int:
    """Return the cost of a search in states. `is_shared` if its code had been compiled before.

    The cost of a single long search is estimated more closely in word steps.
    """
    if outcome.stats.measured is None:
        return _INTERPRETING * outcome.stats.distinct + COMPILING // 20
    return stored_states(outcome) + (0 if is_shared else COMPILING)
