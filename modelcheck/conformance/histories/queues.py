"""Decides the history of a queue without a search, if no value is enqueued twice.

Such a history is linearizable unless it has one of four patterns (Henzinger, Sezgin and Vafeiadis,
"Aspect-oriented linearizability proofs", 2013):

1. A value is dequeued before it is enqueued.
2. A value is dequeued twice.
3. A value overtakes another: it surely enters later, and surely leaves earlier.
4. The queue is found empty, although at every moment of that call some value is surely inside.

A dequeue that never returns may have removed any value that no other dequeue has. The earlier a
value entered, the earlier it is in the way, so the best choice pairs these values and dequeues in
the order of time. An enqueue that never returns counts only if its value is dequeued.

A pattern proves a violation. Otherwise this module constructs an order, which the caller has to
verify: it takes account of neither the queue's capacity, nor the order of one caller's operations
where their times are equal. The time is O(n log n).
"""

from __future__ import annotations

import math
from bisect import bisect_left
from collections import defaultdict, deque
from collections.abc import Callable, Iterator, Sequence
from itertools import zip_longest
from typing import NamedTuple, TypeAlias

from modelcheck.conformance.histories.operations import HistoryEvent, HistoryOperation
from modelcheck.conformance.histories.result import QueueFault, QueuePattern
from modelcheck.conformance.records.times import Time
from modelcheck.conformance.tracking.patterns import is_value
from modelcheck.core.model.values import Value

Clock: TypeAlias = Callable[[HistoryEvent], Time]


class _Item(NamedTuple):
    """A value that enters the queue, with the intervals in which it can enter and leave.

    It enters between `enters_from` and `enters_by`, and leaves between `leaves_from` and
    `leaves_by`. So it is *surely inside* after `enters_by` and before `leaves_from`.
    """

    enqueue: HistoryOperation
    dequeue: HistoryOperation | None
    enters_from: Time
    enters_by: Time
    leaves_from: Time
    leaves_by: Time


class _Occupied(NamedTuple):
    """An open interval, at each moment of which one of the items is surely in the queue."""

    begin: Time
    end: Time
    items: list[_Item]


def has_distinct_values(history: Sequence[HistoryOperation]) -> bool:
    """Return true if no value is enqueued twice, and all results are known."""
    values = [each.arguments for each in history if each.arguments]
    return len(set(values)) == len(values) and all(is_value(each.answer) for each in history)


class QueueHistory:
    """A history of `enqueue(v)` and `dequeue()`, for which `has_distinct_values` is true.

    clock  gives the time of an event
    """

    def __init__(self, history: Sequence[HistoryOperation], clock: Clock) -> None:
        self._clock = clock
        # Only an enqueue has an argument. A dequeue returns `(value,)`, or `()` if it found none.
        self._enqueues = {each.arguments[0]: each for each in history if each.arguments}
        self._dequeues: dict[Value, list[HistoryOperation]] = defaultdict(list)
        self._empty: list[HistoryOperation] = []
        abandoned = []
        for each in sorted(history, key=self._returned):
            if each.arguments:
                continue
            if each.returned is None:
                abandoned.append(each)
            elif option := each.answer[0]:
                self._dequeues[option[0]].append(each)
            else:
                self._empty.append(each)
        self._items = list(self._paired(abandoned))
        self._occupied = _occupied(self._items)
        self._begins = [each.begin for each in self._occupied]

    def fault(self) -> QueueFault | None:
        """Return the violation whose dequeue returns first, if there is any."""
        faults = (*self._wrong_values(), *self._overtaking(), *self._wrongly_empty())
        return min(faults, key=lambda each: self._returned(each.dequeue), default=None)

    def order(self) -> list[HistoryOperation]:
        """Construct a linearization of a history without a fault."""
        # The moments at which the queue is empty cut the history into independent segments.
        cuts = sorted((self._empty_moment(each), n) for n, each in enumerate(self._empty))
        moments = [moment for moment, _ in cuts]
        segments: list[list[_Item]] = [[] for _ in range(len(cuts) + 1)]
        for item in self._items:
            segments[bisect_left(moments, max(item.enters_from, item.leaves_from))].append(item)
        order = _interleaved(_first_in_first_out(segments[0]))
        for (_, position), segment in zip(cuts, segments[1:], strict=True):
            order.append(self._empty[position])
            order += _interleaved(_first_in_first_out(segment))
        return order

    def _called(self, operation: HistoryOperation | None) -> Time:
        return math.inf if operation is None else self._clock(operation.called)

    def _returned(self, operation: HistoryOperation | None) -> Time:
        returned = None if operation is None else operation.returned
        return math.inf if returned is None else self._clock(returned)

    def _paired(self, abandoned: list[HistoryOperation]) -> Iterator[_Item]:
        """Pair each value that enters with its first dequeue, an `abandoned` one, or None.

        The time of a call or a return that does not exist is infinity.
        """
        left = []
        for value, enqueue in self._enqueues.items():
            if value in self._dequeues:
                yield self._item(enqueue, self._dequeues[value][0])
            elif enqueue.returned is not None:
                left.append(enqueue)
        left.sort(key=self._returned)
        abandoned.sort(key=self._called)
        for enqueue, dequeue in zip_longest(left, abandoned[: len(left)]):
            yield self._item(enqueue, dequeue)

    def _item(self, enqueue: HistoryOperation, dequeue: HistoryOperation | None) -> _Item:
        leaves_by = self._returned(dequeue)
        enters_by = min(self._returned(enqueue), leaves_by)
        enters_from = self._called(enqueue)
        leaves_from = self._called(dequeue)
        return _Item(enqueue, dequeue, enters_from, enters_by, leaves_from, leaves_by)

    def _wrong_values(self) -> Iterator[QueueFault]:
        for value, (first, *others) in self._dequeues.items():
            if self._returned(first) < self._called(self._enqueues.get(value)):
                yield QueueFault(QueuePattern.NOT_ENQUEUED, first, ())
            elif others:
                yield QueueFault(QueuePattern.REPEATED, others[0], (first,))

    def _overtaking(self) -> Iterator[QueueFault]:
        entered = sorted(self._items, key=lambda each: self._returned(each.enqueue), reverse=True)
        slowest = None  # of the items that have surely entered, the one that can leave last
        for item in sorted(self._items, key=lambda each: each.enters_from):
            while entered and self._returned(entered[-1].enqueue) < item.enters_from:
                earlier = entered.pop()
                if slowest is None or earlier.leaves_from > slowest.leaves_from:
                    slowest = earlier
            if slowest is not None and item.leaves_by < slowest.leaves_from:
                assert item.dequeue is not None
                yield QueueFault(
                    QueuePattern.OVERTAKEN, item.dequeue, (slowest.enqueue, item.enqueue)
                )

    def _wrongly_empty(self) -> Iterator[QueueFault]:
        for dequeue in self._empty:
            if self._empty_moment(dequeue) > self._returned(dequeue):
                yield QueueFault(QueuePattern.NOT_EMPTY, dequeue, tuple(self._cover(dequeue)))
                return  # the others return later

    def _empty_moment(self, dequeue: HistoryOperation) -> Time:
        """Return the first moment from the call on at which no value is surely inside."""
        called = self._called(dequeue)
        position = bisect_left(self._begins, called)
        return max(called, self._occupied[position - 1].end) if position else called

    def _cover(self, dequeue: HistoryOperation) -> Iterator[HistoryOperation]:
        """Yield the enqueues of few values, of which one is inside at each moment of a call."""
        moment = self._called(dequeue)
        waiting = self._occupied[bisect_left(self._begins, moment) - 1].items[::-1]
        while moment <= self._returned(dequeue):
            best = waiting.pop()
            while waiting and waiting[-1].enters_by < moment:
                best = max(best, waiting.pop(), key=lambda each: each.leaves_from)
            yield best.enqueue
            moment = best.leaves_from


def _occupied(items: Sequence[_Item]) -> list[_Occupied]:
    """Return the union of the intervals in which the items are surely inside, in order."""
    union: list[_Occupied] = []
    for item in sorted(items, key=lambda each: each.enters_by):
        if item.enters_by >= item.leaves_from:
            continue
        if not union or union[-1].end <= item.enters_by:
            union.append(_Occupied(item.enters_by, item.leaves_from, []))
        union[-1] = union[-1]._replace(end=max(union[-1].end, item.leaves_from))
        union[-1].items.append(item)
    return union


def _first_in_first_out(items: Sequence[_Item]) -> Iterator[_Item]:
    """Yield the items in an order in which they can both enter and leave.

    The next is the item that must leave first, unless another surely enters before it. Then it is
    the item that must enter first: no item surely leaves before that one, or it would overtake it.
    """
    entering = deque(sorted(items, key=lambda each: (each.enters_by, each.leaves_by)))
    leaving = deque(sorted(items, key=lambda each: (each.leaves_by, each.enters_by)))
    done: set[HistoryEvent] = set()
    for _ in items:
        for waiting in (entering, leaving):
            while waiting[0].enqueue.called in done:
                waiting.popleft()
        item = leaving[0] if leaving[0].enters_from <= entering[0].enters_by else entering[0]
        done.add(item.enqueue.called)
        yield item


def _interleaved(items: Iterator[_Item]) -> list[HistoryOperation]:
    """Let each item enter and leave as early as its turn allows, and sort these operations."""
    timed: list[tuple[Time, bool, int, HistoryOperation]] = []
    enters: Time = -math.inf
    leaves: Time = -math.inf
    for position, item in enumerate(items):
        enters = max(enters, item.enters_from)
        leaves = max(leaves, item.leaves_from, enters)
        timed.append((enters, False, position, item.enqueue))
        if item.dequeue is not None and leaves < math.inf:
            timed.append((leaves, True, position, item.dequeue))
    return [each[-1] for each in sorted(timed)]
