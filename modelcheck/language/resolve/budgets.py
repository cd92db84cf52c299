"""Evaluates the `faults` line of a check or proof, together with the budgets that override it."""

from __future__ import annotations

from attrs import evolve

from modelcheck.core.model.settings import FINITE, FaultBudget
from modelcheck.core.model.visit import dependence
from modelcheck.language.parse import tree
from modelcheck.language.resolve.checks import CheckTable
from modelcheck.language.resolve.declarations.actions import Budgets
from modelcheck.language.resolve.instantiate import SETTING, Instantiation
from modelcheck.language.resolve.settings import excludes_other_faults
from modelcheck.language.resolve.symbols.scope import Scope


def fault_budgets(
    table: CheckTable,
    own: tuple[tree.Budget, ...] | None,
    over: tuple[tree.Budget, ...] | None,
    instantiation: Instantiation,
) -> tuple[Budgets, list[tree.Budget] | None]:
    """Return the fault budgets that replace the file's, evaluated and as written.

    If the check has `faults crash = 1, drop = 2`, the override `drop = any` gives
    `{"crash": 1, "drop": None}`. With `only` or `none`, an override discards the check's budgets,
    and every fault that it does not list gets 0.

    own   the budgets of the check or proof; None if it has no `faults` line
    over  the budgets that replace those
    """
    if own is None and over is None:
        return {}, None
    if excludes_other_faults(over):
        own = over
        over = None
    only = excludes_other_faults(own)
    replaced = {budget.fault.name: budget for budget in over or ()}
    written = [*(b for b in own or () if b.fault.name not in replaced), *replaced.values()]
    faults = (name for name, action in table.module.actions.items() if action.fault)
    budgets: dict[str, FaultBudget] = dict.fromkeys(faults if only else (), 0)
    for budget in written:
        if table.validate_fault_name(budget.fault, instantiation.collector):
            budgets[budget.fault.name] = (
                None if budget.bound is None else _budget(budget.bound, instantiation)
            )
    return budgets, [evolve(budget, only=only) for budget in written]


def _budget(written: tree.Term | tree.Finite, instantiation: Instantiation) -> FaultBudget:
    """Evaluate a fault budget. The result has no meaning if an error is reported."""
    if isinstance(written, tree.Finite):
        return FINITE
    term = instantiation.terms.number(written, Scope(instantiation.module, SETTING))
    if instantiation.terms.general and dependence(term) is not None:
        instantiation.collector.error(
            "for-any-fault-bound",
            "this budget has no fixed value in this proof",
            written.span,
            help=("write `any` or a number, or give the fault's declaration this `at most`",),
        )
    bound = instantiation.constant_value(term) or 0
    if bound < 0:
        instantiation.collector.error(
            "negative-budget",
            f"a fault budget must not be negative, but is {bound}",
            written.span,
            help=("write a number that is 0 or more, `finite` or `any`",),
        )
    return bound
