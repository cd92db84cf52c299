"""Runs the overlaps that are planned from a model, and says what was left untested.

Every route that a call was observed to take, when it ran alone, has to be raced. If the plans from
the model miss one, further plans are made from the run that showed it.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Iterator
from contextlib import AbstractContextManager, suppress
from typing import Final, TypeAlias

from modelcheck.conformance.drive.pausing.pauses import Route, route_of
from modelcheck.conformance.drive.planning.behaviour import Way
from modelcheck.conformance.drive.planning.graph import Node
from modelcheck.conformance.drive.planning.orders import is_offered
from modelcheck.conformance.drive.planning.routes import MOST_ROUTES
from modelcheck.conformance.drive.races.plans import Plans
from modelcheck.conformance.drive.races.racer import Avoided, OutOfBudget, Plan, Racer, StoppedRun
from modelcheck.conformance.drive.races.untested import caveats_of_calls, paused_kinds
from modelcheck.conformance.drive.result import Coverage
from modelcheck.conformance.drive.run import RunFailed, Session, SystemRun
from modelcheck.conformance.drive.schedule import CallRecord, Entry, Input, Overlap, Phase
from modelcheck.core.results.caveats import Caveats, Gap
from modelcheck.support.text import plural

_MOST_PAUSES = 2

_BOUNDS = (
    "no race needs more than 2 calls during a pause, or 2 in a later state than the nearest of "
    "its kind",
    "no race needs a pause in C code (extensions, `ctypes`, `mmap`), or at a short connection "
    "that it opens without the proxy",
)
_PARTIAL = "the further overlaps that were not run have no race (set `steps` higher to run them)"

_ATTEMPTS = 3
"""How often a path is tried. An attempt fails if the system takes another step that is allowed."""

_NewRun: TypeAlias = Callable[[Node | None], AbstractContextManager[SystemRun]]


class ModelOracle:
    """Checks each run against the model. Its runs raise RunFailed and AdapterFailure.

    new_run  starts a run in a state from which plans begin
    """

    def __init__(self, session: Session, plans: Plans, new_run: _NewRun) -> None:
        self._graph: Final = session.graph
        self._behaviour: Final = session.behaviour
        self._plans: Final = plans
        self._new_run: Final = new_run
        # For each plan that was attempted, the state in which its overlap begins.
        self._sources: dict[Plan, Node] = {}

    def attempt(self, plan: Plan, entry: Input | Overlap) -> CallRecord:
        """Run a plan with an entry in place of its overlap, and return the record of that call.

        Raises RunFailed if the model cannot follow. Raises Avoided if each try goes astray: an
        entry cannot be given, or the calls of `plan.prefix` do not lead to the state `plan.source`.
        Any state will do if that is None.
        """
        for _ in range(_ATTEMPTS):
            with self._new_run(plan.start) as run:
                has_followed_prefix = all(_give(run, prefix_entry) for prefix_entry in plan.prefix)
                if not has_followed_prefix or plan.source not in (None, *run.settled):
                    continue
                self._sources[plan] = run.settled[0] if plan.source is None else plan.source
                if not _give(run, entry):
                    continue
                record = run.records[-1]
                assert isinstance(record, CallRecord)
                # An interruption may have left something behind that only a retry shows.
                is_cut_short = any(stop.stop.interruption for stop in record.stops)
                if is_cut_short:
                    self._learn_start(run, record.input)
                for later_call in plan.then or [record.input] * is_cut_short:
                    _give(run, later_call)
                return record
        raise Avoided

    def second_phases(self, plan: Plan, first: Overlap) -> Iterator[tuple[Hashable, Phase]]:
        """Yield the second stops that the model predicts after `first`, each with a key.

        Similar stops have equal keys. The plan must have been attempted, so that its state is
        known.
        """
        source = self._sources[plan]
        paused = self._graph.edges(source)[first.stopped]
        # The paused call may have taken any number of its steps before the calls of its first stop.
        nodes = [source, *(node for layer in self._graph.passed(paused) for node in layer)]
        for other in first.others:
            nodes = [
                self._graph.edges(n)[other].expected for n in nodes if other in self._graph.edges(n)
            ]
        for key, phase in self._plans.phases(paused, nodes):
            if is_offered(self._graph, source, Overlap(first.stopped, (*first.phases, phase))):
                yield key, phase

    def _learn_start(self, run: SystemRun, stopped: Input) -> None:
        """Have plans start from a state that only half of a call leads to, to test the recovery."""
        (node, *others) = run.settled
        is_new = node not in self._plans.nodes
        # The state must be certain, and only a call of several steps can be left half done.
        if is_new and not others and self._graph.interface.later_steps(stopped.action):
            self._behaviour.learn_start(node, Way(run.start, tuple(run.entries)))


class OverlapTester:
    """Races the plans of one test with a model. Its runs raise RunFailed and AdapterFailure."""

    def __init__(self, session: Session, new_run: _NewRun) -> None:
        self._session: Final = session
        self._graph: Final = session.graph
        self._plans: Final = Plans(session.graph, session.behaviour, session.routes)
        self._racer: Final = Racer(ModelOracle(session, self._plans, new_run))
        self._planned_starts = 0
        self._has_optional_runs_left = False
        # For each plan that was run, whether its call was stopped at all.
        self._done: dict[Plan, bool] = {}
        # Pairs of an action and a route: those that were raced, those that were planned from an
        # observed run, and those of the latter that the call did not take again.
        self._raced: set[tuple[str, Route | None]] = set()
        self._observed: set[tuple[str, Route]] = set()
        self._vanished: set[tuple[str, Route | None]] = set()

    def run_required(
        self, must_stop: Callable[[], bool], is_out_of_time: Callable[[], bool]
    ) -> None:
        """Run the interruptions and the pairs. Ordinary runs have to show first what can pause."""
        observed_routes = self._session.routes.observed_routes
        # Plan once some call has shown a contact, and again whenever there are new starts.
        if observed_routes and self._planned_starts != len(self._session.behaviour.starts):
            self._planned_starts = len(self._session.behaviour.starts)
            self._plans.add_all(is_out_of_time)
        with suppress(OutOfBudget):
            self._run_all(self._required(), must_stop)
            while unraced := [k for k in observed_routes if k not in self._raced | self._observed]:
                if must_stop():
                    return
                self._observed.add(unraced[0])
                self._plans.add_route(unraced[0][1], observed_routes[unraced[0]])
                self._run_all(self._required(), must_stop)

    def run_optional(self, must_stop: Callable[[], bool]) -> None:
        """Run the further plans, group by group, and then the second stops of every retry."""
        try:
            for group in self._plans.optional:
                self._run_all(group.values(), must_stop)
            self._racer.race_every_retry(must_stop)
        except OutOfBudget:
            self._has_optional_runs_left = True

    def _run_all(self, plans: Iterable[Plan], must_stop: Callable[[], bool]) -> None:
        """Race the plans that are new, the shortest first, and then stop rerouted calls twice."""
        runs: list[StoppedRun] = []
        for plan in sorted(plans, key=lambda plan: len(plan.prefix) + len(plan.overlap.others)):
            if plan not in self._done and plan not in self._racer.coverage.given_up:
                with suppress(Avoided):
                    runs += self._race(plan, must_stop)
        self._racer.race_retries(runs, must_stop)

    def _race(self, plan: Plan, must_stop: Callable[[], bool]) -> list[StoppedRun]:
        goal = plan.overlap.stopped.action, plan.route
        is_on_route = route_of(self._racer.points_alone(plan, must_stop)) == plan.route
        # A route that does not come again is work that is done once, such as connecting.
        if goal in self._observed and not is_on_route:
            self._vanished.add(goal)
            self._done[plan] = False
            return []
        runs = self._racer.race(plan, must_stop)
        self._done[plan] = bool(runs)
        if is_on_route:
            self._raced.add(goal)
        return runs

    # --- the result ---

    def coverage(self) -> Iterator[Coverage]:
        """Yield the share of each group of plans whose call was stopped at all its contacts."""
        further = {plan for group in self._plans.optional for plan in group.values()}
        groups = (
            ("overlapping pairs", set(self._plans.pairs.values()), True),
            ("interrupted calls", set(self._plans.interruptions.values()), True),
            ("further overlaps", further.difference(self._required()), False),
        )
        for name, group, is_required in groups:
            # A call that turns out to have no such contact in a state is no goal there.
            goals = [plan for plan in group if self._done.get(plan, True)]
            is_counted = not self._plans.was_cut_short and (is_required or self._plans.is_complete)
            if goals:
                covered = sum(plan in self._done for plan in goals)
                yield Coverage(name, covered, len(goals) if is_counted else None, is_required)

    def caveats(self) -> Caveats:
        """Return what was not tested, and the calls that were taken to be atomic."""
        interface = self._graph.interface
        plans = self._plans
        actions = self._graph.stepper.actions
        taken = {interface.inputs.get(name) for name in self._session.taken}
        inputs = dict.fromkeys(interface.inputs.values())
        requests = [name for name in inputs if name in taken and not actions[name].fault]
        has_faults = any(actions[name].fault for name in inputs)
        call_caveats = caveats_of_calls(
            self._session.system, self._racer.coverage, requests, has_faults=has_faults
        )
        lists = {
            "calls with the same first argument never overlap": plans.kept_apart,
            "no call continues after a fault that its `interrupts` name": plans.fatal_faults,
            "overlaps that could reach a `limit` or a step that is never requested are correct": {
                action for action, _ in plans.left_out()
            },
            "sequences of contacts that did not come again have no race": {
                action for action, _ in self._vanished - self._raced
            },
        }
        plan_assumptions = (
            f"{clause} ({', '.join(interface.name_of(name) for name in inputs if name in names)})"
            for clause, names in lists.items()
            if names
        )
        return Caveats(
            (*self._gaps_of_plans(), *call_caveats.gaps),
            (*self._bounds(), *call_caveats.assumptions, *plan_assumptions),
        )

    def _bounds(self) -> Iterator[str]:
        if kinds := paused_kinds(self._session.system):
            yield (
                f"no race needs more than {_MOST_PAUSES} pauses of one call, the second where the "
                f"first has changed its contacts ({', '.join(kinds)})"
            )
            yield from _BOUNDS
        optional = (coverage for coverage in self.coverage() if not coverage.required)
        if self._has_optional_runs_left or any(c.covered != c.total for c in optional):
            yield _PARTIAL

    def _gaps_of_plans(self) -> Iterator[Gap]:
        if missed := sum(plan in self._racer.coverage.given_up for plan in self._required()):
            description = "could not be run: the system took other steps that the model allows"
            yield Gap("missed-overlaps", f"{plural(missed, 'required overlap')} {description}")
        interface = self._graph.interface
        # Routes that the code was seen to take, but for which the model predicts no overlap.
        unraced = (self._observed & self._plans.left_out()) - self._raced - self._vanished
        observed_routes = self._session.routes.observed_routes.items()
        examples = {
            interface.name_of(key[0]): observed
            for key, observed in observed_routes
            if key in unraced
        }
        for name, (_, prefix, edge) in examples.items():
            yield Gap(
                f"{name}.contacts",
                f"`{name}` has a sequence of contacts at which the model allows no overlap, as at "
                f"the end of `{'; '.join(map(str, (*prefix, edge.input)))}`",
                "let the model make another call there, in either order: raise its `limit`s or "
                "sizes, or shorten `only_if_enabled`",
            )
        for name in map(interface.name_of, self._session.routes.countless):
            description = f"`{name}` has more than {MOST_ROUTES} sequences of contacts"
            yield Gap(f"{name}.contacts", description, "drive a smaller check")

    def _required(self) -> list[Plan]:
        return [*self._plans.pairs.values(), *self._plans.interruptions.values()]


def _give(run: SystemRun, entry: Entry) -> bool:
    """Give an entry, or return false if it is not offered. Raises RunFailed."""
    if is_given := run.offers(entry):
        run.give(entry)
    if run.deviation is not None:
        raise RunFailed(run)
    return is_given
