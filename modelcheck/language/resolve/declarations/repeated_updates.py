"""Finds the reads that repeat an update, as `x + 1` does below `x += 1`.

The author of such a line computes the new value from the old one, and so knows that the line reads
the old one. So does one who asks whether the update adds anything. Expressions are compared as
they are written.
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
    repeats = (n for n in nodes if _is_new_value(n, update) or _asks_if_added(n, update))
    return any(node is read for node in walk(tuple(repeats), called=False))


def _asks_if_added(node: object, update: stmt.Assign | stmt.Change) -> bool:
    """Return true for `x in s` below `s += x`, which would always be true of the new value."""
    match update, node:
        case stmt.Change(operator="+=", value=core.SetOf((added,))), core.In(element, whole):
            return reads_place(whole, update.place) and element == added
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


def reads_place(term: object, place: stmt.Place) -> bool:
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
