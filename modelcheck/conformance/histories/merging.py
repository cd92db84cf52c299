"""Tests whether the linearizations of separate keys fit into one order of the whole history.

Linearizability is local (Herlihy and Wing, 1990): they always do, if only time orders operations.
But a caller's operations are also ordered if their timestamps are equal or overlap, and then the
orders of two keys can contradict each other.
"""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.conformance.histories.operations import HistoryEvent, HistoryOperation
from modelcheck.support.stopping import polling


def conflict(
    history: Sequence[HistoryOperation], orders: Sequence[Sequence[HistoryOperation]]
) -> set[int]:
    """Merge the orders into one. Return the positions of orders that block each other in a cycle.

    The result is empty if the merge succeeds. Operations are identified by their call events.

    history  all operations, each with `previous` set to its caller's previous one on any key
    orders   linearizations of disjoint sets of keys, which have all operations that return
    """
    previous = {each.called: each.previous for each in history}
    owner = {each.called: position for position, order in enumerate(orders) for each in order}
    returns = sorted((each.returned.time, each.called) for each in history if each.returned)
    merged: set[HistoryEvent] = set()
    # For each order, the position of its first operation that is not merged yet.
    heads = [0] * len(orders)
    # This is a topological sort under three kinds of constraint: each key's order, each caller's
    # order, and real time. Merging an operation whose predecessors are all merged never blocks
    # another, so no choice has to be undone.
    for earliest_return, due in polling(returns):
        # Each of these orders waits for an operation of the one after it.
        waiting: list[int] = []
        while due not in merged:
            waiting = waiting or [owner[due]]
            head = orders[waiting[-1]][heads[waiting[-1]]].called
            # Of the operations that are left, `due` returns first. So if any of them precedes
            # `head` in real time, `due` does.
            blocker = due if earliest_return < head.time else previous[head]
            if blocker is None or blocker in merged:
                merged.add(head)
                heads[waiting.pop()] += 1
            elif owner[blocker] in waiting:
                # A cycle rules out these orders, but not other linearizations of the same keys.
                return set(waiting[waiting.index(owner[blocker]) :])
            else:
                waiting.append(owner[blocker])
    return set()
