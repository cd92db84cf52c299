"""Finds the trap of a missed goal. The package's docstring says why a trap decides a check.

The solver is imported on first use, so that a check without a hang does not pay for it.
"""

from __future__ import annotations

from contextlib import suppress
from functools import cache, partial
from typing import TYPE_CHECKING

from attrs import evolve

from modelcheck.checking.hangs.shared_budget import SharedBudget, why_over
from modelcheck.checking.hangs.traps.opening import (
    CannotOpen,
    Opening,
    opened,
    require_design_of_file,
)
from modelcheck.checking.hangs.traps.settling import later_states, settled
from modelcheck.core.analysis.dependencies import positions_read
from modelcheck.core.model.model import AlwaysPossible, Liveness, Model
from modelcheck.core.model.open_model import OpenModel
from modelcheck.core.model.values import State
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.core.results.trace import Trace
from modelcheck.core.results.trap import Trap
from modelcheck.engines.reference.blocked import missed_goal, pending_since, violated_obligation
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.recursion import deep_recursion
from modelcheck.support.stopping import OutOfTime, WorkLimit

if TYPE_CHECKING:
    from modelcheck.engines.solver.trap.budget import Budget
    from modelcheck.engines.solver.trap.closure import Closure
    from modelcheck.engines.solver.trap.prover import Start, TrapGoal

_SOLVER_WORK = 10_000_000
"""For all queries about one missed goal, in Z3's units: about ten seconds.

Most traps take a tenth of it. The largest of the shipped protocols takes three quarters, with its
description and its point of no return."""

_EXPLANATION_WORK = 2_000_000
"""The same if the verdict is known, and the trap only explains it."""

_OWN_WORK = 400_000
"""For the interpreter and the encoding, in the units of `WorkLimit`."""


@frozen
class FoundTrap:
    """A proved trap, and a finite run of the check's own model whose last state lies in it.

    since  the step of the run after which the goal is known to be missed, whatever the limits
    """

    trap: Trap
    trace: Trace
    since: int

    def result_for(self, marked: PropertyResult) -> PropertyResult:
        """Return the violation that takes the place of the hang at a limit."""
        verdict = marked.verdict
        if marked.kind == "liveness":
            verdict = Verdict.LIVELOCKS if self.trap.unfair else Verdict.BLOCKS
        return evolve(
            marked,
            verdict=verdict,
            steps=self.since,
            trace=self.trace,
            shortest=marked.shortest and (verdict, self.since) == (marked.verdict, marked.steps),
            at_limit=None,
            trap=self.trap,
            is_beyond_limits=True,
        )


@frozen
class NoTrap:
    """Why no trap is proved, as a sentence without a full stop: "`consume` may reach the goal"."""

    reason: str


@deep_recursion()
def frozen_guards(outcome: Outcome, result: PropertyResult, deadline: Deadline) -> Trap | None:
    """Explain a blocked goal that relies on no limit; None if no trap is found with little work.

    The trap is about the last state of the result's trace, so continue that to its end first.
    """
    model = outcome.check.model
    if not result.is_blocked or _obstacle(model, result) is not None:
        return None
    assert result.trace is not None
    with suppress(MemoryError):  # also from the import
        from modelcheck.engines.solver.trap.budget import Budget, Unproved
        from modelcheck.engines.solver.trap.prover import Prover, proving

        budget = Budget(_EXPLANATION_WORK, deadline)
        limit = WorkLimit(deadline.is_over, _OWN_WORK // 4)
        with suppress(Unproved, OutOfTime), limit.applied(), proving():
            prover = Prover(model, OpenModel(model, {}), _goal(model, model, result), budget)
            return prover.explanation(_start(model, result.trace.states[-1], only_fair=False))
    return None


@deep_recursion()
def find_trap(
    outcome: Outcome,
    result: PropertyResult,
    deadline: Deadline,
    most_bytes: int | None = None,
    shared: SharedBudget | None = None,
) -> FoundTrap | NoTrap:
    """Continue the trace of a hang at a limit, and prove that no higher limit can end it.

    most_bytes  the limit on the solver's memory; None for its default
    """
    check = outcome.check
    if not isinstance(check, LoadedCheck):
        return NoTrap("the check does not come from a file")
    try:
        with WorkLimit(deadline.is_over, _OWN_WORK).applied():
            if (obstacle := _obstacle(check.model, result)) is not None:
                return NoTrap(obstacle)
            assert result.trace is not None
            run = Trace(result.trace.states, result.trace.steps)
            if (complaint := replay(check.model, run)) is not None:
                return NoTrap(f"the trace is no run of the model: {complaint}")
            require_design_of_file(check, result.name)
            marked = evolve(result, trace=run)
            return _within(shared or SharedBudget(), check, marked, deadline, most_bytes)
    except CannotOpen as error:
        return NoTrap(str(error))
    except MemoryError:
        return NoTrap("there is too little memory for the solver")
    except OutOfTime:
        return NoTrap(why_over(deadline).value if deadline.is_over() else "the model is too large")


def _obstacle(model: Model, result: PropertyResult) -> str | None:
    """Return why a result can have no trap, if that is known without the solver."""
    claim = model.find_property(result.name)
    if not isinstance(claim, Liveness | AlwaysPossible):
        return "only a `liveness` or `always possible` property can have a trap"
    if model.constraint is not None:
        return "the check has a `constraint`"
    if (is_goal := missed_goal(model, result)) is None or result.trace is None:
        return "there is no trace"
    is_pending = not is_goal(result.trace.states[-1])
    if isinstance(claim, Liveness):
        obligation = violated_obligation(claim, result)
        assert obligation is not None
        if obligation.assumed:
            return "a run in a trap may not meet the assumption after `if`"
        since = pending_since(obligation, result)
        is_pending = since == 0 if obligation.kind == "eventually" else since is not None
    return None if is_pending else "the goal is not pending at the end of the run"


def _within(
    shared: SharedBudget,
    check: LoadedCheck,
    result: PropertyResult,
    deadline: Deadline,
    most_bytes: int | None,
) -> FoundTrap | NoTrap:
    from modelcheck.engines.solver.trap.budget import Budget

    budget = Budget(granted := shared.grant(_SOLVER_WORK), deadline, most_bytes)
    found = None
    try:
        return (found := _proved(check, result, budget))
    finally:
        if not isinstance(found, FoundTrap):
            shared.charge(granted - budget.work, _SOLVER_WORK)


def _proved(check: LoadedCheck, result: PropertyResult, budget: Budget) -> FoundTrap | NoTrap:
    """Try a trap for all actions, and then one for the fair ones."""
    from modelcheck.checking.hangs.traps.way_out import has_way_out
    from modelcheck.engines.solver.trap.budget import GaveUp, Unproved
    from modelcheck.engines.solver.trap.prover import Prover, TooNarrow, proving

    model = check.model
    is_goal = missed_goal(model, result)
    assert is_goal is not None and result.trace is not None
    read = positions_read(_goal(model, model, result).lines)

    @cache
    def prover_for(opening: Opening) -> Prover:
        open_model = opened(check, result.name, opening)
        prover = Prover(model, open_model, _goal(model, open_model.model, result), budget)
        prover.require_relaxing_limits()
        return prover

    def closure_of(start: Start, opening: Opening) -> tuple[Prover, Closure]:
        """Each round opens more, and a model has only so many actions and bounds."""
        try:
            prover = prover_for(opening)
            return prover, prover.trap(start)
        except TooNarrow as narrow:
            if any(not isinstance(b.value, int) or b in opening.bounds for b in narrow.bounds):
                raise
            wider = Opening(
                opening.actions | set(narrow.actions), (*opening.bounds, *narrow.bounds)
            )
            try:
                return closure_of(start, wider)
            except CannotOpen:
                if narrow.bounds:  # the advice about the type helps more
                    raise narrow from None
                raise

    def start_after(run: Trace, *, only_fair: bool) -> Start:
        way_out = partial(has_way_out, check, result, run, budget.deadline, only_fair=only_fair)
        return _start(model, run.states[-1], only_fair=only_fair)._replace(has_way_out=way_out)

    def is_blocked_after(run: Trace, opening: Opening) -> bool:
        """The trap that is already proved stays, even if this runs out of work."""
        with suppress(Unproved, CannotOpen, OutOfTime, MemoryError), proving():
            closure_of(start_after(run, only_fair=False), opening)
            return True
        return False

    reason = ""
    for only_fair in _kinds(model, result):
        trace = settled(model, result.trace, is_goal, read, only_fair=only_fair)
        start = start_after(trace, only_fair=only_fair)
        opening = Opening(_stopped_actions(model, start.state))
        try:
            with proving():
                prover, closure = closure_of(start, opening)
                trap = prover.described(closure)
        except GaveUp as gave_up:
            return NoTrap(reason or str(gave_up))
        except Unproved as unproved:
            reason = str(unproved)
            continue
        since = len(trace.steps)
        # The run was continued to find the trap. Its point of no return may be the search's own.
        is_continued = result.is_blocked and not trap.unfair and since > len(result.trace.steps)
        if is_continued and is_blocked_after(result.trace, opening):
            since = len(result.trace.steps)
        return FoundTrap(trap, trace, since)
    return NoTrap(reason)


def _start(model: Model, state: State, *, only_fair: bool) -> Start:
    from modelcheck.engines.solver.trap.prover import Start

    return Start(state, only_fair, partial(later_states, model, state, only_fair=only_fair))


def _stopped_actions(model: Model, state: State) -> frozenset[str]:
    semantics = Semantics(model)
    names = (action.name for action in model.actions if not action.fault)
    return frozenset(name for name in names if semantics.limits_of(name, state))


def _kinds(model: Model, result: PropertyResult) -> list[bool]:
    """Return for each attempt whether it is about the fair actions only."""
    has_unfair = any(action.fairness is None and not action.fault for action in model.actions)
    if not (has_unfair and isinstance(model.property(result.name), Liveness)):
        return [False]
    # From the loop of a livelock, the search has found a way to the goal.
    return [True] if result.verdict is Verdict.LIVELOCKS else [False, True]


def _goal(searched: Model, model: Model, result: PropertyResult) -> TrapGoal:
    """Return the missed goal as `model` has it, which is the searched model or its open one."""
    from modelcheck.engines.solver.trap.prover import TrapGoal

    own, claim = searched.property(result.name), model.property(result.name)
    if isinstance(claim, AlwaysPossible):
        return TrapGoal(claim.parts, (), ())
    assert isinstance(own, Liveness) and isinstance(claim, Liveness)
    violated = violated_obligation(own, result)
    pairs = zip(own.obligations, claim.obligations, strict=True)
    line = next(line for searched_line, line in pairs if searched_line is violated)
    return TrapGoal((line.goal,), line.binders, result.binding)
