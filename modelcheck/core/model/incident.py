"""Something that can happen to a stage of a pipeline, as declared below an `assumption`.

No engine reads an incident. `audit` switches each one on, and reports name faults by them.
"""

from __future__ import annotations

from collections.abc import Collection
from enum import Enum

from modelcheck.core.model.assumption import Assumption
from modelcheck.support.lazy_attrs import frozen


class IncidentKind(Enum):
    """How an incident comes about. The value is the keyword of its declaration."""

    FAILURE = "failure"
    """It is routine, such as a crash. An audit has it in every search."""
    INCIDENT = "incident"
    """It happens to a well-run pipeline, such as a lost disk."""
    DEFECT = "defect"
    """It is a fact about the user's code or data, such as an ignored error."""
    MISTAKE = "mistake"
    """Somebody discards, resets or replaces data or progress, or lets them expire."""


@frozen
class Incident:
    """One incident of one `use`, under the settings of a check.

    name             the name of the `use` and that of the declaration: `topic.lost_disk`
    text             a clause that can follow "if": "a broker of topic loses its disk"
    arguments        the arguments of the `use` that switch it on, with their values as text
    assumption       the assumption below which it is declared
    is_assumed_away  true if that assumption applies; None in the variants that an audit searches,
                     which are built without their assumptions
    is_switched_on   true if the `use` has these arguments already, or larger numbers
    steps            the full names of the actions by which it happens
    needs_step       false if it is part of every run, or if the settings absorb it without a step
    watched          if it is the crossing of a threshold, the settings that only move that
    readers          the names of the `use` lines whose input is this one
    """

    name: str
    kind: IncidentKind
    text: str
    arguments: tuple[tuple[str, str], ...]
    assumption: Assumption
    is_assumed_away: bool | None
    is_switched_on: bool
    steps: tuple[str, ...]
    needs_step: bool
    watched: tuple[str, ...] = ()
    readers: tuple[str, ...] = ()

    @property
    def stage(self) -> str:
        """The name of the `use`."""
        return self.name.partition(".")[0]

    @property
    def thresholds(self) -> tuple[str, ...]:
        """The watched settings, except one that only switches the incident on, like `deletes`."""
        return tuple(name for name in self.watched if name not in dict(self.arguments))

    @property
    def is_avoidable(self) -> bool:
        """Whether the remedy is not to do it, so that an audit proposes no change against it."""
        return self.kind in (IncidentKind.DEFECT, IncidentKind.MISTAKE) and not self.watched

    @property
    def is_monitored(self) -> bool:
        """Whether it is a defect or a mistake with a `watch` line.

        An audit proposes a setting against it only to prevent a loss, and never a change of code.
        """
        return self.kind in (IncidentKind.DEFECT, IncidentKind.MISTAKE) and bool(self.watched)

    def has_happened(self, taken: Collection[str]) -> bool:
        """Return true if it is part of a search that has taken the actions with these names.

        If its steps are those of the readers, each must take one. A reader that never meets the
        incident has not survived it.
        """
        stages = {step.partition(".")[0] for step in self.steps if step in taken}
        has_step = self.stage in stages or (bool(stages) and stages.issuperset(self.readers))
        return self.is_switched_on and (has_step or not self.needs_step)
