"""Names for the constants that an encoding makes up, such as the parameters of a step.

`Memory` recognises a formula only with the same names. So they are not taken from Z3's global
counter, but numbered within a scope: the same step or line always gives the same formula, whatever
the process has encoded before.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count
from typing import Any

from modelcheck.engines.solver.formulas.algebra import applied

_scopes = [("", count())]


@contextmanager
def name_scope(label: str) -> Iterator[None]:
    """Open a block in which new names contain the label, and are numbered from 0.

    Two blocks must have different labels if their formulas may meet in one query.
    """
    _scopes.append((label, count()))
    try:
        yield
    finally:
        _scopes.pop()


def fresh_name(stem: str) -> str:
    """Return a name that is new in the current scope. Only such names contain a `!`."""
    label, numbers = _scopes[-1]
    return f"{stem}!{label}!{next(numbers)}"


def fresh(sort: Any, stem: str) -> Any:
    """Create a constant of the Z3 sort with a `fresh_name`."""
    return applied(fresh_name(stem), sort, ())
