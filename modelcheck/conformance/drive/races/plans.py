"""Chooses the overlaps to test: one for each combination of kinds of step and routes.

There are too many overlaps to run them all, so a group keeps the first plan for each goal. Calls
are similar if they have

- the same *kind* in the model: the same actions, truth of conditions and changed variables, and
- the same route in the code. A route is None if the call was never made in that state, and `()` if
  it had no contact.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator
from functools import partial
from typing import NamedTuple, TypeAlias

from modelcheck.conformance.drive.pausing.pauses import Breakpoint, Route
from modelcheck.conformance.drive.planning.behaviour import ObservedBehaviour
from modelcheck.conformance.drive.planning.criteria import Criterion, changed_variables
from modelcheck.conformance.drive.planning.graph import InputEdge, ModelGraph, Node
from modelcheck.conformance.drive.planning.orders import is_offered
from modelcheck.conformance.drive.planning.planner import Planner, PlanPosition
from modelcheck.conformance.drive.planning.routes import ObservedRoute, Routes
from modelcheck.conformance.drive.races.racer import Plan
from modelcheck.conformance.drive.schedule import Overlap, Phase

_MOST_COMBINATIONS = 1_000_000
"""The combinations of edges that are looked at for optional plans: a few seconds of work."""

_MOST_OF_STATES = 2_000
"""The plans that differ from others only in their state. No default budget reaches more."""

_Group: TypeAlias = dict[Hashable, Plan]


class _FaultsSoFar(Criterion):
    """Has no goals; it makes the planner tell states apart by the faults that have happened."""

    name = ""

    def remember(self, memory: Hashable, edge: InputEdge) -> Hashable:
        if not edge.fault:
            return memory
        earlier = memory if isinstance(memory, frozenset) else frozenset()
        return earlier | {edge.input.action}

    def goal(self, memory: Hashable, edge: InputEdge) -> None:
        return None


class _Call(NamedTuple):
    """An input that is to be stopped in one state.

    goal    its kind of step, and whether there is data that it could lose
    faults  those that have happened on the way
    way     computes how to get there
    """

    edge: InputEdge
    goal: Hashable
    route: Route | None
    faults: Hashable
    way: Callable[[], ObservedRoute]


class Plans:
    """The plans for the calls that can pause. A plan starts from the nearest state with its goal.

    interruptions  each declared interruption of each kind of step, after each set of faults
    pairs          each kind of call, or fault, during each kind of step
    optional       further groups, the most promising first
    nodes          the states that planning has reached
    was_cut_short  true if the time limit ended the planning, so that any group may lack plans
    is_complete    false if the model has further plans that were not counted
    kept_apart     the actions whose calls were kept from overlapping by their first argument
    fatal_faults   the faults that were kept out of a pause because `interrupts` names them
    """

    def __init__(self, graph: ModelGraph, behaviour: ObservedBehaviour, routes: Routes) -> None:
        self.interruptions: _Group = {}
        self.pairs: _Group = {}
        self._interruptions_of_states: _Group = {}
        self._further: _Group = {}
        self._of_rejected: _Group = {}
        self._of_states: _Group = {}
        self.optional = [
            self._interruptions_of_states,
            self._further,
            self._of_rejected,
            self._of_states,
        ]
        self.nodes: set[Node] = set()
        self.was_cut_short = False
        self.is_complete = True
        self.kept_apart: dict[str, None] = {}
        self.fatal_faults: dict[str, None] = {}
        self._graph = graph
        self._behaviour = behaviour
        self._routes = routes
        # These three are by (goal, route of the stopped call). A guess is a plan for which a route
        # is unknown; it is used only if no plan with known routes turns up.
        self._guesses: dict[tuple[Hashable, Route | None], tuple[_Group, Plan]] = {}
        self._planned: set[Hashable] = set()
        self._wanted: dict[tuple[Hashable, Route | None], str] = {}
        self._changed_by_kind: dict[int, set[int]] = {}
        self._combinations = 0

    def add_all(self, is_out_of_time: Callable[[], bool]) -> None:
        """Plan for all states that the starts lead to."""
        graph = self._graph
        planner = Planner(self._graph, self._behaviour, _FaultsSoFar(self._graph))

        def way_to(position: PlanPosition, edge: InputEdge) -> ObservedRoute:
            path = planner.path_to(position, edge)
            return ObservedRoute(path.start, tuple(e.input for e in path.edges[:-1]), edge)

        # A position is a pair of a state's number and the faults so far, or None before the first.
        rejections = []
        for position in (
            position for position in planner.positions() if graph.may_expand(position[0])
        ):
            self.nodes.add(position[0])
            for edge in graph.edges(position[0]).values():
                if is_out_of_time():
                    self.was_cut_short = True
                    return
                route = self._routes.of(edge)
                if route != () and self._routes.has_contact(edge.input.action):
                    way = partial(way_to, position, edge)
                    call = _Call(edge, self._goal_of(edge), route, position[1], way)
                    if edge.enabled:
                        self._add_call(call)
                    else:
                        rejections.append(call)
        for call in rejections:  # last, so that they take no budget from the others
            self._add_call(call)
        self._add_guesses()

    def add_route(self, route: Route, observed: ObservedRoute) -> None:
        """Plan for a route that the shortest way to its state does not show, or that is new."""
        self._add_call(
            _Call(observed.edge, (observed.edge.input.action,), route, None, lambda: observed)
        )
        self._add_guesses()

    def left_out(self) -> set[tuple[str, Route | None]]:
        """Return the actions and routes with a required goal that the model never predicts."""
        return {(name, key[1]) for key, name in self._wanted.items() if key not in self._planned}

    def phases(self, paused: InputEdge, nodes: list[Node]) -> Iterator[tuple[Hashable, Phase]]:
        """Yield each way to stop a call that may find the system in one of these states."""
        yield from self._interrupts(paused)
        if paused.input.action not in self._graph.interface.atomic:
            for edge, key in (pair for node in nodes for pair in self._others(node, paused)):
                if edge.decisive:
                    yield key, Phase(Breakpoint(), (edge.input,))

    def _goal_of(self, edge: InputEdge) -> Hashable:
        """Return a call's kind, and whether a variable that it changes has left its initial value.

        All rejected calls of an action have the same goal.
        """
        if not edge.enabled:
            return edge.input.action
        if edge.kind not in self._changed_by_kind:
            self._changed_by_kind[edge.kind] = changed_variables(self._graph, edge)
        # While all is empty, to lose everything looks the same as to have no effect.
        state, initial = (self._graph.states[n] for n in (edge.source, self._graph.initial[0]))
        return edge.kind, any(state[n] != initial[n] for n in self._changed_by_kind[edge.kind])

    def _add_call(self, call: _Call) -> None:
        """Plan each interruption of a call and, unless it is `atomic`, the calls in its pauses."""
        edge = call.edge
        for interrupt, phase in self._interrupts(edge):
            self._require(self.interruptions, (call.faults, call.goal, interrupt), call, phase, ())
            self._add_of_state(self._interruptions_of_states, call, phase)
        if edge.input.action in self._graph.interface.atomic:
            return
        # The other calls find the state before the paused call, after it, or between its steps.
        between = [node for layer in self._graph.passed(edge)[:-1] for node in layer]
        for stage, start in enumerate(dict.fromkeys((edge.source, edge.expected, *between))):
            for first, first_key in self._others(start, edge):
                # Leave out a call that several conditions reject at once.
                if first.decisive:
                    self._add_overlaps(call, first, (call.goal, stage, first_key))

    def _add_overlaps(self, call: _Call, first: InputEdge, goal: Hashable) -> None:
        """Plan the pauses of a call during which `first` is called, alone or before a second call.

        The pair is required unless both calls are rejected; all other plans are optional.
        """
        edge = call.edge
        phase = Phase(Breakpoint(), (first.input,))
        if edge.enabled or first.enabled:
            self._require(self.pairs, goal, call, phase, self._routes.of(first))
        if self._combinations > _MOST_COMBINATIONS:
            self.is_complete = False
            return
        self._add_of_state(self._of_states, call, phase)
        if not edge.enabled:  # it may change something, and then take that back
            goal = edge.kind, goal
            self._add(self._of_rejected, goal, call, phase)
        elif first.enabled and call.faults:
            self._add(self._further, (call.faults, goal), call, phase)
        if first.expected != first.source:
            for second, second_key in self._others(first.expected, edge):
                group = self._further if edge.enabled else self._of_rejected
                if second.enabled and (goal, second_key) not in group:
                    self._add(
                        group,
                        (goal, second_key),
                        call,
                        Phase(Breakpoint(), (first.input, second.input)),
                    )

    def _interrupts(self, call: InputEdge) -> Iterator[tuple[Hashable, Phase]]:
        """Yield the interruptions that the adapter declares for a call, each with its phase.

        A kill may name a `fault` of the model, which then is the other call of the phase.
        """
        for interrupt in self._graph.interface.interrupts.get(call.input.action, ()):
            stop = Breakpoint(1, interrupt.interruption)
            if interrupt.fault is None:
                yield interrupt, Phase(stop)
            for other in self._graph.edges(call.source).values():
                if self._is_fault_of(interrupt.fault, call, other):
                    yield interrupt, Phase(stop, (other.input,))

    def _is_fault_of(self, fault: str | None, call: InputEdge, other: InputEdge) -> bool:
        """Return true if `other` is the fault with which an interruption kills a call.

        If the arguments of both have `members` of sorts, they must share one: `crash(n1)` does not
        kill `write(n2)`.
        """
        is_related = not other.members or not call.members or bool(other.members & call.members)
        inputs = self._graph.interface.inputs
        return fault is not None and is_related and other.input.action == inputs[fault]

    def _others(self, node: Node, paused: InputEdge) -> Iterator[tuple[InputEdge, Hashable]]:
        """Yield the inputs that may be given during a pause, each with what makes it a new goal.

        Those that are left out are noted in `kept_apart` and `fatal_faults`.
        """
        caller = paused.input.caller
        interrupts = self._graph.interface.interrupts.get(paused.input.action, ())
        faults = [interrupt.fault for interrupt in interrupts]
        if self._graph.may_expand(node):
            for edge in self._graph.edges(node).values():
                self._combinations += 1
                has_same_caller = caller is not None and edge.input.caller == caller
                if has_same_caller and not self._graph.interface.shared:
                    self.kept_apart[paused.input.action] = None
                elif edge.fault and any(self._is_fault_of(fault, paused, edge) for fault in faults):
                    self.fatal_faults[edge.input.action] = None  # a dead call cannot continue
                else:
                    yield edge, (edge.kind, has_same_caller, bool(edge.members & paused.members))

    def _require(
        self, group: _Group, goal: Hashable, call: _Call, phase: Phase, other_route: Route | None
    ) -> None:
        """Plan a goal once for each route of both calls, or else once where these are unknown.

        other_route  that of the call during the pause; `()` for an interruption
        """
        key = goal, call.route
        self._wanted[key] = call.edge.input.action
        if call.route is not None and other_route is not None:
            if self._add(group, (key, other_route), call, phase):
                self._planned |= {key, (goal, None)}
            return
        is_new = key not in self._guesses and key not in self._planned
        if is_new and (plan := self._plan(call, phase)):
            self._guesses[key] = group, plan

    def _add_guesses(self) -> None:
        """Adopt the guesses for goals that still lack a plan, those with a known route first."""
        for key in sorted(self._guesses, key=lambda key: key[1] is None):
            if key not in self._planned:
                group, plan = self._guesses[key]
                group[key] = plan
                self._planned |= {key, (key[0], None)}

    def _add_of_state(self, group: _Group, call: _Call, phase: Phase) -> None:
        if len(group) < _MOST_OF_STATES:
            self._add(group, (call.edge.source, call.edge.input, phase), call, phase)
        else:
            self.is_complete = False

    def _add(self, group: _Group, key: Hashable, call: _Call, phase: Phase) -> bool:
        """Add a plan unless the group has one for this key. Return true if it has one now."""
        # If the overlap is impossible here, a later state may allow it.
        if key not in group and (plan := self._plan(call, phase)):
            group[key] = plan
        return key in group

    def _plan(self, call: _Call, phase: Phase) -> Plan | None:
        """Build a plan; None unless the model predicts the overlap's steps in every order."""
        overlap = Overlap(call.edge.input, (phase,))
        if not is_offered(self._graph, call.edge.source, overlap):
            return None
        start, prefix, _ = call.way()
        return Plan(start, prefix, overlap, source=call.edge.source, route=call.route)
