"""Joins the solver, the referee and the search for a line `by rank`.

Where a condition is not proved, the search says whether the property is false in a small instance.
If not, the solver gives a state that fails the condition. The referee confirms that, and looks for
a reachable state that fails it too.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence

from attrs import evolve

from modelcheck.combine import search
from modelcheck.diagnostics import Refused
from modelcheck.model.limits import Limits
from modelcheck.model.model import Check, ExpectProperty, Invariant, Liveness, Model
from modelcheck.model.outcome import VIOLATED, Outcome
from modelcheck.model.proof import Concluded, Counterexample, Instances, Proof, Reach, Standing
from modelcheck.model.rank import Condition, Ranking, Reliable
from modelcheck.model.trace import Step, Trace
from modelcheck.model.values import is_finite
from modelcheck.model.visit import read_in
from modelcheck.native.search.settings import SearchSettings
from modelcheck.referee import engine as referee
from modelcheck.referee.rank import Breach, Judge
from modelcheck.referee.search import explore
from modelcheck.referee.semantics import Semantics
from modelcheck.referee.shortest import shortest_path, trace_of
from modelcheck.referee.targets import Target, Targets
from modelcheck.solver.certificate import Certificate
from modelcheck.solver.counterexample import scopes
from modelcheck.solver.formulas.symbols import Unsupported
from modelcheck.solver.instances import searchable
from modelcheck.solver.queries import Settings
from modelcheck.solver.rank.prover import STUCK, Example, Prover, query

_BY_REFEREE = 3_000
"""So many states are searched sooner than they are compiled."""

_NATIVE = Limits(states=500_000, seconds=10.0)


def by_rank(
    proof: Proof,
    lemmas: Concluded,
    known: Sequence[Invariant],
    instances: Instances,
    settings: Settings,
    certificate: Certificate | None,
    told: Callable[[str], None],
) -> Concluded:
    """What comes of the rankings of an argument whose lemmas are proved.

    Raises AssertionError if the referee does not confirm what the solver shows.
    """
    each, assumed = lemmas, tuple(dict.fromkeys((*known, *lemmas.argument.lemmas)))
    for ranking in lemmas.argument.rankings:
        prover = Prover(proof, ranking, assumed, instances, settings, told)
        try:
            unmet: Condition | str | None = prover.unmet()
        except Unsupported as unsupported:
            unmet = f"the encoding has no formula for {unsupported.what}"
        for asked, answer in prover.proved():
            each = evolve(each, queries=(*each.queries, query(asked, answer)))
            if certificate is not None:
                certificate.add(asked, "unsat")
        if unmet is not None:
            told(f"{ranking.name}: searching small instances")
            violated = _violated(proof, ranking, instances, settings)
            if violated is not None:
                return evolve(each, standing=Standing.VIOLATED, counterexample=violated)
            return _explained(each, prover, unmet)
    return each


# --- a condition that fails --------------------------------------------------------------


def _explained(each: Concluded, prover: Prover, unmet: Condition | str) -> Concluded:
    if isinstance(unmet, str):
        return evolve(each, standing=Standing.UNKNOWN, reason=unmet)
    (asked, answer), example = prover.answers[unmet], prover.example(unmet)
    queried = evolve(each, queries=(*each.queries, query(asked, answer, refuted=bool(example))))
    if example is None:
        reason = f"the solver does not know {asked.about}"
        if answer.status == "sat":
            reason += ": it has a counterexample, and no small instance has one"
        return evolve(queried, standing=Standing.UNKNOWN, reason=reason)
    breach, met = _confirmed(prover.proof, example, unmet, prover.reliable, prover.settings)
    if unmet == STUCK and breach.helpers:
        # A fair step does lower the rank: what is wrong is that one cannot rely on it.
        fair = breach.helpers[0]
        why = prover.unreliable[fair]
        doubted = f"the proof cannot count on `{fair}`: {why}"
        return _explained(each, prover, doubted if isinstance(why, str) else why)
    return evolve(queried, standing=Standing.NOT_INDUCTIVE, counterexample=met)


def _confirmed(
    proof: Proof, example: Example, condition: Condition, reliable: Reliable, settings: Settings
) -> tuple[Breach, Counterexample]:
    """The example as the referee sees it; or a reachable one, if the instance has such."""
    instance = searchable(example.proof, example.state) or example.proof
    model, ranking = evolve(instance.model, properties=()), example.ranking
    semantics = Semantics(model)
    judge, state = Judge(semantics, ranking, reliable), example.state
    breach = judge.breach(condition, state)
    lines = (line for each in example.assumed for line in each.parts)
    assert all(semantics.evaluate(line, state) for line in lines), "a lemma holds for the solver"
    assert breach is not None, f"the rank of `{ranking.name}` fails for the solver only"
    run = explore(semantics, Limits(states=_BY_REFEREE, seconds=settings.left()), lambda _: False)
    reach, way = Reach.NOT_IN_SCOPE if run.complete else Reach.UNKNOWN, None
    initial = condition.kind == "uncovered" and ranking.demands[condition.demand].initial
    for number, (reached, depth) in enumerate(zip(run.graph.states, run.graph.depths, strict=True)):
        if (initial and depth > 0) or settings.late:
            reach = Reach.UNKNOWN
            break
        if (nearest := judge.breach(condition, reached)) is not None:
            targets = Targets(depth, [Target(number)])
            way = trace_of(run.graph, shortest_path(run.graph, targets), model.actions)
            reach, breach, state = Reach.REACHABLE, nearest, reached
            break
    trace = _ended(Trace((state,), ()), breach)
    return breach, Counterexample(
        proof.shown(example.sizes),
        instance.model,
        trace,
        ranking.name,
        ranking.line,
        False,
        reach,
        way and _ended(way, breach),
        unmet=breach.unmet,
    )


def _ended(trace: Trace, breach: Breach) -> Trace:
    step = breach.step
    if step is None or step.after is None:
        return trace
    last = Step(step.action, step.arguments, step.process, step.result)
    return Trace((*trace.states, step.after), (*trace.steps, last))


# --- a property that is false ------------------------------------------------------------


def _violated(
    proof: Proof, ranking: Ranking, instances: Instances, settings: Settings
) -> Counterexample | None:
    """A run that blocks or livelocks, in one of the smallest instances."""
    for sizes, instance in scopes(proof, instances):
        claim = instance.model.property(ranking.name)
        assert isinstance(claim, Liveness)
        if settings.late or any(read_in(each.binders) for each in claim.obligations):
            break  # a search chooses before it has a state, and so an open set
        outcome = _searched(
            evolve(instance.model, properties=(claim,)), settings, not instance.sampled
        )
        found = outcome[ranking.name]
        if found.verdict in VIOLATED and found.trace:
            line = next((i for i, e in enumerate(claim.obligations) if e is found.part), 0)
            shown, reach = proof.shown(sizes), Reach.REACHABLE
            return Counterexample(
                shown, instance.model, found.trace, found.name, line, True, reach, found=found
            )
        if not outcome.complete:
            break
    return None


def _searched(model: Model, settings: Settings, symmetry: bool) -> Outcome:
    check = Check("scope", model, (ExpectProperty(model.properties[0].name, "fails"),))
    outcome = referee.check(check, Limits(states=_BY_REFEREE, seconds=settings.left()), True)
    if outcome.complete or not all(is_finite(each.type) for each in model.variables):
        return outcome
    limits = evolve(_NATIVE, seconds=settings.left(_NATIVE.seconds))
    try:
        return search.native(check, limits, SearchSettings(settings.threads, symmetry=symmetry))
    except Refused:
        return outcome
