"""Formats what the neighbours of a check have shown: the instances that are larger by one."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from modelcheck.core.model.model import ERROR_KINDS
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.neighbour import Neighbour, NeighbourVerdict, OneMore
from modelcheck.core.results.outcome import Outcome
from modelcheck.report.checks.words import clause
from modelcheck.support.text import first_of

_MOST_NAMED = 8

_WHY_UNTRIED = {
    NeighbourVerdict.TOO_LARGE: "too large",
    NeighbourVerdict.UNDECIDED: "a limit or a type is too small",
    NeighbourVerdict.NOT_TRIED: "the others have used up the budget; `-D` or `--grow` tries them",
    NeighbourVerdict.STOPPED: "stopped",
}


def _with(neighbour: Neighbour) -> str:
    numbers = neighbour.change.numbers | neighbour.limits.numbers
    return " and ".join(f"{name} = {number}" for name, number in numbers.items())


def _finding(neighbour: Neighbour) -> str:
    if neighbour.violation is None:
        return f"the search with {_with(neighbour)} was stopped"
    return f"with {_with(neighbour)}, {clause(neighbour.violation)}"


def _objections(outcome: Outcome) -> list[Neighbour]:
    return [n for n in CheckResult.of(outcome).neighbours if n.withholds_pass]


def objection_phrases(outcome: Outcome) -> list[str]:
    """Return the end of the result line of a check that a neighbour has left undecided."""
    return [f"but {_finding(neighbour)}" for neighbour in _objections(outcome)[:1]]


def neighbour_notes(outcome: Outcome) -> Iterator[str]:
    """Yield the notes on the neighbours that the result line does not name."""
    neighbours = CheckResult.of(outcome).neighbours
    yield from map(_finding, _objections(outcome)[1:])
    for neighbour in neighbours:
        if neighbour.violation is not None and not neighbour.withholds_pass:
            yield f"{_finding(neighbour)}; see `{neighbour.command}`"
    listed = [n for n in neighbours if not (n.withholds_pass or n.raised is OneMore.BOUND)]
    untried = [
        f"{first_of(list(map(_with, alike)), _MOST_NAMED)} ({why})"
        for verdict, why in _WHY_UNTRIED.items()
        if (alike := [neighbour for neighbour in listed if neighbour.verdict is verdict])
    ]
    if untried:
        yield f"not tried in full: {'; '.join(untried)}"


def objection_paragraphs(outcome: Outcome, width: int) -> Iterator[str]:
    """Yield the run of the first neighbour that withholds the pass, and the ways to answer it."""
    for neighbour in _objections(outcome)[:1]:
        if neighbour.outcome is not None and neighbour.violation is not None:
            from modelcheck.report.trace import violation  # slow to load

            yield violation.report(
                neighbour.outcome, neighbour.violation, command=neighbour.command, width=width
            )
    yield from objection_help(outcome)


def objection_help(outcome: Outcome) -> Iterator[str]:
    """Yield the paragraph on how to answer the first neighbour that withholds the pass."""
    for neighbour in _objections(outcome)[:1]:
        has_run = neighbour.outcome is not None and neighbour.violation is not None
        if has_run and not neighbour.has_overrides:  # no line in the file would be about those
            yield _answers(outcome.check.name, neighbour)


def objection_commands(outcome: Outcome) -> list[str]:
    """Return the command lines that show the runs of the neighbours that withhold the pass."""
    return [neighbour.command for neighbour in _objections(outcome) if neighbour.command]


def _answers(check: str, neighbour: Neighbour) -> str:
    """Return the lines with which a file can state that the design is not meant for a neighbour."""
    assert neighbour.violation is not None
    ((name, number),) = neighbour.change.numbers.items()
    failed = neighbour.violation.name
    expected = failed if failed in ("deadlock", *ERROR_KINDS) else f"{failed} fails"
    suffix = re.sub(r"[^a-z0-9]+", "_", name.lower()).strip("_")
    values = neighbour.change.excluding_faults() | neighbour.limits
    settings = [str(values)] if values else []
    if not neighbour.change.budgets:
        size = f"size({name})" if neighbour.is_sort else name
        axiom = [f"  axiom Most{name}", f"    {size} < {number}"]
        shorter = [] if neighbour.is_size_in_use else ["or rule that size out:", "", *axiom]
    else:
        # A `faults` line replaces the inherited one, so it must repeat the other budgets.
        assert neighbour.outcome is not None
        settings.append(neighbour.outcome.check.model.settings.phrases()["faults"])
        shorter = [
            f"or state the budget in the `faults` line of `{check}`: `{name} = {number - 1}`"
        ]
    lines = [
        f"help: if the design is not meant for {name} = {number}, record that failure:",
        "",
        f"  check {check}_{suffix}_{number} like {check}",
        *(f"    {line}" for line in settings),
        f"    expect {expected}",
        "",
    ]
    return "\n".join([*lines, *shorter]).rstrip()


def neighbour_records(outcome: Outcome) -> list[dict[str, Any]]:
    """Convert the neighbours of a check to JSON data."""
    return [
        {
            "raised": neighbour.raised.value,
            "settings": (neighbour.change | neighbour.limits).written(),
            "verdict": neighbour.verdict.value,
            "property": neighbour.violation and neighbour.violation.name,
            "command": neighbour.command or None,
            "withholds_pass": neighbour.withholds_pass,
        }
        for neighbour in CheckResult.of(outcome).neighbours
    ]
