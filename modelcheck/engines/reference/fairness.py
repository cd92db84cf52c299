"""Finds fair components: sets of states in which a fair run can stay for ever.

A fairness instance is a fair action with values for its `per` arguments. Stuttering steps neither
enable nor take it, except in a `fair process` (see `core/model/stuttering.py`). A run is unfair if
from some point on an instance is never taken although it is always enabled (weak fairness) or
infinitely often enabled (strong fairness).
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence

from modelcheck.core.model.model import Model, fair_number
from modelcheck.core.model.stuttering import counts_for_fairness
from modelcheck.core.results.graph import Edge, StateGraph
from modelcheck.core.results.lasso import FairInstance, Taken
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.stopping import poll, polling


@frozen(eq=False)
class FairGraph:
    """A complete state graph whose edges are labelled with fairness instances.

    edges    for each state its steps, sorted, each with the number of the instance that takes it.
             Those of finite faults are left out, since they lie on no loop
    enabled  for each state the numbers of the instances enabled there
    """

    instances: tuple[FairInstance, ...]
    edges: Sequence[Sequence[Taken]]
    enabled: Sequence[frozenset[int]]

    def steps(self, state: int) -> Sequence[Taken]:
        """Return a state's outgoing edges, sorted, each with its fairness instance or None."""
        return self.edges[state]

    def targets(self, state: int) -> list[int]:
        """Return the states that a state's outgoing edges lead to, in the order of the edges."""
        return [edge.target for edge, _ in self.edges[state]]

    def enabled_in(self, state: int) -> frozenset[int]:
        """Return the numbers of the fairness instances that are enabled in a state."""
        return self.enabled[state]


def with_fairness(graph: StateGraph, model: Model) -> FairGraph:
    """Label a state graph's edges with the fairness instances of the model's actions."""
    numbers: dict[FairInstance, int] = {}
    edges = []
    for source, steps in polling(enumerate(graph.edges)):
        lasting = (edge for edge in steps if not model.actions[edge.action].is_finite)
        ordered = sorted(lasting, key=lambda edge: (edge.action, edge.arguments))
        edges.append([(edge, _instance(graph, model, numbers, source, edge)) for edge in ordered])
    enabled = [frozenset(i for _, i in steps if i is not None) for steps in edges]
    return FairGraph(tuple(numbers), edges, enabled)


def _instance(
    graph: StateGraph,
    model: Model,
    numbers: dict[FairInstance, int],
    source: int,
    edge: Edge,
) -> int | None:
    """The number of the fairness instance that the edge takes, None if it takes none."""
    actions = model.actions
    action = actions[edge.action]
    states = graph.states
    if not counts_for_fairness(model, action, states[source], states[edge.target]):
        return None
    fairness = action.fairness
    assert fairness is not None
    arguments = tuple(edge.arguments[position] for position in fairness.per)
    instance = FairInstance(fair_number(actions, action), arguments, fairness.strong)
    return numbers.setdefault(instance, len(numbers))


def fair_components(fair: FairGraph, states: Iterable[int]) -> list[list[int]]:
    """The largest strongly connected sets among the states in which a run can stay fairly.

    After Emerson and Lei 1987: a component that starves a weak instance starves it in
    every subset; one that starves a strong instance may be fair where that is not enabled.
    """
    found = []
    waiting = [sorted(states)]
    while waiting:
        for component in strong_components(fair.targets, waiting.pop()):
            weak, strong = starved(fair, component)
            if weak:
                continue
            if not strong:
                found.append(component)
                continue
            rest = [state for state in component if not fair.enabled[state] & strong]
            if rest:
                waiting.append(rest)
    return sorted(found)


def starved(fair: FairGraph, component: Sequence[int]) -> tuple[set[int], set[int]]:
    """Return the weak and the strong fairness instances that a component treats unfairly.

    No edge inside it takes them, although they are enabled in all of its states (weak) or in some
    (strong).
    """
    inside = set(component)
    taken = {i for s in component for edge, i in fair.edges[s] if edge.target in inside}
    always = frozenset.intersection(*(fair.enabled[state] for state in component))
    sometimes = frozenset.union(*(fair.enabled[state] for state in component))
    weak = {i for i in always - taken if not fair.instances[i].strong}
    strong = {i for i in sometimes - taken if fair.instances[i].strong}
    return weak, strong


def strong_components(
    targets_of: Callable[[int], Sequence[int]], states: Sequence[int]
) -> list[list[int]]:
    """The strongly connected components of the graph on these states, each ascending.

    Gabow 2000, iterative. A state without edges is one too: stuttering makes it a loop.
    Each component comes after all those that it can reach.
    """
    unseen = set(states)
    stack: list[int] = []  # the states that were seen, and are in no component yet
    position: dict[int, int] = {}  # of these states in the stack
    starts: list[int] = []  # the positions at which a component may begin
    components = []
    calls: list[tuple[int | None, Iterator[int]]] = [(None, iter(states))]
    # Invariant: `starts` cuts `stack` into segments. Each segment is strongly connected, and has an
    # edge to the next. So an edge back into an earlier segment merges that segment with all later
    # ones. An edge to a finished component lies on no cycle, and is ignored.
    while calls:
        poll()
        state, targets = calls[-1]
        for target in targets:
            if target in unseen:
                unseen.remove(target)
                position[target] = len(stack)
                starts.append(len(stack))
                stack.append(target)
                calls.append((target, iter(targets_of(target))))
                break
            while target in position and starts[-1] > position[target]:  # the edge closes a cycle
                starts.pop()
        else:
            calls.pop()
            # If the state still begins a segment, nothing that it reaches leads further back, so
            # the segment is maximal.
            if state is not None and starts[-1] == position[state]:
                components.append(sorted(stack[starts[-1] :]))
                del stack[starts.pop() :]
                for member in components[-1]:
                    del position[member]
    return components
