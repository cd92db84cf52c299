"""What the page of a check says beyond its result line: how it was decided, and each property."""

from __future__ import annotations

from collections.abc import Iterator

from modelcheck.core.results.beyond_limits import notes_beyond_limits
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.core.results.reasons import NotInRuns
from modelcheck.core.results.result import Status
from modelcheck.report.checks.sampled import simulation_of
from modelcheck.report.checks.words import finding
from modelcheck.support.text import visible


def method_lines(outcome: Outcome) -> Iterator[str]:
    """Yield how a check was examined, and what is known of its goals beyond the limits."""
    if (simulated := simulation_of(outcome)) is not None:
        yield "This check makes random runs in place of a search, so it can miss a bug."
        if simulated.recoveries is not None and simulated.recoveries.recovered:
            yield "To test recovery, a run stops its faults, and must then meet each goal."
    elif outcome.stats.covered:
        yield (
            "The covering search has decided this. Its count leaves out those sets, but its "
            "verdict is about the model as you wrote it."
        )
    elif outcome.status is Status.PASS and outcome.verdict == "holds":
        yield "The search was exhaustive for these sizes, fault budgets and limits."
    if outcome.says_holds:
        yield from map(visible, notes_beyond_limits(outcome))


def property_result(outcome: Outcome, result: PropertyResult) -> tuple[str, str]:
    """Return a property's status, and a phrase that follows its name, such as `holds`.

    The status is `passed`, `sampled`, `undecided` or `violation`, whatever the check expects.
    """
    phrase = finding(result).removeprefix(f"{result.name} ")
    if result.at_limit is not None:
        return "undecided", phrase
    if result.verdict in VIOLATED:
        return "violation", phrase
    if result.verdict is Verdict.SAMPLED:
        return "sampled", phrase
    if result.verdict is Verdict.UNDECIDED:
        return _without_verdict(outcome, result, phrase)
    if result.kind in ("reachable", "scenario"):
        return "passed", phrase
    if not result.triggered:
        return "undecided", f"{phrase}, but this check never triggers it"
    if not outcome.reached_limits:
        return "passed", phrase
    is_proved = result.without_limits is not None and result.without_limits.is_proved
    if is_proved and result.kind == "liveness":
        return "passed", f"{phrase}, also without the limits"
    return "passed", f"{phrase} within the limits"


def _without_verdict(outcome: Outcome, result: PropertyResult, phrase: str) -> tuple[str, str]:
    simulated = simulation_of(outcome)
    is_clean = isinstance(result.reason, NotInRuns) and not result.reason.is_goal
    if simulated is None or not is_clean or outcome.verdict != "sampled":
        # The result line has the reason, unless it is one that only this property has.
        is_repeated = is_clean or result.stop_reasons or outcome.complete
        return "undecided", "is undecided" if is_repeated else phrase
    if simulated.recoveries is not None and result.name in simulated.recoveries.goals:
        return "sampled", "was met in the runs that test recovery"
    return "sampled", "was not violated in the random runs"
