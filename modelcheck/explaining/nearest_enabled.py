"""Finds the nearest reachable state in which an action is enabled.

The search uses a step property that every step of the action violates. The ordinary engine then
finds a shortest path, and handles budgets, `where` and guards as it always does.
"""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import closing
from itertools import chain

from attrs import evolve

from modelcheck.core.model.constant import constant
from modelcheck.core.model.model import Action, Check, EventPattern, ExpectProperty, StepProperty
from modelcheck.core.model.terms import And, Equal, Name, Not, Term, Truth
from modelcheck.core.model.types import Type
from modelcheck.core.model.values import State, Value
from modelcheck.core.results.conclude import why_incomplete
from modelcheck.core.results.control import Control
from modelcheck.core.results.reasons import Reason
from modelcheck.core.results.trace import LinkedRun, Trace
from modelcheck.engines.native.engine import NativeRun, NotCompiled
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference.nearby import Nearby
from modelcheck.engines.reference.replay import Wanted, selector
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.engines.search.native import rejecting_uncompiled
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import Limits

_NAME = "taken"


@frozen(eq=False)
class Enabling:
    """The result of searching for a state in which an action is enabled.

    trace     a shortest run that ends with a step of the action; None if none was found
    why_open  the reason why the search was incomplete; None if it visited every reachable state
    states    the visited states, nearest first
    """

    trace: Trace | None
    why_open: Reason | None
    states: Iterable[State]


def first_taken(
    check: Check,
    action: Action,
    wanted: Wanted,
    limits: Limits,
    threads: int = 1,
    control: Control | None = None,
) -> Enabling:
    """Search for the shortest run that ends with a step of the action. Raises SpecError."""
    step_check = _check_for_step(check, action, wanted)
    options = SearchOptions(limits=limits, threads=threads, symmetry=False, stop_at_failure=False)
    control = (control or Control()).part(seconds=limits.seconds)
    try:
        with rejecting_uncompiled():
            run = NativeRun(step_check, options, control)
    except NotCompiled as stopped:
        return Enabling(None, why_incomplete(complete=False, limits=(stopped.limit,)), ())
    with closing(run):
        (result,) = run.property_results()
    depths = range(len(run.explored.levels)) if run.explored.store is not None else range(0)
    levels = [map(run.unpack, run.codes(depth)) for depth in depths]
    # Without time for its trace, a step that was found must not look like one that is never taken.
    reason = why_incomplete(complete=not run.trace_cut, limits=run.trace_cut) or run.why_incomplete
    return Enabling(None if result is None else result.trace, reason, chain(*levels))


def _check_for_step(check: Check, action: Action, wanted: Wanted) -> Check:
    """Build a check that fails as soon as the action is taken with the wanted arguments."""
    names = tuple(f"argument {binder.name}" for binder in action.binders)
    given = [
        _is(name, binder.type, value)
        for name, binder, value in zip(names, action.binders, wanted, strict=True)
        if value is not None
    ]
    other: Term = Not(And(tuple(given))) if given else Truth(False)
    event = EventPattern(action.name, names)
    taken = StepProperty(_NAME, (event,), (other,))
    model = evolve(check.model, properties=(taken,))
    return evolve(check, model=model, expectations=(ExpectProperty(_NAME, "fails"),))


def _is(name: str, type_: Type, value: Value) -> Term:
    return Equal(Name(name, type=type_), constant(type_, value))


# --- from a state on -------------------------------------------------------------------


def nearest_from(
    semantics: Semantics, state: State, action: Action, wanted: Wanted, most: int
) -> tuple[Trace | None, bool]:
    """Find a shortest run from `state` that ends with the action, using the reference engine.

    Returns the run or None, and whether the answer is certain. It is uncertain if the breadth-first
    search gave up after `most` states.
    """
    select = selector(action, wanted)

    def steps_from(here: State) -> Iterable[ActionInstance]:
        return semantics.successors(here) if semantics.is_within_constraint(here) else ()

    nearby = Nearby([state], steps_from, most)
    for here, steps in nearby:
        for step in semantics.steps_of(action.name, here, select) if steps else ():
            if step.after is not None:
                return LinkedRun(step.after, step.step, nearby.run_to(here)).trace(), True
    return None, not nearby.is_cut
