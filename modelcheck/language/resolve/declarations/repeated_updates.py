"""Finds the reads that repeat an update, as `x + 1` does below `x += 1`.

The author of such a line computes the new value from the old one, and so knows that the line reads
the old one. So does one who asks what the update removes or whether it adds anything. Expressions
are compared as they are written.
"""

from __future__ import annotations

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.types import Bool
from modelcheck.core.model.visit import walk


def repeats_update(read: object, line: object, update: object) -> bool:
    """Return true if a read in a line is part of an expression for an update's value or change."""
    if not isinstance(update, stmt.Assign | stmt.Change):
        return False
    nodes = walk(line, called=False)
    repeats = (n for n in nodes if _is_new_value(n, update) or _is_about_change(n, update))
    return any(node is read for node in walk(tuple(repeats), called=False))


def _is_about_change(node: object, update: stmt.Assign | stmt.Change) -> bool:
    match update, node:
        case stmt.Assign(place, core.Rest(queue)), core.End("first", taken):
            return reads_place(queue, place) and taken == queue
        case (
            stmt.Change(place=place, operator="+=", value=core.SetOf((added,))),
            core.In(element, whole),
        ):  # of the new value, this would always be true
            return reads_place(whole, place) and element == added
        case (
            stmt.Change(place=place, operator="+="),
            core.Arithmetic("+", core.Size(whole), core.Number(1)),
        ):
            return reads_place(whole, place)
        case _:
            return False


def _is_new_value(node: object, update: stmt.Assign | stmt.Change) -> bool:
    if isinstance(update, stmt.Assign):
        return node == update.value and _is_computed(update.value)
    match update.operator, node:
        case "+=", core.Arithmetic("+", left, right) | core.Combine("union", left, right):
            operands = [(left, right), (right, left)]
        case "-=", core.Arithmetic("-", left, right) | core.Combine("minus", left, right):
            operands = [(left, right)]
        case "+=", core.Concat(left, core.SeqOf((appended,))):
            operands = [(left, appended)]
        case _:
            return False
    return any(reads_place(old, update.place) and by == update.value for old, by in operands)


def _is_computed(value: core.Term) -> bool:
    """Return false for a value that a line may well spell out without meaning the update.

    Below `on := not on`, `if not on` is the ordinary test of the new value. Likewise, below
    `at := next[at]`, `next[at]` is the ordinary way to look one further.
    """
    match value:
        case core.Present(inner) | core.Item(inner):
            return _is_computed(inner)
        case core.Read() | core.Get() | core.Lookup() | core.At():
            return False
        case _:
            return not isinstance(value.type, Bool)


def reads_place(term: core.Term, place: stmt.Place) -> bool:
    """Return true if an expression is the value of exactly this place."""
    for step in reversed(place.path):
        match term:
            case core.Get(inner, name) if step == stmt.AtField(name):
                term = inner
            case core.Lookup(inner, key) | core.At(inner, key) if step == stmt.AtKey(key):
                term = inner
            case _:
                return False
    return term == core.Read(place.variable, place.index)
