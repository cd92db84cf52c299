"""Formats advice for a check that a limit stopped: its size, what holds, and what to try.

`first` is the outcome of the search that was stopped.
"""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve

from modelcheck.core.model.model import (
    ERROR_KINDS,
    Check,
    Expectation,
    ExpectError,
    ExpectHolds,
    ExpectProperty,
    ExpectScenario,
    Sampling,
)
from modelcheck.core.model.settings import FINITE, Settings
from modelcheck.core.results.beyond_limits import unexamined_goals
from modelcheck.core.results.check_result import (
    CheckResult,
    Covering,
    Proposal,
    SmallerInstances,
)
from modelcheck.core.results.estimate import Estimate
from modelcheck.core.results.expectations import check_expectations, expected_failures, is_listed
from modelcheck.core.results.outcome import Outcome, Verdict, whole_graph_properties
from modelcheck.core.results.progress import Snapshot
from modelcheck.core.results.selection import relevant_results, unexpected_violations
from modelcheck.core.results.spread import VariableSpread
from modelcheck.report.checks import summary
from modelcheck.report.checks.covering import covered_states, refusal_lines
from modelcheck.report.checks.open_goals import RECOVERY_RUNS
from modelcheck.report.checks.words import (
    are_all_properties,
    expectation,
    few,
    finding,
    only_within_limits,
)
from modelcheck.report.status import INDENT
from modelcheck.support.limits import StopReason
from modelcheck.support.text import listed, visible

_MAY_NEED_LARGER_SIZE = "  note: this may be a bug, or the design may need the larger size"
_EXPLAIN = "`modelcheck explain does-not-finish`"

_ERRORS = "runtime errors"

_MOST_VARIABLES = 3

_PROPOSED_RUNS = 50_000
_BEYOND_RUNS = ("reachable", "always possible", "refines")

_LEAST_STATES = 10_000
"""The estimate was not scored on smaller searches."""


def estimate_of(outcome: Outcome) -> Estimate | None:
    """Return the size estimate, if any, of a large enough search that a limit left undecided."""
    stats = outcome.stats
    if outcome.as_expected is not None or not outcome.limits or stats.distinct < _LEAST_STATES:
        return None
    return None if stats.measured is None else stats.measured.estimate


def estimate_lines(outcome: Outcome) -> list[str]:
    """Return the line with the estimated size of an unfinished search; [] if there is none.

    Example: `estimate: about 1,800,000 states in total`
    """
    if (guess := estimate_of(outcome)) is None:
        return []
    states = f"{guess.states(outcome.stats.distinct):,} states in total"
    text = f"{states}, or far more" if guess.early else f"about {states}"
    return [f"{INDENT}estimate: {text}"]


def spread_lines(outcome: Outcome, *, in_full: bool) -> list[str]:
    """Return the lines that say which variables make an unfinished search large.

    in_full  whether to list all variables
    """
    measured = outcome.stats.measured
    if measured is None or measured.spread is None or outcome.as_expected is not None:
        return []
    states, variables = measured.spread
    heading = f"most distinct values in a sample of {states:,} states:"
    if in_full:
        lines = [heading, *(f"  {v.values:>6,}  {v.name}{_growth(v)}" for v in variables)]
    else:
        most = [variable for variable in variables[:_MOST_VARIABLES] if variable.values > 1]
        counts = (f"`{variable.name}` {variable.values:,}{_growth(variable)}" for variable in most)
        lines = [f"{heading} {', '.join(counts)}"]
    return [INDENT + visible(line) for line in lines]


def _growth(variable: VariableSpread) -> str:
    # This gives no advice: a sample cannot tell whether a guard ends the growth later.
    return "" if variable.grown_to is None else " (still growing)"


def sampling_lines(outcome: Outcome) -> list[str]:
    """Return what a large, unfinished search has decided, and the line that asks for runs."""
    stops = outcome.stop_reasons
    is_large = outcome.stats.distinct >= _LEAST_STATES and StopReason.DEPTH not in stops
    if outcome.as_expected is not None or not (stops and is_large) or outcome.began is not None:
        return []
    lines = []
    if not _covered_holding(outcome):  # or else `unfinished_lines` say this
        results = (r for r in relevant_results(outcome) if r.verdict is not Verdict.UNDECIDED)
        decided = ", ".join(few([finding(result) for result in results])) or "nothing"
        lines.append(f"decided: {decided}; not decided: {', '.join(few(_undecided(outcome)))}")
    untestable = [r.name for r in outcome.results if r.kind in ("always possible", "refines")]
    if _leaves_liveness_open(outcome):
        lines += _recovery_check(outcome.check, untestable)
    elif (line := _sampled_expectation(outcome)) is not None:
        edits = [f"`expect {expectation(line)}`"]
        if untestable and isinstance(line, ExpectHolds):
            edits.append(f"`without {', '.join(untestable)}`")
        lines.append(f"help: to test this size with random runs, use {' and '.join(edits)}")
    return [INDENT + visible(line) for line in lines]


def _leaves_liveness_open(outcome: Outcome) -> bool:
    check = outcome.check
    if expected_failures(check.expectations) or check.model.constraint is not None:
        return False
    results = relevant_results(outcome)
    return any(r.kind == "liveness" and r.verdict is Verdict.UNDECIDED for r in results)


def _recovery_check(check: Check, untestable: Sequence[str]) -> list[str]:
    """Return the help with a check whose runs test recovery at this size."""
    # More members often need more faults to hang, and runs can afford any number. But beside a
    # finite fault, a budget is no concession to the search: the design needs it.
    actions = check.model.actions
    is_deliberate = any(action.is_finite for action in actions)
    finite = {action.name: FINITE for action in actions if action.at_most and not is_deliberate}
    # A `faults` line replaces the inherited one, so it must repeat the other budgets.
    faults = (check.model.settings | Settings(budgets=finite)).phrases().get("faults")
    body = [
        *([faults] if finite else []),
        *([f"without {', '.join(untestable)}"] if untestable else []),
        f"expect {expectation(ExpectHolds(Sampling(RECOVERY_RUNS)))}",
    ]
    return [
        "help: random runs can test that this size recovers. Search a smaller one, and add:",
        f"  check {check.name}_sampled like {check.name}",
        *(f"    {line}" for line in body),
        *(["note: keep the budget of a fault that may happen only so often"] if finite else []),
    ]


def _sampled_expectation(outcome: Outcome) -> Expectation | None:
    """Return what random runs could show in place of the search; None if nothing."""
    sampling = Sampling(_PROPOSED_RUNS)
    failures = [outcome[name] for name in expected_failures(outcome.check.expectations)]
    if not failures:
        return ExpectHolds(sampling)
    for result in failures:
        if result.verdict is not Verdict.UNDECIDED or result.kind in _BEYOND_RUNS:
            continue
        if result.kind == "deadlock" or result.kind in ERROR_KINDS:
            return ExpectError(result.kind, sampling)
        return ExpectProperty(result.name, "fails", sampling=sampling)
    return None


def interruption_line() -> str:
    """Return the next step for a user who has interrupted a search."""
    steps = "try `modelcheck prove`, run with `--seconds 60` to look for a smaller instance"
    return f"{INDENT}help: {steps}, or see {_EXPLAIN}"


def decided_note(so_far: Snapshot, otherwise: str) -> str | None:
    """Say what the covering search has decided beside another; None if nothing, or everything.

    otherwise  the end of the note, unless it can name all that is still open
    """
    decided = so_far.decided
    if decided is None or decided.only_open == ():
        return None
    holding = _holding_clause(decided.holding)
    if decided.only_open is None:
        return f"{holding}; {otherwise}"
    is_open = f"only {listed(decided.only_open)} {'is' if len(decided.only_open) == 1 else 'are'}"
    remedy = "the search continues"
    if others := [name for name in decided.only_open if name not in so_far.goals]:
        expected = [name for name in decided.listed if name in others]
        has_more = decided.holding or so_far.goals
        remedy = _leave_out(others, expected, so_far.goals) if has_more else _only_smaller(others)
    return f"{holding}, and {is_open} still open; {remedy}"


def unfinished_lines(first: CheckResult) -> list[str]:
    """Return the lines about the searches that have followed an unfinished one; [] if none has."""
    if first.began is not None and first.limits and first.as_expected is None:
        return [f"{INDENT}help: give more of the steps, or try `modelcheck simulate` with `--from`"]
    covering = first.covering if first.as_expected is None and not first.complete else None
    lines = [] if covering is None else _covering_lines(first, covering)
    open_goals = () if covering is None else covering.open_goals
    lines += (
        f"it is not shown that every wait of `{name}` ends: {why}" for name, why in open_goals
    )
    if first.smaller_instances is not None:
        lines += _smaller_instances_lines(first, first.smaller_instances)
    is_unfinished = not first.complete and first.simulation is None
    if covering is not None or (first.smaller_instances is not None and is_unfinished):
        lines.append(f"help: {_next_step(first)}")
    return [INDENT + visible(line) for line in lines]


def _next_step(first: CheckResult) -> str:
    undecided = _undecided(first)
    whole_graph = whole_graph_properties(first.check.model)
    # Such a property leaves the runtime errors open that its own expressions may have.
    is_all_else_decided = first["deadlock"].verdict is Verdict.HOLDS
    names = [name for name in undecided if name in whole_graph]
    if names and is_all_else_decided and set(undecided) <= {*whole_graph, _ERRORS}:
        if are_all_properties(first.check, names):
            return _only_smaller(names)
        return _leave_out(names, [name for name in names if is_listed(first.check, name)])
    return f"{_EXPLAIN} says what to try"


def _only_smaller(names: Sequence[str]) -> str:
    """Name the remedy for a check that would have no property left without these."""
    return f"check {listed(names)} at a smaller size"


def _leave_out(names: Sequence[str], expected: Sequence[str], goals: Sequence[str] = ()) -> str:
    """Name the remedy. A check cannot leave out a property for which it expects a verdict."""
    edits = [f"add `without {', '.join(names)}` to it"]
    if expected:
        edits.append(f"write `holds` in place of `{', '.join(f'{n} holds' for n in expected)}`")
    them = "it" if len(names) == 1 else "them"
    condition = f" if it reaches {listed(goals)}" if goals else ""
    steps = f"{', '.join(edits)}, and check {them} at a smaller size"
    return f"to let this check pass{condition}, {steps}"


def _holding_clause(names: Sequence[str]) -> str:
    if not names:
        return "there is no deadlock at this size"
    return f"{listed(names)} {'holds' if len(names) == 1 else 'hold'} at this size"


def _covering_lines(first: CheckResult, covering: Covering) -> list[str]:
    if covering.stats is None or not (holding := _covered_holding(first)):
        return list(refusal_lines(covering.refusals, first.check))
    names = [name for name in holding if name != "deadlock"]
    lines = [f"{_holding_clause(names)}: {covered_states(covering.stats)}"]
    if idle := [name for name in names if not first[name].triggered]:
        lines.append(f"  note: never triggered at this size: {', '.join(idle)}")
    if undecided := _undecided(first):
        lines.append(f"not decided: {', '.join(undecided)}")
    if "deadlock" in undecided:
        lines += refusal_lines(covering.refusals, first.check)
    return lines


def _covered_holding(outcome: Outcome) -> list[str]:
    """Return the safety properties that the covering search has proved, and perhaps `deadlock`."""
    covering = CheckResult.of(outcome).covering
    results = (outcome[name] for name in (covering.decided if covering else ()))
    holding = (result for result in results if result.verdict is Verdict.HOLDS)
    return [result.name for result in holding if result.kind not in ("reachable", *ERROR_KINDS)]


def _undecided(first: Outcome) -> list[str]:
    names = (
        _ERRORS if result.kind in ERROR_KINDS else result.name
        for result in relevant_results(first)
        if result.verdict is Verdict.UNDECIDED
    )
    return list(dict.fromkeys(names))


def _smaller_instances_lines(first: Outcome, smaller: SmallerInstances) -> list[str]:
    """Return lines that propose smaller instances of an unfinished check, with their commands."""
    lines = []
    if fits := smaller.fits:
        does = "holds" if fits.outcome.verdict == "holds" else "fails as expected"
        cost = summary.counts(fits.outcome)
        if StopReason.STATES not in first.stop_reasons:  # else the output is the same every time
            cost += f", {_seconds(fits.outcome):.1f} s"
        lines += _proposed(fits, does, cost)
        lines += (f"  note: {note}" for note in _notes(fits.outcome, first))
    if failed := smaller.failed:
        lines += [*_proposed(failed, "fails", _violations(failed)), _MAY_NEED_LARGER_SIZE]
    if smaller.untried is not None:
        lines += [
            "no smaller instance was decided in the time for advice; try",
            f"  {smaller.untried}",
        ]
    if smaller.tried and not lines:
        lines.append(
            f"no smaller instance to propose: {smaller.tried} tried, each too large or too small"
        )
    return lines


def _violations(failed: Proposal) -> str:
    return ", ".join(few([finding(result) for result in unexpected_violations(failed.outcome)]))


def _proposed(proposal: Proposal, does: str, details: str) -> list[str]:
    sizes = ", ".join(f"{name} = {size}" for name, size in proposal.sizes.numbers.items())
    return [f"a smaller instance {does}, with {sizes}: {details}", f"  {proposal.command}"]


def _seconds(outcome: Outcome) -> float:
    cost = outcome.stats.measured
    return outcome.stats.seconds + (0 if cost is None else cost.compile + cost.checking)


def _notes(small: Outcome, first: Outcome) -> list[str]:
    notes = []
    if unexamined := unexamined_goals(small):
        notes.append(only_within_limits(unexamined))
    idle = [result.name for result in small.results if not result.triggered]
    if small.complete and idle:
        notes.append(f"it does not test {', '.join(few(idle))}: never triggered at this size")
    if first.check.model.scenarios:
        notes.append("the scenarios were not run at this size")
    expected = (line for line in first.check.expectations if not isinstance(line, ExpectScenario))
    check = evolve(first.check, expectations=tuple(expected))  # the smaller search has no scenarios
    if not check_expectations(check, small.results, small.stats, complete=small.complete)[0]:
        notes.append(
            "that command will fail, because the expected counts are for the original size"
        )
    return notes
