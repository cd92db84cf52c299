"""Compares the results of a variant with those of its original."""

from __future__ import annotations

import traceback
from collections.abc import Sequence
from enum import Enum

from attrs import asdict, frozen

from .observation import Observation, Rejection, Results, observe
from .project import Variant

_CLASH_ERRORS = (
    "duplicate-",
    "ambiguous-",
    "shadowed-name",
    "import-clash",
    "repeated-binding",
    "cannot-leave-out",
)
"""How the ids of the errors begin that report a clash."""


class Status(Enum):
    """How a variant compares with its original."""

    EQUAL = "equal"
    CLASH = "true clash"
    DIFFERENT = "different"


@frozen
class Comparison:
    """A status, and for a difference its short `symptom` and a full `explanation`."""

    status: Status
    symptom: str = ""
    explanation: str = ""


def compare(expected: Observation, variant: Variant, checks: Sequence[str]) -> Comparison:
    """Run some checks of a variant, which are given by their names in the original."""
    try:
        found = observe(variant.project, [variant.new_name(each) for each in checks])
    except Exception as error:  # A traceback is a finding, and must not end a long run.
        return Comparison(Status.DIFFERENT, type(error).__name__, traceback.format_exc())
    if isinstance(expected, Rejection) or isinstance(found, Rejection):
        return _compare(expected, found, variant)
    for name in checks:
        before = expected[name]
        if isinstance(before, Results):
            before = before.renamed(variant.new_name)
        comparison = _compare(before, found[variant.new_name(name)], variant)
        if comparison.status is not Status.EQUAL:
            return comparison
    return Comparison(Status.EQUAL)


def _compare(
    before: Observation | Results, after: Observation | Results, variant: Variant
) -> Comparison:
    if before == after:
        return Comparison(Status.EQUAL)
    if isinstance(after, Rejection):
        if variant.may_clash and any(each.startswith(_CLASH_ERRORS) for each in after.ids):
            return Comparison(Status.CLASH)
        symptom = f"rejected with {', '.join(sorted(after.ids))}"
        return Comparison(Status.DIFFERENT, symptom, after.message)
    if isinstance(before, Rejection):
        return Comparison(Status.DIFFERENT, "no longer rejected", before.message)
    assert isinstance(before, Results) and isinstance(after, Results)
    old = asdict(before)
    new = asdict(after)
    lines = (f"{key}:\n  {old[key]}\n  {new[key]}" for key in old if old[key] != new[key])
    return Comparison(Status.DIFFERENT, "other results", "\n".join(lines))
