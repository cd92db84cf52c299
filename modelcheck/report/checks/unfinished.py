"""Formats advice for a check that a limit stopped: its estimated size, and a smaller instance.

`first` is the outcome of the search that was stopped. Of the smaller instances that were tried
after it, `fits` is the largest with the expected result, and `failed` is the first with a
violation that the check does not expect.
"""

from __future__ import annotations

from attrs import evolve

from modelcheck.core.model.model import ExpectScenario
from modelcheck.core.results.estimate import Estimate
from modelcheck.core.results.expectations import check_expectations
from modelcheck.core.results.outcome import Outcome, Proposal, SmallerInstances
from modelcheck.report.checks import summary
from modelcheck.report.checks.words import few, finding, unexpected_violations
from modelcheck.report.status import INDENT
from modelcheck.support.limits import StopReason
from modelcheck.support.text import visible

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


def smaller_instances_lines(first: Outcome, smaller: SmallerInstances) -> list[str]:
    """Return lines that propose smaller instances of an unfinished check, with their commands."""
    lines = []
    if fits := smaller.fits:
        does = "holds" if fits.outcome.verdict == "holds" else "fails as expected"
        cost = summary.counts(fits.outcome)
        if StopReason.STATES not in first.stop_reasons:  # else the output is the same every time
            cost += f", {_seconds(fits.outcome):.1f} s"
        lines += _proposed(fits, does, cost)
        lines += (f"  note: {each}" for each in _notes(fits.outcome, first))
    if failed := smaller.failed:
        broken = few([finding(each) for each in unexpected_violations(failed.outcome)])
        lines += _proposed(failed, "FAILS", ", ".join(broken))
    if smaller.tried and not lines:
        lines.append(
            f"no smaller instance to propose: {smaller.tried} tried, each too large or too small"
        )
    lines.append("help: `modelcheck explain does-not-finish` says what to try")
    return [INDENT + visible(each) for each in lines]


def _proposed(each: Proposal, does: str, details: str) -> list[str]:
    sizes = ", ".join(f"{name} = {size}" for name, size in each.sizes.numbers.items())
    return [f"a smaller instance {does}, with {sizes}: {details}", f"  {each.command}"]


def _seconds(outcome: Outcome) -> float:
    cost = outcome.stats.measured
    return outcome.stats.seconds + (0 if cost is None else cost.compile + cost.checking)


def _notes(small: Outcome, first: Outcome) -> list[str]:
    notes = []
    if small.complete and (idle := [each.name for each in small.results if not each.triggered]):
        notes.append(f"it does not test {', '.join(few(idle))}: never triggered at this size")
    if first.check.model.scenarios:
        notes.append("the scenarios were not run at this size")
    expected = (each for each in first.check.expectations if not isinstance(each, ExpectScenario))
    check = evolve(first.check, expectations=tuple(expected))  # the smaller search has no scenarios
    if not check_expectations(check, small.results, small.stats, complete=small.complete)[0]:
        notes.append(
            "that command will fail, because the expected counts are for the original size"
        )
    return notes
