"""A query without an answer is asked again with the hypotheses that finite instances need."""

from __future__ import annotations

from typing import Any

import pytest

from modelcheck.core.results.proof import ProofVerdict
from modelcheck.core.results.query_subject import InductiveStep
from modelcheck.engines.proving import obligations
from modelcheck.engines.solver import by_parts, needed_conjuncts, queries
from modelcheck.engines.solver.counterexample import Examples
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.needed_conjuncts import NeededConjuncts
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.query import Answer, Query
from modelcheck.language.resolve.proof import instances, open_proof
from modelcheck.proving.decide import decide

from .tokens import opened

pytestmark = pytest.mark.slow

RELAY = """\
protocol Relay
sort Node
state
  each Node
    got: bool = false
    noise: bool = false
  v
    a: bool = false
    b: bool = false
    out: bool = false
action emit(x in Node, y in Node, z in Node)
  v.out := v.a or (v.b and x != y and y != z and x != z)
invariant Quiet
  not v.out
lemma Lines
  forall n in Node: not n.noise
  not v.a
  forall n in Node: not n.got
  {last}
proof Any
  for any Node
  Quiet by induction using Lines
"""


@pytest.fixture(autouse=True)
def no_hypothesis_is_shallow(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("modelcheck.engines.solver.query._SHALLOW", 0)


def step_of(last: str) -> tuple[Query, NeededConjuncts]:
    resolved = opened(RELAY.format(last=last)).resolved
    proof = open_proof(resolved, "Any")
    induction = Induction(proof, proof.steps[0])
    (step,) = (query for query in induction.queries() if query.about == InductiveStep("emit"))
    return step, NeededConjuncts(Examples(induction, instances(resolved, "Any", ())))


def test_the_needed_conjuncts_include_one_that_only_three_nodes_need() -> None:
    whole, needed = step_of("not v.b")
    first, *_, last = map(whole.without, needed.guesses(whole, ProofOptions()))
    texts = [part.span.text for part in needed.conjuncts(whole)]
    assert texts == ["not v.a", "not v.b"]
    assert "noise" in whole.text() and "noise" not in last.text()
    assert [ask(query, ProofOptions()).status for query in (first, last)] == ["sat", "unsat"]


def test_the_first_guess_is_what_the_line_has_needed_before() -> None:
    whole, needed = step_of("not v.b")
    assert needed.free_guess(whole) is None
    best = needed.best_guess(whole, ProofOptions())
    assert best and needed.free_guess(whole) == best


def test_a_query_with_a_counterexample_is_not_reduced() -> None:
    whole, needed = step_of("not v.a or v.b")
    assert needed.best_guess(whole, ProofOptions()) is None and whole in needed.refuted


@pytest.fixture
def swamped_solver(monkeypatch: pytest.MonkeyPatch) -> None:
    """Which queries defeat the solver changes with its version, so a hypothesis is made to."""

    def giving_up(query: Query, *more: Any) -> Answer:
        is_swamped = isinstance(query.about, InductiveStep) and "noise" in query.text()
        return Answer("unknown", 0, "it gave up") if is_swamped else ask(query, *more)

    monkeypatch.setattr(queries, "ask", giving_up)
    monkeypatch.setattr(by_parts, "ask", giving_up)
    monkeypatch.setattr(obligations, "ask", giving_up)


def verdict() -> ProofVerdict:
    options = ProofOptions(suggest=False, self_check=False)
    return decide(opened(RELAY.format(last="not v.b")), None, options)[0].verdict


@pytest.mark.usefixtures("swamped_solver")
def test_a_proof_succeeds_without_the_hypothesis_that_swamps_the_solver() -> None:
    assert verdict() is ProofVerdict.PROVED


@pytest.mark.usefixtures("swamped_solver")
def test_a_core_that_lacks_a_line_neither_proves_nor_refutes(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(needed_conjuncts, "_further_hypotheses", lambda *_: set())
    assert verdict() is ProofVerdict.UNKNOWN
