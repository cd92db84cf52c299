"""Decides which runs to make, in which order, and when to stop.

1. The scenarios and the counterexamples of the broken checks, which are known to be dangerous.
2. The required goals. They are always finished, unless the user has set a budget.
3. If calls have contacts: a survey of the routes that they take in further states, and the required
   overlaps and interruptions.
4. The other transitions and random walks, for as long as the budget lasts.
5. The overlaps for routes that these have shown, and the optional ones.

Every run counts for all criteria. The choices depend only on the seed and on what the system does;
the clock can only end the test early, which makes it undecided.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from random import Random

from modelcheck.conformance.drive.following.follower import Deviation, History
from modelcheck.conformance.drive.options import DEFAULT_OVERLAP_STEPS, DEFAULT_STEPS, DriveOptions
from modelcheck.conformance.drive.planning import criteria
from modelcheck.conformance.drive.planning.decisions import Decisions
from modelcheck.conformance.drive.planning.graph import InputEdge, Node
from modelcheck.conformance.drive.planning.own_decisions import OwnDecisions
from modelcheck.conformance.drive.planning.planner import PlannedPath, Planner
from modelcheck.conformance.drive.planning.scripts import Script
from modelcheck.conformance.drive.planning.walker import Walker
from modelcheck.conformance.drive.playback import Ending, initial_nodes, play
from modelcheck.conformance.drive.races.tester import OverlapTester
from modelcheck.conformance.drive.run import RunFailed, Session, SystemRun
from modelcheck.conformance.drive.schedule import Input
from modelcheck.core.model.values import State

_LONGEST_RUN = 80
"""After this many steps a run takes on no more goals. Long runs are slow to shrink."""

_TAIL_STEPS = 4
"""The random steps at the end of a planned run, in which the effects of its last goal can show."""

_WALK_STEPS = 20
_IDLE_WALKS = 20
"""The walks end when this many in a row have found no new combination of steps."""


class Campaign:
    """All runs of one test. The methods that make runs raise RunFailed and AdapterFailure.

    required         the planners whose goals must be tried for the test to pass
    played           the scripts that were run, and how far the system followed each
    cut_short        true if the budget ended before the required runs did
    out_of_time      true if the time limit kept the test from doing some of its work
    unseen_starts    the initial states, after their fair steps, in which no run certainly began

    If the system may be in several states, plans go on from the first of them, but an input is
    given only if all of them offer it.
    """

    def __init__(self, session: Session, options: DriveOptions) -> None:
        self.session = session
        self.options = options
        self.graph = graph = session.graph
        self._behaviour = session.behaviour
        self.played: list[tuple[Script, Ending]] = []
        self.cut_short = False
        self.out_of_time = False
        self.unseen_starts: set[Node] = set()
        self._noted_starts: set[frozenset[State]] = set()
        self._random = Random(options.seed)
        self._walker = Walker(self._random)
        self._most_steps = DEFAULT_STEPS if options.steps is None else options.steps
        self._deadline = options.deadline.within(options.seconds)
        # Plans begin after the fair steps that a new system takes by itself. This maps such a state
        # back to the initial state that the adapter is asked for.
        self._initial_of: dict[Node, Node] = {}
        self.overlaps = OverlapTester(session, self._run)

        inputs = graph.interface.inputs
        faults = (inputs[a.name] for a in graph.model.actions if a.fault and a.name in inputs)
        plan = partial(Planner, graph, session.behaviour)
        self.outcomes = plan(criteria.GuardOutcomes(graph))
        self._transitions = plan(criteria.Transitions(graph))
        after = [plan(criteria.AfterFault(graph, name)) for name in dict.fromkeys(faults)]
        decisions = [Decisions, OwnDecisions] if graph.interface.by_itself else [Decisions]
        conditions = [plan(criterion(graph, session.parts.observed)) for criterion in decisions]
        basic = [self.outcomes, *conditions, *after]
        self.planners = [*basic, self._transitions]
        self.required = basic if options.cover == "guards" else []

    def run_all(self, scripts: Iterable[Script]) -> None:
        """Make all runs."""
        self._find_starts()
        if self.options.cover == "random":
            self._random_runs()
            self.outcomes.survey()
            return
        for script in scripts:
            if self._must_stop():
                break
            with self._run(initial_nodes(self.graph, script)[0]) as run:
                ending = play(script, run, partial(self._give, run))
            self.played.append((script, ending))
        for planner in self.required:
            planner.survey()
        self._required_runs()
        if self.session.routes.observed_routes:
            self._overlapping_runs()
        else:
            self._optional_runs()
        self._required_runs()  # the optional runs may have shown the way to further goals
        self._required_overlaps()
        for planner in self.required:
            planner.add_unplanned_goals()

    # --- the budget ---

    def _is_spent(self) -> bool:
        """Return true if there is no budget for optional work."""
        return self.session.steps >= self._most_steps or self._is_out_of_time()

    def _is_over_budget(self) -> bool:
        """Return true if a budget of the user has ended, which also stops required work."""
        steps = self.options.steps
        return self._is_out_of_time() or (steps is not None and self.session.steps >= steps)

    def _is_out_of_time(self) -> bool:
        self.out_of_time = self._deadline.is_over()
        return self.out_of_time

    def _must_stop(self) -> bool:
        """Return true, and note it, if the user's budget forbids required work that is left."""
        self.cut_short = self.cut_short or self._is_over_budget()
        return self.cut_short

    # --- kinds of run ---

    def _find_starts(self) -> None:
        """Learn the states from which plans begin.

        If the adapter cannot start in a given state, an empty run shows which one the system picks.
        """
        if self.graph.interface.can_start_in:
            for node in self.graph.initial:
                self._initial_of.setdefault(self.graph.settled(node), node)
                self._behaviour.learn_start(self.graph.settled(node))
        else:
            self.unseen_starts = set(map(self.graph.settled, self.graph.initial))
        with self._run(None):
            pass

    def _note_start(self, run: SystemRun) -> None:
        """Credit the start of a new run, unless its first observation fits several.

        The starts of plans cannot tell, because one of them may be only a guess.
        """
        candidates = frozenset(run.candidates)
        if not self.unseen_starts or candidates in self._noted_starts:
            return
        self._noted_starts.add(candidates)
        # Own steps may lead from several initial states to one candidate, so each is tried alone.
        possible = set()
        for node in self.graph.initial:
            state = self.graph.states[node]
            found = run.follower.advance({state: History(state)}, None, run.facts[0], 0)
            if not isinstance(found, Deviation):
                possible.add(self.graph.settled(node))
            if len(possible) > 1:
                return
        self.unseen_starts -= possible

    def _required_runs(self) -> None:
        runs = None
        # The runs of one planner may open paths for another.
        while runs != self.session.system.runs:
            runs = self.session.system.runs
            for planner in self.required:
                while (path := planner.next_path()) is not None and not self._must_stop():
                    self._planned_run(planner, path)

    def _overlapping_runs(self) -> None:
        """Share the budget between ordinary runs, which show the routes, and overlaps."""
        budget = self.options.steps
        self._most_steps = DEFAULT_STEPS // 2 if budget is None else budget // 6
        while not self._is_spent() and (path := self._transitions.next_path(self._random)):
            self._planned_run(self._transitions, path)
        before = self.session.steps
        self._required_overlaps()
        for default, make_runs in (
            (DEFAULT_STEPS - before, self._optional_runs),
            (DEFAULT_OVERLAP_STEPS, partial(self.overlaps.run_optional, self._is_spent)),
        ):
            # A part of the user's budget is kept for the required work that these runs may show.
            self._most_steps = self.session.steps + (
                default if budget is None else (budget - self.session.steps) // 3
            )
            make_runs()
            self._required_overlaps()

    def _required_overlaps(self) -> None:
        runs = None
        while runs != self.session.system.runs:
            runs = self.session.system.runs
            self.overlaps.run_required(self._must_stop, self._is_out_of_time)
            if self._behaviour.has_interrupted_starts:  # these have goals of their own
                self._required_runs()

    def _planned_run(self, planner: Planner, path: PlannedPath) -> None:
        """Follow a path, and then go on to the nearest open goals."""
        with self._run(path.start) as run:
            self._follow(run, planner, path)
            while len(run.records) < _LONGEST_RUN and (near := self._near_goal(run, planner)):
                self._follow(run, *near)
            self._walk(run, _TAIL_STEPS, with_faults=False)

    def _near_goal(self, run: SystemRun, main: Planner) -> tuple[Planner, PlannedPath] | None:
        """Return the cheapest short path to an open goal, with its planner; None to end the run."""
        if self._is_over_budget():
            return None
        planners = self.required if self._is_spent() else [main, *self.required]
        found = [
            (p, path) for p in dict.fromkeys(planners) if (path := p.near_path(run.settled[0]))
        ]
        return min(found, key=lambda c: sum(edge.cost for edge in c[1].edges), default=None)

    def _optional_runs(self) -> None:
        """Take turns between the transitions that are left and random walks."""
        has_transitions = True
        idle_walks = 0
        while (has_transitions or idle_walks < _IDLE_WALKS) and not self._is_spent():
            if path := self._transitions.next_path(self._random):
                self._planned_run(self._transitions, path)
            has_transitions = path is not None
            if idle_walks < _IDLE_WALKS and not self._is_spent():
                discoveries = self._walker.discoveries
                self._walking_run()
                idle_walks = 0 if self._walker.discoveries > discoveries else idle_walks + 1

    def _walking_run(self) -> None:
        """Go to a random state, since a walk from the start rarely gets far, and walk on."""
        path = self.outcomes.random_path(self._random)
        with self._run(path and path.start) as run:
            if path is not None:
                self._follow(run, self.outcomes, path)
            self._walk(run, _WALK_STEPS, with_faults=True)

    def _random_runs(self) -> None:
        """Take enabled steps, each with the same probability, as a simulator would."""
        while not self._is_spent():
            with self._run(self._random.choice(list(self._behaviour.starts))) as run:
                while len(run.records) < _WALK_STEPS and not self._is_spent():
                    if not (edges := [edge for edge in self._offered(run) if edge.enabled]):
                        break
                    self._give(run, self._random.choice(edges).input)
            if not run.records:
                break

    # --- steps ---

    @contextmanager
    def _run(self, start: Node | None) -> Iterator[SystemRun]:
        """Start a new system, and bring it to the state `start`; for None, to any initial state."""
        for planner in self.planners:
            planner.begin_run()
        self._walker.begin_run()
        # A state that only an interrupted call leads to is reached by repeating that run: `way`.
        start, way = (None, ()) if start is None else self._behaviour.way_to(start)
        initial = None if start is None else self._initial_of.get(start, start)
        if initial not in self.graph.initial:
            initial = None
        with self.session.run(initial) as run:
            if run.deviation is not None:
                raise RunFailed(run)
            self._note_start(run)
            # The system has picked an initial state from which nothing is planned yet.
            if not any(node in self._behaviour.starts for node in run.settled):
                self._behaviour.learn_start(run.settled[0])
            for entry in filter(run.offers, way):
                run.give(entry)
            if run.deviation is not None:
                raise RunFailed(run)
            yield run

    def _follow(self, run: SystemRun, planner: Planner, path: PlannedPath) -> None:
        """Give the inputs of a path, for as long as the system does what was planned."""
        # A goal is given up after a few attempts. One that the budget ends is not counted.
        planner.attempt(path)
        for edge in path.edges:
            if edge.source not in run.settled or not run.offers(edge.input):
                return
            if self._is_over_budget():
                planner.withdraw(path)
                return
            self._give(run, edge.input)
            if edge.enabled:
                self._probe(run)

    def _probe(self, run: SystemRun) -> None:
        """Try the inputs that must be rejected now and have not yet followed the last step."""
        for edge in self._offered(run):
            if self._is_spent() or edge.source not in run.settled:
                return
            if self._walker.is_new_probe(edge) and run.offers(edge.input):
                self._give(run, edge.input)

    def _walk(self, run: SystemRun, steps: int, *, with_faults: bool) -> None:
        for _ in range(steps):
            edges = [edge for edge in self._offered(run) if with_faults or not edge.fault]
            if not edges or self._is_spent():
                return
            self._give(run, self._walker.choose(edges).input)

    def _offered(self, run: SystemRun) -> Sequence[InputEdge]:
        edges = self.graph.edges(run.settled[0]).values()
        return [edge for edge in edges if run.offers(edge.input)]

    def _give(self, run: SystemRun, input_: Input) -> None:
        """Give an input, and credit the goals that it achieves. Raises RunFailed.

        If the system goes to another allowed state than was planned, later plans expect that one.
        """
        # There are several edges if it is open in which state the system got the input.
        edges = run.request(input_)
        for planner in self.planners:
            planner.credit(edges, run.facts[-1])
        self._walker.record(edges[0])
        if edges[0].enabled and self._behaviour.target(edges[0]) not in run.settled:
            self._behaviour.learn_target(edges[0], run.settled[0])
