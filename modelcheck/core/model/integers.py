"""All integers, as the keys of a `proof` variable and as the domain of a quantifier in a lemma.

Only the solver sees them. A check leaves out what reads them, and a finite instance of a proof
replaces them by a *window*, as `language/resolve/window.py` describes.
"""

from __future__ import annotations

from modelcheck.core.model.statements import Place
from modelcheck.core.model.terms import Binder, Read, Universe, Values
from modelcheck.core.model.types import INT, DeclaredRange, Int, Map, Type
from modelcheck.core.model.visit import walk

ALL_INTEGERS = Int(declared=DeclaredRange("int", INT))
"""Its name tells it from a range such as `0..MAX`, which is `INT` while a file is type-checked."""


def is_all_integers(type_: Type) -> bool:
    """Return true for `ALL_INTEGERS`."""
    return isinstance(type_, Int) and type_.declared is not None and type_.declared.name == "int"


def has_integer_keys(type_: Type) -> bool:
    """Return true for a map with `int` keys, and for maps of such maps. No other type holds one."""
    return isinstance(type_, Map) and (is_all_integers(type_.key) or has_integer_keys(type_.value))


def is_over_integers(node: object) -> bool:
    """Return true for the binder `x in int`."""
    match node:
        case Binder(domain=Values(Universe(of))):
            return is_all_integers(of)
    return False


def needs_window(part: object) -> bool:
    """Return true if a model node quantifies over `int`, or uses a map with `int` keys."""
    return any(
        is_over_integers(node)
        or (isinstance(node, Read | Place) and has_integer_keys(node.variable.type))
        for node in walk(part)
    )
