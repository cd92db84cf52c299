"""Finds the check of a file that shows a failing design repaired."""

from __future__ import annotations

from modelcheck.core.model.model import Check, ExpectHolds, ExpectProperty
from modelcheck.core.results.expectations import expected_failures, wanted
from modelcheck.language.loading.file import File
from modelcheck.language.resolve.file import CheckInfo


def holding_check(file: File, check: Check) -> str | None:
    """Name a check that expects to hold what this one expects to fail; None if there is none.

    The nearest check that it is `like` is preferred: the author has derived the failure from it.
    Otherwise it is the one with the fewest other settings. A check that holds names itself.
    """
    by_name = {other.name: other for other in file.checks}
    lineage = [check.name]
    while (parent := by_name[lineage[-1]].like) in by_name:
        lineage.append(parent)
    own = by_name[check.name].settings.phrases().items()

    def distance(other: CheckInfo) -> tuple[int, int]:
        if other.name in lineage:
            return 0, lineage.index(other.name)
        return 1, len({name for name, _ in own ^ other.settings.phrases().items()})

    # That a `reachable` goal is never reached is no failure of the design.
    failures = set(expected_failures(check.expectations)) - file.reachable
    holding = [other for other in file.checks if _expects_to_hold(other, failures, file)]
    return min(holding, key=distance).name if holding else None


def _expects_to_hold(check: CheckInfo, names: set[str], file: File) -> bool:
    if set(expected_failures(check.expectations)) - file.reachable:
        return False
    expectations = wanted(check.expectations)
    if ExpectHolds() in expectations:
        return names.isdisjoint(check.settings.left_out)
    listed = (e for e in expectations if isinstance(e, ExpectProperty) and e.verdict == "holds")
    return bool(names) and names <= {expectation.name for expectation in listed}
