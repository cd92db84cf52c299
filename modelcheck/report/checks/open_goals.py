"""Formats what to do about a liveness property that a complete search has left open at a limit."""

from __future__ import annotations

from collections.abc import Iterator

from modelcheck.core.model.model import ExpectHolds, Sampling
from modelcheck.core.results.expectations import expected_failures, is_listed, should_hold
from modelcheck.core.results.outcome import PASSING, Outcome, PropertyResult
from modelcheck.core.results.reasons import MayFailBeyond, NotRecovered, RecoveryUntested
from modelcheck.report.checks.sampled import miss_notes
from modelcheck.report.checks.words import are_all_properties, expectation
from modelcheck.report.status import INDENT
from modelcheck.support.diagnostics import listing
from modelcheck.support.text import first_of, visible

RECOVERY_RUNS = 2_000
"""The number of runs of a proposed check that tests recovery."""

_MOST_STEPS = 40


def _open_goals(outcome: Outcome) -> list[PropertyResult]:
    """Return the goals that the bounded search and the later phases have not decided."""
    results = (r for r in outcome.results if r.within_limits and not r.stop_reasons)
    return [r for r in results if r.verdict not in PASSING and should_hold(outcome.check, r.name)]


def open_goal_notes(outcome: Outcome) -> Iterator[str]:
    """Yield why the bounded claim of each such goal is not established, unless a trace says so."""
    if not outcome.complete:
        return
    for result in _open_goals(outcome):
        attempt, reason = result.within_limits, result.reason
        if attempt is None or attempt.reason is None:
            continue
        is_said = isinstance(reason, MayFailBeyond) and reason.why == attempt.reason
        if result.at_limit is None and not is_said:
            yield f"it is not shown that every wait of `{result.name}` ends: {attempt.reason}"
        if attempt.run and result.at_limit is None:
            yield f"`{result.name}` still waits after {first_of(attempt.run, _MOST_STEPS)}"
    yield from miss_notes(outcome)


def sampled_check_lines(outcome: Outcome) -> list[str]:
    """Return the help with a check that tests such goals with random runs."""
    check, goals = outcome.check, _open_goals(outcome)
    # A run that has not recovered is evidence of a hang, which other runs must not hide.
    if not goals or any(isinstance(result.reason, NotRecovered) for result in goals):
        return []
    is_testable = check.model.constraint is None and not expected_failures(check.expectations)
    if outcome.as_expected is not None or not is_testable:
        return []
    names = [result.name for result in goals]
    edit = f"add `without {', '.join(names)}` to this check"
    if listed := [name for name in names if is_listed(check, name)]:
        edit += f", write `holds` in place of `{', '.join(f'{name} holds' for name in listed)}`"
    untestable = [r.name for r in outcome.results if r.kind in ("always possible", "refines")]
    runs = f"expect {expectation(ExpectHolds(Sampling(RECOVERY_RUNS)))}"
    purpose = f"help: to test {listing(names)} with random runs instead"
    lines = [
        f"{purpose}, {edit}, and add:",
        f"  check {check.name}_sampled like {check.name}",
        f"    with {', '.join(names)}",
        *([f"    without {', '.join(untestable)}"] if untestable else []),
        f"    {runs}",
    ]
    if are_all_properties(check, names):
        lines = [f"{purpose}, replace the `expect` lines of this check with `{runs}`"]
    if any(isinstance(result.reason, RecoveryUntested) for result in goals):
        lines.append("note: for those runs, give each `limit` a parameter that only limits use")
    return [INDENT + visible(line) for line in lines]
