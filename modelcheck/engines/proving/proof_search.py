"""Searches of the finite instances of a proof, for violations and runtime errors."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import count

from attrs import evolve

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.analysis.exits import with_exits
from modelcheck.core.model.capacities import AMPLE
from modelcheck.core.model.model import (
    ERROR_KINDS,
    Check,
    Claim,
    Expectation,
    ExpectError,
    ExpectHolds,
    ExpectProperty,
    Invariant,
    Liveness,
    Model,
    StepProperty,
)
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, Proof
from modelcheck.core.model.terms import Truth
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.core.results.progress import Progress
from modelcheck.core.results.proof import Counterexample, Reach
from modelcheck.core.results.reasons import Evaluated, Where
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.engines.search.dispatch import search
from modelcheck.engines.search.exit_results import without_exits
from modelcheck.engines.search.native import rejecting_uncompiled
from modelcheck.engines.search.simulate import simulate
from modelcheck.engines.solver.instances import with_capacities
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.support.callbacks import ignore
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import INTERRUPTION, Limits

LIMITS = Limits(states=500_000, seconds=10.0)
"""The limits for searching one instance. A search that reaches them is reported as incomplete.
Here `seconds` is processor time, and only matters where a single state is very expensive."""

_REFERENCE_LIMITS = Limits(states=200, seconds=0.3)
"""Roughly what the reference engine can search in the time that compiling the model takes."""

_RANDOM_RUNS = SimulationOptions(runs=200_000, steps=100)
"""A hundred times as many runs as the search for lemmas makes, and as long as those."""


def search_instance(
    instance: Proof, names: Sequence[str], options: ProofOptions, limits: Limits | None = LIMITS
) -> Outcome | None:
    """Search a finite instance for violations of the named properties; None if that cannot begin.

    names  may include that of `NO_RUNTIME_ERRORS`
    """
    model = model_to_search(instance, {})
    return search_model(model, names, options, limits, symmetry=not instance.sampled)


def search_model(
    model: Model,
    names: Sequence[str],
    options: ProofOptions,
    limits: Limits | None,
    progress: Progress = ignore,
    *,
    symmetry: bool = True,
) -> Outcome | None:
    """Search a finite model for violations of the named properties, as `search_instance` does.

    The outcome is that of the reference engine if few states suffice, else that of the native one.
    A liveness property is violated only by a run that relies on no limit, and is else undecided.

    limits    those of the native engine, where `seconds` is processor time; None to search only
              the states that need no compilation
    symmetry  False where expressions name members of sorts, as no file can
    """
    outcome = _search(model, names, options, limits, progress, symmetry)
    if outcome is None or not outcome.reached_limits:
        return outcome
    hangs = [r.name for r in outcome.results if r.kind == "liveness" and r.verdict in VIOLATED]
    if not hangs:
        return outcome
    # The shortest way to miss a goal is often to use up a limit, which hides every longer one.
    second = _search(with_exits(model), hangs, options, limits, progress, symmetry)

    def without_limits(result: PropertyResult) -> PropertyResult:
        if result.name not in hangs:
            return result
        if second is None or second[result.name].verdict not in VIOLATED:
            return PropertyResult(result.name, result.kind, Verdict.UNDECIDED)
        return without_exits(model, second[result.name], second.check.model)

    return evolve(outcome, results=tuple(map(without_limits, outcome.results)))


def _search(
    model: Model,
    names: Sequence[str],
    options: ProofOptions,
    limits: Limits | None,
    progress: Progress,
    symmetry: bool,
) -> Outcome | None:
    check = _check(model, names)
    shared = SearchOptions(threads=options.threads, symmetry=symmetry, stop_at_failure=False)
    outcome = None
    for engine, most in (("reference", _REFERENCE_LIMITS), ("native", limits)):
        if most is None or options.deadline.has_expired:
            break
        deadline = options.deadline.within_processor_time(most.seconds)
        limited = evolve(shared, limits=evolve(most, seconds=None), engine=engine)
        try:
            outcome = search(check, limited, Control(deadline, progress))
        except SpecError:
            break
        is_enough = NO_RUNTIME_ERRORS.name in names and first_finding(outcome, names) is not None
        if is_enough or not outcome.limits or INTERRUPTION in outcome.limits:
            break
    return outcome


def simulate_model(model: Model, options: ProofOptions) -> Outcome | None:
    """Make random runs of a finite model until one violates a property; None if none can begin."""
    check = Check("scope", evolve(model, stops=Truth(True)), (ExpectHolds(),))
    deadline = options.deadline.within_processor_time(LIMITS.seconds)
    try:
        with rejecting_uncompiled():
            return simulate(check, evolve(_RANDOM_RUNS, threads=options.threads), deadline).outcome
    except SpecError:
        return None


def model_to_search(instance: Proof, budgets: Mapping[str, int | None]) -> Model:
    """Return the model of an instance, with ample bounds for the types that have none.

    budgets  fault budgets by name, where None is no limit. They can only lower those of the proof,
             so the result has no runs that the proof lacks
    """
    model = with_capacities(instance, AMPLE).model
    counters = count(len(model.variables))
    actions = []
    for action in model.actions:
        bounds = (action.at_most, budgets.get(action.name))
        at_most = min((bound for bound in bounds if bound is not None), default=None)
        counter = None if at_most is None else next(counters)
        actions.append(evolve(action, at_most=at_most, counter=counter))
    return evolve(model, actions=tuple(actions))


def first_finding(outcome: Outcome, names: Sequence[str]) -> PropertyResult | None:
    """The violation of the first of the named properties that has one with a trace."""
    errors = [outcome[kind] for kind in ERROR_KINDS if outcome[kind].verdict in VIOLATED]
    for name in names:
        if name == NO_RUNTIME_ERRORS.name:
            real = (e for e in errors if not _is_artificial(e) and not _is_in_property(e))
            result = min(real, key=lambda error: error.steps or 0, default=None)
        else:
            result = outcome[name]
        if result is None or result.verdict not in VIOLATED or result.trace is None:
            continue
        # A step with an error is not taken, and its absence may be all that blocks a run.
        if result.kind != "liveness" or not errors:
            return result
    return None


def _is_artificial(error: PropertyResult) -> bool:
    """Return true if the error may be due to a bound that only the finite instance has."""
    return error.failure is None or error.failure.exceeds_inferred_bound


def _is_in_property(error: PropertyResult) -> bool:
    return isinstance(error.reason, Where) and error.reason.part is Evaluated.PROPERTY


def is_exhaustive(outcome: Outcome) -> bool:
    """Return true if the search was complete, and every state could be stored and checked."""
    errors = (outcome[kind] for kind in ERROR_KINDS if outcome[kind].verdict in VIOLATED)
    return outcome.complete and not any(_is_artificial(e) or _is_in_property(e) for e in errors)


def is_searchable(instance: Proof, name: str) -> bool:
    """Return true if an explicit search can check the proof's property `name`.

    A search chooses the values of a liveness property's `forall` before it has a state, so they
    cannot come from a set that the proof leaves open.
    """
    claim = instance.model.property(name)
    obligations = claim.obligations if isinstance(claim, Liveness) else ()
    return not any(variables_read(obligation.binders) for obligation in obligations)


def as_counterexample(
    instance: tuple[tuple[str, str], ...], model: Model, result: PropertyResult
) -> Counterexample:
    """Convert a violation or runtime error found in an instance into a proof counterexample."""
    assert result.trace is not None
    if result.failure is not None:
        name = NO_RUNTIME_ERRORS.name
        return Counterexample(
            instance,
            model,
            result.trace,
            name,
            0,
            initial=True,
            reach=Reach.REACHABLE,
            result=result,
        )
    prop = model.property(result.name)
    assert isinstance(prop, Invariant | StepProperty | Liveness)
    parts = prop.obligations if isinstance(prop, Liveness) else prop.parts
    conjunct = next((i for i, part in enumerate(parts) if part is result.part), 0)
    counterexample = Counterexample(
        instance, model, result.trace, result.name, conjunct, initial=True, reach=Reach.REACHABLE
    )
    return evolve(counterexample, result=result) if isinstance(prop, Liveness) else counterexample


def _check(model: Model, names: Sequence[str]) -> Check:
    """Build a check that expects these properties to fail, and ignores deadlock as proofs do."""
    claims = tuple(model.property(name) for name in names if name != NO_RUNTIME_ERRORS.name)
    expected: list[Expectation] = [ExpectProperty(claim.name, "fails") for claim in claims]
    if NO_RUNTIME_ERRORS.name in names:
        expected += map(ExpectError, ERROR_KINDS)
    # The history of operations is a part of the state, and only its properties keep it.
    of_history = tuple(prop for prop in model.properties if isinstance(prop, Claim))
    model = evolve(model, properties=(*claims, *of_history), stops=Truth(True))
    return Check("scope", model, tuple(expected))
