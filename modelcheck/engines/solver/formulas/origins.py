"""Records which expression each formula encodes, so that a report can name a part of a goal.

Nothing is recorded outside `recording_origins`, which is opened only to explain a failure.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

from attrs import Factory

from modelcheck.core.model.terms import Term
from modelcheck.support.lazy_attrs import define


@define(eq=False)
class Origins:
    """What is known of formulas, by their ids. If several notes concern one, the last is kept.

    terms   the expression that it encodes
    fields  by the `id` of a record and the equation of one of its fields: its variant and position
    sides   for the formula of an `==`, the value on its left
    bodies  for a quantifier, its body as it was built: with constants for the variables
    """

    terms: dict[int, Term] = Factory(dict)
    fields: dict[tuple[int, int], tuple[int, int]] = Factory(dict)
    sides: dict[int, object] = Factory(dict)
    bodies: dict[int, Any] = Factory(dict)
    alive: list[Any] = Factory(list)

    def id_of(self, formula: Any) -> int:
        """Return the id of a formula, and keep it from being reused."""
        self.alive.append(formula)
        return int(formula.get_id())


_CURRENT = ContextVar[Origins | None]("origins", default=None)


@contextmanager
def recording_origins() -> Iterator[Origins]:
    """Open a block in which the notes below are kept."""
    token = _CURRENT.set(origins := Origins())
    try:
        yield origins
    finally:
        _CURRENT.reset(token)


def note_term(formula: Any, term: Term) -> None:
    """Record that a formula, or a Python constant, encodes a Boolean expression."""
    if (origins := _CURRENT.get()) is not None and not isinstance(formula, int):
        origins.terms[origins.id_of(formula)] = term


def note_equation(formula: Any, left: object) -> None:
    """Record the symbolic value on the left of an `==` of the model."""
    if (origins := _CURRENT.get()) is not None and not isinstance(formula, int):
        origins.sides[origins.id_of(formula)] = left


def note_fields(left: object, variant: int, equations: Sequence[Any]) -> None:
    """Record that these formulas compare the fields of a variant of a value, in their order."""
    if (origins := _CURRENT.get()) is not None:
        origins.alive.append(left)
        for position, equation in enumerate(equations):
            if not isinstance(equation, int):
                origins.fields[id(left), origins.id_of(equation)] = variant, position


def note_body(quantifier: Any, body: Any) -> None:
    """Record the formula from which a quantifier was built."""
    if (origins := _CURRENT.get()) is not None:
        origins.bodies[origins.id_of(quantifier)] = body
