"""Vacuity detection: the conditions under which a line of a property claims anything.

Three conditions are evaluated for each line, in the states (or steps) in which the line is checked,
until one of these satisfies the condition:

    chosen     the domain of the outermost quantifier is not empty
    triggered  the antecedent, the left side of an implication or of `~>`, is true
    needed     the line without its antecedent is false, so the antecedent is needed

For `forall m in net: m.ok implies m.fresh`, they are `exists m in net: true`,
`exists m in net: m.ok`, and the negation of `forall m in net: m.fresh`.
"""

from __future__ import annotations

from attrs import evolve

from modelcheck.core.analysis.goals import liveness_of
from modelcheck.core.analysis.members import is_unbounded
from modelcheck.core.model.model import (
    Invariant,
    Linearizable,
    Liveness,
    Obligation,
    Property,
    Refinement,
    SequentiallyConsistent,
    StepProperty,
)
from modelcheck.core.model.terms import (
    And,
    Binder,
    Call,
    Exists,
    Forall,
    Implies,
    Let,
    Term,
    Truth,
    Universe,
    Values,
)
from modelcheck.core.model.types import Sort, Type
from modelcheck.core.model.values import cardinality
from modelcheck.core.model.visit import dependence
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span


@frozen
class VacuityTest:
    """The expressions that test one line of a property for vacuity.

    chosen     true where the outermost quantifier's domain is not empty; None if it never is empty
    triggered  true where the antecedent is true; None if the line has no antecedent
    stronger   the line without its antecedent; None if it has none, if the rest is just `true`, or
               in an imported safety property
    condition  the source position of the antecedent
    """

    span: Span | None
    chosen: Term | None
    triggered: Term | None
    stronger: Term | None
    condition: Span | None = None


def lines_of(prop: Property) -> tuple[VacuityTest, ...]:
    """Return the vacuity tests for each line of a property; () if its kind has no such test."""
    match prop:
        case Invariant() | StepProperty() if prop.is_imported:
            # Other users of the library may need an antecedent that this file does not.
            return tuple(evolve(_line(part), stronger=None) for part in prop.parts)
        case Invariant() | StepProperty():
            return tuple(_line(part) for part in prop.parts)
        case Liveness():
            return tuple(_obligation(obligation) for obligation in prop.obligations)
        case Refinement() if (liveness := liveness_of(prop)) is not None:
            # Another refinement may need a premise that this one does not.
            return tuple(evolve(line, stronger=None) for line in lines_of(liveness))
        case Linearizable() | SequentiallyConsistent():
            # The steps show whether an operation was called, so no expression has to test it.
            return (VacuityTest(prop.span, chosen=None, triggered=Truth(True), stronger=None),)
        case _:
            return ()


def _line(term: Term) -> VacuityTest:
    """Build the vacuity tests of a line: those of its implication, under its outer bindings."""
    match term:
        case Implies(left, right):
            stronger = None if is_switched_off(right) else right
            return VacuityTest(
                term.span, chosen=None, triggered=left, stronger=stronger, condition=left.span
            )
        case And((only,)):
            return evolve(_line(only), span=term.span)
        case Forall(binders, body):
            inner = _line(body)
            chosen = inner.chosen or (None if _is_never_empty(binders) else Truth(True))
            return VacuityTest(
                term.span,
                chosen=chosen and Exists(binders, chosen),
                triggered=inner.triggered and Exists(binders, inner.triggered),
                stronger=inner.stronger and Forall(binders, inner.stronger),
                condition=inner.condition,
            )
        case Let(name, value, body):
            inner = _line(body)
            return VacuityTest(
                term.span,
                chosen=inner.chosen and Let(name, value, inner.chosen),
                triggered=inner.triggered and Let(name, value, inner.triggered),
                stronger=inner.stronger and Let(name, value, inner.stronger),
                condition=inner.condition,
            )
        case _:
            return VacuityTest(term.span, chosen=None, triggered=None, stronger=None)


def _obligation(obligation: Obligation) -> VacuityTest:
    """Build the vacuity tests of a liveness line, which is vacuous if it is never pending."""
    binders = obligation.binders
    premise = obligation.premise
    some = Exists(binders, Truth(True)) if binders and not _is_never_empty(binders) else None
    if premise is None:
        left = None
    else:
        left = Exists(binders, premise) if binders else premise
    goal = Forall(binders, obligation.goal) if binders else obligation.goal
    return VacuityTest(
        obligation.span,
        chosen=some,
        triggered=left,
        stronger=goal if obligation.unstable is None else None,  # some choice may always meet it
        condition=None if premise is None else premise.span,
    )


def is_switched_off(claim: Term) -> bool:
    """Return true if the claim reduces to `true`, as when a template gets `true` as argument."""
    match claim:
        case Truth(value):
            return value
        case Call(function):
            return is_switched_off(function.body)
        case Implies(_, body) | Forall(_, body) | Let(_, _, body) | And((body,)):
            return is_switched_off(body)
        case _:
            return False


def _is_never_empty(binders: tuple[Binder, ...]) -> bool:
    """Return true if every binder ranges, without a filter, over a non-empty type."""
    return all(
        binder.where is None
        and isinstance(binder.domain, Values)
        and isinstance(binder.domain.term, Universe)
        and _has_values(binder.domain.term.of)
        for binder in binders
    )


def _has_values(type_: Type) -> bool:
    """Return true if a type is certainly not empty, also where a proof leaves its size open."""
    if is_unbounded(type_) or dependence(type_) is not None:
        return isinstance(type_, Sort)
    return cardinality(type_) > 0
