"""Names, in the words of the model, the case of a split goal that the solver has not proved."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from attrs import evolve

from modelcheck.core.model.terms import Equal, Term
from modelcheck.core.model.types import Union
from modelcheck.core.model.visit import walk
from modelcheck.core.results.proof import OpenPart
from modelcheck.core.results.query_subject import InductiveStep
from modelcheck.engines.solver.formulas.algebra import negated
from modelcheck.engines.solver.formulas.origins import Origins, recording_origins
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.query import Query
from modelcheck.engines.solver.splitting import Case, with_witnesses


def open_part(induction: Induction, query: Query, path: Sequence[int]) -> OpenPart | None:
    """Describe the case with this `Case.path`; None if that would say no more than the query does.

    The query is encoded again, and split in the same way. This time each quantifier gives way to
    the very formula from which it was built, so that its parts can be looked up.
    """
    with recording_origins() as origins:
        unshared = evolve(induction, memory=None)
        situation = unshared.situation_of(query.about, query.name, query.conjunct)
    assert situation is not None

    def as_built(quantifier: Any, outer: int) -> Any:
        body = origins.bodies.get(quantifier.get_id())
        return with_witnesses(quantifier, outer) if body is None else body

    case = Case(situation.query.assertions[-1])
    for index in path:
        if index >= len(cases := case.split(as_built)):
            return None
        case = cases[index]
    term, field = _innermost(origins, [negated(f) for f in (*case.passed, case.failure)])
    # A condition of the goal is about the state after the step, which its text would not say.
    actions = (a for a in induction.proof.model.actions if InductiveStep(a.name) == query.about)
    of_action = {id(node) for node in walk(tuple(actions))}
    conditions = tuple(
        (condition, value)
        for formula, value in case.decided
        if (condition := origins.terms.get(formula.get_id())) is not None
        if condition.span is not None and id(condition) in of_action
    )
    if term is query.goal and field is None:
        term = None
    return OpenPart(term, field, conditions) if term is not None or conditions else None


def _innermost(origins: Origins, claims: Sequence[Any]) -> tuple[Term | None, str | None]:
    """Return the last of the claims that the model has as an expression, and a field of it."""
    term: Term | None = None
    field: str | None = None
    left: object = None
    for claim in claims:
        if (found := origins.terms.get(claim.get_id())) is not None and found.span is not None:
            term, field = found, None
        left = origins.sides.get(claim.get_id(), left)
        place = origins.fields.get((id(left), claim.get_id()))
        if place and isinstance(term, Equal) and isinstance(type_ := term.left.type, Union):
            variant, position = place
            field = type_.variants[variant].fields[position].name
    return term, field
