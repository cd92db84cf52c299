"""Scenarios: the hand-written runs of a check. `checking/scenarios.py` defines their meaning."""

from __future__ import annotations

from typing import TypeAlias

from modelcheck.core.model.terms import Term
from modelcheck.core.model.types import Sort
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Spanned


@frozen
class Take(Spanned):
    """A step that some run must take.

    arguments  one for each parameter of the action, evaluated before the step; None matches any
    """

    action: str
    arguments: tuple[Term | None, ...]


@frozen
class Cannot(Spanned):
    """A step that must be disabled at the end of every run so far; the fields are as in `Take`."""

    action: str
    arguments: tuple[Term | None, ...]


@frozen
class Then(Spanned):
    """A condition that must be true at the end of every run so far."""

    condition: Term


@frozen
class NoSuchMember(Spanned):
    """Stands for a line that names a member, such as `n3`, beyond the size of its sort.

    This fails the scenario, but is no error in the file: the command line can change the size, and
    the model is still valid then.
    """

    sort: Sort


ScenarioLine: TypeAlias = Take | Cannot | Then | NoSuchMember


@frozen
class Scenario:
    """A hand-written run, with assertions between its steps. See `scenario_name` for its name."""

    name: str
    lines: tuple[ScenarioLine, ...]


def scenario_name(index: int) -> str:
    """Return the name in results of a check's scenario with this index: `scenario-1` for 0."""
    return f"scenario-{index + 1}"
