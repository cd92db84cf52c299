"""Validates what can be evaluated as soon as the settings of a check or proof are known.

The settings must satisfy the file's axioms. And the domain of each `forall` around a liveness
formula, which is a constant, must not cause a runtime error.
"""

from __future__ import annotations

from collections.abc import Sequence
from math import inf, prod

from modelcheck.core.analysis.possible_errors import errors_of
from modelcheck.core.model.model import Liveness, Property
from modelcheck.core.model.proof import Axiom
from modelcheck.core.model.terms import Count, Term, Truth
from modelcheck.core.model.types import INT
from modelcheck.core.model.values import cardinality, is_finite
from modelcheck.core.model.visit import dependence
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.state import evaluate
from modelcheck.support.diagnostics import Collector, Label


def validate_choices(
    properties: Sequence[Property], collector: Collector, most: float = inf
) -> None:
    """Report each temporal quantifier whose domain cannot be evaluated without a runtime error.

    This is done here because a search has no state in which to report the error.

    most  a `forall` with more choices than this is skipped
    """
    for line in (o for prop in properties if isinstance(prop, Liveness) for o in prop.obligations):
        assert line.span is not None
        for binders in [line.binders + inner.binders for inner in line.on_loop] or [line.binders]:
            sizes = (cardinality(binder.type) for binder in binders if is_finite(binder.type))
            if errors_of(binders) and dependence(binders) is None and prod(sizes) <= most:
                # Counting visits every binding. Only the errors matter, not the result.
                evaluate(Count(binders, Truth(False), type=INT), collector, line.span)


def validate_axioms(
    axioms: Sequence[Axiom], collector: Collector, refined: tree.Identifier | None = None
) -> tuple[Term, ...]:
    """Report axiom lines that are false; return, unevaluated, those that read variables.

    refined  the name after `refines`, if these are the axioms of an abstract protocol
    """
    reading: list[Term] = []
    for axiom in axioms:
        for part in axiom.parts:
            if dependence(part) is None:
                _validate_line(axiom, part, collector, refined)
            else:
                reading.append(part)
    return tuple(reading)


def _validate_line(
    axiom: Axiom, part: Term, collector: Collector, refined: tree.Identifier | None
) -> None:
    assert part.span is not None and axiom.span is not None
    value = evaluate(part, collector, part.span)
    if value is None or value:
        return
    if refined is not None:
        collector.error(
            "axiom-false",
            f"the axiom `{axiom.name}` of `{refined.name}` is false for these settings",
            refined.span,
            labels=(Label(part.span, "the abstract protocol assumes this"),),
            help=(
                "choose settings that satisfy the axiom, or end the `refines` line with `if` and "
                "a condition that excludes these",
            ),
        )
    else:
        collector.error(
            "axiom-false",
            f"the axiom `{axiom.name}` is false for these settings",
            part.span,
            labels=(Label(axiom.span, "every proof in the file assumes this"),),
            help=("choose settings that satisfy the axiom, or weaken the axiom",),
        )
