"""Follows advice mechanically, from its printed text, with the reference engine.

This shares no code with the analysis: the conditions are parsed as expressions of the model.
"""

from __future__ import annotations

import re
from typing import Any
from unittest.mock import patch

from attrs import evolve

from modelcheck import api
from modelcheck.analysis.unread_ghosts import unread_ghosts
from modelcheck.interpreter.next_state import Written
from modelcheck.model.model import Model
from modelcheck.model.types import Range, Type
from modelcheck.model.values import State
from modelcheck.reference import engine
from modelcheck.reference.semantics import Semantics
from modelcheck.report.advice import advice_as_json
from modelcheck.results.advice import Advice, index_types
from modelcheck.results.outcome import Outcome


def _domain(type_: Any) -> str:
    if isinstance(type_, Range):
        return type_.declared.name if type_.declared else f"{type_.low}..{type_.high}"
    return str(getattr(type_, "name", "bool"))


def _table_of(place: str, condition: str | None, types: tuple[Type, ...], in_group: bool) -> str:
    """An expression that has the shape of the variable, and is true for each dead entry."""
    names = [*([place.partition(".")[0]] if in_group else []), *re.findall(r"\[(\w+)\]", place)]
    binders = (f"each {n} in {_domain(t)}: " for n, t in zip(names, types, strict=True))
    return f"{''.join(binders)}({condition or 'true'})"


def _reset(value: Any, dead: Any, initial: Any) -> Any:
    if isinstance(dead, tuple):
        return tuple(map(_reset, value, dead, initial))
    return initial if dead else value


def before_and_after(file: api.File, name: str, advice: Advice) -> tuple[Outcome, Outcome]:
    """Search the analysed instance as it is, and with the dead data cleared after every step."""
    printed = advice_as_json(advice)
    assert printed is not None
    variables = [each.variable for each in advice.dead]
    tables = [
        _table_of(each["place"], each["while"], index_types(v), v.owner.key is not None)
        for each, v in zip(printed["dead"], variables, strict=True)
    ]
    shown = file.instance(name, advice.sizes, shown=tables).model.shown
    before = api.check(file.instance(name, advice.sizes), keep_going=True, threads=1)

    class Clearing(Semantics):
        def __init__(self, model: Model) -> None:
            super().__init__(model)
            self.first = next(self.combinations())

        def after(self, state: State, written: Written) -> State:
            values = list(after := super().after(state, written))
            for variable, (_, table) in zip(variables, shown, strict=True):
                at = variable.position
                values[at] = _reset(values[at], self.evaluate(table, after), self.first[at])
            return tuple(values)

    model = before.check.model
    check = evolve(before.check, model=unread_ghosts(model).removed_from(model), expectations=())
    with patch.object(engine, "Semantics", Clearing):
        return before, engine.check(check, keep_going=True)


def assert_right(file: api.File, name: str, advice: Advice) -> None:
    """Require that following each prefix of the advice keeps the verdicts, and gives its count."""
    for count, last in enumerate(advice.dead, start=1):
        before, after = before_and_after(file, name, evolve(advice, dead=advice.dead[:count]))
        assert (before.stats.distinct, after.stats.distinct) == (advice.states, last.states)
        for each in after.results:
            assert each.verdict is before[each.name].verdict, each.name
            assert each.kind == "liveness" or each.steps == before[each.name].steps, each.name
