"""`prove --cache` asks only what an edit has changed, and `prove --only` what the user names."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import z3

import modelcheck
from modelcheck.core.results.query_subject import BaseCase
from modelcheck.engines.search import dispatch
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.query import build_query
from modelcheck.engines.solver.strategies import Strategy
from modelcheck.proving.decide import decide
from tests.command import run
from tests.solver_calls import recorded_calls

from .test_memory import FILE
from .test_repeatable import only, pigeons
from .tokens import opened

pytestmark = pytest.mark.usefixtures("here")

CACHE = Path("cache")
START = "initial states"
IN_STEPS = FILE.replace(
    "  Goal by induction using Helps", "  Helps by induction\n  Goal by induction"
)


def asked(text):
    """Prove a file as a new process would. Return its verdict, and what the cache did not have."""
    options = ProofOptions(suggest=False, self_check=False, cache=CACHE)
    (result,) = decide(opened(text), None, options)
    queries = (query for query in result.goal_results[0].queries if not query.is_cached)
    return result.verdict.value, {(str(q.about), q.name, q.conjunct) for q in queries}


@pytest.mark.slow
def test_only_the_queries_of_an_edit_are_asked():
    assert len(asked(FILE)[1]) == 6
    assert asked(f"# a comment\n{FILE}".replace("Helps", "Useful")) == ("proved", set())
    longer = FILE.replace("  v.a >= 0\n", "  v.a >= 0\n  v.a != -5\n")
    assert asked(longer) == ("proved", {(START, "Helps", 1), ("first", "Helps", 1)})


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new"),
    [("  v.a >= 0\n", ""), ("v.a += 1", "v.a -= 1"), ("b: int = 0", "b: int = -1")],
    ids=["a needed line", "an action", "an initial value"],
)
def test_an_edit_that_breaks_the_proof_is_noticed(old, new):
    assert asked(FILE)[0] == "proved"
    assert asked(FILE.replace(old, new))[0] in ("not inductive", "violated")


def answer(*assertions):
    memory = ProofOptions(cache=CACHE).new_memory()
    return ask(build_query(BaseCase(), "Goal", 0, assertions), ProofOptions(memory=memory))


def test_the_same_text_over_other_sorts_is_another_query():
    for make, status in ((z3.Bools, "unsat"), (z3.Ints, "sat")):
        a, b, c = make("a b c")
        assert answer(a != b, b != c, a != c).status == status


def test_a_damaged_entry_is_ignored():
    x = z3.Int("x")
    assert [answer(x > 0, x < 0).is_cached for _ in range(2)] == [False, True]
    for entry in CACHE.glob("[0-9a-f]*"):
        entry.write_bytes(entry.read_bytes()[:-3])
    assert not answer(x > 0, x < 0).is_cached


def test_a_failed_attempt_is_not_repeated(monkeypatch):
    only(monkeypatch, quick=[Strategy(10_000, {})])
    calls = recorded_calls(monkeypatch)
    reasons = {answer(*pigeons(30).assertions).reason for _ in range(2)}
    assert len(reasons) == 1
    assert [type(request).__name__ for request, _ in calls] == [
        "IncrementalCheck",
        "Attempt",
        "IncrementalCheck",
    ]


@pytest.mark.slow
def test_the_report_says_what_came_from_the_cache():
    Path("chain.model").write_text(FILE, "utf-8")
    first, second = (run("prove", "chain.model", "--cache", "cache") for _ in range(2))
    assert "from the cache" not in first.out
    assert second.code == 0 and "proved, 6 queries, 6 from the cache" in second.out


@pytest.mark.slow
def test_an_unchanged_proof_encodes_no_induction_and_searches_nothing(monkeypatch):
    text = f"{IN_STEPS}check small\n  Node = 2, N = 2\n  expect holds\n"
    first = modelcheck.prove(opened(text), cache=CACHE)
    monkeypatch.setattr(Induction, "queries", lambda *_: pytest.fail("encoded"))
    monkeypatch.setattr(dispatch.Layers, "by_engine", lambda *_: pytest.fail("searched"))
    second = modelcheck.prove(opened(text), cache=CACHE)
    assert second and [step.queries for step in second[0].steps] == [
        step.queries for step in first[0].steps
    ]


@pytest.mark.slow
def test_an_edited_check_is_searched_although_the_proof_is_unchanged():
    text = FILE.replace("v.a += 1", "v.a += STEP") + "param STEP: int = 1\n"
    check = "check other\n  Node = 2, N = 2, STEP = {}\n  without Helps\n  expect holds\n"
    assert modelcheck.prove(opened(text + check.format(1)), cache=CACHE)
    (result,) = modelcheck.prove(opened(text + check.format(-1)), cache=CACHE)
    assert [gap.name for gap in result.failing_checks] == ["other"]


def filtered(text, *names):
    Path("chain.model").write_text(text, "utf-8")
    flags = (word for name in names for word in ("--only", name))
    ran = run("prove", "chain.model", "--format", "json", *flags)
    (proof,) = json.loads(ran.out)["files"][0]["proofs"]
    steps = (*proof["arguments"], proof["runtime_errors"])
    return ran.code, {(q["about"], q["name"], q["answer"]) for s in steps for q in s["queries"]}


@pytest.mark.nightly
def test_a_filter_asks_only_its_queries_and_assumes_the_lines_above():
    goal = {(START, "Goal", "proved"), ("second", "Goal", "proved")}
    assert filtered(IN_STEPS, "Goal") == (3, goal)
    assert filtered(IN_STEPS.replace("Helps by induction", "Helps by inference"), "Goal")[1] == goal
    assert filtered(FILE, "Helps", "first") == (3, {("first", "Helps", "proved")})


@pytest.mark.slow
def test_a_filter_shows_a_counterexample():
    weak = IN_STEPS.replace("  v.a >= 0\n", "")
    assert filtered(weak, "Goal", "second") == (1, {("second", "Goal", "counterexample")})


def test_a_filter_that_names_everything_does_not_pass():
    assert not modelcheck.prove(opened(FILE), only=["first", "second", "third"])
    assert not modelcheck.prove(opened(FILE), only=["Goal", "Helps"])


def test_an_unknown_name_is_an_error():
    Path("chain.model").write_text(FILE, "utf-8")
    ran = run("prove", "chain.model", "--only", "Help")
    assert ran.code == 2 and "did you mean `Helps`" in ran.both
