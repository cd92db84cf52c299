"""In which finite instances a proof looks for counterexamples and for runs."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.core.results.proof import Counterexample, ProofResult, ProofVerdict, Reach
from modelcheck.core.results.proof_runs import run_of
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.solver.counterexample import scopes
from modelcheck.engines.solver.instances import with_capacities
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading import loader
from modelcheck.language.resolve.proof import instances, open_proof
from modelcheck.proving.decide import decide

from .tokens import opened

CASES = Path(__file__).parents[3] / "cases"
RING = CASES / "ring_that_only_axioms_describe.model"

COUNTER = """protocol Counter

param MAX: int
param STEP: int

state
  counter
    n: 0..MAX = 0

action advance
  when counter.n + STEP <= MAX
  counter.n += STEP

stops when true

axiom Forward
  STEP >= 1

invariant Never
  counter.n != 40

proof Any
  for any MAX, STEP
  Never by induction
"""


def sizes(text: str) -> list[tuple[int, ...]]:
    file = opened(text).resolved
    found = scopes(open_proof(file, "Any"), instances(file, "Any"))
    return [tuple(each.values()) for each, _ in found]


def violation(proved: ProofResult) -> Counterexample:
    met = proved.goal_results[0].counterexample
    assert proved.verdict is ProofVerdict.VIOLATED and met is not None
    run = run_of(met)
    assert run is not None and replay(met.model, run) is None
    return met


def test_sizes_differ_and_grow_and_end_with_those_of_a_check() -> None:
    found = sizes(f"{COUNTER}\ncheck large\n  MAX = 9, STEP = 2\n  expect holds\n")
    assert {(1, 1), (3, 3), (4, 1), (1, 4)} <= set(found)
    assert found == sorted(dict.fromkeys(found), key=sum)
    assert found[-1] == (9, 2)


@pytest.mark.slow
def test_open_numbers_are_tried_with_different_values() -> None:
    text = (CASES / "solver_open_numbers_that_differ.model").read_text("utf-8")
    (proved,) = decide(opened(text[: text.index("\ncheck ")]))
    met = violation(proved)
    assert (met.name, len(met.trace.steps)) == ("OneHolder", 3)


def test_the_solver_says_how_large_a_number_must_be() -> None:
    (proved,) = decide(opened(COUNTER))
    assert violation(proved).instance == (("MAX", "40"), ("STEP", "1"))


def test_the_solver_finds_a_large_number_beside_an_open_truth_value() -> None:
    text = COUNTER.replace("param STEP", "param ON: bool\nparam STEP")
    text = text.replace("when ", "when ON and ").replace("any MAX", "any ON, MAX")
    (proved,) = decide(opened(text))
    assert dict(violation(proved).instance) == {"ON": "true", "MAX": "40", "STEP": "1"}


@pytest.mark.parametrize(
    ("old", "new", "first"),
    [("STEP >= 1", "STEP >= 5 and MAX > 3 * STEP", (16, 5)), ("STEP: int", "STEP: 7..9", (1, 7))],
    ids=["axiom", "type"],
)
def test_numbers_are_the_nearest_that_are_allowed(
    old: str, new: str, first: tuple[int, int]
) -> None:
    assert sizes(COUNTER.replace(old, new))[0] == first


def test_a_sort_grows_to_the_size_that_an_axiom_asks_for() -> None:
    assert sizes(f"{REPORTS}axiom Many\n  size(Node) >= 5\n") == [(5,)]


def test_no_numbers_satisfy_axioms_that_contradict_each_other() -> None:
    assert not sizes(COUNTER.replace("STEP >= 1", "STEP > MAX and MAX > STEP"))


@pytest.mark.slow
def test_rings_are_built_where_a_search_could_not_find_them() -> None:
    file = loader.load_file(RING).resolved
    found = scopes(open_proof(file, "ByHand"), instances(file, "ByHand"))
    chosen, ring = next(each for each in found if each[0]["Node"] == 3)
    assert chosen["MAX"] == 2, "three nodes need three numbers"
    states = [state for state, _ in Semantics(ring.model).initial_states()]
    assert ring.sampled and len(states) > 1
    assert all(sorted(state[0]) == [0, 1, 2] for state in states)  # type: ignore[arg-type]


@pytest.mark.nightly
def test_a_counterexample_to_induction_has_a_ring_of_three() -> None:
    (proved,) = decide(loader.load_file(RING), options=ProofOptions(suggest=False))
    (concluded,) = proved.goal_results
    met = concluded.counterexample
    assert met is not None
    assert (dict(met.instance)["Node"], met.reach) == ("3", Reach.UNKNOWN)
    assert {each.complete for each in proved.searched if each.instance == met.instance} == {False}


@pytest.mark.nightly
def test_a_run_is_found_in_a_ring_that_was_built() -> None:
    claim = "forall m in network.pending, a in Node, b in Node: not between(a, m.to, b)"
    text = RING.read_text("utf-8").partition("invariant ")[0]
    text += f"invariant Few\n  {claim}\n\nproof Any\n  for any Node, MAX, ID, BETWEEN\n"
    (proved,) = decide(opened(f"{text}  Few by induction\n"))
    assert dict(violation(proved).instance)["Node"] == "3"


# --- larger instances ----------------------------------------------------------------

LATE = """protocol Late

param MAX: int

state
  counter
    n: 0..MAX = 0
    armed: bool = false
    fired: bool = false

action advance
  when counter.n < MAX
  counter.n     += 1
  counter.armed := counter.n >= 3

action fire
  when counter.armed
  counter.fired := true

stops when true

invariant Quiet
  not counter.fired

proof Any
  for any MAX
  Quiet by induction
"""
"""Broken from MAX = 4 on; the smallest counterexample to induction does not show it."""


def test_a_broken_protocol_is_not_said_to_lack_a_lemma() -> None:
    early: list[ProofResult] = []
    (proved,) = decide(opened(LATE), early=early.append)
    ((first,),) = (each.goal_results for each in early)
    assert first.verdict is ProofVerdict.NOT_INDUCTIVE
    assert violation(proved).instance == (("MAX", "4"),)
    assert proved.goal_results[0].suggestion is None


def test_no_lemma_is_looked_for_once_a_check_breaks_the_goal(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(
        "modelcheck.engines.proving.explanation.suggest_lemma", lambda *_: pytest.fail("asked")
    )
    (proved,) = decide(opened(f"{LATE}\ncheck five\n  MAX = 5\n  expect holds\n"))
    assert proved.verdict is ProofVerdict.VIOLATED


def test_the_instance_of_a_check_is_searched_too() -> None:
    later = LATE.replace(">= 3", ">= 7")
    (proved,) = decide(opened(f"{later}\ncheck eight\n  MAX = 8\n  expect Quiet fails\n"))
    assert violation(proved).instance == (("MAX", "8"),)


def test_larger_instances_are_left_alone_if_no_advice_is_wanted() -> None:
    (proved,) = decide(opened(LATE), options=ProofOptions(suggest=False))
    (concluded,) = proved.goal_results
    assert concluded.verdict is ProofVerdict.NOT_INDUCTIVE
    assert [each.instance for each in proved.searched] == [(("MAX", "1"),), (("MAX", "2"),)]


REPORTS = """protocol Reports

sort Node
type Report(from: Node, first: int, second: int)

state
  network
    reports: set of Report = {}

action send(n in Node)
  network.reports += Report(n, 1, 2)

stops when true

invariant Ordered
  forall r in network.reports: r.first < r.second

proof Any
  for any Node
  Ordered by induction
"""


def test_a_set_that_wider_ranges_turn_into_a_bounded_one_gets_the_wanted_capacity() -> None:
    """It once got the smallest, so that samples ended after three messages."""
    instance = instances(opened(REPORTS).resolved, "Any")({"Node": 2})
    assert instance is not None
    assert [bound.kind for bound, _ in instance.capacities] == ["range", "range"]
    larger = with_capacities(instance, {"capacity": 15, "range": 64})
    sizes = {(bound.kind, size) for bound, size in larger.capacities}
    assert sizes == {("range", 64), ("capacity", 15)}
