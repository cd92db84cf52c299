"""Checks liveness under fairness on the complete graph.

This is the slow and obvious algorithm. For every obligation and every choice of its bound
variables, it first tests whether the obligation *blocks*: the goal is pending, and no fault-free
path leads to it. If none blocks, it tests whether one *livelocks*: some fair run never reaches the
goal. Stuttering is always possible, so a state in which no fair action is enabled is enough for a
livelock.

A line with assumptions is only tested for a livelock, on a loop that meets them. If it has none,
some fair run must still meet the assumptions.

Whether a goal is pending can depend on the run so far, so both tests use the product of the graph
with one bit, from `pending_graph`.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import cache
from itertools import compress

from attrs import evolve

from modelcheck.core.analysis.limits import any_held_back
from modelcheck.core.interpreter.choices import choices
from modelcheck.core.interpreter.frame import Failed, Frame, Of
from modelcheck.core.model.model import Liveness, Obligation
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import Binding, State, Value
from modelcheck.core.results.lasso import fair_loop
from modelcheck.core.results.obligations import as_reported, order
from modelcheck.core.results.outcome import Coverage, PropertyResult, Verdict
from modelcheck.core.results.reasons import Reason, UndecidedReason, Where, in_property
from modelcheck.engines.reference.fairness import fair_components, with_fairness
from modelcheck.engines.reference.pending import pending_graph
from modelcheck.engines.reference.possible import can_reach
from modelcheck.engines.reference.search import Exploration
from modelcheck.engines.reference.shortest import path_to_nearest, trace_of
from modelcheck.engines.reference.vacuity import coverage_of
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.stopping import polling


class NoValue(Exception):
    """A liveness predicate is undefined in some state; the runtime error has been recorded."""


@frozen(eq=False)
class View:
    """The states on which liveness is evaluated: the model's own, or their refinement images.

    of     builds the evaluators of the obligations' expressions
    where  the property that is evaluated, for runtime errors
    """

    states: Sequence[State]
    of: Of
    where: Where


@frozen(eq=False)
class _Claim:
    """An obligation for one choice of its binders, with the values of its predicates by state.

    Only `~>` has a premise. For the other kinds, `premise` repeats `goal` and is not used.

    on_loop  the claims of `Obligation.on_loop`
    """

    obligation: Obligation
    binding: Binding
    premise: Sequence[bool]
    goal: Sequence[bool]
    on_loop: Sequence[_Claim]


def check_liveness(
    run: Exploration, prop: Liveness, why_incomplete: Reason | None
) -> PropertyResult:
    """Check one liveness property on the explored graph, and return its result.

    `why_incomplete` says why the search was not exhaustive; None if it was.
    """
    if run.outside:
        why_incomplete = UndecidedReason.CONSTRAINED
    if why_incomplete is not None:
        return PropertyResult(prop.name, "liveness", Verdict.UNDECIDED, reason=why_incomplete)
    view = View(run.graph.states, run.semantics.evaluators.of, in_property(prop.name))
    try:
        broken = first_broken(run, prop.name, prop.obligations, view)
    except NoValue:
        return PropertyResult(
            prop.name, "liveness", Verdict.UNDECIDED, reason=UndecidedReason.NO_VALUE
        )
    if broken is not None:
        return as_reported(prop, broken)
    if any(is_vacuous(run, line, view) for line in prop.obligations):
        reason = UndecidedReason.UNMET_ASSUMPTION
        return PropertyResult(prop.name, "liveness", Verdict.UNDECIDED, reason=reason)
    return holding(run, prop, coverage_of(run, prop), view)


def holding(
    run: Exploration, prop: Liveness, in_states: Sequence[Coverage], view: View
) -> PropertyResult:
    """Return the result of a property that holds, given what the states alone cover of it."""
    coverage = (
        evolve(seen, triggered=_is_violated(run, line.unless_triggered, view))
        if line.has_assumed_premise
        else seen
        for line, seen in zip(prop.obligations, in_states, strict=True)
    )
    return PropertyResult(
        prop.name,
        "liveness",
        Verdict.HOLDS,
        coverage=tuple(coverage),
        is_pending_at_limit=_is_pending_at_limit(run, prop, view),
    )


def is_vacuous(run: Exploration, line: Obligation, view: View) -> bool:
    """Return true if a line has assumptions, and no fair run meets them for any choice."""
    if not line.assumed or not any(_claims(run, line, view)):
        return False
    return not _is_violated(run, line.unless_vacuous, view)


def _is_violated(run: Exploration, line: Obligation, view: View) -> bool:
    return any(claim and _livelocks(run, claim) for claim in _claims(run, line, view))


def _is_pending_at_limit(run: Exploration, prop: Liveness, view: View) -> bool:
    """Return true if a `limit` blocks an action in a state where a goal is false and pending."""
    condition = any_held_back(run.semantics.model)
    if condition is None or not any(run.at_limits):
        return False

    @cache
    def is_at_limit(number: int) -> bool:
        try:
            return bool(run.semantics.evaluate(condition, run.graph.states[number]))
        except Failed:  # the search has reported this error of a guard
            return False

    claims = (claim for line in prop.obligations for claim in _claims(run, line, view) if claim)
    for claim in claims:
        product = pending_graph(run.graph, claim.obligation, claim.premise, claim.goal)
        pending = compress(product.base, product.pending)
        if any(not claim.goal[base] and is_at_limit(base) for base in polling(pending)):
            return True
    return False


def first_broken(
    run: Exploration, name: str, obligations: Sequence[Obligation], view: View
) -> PropertyResult | None:
    """Return the liveness violation to report: the nearest block, else the nearest livelock.

    Raises NoValue.
    """
    claims = [claim for obligation in obligations for claim in _claims(run, obligation, view)]
    if None in claims:
        raise NoValue
    for find_violation in (_blocks, _livelocks):
        found = [find_violation(run, claim) for claim in claims if claim is not None]
        broken = [violation for violation in found if violation is not None]
        if broken:
            return evolve(min(broken, key=order), name=name)
    return None


def _claims(
    run: Exploration, obligation: Obligation, view: View, outer: Mapping[str, Value] | None = None
) -> Iterator[_Claim | None]:
    """Yield a claim for each choice of the obligation's bound variables.

    Where a predicate is undefined, record the runtime error and yield None.
    """
    nowhere = Frame((), dict(outer or {}))
    for _ in choices(obligation.binders, view.of)(nowhere):
        names = dict(nowhere.names)
        binding = tuple((b.name, b.type, names[b.name]) for b in obligation.binders)
        goal = _truth(run, obligation.goal, names, view)
        premise = goal
        if obligation.premise is not None:
            premise = _truth(run, obligation.premise, names, view)
        on_loop = [c for line in obligation.on_loop for c in _claims(run, line, view, names)]
        if premise is None or goal is None or None in on_loop:
            yield None
        else:
            yield _Claim(obligation, binding, premise, goal, list(filter(None, on_loop)))


def _truth(run: Exploration, term: Term, names: dict[str, Value], view: View) -> list[bool] | None:
    """Evaluate a predicate in every state; if undefined anywhere, record that and return None."""
    frames = (Frame(state, names) for state in view.states)
    return run.safety.errors.ask_everywhere(view.of(term), frames, run.graph, view.where)


# --- blocks ------------------------------------------------------------------------


def _blocks(run: Exploration, claim: _Claim) -> PropertyResult | None:
    """Return a violation if the goal is pending in a state from which it cannot be reached.

    The result has no name; `first_broken` adds it.
    """
    if claim.obligation.assumed:
        return None
    can_reach_goal = can_reach(run.graph, (number for number, met in enumerate(claim.goal) if met))
    if len(can_reach_goal) == len(run.graph.states):
        return None
    product = pending_graph(run.graph, claim.obligation, claim.premise, claim.goal)
    stuck = (
        n
        for n, base in enumerate(product.base)
        if product.pending[n] and base not in can_reach_goal
    )
    if (path := path_to_nearest(product.graph, stuck)) is None:
        return None
    trace = trace_of(product.graph, path, run.semantics.model.actions, loop=len(path.edges))
    return PropertyResult(
        "", "liveness", Verdict.BLOCKS, len(path.edges), trace, claim.obligation, claim.binding
    )


# --- livelocks ---------------------------------------------------------------------


def _livelocks(run: Exploration, claim: _Claim) -> PropertyResult | None:
    """Return a violation if a fair run can leave the goal pending for ever.

    The trace is a shortest path (the stem) to a fair component of the product, and then a fair loop
    within that component. The loop has no edges if the run may stutter there for ever.
    """
    product = pending_graph(run.graph, claim.obligation, claim.premise, claim.goal)
    fair = with_fairness(product.graph, run.semantics.model)

    def where(truth: Sequence[bool], *, value: bool = True) -> set[int]:
        return {n for n, base in enumerate(product.base) if truth[base] == value}

    allowed = {n for n, is_pending in enumerate(product.pending) if is_pending}
    must_visit = []
    for condition in claim.on_loop:
        if condition.obligation.kind == "eventually always":
            allowed &= where(condition.goal)
        else:
            must_visit.append(where(condition.goal))
    # The goal must be false infinitely often, unless each choice of an `exists` is.
    if not any(condition.obligation is claim.obligation.unstable for condition in claim.on_loop):
        must_visit.append(where(claim.goal, value=False))
    components = [
        component
        for component in fair_components(fair, allowed)
        if not any(states.isdisjoint(component) for states in must_visit)
    ]
    component_of: dict[int, frozenset[int]] = {}
    for component in components:
        component_of |= dict.fromkeys(component, frozenset(component))
    if (stem := path_to_nearest(product.graph, sorted(component_of))) is None:
        return None
    entry = stem.states[-1]
    required = [states.__contains__ for states in must_visit]
    loop = fair_loop(fair, component_of[entry].__contains__, entry, required)
    states = (*stem.states, *(edge.target for edge in loop))
    lasso = evolve(stem, states=states, edges=(*stem.edges, *loop))
    trace = trace_of(product.graph, lasso, run.semantics.model.actions, loop=len(stem.edges))
    steps = len(lasso.edges) - bool(loop)  # the last step of a loop returns
    return PropertyResult(
        "", "liveness", Verdict.LIVELOCKS, steps, trace, claim.obligation, claim.binding
    )
