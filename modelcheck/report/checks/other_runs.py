"""Names the other causes of a failure, each with the command that shows its run.

also, with only `outage`: deadlock after 3 steps
  modelcheck trace wakeup.model main deadlock --faults 'only outage=1'
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import TypeAlias

from modelcheck.core.results.check_result import Cause, CheckResult
from modelcheck.core.results.leading_run import FoundRun
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.selection import most_relevant
from modelcheck.report.checks import words
from modelcheck.support.diagnostics import listing
from modelcheck.support.text import wrap

Reproduce: TypeAlias = Callable[[str], str]
"""Maps a property's name to the command line that shows its trace again; "" if there is none."""


def command_of(run: FoundRun, command: Reproduce) -> str:
    """Return the command line that shows exactly this run."""
    return command(run.result.name) if run.cause is None else run.cause.command


def other_causes(outcome: Outcome, width: int | None) -> Iterator[str]:
    """Yield the lines about each set of faults that leads to the failure in another run.

    width  None to keep each statement on one line
    """
    for name, cause in causes_to_name(outcome):
        statement = f"also, with only {listing(cause.faults)}: {words.finding(cause.outcome[name])}"
        yield from _lines(statement, cause.command, width)


def causes_to_name(outcome: Outcome) -> Iterator[tuple[str, Cause]]:
    """Yield the other causes of the leading violation, with its name. JSON has those of all."""
    leading = [result.name for result in most_relevant(outcome)]
    for causes in CheckResult.of(outcome).causes or ():
        for cause in causes.found if causes.name in leading else ():
            if cause.faults and set(cause.faults) != set(outcome[causes.name].faults):
                yield causes.name, cause


def _lines(statement: str, command: str, width: int | None) -> list[str]:
    """The command has a line of its own if it does not fit, and is never wrapped."""
    whole = f"{statement}: {command}" if command else statement
    if width is None or len(whole) <= width:
        return [whole]
    lines = wrap(statement, width, "  ")
    return [*lines, f"  {command}"] if command else lines
