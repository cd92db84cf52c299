"""The product of the state graph with a pending obligation.

`p ~> q` needs one extra bit per state, which is set where p holds and q does not, and cleared where
q holds. `eventually g` needs one too, which is set until g has held. In `p ~> always q`
it is never cleared. For the other obligations, the state alone is enough.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import assert_never

from modelcheck.core.model.model import Obligation
from modelcheck.core.results.graph import StateGraph
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.stopping import polling


@frozen(eq=False)
class PendingGraph:
    """The product of the state graph with a bit that says whether a liveness goal is pending.

    graph    the model's graph, with a state once for each value of the bit it is reached with
    base     for each state of the product, its number in the model's own graph
    pending  for each state of the product, whether the goal is pending there
    """

    graph: StateGraph
    base: Sequence[int]
    pending: Sequence[bool]


def pending_graph(
    graph: StateGraph, obligation: Obligation, premise: Sequence[bool], goal: Sequence[bool]
) -> PendingGraph:
    """Build the product graph that tracks where a liveness obligation is pending.

    `premise` and `goal` give the values of its predicates in each state of `graph`.
    """
    match obligation.kind:
        case "always eventually":
            return PendingGraph(graph, range(len(goal)), [not met for met in goal])
        case "eventually always" if obligation.premise is not None:
            return _with_bit(
                graph, first=False, arrive=lambda pending, state: pending or premise[state]
            )
        case "eventually always":
            return PendingGraph(graph, range(len(goal)), [True] * len(goal))
        case "eventually":
            return _with_bit(
                graph, first=True, arrive=lambda pending, state: pending and not goal[state]
            )
        case "leads to":
            return _with_bit(
                graph,
                first=False,
                arrive=lambda pending, state: (pending or premise[state]) and not goal[state],
            )
        case _:
            assert_never(obligation.kind)


def _with_bit(graph: StateGraph, first: bool, arrive: Callable[[bool, int], bool]) -> PendingGraph:
    """Build the product with a bit that starts as `first` and is updated by `arrive`."""
    product = StateGraph()
    base = list[int]()
    pending = list[bool]()
    numbers: dict[tuple[int, bool], int] = {}

    def number(state: int, bit: bool, depth: int) -> int:
        if (state, bit) not in numbers:
            numbers[state, bit] = product.add(graph.states[state], depth)
            base.append(state)
            pending.append(bit)
        return numbers[state, bit]

    for state, depth in enumerate(graph.depths):
        if depth == 0:
            number(state, arrive(first, state), 0)
    at = 0
    while at < len(base):  # grows as it goes
        for edge in polling(graph.edges[base[at]]):
            target = number(edge.target, arrive(pending[at], edge.target), product.depths[at] + 1)
            product.edges[at].append(edge._replace(target=target))
        at += 1
    return PendingGraph(product, base, pending)
