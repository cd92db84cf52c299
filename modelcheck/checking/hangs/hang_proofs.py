"""Decides the goals that a `limit` has left in doubt, by proofs that need no limit.

After a complete search that has reached a limit, the first row that applies gives the verdict:

    the search found               and then                                  verdict
    a hang that relies on no limit                                           violated
    anything else                  the exact graph has no cycle (`loops/`)   holds, without limits
                                   and none that meets the assumptions       undecided
    a hang at a limit              that limit cannot affect the goal         violated
                                   a trap is proved (`traps/`)               violated
    anything else                  a loop is proved (`loops/`)               violated
                                   a loop replays, but is not proved         undecided, with its run
    a hang at a limit                                                        undecided
    no hang                        a cycle is not confirmed (`doubts.py`)    undecided, with its run
                                   the exact graph has a cycle               undecided
                                   a runtime error may hide a loop           undecided
                                   a limit has stopped a finite fault        undecided
                                   the deadline ends the attempts            undecided
                                   nothing                                   holds within the limits

The table is the same for each property that has goals (`core/analysis/goals.py`). For `always
possible`, a dead end takes the place of a cycle and of a loop. Its last row only says that no hang
was found. That suffices for the variants of a check, of which a violation matters. For a liveness
property of a user's check, `goal_verdicts.py` replaces the rows after the proved loop.

The rows exclude one another up to the proved loop, so the work may come in any order. A hang at a
limit is often real, and to refute is cheaper than to fail at a proof. So the first proof of such a
goal gives up early, and the full attempt waits for the trap and the loop.
"""

from __future__ import annotations

from collections.abc import Container
from functools import partial

from attrs import evolve

from modelcheck.checking.hangs.loops.find import BeyondLimits, is_open, may_loop
from modelcheck.checking.hangs.loops.found import FoundLoop
from modelcheck.checking.hangs.refined_goals import (
    has_verdict_on_goals,
    with_liveness,
    with_refinements,
)
from modelcheck.checking.hangs.runs_to_limits import runs_to_limits
from modelcheck.checking.hangs.shared_budget import SharedBudget
from modelcheck.core.model.model import Liveness, Property
from modelcheck.core.results.beyond_limits import finite_faults_at_limit
from modelcheck.core.results.expectations import matters, with_results
from modelcheck.core.results.outcome import AtLimit, Coverage, Outcome, PropertyResult, Verdict
from modelcheck.core.results.reasons import MayFailBeyond, Reason, Stopped, UndecidedReason
from modelcheck.core.results.trace import Trace
from modelcheck.core.results.without_limits import OUT_OF_WORK, WithoutLimits
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference.blocked import is_stuck
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import listing
from modelcheck.support.limits import INTERRUPTION, Stop


def with_hang_proofs(
    outcome: Outcome, options: SearchOptions, deadline: Deadline, too_large: Container[str] = ()
) -> Outcome:
    """Apply the table to the results that matter. This is free if no limit was reached.

    too_large  the properties whose proofs are known to need more than their budget
    """
    hangs = HangProofs(outcome, options, deadline)
    hangs.prove(too_large)
    hangs.seek_traps()
    hangs.refute_given_up()
    hangs.prove_given_up()
    hangs.seek_loops()
    return hangs.outcome()


class HangProofs:
    """Applies the table in steps, which `with_hang_proofs` lists. Any of them may be left out.

    unsearched  the goals that a plain search has not decided. No sign of a loop is known for them
    """

    def __init__(
        self,
        outcome: Outcome,
        options: SearchOptions,
        deadline: Deadline,
        unsearched: Container[str] = (),
    ) -> None:
        self._searched = outcome
        self._options = options
        self._deadline = deadline
        is_limited = outcome.complete and bool(outcome.reached_limits)
        self._outcome = outcome = with_liveness(outcome) if is_limited else outcome
        self._results = {
            result.name: result
            for result in (outcome.results if is_limited else ())
            if _is_wanted(outcome, result, options)
        }
        is_brief = options.loops_of is not None
        self._open = {
            name: BeyondLimits(
                outcome,
                result,
                options.cache,
                deadline,
                is_brief=is_brief,
                is_searched=name not in unsearched,
            )
            for name, result in self._results.items()
            if seeks_loop(outcome, result, options)
        }
        self._unproved: dict[str, WithoutLimits] = {}
        self._for_proofs = SharedBudget()
        self._for_loops = SharedBudget()
        self._hurried_traps: set[str] = set()

    def outcome(self, stop: Stop = INTERRUPTION) -> Outcome:
        """Return the outcome so far. A goal that is still open does not hold, because of `stop`."""
        if not self._results:
            return self._searched
        found = dict(self._results)
        for name in self._unfinished():
            if found[name].verdict is Verdict.HOLDS:
                found[name] = undecided(found[name], Stopped((stop,)))
        examined = self._outcome
        results = tuple(found.get(result.name, result) for result in examined.results)
        return with_refinements(self._searched, with_results(examined, results))

    def _unfinished(self) -> list[str]:
        return list(self._open)

    @property
    def has_open_goals(self) -> bool:
        """True if `seek_loops` has work."""
        return bool(self._open)

    @property
    def has_hangs_at_limits(self) -> bool:
        """True if `seek_traps` has work."""
        return any(result.at_limit is not None for result in self._results.values())

    @property
    def has_given_up(self) -> bool:
        """True if `refute_given_up` or `prove_given_up` has work."""
        return any(beyond.has_given_up for beyond in self._open.values())

    def prove(self, too_large: Container[str] = ()) -> None:
        """Try to prove each open goal, unless that is known to be in vain."""
        for name in list(self._open):
            if name in too_large:
                self._unproved[name] = OUT_OF_WORK
                continue
            prop = self._outcome.check.model.property(name)
            # A hang counts only if a fair run without limits meets its assumption.
            assumes = isinstance(prop, Liveness) and any(line.assumed for line in prop.obligations)
            self._prove(
                name, gives_up_early=self._results[name].at_limit is not None and not assumes
            )

    def seek_traps(self) -> None:
        """Try to show that each hang at a limit lasts with every limit."""
        budget = SharedBudget()
        for name, result in list(self._results.items()):
            if result.at_limit is not None:
                if not budget.grants_all:
                    self._hurried_traps.add(name)
                self._seek_trap(name, budget)

    def _seek_trap(self, name: str, budget: SharedBudget) -> None:
        result = self._results[name]
        trapped = _with_trap(self._outcome, result, self._options, self._deadline, budget)
        self._results[name] = trapped
        if trapped.is_refuted:
            self._open.pop(name, None)

    def refute_given_up(self) -> None:
        """Look for a loop where a proof has given up early."""
        for name, beyond in list(self._open.items()):
            if beyond.has_given_up and (found := beyond.find_proved_loop(self._for_loops)):
                self._settle(as_violation(self._results[name], found, []))

    def prove_given_up(self) -> None:
        """Try those proofs again, in full."""
        for name in [name for name, beyond in self._open.items() if beyond.has_given_up]:
            self._prove(name, gives_up_early=False)

    def seek_loops(self) -> None:
        """Look for a loop or a sign of one, and give each open goal its verdict."""
        for name, beyond in list(self._open.items()):
            runs = partial(self._runs_to_limits, name)
            found = beyond.find_loop(
                self._unproved_of(name), self._for_loops, runs, may_pass=self._may_pass(name)
            )
            self._settle(self._after_loops(self._results[name], found))

    def _runs_to_limits(self, name: str) -> list[Trace] | None:
        return runs_to_limits(self._outcome, name, self._options, self._deadline)

    def _unproved_of(self, name: str) -> WithoutLimits:
        return self._unproved.get(name, WithoutLimits("no proof was tried"))

    def _may_pass(self, name: str) -> bool:
        """Return true if a goal may pass that the table above would leave undecided."""
        return False

    def _after_loops(
        self, result: PropertyResult, found: FoundLoop | WithoutLimits
    ) -> PropertyResult:
        """Return the result of a property that is not proved and has no trap."""
        limits, deadline = self._outcome.reached_limits, self._deadline
        if isinstance(found, FoundLoop):
            return as_violation(result, found, limits)
        result = evolve(result, without_limits=found)
        stopped = finite_faults_at_limit(self._outcome)
        if result.verdict is not Verdict.HOLDS:
            return result
        # With more time the check might fail, and a pass must not depend on the machine.
        if deadline.is_over():
            return undecided(result, Stopped((deadline.reason,)))
        if not (found.may_fail or stopped):
            return result
        why = f"it stops {listing(stopped)}, and {found.why}" if stopped else found.why
        return undecided(result, MayFailBeyond(tuple(limits), why))

    def _prove(self, name: str, *, gives_up_early: bool) -> None:
        result = self._results[name]
        attempt = self._open[name].prove(self._for_proofs, gives_up_early=gives_up_early)
        if attempt.is_proved:
            prop = self._outcome.check.model.property(name)
            coverage = _coverage(prop, result.coverage, is_triggered=attempt.is_triggered)
            holding = PropertyResult(name, result.kind, Verdict.HOLDS, coverage=coverage)
            self._settle(evolve(holding, without_limits=attempt))
        elif attempt.is_vacuous:
            reason = UndecidedReason.UNMET_ASSUMPTION
            self._settle(PropertyResult(name, result.kind, Verdict.UNDECIDED, reason=reason))
        else:
            self._unproved[name] = attempt

    def _settle(self, result: PropertyResult) -> None:
        self._results[result.name] = result
        del self._open[result.name]


def seeks_loop(outcome: Outcome, result: PropertyResult, options: SearchOptions) -> bool:
    """Return true if a property is examined in the design without limits."""
    if options.loops_of is None:
        return _is_wanted(outcome, result, options) and is_open(outcome, result)
    is_chosen = result.name in options.loops_of
    return is_chosen and _is_wanted(outcome, result, options) and may_loop(outcome, result)


def _is_wanted(outcome: Outcome, result: PropertyResult, options: SearchOptions) -> bool:
    is_asked_for = matters(outcome.check, result.name) or result.name in options.until
    return is_asked_for and has_verdict_on_goals(outcome.check.model, result)


def undecided(result: PropertyResult, reason: Reason) -> PropertyResult:
    """Take back the verdict of a goal that holds in the search."""
    return evolve(result, verdict=Verdict.UNDECIDED, reason=reason, is_pending_at_limit=False)


def _coverage(
    prop: Property, searched: tuple[Coverage, ...], *, is_triggered: bool
) -> tuple[Coverage, ...]:
    """Return the coverage of a proved property, given whether its proof has met a trigger."""
    lines = prop.obligations if isinstance(prop, Liveness) else ()
    if not searched:  # the search has found a hang at a limit, or no run for an assumption
        untriggered = Coverage(chosen=True, triggered=False, needed=True)
        return () if is_triggered else (untriggered,) * len(lines)
    if not is_triggered or any(seen.triggered for seen in searched):
        return searched
    # After its premise, a run may meet the assumption only beyond the limit.
    pairs = zip(lines, searched, strict=True)
    return tuple(evolve(seen, triggered=line.has_assumed_premise) for line, seen in pairs)


def as_violation(result: PropertyResult, found: FoundLoop, limits: list[str]) -> PropertyResult:
    """Give a result the run of a loop. If that is not proved, the mark leaves it undecided."""
    loop, trace = found.loop, found.trace
    # A run that has come to its end beyond a limit is a loop without steps.
    has_ended = not (trace.loops or found.is_assumed) and is_stuck(
        Semantics(loop.model), trace.states[-1]
    )
    verdict = Verdict.BLOCKS if has_ended else Verdict.LIVELOCKS
    return PropertyResult(
        result.name,
        result.kind,
        Verdict.FAILS if result.kind == "always possible" else verdict,
        steps=len(trace.steps),
        trace=evolve(trace, shift=loop.growth),
        part=found.part,
        binding=found.binding,
        coverage=result.coverage,
        loop_fairness=loop.fairness,
        shortest=False,
        at_limit=None if loop.is_proved else result.at_limit or AtLimit(tuple(limits)),
        is_beyond_limits=loop.is_proved,
        endless_loop=loop,
    )


def _with_trap(
    outcome: Outcome,
    marked: PropertyResult,
    options: SearchOptions,
    deadline: Deadline,
    budget: SharedBudget,
) -> PropertyResult:
    """Return a hang at a limit as a violation if it has a trap, and else say why it has none."""
    from modelcheck.checking.hangs.traps.find import FoundTrap, find_trap
    from modelcheck.checking.hangs.traps.other_hangs import further_candidates, unrelated_hang

    assert marked.at_limit is not None
    if (unrelated := unrelated_hang(outcome, marked, options, deadline)) is not None:
        return unrelated
    most_bytes = options.limits.memory
    found = find_trap(outcome, marked, deadline, most_bytes, budget)
    if isinstance(found, FoundTrap):
        return found.result_for(marked)
    for candidate in further_candidates(outcome, marked, options, deadline):
        other = find_trap(outcome, candidate, deadline, most_bytes, budget)
        if isinstance(other, FoundTrap):
            return other.result_for(candidate)
    return evolve(marked, at_limit=evolve(marked.at_limit, no_trap=found.reason))
