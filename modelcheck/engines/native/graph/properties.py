"""Checks `always possible`, `refines` and liveness after the search.

These properties take further passes over the stored states. Liveness and `always possible` need a
complete search with all states in this machine's memory, and are undecided otherwise. The steps of
a refinement are checked on whatever has been searched.

The passes evaluate expressions that the search did not, so they can meet further runtime errors.
`GraphChecker.error` reports the nearer of the search's error (`early`) and theirs (`late`).
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager
from functools import cached_property, partial
from itertools import chain
from typing import TypeAlias

from attrs import evolve

from modelcheck.core.analysis.limits import any_held_back
from modelcheck.core.model.model import (
    ERROR_KINDS,
    AlwaysPossible,
    ErrorKind,
    Invariant,
    Liveness,
    Refinement,
)
from modelcheck.core.results import reasons
from modelcheck.core.results.control import ANY_VIOLATION, Control
from modelcheck.core.results.obligations import as_reported, refined_liveness_result
from modelcheck.core.results.outcome import KINDS, VIOLATED, PropertyResult, Verdict
from modelcheck.core.results.reasons import (
    IN_INIT,
    Evaluated,
    NotAStep,
    NoTimeForTrace,
    NotInitial,
    Reason,
    TraceLost,
    UndecidedReason,
    Where,
    in_property,
)
from modelcheck.core.results.trace import Trace
from modelcheck.engines.native import record
from modelcheck.engines.native.budget import Budget, OutOfMemory
from modelcheck.engines.native.engine import NativeRun
from modelcheck.engines.native.graph.claims import BoundObligation, Choices, claims_of
from modelcheck.engines.native.graph.liveness import FairRuns, Obligations
from modelcheck.engines.native.lower.claims import Predicate, lower_claims
from modelcheck.engines.native.lower.mapping import evaluated
from modelcheck.engines.native.passes.monitor import PassMonitor
from modelcheck.engines.native.passes.possible import (
    as_invariant,
    compile_possible,
    nearest_dead_end,
)
from modelcheck.engines.native.search.marks import Goal, StatesLost
from modelcheck.engines.native.search.stepper import Stepper
from modelcheck.engines.native.search.store import RebuildStopped
from modelcheck.engines.native.search.trace import Backtracker
from modelcheck.engines.native.tier_up import stop_optimising
from modelcheck.support.limits import INTERRUPTION, Stop, StopReason
from modelcheck.support.stopping import OutOfTime, stopping_when

_LEAST_SECONDS = 0.3
"""The time that these checks still get after the search has used up the time limit."""

_Late: TypeAlias = AlwaysPossible | Refinement | Liveness


class GraphChecker:
    """Checks the liveness, `always possible` and `refines` properties of a finished search.

    The constructor does the work, and leaves the results in `results`.

    Properties that are checked together share one entry of `_unseen`, under the name of the first.
    It begins with all kinds of error, is narrowed to those that the compiled code can raise
    (`may_meet`), and is deleted by `_met`. So what remains is what a check may have missed.

    choices  enumerates the values of an obligation's bound variables
    seconds  the time that the checks took

    Raises Unsupported.
    """

    def __init__(self, run: NativeRun, choices: Choices) -> None:
        self.run = run
        self.model = run.model
        self._choices = choices
        self.results: dict[str, PropertyResult] = {}
        self.errors: dict[ErrorKind, int] = {}
        """For each kind of runtime error that these checks met, its least depth."""
        self.cut: Reason | None = None
        """The reason why some check did not finish, if any."""
        self._unseen: dict[str, frozenset[ErrorKind]] = {}
        """For each property not yet evaluated in every state, the runtime errors it could raise."""
        self._properties = [prop for prop in self.model.properties if isinstance(prop, _Late)]
        self._evaluated = {prop.name: list[tuple[Predicate, Where]]() for prop in self._properties}
        """For each property, the predicates that may have raised runtime errors."""
        self._mappings: list[str] = []
        began = time.monotonic()
        control = Control(run.control.deadline.at_least(_LEAST_SECONDS), run.control.forward)
        self._monitor = PassMonitor(control, run.explored.snapshot)
        self._check_all()
        self.seconds = time.monotonic() - began

    def _check_all(self) -> None:
        # There is no store if the search lacked the memory even to begin.
        if self.run.explored.store is None:
            assert self.run.why_incomplete is not None
            self._undecided(self.run.why_incomplete, *self._properties)
            return
        possible = [prop for prop in self._properties if isinstance(prop, AlwaysPossible)]
        if possible and not self._lacks_graph(*possible):
            self._within_limits(possible, partial(self._possible, possible))
        liveness = [prop for prop in self._properties if isinstance(prop, Liveness)]
        if liveness and not self._lacks_runs(*liveness):
            # Those in `until` come first, because their violations may make the rest unnecessary.
            liveness.sort(key=lambda prop: prop.name not in self.run.options.until)
            self._within_limits(liveness, partial(self._liveness, liveness))
        for prop in self._properties:
            if isinstance(prop, Refinement):
                self._check_refinement(prop)

    def _undecided(self, reason: Reason, *properties: _Late) -> None:
        for prop in properties:
            result = PropertyResult(prop.name, KINDS[type(prop)], Verdict.UNDECIDED, reason=reason)
            self.results[prop.name] = result

    def _lacks_graph(self, *properties: _Late) -> bool:
        """Return true if the graph is incomplete, on disk or on other machines.

        In that case, record the given properties as undecided.
        """
        reason = self.run.why_incomplete
        elsewhere = self.run.explored.elsewhere
        if reason is None and not self.run.explored.is_in_memory:
            on_disk = reasons.NeedsAllInMemory(self.run.store.budget)
            reason = on_disk if elsewhere is None else elsewhere.reason
            for prop in properties:
                self.cut = reason
                self._unseen[prop.name] = frozenset(ERROR_KINDS)
        if reason is not None:
            self._undecided(reason, *properties)
        return reason is not None

    def _lacks_runs(self, *properties: Refinement | Liveness) -> bool:
        """Do as `_lacks_graph`, but also if the constraint has cut off runs."""
        if not self.run.explored.counts.outside:
            return self._lacks_graph(*properties)
        self._undecided(UndecidedReason.CONSTRAINED, *properties)
        return True

    def _is_enough(self) -> bool:
        """Return true if everything named in the `until` option has been found violated."""
        wanted = self.run.options.until
        return bool(wanted) and ANY_VIOLATION not in wanted and all(map(self._is_violated, wanted))

    def _is_violated(self, name: str) -> bool:
        is_violated = name in self.results and self.results[name].verdict in VIOLATED
        return is_violated or self.run.is_seen(name)

    def _within_limits(self, properties: Sequence[_Late], run_check: Callable[[], None]) -> None:
        """Check properties together. If a limit ends that, those without a result are undecided.

        No progress is reported while code is compiled, so the user may interrupt at that point.
        """
        self._monitor.about = about = properties[0].name
        self._unseen[about] = frozenset(ERROR_KINDS)
        deadline = self._monitor.control.deadline
        try:
            self._monitor.check()
            budget = Budget(deadline, self.run.store.budget)
            with budget.applied(), stopping_when(self._monitor.is_over):
                run_check()
            return
        except OutOfTime, RebuildStopped:
            stop = deadline.reason
        except OutOfMemory:
            stop = Stop(StopReason.MEMORY, self.run.store.budget)
        except StatesLost as lost:
            stop = deadline.reason if self._monitor.is_over() else lost.stop
        except KeyboardInterrupt:
            # If the caller has asked to stop, the results so far are kept.
            if not deadline.is_interrupted():
                raise
            stop = deadline.reason
        if stop == INTERRUPTION:
            stop_optimising()
        self.cut = reasons.Stopped((stop,))
        self._undecided(self.cut, *(prop for prop in properties if prop.name not in self.results))

    def _met(self, name: str, errors: dict[ErrorKind, int]) -> None:
        """Record that a property was evaluated in every state, and the runtime errors it raised.

        `errors` has the least depth of each kind. Raises OrderMatters if symmetry reduction may
        have hidden other errors behind these.
        """
        self.run.check_order(errors)
        del self._unseen[name]
        for kind, steps in errors.items():
            self.errors[kind] = min(steps, self.errors.get(kind, steps))

    # --- always possible ---

    def _possible(self, properties: list[AlwaysPossible]) -> None:
        """Decide all `always possible` properties, and put their results into `results`."""
        run = self.run
        name = properties[0].name
        config = run.config
        threads = run.options.threads
        search_steps = run.prepared.steps
        for prop in properties:
            self._evaluated[prop.name] = [(Predicate(as_invariant(prop)), in_property(prop.name))]
        code = run.compiled(
            ("always possible", config, threads),
            lambda model: compile_possible(model, properties, config, threads, search_steps),
        )
        self._unseen[name] = code.program.may_meet
        with code.passes(run.store, self._monitor) as passes:
            truths = code.truths(run.explored, passes)
            self._met(name, truths.errors)
            for number, prop in enumerate(properties):
                result = partial(PropertyResult, prop.name, "always possible")
                if number in truths.unclear:
                    self._undecided(UndecidedReason.NO_VALUE, prop)
                elif goal := nearest_dead_end(run.explored.levels, truths.maps[number], passes):
                    is_unseen = run.is_unseen(prop.name, goal.steps, Verdict.FAILS)
                    trace = None if is_unseen else run.path_to(goal).trace
                    self.results[prop.name] = result(Verdict.FAILS, goal.steps, trace)
                elif run.explored.counts.outside:
                    self._undecided(UndecidedReason.CONSTRAINED, prop)
                else:
                    self.results[prop.name] = result(Verdict.HOLDS)

    # --- refines ---

    def _check_refinement(self, refinement: Refinement) -> None:
        """Check a refinement's steps and then, if it claims that, the abstract model's liveness."""
        if self._is_enough():
            self._undecided(UndecidedReason.ENDED_EARLY, refinement)
            self._unseen[refinement.name] = frozenset(ERROR_KINDS)
            self.cut = UndecidedReason.ENDED_EARLY
            return
        self._within_limits([refinement], partial(self._mapped_steps, refinement))
        has_valid_steps = self.results[refinement.name].verdict is Verdict.HOLDS
        if has_valid_steps and refinement.liveness and not self._lacks_runs(refinement):
            claimed = (p for p in refinement.abstract.properties if isinstance(p, Liveness))
            if liveness := [evolve(p, name=f"{refinement.name}.{p.name}") for p in claimed]:
                # Otherwise HOLDS would remain if a limit ended the liveness check.
                del self.results[refinement.name]
                self._within_limits(
                    [refinement], partial(self._abstract_liveness, refinement, liveness)
                )

    def _mapped_steps(self, refinement: Refinement) -> None:
        """Check that the initial states and steps map to those of the abstract model."""
        run = self.run
        config = run.config
        threads = run.options.threads
        search_steps = run.prepared.steps
        where = Where(Evaluated.MAPPING, refinement.name)
        self._evaluated[refinement.name] = [(Predicate(evaluated(refinement)), where)]
        self._mappings.append(refinement.name)
        from modelcheck.engines.native.passes.refinement import RefinementChecker

        code = run.compiled(
            ("refines", refinement.name, config, threads),
            lambda model: RefinementChecker(model, refinement, config, threads, search_steps),
        )
        self._unseen[refinement.name] = code.mapped.program.may_meet
        with code.passes(run.store, self._monitor) as passes:
            refined = code.check(run.explored, passes)
        self._met(refinement.name, refined.errors)
        failed = partial(PropertyResult, refinement.name, "refines", Verdict.FAILS)
        # The interpreter finds out later whether a wrong state is in fact outside its types.
        wrong_state = NotInitial(refinement.abstract.name)
        wrong_step = NotAStep(refinement.abstract.name)
        if refined.errors:
            self._undecided(UndecidedReason.NO_VALUE, refinement)
        elif refined.initial is not None:
            state = run.unpack(run.explored.initial_state(refined.initial))
            self.results[refinement.name] = failed(0, Trace((state,), ()), reason=wrong_state)
        elif refined.goal is not None and run.is_untraced(refinement.name, refined.goal.steps):
            self.results[refinement.name] = failed(refined.goal.steps)
        elif refined.goal is not None:
            result, path = run.traced(failed(refined.goal.steps), refined.goal)
            if path is not None:
                # `end` is the offending step, or None if the violation is a state.
                result = evolve(result, reason=wrong_state if path.end is None else wrong_step)
            self.results[refinement.name] = result
        elif run.why_incomplete is not None:
            self._undecided(run.why_incomplete, refinement)
        else:
            self.results[refinement.name] = PropertyResult(
                refinement.name, "refines", Verdict.HOLDS
            )

    # --- liveness ---

    def _liveness(self, properties: list[Liveness]) -> None:
        with self._obligations(properties) as answer:
            for prop in properties:
                if self._is_enough():
                    self._undecided(UndecidedReason.ENDED_EARLY, prop)
                else:
                    self.results[prop.name] = as_reported(prop, answer(prop))

    def _abstract_liveness(self, refinement: Refinement, properties: list[Liveness]) -> None:
        """Check the liveness properties of the abstract model of a refinement with valid steps."""
        with self._obligations(properties, refinement) as answer:
            results = list(map(answer, properties))
        if why := next((r.reason for r in results if r.verdict is Verdict.UNDECIDED), None):
            self._undecided(why, refinement)
        else:
            self.results[refinement.name] = refined_liveness_result(refinement, results)

    @contextmanager
    def _obligations(
        self, properties: Sequence[Liveness], through: Refinement | None = None
    ) -> Iterator[Callable[[Liveness], PropertyResult]]:
        """Evaluate the predicates of liveness properties, and give a function that decides one.

        through  the refinement whose abstract model has the properties, if any
        """
        predicates = list[Predicate]()
        claims = dict[str, tuple[BoundObligation, ...]]()
        assumed = dict[str, tuple[BoundObligation, ...]]()
        triggers = dict[str, tuple[BoundObligation, ...]]()
        for prop in properties:
            first = len(predicates)
            claims[prop.name] = claims_of(prop, self._choices, predicates, through)
            # A line without any choice is reported as vacuous in another way.
            chosen = dict.fromkeys(claim.line for claim in claims[prop.name])
            lines = (prop.obligations[line] for line in chosen)
            runs_of = evolve(prop, obligations=tuple(o.unless_vacuous for o in lines if o.assumed))
            assumed[prop.name] = claims_of(runs_of, self._choices, predicates, through)
            untriggered = tuple(
                o.unless_triggered for o in prop.obligations if o.has_assumed_premise
            )
            triggered = evolve(prop, obligations=untriggered)
            triggers[prop.name] = claims_of(triggered, self._choices, predicates, through)
            where = in_property(prop.name)
            self._evaluated[(through or prop).name] += [(p, where) for p in predicates[first:]]
        name = (through or properties[0]).name
        names = tuple(claims)
        at_limit = None
        held_back = any_held_back(self.model) if any(self.run.stats.at_limits) else None
        if held_back is not None:
            # The search has evaluated the same guards, so this raises no new runtime error.
            at_limit = len(predicates)
            predicates.append(Predicate(Invariant("limit", (held_back,))))
            names += ("limit",)
        runs = FairRuns.of(self.run, names, tuple(predicates), self._monitor)
        self._unseen[name] = runs.code.program.may_meet
        truths = runs.truths()
        self._met(name, truths.errors)

        def answer(prop: Liveness) -> PropertyResult:
            self._monitor.about = prop.name
            result = checker.answer(prop, claims[prop.name], (through or prop).name)
            if result.verdict is Verdict.HOLDS and checker.lines_that_hold(assumed[prop.name]):
                reason = UndecidedReason.UNMET_ASSUMPTION
                return PropertyResult(prop.name, "liveness", Verdict.UNDECIDED, reason=reason)
            if result.verdict is not Verdict.HOLDS:
                return result
            coverage = list(result.coverage)
            doubtful = [n for n, line in enumerate(prop.obligations) if line.has_assumed_premise]
            for line in checker.lines_that_hold(triggers[prop.name]):
                coverage[doubtful[line]] = evolve(coverage[doubtful[line]], triggered=False)
            result = evolve(result, coverage=tuple(coverage))
            if at_limit is None:
                return result
            is_pending = checker.is_pending_in(at_limit, claims[prop.name])
            return evolve(result, is_pending_at_limit=is_pending)

        everything = list(chain(*claims.values(), *assumed.values(), *triggers.values()))
        with closing(Obligations(runs, truths, everything)) as checker:
            yield answer

    # --- errors ---

    def error(self, kind: ErrorKind) -> PropertyResult:
        """Return the result for one kind of runtime error, from the search or the later checks."""
        result = self.run.error(kind)
        late = self.errors.get(kind)
        early = result.steps
        if late is None or (early is not None and early < late):
            return self._unless_cut(result)
        if early == late and result.reason == IN_INIT:
            return result
        traced = self.run.in_time(lambda: self._traced_error(kind, late, met_early=early == late))
        return traced or PropertyResult(kind, kind, Verdict.FAILS, late, reason=NoTimeForTrace())

    def _traced_error(self, kind: ErrorKind, late: int, *, met_early: bool) -> PropertyResult:
        """Return the result, with a trace, for an error that these checks met at depth `late`.

        `met_early` says that the search met this kind of error at the same depth. Only then may the
        trace end with an error in a guard or a step.

        Raises OutOfTime.
        """
        goal = self.run.error_goal(kind, late, self._stepper.program.events)
        if not met_early:
            goal = Goal(late, goal.checking)
        backtracker = Backtracker(self._stepper, self.run.explored, mappings=self._mappings)
        try:
            path = backtracker.path_to(goal)
        except StatesLost:
            return PropertyResult(kind, kind, Verdict.FAILS, late, reason=TraceLost())
        # The stepper numbers the predicates of `_evaluated` after the model's own properties.
        own = len(self.model.properties)
        places = [where for _, where in chain(*self._evaluated.values())]
        later = [
            (step_record, places[step_record.number - own])
            for step_record in self._stepper.check(path.last)
            if step_record.what == record.STATE_PROPERTY and step_record.number >= own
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
        predicates = tuple(predicate for predicate, _ in chain(*self._evaluated.values()))
        write = partial(lower_claims, self.model, predicates, detailed=True)
        return Stepper(self.model, self.run.config, write)
