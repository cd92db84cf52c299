"""Elaborates fairness declarations: `fair`, `fair per` and `fair one of`."""

from __future__ import annotations

from attrs import evolve

from modelcheck.diagnostics import Collector, Severity, hint
from modelcheck.model import terms as core
from modelcheck.model.model import Action, Fairness
from modelcheck.model.types import identity
from modelcheck.parse import tree


def fairness_of(
    declared: tree.Action, binders: tuple[core.Binder, ...], collector: Collector
) -> Fairness | None:
    """Return the fairness that an action's own declaration asks for; None if it is not fair."""
    fairness = declared.fairness
    if fairness is None:
        return None
    if fairness.per is None:
        _warn_of_wide_fairness(collector, declared, binders)
        return Fairness(fairness.strong, tuple(range(len(binders))))
    return Fairness(fairness.strong, _positions(fairness, declared.name.name, binders, collector))


def share_fairness(group: tree.FairGroup, actions: list[Action], collector: Collector) -> None:
    """Give the actions named by a `fair one of` their shared fairness, in place in `actions`."""
    numbers = {action.name: number for number, action in enumerate(actions)}
    among = tuple(name for name in numbers if any(each.name == name for each in group.actions))
    types = set[tuple[object, ...]]()
    for each in group.actions:
        if each.name not in numbers:
            help_ = hint(each.name, numbers)
            collector.error("unknown-action", f"no action `{each.name}`", each.span, help=(help_,))
            continue
        action = actions[numbers[each.name]]
        per = _positions(group.fairness, each.name, action.binders, collector)
        if len(per) == len(group.fairness.per or ()):
            types.add(tuple(identity(action.binders[position].type) for position in per))
        if action.fault:
            _reject_action(
                each, "is a fault", "leave it out: a fault never has to happen", collector
            )
        elif action.fairness is not None:
            _reject_action(each, "is fair already", "ask fairness of an action once", collector)
        elif len(types) > 1:
            advice = "let the arguments after `per` go through the same types"
            _reject_action(each, "has arguments of other types", advice, collector)
        fairness = Fairness(group.fairness.strong, per, among)
        actions[numbers[each.name]] = evolve(action, fairness=fairness)


def _reject_action(name: tree.Identifier, reason: str, advice: str, collector: Collector) -> None:
    collector.error("fair-one-of", f"`{name.name}` {reason}", name.span, help=(advice,))


def _positions(
    fairness: tree.Fairness, action: str, binders: tuple[core.Binder, ...], collector: Collector
) -> tuple[int, ...]:
    names = [binder.name for binder in binders]
    per = fairness.per or ()
    for each in per:
        if each.name not in names:
            collector.error(
                "unknown-per",
                f"`{action}` has no argument `{each.name}`",
                each.span,
                help=("`per` names arguments of the action's own header",),
            )
    return tuple(names.index(each.name) for each in per if each.name in names)


def _warn_of_wide_fairness(
    collector: Collector, declared: tree.Action, binders: tuple[core.Binder, ...]
) -> None:
    for written, binder in zip(declared.binders, binders, strict=True):
        if isinstance(binder.domain, core.Subsets | core.Interval):
            what = "a subset" if isinstance(binder.domain, core.Subsets) else "a position"
            others = [b.name for b in binders if b is not binder]
            collector.error(
                "fairness-per-choice",
                f"fairness is asked for each choice of {what}, `{binder.name}`",
                written.span,
                notes=(
                    "that each single choice is taken again and again is more than a "
                    "scheduler can promise",
                ),
                help=(
                    f"name the arguments that matter: `fair per {', '.join(others)} action`"
                    if others
                    else f"ask it of the whole action: `fair one of {declared.name.name}`",
                ),
                severity=Severity.WARNING,
            )
