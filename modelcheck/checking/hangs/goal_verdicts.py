"""The verdict of a liveness property in a user's check, after a search that has reached a `limit`.

The first row that applies gives it:

    what was found                                                          verdict
    a hang that relies on no limit, a trap, a proved loop, or a hang
      that the bounded search or a random run finds                         violated
    a proof without limits that is not vacuous                              holds, without limits
    a loop that repeats for many rounds, or a random run that does not
      recover, without a proof; or a search for one that was stopped        undecided
    the bounded claim: from `bounded/`, or from a search in which no
      waiting run meets a limit                                             holds within the limits
    no hang within the limits, no fair cycle in any graph, and random
      runs that recover (`recovery/fixed_round.py`)                         sampled
    anything else                                                           undecided

The bounded claim says nothing about a hang that needs higher numbers. So it counts only after the
traps, the search for loops and the random runs, each with a whole budget. A cycle that no real run
repeats does not stand against it: most are due to messages that drain, which shapes cannot count.

`hang_proofs.py` has the first two rows, and all rows of `always possible` and `refines`.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import TYPE_CHECKING, override

from attrs import evolve

from modelcheck.checking.hangs.hang_proofs import HangProofs, as_violation, seeks_loop, undecided
from modelcheck.checking.hangs.loops.found import FoundLoop
from modelcheck.checking.hangs.runs_to_limits import covered_runs_to_limits
from modelcheck.checking.hangs.shared_budget import SharedBudget
from modelcheck.core.model.model import Check, Liveness
from modelcheck.core.model.open_model import limits_of
from modelcheck.core.results.expectations import with_results
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.core.results.reasons import (
    MayFailBeyond,
    NotInRuns,
    NotRecovered,
    Reason,
    RecoveryUntested,
    Stopped,
)
from modelcheck.core.results.trace import Trace
from modelcheck.core.results.within_limits import WithinLimits
from modelcheck.core.results.without_limits import WithoutLimits
from modelcheck.engines.native.options import SearchOptions
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import listing
from modelcheck.support.limits import Stop

if TYPE_CHECKING:
    from modelcheck.checking.hangs.bounded.verdicts import BoundedTurns
    from modelcheck.checking.hangs.recovery.fixed_round import Tested


class GoalVerdicts(HangProofs):
    """Applies the table: `bound` comes before `seek_loops`, and `test_recovery` after it.

    check  as it was given. That of the outcome has the inferred bounds at which its search ended
    ready  by name, the results that hold after `BoundedTurns` beside an unfinished search. They
           replace those of the outcome, which must be complete and count the limits it has reached
    begun  a search for bounded liveness that has taken turns with the check's own, and may go on
    """

    def __init__(
        self,
        check: Check,
        outcome: Outcome,
        options: SearchOptions,
        deadline: Deadline,
        ready: Mapping[str, PropertyResult] | None = None,
        begun: BoundedTurns | None = None,
    ) -> None:
        self._check = check
        self._begun = begun
        ready = ready or {}
        if not outcome.reached_limits:  # then the runs within the limits are all the runs
            ready = {
                n: evolve(r, within_limits=None, is_pending_at_limit=False)
                for n, r in ready.items()
            }
        if ready:
            outcome = with_results(outcome, tuple(ready.get(r.name, r) for r in outcome.results))
        outcome = _without_unexamined(outcome, options)
        claimed = {name for name, result in ready.items() if result.within_limits is None}
        super().__init__(outcome, options, deadline, unsearched=claimed)
        self._claims: dict[str, PropertyResult] = {}
        """The results of the goals with a bounded claim, for when nothing stands against it."""
        self._attempts: dict[str, WithinLimits] = {}
        self._cycles: set[str] = set()
        """The goals of which the bounded search has left a fair cycle."""
        self._stops: dict[str, Stop] = {}
        self._untested: list[str] = []
        for name in self._open.keys() & ready.keys():
            if (attempt := ready[name].within_limits) is None:
                self._note_claim(ready[name])
            else:
                self._attempts[name] = evolve(attempt, parameters=self._parameters)

    @override
    def _unfinished(self) -> list[str]:
        return [*self._open, *self._untested]

    # --- the bounded claim ---

    @property
    def unbounded_goals(self) -> list[str]:
        """The properties for which `bound` has work."""
        return [name for name in self._open if self._is_own(name) and name not in self._attempts]

    def bound(self) -> None:
        """Try to establish the bounded claim for each open liveness property."""
        from modelcheck.checking.hangs.bounded.verdicts import BoundedTurns, NotBounded

        turns, names = self._begun, self.unbounded_goals
        if turns is None or {*turns.names} != {*names}:
            turns = BoundedTurns(self._check, names, self._options)
        for name, found in turns.finish(self._deadline).items():
            searched = self._results[name]
            if not isinstance(found, NotBounded):
                if found.verdict is Verdict.HOLDS:
                    self._note_claim(found)
                    if name in self._hurried_traps:  # another property has taken its budget
                        self._seek_trap(name, SharedBudget())
                else:
                    self._settle(found)
            elif found.stop is not None and searched.verdict is Verdict.HOLDS:
                # With more memory the check might fail, and a pass must not depend on the machine.
                self._stops[name] = found.stop
                self._attempts[name] = WithinLimits(found.why, parameters=self._parameters)
            elif not found.may_hang and self._never_waits_at_limit(searched):
                self._note_claim(searched)
            else:
                self._attempts[name] = WithinLimits(found.why, found.run, self._parameters)
                if found.may_hang:
                    self._cycles.add(name)

    def _note_claim(self, holding: PropertyResult) -> None:
        self._claims[holding.name] = holding
        self._attempts[holding.name] = WithinLimits(parameters=self._parameters)

    def _never_waits_at_limit(self, searched: PropertyResult) -> bool:
        """Return true if the check's own search shows that no waiting run meets a limit.

        That search has then seen every wait of the claim to its end, with the design's own values
        of the parameters. So this also serves a design that the bounded search must refuse.
        """
        outcome = self._searched
        prop = outcome.check.model.property(searched.name)
        assert isinstance(prop, Liveness)
        if searched.verdict is not Verdict.HOLDS or outcome.outside:
            return False
        # No wait begins, and `checking/triggers.py` demands one in another check. But a line with
        # an assumption is also untriggered if its runs meet that only beyond a limit.
        if not (searched.triggered or any(line.assumed for line in prop.obligations)):
            return True
        # `is_pending_at_limit` ignores faults, and a goal that is true but must also stay so.
        faults = (a for a in outcome.check.model.actions if a.fault and not a.is_finite)
        stops_fault = any(g.limit in outcome.reached_limits for a in faults for g in limits_of(a))
        must_stay = any(line.kind == "eventually always" for line in prop.obligations)
        # It also ignores a stuttering step, which is a way to be fair to a `fair process`.
        actions = outcome.check.model.actions
        polls = any(
            a.fairness and a.fairness.counts_stuttering and any(limits_of(a)) for a in actions
        )
        return not (searched.is_pending_at_limit or stops_fault or must_stay or polls)

    @property
    def _parameters(self) -> tuple[tuple[str, int], ...]:
        check = self._searched.check
        if not isinstance(check, LoadedCheck):
            return ()
        return tuple(check.limit_parameters(self._searched.reached_limits).items())

    def _is_own(self, name: str) -> bool:
        # In `_outcome`, a liveness property stands for each refinement too.
        return isinstance(self._searched.check.model.property(name), Liveness)

    # --- the loops ---

    @override
    def _runs_to_limits(self, name: str) -> list[Trace] | None:
        if not self._searched.stats.covered:
            return super()._runs_to_limits(name)
        limits = self._searched.reached_limits
        return covered_runs_to_limits(self._check, limits, name, self._options, self._deadline)

    @override
    def _may_pass(self, name: str) -> bool:
        if not self._is_own(name):
            return False
        is_clear = self._results[name].verdict is Verdict.HOLDS and name not in self._cycles
        return is_clear or name in self._claims

    @override
    def _after_loops(
        self, result: PropertyResult, found: FoundLoop | WithoutLimits
    ) -> PropertyResult:
        name = result.name
        if not self._is_own(name):
            return super()._after_loops(result, found)
        has_claim, attempt = name in self._claims, self._attempts.get(name)
        if isinstance(found, FoundLoop):
            if not (has_claim and found.is_doubt):
                loop = as_violation(result, found, self._searched.reached_limits)
                return loop if loop.is_refuted else evolve(loop, within_limits=attempt)
            found = self._unproved_of(name)
        result = evolve(result, without_limits=found, within_limits=attempt)
        if name in self._stops:
            return undecided(result, Stopped((self._stops[name],)))
        if self._may_pass(name) and not (found.is_unfinished if has_claim else found.may_fail):
            self._untested.append(name)
            return result
        if result.verdict is not Verdict.HOLDS:
            return result
        if self._deadline.is_over():
            return undecided(result, Stopped((self._deadline.reason,)))
        why = found.why if found.may_fail or attempt is None else attempt.reason or ""
        return undecided(result, MayFailBeyond(tuple(self._searched.reached_limits), why))

    # --- the random runs ---

    @property
    def has_untested_goals(self) -> bool:
        """True if `test_recovery` has work."""
        return bool(self._untested)

    def test_recovery(self) -> None:
        """Make the random runs for the goals that would pass, and give each its verdict."""
        from modelcheck.checking.hangs.recovery.fixed_round import tested_recovery  # loads LLVM

        check, names = self._check, list(self._untested)
        for tested in tested_recovery(check, names, self._options, self._deadline):
            name = tested.result.name
            self._results[name] = self._after_runs(self._results[name], tested)
            self._untested.remove(name)

    def _after_runs(self, searched: PropertyResult, tested: Tested) -> PropertyResult:
        ran = tested.result
        if ran.is_refuted:
            return ran
        reason: Reason = ran.reason or RecoveryUntested("a limit has stopped a random run")
        if self._deadline.is_over():
            # With more time the check might fail, and a pass must not depend on the machine.
            reason = Stopped((self._deadline.reason,))
        attempt = searched.within_limits
        attempt = attempt and evolve(attempt, recovered=tested.recovered)
        claim = self._claims.get(searched.name)
        known = evolve(
            claim or searched, without_limits=searched.without_limits, within_limits=attempt
        )
        if claim is not None and not isinstance(reason, Stopped | NotRecovered):
            return known
        if isinstance(reason, NotInRuns) and (fixed := self._fixed_limits(tested.raised)):
            reason = RecoveryUntested(f"no parameter raises the limit {listing(fixed)} for them")
        if isinstance(reason, NotInRuns):
            return evolve(known, verdict=Verdict.SAMPLED)
        return undecided(known, reason)

    def _fixed_limits(self, raised: Collection[str]) -> list[str]:
        """Return the reached limits that have stopped the runs too, except of finite faults."""
        check = self._check
        lasting = (action for action in check.model.actions if not action.is_finite)
        limits = {guard.limit for action in lasting for guard in limits_of(action)}
        reached = [limit for limit in self._searched.reached_limits if limit in limits]
        if not isinstance(check, LoadedCheck):
            return reached
        return [
            limit for limit in reached if check.limit_parameters([limit]).keys().isdisjoint(raised)
        ]


def _without_unexamined(outcome: Outcome, options: SearchOptions) -> Outcome:
    """Leave a liveness property undecided if it holds within the limits, and gets no more work."""
    if not (outcome.complete and outcome.reached_limits):
        return outcome
    why = (
        "a runtime error hides some runs"
        if outcome.has_runtime_error
        else "the check does not ask about it"
    )
    reason = MayFailBeyond(tuple(outcome.reached_limits), why)
    unexamined = {
        r.name: undecided(r, reason)
        for r in outcome.results
        if r.kind == "liveness"
        and r.verdict is Verdict.HOLDS
        and not seeks_loop(outcome, r, options)
    }
    results = tuple(unexamined.get(result.name, result) for result in outcome.results)
    return with_results(outcome, results) if unexamined else outcome
