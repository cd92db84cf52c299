"""With a model as the system under test, `drive` fails exactly if the two can be told apart."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from pathlib import Path

import pytest
from attrs import evolve

import modelcheck
from modelcheck.conformance.drive import campaign, driver
from modelcheck.conformance.drive.planning import scripts
from modelcheck.core.model.model import Model
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.statements import Bind, Choice
from modelcheck.core.model.terms import Compare, Not
from modelcheck.core.model.visit import rebuilt, walk
from modelcheck.core.results.result import Status
from modelcheck.engines.reference.semantics import Semantics
from tests import corpus
from tests.markers import nightly_if

from .interpreted import interpreted

ROOT = Path(__file__).resolve().parents[4]

SMALL = {
    "jobs": (ROOT / "examples/job_queue/jobs.model", "correct", {"Job": 1}),
    "fencing": (
        corpus.FENCED_LEADER,
        "fenced",
        # A suspicion is enough for a stale leader, and a crash would multiply the transitions.
        Settings({"MAX_VALUE": 1}, budgets={"crash": 0, "suspect": 1}),
    ),
}
SHIFTED = {"<": "<=", "<=": "<", ">": ">=", ">=": ">"}


@pytest.fixture(autouse=True)
def without_counterexamples(monkeypatch: pytest.MonkeyPatch) -> None:
    """The planned goals alone must find the mutants."""
    monkeypatch.setattr(scripts, "broken_checks", lambda _: [])
    monkeypatch.setattr(campaign, "DEFAULT_STEPS", 0)


def replaced(part, old, new):
    if part is old:
        return new
    return rebuilt(part, lambda each: replaced(each, old, new)) if old in walk(part) else part


def mutants(model: Model) -> Iterator[tuple[str, Model]]:
    """Leave out each statement, negate each `if`, and shift each comparison by one."""
    for action in model.actions:
        body = action.body
        bodies = [body[:n] + body[n + 1 :] for n, s in enumerate(body) if not isinstance(s, Bind)]
        for node in walk(body, called=False):
            if isinstance(node, Compare):
                bodies.append(replaced(body, node, evolve(node, operator=SHIFTED[node.operator])))
            if isinstance(node, Choice):
                bodies.append(replaced(body, node, evolve(node, condition=Not(node.condition))))
        for number, each in enumerate(bodies):
            actions = tuple(evolve(a, body=each) if a is action else a for a in model.actions)
            yield f"{action.name} {number}", evolve(model, actions=actions)


def can_be_told_apart(model: Model, mutant: Model) -> bool:
    """Compare the steps of both in every reachable state. This shares no code with the planner."""
    right, wrong = Semantics(model), Semantics(mutant)
    without_limits = tuple(
        evolve(a, body=tuple(s for s in a.body if not getattr(s, "limit", None)))
        for a in model.actions
    )
    unlimited = Semantics(evolve(model, actions=without_limits))
    faults = {action.name for action in model.actions if action.fault}

    def steps(semantics, state):
        found = (each for each in semantics.successors(state) if each.enabled)
        return {(each.action.name, each.arguments): each.after or state for each in found}

    states = [state for state, _ in right.initial_states()]
    seen = set(states)
    for state in states:
        expected, actual = steps(right, state), steps(wrong, state)
        if any(actual.get(key, state) != after for key, after in expected.items()):
            return True
        # A disabled fault is not tried, nor is a step that only a limit stops.
        for key in actual.keys() - steps(unlimited, state).keys():
            if key[0] not in faults and actual[key] != state:
                return True
        states += dict.fromkeys(each for each in expected.values() if each not in seen)
        seen.update(expected.values())
    return False


@pytest.mark.nightly
@pytest.mark.parametrize("name", ["jobs", pytest.param("fencing", marks=pytest.mark.nightly)])
def test_all_transitions_find_exactly_the_mutants_that_can_be_told_apart(name: str) -> None:
    path, check, settings = SMALL[name]
    model = modelcheck.load(path).instance(check, settings).model
    verdicts = set()
    # A mutant of `fencing` that cannot be told apart takes several seconds.
    for label, mutant in islice(mutants(model), 0, None, 3 if name == "fencing" else 1):
        try:
            modelcheck.drive(path, check, interpreted(mutant), steps=10**6, settings=settings)
            found = False
        except modelcheck.Mismatch:
            found = True
        assert found == can_be_told_apart(model, mutant), label
        verdicts.add(found)
    assert True in verdicts


CHEAP = ("standby_master", "needless_elections", "name_by_stamps", "hbase_region", "multi_paxos")


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("path", nightly_if(lambda case: case.id not in CHEAP, corpus.sweep()))
def test_a_model_follows_itself(path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(driver, "MOST_EDGES", 500)
    monkeypatch.setattr(driver, "_MOST_STATES_TO_SCAN", 50)
    monkeypatch.setattr(driver, "_with_enough_capacity", lambda check: check)
    file = modelcheck.load(path)
    check = file.checks[0].name
    for through_json in (False, True):
        adapter = interpreted(file[check].model, through_json=through_json)
        try:
            result = modelcheck.drive(path, check, adapter, steps=100)
        except modelcheck.Undecided as undecided:
            result = undecided.result
        assert result.steps >= 100 or result.status is Status.PASS
