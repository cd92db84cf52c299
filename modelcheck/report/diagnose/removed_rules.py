"""Shows what `without` did to the model when a check does not find the failure that it expects.

A removed condition counts as true. If it is the test that detects a problem, the protocol then
always detects the problem, which is the opposite of what the author meant by `without`.
"""

from __future__ import annotations

from attrs import evolve

from modelcheck.core.model.removed_rules import RemovedRule
from modelcheck.core.results.expectations import expected_failures
from modelcheck.core.results.notes import note
from modelcheck.core.results.outcome import Outcome, Verdict


def with_removed_rules(outcome: Outcome) -> Outcome:
    """Add a note on each replaced named rule, if an expected failure did not occur."""
    removed = [each for each in outcome.check.removed if each.becomes != "nothing"]
    holding = {each.name for each in outcome.results if each.verdict is Verdict.HOLDS}
    if holding.isdisjoint(expected_failures(outcome.check.expectations)):
        return outcome
    in_order = sorted(removed, key=lambda each: (each.span.source.path, each.span.start))
    texts = dict.fromkeys(map(_described, in_order))
    notes = (note("removed-rule", text) for text in texts)
    return evolve(outcome, warnings=(*outcome.warnings, *notes))


def _described(rule: RemovedRule) -> str:
    without = f"without `{rule.name}`"
    line = rule.span.line
    match rule.becomes:
        case "true" | "false":
            return f"{without}, the condition in line {line} counts as `{rule.becomes}`"
        case "skipped":
            return f"{without}, the whole `if` in line {line} is removed, with all its branches"
        case _:
            return f"{without}, the variable in line {line} is {rule.becomes}"
