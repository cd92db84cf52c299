"""`Searcher`: sets up and runs the searches of one run of the logs in one instance."""

from __future__ import annotations

import math
from typing import Final, NamedTuple

from modelcheck.conformance.logs.events import EventParser
from modelcheck.conformance.logs.index import RunIndex, Window
from modelcheck.conformance.logs.monitor import LogMonitor
from modelcheck.conformance.logs.opaque import OpaqueNumbers
from modelcheck.conformance.logs.options import LogOptions
from modelcheck.conformance.logs.search import LogSearch, Problem
from modelcheck.conformance.logs.survey import Survey
from modelcheck.conformance.tracking.bounds import WidenedCheck
from modelcheck.conformance.tracking.obstacles import Obstacle
from modelcheck.conformance.tracking.patterns import Patterns
from modelcheck.conformance.tracking.transitions import Transitions
from modelcheck.conformance.tracking.triggers import PropertyLine, Triggers
from modelcheck.support.limits import Stop, StopReason

MOST_STATES = 100_000
"""The default for the number of states that a search may hold in memory."""

_VISITS_FOR_OTHER_RUNS = 2000
"""The search for a run without some line gets this many states, and twice those of the first."""


class MatchAttempt(NamedTuple):
    """The searches of one run in one instance: the one that got furthest, and what they met."""

    search: LogSearch
    obstacles: tuple[Obstacle, ...]


class _Prepared(NamedTuple):
    """What all searches in one instance share."""

    instance: WidenedCheck
    transitions: Transitions
    triggers: Triggers
    parser: EventParser


class Searcher:
    """Searches the runs of some logs. Each search can raise OutOfTime.

    survey  what the first pass found in these logs
    states  the number of states that all attempts have visited
    """

    def __init__(
        self, survey: Survey, options: LogOptions, monitor: LogMonitor, most_states: int | None
    ) -> None:
        self.survey: Final = survey
        self._options: Final = options
        self._monitor: Final = monitor
        self._most_states: Final = most_states or MOST_STATES
        self._last_prepared: _Prepared | None = None
        self.states = 0

    def attempt(
        self,
        instance: WidenedCheck,
        run: RunIndex,
        goal: int,
        *,
        main: bool = False,
        for_hint: bool = False,
        must_stop: bool = False,
        unapplied: frozenset[PropertyLine] = frozenset(),
        most_visits: float = math.inf,
    ) -> MatchAttempt:
        """Search deepest first, and level by level too if that was inconclusive.

        The first search is inconclusive if it forgot states that it had not expanded. Return the
        search that got furthest, with the obstacles of both.

        goal         the number of events to explain
        main         true if the events that this search explains count for the result
        for_hint     true if no verdict depends on it: it ignores properties and may be incomplete
        must_stop    true if the run has to end in a state of `stops when`
        unapplied    the lines of properties to watch for whether they apply
        most_visits  each search gives up after this many states, which is an obstacle
        """
        _, transitions, triggers, parser = self._prepare(instance, run)
        transitions.forget_obstacles()
        problem = Problem(
            transitions,
            triggers,
            numbers=OpaqueNumbers(run.numbers),
            unlogged=[name for name in transitions.fillers if name in self._options.unlogged],
            goal=goal,
            most_states=self._most_states,
            properties=not for_hint,
            must_stop=must_stop,
            unapplied=unapplied,
            most_visits=most_visits,
        )

        def report(depth: int) -> None:
            self._monitor.searching("checking" if main else "diagnosing", depth, self.survey.events)

        def searched(*, by_level: bool) -> LogSearch:
            search = LogSearch(problem, [Window(f, parser) for f in run.files], by_level=by_level)
            try:
                search.run(report)
            finally:  # the result also counts a search that was stopped
                self.states += search.visited
                if main:
                    self._monitor.note_explained(search.depth)
            return search

        best = last = searched(by_level=False)
        if best.found is None and best.forgot and not for_hint:
            last = searched(by_level=True)
            best = last if last.depth >= best.depth else best
        obstacles = list(transitions.obstacles.values())
        # The search gave up at `most_states` or `most_visits`, so its failure proves nothing.
        if last.overflow:
            obstacles.append(Stop(StopReason.STATES, problem.most_states))
        return MatchAttempt(best, tuple(obstacles))

    def always_applies(
        self, line: PropertyLine, instance: WidenedCheck, run: RunIndex, explained: LogSearch
    ) -> bool:
        """Return true if a line applies in every run of the model that explains the events.

        The system may have made any of these. The search for one without the line ends where the
        events force it to apply, which is usually early.
        """
        parser = self._prepare(instance, run).parser
        problem = explained.problem._replace(
            unapplied=frozenset([line]),
            avoided=line,
            most_visits=_VISITS_FOR_OTHER_RUNS + 2 * explained.visited,
        )
        search = LogSearch(problem, [Window(file, parser) for file in run.files], by_level=True)
        search.run(lambda _: None)
        return search.found is None and not search.overflow

    def _prepare(self, instance: WidenedCheck, run: RunIndex) -> _Prepared:
        """Return the steps of an instance, and a parser that numbers names as a run does."""
        self.survey.names.switch_to(run.members)
        if self._last_prepared is None or self._last_prepared.instance is not instance:
            patterns = Patterns(instance.model, self.survey.names, self._options.opaque)
            transitions = Transitions(instance)
            parser = EventParser(instance.model, patterns, self._options.format.skew)
            self._last_prepared = _Prepared(instance, transitions, Triggers(transitions), parser)
        return self._last_prepared
