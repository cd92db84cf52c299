"""The orders in which the steps of overlapping calls may have taken effect.

The steps of a paused call come before, between or after those of the others. An interrupted call
takes any prefix of its steps; if it has only one, it takes effect in full or not at all.

If `a` has the steps a1 and a2, and `b` is called while it is paused, the orders are (a1, a2, b),
(a1, b, a2) and (b, a1, a2). Two more have only a1 and b, for the case that a1 is disabled.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import chain, product
from typing import NamedTuple, TypeAlias

from modelcheck.conformance.drive.adapters.adapter import Interface
from modelcheck.conformance.drive.planning.graph import ModelGraph, Node
from modelcheck.conformance.drive.schedule import CallRecord, Ending, Overlap, StopRecord


class CallStep(NamedTuple):
    """The step of a call that has this position among its steps, from 0.

    is_enabled  for the first of several steps, whether it is taken, as the others presume
    """

    call: CallRecord
    position: int = 0
    is_enabled: bool | None = None


Order: TypeAlias = tuple[CallStep, ...]


def orders(interface: Interface, record: CallRecord) -> Iterator[Order]:
    """Yield the orders of a call and of those that were made at its stops."""
    during = [call for stop in record.stops if not stop.stop.interruption for call in stop.others]
    after = [call for stop in record.stops if stop.stop.interruption for call in stop.others]
    choices = (_step_orders(interface, calls) for calls in ([record], during, after))
    for own, others, last in product(*choices):
        yield from (merged + last for merged in _merges(own, others))


def is_offered(graph: ModelGraph, node: Node, overlap: Overlap) -> bool:
    """Return true if the model predicts each step of an overlap, in whichever order they act."""
    ending = Ending.INTERRUPTED if overlap.is_interrupted else Ending.RETURNED
    stops = tuple(
        StopRecord(s, others=tuple(map(CallRecord, others))) for s, others in overlap.phases
    )
    for order in orders(graph.interface, CallRecord(overlap.stopped, ending, stops=stops)):
        nodes = {node}
        for call, position, is_enabled in order:
            following = set()
            for current_node in nodes:
                if (moves := graph.moves(current_node, call.input, position)) is None:
                    return False
                afters = {graph.settled(graph.node(m.after)) for m in moves if m.after is not None}
                # Drop the states that contradict the order on whether the step is enabled.
                if is_enabled in (None, bool(afters)):
                    following |= afters or {current_node}
            nodes = following
    return True


def _step_orders(interface: Interface, calls: Sequence[CallRecord]) -> list[Order]:
    """Return the ways in which calls that follow each other may have gone."""
    choices = (_step_orders_of_call(interface, call) for call in calls)
    return [tuple(chain(*chosen)) for chosen in product(*choices)]


def _step_orders_of_call(interface: Interface, call: CallRecord) -> list[Order]:
    """List the sequences of steps that one call may have taken, given how it has ended."""
    later = len(interface.later_steps(call.input.action))
    steps = (
        CallStep(call, 0, True if later else None),
        *(CallStep(call, n + 1) for n in range(later)),
    )
    prefixes = [steps[:length] for length in range(len(steps) + 1)]
    if call.ending is Ending.INTERRUPTED:
        return prefixes
    # The step that reports a conflict has no effect, but those before it may have had one.
    if call.ending is Ending.ABORTED:
        return prefixes[:-1]
    return [steps, (CallStep(call, 0, is_enabled=False),)] if later else [steps]


def _merges(one: Order, other: Order) -> Iterator[Order]:
    """Yield all interleavings of two sequences."""
    if not one or not other:
        yield one + other
        return
    yield from ((one[0], *rest) for rest in _merges(one[1:], other))
    yield from ((other[0], *rest) for rest in _merges(one, other[1:]))
