"""With a kept memory, as in `prove --watch`, an edit costs only the queries that it changes."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
import z3

from modelcheck.engines.solver import queries
from modelcheck.engines.solver.formulas.system import System
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask_all, ask_cheaply
from modelcheck.engines.solver.strategies import SHARED
from modelcheck.language.resolve.proof import open_proof
from tests.solver_calls import recorded_calls

from .tokens import opened

FILE = """\
protocol Chain
param N: int
sort Node
state
  v
    a: int = 0
    b: int = 0
    c: 0..N = 0
action first(n in Node)
  v.a += 1
action second
  v.b += v.a
action third
  when v.c < N
  v.c += 1
invariant Goal
  v.b >= 0
lemma Helps
  v.a >= 0
  v.c < N + 7
proof Any
  for any Node, N
  Goal by induction using Helps
"""
START = "initial states"

Round = Callable[[str], tuple[set[tuple[str, str, int]], set[tuple[str, str, int]]]]


def induction(text: str, memory: Memory | None = None) -> Induction:
    proof = open_proof(opened(text).resolved, "Any")
    return Induction(proof, proof.steps[0], memory=memory)


@pytest.fixture(name="after")
def watching(monkeypatch: pytest.MonkeyPatch) -> Round:
    """Proves `FILE`. The function proves an edit, and gives the asked and the unproved queries."""
    options = ProofOptions(memory=Memory(is_kept=True))
    calls = recorded_calls(monkeypatch)

    def prove(text: str) -> tuple[set[tuple[str, str, int]], set[tuple[str, str, int]]]:
        asked, unproved = set(), set()
        for query in induction(text, options.memory).queries():
            calls.clear()
            if ask_cheaply(query, options).status != "unsat":
                unproved.add((str(query.about), query.name, query.conjunct))
            if calls:
                asked.add((str(query.about), query.name, query.conjunct))
        return asked, unproved

    asked, unproved = prove(FILE)
    assert len(asked) == 6 and not unproved
    return prove


def test_comments_and_names_of_lemmas_cost_nothing(after: Round) -> None:
    assert after(f"# a comment\n{FILE}".replace("Helps", "Useful")) == (set(), set())


def test_a_new_line_is_all_that_is_asked(after: Round) -> None:
    asked, _ = after(FILE.replace("  v.a >= 0\n", "  v.a >= 0\n  v.a != -5\n"))
    assert asked == {(START, "Helps", 1), ("first", "Helps", 1)}


@pytest.mark.parametrize("new", ["  v.a >= -1\n", ""], ids=["weakened", "removed"])
def test_an_answer_goes_with_the_line_that_it_used(after: Round, new: str) -> None:
    asked, unproved = after(FILE.replace("  v.a >= 0\n", new))
    assert unproved == {("second", "Goal", 0)}
    assert not any(about == "third" for about, _, _ in asked)
    assert after(FILE.replace("  v.a >= 0\n", new)) == (set(), unproved)
    assert after(FILE) == (set(), set())


def test_an_edited_action_is_all_that_is_asked(after: Round) -> None:
    pair = {("first", "Helps", 0)}
    assert after(FILE.replace("v.a += 1", "v.a -= 1")) == (pair, pair)


def test_a_new_variable_costs_no_step(after: Round) -> None:
    asked, _ = after(FILE.replace("    a: int", "    ghost g: 0..N = 0\n    a: int"))
    assert {about for about, _, _ in asked} == {START}


def test_an_edited_type_is_noticed_although_expressions_compare_equal(after: Round) -> None:
    text = FILE.replace("when v.c < N", "when true")
    assert not after(text)[1]  # a step with a range error is not taken
    assert ("third", "Helps", 1) in after(text.replace("c: 0..N", "c: 0..N + 9"))[1]


def test_an_answer_of_a_later_strategy_is_kept_with_its_core(
    after: Round, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(queries, "SHARED", SHARED._replace(work=1))
    text = FILE.replace("v.b += v.a", "v.b += 2 * v.a")
    assert after(text) == ({("second", "Goal", 0)}, set())
    assert after(text.replace("  v.c < N + 7\n", "")) == (set(), set())


def test_each_step_is_encoded_once_for_all_lines_and_rounds(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    encoded: list[str] = []
    steps_of = System.steps_of

    def recording(system: System, action: Any, state: Any) -> Any:
        encoded.append(action.name)
        return steps_of(system, action, state)

    monkeypatch.setattr(System, "steps_of", recording)
    memory = Memory()
    for text in (FILE, FILE.replace("+ 7", "+ 8"), FILE.replace("v.a += 1", "v.a += 2")):
        list(induction(text, memory).queries())
    assert encoded == ["first", "second", "third", "first"]


def test_a_query_does_not_depend_on_what_the_process_has_done_before() -> None:
    def texts() -> list[tuple[str, int]]:
        found = []
        text = FILE.replace("v.a += 1", "v.a += count m in Node: m == n")
        for query in induction(text).queries():
            ask_cheaply(query, options := ProofOptions())
            work = options.work_done.calls
            found.append((" ".join(formula.sexpr() for formula in query.assertions), sum(work)))
        return found

    before = texts()
    solver = Incremental(ProofOptions())
    solver.add(z3.Exists([z3.Int("x")], z3.Int("x") > z3.Int("y")))
    assert solver.check() == z3.sat and solver.model() is not None
    assert texts() == before


def test_threads_give_the_same_answers() -> None:
    text = FILE.replace("v.a >= 0", "v.a >= -1")

    def answers(threads: int) -> list[str]:
        options = ProofOptions(threads=threads, memory=Memory(is_kept=True))
        asked = induction(text, options.memory).queries()
        return [answer.status for _, answer in ask_all(asked, options)]

    assert answers(1) == answers(3) == ["unsat"] * 4 + ["sat", "unsat"]
