"""Quantifiers that are restated for each offset: more is proved, and nothing that is false."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
import z3

from modelcheck.core.results.query_subject import BaseCase
from modelcheck.engines.solver import positions, strategies
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.process import server
from modelcheck.engines.solver.queries import ask, ask_all
from modelcheck.engines.solver.query import Query, build_query
from modelcheck.engines.solver.strategies import Strategy
from tests.solver_calls import solve_in_this_process

from .test_repeatable import only

DECLARATIONS = """
(declare-fun history (Int) Int) (declare-fun tail (Int) Int)
(declare-const start Int) (declare-const length Int)
"""

COPIED = "(forall ((i Int)) (=> (<= 1 i length) (= (tail i) (history (+ start i)))))"
POSITIVE = "(forall ((i Int)) (=> (<= 1 i length) (> (tail i) 0)))"


def query(*assertions: str) -> Query:
    text = DECLARATIONS + "".join(f"(assert {assertion})" for assertion in assertions)
    return build_query(BaseCase(), "Goal", 0, list(z3.parse_smt2_string(text)))


def history_is_positive(first: int = 1, beyond: int = 0) -> Query:
    """The query about `start + first .. start + length + beyond`, which the defaults make valid."""
    inside = f"(<= (+ start {first}) k (+ start length {beyond}))"
    return query(COPIED, POSITIVE, f"(not (forall ((k Int)) (=> {inside} (> (history k) 0))))")


SATISFIABLE = {
    "a goal that begins one too early": lambda: history_is_positive(first=0),
    "a goal that ends one too late": lambda: history_is_positive(beyond=1),
    "a goal that is one too low": lambda: history_is_positive(first=0, beyond=-1),
    "a goal that is one too high": lambda: history_is_positive(first=2, beyond=1),
    "a witness that depends on the position": lambda: query(
        "(forall ((i Int)) (exists ((j Int)) (= j (history i))))",
        "(distinct (history 1) (history 2))",
    ),
    "a disjunction about one position": lambda: query(
        "(forall ((i Int)) (or (= (history i) 0) (= (history i) 1)))",
        "(distinct (history 1) (history 2))",
    ),
    "a quantifier in a premise": lambda: query(
        POSITIVE, "(=> (forall ((i Int)) (= (history i) 0)) (< start start))", "(= (history 1) 0)"
    ),
    "a false premise": lambda: query(
        POSITIVE, "(=> (forall ((i Int)) (= (history i) 0)) (< start start))", "(= (history 1) 1)"
    ),
    "a negated conjunction": lambda: query(
        POSITIVE, "(not (and (forall ((i Int)) (= (history i) (history i))) (> start 0)))"
    ),
    "a quantifier of both polarities": lambda: query(
        POSITIVE,
        "(not (= (> start 0) (forall ((i Int)) (> (history i) 0))))",
        "(> start 0)",
        "(= (history 1) 0)",
    ),
}


(SHIFTED,) = (each for each in strategies.GROUPS["short"] if each.rewriting == "positions")


@pytest.fixture(autouse=True)
def only_shifted(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without models as a source of instances, only the rewriting can find the positions."""
    matching = SHIFTED._replace(options=strategies._MATCHING)
    only(monkeypatch, quick=[matching])


def test_a_read_at_an_offset_is_matched(monkeypatch: pytest.MonkeyPatch) -> None:
    assert ask(history_is_positive(), ProofOptions()).status == "unsat"
    only(monkeypatch, quick=[Strategy(100_000, strategies._MATCHING, preprocessing="light")])
    assert ask(history_is_positive(), ProofOptions()).status == "unknown"


@pytest.mark.parametrize("name", SATISFIABLE)
def test_a_satisfiable_query_is_not_refuted(name: str) -> None:
    assert ask(SATISFIABLE[name](), ProofOptions()).status == "unknown"


@pytest.mark.parametrize("error", [-1, 1])
def test_a_wrong_offset_proves_nothing_false(error: int, monkeypatch: pytest.MonkeyPatch) -> None:
    shifts = positions._Rewriter._shifts

    def off_by_one(*arguments: Any) -> Iterator[Any]:
        return (value for right in shifts(*arguments) for value in (right, right + error))

    solve_in_this_process(monkeypatch)
    monkeypatch.setattr(positions._Rewriter, "_shifts", off_by_one)
    for false_goal in (history_is_positive(first=0), history_is_positive(beyond=1)):
        assert ask(false_goal, ProofOptions()).status == "unknown"


def test_a_model_of_the_instances_is_no_counterexample(monkeypatch: pytest.MonkeyPatch) -> None:
    only(monkeypatch, quick=[SHIFTED])
    # `n` is no position, so only the instance for `history(0)` is left, and that has a model.
    valid = query("(forall ((n Int)) (< n length))", "(> (history 0) 0)")
    assert ask(valid, ProofOptions()).status == "unknown"


def test_the_rewriting_has_a_limit_on_its_work(monkeypatch: pytest.MonkeyPatch) -> None:
    solve_in_this_process(monkeypatch)
    monkeypatch.setattr(server, "_MOST_TERMS", 10)
    assert ask(history_is_positive(), ProofOptions()).status == "unknown"


def test_the_rewriting_counts_as_work_of_the_query(monkeypatch: pytest.MonkeyPatch) -> None:
    solve_in_this_process(monkeypatch)
    monkeypatch.setattr(server, "_MOST_TERMS", 10)
    only(monkeypatch, quick=[SHIFTED, Strategy(100_000, {})])
    easy = query(POSITIVE, "(> length 0)", "(= (tail 1) 0)")
    assert ask(easy, ProofOptions()).status == "unsat"
    assert ask(easy, ProofOptions(work=server._TERM_WORK)).status == "unknown"


def test_several_threads_rewrite_at_once() -> None:
    asked = [history_is_positive(beyond=number % 2) for number in range(6)]
    answers = [answer.status for _, answer in ask_all(asked, ProofOptions(threads=3))]
    assert answers == ["unsat", "unknown"] * 3
