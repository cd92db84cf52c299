"""Says at the head of a module which check it is, and what TLC should find in it."""

from __future__ import annotations

from collections.abc import Iterator

from modelcheck.core.model.model import ERROR_KINDS
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult
from modelcheck.support.text import listed, plural


def introduction(outcome: Outcome, *, by_stages: bool) -> Iterator[str]:
    """Yield the paragraphs about a check and its outcome.

    by_stages  true if the search may have used the reduction of pipelines
    """
    check = outcome.check
    settings = f" Settings: {check.model.settings}." if check.model.settings else ""
    yield f"The check `{check.name}` of {check.model.name}, exported by modelcheck.{settings}"
    if check.doc:
        yield check.doc
    if check.model.assumptions:
        yield f"The model assumes: {', '.join(check.model.assumptions)}."
    yield f"{_verdict(outcome)} {_counts(outcome, by_stages=by_stages)}"


def _verdict(outcome: Outcome) -> str:
    violations = [_violation(result) for result in outcome.results if result.verdict in VIOLATED]
    if violations:
        return f"Result of modelcheck: {listed(violations)}. TLC stops at its first violation."
    return f"Result of modelcheck: {outcome.verdict}."


def _violation(result: PropertyResult) -> str:
    what = f"{result.name} {result.verdict.value}"
    if result.kind == "deadlock":
        what = "a deadlock"
    elif result.kind in ERROR_KINDS:
        what = f"the runtime error `{result.kind}`"
    return what if result.steps is None else f"{what} after {plural(result.steps, 'step')}"


def _counts(outcome: Outcome, *, by_stages: bool) -> str:
    if not outcome.complete or outcome.stats.covered:
        return "The search did not visit every state, so there are no counts to compare."
    stats = outcome.stats
    counts = (
        f"The search found {plural(stats.distinct, 'distinct state')}, "
        f"with {stats.generated:,} generated and depth {stats.depth:,}."
    )
    if any(result.kind in ERROR_KINDS and result.verdict in VIOLATED for result in outcome.results):
        return f"{counts} TLC's counts can differ, because it may take a step that has an error."
    if by_stages:
        return f"{counts} TLC's counts can differ, because it does not search stage by stage."
    return f"{counts} A complete run of TLC, with one worker and no SYMMETRY, counts the same."
