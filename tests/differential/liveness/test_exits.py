"""A check fails exactly if a run within the limits is a counterexample without them.

The random models are finite without their limits too. The oracle does not use `with_exits`: it
takes the graph of the model without limits, and asks which of its steps the limits allow.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable
from random import Random

import pytest
from attrs import evolve

from modelcheck.checking.hangs.traps.unrelated_actions import unrelated_actions
from modelcheck.checking.search import search
from modelcheck.core.model.model import AlwaysPossible, Check, Liveness, Model
from modelcheck.core.results.graph import Edge
from modelcheck.core.results.outcome import VIOLATED
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference import liveness
from modelcheck.engines.reference.fairness import fair_components, with_fairness
from modelcheck.engines.reference.pending import pending_graph
from modelcheck.engines.reference.search import explore
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.explanations import for_readers
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from tests.loading import load
from tests.rendering import explained
from tests.searching import plain_search
from tests.seeds import NewSeeds

STATE = """\
protocol Random
sort N
state
  s
    x: 0..2 = 0
    used: 0..3 = 0
  each N
    on: bool = false
"""
GUARDS = ["s.x == 0", "s.x == 1", "s.x != 2", "s.x == 2", "n.on", "not n.on", "s.used > 0", "true"]
FIRST_GUARDS = ["s.x == 0", "not n.on", "s.x != 2"]
UPDATES = [
    "s.x := 0",
    "s.x := 1",
    "s.x := 2",
    "s.x := (s.x + 1) mod 3",
    "n.on := not n.on",
    "n.on := true",
]
GOALS = ["s.x == 2", "s.x == 0", "s.x != 1", "(exists k in N: k.on)", "s.used != 1"]
FAIRNESS = ["fair ", "fair ", "fair ", "strongly fair ", ""]


def random_body(random: Random, *, is_first: bool) -> list[str]:
    lines = [f"when {random.choice(FIRST_GUARDS if is_first else GUARDS)}"]
    if is_first or random.random() < 0.25:
        lines += ["when s.used < 3", f"limit s.used < {random.choice([1, 2])}", "s.used += 1"]
    elif random.random() < 0.3:
        lines.append("s.used := 0")
    return [f"  {line}" for line in (*lines, random.choice(UPDATES))]


def random_process(random: Random) -> list[str]:
    steps = []
    for number in range(2):
        steps += [f"action step{number}", *random_body(random, is_first=number == 0)]
    if random.random() < 0.6:
        steps = ["loop", *(f"  {line}" for line in steps)]
    return [f"{random.choice(FAIRNESS)}process worker(n in N)", *(f"  {line}" for line in steps)]


def random_model(random: Random) -> str:
    """Return a model with limits, a fault, perhaps a process, and the property `P`."""
    has_process = random.random() < 0.35
    lines = random_process(random) if has_process else []
    unfair = []
    for number in range(3 if has_process else random.randint(3, 5)):
        fairness = random.choice(FAIRNESS)
        if number == 2:
            lines.append(f"fault a{number}(n in N) at most 1")
        else:
            lines.append(f"{fairness}action a{number}(n in N)")
            unfair += [] if fairness else [f"a{number}"]
        lines += random_body(random, is_first=number == 0 and not has_process)
    if len(unfair) > 1 and random.random() < 0.7:
        lines.append(f"fair {random.choice(['', 'per n '])}one of {', '.join(unfair)}")
    goal = random.choice(GOALS)
    obligations = [
        f"eventually {goal}",
        f"always eventually {goal}",
        f"eventually always {goal}",
        f"{random.choice(GOALS)} ~> {goal}",
        f"forall m in N: m.on ~> not m.on or {goal}",
    ]
    if random.random() < 0.25:
        lines += ["always possible P", f"  {goal}"]
    else:
        chosen = random.sample(obligations, random.choice([1, 1, 2]))
        lines += ["liveness P", *(f"  {line}" for line in chosen)]
    return STATE + "\n".join([*lines, "stops when true", "check c", "  N = 2", "  expect holds\n"])


class Oracle:
    """The graph of a model without limits, and the steps of it that the limits allow."""

    def __init__(self, limited: Model, free: Model) -> None:
        self.model = free
        self.run = explore(Semantics(free), Limits(), lambda _: False)
        self.graph = self.run.graph
        semantics = Semantics(limited)
        self._allowed = [
            {(step.action.name, step.arguments) for step in semantics.successors(state)}
            for state in self.graph.states
        ]

    def allows(self, state: int, edge: Edge) -> bool:
        return (self.model.actions[edge.action].name, edge.arguments) in self._allowed[state]

    def is_violated_within_limits(self) -> bool:
        prop = self.model.property("P")
        if isinstance(prop, AlwaysPossible):
            return self._has_dead_end(prop)
        assert isinstance(prop, Liveness)
        return self._has_fair_run(prop)

    def _has_dead_end(self, prop: AlwaysPossible) -> bool:
        """Is there a state whose every continuation by actions is allowed, and misses the goal?"""
        edges = self.graph.edges
        allowed = [[e.target for e in edges[n] if self.allows(n, e)] for n in range(len(edges))]
        by_actions = [[edge.target for edge in steps if not edge.fault] for steps in edges]
        ways_out = {
            number
            for number, state in enumerate(self.graph.states)
            if self.run.semantics.evaluate(prop.parts[0], state)
            or not all(self.allows(number, edge) for edge in edges[number] if not edge.fault)
        }
        return any(ways_out.isdisjoint(closure(by_actions, n)) for n in closure(allowed, 0))

    def _has_fair_run(self, prop: Liveness) -> bool:
        """Is there a run of allowed steps that misses a goal, and is fair to all steps?"""
        view = liveness.View(self.graph.states, self.run.semantics.evaluators.of, None)
        for obligation in prop.obligations:
            for claim in liveness._claims(self.run, obligation, view):
                assert claim is not None
                product = pending_graph(self.graph, obligation, claim.premise, claim.goal)
                fair = with_fairness(product.graph, self.model)
                edges = [
                    [(edge, taken) for edge, taken in steps if self.allows(base, edge)]
                    for steps, base in zip(fair.edges, product.base, strict=True)
                ]
                reached = closure([[edge.target for edge, _ in steps] for steps in edges], 0)
                pending = [state for state in reached if product.pending[state]]
                for component in fair_components(evolve(fair, edges=edges), pending):
                    if not all(claim.goal[product.base[state]] for state in component):
                        return True
        return False


def closure(targets: list[list[int]], start: int) -> set[int]:
    reached = {start}
    waiting = [start]
    while waiting:
        new = set(targets[waiting.pop()]) - reached
        reached |= new
        waiting += new
    return reached


def compare(seed: int, engine: str) -> str:
    """Compare the verdict on a random model with the oracle's, and return its kind."""
    text = random_model(Random(seed))
    limited: Check = load(text)["c"]
    free = load(re.sub(r"(?m)^ +limit .*\n", "", text))["c"]
    try:
        outcome = for_readers(search(limited, SearchOptions(engine=engine)))
    except SpecError:
        return "no step is enabled"
    result = outcome["P"]
    if Oracle(limited.model, free.model).is_violated_within_limits():
        assert result.is_refuted, text
    elif result.is_refuted:  # that needs an argument about the limits, and is compared below
        assert result.is_beyond_limits or unrelated_actions(limited.model, "P"), text
    assert (outcome.as_expected is False) == result.is_refuted, text
    if result.without_limits is not None and result.without_limits.is_proved:
        assert not plain_search(free, engine="reference")["P"].is_refuted, text
        return "proved"
    if result.verdict not in VIOLATED:
        return "holds"
    notes = " ".join(explained(outcome.check.model, result).notes)
    if result.at_limit is None:
        assert plain_search(free, engine="reference")["P"].is_refuted, text
        return "fails"
    assert result.at_limit.all_rely_on_limit and outcome.as_expected is None, text
    assert "is stopped only by the limit" in notes, text
    return "undecided"


def tally(seeds: Iterable[int], engine: str) -> Counter[str]:
    return Counter(compare(seed, engine) for seed in seeds)


def test_a_proof_without_the_limits_agrees_with_the_search_without_them() -> None:
    assert {"proved", "fails"} <= tally(range(25), "reference").keys()


@pytest.mark.usefixtures("no_proof_without_limits")
def test_the_reference_engine_agrees_with_the_oracle() -> None:
    assert {"holds", "fails", "undecided"} <= tally(range(25), "reference").keys()


@pytest.mark.nightly
@pytest.mark.usefixtures("no_proof_without_limits")
def test_the_native_engine_agrees_with_the_oracle() -> None:
    assert {"holds", "fails", "undecided"} <= tally(range(25, 65), "native").keys()


def test_new_random_models(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        compare(seed, "native")
