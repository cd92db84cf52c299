"""Warns of actions that no check enabled, and of liveness without fairness."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.model import Action, Check, ExpectProperty
from modelcheck.core.model.statements import Guard, Place
from modelcheck.core.model.visit import walk
from modelcheck.core.results.conclude import without_fairness
from modelcheck.core.results.outcome import Outcome
from modelcheck.explaining.lint.places import at_use, warning_at
from modelcheck.support.diagnostics import Diagnostic, listing

_ENABLE_IT = "an update that enables it may be missing, or the checks may be too small for it"
_CHECK_THE_USE = "check the arguments of this `use`, and that an action calls the module"
_GO_ON = (
    "a search stops once its check's expectations are decided; `--keep-going` visits every state"
)


def always_disabled(
    outcomes: Sequence[Outcome], without: Collection[str] = ()
) -> list[tuple[Diagnostic, bool]]:
    """Return a warning for each action that no check ever enabled, except those in `without`.

    Each warning is paired with true if it is certain, so that further searching cannot refute it.
    There is no warning if all checks that could enable the action ended early: the states that they
    did not expand may enable it.
    """
    enabled: dict[str, int] = {}
    for outcome in outcomes:
        for name, count in outcome.stats.enabled:
            enabled[name] = enabled.get(name, 0) + count
    warnings = []
    for name, count in enabled.items():
        if count or name in without:
            continue
        could_enable = [
            outcome for outcome in outcomes if not _is_ruled_out(_action(outcome, name))
        ]
        action = _action(outcomes[0], name)
        if not could_enable and (action.is_of_module if action else "." in name):
            continue  # a protocol need not use all actions of a module
        if _is_spare_library_action(name, outcomes[0].check, enabled):
            continue
        if action and action.fault and all(_has_no_budget(name, o) for o in outcomes):
            headline = f"no search has a budget for the fault `{name}`"
            warning = warning_at("always-disabled", headline, [action.span], subject=name)
            warnings.append((at_use(warning, outcomes[0].check.model, name), True))
            continue
        whole = [outcome.complete for outcome in could_enable]
        certain = all(whole)
        if not (certain or any(whole)):
            continue
        where = "reachable state of any check" if certain else "state that was explored"
        if any(r.without_limits or r.endless_loop for o in could_enable for r in o.results):
            where += " within the limits"  # a liveness verdict also speaks of the other states
        warning = warning_at(
            "always-disabled",
            f"`{name}` is not enabled in any {where}",
            [action.span if action else None],
            notes=tuple(_false_guards(name, outcomes)),
            help=(_ENABLE_IT if certain else _GO_ON,),
            subject=name,
        )
        advice = _CHECK_THE_USE if certain else _GO_ON
        warnings.append((at_use(warning, outcomes[0].check.model, name, advice), certain))
    return warnings


def _has_no_budget(name: str, outcome: Outcome) -> bool:
    action = _action(outcome, name)
    return action is None or action.at_most == 0


def _is_spare_library_action(name: str, check: Check, enabled: Mapping[str, int]) -> bool:
    """Return true for an action of an imported module that a protocol can do without.

    A producer never makes a topic rebalance, and its author cannot remove that fault. But if no
    enabled action belongs to a module or calls it, the protocol is probably misusing it, unless
    it has no action of its own and only connects modules.
    """
    actions = check.model.actions
    action = next((a for a in actions if a.name == name), None)
    if not (action and action.span and check.span) or action.span.source is check.span.source:
        return False
    module = name.rpartition(".")[0]
    taken = tuple(other_action for other_action in actions if enabled.get(other_action.name))
    return (
        action.fault
        or all(other_action.is_of_module for other_action in actions)
        or any(other_action.name.startswith(f"{module}.") for other_action in taken)
        or any(isinstance(node, Place) and node.variable.is_within(module) for node in walk(taken))
    )


def _is_ruled_out(action: Action | None) -> bool:
    """Return true if the settings of a check alone disable the action."""
    if action is None or action.at_most == 0:
        return True
    return any(isinstance(statement, Guard) and _is_false(statement) for statement in action.body)


def _action(outcome: Outcome, name: str) -> Action | None:
    return next((a for a in outcome.check.model.actions if a.name == name), None)


def _false_guards(name: str, outcomes: Sequence[Outcome]) -> list[str]:
    """Return a note for each constantly false guard of an action, naming the checks concerned."""
    checks_of: dict[str, list[str]] = {}
    for outcome in outcomes:
        action = _action(outcome, name)
        if action is not None:
            for statement in action.body:
                if isinstance(statement, Guard) and _is_false(statement):
                    assert statement.condition.span is not None
                    text = " ".join(statement.condition.span.text.split())
                    checks_of.setdefault(text, []).append(outcome.check.name)
    return [f"its guard `{text}` is false in {listing(names)}" for text, names in checks_of.items()]


def _is_false(guard: Guard) -> bool:
    """Return true if the guard is false regardless of the state and the arguments."""
    if guard.condition.span is None:
        return False
    try:
        return not Evaluators().of(guard.condition)(Frame((), {}))
    except Failed, LookupError:  # it reads the state, which is empty here, or a name
        return False


def no_fairness(check: Check) -> Diagnostic | None:
    """Return a warning if a check has liveness properties but no fair action, otherwise None.

    This needs no search. Properties that the check expects to fail are ignored.
    """
    expected_to_fail = {
        expectation.name
        for expectation in check.expectations
        if isinstance(expectation, ExpectProperty) and expectation.verdict != "holds"
    }
    names = [name for name in without_fairness(check.model) if name not in expected_to_fail]
    if not names:
        return None
    warning = warning_at(
        "no-fairness",
        f"no action is fair, so {listing(names)} must hold even if a run stops at any point",
        (check.model.property(name).span for name in names),
        notes=("without `fair`, an action may never be taken even if it stays enabled forever",),
        help=("mark an action `fair` if the implementation will eventually take it",),
    )
    return at_use(warning, check.model, names[0])
