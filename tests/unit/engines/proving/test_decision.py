"""Code that retries or explains cannot make a proof `proved`, even if it is wrong on purpose."""

from __future__ import annotations

from typing import Any

import pytest
from attrs import evolve

from modelcheck.core.model.proof import ProofStep
from modelcheck.core.model.terms import SetOf
from modelcheck.core.model.visit import walk
from modelcheck.core.results.proof import ProofResult, ProofVerdict, QuorumArgument, StepResult
from modelcheck.engines.proving import explanation, prove, table
from modelcheck.engines.proving.decision import Decision
from modelcheck.engines.proving.election import ElectionClaim
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.task import Task
from modelcheck.language.resolve.proof import instances, open_proof
from modelcheck.proving.decide import decide
from tests.unit.engines.solver.tokens import opened

CHAIN = """\
protocol Chain
state
  v
    a: bool = false
    b: bool = false
    c: bool = false
action copy
  v.b := v.a
  v.c := v.b
invariant A
  not v.a
invariant B
  not v.b
invariant C
  not v.c
proof Any
  {steps}
"""
"""Every invariant is true, so that no search can stand in for the decision."""


def result_of(steps: str) -> ProofResult:
    return decide(opened(CHAIN.format(steps=steps)))[0]


def decision_of(steps: str) -> Decision:
    resolved = opened(CHAIN.format(steps=steps)).resolved
    options = ProofOptions(memory=Memory())
    return Decision(Task(open_proof(resolved, "Any"), instances(resolved, "Any", ()), options))


def verdicts(decision: Decision) -> list[str]:
    return [result.verdict.value for result in decision.step_results()]


def success(step: ProofStep) -> StepResult:
    return StepResult(step, ProofVerdict.PROVED, ())


def test_a_table_that_asks_nothing_proves_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    assert result_of("A, B by induction")
    monkeypatch.setattr(table.Table, "fill", lambda *_: None)
    assert not result_of("A, B by induction")


def test_a_table_that_skips_a_query_proves_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    ask = table.Table._ask_about_goal

    def skipping(self: table.Table, query: Any) -> None:
        if str(query.about) != "copy":
            ask(self, query)

    monkeypatch.setattr(table.Table, "_ask_about_goal", skipping)
    assert not result_of("B by induction")


def test_an_explanation_that_reports_success_is_ignored(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        explanation.Explanation, "_explained", lambda _, __, result: success(result.proof_step)
    )
    assert result_of("B by induction").goal_results[0].verdict is ProofVerdict.UNKNOWN


@pytest.mark.parametrize("lemma", [None, "C", "A"])
def test_inference_is_believed_only_if_its_lemma_completes_the_induction(
    lemma: str | None, monkeypatch: pytest.MonkeyPatch
) -> None:
    def claiming(task: Task, step: ProofStep, *_: object) -> StepResult:
        found: Any = lemma and task.proof.model.property(lemma)
        return evolve(success(step), lemma=found)

    monkeypatch.setattr(prove, "prove_by_inference", claiming)
    options = ProofOptions(self_check=False)
    file = opened(CHAIN.format(steps="B by inference\n  A, C by induction"))
    (result,) = decide(file, None, options)
    assert bool(result) == (lemma == "A")
    assert ("a second induction" in (result.goal_results[0].reason or "")) == (lemma != "A")


def test_a_result_that_cites_an_election_is_not_believed(monkeypatch: pytest.MonkeyPatch) -> None:
    def claiming(_task: Task, step: ProofStep, *_: object) -> StepResult:
        return evolve(success(step), quorum=QuorumArgument(step.names, "Node", ()))

    monkeypatch.setattr(prove, "prove_by_inference", claiming)
    file = opened(CHAIN.format(steps="B by inference\n  A, C by induction"))
    (result,) = decide(file, None, ProofOptions(self_check=False))
    assert not result and "a second induction" in (result.goal_results[0].reason or "")


@pytest.mark.parametrize(
    ("votes", "lemmas", "derived", "is_right"),
    [
        pytest.param("{true}", "A", "", True, id="a right claim"),
        pytest.param("{true}", "", "", False, id="a goal that is not inductive"),
        pytest.param("{true}", "B", "B", False, id="a lemma that is not inductive"),
        pytest.param("{true}", "AB", "B", True, id="lemmas in the right order"),
        pytest.param("{true}", "BA", "B", False, id="lemmas in the wrong order"),
        pytest.param("{true}", "A", "B", False, id="a goal that does not follow"),
        pytest.param("{first(v.log)}", "A", "", False, id="undefined votes"),
    ],
)
def test_the_argument_of_an_election_counts_only_if_it_is_proved_again(
    votes: str, lemmas: str, derived: str, is_right: bool
) -> None:
    text = CHAIN.format(steps="B by inference\n  A, Votes by induction")
    text = text.replace("action", "    log: seq of bool = []\naction")
    text += f"invariant Votes\n  size({votes}) == 1\n"
    resolved = opened(text).resolved
    proof = open_proof(resolved, "Any")
    named: Any = proof.model.property
    claim = ElectionClaim(
        next(node for node in walk(named("Votes").parts) if isinstance(node, SetOf)),
        tuple(map(named, lemmas)),
        proof.steps[0].goals,
        frozenset(derived),
        QuorumArgument(("B",), "Node", ()),
    )
    decision = Decision(Task(proof, instances(resolved, "Any", ()), ProofOptions(memory=Memory())))
    assert (decision.prove_election(claim) is not None) == is_right
    assert decision.confirm_inference(success(proof.steps[0])) == is_right


@pytest.mark.slow
def test_liveness_is_not_proved_by_its_lemmas_alone(monkeypatch: pytest.MonkeyPatch) -> None:
    text = (
        "protocol Switch\nstate\n  v\n    on: bool = false\nfair action flip\n  v.on := true\n"
        "liveness On\n  eventually v.on\nproof Any\n  On by rank if v.on then 0 else 1\n"
    )
    assert decide(opened(text))
    monkeypatch.setattr(Decision, "prove_rankings", lambda _: None)
    assert not decide(opened(text))


@pytest.mark.parametrize(("assume_open", "second"), [(True, "conditional"), (False, "unknown")])
def test_what_rests_on_an_open_proof_step_is_conditional(assume_open: bool, second: str) -> None:
    decision = decision_of("B by induction\n  C by induction")
    decision.obligations()
    decision.advance(assume_open=assume_open)
    decision.try_induction()
    assert verdicts(decision) == ["unknown", second, "unknown"]


def test_it_becomes_proved_when_the_open_queries_are() -> None:
    decision = decision_of("A by induction\n  B by induction")
    first = decision.obligations()
    decision.advance(assume_open=True)
    assert decision.try_induction()
    list(first.ask(first.queries(), ProofOptions()))
    assert verdicts(decision) == ["proved", "proved", "unknown"]


def test_a_query_of_another_proof_step_counts_for_nothing() -> None:
    other = decision_of("A, B by induction").obligations()
    own = decision_of("B by induction").obligations()
    list(own.queries())
    assert not list(own.ask(other.queries(), ProofOptions()))
    assert not own.is_proved


@pytest.mark.parametrize("omitted", ["nothing", "live instance", "initial values", "self-check"])
def test_no_part_of_a_proof_can_be_left_out(omitted: str) -> None:
    decision = decision_of("A by induction")
    if omitted != "live instance":
        decision.find_live_instance()
    decision.try_induction()
    decision.advance(assume_open=False)
    if omitted != "initial values":
        decision.prove_initial_values()
    decision.try_induction()
    if omitted != "self-check":
        decision.conclude(lambda _: None)
    result = decision.result(lambda _, decided: decided, None)
    assert (result.verdict is ProofVerdict.PROVED) == (omitted == "nothing")
