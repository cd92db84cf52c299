"""Lists the baselines of a check: the same check with one of its settings undone.

A counterexample is explained by replaying it in a baseline; see `diagnose/deciding_step.py`.

If a check is `like correct` but `without fenced`, one baseline is that check with `fenced`
restored.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from attrs import evolve

from modelcheck.model.model import ExpectError, ExpectProperty
from modelcheck.model.settings import WITHOUT, Undone
from modelcheck.parse import tree
from modelcheck.resolve.checks import CheckTable
from modelcheck.resolve.symbols.names import ParameterEntity


def undone_settings(
    table: CheckTable,
    declared: tree.Check,
    settings: Mapping[str, tree.Setting],
    has_other_faults: bool,
    violated: str,
) -> Iterator[tuple[Undone, tree.Check]]:
    """Yield each setting that may explain a violation, with a `check` block that undoes it.

    First come the rules, parameters and fault budgets in which the check differs from the nearest
    one that does not expect the violation, and then the other removed rules. The sizes of sorts are
    never undone, because a trace would not fit other sizes.

    settings          those of the check, with the caller's overrides
    has_other_faults  whether the caller overrides fault budgets
    violated          the name of the property, or the kind of error
    """
    flattened = tree.Check(
        declared.name,
        like=None,
        settings=tuple(settings.values()),
        faults=table.faults(declared),
        expectations=(),
        restrictions=tuple(table.restrictions(declared)),
        span=declared.span,
    )

    def replaced(name: str, setting: tree.Setting | None = None) -> tree.Check:
        others = tuple(each for each in flattened.settings if each.name.name != name)
        return evolve(flattened, settings=others if setting is None else (*others, setting))

    is_overridden = has_other_faults or settings != table.settings(declared)
    start = declared if is_overridden else _parent(table, declared)
    origin = _nearest_without(table, start, violated)
    original = {} if origin is None else table.settings(origin)
    removed = [n for n, each in settings.items() if each.keyword == WITHOUT and n in table.rules]
    for name in (each for each in removed if each not in original):
        yield Undone("rule", name), replaced(name)
    if origin is not None:
        for name, entity in table.module.upper.items():
            if isinstance(entity, ParameterEntity):
                now = _written(entity, settings)
                before = _written(entity, original)
                if now != before:
                    yield Undone("parameter", name, now, before), replaced(name, original.get(name))
        if has_other_faults or table.faults(origin) != flattened.faults:
            yield Undone("faults", "faults"), evolve(flattened, faults=table.faults(origin))
    for name in (each for each in removed if each in original):
        yield Undone("rule", name), replaced(name)


def _parent(table: CheckTable, check: tree.Check) -> tree.Check | None:
    return None if check.like is None else table.checks[check.like.name]


def _nearest_without(
    table: CheckTable, check: tree.Check | None, violated: str
) -> tree.Check | None:
    """Follow `like` from a check, to the first one that does not expect the violation."""
    while check is not None and any(
        (isinstance(each, ExpectProperty) and each.name == violated and each.verdict != "holds")
        or (isinstance(each, ExpectError) and each.kind == violated)
        for each in table.expectations(check)
    ):
        check = _parent(table, check)
    return check


def _written(parameter: ParameterEntity, settings: Mapping[str, tree.Setting]) -> str:
    """Return the text of a parameter's value, on one line; "" if it has none."""
    setting = settings.get(parameter.name)
    value = parameter.default if setting is None else setting.value
    return "" if value is None else " ".join(value.span.text.split())
