"""Finds the `fair` marks that a liveness verdict depends on, by dropping them one at a time.

A strongly fair action is made weakly fair first, and its mark is dropped only if weak fairness is
enough. A property that needs no single mark may still need one of several, so it is also checked
without any fairness.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TypeAlias

from attrs import evolve

from modelcheck.core.analysis.fairness_instances import promises
from modelcheck.core.model.model import (
    Action,
    Check,
    ExpectProperty,
    Liveness,
    Property,
    Refinement,
)
from modelcheck.core.results.expectations import matters
from modelcheck.core.results.fairness import FairnessNeeded, Mark
from modelcheck.core.results.outcome import PASSING, Outcome, PropertyResult, Verdict

Decide: TypeAlias = Callable[[Check], Outcome]
"""A function that searches a check and returns its outcome."""

Others: TypeAlias = "dict[str, PropertyResult]"
"""The result of each property, by name, under changed fairness assumptions."""


def fairness_needed(outcome: Outcome, decide: Decide) -> tuple[FairnessNeeded, ...]:
    """Return the fairness marks that each satisfied liveness property needs.

    Cost: a search for each fair action of the file, two for one that is strongly fair, and
    one without any fairness.
    """
    held = [prop for prop in outcome.check.model.properties if _holds_by_fairness(prop, outcome)]
    if not held:
        return ()
    rechecker = _Rechecker(outcome.check, held, decide)
    fair = [promise.action for promise in promises(outcome.check.model)]
    changes = [(action, *rechecker.without(action)) for action in fair]
    marks = {prop.name: _marks(prop.name, changes) for prop in held}
    unsure = any(not _needed(own_marks) for own_marks in marks.values())
    without_any = rechecker.under(fair, weak=False) if unsure and fair else {}
    return tuple(
        FairnessNeeded(
            prop.name,
            marks[prop.name],
            None if _needed(marks[prop.name]) else without_any.get(prop.name),
        )
        for prop in held
    )


def _holds_by_fairness(prop: Property, outcome: Outcome) -> bool:
    """Return true for a liveness property that holds and is relevant to the check."""
    if not (isinstance(prop, Liveness) or (isinstance(prop, Refinement) and prop.liveness)):
        return False
    return matters(outcome.check, prop.name) and outcome[prop.name].verdict in PASSING


def _marks(name: str, changes: Sequence[tuple[Action, Others | None, Others]]) -> tuple[Mark, ...]:
    """Return the effect of each `fair` mark on the property `name`.

    `changes` has each fair action, followed by the two results of `_Rechecker.without` for it.
    """
    marks = []
    for action, weak, unfair in changes:
        assert action.fairness is not None
        weakened = None if weak is None else weak[name]
        enough = weakened is None or weakened.verdict is Verdict.HOLDS
        dropped = unfair.get(name) if enough else None
        marks.append(Mark(" or ".join(action.fair_with), action.fairness.strong, weakened, dropped))
    return tuple(marks)


def _needed(marks: Sequence[Mark]) -> bool:
    return any(mark.needed is not None for mark in marks)


class _Rechecker:
    """Checks liveness properties again under weaker fairness assumptions."""

    def __init__(self, check: Check, held: Sequence[Property], decide: Decide) -> None:
        self.check = check
        self.held = tuple(held)
        self.decide = decide

    def without(self, action: Action) -> tuple[Others | None, Others]:
        """Return the results with the action weakly fair (None if it already is), and unfair."""
        assert action.fairness is not None
        weak = None
        if action.fairness.strong:
            weak = self.under([action], weak=True)
            if all(result.verdict is not Verdict.HOLDS for result in weak.values()):
                return weak, {}
        return weak, self.under([action], weak=False)

    def under(self, fair: Sequence[Action], *, weak: bool) -> Others:
        """Check the properties with the given actions only weakly fair, or not fair at all."""
        model = self.check.model
        names = {name for action in fair for name in action.fair_with}
        actions = tuple(
            evolve(action, fairness=evolve(action.fairness, strong=False) if weak else None)
            if action.fairness and action.name in names
            else action
            for action in model.actions
        )
        expected = tuple(ExpectProperty(prop.name, "holds") for prop in self.held)
        changed = evolve(model, actions=actions, properties=self.held)
        outcome = self.decide(evolve(self.check, model=changed, expectations=expected))
        return {prop.name: outcome[prop.name] for prop in self.held}
