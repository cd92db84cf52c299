"""Counts the calls of the solver that got no reply because of its process or of the machine.

A result that was reached without such a reply may differ the next time, and so is not cached. The
count is kept here because most checks never import the solver.
"""

from __future__ import annotations

_lost: list[None] = []
"""One item for each call. Appending needs no lock."""


def count_lost_call() -> None:
    """Count one such call. Any thread may do so."""
    _lost.append(None)


def lost_calls() -> int:
    """Return the number of such calls in this process so far."""
    return len(_lost)
