"""Warns if the protocol's `stops when` is never true, so that no run gets to its intended end.

A check passes nevertheless if a `limit` cuts every run short, or if every run goes on for ever.

The engines evaluate `stops when` only in states without a step, so this needs a search of its own.
A random run usually makes that unnecessary, because most runs of a correct model get to the end.
"""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve

from modelcheck.checking.variants.variants import Variants, narrowed_to
from modelcheck.core.model.model import Check, Invariant, Model
from modelcheck.core.model.terms import And, Not, Term, Truth
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.lint.places import warning_at
from modelcheck.explaining.lint.random_runs import in_a_random_run
from modelcheck.language.loading.file import File
from modelcheck.language.parse import tree
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import Diagnostic, listing
from modelcheck.support.stopping import OutOfTime

_GOES_ON = "not stopped"  # no property can have this name


def never_stops(file: File, outcomes: Sequence[Outcome], variants: Variants) -> list[Diagnostic]:
    """Return a warning if `stops when` is true in no state of any check that holds.

    Cost: a few random runs, and at worst one more search of each of those checks.
    Raises OutOfTime if a limit prevents the answer.
    """
    lines = [
        declaration
        for declaration in file.syntax.declarations
        if isinstance(declaration, tree.StopsWhen)
    ]
    holding = [outcome for outcome in outcomes if outcome.passes_search]
    if not (lines and holding and all(outcome.as_expected for outcome in outcomes)):
        return []
    if any(outcome.outside for outcome in holding):
        return []  # the end may lie beyond a constraint, which the result names already
    checks = [outcome.check for outcome in sorted(holding, key=lambda o: o.stats.distinct)]
    if any(isinstance(_own_condition(check.model), Truth) for check in checks):
        return []
    if any(_stops_in_a_random_run(check.model, variants.deadline) for check in checks):
        return []
    if any(_may_stop(check, variants) for check in checks):
        return []
    names = listing([outcome.check.name for outcome in holding], "or")
    warning = warning_at(
        "never-stops",
        f"no run of {names} reaches `stops when`",
        [lines[0].span],
        notes=("the condition is false in every state that the search has reached",),
        help=(
            "an update or an action may be missing, or a `limit` may end every run too early; "
            "if the protocol is meant to run for ever, remove this line",
        ),
    )
    return [warning]


def _own_condition(model: Model) -> Term:
    """Return the protocol's own `stops when`, without those of its modules."""
    stops = model.declared_stops
    assert stops is not None
    # The conjunction of several such lines begins with the protocol's, and has its position.
    if isinstance(stops, And) and stops.span == stops.operands[0].span:
        return stops.operands[0]
    return stops


def _stops_in_a_random_run(model: Model, deadline: Deadline) -> bool:
    condition = _own_condition(model)
    semantics = Semantics(model)
    return in_a_random_run(semantics, lambda state: semantics.evaluate(condition, state), deadline)


def _may_stop(check: Check, variants: Variants) -> bool:
    """Search for a state in which `stops when` is not false. Raises OutOfTime."""

    def with_goal(model: Model) -> Model:
        goes_on = Invariant(_GOES_ON, (Not(_own_condition(model)),))
        return evolve(model, properties=(*model.properties, goes_on))

    variants = variants.with_options(until=(_GOES_ON,), traced=())
    outcome = variants.find_violation(narrowed_to(check, ()).with_model(with_goal))
    verdict = outcome[_GOES_ON].verdict
    if verdict is Verdict.UNDECIDED and outcome.limits:
        raise OutOfTime
    return verdict is not Verdict.HOLDS
