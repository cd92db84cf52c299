"""An invariant whose queries get no answer is derived from the other goals and lemmas."""

from __future__ import annotations

from typing import Any

import pytest

from modelcheck.core.results.proof import ProofVerdict, StepResult
from modelcheck.core.results.query_subject import Consequence, InductiveStep
from modelcheck.engines.solver import by_parts, queries
from modelcheck.engines.solver.options import ProofOptions, SolverEffort
from modelcheck.engines.solver.query import Answer, Query
from modelcheck.engines.solver.strategies import GROUPS
from modelcheck.proving.decide import decide

from .tokens import opened

FILE = """\
protocol Derived
param N: int
state
  v
    x: int = 0
action up
  when v.x < N
  v.x += 1
invariant Goal
  {goal}
lemma First
  {first}
lemma Second
  v.x >= 0
proof Any
  for any N
  Goal by induction using {using}
"""


def line(monkeypatch: pytest.MonkeyPatch, text: str, *undecided: str) -> StepResult:
    """The result of the proof's line, if no step of the `undecided` invariants gets an answer."""
    ask = queries.ask

    def giving_up(query: Query, *more: Any) -> Answer:
        if query.name in undecided and isinstance(query.about, InductiveStep):
            return Answer("unknown", 0, "it gave up")
        return ask(query, *more)

    monkeypatch.setattr(queries, "ask", giving_up)
    monkeypatch.setattr(by_parts, "ask", giving_up)
    (result,) = decide(opened(text), None, ProofOptions(suggest=False, self_check=False))
    return result.goal_results[0]


@pytest.mark.slow
@pytest.mark.parametrize("using", ["First, Second", "Second, First"])
def test_a_goal_follows_from_its_lemmas_in_any_order(
    monkeypatch: pytest.MonkeyPatch, using: str
) -> None:
    text = FILE.format(goal="v.x >= 0 and v.x <= max(N, 0)", first="v.x <= max(N, 0)", using=using)
    result = line(monkeypatch, text, "Goal")
    assert result.verdict is ProofVerdict.PROVED
    assert [each.name for each in result.queries if each.about == Consequence(True)] == ["Goal"]


@pytest.mark.slow
def test_every_line_of_the_goal_must_follow(monkeypatch: pytest.MonkeyPatch) -> None:
    text = FILE.format(goal="v.x > -1\n  v.x <= 1000000", first="true", using="Second")
    assert line(monkeypatch, text, "Goal").verdict is ProofVerdict.UNKNOWN


@pytest.mark.slow
def test_two_false_invariants_do_not_prove_each_other(monkeypatch: pytest.MonkeyPatch) -> None:
    text = FILE.format(goal="v.x <= 1000000", first="v.x < 1000001", using="First, Second")
    assert line(monkeypatch, text, "Goal", "First").verdict is ProofVerdict.UNKNOWN


def test_a_line_gets_only_the_shared_solver_to_follow_from_earlier_lines(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    ask = queries._ask
    limited: dict[str, bool] = {}

    def recording(query: Query, options: ProofOptions, strategies: Any) -> Answer:
        if query.about == Consequence():
            limited[query.name] = not strategies
        return ask(query, options, strategies)

    monkeypatch.setattr(queries, "_ask", recording)
    text = FILE.format(goal="v.x <= max(N, 0)", first="v.x > -2", using="First")
    text = text.replace("  Goal by", "  Second by induction\n  Goal by")
    (result,) = decide(opened(text), None, ProofOptions(suggest=False, self_check=False))
    assert result.verdict is ProofVerdict.PROVED
    assert limited == {"Goal": True, "First": True}
    of_lemma = [each.about for each in result.goal_results[1].queries if each.name == "First"]
    assert of_lemma == [Consequence()]


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("kind", ["simple", "light", "none", "long"])
@pytest.mark.parametrize(("lemma", "is_true"), [("v.x >= 0", True), ("v.x <= 1000000", False)])
def test_a_lemma_that_does_not_follow_must_be_inductive(
    monkeypatch: pytest.MonkeyPatch, kind: str, lemma: str, is_true: bool
) -> None:
    """The goal follows from the earlier line. The false lemma holds in every small instance."""
    every = (each for group in GROUPS.values() for each in group)
    only = [each for each in every if (each.long if kind == "long" else each.preprocessing == kind)]
    monkeypatch.setattr(queries, "GROUPS", dict.fromkeys(GROUPS, ()) | {"quick": only})
    text = FILE.format(goal="v.x > -1", first=lemma, using="First")
    text = text.replace("  Goal by", "  Second by induction\n  Goal by")
    (result,) = decide(opened(text), None, ProofOptions(suggest=False, self_check=False))
    assert result.goal_results[0].verdict is ProofVerdict.PROVED
    assert (result.verdict is ProofVerdict.PROVED) == is_true


@pytest.mark.slow
def test_a_goal_that_is_hard_to_derive_gets_the_most_work(monkeypatch: pytest.MonkeyPatch) -> None:
    ask = queries._ask

    def demanding(query: Query, options: ProofOptions, strategies: Any) -> Answer:
        if query.about == Consequence(True) and options.effort is not SolverEffort.ALL:
            return Answer("unknown", 0, "it gave up")
        return ask(query, options, strategies)

    monkeypatch.setattr(queries, "_ask", demanding)
    text = FILE.format(goal="v.x > -1", first="true", using="Second")
    assert line(monkeypatch, text, "Goal").verdict is ProofVerdict.PROVED
