"""The controls of a file, and what they show.

A control helps an audit in two ways. It notices a mutant in which the expected failure is gone. And
one that says `without some_rule` has already searched the mutant that lacks this rule, which can
save that trial in another check.
"""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.auditing.mutation.result import CheckViolation
from modelcheck.auditing.mutation.trials import MutationTarget, Trial
from modelcheck.checking.allowance import stored_states
from modelcheck.core.model.model import Model
from modelcheck.core.results.expectations import is_listed
from modelcheck.core.results.outcome import VIOLATED, Outcome
from modelcheck.support.lazy_attrs import frozen


@frozen
class NegativeControl:
    """A check that expects failures. It does not pass with a mutant that lacks one of them.

    target       its `claims` are the names of these failures
    is_monotone  a mutant that only adds steps keeps all of them
    """

    target: MutationTarget
    is_monotone: bool


def controls_of(outcomes: Sequence[Outcome]) -> list[NegativeControl]:
    """Return the controls among some checks, in ascending order of size."""
    controls = []
    for outcome in sorted(outcomes, key=lambda outcome: outcome.stats.distinct):
        violated = (result for result in outcome.results if result.verdict in VIOLATED)
        if expected := [result for result in violated if is_listed(outcome.check, result.name)]:
            names = frozenset(result.name for result in expected)
            states = outcome.stats.distinct
            target = MutationTarget(
                outcome.check.name, names, states=states, stored=stored_states(outcome)
            )
            is_monotone = all(r.kind in ("invariant", "step") for r in expected)
            controls.append(NegativeControl(target, is_monotone))
    return controls


def has_control(rule: str, outcomes: Sequence[Outcome]) -> bool:
    """Return true if a check removes the rule; it may then matter together with other settings."""
    return any(rule in outcome.check.model.settings.removed_rules for outcome in outcomes)


def trial_by_control(
    rule: str, target: MutationTarget, outcomes: Sequence[Outcome]
) -> Trial | None:
    """Return the trial of the mutant without a rule, if a control already shows a violation.

    The control must be the target without the rule, with at most as many faults. Its runs are then
    runs of the mutant.
    """
    base = next(outcome.check.model for outcome in outcomes if outcome.check.name == target.check)
    for control in (
        outcome for outcome in outcomes if _is_without(rule, outcome.check.model, base)
    ):
        violations = tuple(
            CheckViolation.of(result, target.check)
            for result in control.results
            if result.verdict in VIOLATED
            and result.name in target.claims
            and result.kind != "reachable"
        )
        if violations:
            return Trial(violations, open=target.claims - {v.name for v in violations})
    return None


def _is_without(rule: str, control: Model, base: Model) -> bool:
    """Return true if `control` is `base` without this one rule, and with no more faults."""
    removed = set(base.settings.removed_rules)
    if rule in removed or set(control.settings.removed_rules) != removed | {rule}:
        return False
    allowed = {action.name: action.at_most for action in base.actions if action.fault}
    finite = {action.name for action in base.actions if action.is_finite}
    for fault in (action for action in control.actions if action.fault):
        if fault.name in finite and fault.budget is None:
            return False
        most = allowed.get(fault.name, 0)
        if most is not None and (fault.at_most is None or fault.at_most > most):
            return False
    first, second = (
        model.settings.excluding(model.settings.rules).excluding_faults().excluding_properties()
        for model in (control, base)
    )
    return first == second
