"""Converts the settings in a syntax tree to `Settings`."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Container, Iterable, Sequence

from attrs import evolve

from modelcheck.core.model.settings import Settings, value_from_text
from modelcheck.language.parse import tree


def settings_of(
    settings: Iterable[tree.Setting],
    budgets: Sequence[tree.Budget] | None = None,
    restrictions: Iterable[tree.Restriction] = (),
    properties: Container[str] = (),
) -> Settings:
    """Return the settings as they are written. No expression is evaluated.

    budgets     None without a `faults` line; empty for `faults none`
    properties  the names after `without` that denote properties, whatever their case
    """
    texts = ((setting.name.name, setting.value.span.text) for setting in settings)
    conditions = defaultdict[str, list[str]](list)
    for restriction in restrictions:
        conditions[restriction.word].append(" ".join(restriction.condition.span.text.split()))
    return evolve(
        Settings.from_text(texts, properties),
        budgets={budget.fault.name: _bound(budget) for budget in budgets or ()},
        other_faults=not excludes_other_faults(budgets),
        restrictions={word: "; ".join(lines) for word, lines in conditions.items()},
    )


def excludes_other_faults(budgets: Sequence[tree.Budget] | None) -> bool:
    """Return true for `faults none` and `faults only ...`, which disable unlisted faults."""
    return budgets is not None and all(budget.only for budget in budgets)


def _bound(budget: tree.Budget) -> int | str | None:
    return None if budget.bound is None else value_from_text(budget.bound.span.text)
