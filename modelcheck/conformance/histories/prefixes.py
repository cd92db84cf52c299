"""Merges the states of a key-value store that no `get` of a history can tell apart.

Concurrent appends give a different value in each of their orders, so their number of states is a
factorial. But a value only grows until a `put` replaces it. If it is not a prefix of any result in
the history, then no `get` can follow before that `put`, and it does not matter which value it is.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Hashable, Sequence
from typing import Any

from modelcheck.conformance.histories.operations import HistoryOperation
from modelcheck.conformance.histories.search import Summary
from modelcheck.conformance.tracking.patterns import UNKNOWN, is_value
from modelcheck.core.model.values import State


def by_prefixes(history: Sequence[HistoryOperation]) -> Summary | None:
    """Build the summary of states for a history of `KeyValue`; None if a result is partly known."""
    # An unknown result fits every value, so it tells none apart.
    results = [each.answer[0] for each in history if each.answer and each.answer[0] is not UNKNOWN]
    if not all(map(is_value, results)):
        return None
    ascending = sorted(set(results))

    def summary(state: State) -> Hashable:
        value: Any = state[0]
        # The results that begin with the value are adjacent, and start at this position. So the
        # position and the length identify a prefix. All other values get the summary None.
        position = bisect_left(ascending, value)
        if position < len(ascending) and ascending[position][: len(value)] == value:
            return position, len(value)
        return None

    return summary
