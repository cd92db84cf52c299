"""Checks `always possible`, `refines` and liveness after the search."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from contextlib import closing
from functools import cached_property, partial
from itertools import chain

from attrs import evolve

from modelcheck.model.limits import INTERRUPTION, Stop, StopReason
from modelcheck.model.model import (
    ERROR_KINDS,
    AlwaysPossible,
    ErrorKind,
    Liveness,
    Refinement,
)
from modelcheck.model.stopping import stopping_when
from modelcheck.native import record
from modelcheck.native.budget import Budget, OutOfMemory, OutOfTime
from modelcheck.native.engine import Run
from modelcheck.native.graph.claims import BoundObligation, Choices, claims_of
from modelcheck.native.graph.liveness import (
    FairRuns,
    LivenessResult,
    Obligations,
    TraceNeeds,
    TraceOmitted,
    order,
)
from modelcheck.native.lower.claims import Predicate, lower_claims
from modelcheck.native.lower.mapping import evaluated
from modelcheck.native.passes.monitor import PassMonitor
from modelcheck.native.passes.possible import as_invariant, compile_possible, nearest_dead_end
from modelcheck.native.passes.refinement import RefinementChecker
from modelcheck.native.search.marks import Goal, StatesLost
from modelcheck.native.search.stepper import Stepper
from modelcheck.native.search.store import Stopped
from modelcheck.native.search.trace import Backtracker
from modelcheck.native.tier_up import stop_optimising
from modelcheck.results import reasons
from modelcheck.results.expectations import matters
from modelcheck.results.obligations import Broken, liveness_result, refined_liveness_result
from modelcheck.results.outcome import KINDS, VIOLATED, PropertyResult, Verdict
from modelcheck.results.progress import ANY_VIOLATION, Reports
from modelcheck.results.reasons import (
    IN_INIT,
    AbstractLiveness,
    Evaluated,
    NoTimeForTrace,
    Reason,
    TraceLost,
    TraceTooLong,
    Undecided,
    Where,
    in_property,
)
from modelcheck.results.trace import Trace

_LEAST_SECONDS = 0.3
"""The time that these checks still get after the search has used up the time limit."""


class GraphChecker:
    """Checks the liveness, `always possible` and `refines` properties of a finished search.

    The constructor does the work, and leaves the results in `results`.

    choices  enumerates the values of an obligation's bound variables
    seconds  the time that the checks took

    Raises Unsupported.
    """

    def __init__(self, run: Run, choices: Choices) -> None:
        self.run = run
        self.model = run.model
        self._choices = choices
        self.results: dict[str, PropertyResult] = {}
        self.ends_in_step: dict[str, bool] = {}
        """For each refinement whose trace ends in a wrong step or state: true for a step."""
        self.errors: dict[ErrorKind, int] = {}
        """For each kind of runtime error that these checks met, its least depth."""
        self.cut: Reason | None = None
        """The reason why some check did not finish, if any."""
        self._unseen: dict[str, frozenset[ErrorKind]] = {}
        """For each property not yet evaluated in every state, the runtime errors it could raise."""
        self._broken: set[str] = set()
        """The names of the liveness properties known so far to be violated."""
        self._evaluated: list[tuple[Predicate, Where]] = []
        self._mappings: list[str] = []
        began = time.monotonic()
        deadline = run.deadline.at_least(_LEAST_SECONDS)
        self._monitor = PassMonitor(Reports(run.watch.progress), run.explored.snapshot, deadline)
        self._check_all()
        self.seconds = time.monotonic() - began

    def _check_all(self) -> None:
        run = self.run
        late = [
            p
            for p in self.model.properties
            if isinstance(p, AlwaysPossible | Refinement | Liveness)
        ]
        if run.explored.store is None:
            assert run.why_open is not None
            for each in late:
                self._undecided(each, run.why_open)
            return
        possible = [p for p in self.model.properties if isinstance(p, AlwaysPossible)]
        if possible and not self._lacks_graph(*possible):
            self._possible(possible)
        liveness_predicates = self._check_liveness(
            [p for p in self.model.properties if isinstance(p, Liveness)]
        )
        for each in late:
            match each:
                case AlwaysPossible() if self._lacks_graph():
                    pass
                case AlwaysPossible():
                    self._evaluated.append((Predicate(as_invariant(each)), in_property(each.name)))
                case Refinement() if self._is_enough():
                    self._undecided(each, Undecided.ENDED_EARLY)
                    self._unseen[each.name] = frozenset(ERROR_KINDS)
                    self.cut = Undecided.ENDED_EARLY
                case Refinement():
                    where = Where(Evaluated.MAPPING, each.name)
                    self._evaluated.append((Predicate(evaluated(each)), where))
                    self._mappings.append(each.name)
                    self._refined(each)
                    self._check_abstract_liveness(each)
                case Liveness():
                    self._evaluated += [
                        (p, in_property(each.name)) for p in liveness_predicates.get(each.name, ())
                    ]

    def _undecided(self, each: AlwaysPossible | Refinement | Liveness, reason: Reason) -> None:
        result = PropertyResult(each.name, KINDS[type(each)], Verdict.UNDECIDED, reason=reason)
        self.results[each.name] = result

    def _lacks_graph(self, *properties: AlwaysPossible | Refinement | Liveness) -> bool:
        """Return true if the graph is incomplete, on disk or on other machines.

        In that case, record the given properties as undecided.
        """
        reason, elsewhere = self.run.why_open, self.run.explored.elsewhere
        if reason is None and not self.run.explored.is_in_memory:
            on_disk = reasons.NeedsAllInMemory(self.run.store.budget)
            reason = on_disk if elsewhere is None else elsewhere.reason
            for each in properties:
                self.cut = reason
                self._unseen[each.name] = frozenset(ERROR_KINDS)
        if reason is None:
            return False
        for each in properties:
            self._undecided(each, reason)
        return True

    def _lacks_runs(self, *properties: Refinement | Liveness) -> bool:
        """Do as `_lacks_graph`, but also if the constraint has cut off runs."""
        if not self.run.explored.counts.outside:
            return self._lacks_graph(*properties)
        for each in properties:
            self._undecided(each, Undecided.CONSTRAINED)
        return True

    def _is_enough(self) -> bool:
        """Return true if everything named in the `until` option has been found violated."""
        wanted = self.run.options.until
        return bool(wanted) and ANY_VIOLATION not in wanted and all(map(self._is_violated, wanted))

    def _is_violated(self, name: str) -> bool:
        if name in self._broken or self.run.is_seen(name):
            return True
        return name in self.results and self.results[name].verdict in VIOLATED

    def _is_unseen(self, name: str, verdict: Verdict, steps: int | None) -> bool:
        """Return true if nothing needs the trace to a state or loop that misses a goal."""
        run = self.run
        # The trace shows whether a `limit` may be the cause: see `diagnose/limit_notes.py`.
        if any(run.stats.at_limits) and matters(run.check, name):
            return False
        return run.is_foreseen(name, steps, verdict)

    def _needs(self, name: str) -> TraceNeeds:
        return TraceNeeds(partial(self._is_unseen, name), confirms=matters(self.run.check, name))

    def _within_limits(self, about: str, run_check: Callable[[], None]) -> Reason | None:
        """Run a check under the time and memory limits; return why it stopped early, or None.

        `about` names the property, or the first of several that are checked together.

        No progress is reported while code is compiled, so the user may interrupt at that point.
        """
        self._monitor.about = about
        self._unseen[about] = frozenset(ERROR_KINDS)
        try:
            self._monitor.check()
            budget = Budget(self._monitor.deadline, self.run.store.budget)
            with budget.applied(), stopping_when(self._monitor.is_over):
                run_check()
            return None
        except (OutOfTime, Stopped):
            stop = self._monitor.stop
        except OutOfMemory:
            stop = Stop(StopReason.MEMORY, self.run.store.budget)
        except StatesLost as lost:
            stop = self._monitor.stop if self._monitor.is_over() else lost.stop
        except KeyboardInterrupt:
            if not self._monitor.reports.ask(self._monitor.snapshot):
                raise
            stop = self._monitor.stop
        if stop == INTERRUPTION:
            stop_optimising(keep=False)
        self.cut = reasons.Stopped((stop,))
        return self.cut

    # --- always possible ---

    def _possible(self, properties: list[AlwaysPossible]) -> None:
        run, name = self.run, properties[0].name
        shape, threads, lender = run.shape, run.options.threads, run.prepared.lender

        def run_check() -> None:
            code = run.compiled(
                ("always possible", shape, threads),
                lambda model: compile_possible(model, properties, shape, threads, lender),
            )
            self._unseen[name] = code.program.may_meet
            with code.passes(run.store, self._monitor) as passes:
                truths = code.truths(run.explored, passes)
                self._met(name, truths.errors)
                for number, each in enumerate(properties):
                    if number in truths.unclear:
                        self._undecided(each, Undecided.NO_VALUE)
                    else:
                        goals = truths.maps[number]
                        conclude(each, nearest_dead_end(run.explored.levels, goals, passes))

        def conclude(each: AlwaysPossible, goal: Goal | None) -> None:
            result = PropertyResult(each.name, "always possible", Verdict.HOLDS)
            if goal is not None:
                is_unseen = self._is_unseen(each.name, Verdict.FAILS, goal.steps)
                trace = None if is_unseen else run.path_to(goal).trace
                result = evolve(result, verdict=Verdict.FAILS, steps=goal.steps, trace=trace)
            elif run.explored.counts.outside:
                result = evolve(result, verdict=Verdict.UNDECIDED, reason=Undecided.CONSTRAINED)
            self.results[each.name] = result

        reason = self._within_limits(name, run_check)
        if reason is not None:
            for each in properties:
                if each.name not in self.results:
                    self._undecided(each, reason)

    def _met(self, name: str, errors: dict[ErrorKind, int]) -> None:
        """Record that a property was evaluated in every state, and the runtime errors it raised."""
        self.run.check_order(errors)
        del self._unseen[name]
        for kind, steps in errors.items():
            self.errors[kind] = min(steps, self.errors.get(kind, steps))

    # --- refines ---

    def _refined(self, each: Refinement) -> None:
        run = self.run
        shape, threads, lender = run.shape, run.options.threads, run.prepared.lender

        def run_check() -> None:
            code = run.compiled(
                ("refines", each.name, shape, threads),
                lambda model: RefinementChecker(model, each, shape, threads, lender),
            )
            self._unseen[each.name] = code.mapped.program.may_meet
            with code.passes(run.store, self._monitor) as passes:
                refined = code.check(run.explored, passes)
            self._met(each.name, refined.errors)
            failed = partial(PropertyResult, each.name, "refines", Verdict.FAILS)
            if refined.errors:
                self._undecided(each, Undecided.NO_VALUE)
            elif refined.initial is not None:
                state = run.unpack(run.explored.initial_state(refined.initial))
                self.results[each.name] = failed(0, Trace((state,), ()))
                self.ends_in_step[each.name] = False
            elif refined.goal is not None and run.is_foreseen(each.name, refined.goal.steps):
                self.results[each.name] = failed(refined.goal.steps)
            elif refined.goal is not None:
                self.results[each.name], path = run.traced(failed(refined.goal.steps), refined.goal)
                if path is not None:
                    self.ends_in_step[each.name] = path.end is not None
            elif run.why_open is not None:
                self._undecided(each, run.why_open)
            else:
                self.results[each.name] = PropertyResult(each.name, "refines", Verdict.HOLDS)

        reason = self._within_limits(each.name, run_check)
        if reason is not None:
            self._undecided(each, reason)

    # --- liveness ---

    def _check_liveness(self, properties: list[Liveness]) -> dict[str, list[Predicate]]:
        """Check all liveness properties, and return the predicates of each by its name."""
        if self._lacks_runs(*properties):
            return {}
        wanted = self.run.options.until
        first = sorted(properties, key=lambda each: each.name not in wanted)
        answers, reason, predicates = self._check_obligations(first)
        for each in properties:
            answer = answers.get(each.name)
            if answer is not None:
                self.results[each.name] = _liveness_result(each, answer)
            else:
                self._undecided(each, reason or Undecided.ENDED_EARLY)
        return predicates

    def _check_abstract_liveness(self, each: Refinement) -> None:
        """Check the abstract model's liveness properties, if the refinement's steps are valid."""
        late = self.results.get(each.name)
        if not each.liveness or late is None or late.verdict is not Verdict.HOLDS:
            return
        if self._lacks_runs(each):
            return
        claimed = (e for e in each.abstract.properties if isinstance(e, Liveness))
        groups = [evolve(e, name=f"{each.name}.{e.name}") for e in claimed]
        answers, reason, predicates = self._check_obligations(groups, each)
        for name, own in predicates.items():
            self._evaluated += [(predicate, in_property(name)) for predicate in own]
        if reason is not None:
            self._undecided(each, reason)
            return
        if any(answer.unclear for answer in answers.values()):
            self._undecided(each, Undecided.NO_VALUE)
            return
        broken = [(name, a.broken) for name, a in answers.items() if a.broken is not None]
        name, omitted = min(broken, key=lambda named: order(named[1])) if broken else ("", None)
        if isinstance(omitted, TraceOmitted):
            reason = AbstractLiveness(name, omitted.verdict is Verdict.BLOCKS, omitted.too_long)
            result = PropertyResult(
                each.name, "refines", omitted.verdict, omitted.steps, reason=reason
            )
        else:
            with_traces = [(name, b) for name, b in broken if isinstance(b, Broken)]
            result = refined_liveness_result(each, with_traces)
        self.results[each.name] = result

    def _check_obligations(
        self, groups: Sequence[Liveness], through: Refinement | None = None
    ) -> tuple[dict[str, LivenessResult], Reason | None, dict[str, list[Predicate]]]:
        """Check liveness properties together: those of the abstract model of `through`, if given.

        Returns the results by name, the reason why any are missing, and the predicates by name.
        """
        predicates = list[Predicate]()
        own = dict[str, list[Predicate]]()
        claims = dict[str, tuple[BoundObligation, ...]]()
        answers: dict[str, LivenessResult] = {}
        if not groups:
            return answers, None, own
        name = groups[0].name

        def run_check() -> None:
            for each in groups:
                first = len(predicates)
                claims[each.name] = claims_of(each, self.model, self._choices, predicates, through)
                own[each.name] = predicates[first:]
            runs = FairRuns.of(self.run, tuple(own), tuple(predicates), self._monitor)
            self._unseen[name] = runs.code.program.may_meet
            truths = runs.truths()
            self._met(name, truths.errors)
            with closing(Obligations(runs, truths, list(chain(*claims.values())))) as checker:
                for each in groups:
                    if self._is_enough():
                        return
                    self._monitor.about = each.name
                    needs = self._needs((through or each).name)
                    answer = checker.answer(len(each.obligations), claims[each.name], needs)
                    answers[each.name] = answer
                    if answer.broken is not None:
                        self._broken.add(each.name)

        reason = self._within_limits(name, run_check)
        return answers, reason, own

    # --- errors ---

    def error(self, kind: ErrorKind) -> PropertyResult:
        """Return the result for one kind of runtime error, from the search or the later checks."""
        result = self.run.error(kind)
        late, early = self.errors.get(kind), result.steps
        if late is None or (early is not None and early < late):
            return self._unless_cut(result)
        if early == late and result.reason == IN_INIT:
            return result
        traced = self.run.in_time(lambda: self._traced_error(kind, late, met_early=early == late))
        return traced or PropertyResult(kind, kind, Verdict.FAILS, late, reason=NoTimeForTrace())

    def _traced_error(self, kind: ErrorKind, late: int, *, met_early: bool) -> PropertyResult:
        """Return the result, with a trace, for an error that these checks met at depth `late`.

        Raises OutOfTime.
        """
        stepper = self._stepper
        goal = self.run.error_goal(kind, late, stepper.program.events)
        if not met_early:
            goal = Goal(late, goal.checking)
        backtracker = Backtracker(
            stepper, self.run.explored, least=self.run.options.least, mappings=self._mappings
        )
        try:
            path = backtracker.path_to(goal)
        except StatesLost:
            return PropertyResult(kind, kind, Verdict.FAILS, late, reason=TraceLost())
        own = len(self.model.properties)
        later = [
            (each, self._evaluated[each.number - own][1])
            for each in stepper.check(path.last)
            if each.what == record.STATE_PROPERTY and each.number >= own
        ]
        failure, where = self.run.explain(kind, path, later, expanded=goal.expanding is not None)
        return PropertyResult(
            kind, kind, Verdict.FAILS, late, path.trace, failure=failure, reason=where
        )

    def _unless_cut(self, result: PropertyResult) -> PropertyResult:
        """Turn a "no runtime error" result into undecided if an unfinished check could raise it."""
        may_be = any(result.kind in kinds for kinds in self._unseen.values())
        if may_be and result.verdict is Verdict.HOLDS:
            return evolve(result, verdict=Verdict.UNDECIDED, reason=self.cut)
        return result

    @cached_property
    def _stepper(self) -> Stepper:
        """A stepper that also evaluates the predicates and mappings checked here."""
        predicates = tuple(predicate for predicate, _ in self._evaluated)
        write = partial(lower_claims, self.model, predicates, detailed=True)
        return Stepper(self.model, self.run.shape, write)


def _liveness_result(each: Liveness, answer: LivenessResult) -> PropertyResult:
    if answer.unclear:
        return PropertyResult(each.name, "liveness", Verdict.UNDECIDED, reason=Undecided.NO_VALUE)
    if isinstance(answer.broken, TraceOmitted):
        verdict, steps = answer.broken.verdict, answer.broken.steps
        reason = TraceTooLong(steps) if answer.broken.too_long else None
        return PropertyResult(each.name, "liveness", verdict, steps, reason=reason)
    return liveness_result(each, answer.broken, answer.coverage)
