"""Decides the hangs that a `limit` has hidden or left in doubt, by a proof that needs no limit.

After a complete search, the first row that applies gives the verdict of a missed goal:

    the search found                  and then                              verdict
    a hang that relies on no limit                                          violated
    a hang at a limit                 that limit cannot affect the goal     violated
                                      a trap is proved (`traps/`)           violated
                                      a loop is proved (`loops/`)           violated
                                      a loop replays, but is not proved     undecided, with its run
                                      nothing                               undecided
    no hang, but a limit may have     a loop is proved                      violated
    ended one (`may_loop`)            a loop replays, but is not proved     undecided, with its run
                                      the deadline ends the attempt         undecided
                                      nothing                               holds

A proof can only turn a pass or an undecided result into a violation, and makes nothing hold.
"""

from __future__ import annotations

from attrs import evolve

from modelcheck.checking.loops.find import FoundLoop, find_loop, may_loop
from modelcheck.core.results.expectations import matters, with_results
from modelcheck.core.results.outcome import AtLimit, Outcome, PropertyResult, Verdict
from modelcheck.core.results.reasons import Stopped
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference.blocked import is_stuck
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.deadline import Deadline


def with_hang_proofs(outcome: Outcome, options: SearchOptions, deadline: Deadline) -> Outcome:
    """Apply the table to the results that matter. This is free if no limit was reached."""
    if not (outcome.complete and outcome.reached_limits):
        return outcome

    def of_result(result: PropertyResult) -> PropertyResult:
        if not _is_wanted(outcome, result, options):
            return result
        if result.at_limit is not None:
            result = _with_trap(outcome, result, options, deadline)
        if seeks_loop(outcome, result, options):
            result = _with_loop(outcome, result, options, deadline)
        return result

    return with_results(outcome, tuple(map(of_result, outcome.results)))


def seeks_loop(outcome: Outcome, result: PropertyResult, options: SearchOptions) -> bool:
    """Return true if the verdict of a result depends on the search for a loop."""
    is_chosen = options.loops_of is None or result.name in options.loops_of
    return is_chosen and _is_wanted(outcome, result, options) and may_loop(outcome, result)


def _is_wanted(outcome: Outcome, result: PropertyResult, options: SearchOptions) -> bool:
    is_asked_for = matters(outcome.check, result.name) or result.name in options.until
    return is_asked_for and result.kind in ("liveness", "always possible")


def _with_loop(
    outcome: Outcome, result: PropertyResult, options: SearchOptions, deadline: Deadline
) -> PropertyResult:
    """Return the loop that a limit has hidden, if there is one."""
    found = None if deadline.is_over() else find_loop(outcome, result.name, options, deadline)
    if found is not None:
        return _as_violation(result, found, outcome.reached_limits)
    if result.verdict is Verdict.HOLDS and deadline.is_over():
        # With more time the check might fail, and a pass must not depend on the machine.
        stopped = Stopped((deadline.reason,))
        return evolve(result, verdict=Verdict.UNDECIDED, reason=stopped, is_pending_at_limit=False)
    return result


def _as_violation(result: PropertyResult, found: FoundLoop, limits: list[str]) -> PropertyResult:
    """Give a result the run of a loop. If that is not proved, the mark leaves it undecided."""
    loop, trace = found.loop, found.trace
    # A run that has come to its end beyond a limit is a loop without steps.
    has_ended = not trace.loops and is_stuck(Semantics(loop.model), trace.states[-1])
    return PropertyResult(
        result.name,
        result.kind,
        Verdict.BLOCKS if has_ended else Verdict.LIVELOCKS,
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
    outcome: Outcome, marked: PropertyResult, options: SearchOptions, deadline: Deadline
) -> PropertyResult:
    """Return a hang at a limit as a violation if it has a trap, and else say why it has none."""
    from modelcheck.checking.traps.find import FoundTrap, find_trap
    from modelcheck.checking.traps.other_hangs import further_candidates, unrelated_hang

    assert marked.at_limit is not None
    if (unrelated := unrelated_hang(outcome, marked, options, deadline)) is not None:
        return unrelated
    most_bytes = options.limits.memory
    found = find_trap(outcome, marked, deadline, most_bytes)
    if isinstance(found, FoundTrap):
        return found.result_for(marked)
    for candidate in further_candidates(outcome, marked, options, deadline):
        if isinstance(other := find_trap(outcome, candidate, deadline, most_bytes), FoundTrap):
            return other.result_for(candidate)
    return evolve(marked, at_limit=evolve(marked.at_limit, no_trap=found.reason))
