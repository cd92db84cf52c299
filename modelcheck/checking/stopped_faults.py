"""Keeps a check from passing for a fault budget that a `limit` does not let any run use up."""

from __future__ import annotations

from collections.abc import Callable, Container, Iterator, Sequence
from functools import cache, partial

from attrs import evolve

from modelcheck.checking.variants.variants import Variants, narrowed_to
from modelcheck.core.analysis.limits import stopped, without_limits
from modelcheck.core.model.model import Action, Check, ExpectProperty, Initial, Model, Reachable
from modelcheck.core.model.open_model import limits_of
from modelcheck.core.model.statements import Assign, Place
from modelcheck.core.model.terms import Arithmetic, Compare, Read, Truth, literal
from modelcheck.core.model.types import Range
from modelcheck.core.model.variables import Owner, Variable
from modelcheck.core.results.caveats import Gap
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.core.results.sample import SimulationResult
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.acceptances import acceptance_of

_COUNTS = Owner(".faults", "single")  # no name in a file begins with a dot

_MOST_STATES = 50_000
"""Of the search without limits, which may have no end."""


def faults_in_doubt(outcome: Outcome) -> list[Action]:
    """Return the faults of a passing check whose budgets a `limit` may have cut short."""
    has_passed = outcome.complete and outcome.as_expected and outcome.says_holds
    if not (has_passed and outcome.reached_limits):
        return []
    if _is_accepted(outcome.check):
        return []
    faults = (action for action in outcome.check.model.actions if action.at_most)
    return [fault for fault in faults if outcome.used_budgets.get(fault.name) != 1]


def stopped_faults(
    outcome: Outcome,
    faults: Sequence[Action],
    variants: Variants,
    search: Callable[[Check, SearchOptions], Outcome] | None = None,
) -> Iterator[Gap]:
    """Yield a gap for each of the faults that no run uses up because of a limit.

    That is so if a limit stops the fault itself, or if a run without the limits uses it up.
    Cost: one search, which ends as soon as each budget is used up; otherwise a short second one.

    search  makes the first search in place of `variants`
    """
    names = [fault.name for fault in faults]
    counting = narrowed_to(outcome.check, ()).with_model(partial(_with_counts, names=names))
    variants = variants.with_options(keep_going=False, until=tuple(map(_used_up, names)), traced=())
    if search is None:
        found = variants.search(counting, outcome.stats.distinct)
    else:
        found = search(counting, variants.options)

    def is_used_up(fault: Action, searched: Outcome | None) -> bool:
        return searched is not None and searched[_used_up(fault.name)].verdict is Verdict.HOLDS

    @cache
    def beyond() -> Outcome | None:
        brief = variants.within(_MOST_STATES)
        return brief.attempt(lambda: brief.search(counting.with_model(without_limits)))

    for fault in faults:
        if is_used_up(fault, found):
            continue
        # A search that was stopped leaves this undecided, and must not give a pass.
        if found[_stopped(fault.name)].verdict is not Verdict.FAILS or is_used_up(fault, beyond()):
            yield _gap(fault, outcome.reached_limits, is_certain=found.complete)


def stopped_in_runs(
    check: Check, simulated: SimulationResult, simulate: Callable[[Check], Outcome]
) -> Iterator[Gap]:
    """Do as `stopped_faults` for a check whose random runs have this result.

    simulate  makes the same runs of another check
    """
    outcome = simulated.outcome
    faults = [a for a in check.model.actions if a.at_most and a.name not in simulated.used_up]
    if not (faults and outcome.reached_limits) or _is_accepted(check):
        return

    def reached(names: Sequence[str], change: Callable[[Model], Model]) -> Container[str] | None:
        counting = narrowed_to(check, ()).with_model(lambda m: change(_with_counts(m, names)))
        # The runs end as soon as they have met these expectations.
        goals = tuple(ExpectProperty(_used_up(name), "holds") for name in names)
        found = simulate(evolve(counting, expectations=goals))
        return (
            None if found.limits else {r.name for r in found.results if r.verdict is Verdict.HOLDS}
        )

    within = reached([fault.name for fault in faults], lambda model: model)
    if not (short := [f for f in faults if within is None or _used_up(f.name) not in within]):
        return
    beyond = reached([fault.name for fault in short], without_limits)
    for fault in short:
        is_cut = within is None or _stopped(fault.name) in within
        if is_cut or _used_up(fault.name) in (beyond or ()):
            yield _gap(fault, outcome.reached_limits, is_certain=False)


def _is_accepted(check: Check) -> bool:
    return check.span is not None and acceptance_of("check-too-small", check.span) is not None


def _used_up(fault: str) -> str:
    return f"{fault} is used up"


def _stopped(fault: str) -> str:
    return f"{fault} is stopped"


def _with_counts(model: Model, names: Sequence[str]) -> Model:
    """Return the model with two `reachable` goals for each of these faults."""
    for fault in [action for action in model.actions if action.name in names]:
        # No expression can read a fault's own counter. This copy of it adds no states.
        assert fault.at_most is not None
        count = Variable(fault.name, _COUNTS, Range(0, fault.at_most), len(model.variables))
        model = model.with_variables({count: Initial(literal(0))})
        so_far, budget = Read(count, type=count.type), literal(fault.at_most)
        more = Arithmetic("+", so_far, literal(1), type=Range(1, fault.at_most + 1))
        body = (*fault.guards, Assign(Place(count, type=count.type), more), *fault.updates)
        is_stopped = stopped(fault, model.limits) or Truth(False)
        goals = (
            Reachable(_used_up(fault.name), (Compare(">=", (so_far,), (budget,)),)),
            Reachable(_stopped(fault.name), (is_stopped,)),
        )
        actions = (evolve(a, body=body) if a.name == fault.name else a for a in model.actions)
        model = evolve(model, actions=tuple(actions), properties=(*model.properties, *goals))
    return model


def _gap(fault: Action, reached: Sequence[str], *, is_certain: bool) -> Gap:
    own = [guard.limit for guard in limits_of(fault) if guard.limit in reached]
    limits = " or ".join(f"`{text}`" for text in own or reached)
    verb = "stops" if is_certain else "may stop"
    return Gap(
        None,
        f"`{fault.name} = {fault.at_most}`, because the limit {limits} {verb} it earlier",
        "raise the limit, or lower the budget in the check's `faults` line",
        fault.span,
    )
