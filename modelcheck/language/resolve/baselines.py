"""Lists the baselines of a check: the same check with one of its settings undone.

A counterexample is explained by replaying it in a baseline: see
`explaining/diagnose/deciding_step.py`.

If a check is `like correct` but `without fenced`, one baseline is that check with `fenced`
restored.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import combinations, islice

from attrs import evolve

from modelcheck.core.model.model import ExpectError, ExpectHolds, ExpectProperty
from modelcheck.core.model.settings import WITHOUT, Settings, Undone
from modelcheck.core.results.expectations import expected_failures, wanted
from modelcheck.language.parse import tree
from modelcheck.language.resolve.checks import CheckTable
from modelcheck.language.resolve.settings import settings_of
from modelcheck.language.resolve.symbols.names import ParameterEntity, SymbolTable
from modelcheck.support.source import Span

_MOST_PAIRS = 10


def undone_settings(
    table: CheckTable,
    declared: tree.Check,
    settings: Mapping[str, tree.Setting],
    has_other_faults: bool,
    violated: str,
) -> Iterator[tuple[Undone, tree.Check]]:
    """Yield each setting that may explain a violation, with a `check` block that undoes it.

    First come the rules, parameters and fault budgets in which the check differs from the nearest
    one that does not expect the violation, and then the other removed rules. Last come the
    *siblings*: the checks that expect the property to hold, and differ in one parameter or in their
    budgets. The sizes of sorts are never undone, because a trace would not fit other sizes.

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
        others = tuple(
            other_setting for other_setting in flattened.settings if other_setting.name.name != name
        )
        return evolve(flattened, settings=others if setting is None else (*others, setting))

    def rule(name: str) -> Undone:
        return Undone("rule", name, stage=_use_with(table.module, f"rule {name}"))

    def differences_from(other: tree.Check) -> Iterator[tuple[Undone, tree.Check]]:
        theirs = table.settings(other)
        for name, entity in table.module.upper.items():
            if isinstance(entity, ParameterEntity):
                now = _written(entity, settings)
                before = _written(entity, theirs)
                if now != before:
                    stage = _use_with(table.module, name)
                    undone = Undone("parameter", name, now, before, stage=stage)
                    yield undone, replaced(name, theirs.get(name))
        budgets = table.faults(other)
        if has_other_faults or settings_of((), budgets) != settings_of((), flattened.faults):
            undone = Undone("faults", "faults", before="" if other is origin else other.name.name)
            yield undone, evolve(flattened, faults=budgets)

    is_overridden = has_other_faults or settings != table.settings(declared)
    start = declared if is_overridden else _parent(table, declared)
    origin = _nearest_without(table, start, violated)
    original = {} if origin is None else table.settings(origin)
    removed = [
        n for n, setting in settings.items() if setting.keyword == WITHOUT and n in table.rules
    ]
    own = [name for name in removed if name not in original]
    for name in own:
        yield rule(name), replaced(name)
    # The lack of either rule may be enough for the violation.
    for first, second in islice(combinations(own, 2), _MOST_PAIRS):
        others = tuple(setting for name, setting in settings.items() if name not in (first, second))
        yield Undone("rule", first, second_rule=second), evolve(flattened, settings=others)
    inherited = [] if origin is None else list(differences_from(origin))
    yield from inherited
    for name in (name for name in removed if name in original):
        yield rule(name), replaced(name)
    tried = [undone for undone, _ in inherited]
    for sibling in _siblings(table, flattened, violated):
        found = list(differences_from(sibling))
        # The search for the causes of a failure overrides the budgets of whichever check it runs.
        if has_other_faults:
            found = [difference for difference in found if difference[0].kind != "faults"]
        if len(found) == 1 and found[0][0] not in tried:
            tried.append(found[0][0])
            yield found[0]


def _siblings(table: CheckTable, check: tree.Check, violated: str) -> Iterator[tree.Check]:
    """Yield the checks that expect a property to hold, with the same sorts, rules and lines."""
    upper = table.module.upper
    parameters = [name for name in upper if isinstance(upper[name], ParameterEntity)]

    def rest(settings: Settings) -> Settings:
        return settings.excluding(parameters).excluding_faults().excluding_properties()

    own = rest(table.written_settings(check))
    for other in table.checks.values():
        expected = wanted(table.expectations(other))
        settings = table.written_settings(other)
        holds = ExpectHolds() in expected or ExpectProperty(violated, "holds") in expected
        is_exempt = violated in (*expected_failures(expected), *settings.left_out)
        if holds and not is_exempt and rest(settings) == own:
            yield other


def use_at(module: SymbolTable, places: Sequence[Span]) -> str:
    """Return the name of the one `use` that some of the places overlap; else ""."""
    names = [
        (use.alias or use.template).name
        for use in module.declarations
        if isinstance(use, tree.Use) and any(use.span.overlaps(place) for place in places)
    ]
    return names[0] if len(names) == 1 else ""


def _use_with(module: SymbolTable, expression: str) -> str:
    """Return the name of the one `use` whose arguments contain an expression; else ""."""
    uses = (declaration for declaration in module.declarations if isinstance(declaration, tree.Use))
    nodes = (node for use in uses for node in tree.nodes(use))
    return use_at(module, [node.span for node in nodes if node.span.text == expression])


def _parent(table: CheckTable, check: tree.Check) -> tree.Check | None:
    return None if check.like is None else table.checks[check.like.name]


def _nearest_without(
    table: CheckTable, check: tree.Check | None, violated: str
) -> tree.Check | None:
    """Follow `like` from a check, to the first one that does not expect the violation."""
    while check is not None and any(
        (
            isinstance(expectation, ExpectProperty)
            and expectation.name == violated
            and expectation.verdict != "holds"
        )
        or (isinstance(expectation, ExpectError) and expectation.kind == violated)
        for expectation in table.expectations(check)
    ):
        check = _parent(table, check)
    return check


def _written(parameter: ParameterEntity, settings: Mapping[str, tree.Setting]) -> str:
    """Return the text of a parameter's value, on one line; "" if it has none."""
    setting = settings.get(parameter.name)
    value = parameter.default if setting is None else setting.value
    return "" if value is None else " ".join(value.span.text.split())
