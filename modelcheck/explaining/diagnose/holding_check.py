"""Finds the checks of a file that lead from a failing check to a design that holds."""

from __future__ import annotations

from modelcheck.core.model.model import Check, ExpectHolds, ExpectProperty
from modelcheck.core.results.expectations import expected_failures, wanted
from modelcheck.language.loading.file import File
from modelcheck.language.resolve.file import CheckInfo


def holding_check(file: File, check: Check) -> str | None:
    """Name a check that expects to hold what this one expects to fail; None if there is none.

    One that restores a removed rule is preferred, since another may hold only at its smaller size.
    Then comes the nearest check that this one is `like`, and then the one with the fewest other
    settings. A check that holds has no such check.
    """
    by_name = {other.name: other for other in file.checks}
    lineage = _lineage(file, check)
    removed = _removed(by_name[check.name])
    own = by_name[check.name].settings.phrases().items()

    def distance(other: CheckInfo) -> tuple[bool, int, int]:
        restores_nothing = removed <= _removed(other)
        if other.name in lineage:
            return restores_nothing, 0, lineage.index(other.name)
        differences = {name for name, _ in own ^ other.settings.phrases().items()}
        return restores_nothing, 1, len(differences)

    # That a `reachable` goal is never reached is no failure of the design.
    failures = set(expected_failures(check.expectations)) - file.reachable
    holding = [other for other in file.checks if _expects_to_hold(other, failures, file)]
    if not holding or by_name[check.name] in holding:
        return None
    return min(holding, key=distance).name


def restoring_checks(file: File, check: Check) -> dict[str, str]:
    """Name, for each rule that a check removes, a check that has it and removes no further one.

    The check's own lineage comes first, since it has the same sizes.
    """
    by_name = {other.name: other for other in file.checks}
    removed = {rule.name for rule in check.removed}
    restoring: dict[str, str] = {}
    for name in (*_lineage(file, check), *by_name):
        if (lacks := _removed(by_name[name])) < removed:
            restoring = dict.fromkeys(removed - lacks, name) | restoring
    return restoring


def _lineage(file: File, check: Check) -> list[str]:
    """List the check's name, that of the check that it is `like`, and so on."""
    parents = {other.name: other.like for other in file.checks}
    lineage = [check.name]
    while (parent := parents[lineage[-1]]) in parents and parent not in lineage:
        lineage.append(parent)
    return lineage


def _removed(check: CheckInfo) -> set[str]:
    return {rule for rule, is_kept in check.settings.rules.items() if not is_kept}


def _expects_to_hold(check: CheckInfo, names: set[str], file: File) -> bool:
    if set(expected_failures(check.expectations)) - file.reachable:
        return False
    expectations = wanted(check.expectations)
    if ExpectHolds() in expectations:
        return names.isdisjoint(check.settings.left_out)
    listed = (e for e in expectations if isinstance(e, ExpectProperty) and e.verdict == "holds")
    return bool(names) and names <= {expectation.name for expectation in listed}
