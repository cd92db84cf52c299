"""Formats the advice on how to shrink a state space, as text and as JSON data."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import chain, count
from string import ascii_lowercase
from typing import Any, assert_never

from modelcheck.model.model import Model
from modelcheck.model.types import Range, Sort, Type, Union
from modelcheck.model.values import show
from modelcheck.model.variables import Variable
from modelcheck.report.status import INDENT
from modelcheck.results.advice import (
    LEAST_FACTOR,
    Advice,
    Condition,
    DeadData,
    Multiplier,
    Predicate,
    entry_type,
    index_types,
)
from modelcheck.text import plural, visible, wrap

_MOST_MULTIPLIERS = 4
_BLANK = "\N{OPEN BOX}"


def has_findings(advice: Advice) -> bool:
    """Return true if the advice names dead data, or a variable that is worth simplifying."""
    return bool(advice.dead or _worth_naming(advice))


def advice_text(advice: Advice, width: int = 80) -> str:
    """Format advice as `modelcheck check --advice` prints it, in lines of at most `width`."""
    lines: list[str] = []
    for indent, text in _paragraphs(advice):
        # A line does not break inside backquotes, unless the code is too long for one line.
        parts = visible(text).split("`")
        parts[1::2] = (e.replace(" ", _BLANK) if len(e) < width - 8 else e for e in parts[1::2])
        lines += (indent + each for each in wrap("`".join(parts), width - len(indent), "  "))
    return "\n".join(lines).replace(_BLANK, " ")


def advice_lines(advice: Advice, width: int | None) -> list[str]:
    """Return the lines that show advice below the result of a check; None means 80 columns."""
    text = advice_text(advice, max(20, (width or 80) - len(INDENT)))
    return [INDENT + each for each in text.split("\n")]


def _paragraphs(advice: Advice) -> list[tuple[str, str]]:
    if advice.model is None:
        return [("", "no advice: found no instance that is small enough to analyse in time")]
    sizes = ", ".join(f"{name} = {size}" for name, size in advice.sizes.numbers.items())
    instance = f"the {plural(advice.states, 'state')}" + (f" with {sizes}" if sizes else "")
    if not has_findings(advice):
        return [("", f"no advice: found nothing to remove from {instance}")]
    texts = []
    for number, each in enumerate(advice.dead):
        place, condition = _place_and_condition(advice.model, each)
        when = "" if condition is None else f" while `{condition}`{_bound(each.condition)}"
        edit = "clearing it too" if number else "clearing it"
        gain = f"{_factor(advice.states / each.states)} times fewer states"
        texts.append(f"`{place}` is never read{when}; {edit} leaves {gain}")
    if named := _worth_naming(advice):
        factors = ", ".join(f"`{e.variable.full_name}` by {_factor(e.factor)}" for e in named)
        texts.append(f"variables that no property reads multiply the states: {factors}")
    return [("", f"advice, measured on {instance}:"), *(("  ", each) for each in texts)]


def _worth_naming(advice: Advice) -> list[Multiplier]:
    """The large multipliers that can be simplified without changing a property."""
    large = (each for each in advice.multipliers if each.factor >= LEAST_FACTOR)
    return [each for each in large if not each.read_by_property][:_MOST_MULTIPLIERS]


def _factor(factor: float) -> str:
    return f"{factor:.1f}" if factor < 10 else f"{factor:,.0f}"


def _bound(condition: Condition | None) -> str:
    """Say that a number in a condition stands for a bound, which differs at other sizes."""
    is_maximum = condition is not None and condition.predicate is Predicate.MAXIMUM
    return " (its maximum)" if is_maximum else ""


def advice_as_json(advice: Advice) -> dict[str, Any] | None:
    """Convert advice to JSON data; None if no instance was analysed."""
    if advice.model is None:
        return None
    dead = []
    for each in advice.dead:
        place, condition = _place_and_condition(advice.model, each)
        dead.append(
            {
                "variable": each.variable.full_name,
                "place": place,
                "while": condition,
                "initial": show(each.variable.type, each.initial),
                "distinct": each.states,
                "factor": round(advice.states / each.states, 2),
            }
        )
    multipliers = [
        {
            "variable": each.variable.full_name,
            "factor": round(each.factor, 2),
            "read_by_property": each.read_by_property,
        }
        for each in advice.multipliers
    ]
    return {
        "sizes": advice.sizes.numbers,
        "distinct": advice.states,
        "dead": dead,
        "variables": multipliers,
    }


# --- conditions in the syntax of the language ------------------------------------------


def _place_and_condition(model: Model, dead: DeadData) -> tuple[str, str | None]:
    own: list[str] = []
    for type_ in index_types(dead.variable):
        own.append(_new_name(type_, own))
    place = _place(dead.variable, own)
    if (condition := dead.condition) is None:
        return place, None
    tested = model.variables[condition.position]
    names, binders = list[str](), []
    for type_, tied in zip(index_types(tested), condition.indexes, strict=True):
        names.append(_new_name(type_, own + names) if tied is None else own[tied])
        if tied is None:
            binders.append(f"{names[-1]} in {_type_name(type_)}")
    quantifier = "forall" if condition.for_all else "exists"
    prefix = f"{quantifier} {', '.join(binders)}: " if binders else ""
    return place, prefix + _test(condition, tested, names, own)


def _type_name(type_: Type) -> str:
    if isinstance(type_, Range):
        return type_.declared.name if type_.declared else f"{type_.low}..{type_.high}"
    return type_.name if isinstance(type_, Sort | Union) else "bool"


def _new_name(type_: Type, taken: Sequence[str]) -> str:
    """Name an index by its type's initial or a following letter. `n2` would be a member."""
    _, initial, rest = ascii_lowercase.partition(_type_name(type_)[:1].lower() or "i")
    names = chain(initial + rest, "ijk", (f"index_{number}" for number in count()))
    return next(each for each in names if each not in taken)


def _place(variable: Variable, names: Sequence[str]) -> str:
    owner, *keys = (variable.owner.name, *names) if variable.owner.key is None else names
    return f"{owner}.{variable.name}" + "".join(f"[{each}]" for each in keys)


def _test(condition: Condition, tested: Variable, names: Sequence[str], own: Sequence[str]) -> str:
    entry, operand, negated = _place(tested, names), condition.operand or 0, condition.negated
    type_: Any = entry_type(tested)
    equals, negation = ("!=", "not ") if negated else ("==", "")
    match condition.predicate:
        case Predicate.TRUE:
            return f"{negation}{entry}"
        case Predicate.NONE:
            return f"{entry} {equals} none"
        case Predicate.EMPTY:
            return f"{negation}empty({entry})"
        case Predicate.MAXIMUM:
            return f"{entry} {equals} {type_.high}"
        case Predicate.MINIMUM:
            return f"{entry} {equals} {type_.low}"
        case Predicate.VARIANT:
            variant = type_.forms[operand].name
            if tested.is_process:
                return f"{negation}{names[0] if names else tested.owner.name} {variant}"
            return f"{entry} is {negation}{variant}"
        case Predicate.EQUALS_INDEX:
            return f"{entry} {equals} {own[operand]}"
        case Predicate.ABOVE_INDEX:
            return f"{entry} {'<=' if negated else '>'} {own[operand]}"
        case Predicate.BELOW_INDEX:
            return f"{entry} {'>=' if negated else '<'} {own[operand]}"
        case Predicate.CONTAINS_INDEX:
            return f"{own[operand]} {negation}in {entry}"
        case _:
            assert_never(condition.predicate)
