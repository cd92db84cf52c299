"""Ghost variables change no verdict about ordinary variables, in any engine."""

from __future__ import annotations

import random
from collections import Counter
from collections.abc import Iterable
from pathlib import Path

import pytest
from attrs import evolve

from modelcheck.checking.search import ENGINES
from modelcheck.checking.simulation import run_simulation
from modelcheck.core.model.model import AlwaysPossible, Check, ExpectHolds, Initial, Model
from modelcheck.core.model.terms import If, Term
from modelcheck.core.model.types import Range
from modelcheck.core.model.variables import Owner, Variable
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.core.results.recorded_json import parse_record
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.explaining.diagnose.replay import follow
from modelcheck.frontends.api import readable
from modelcheck.language.loading import loader
from modelcheck.proving.bounded_check import run_bounded
from modelcheck.report.checks import recorded
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from modelcheck.support.source import Source
from tests.fuzz.generate.loading import fixed, resolve_files
from tests.fuzz.generate.population import model as generated
from tests.searching import plain_search
from tests.seeds import NewSeeds
from tests.unit.engines.reference.build import eq, lit, put, read

from .check_lasso import complaint
from .random_graph import model_of, random_formula, random_graph

CASES = Path(__file__).resolve().parents[2] / "cases"
GHOST_TYPE = Range(0, 2)


def with_ghost(model: Model, chance: random.Random) -> Model:
    """The model with one more ghost, which most actions and faults update without any error.

    Mostly `init` reads the ghost, so that the search stores it.
    """
    owner = Owner("added", "single")
    ghost = Variable("ghost", owner, GHOST_TYPE, len(model.variables), ghost=True)
    actions = []
    for action in model.actions:
        update = (put(ghost, _random_function(ghost, chance)),) if chance.random() < 0.8 else ()
        # The counters of faults come after the variables in a state.
        counter = None if action.counter is None else action.counter + 1
        actions.append(evolve(action, body=(*action.body, *update), counter=counter))
    return evolve(
        model,
        owners=(*model.owners, owner),
        variables=(*model.variables, ghost),
        initial=(*model.initial, Initial(lit(0))),
        init=(*model.init, eq(read(ghost), 0)) if chance.random() < 0.75 else model.init,
        actions=tuple(actions),
    )


def _random_function(ghost: Variable, chance: random.Random) -> Term:
    """Any function of the ghost's value. So its steps may settle, or form a cycle."""
    of_zero, of_one, of_two = (lit(chance.randint(0, 2)) for _ in range(3))
    above_zero = If(eq(read(ghost), 1), of_one, of_two, type=GHOST_TYPE)
    return If(eq(read(ghost), 0), of_zero, above_zero, type=GHOST_TYPE)


def verdicts(outcome: Outcome) -> dict[str, tuple[Verdict, int | None]]:
    """With the length of the shortest trace. A loop may need more steps to restore the ghost."""
    return {
        each.name: (each.verdict, None if each.verdict is Verdict.LIVELOCKS else each.steps)
        for each in outcome.results
    }


def graph_model(seed: int) -> Model:
    """A small random graph with fairness, faults, liveness properties and `always possible`."""
    chance = random.Random(seed)
    graph = random_graph(chance)
    model = model_of(graph, [random_formula(chance, graph.size) for _ in range(4)])
    possible = AlwaysPossible("Possible", (eq(read(model.variables[0]), 0),))
    return evolve(model, properties=(*model.properties, possible))


def compare_on_graphs(seeds: Iterable[int], engine: str) -> Counter[str]:
    """Compare graphs with and without a ghost, and count the verdicts that occur."""
    seen = Counter[str]()
    for seed in seeds:
        plain = Check("random", graph_model(seed), (ExpectHolds(),))
        watched = evolve(plain, model=with_ghost(plain.model, random.Random(seed)))
        right = plain_search(plain, engine="reference", keep_going=True)
        ours = plain_search(watched, engine=engine, keep_going=True, threads=1)
        assert verdicts(ours) == verdicts(right), seed
        for found in ours.results:
            seen[f"{found.kind} {found.verdict.value}"] += 1
            if found.kind == "liveness" and found.verdict is not Verdict.HOLDS:
                (obligation,) = watched.model.property(found.name).obligations
                assert complaint(watched.model, obligation, found) is None, seed
    return seen


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("engine", "seeds"), [("reference", range(100)), ("native", range(12))], ids=str
)
def test_a_ghost_changes_no_verdict_of_a_random_graph(engine: str, seeds: range) -> None:
    seen = compare_on_graphs(seeds, engine)
    assert all(seen[f"liveness {each}"] for each in ("holds", "blocks", "livelocks")), seen
    assert seen["deadlock holds"] and seen["deadlock fails"], seen


@pytest.mark.parametrize("engine", ["reference", "native"])
def test_a_ghost_changes_no_verdict_of_new_random_graphs(engine: str, new_seeds: NewSeeds) -> None:
    compare_on_graphs(new_seeds, engine)


def compare_on_models(seeds: Iterable[int], engine: str) -> int:
    """Compare generated models with and without a ghost; return how many were small enough."""
    compared = 0
    for seed in seeds:
        plain = fixed(resolve_files(generated(seed).files).checks()[0])
        try:
            right = plain_search(plain, Limits(states=100), "reference", keep_going=True)
        except SpecError:  # there is no initial state, or no step
            continue
        if not right.complete:
            continue
        watched = evolve(plain, model=with_ghost(plain.model, random.Random(seed)))
        ours = plain_search(watched, engine=engine, keep_going=True, threads=1)
        assert verdicts(ours) == verdicts(right), seed
        compared += 1
    return compared


def test_a_ghost_changes_no_verdict_of_a_generated_model() -> None:
    assert compare_on_models(range(1, 11), "reference") >= 2


@pytest.mark.parametrize("engine", ["reference", "native"])
def test_a_ghost_changes_no_verdict_of_new_models(engine: str, new_seeds: NewSeeds) -> None:
    compare_on_models(new_seeds, engine)


# --- the other engines, and what is explained --------------------------------------------


def waiting(name: str) -> Check:
    return loader.load_file(CASES / "ghost_hides_deadlock.model")[name]


@pytest.mark.parametrize(("name", "deadlocks"), [("watched", True), ("progress", False)])
def test_bounded_search_and_simulation_see_the_deadlock(name: str, deadlocks: bool) -> None:
    bounded = run_bounded(waiting(name), 3)
    sampled = run_simulation(waiting(name), SimulationOptions(runs=5)).outcome
    assert (bounded["deadlock"].verdict is Verdict.FAILS) == deadlocks
    assert (sampled["deadlock"].verdict is Verdict.FAILS) == deadlocks


def test_a_recorded_deadlock_is_replayed() -> None:
    outcome = plain_search(waiting("watched"), engine="reference")
    (run,) = parse_record(recorded.write("waiting", "", outcome, [outcome["deadlock"]])).runs
    follow(outcome.check, run, lambda check: pytest.fail("the run alone shows the deadlock"))


def test_a_deadlock_says_that_an_action_changes_only_ghosts() -> None:
    outcome = plain_search(waiting("watched"), engine="reference")
    said = readable.describe_trace(outcome, "deadlock")
    assert "`poll(n1)`: it changes only ghost variables" in said


def test_a_livelock_says_that_fairness_does_not_force_a_ghost_step() -> None:
    check = loader.load_file(CASES / "ghost_step_satisfies_fairness.model")["plain"]
    said = readable.describe_trace(plain_search(check, engine="reference"), "Noted", width=200)
    assert "note: the run may stay in the last state forever\n" in said
    assert "`note` would change only ghost variables there" in said


STEP = """\
protocol Step

object Clock
  state
    on: bool = true
  operation tick()
    on := true

linearizable ticks: Clock

state
  box
    ghost seen: bool = false

action ask(c in 1..1)
  box.seen := true
  call ticks.tick() by c

check one
  expect holds
"""


def test_a_step_that_changes_a_ghost_and_the_history_is_progress() -> None:
    check = loader.load_source(Source("step.model", STEP))["one"]
    for engine in ENGINES:
        assert plain_search(check, engine=engine, keep_going=True)["deadlock"].steps != 0
