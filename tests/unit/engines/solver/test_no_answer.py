"""A report without a counterexample says where to look."""

from __future__ import annotations

from typing import Any

import pytest

from modelcheck import describe
from modelcheck.core.results.query_subject import InductiveStep
from modelcheck.engines.proving import explanation, obligations, table
from modelcheck.engines.solver import by_parts, queries
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.query import Answer, Query
from modelcheck.proving.decide import decide
from modelcheck.report.proofs.json_output import record
from modelcheck.support.deadline import Deadline

from .tokens import opened

pytestmark = pytest.mark.slow

LOG = """\
protocol Log
param MAX: int
state
  v
    log: seq of 0..1 up to 2 = []
    mark: int = 0
let zeros = count x in v.log: x == 0
action append
  when len(v.log) < 2
  v.log += 1
action stuck
  v.mark := {mark}
invariant Goal
  {goal}
proof Any
  for any MAX
  Goal by induction
"""


@pytest.fixture(autouse=True)
def no_answer_for_one_action(monkeypatch: pytest.MonkeyPatch) -> None:
    """Which queries defeat the solver changes with its version, so it is made to give up."""
    ask = queries.ask

    def giving_up(query: Query, *more: Any) -> Answer:
        is_stuck = query.about == InductiveStep("stuck")
        return Answer("unknown", 0, "it gave up") if is_stuck else ask(query, *more)

    monkeypatch.setattr(queries, "ask", giving_up)
    monkeypatch.setattr(by_parts, "ask", giving_up)
    monkeypatch.setattr(obligations, "ask", giving_up)
    monkeypatch.setattr(explanation.Explanation, "_search_larger_instances", lambda *_: None)


def report(goal: str, mark: str = "len(v.log)", options: ProofOptions | None = None) -> str:
    """Return the report as one line."""
    (result,) = decide(opened(LOG.format(goal=goal, mark=mark)), None, options or ProofOptions())
    shown = " ".join(describe(result).split())
    assert "no answer for stuck" in shown
    return shown


def test_the_open_line_is_whole_and_no_construct_is_suspected_without_a_reason() -> None:
    goal = " or ".join(f"v.mark >= {-bound}" for bound in range(9)) + " or len(v.log) > 5"
    shown = report(goal)
    assert f"Goal, line 14: {goal} no answer for" in shown
    assert shown.count("no counterexample was found in small instances") == 1
    assert "no induction along a sequence" not in shown
    assert "may be why" not in shown and "longest attempts" not in shown


@pytest.mark.parametrize(("mark", "line"), [("zeros", 7), ("sum i in 1..len(v.log): v.log[i]", 12)])
def test_a_total_over_a_sequence_in_the_action_is_suspected(mark: str, line: int) -> None:
    shown = report("v.mark >= 0", mark)
    assert "the `count` or `sum` over a sequence at " in shown
    assert f".model:{line} may be why the solver has no answer" in shown
    assert "no induction along a sequence" not in shown


def test_a_sequence_is_suspected_only_if_it_is_filtered() -> None:
    shown = report("v.mark >= 0", "len([x | x in 1..MAX where x != 2])")
    assert "the `where` in the sequence at tokens.model:12 may be why" in shown
    assert "may be why" not in report("v.mark >= 0", "len([x | x in 1..MAX])")


def test_a_construct_in_a_line_that_the_query_needs_is_suspected() -> None:
    needed = "forall i in 0..1: exists j in 0..1: j == i and v.floor >= j"
    unneeded = "forall i in 0..1: exists j in 0..1: j == i or v.floor == 7"
    text = LOG.format(goal=f"v.mark >= 0\n  {needed}\n  {unneeded}", mark="v.floor")
    (result,) = decide(opened(text.replace("= 0\nlet", "= 0\n    floor: int = 1\nlet")))
    assert "below a `forall` at tokens.model:16 may be why" in " ".join(describe(result).split())


@pytest.mark.nightly
def test_a_line_about_neighbours_may_need_an_induction_along_the_sequence() -> None:
    shown = report("v.mark >= 0 and forall i in 2..len(v.log): v.log[i - 1] <= v.log[i] + 1")
    assert "the line at tokens.model:14 relates neighbours, and the solver does no induct" in shown


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("line", "relates_neighbours"),
    [
        ("forall i in 1..len(v.log), j in 1..len(v.log): i + 1 == j implies {}", True),
        ("forall j in 1..len(v.log), i in 1..j - 1: {}", False),
        ("forall j in 1..len(v.log), i in 1..j, c in 0..1: c - 1 == v.mark or {}", False),
    ],
)
def test_neighbours_are_items_whose_positions_differ_by_one(
    line: str, relates_neighbours: bool
) -> None:
    shown = report(f"v.mark >= 0 and {line.format('v.log[i] <= v.log[j] + 1')}")
    assert ("relates neighbours" in shown) is relates_neighbours


def test_the_json_has_the_place_of_an_open_line_and_the_notes_of_the_text() -> None:
    text = LOG.format(goal="len(v.log) >= 0\n  v.mark >= 0", mark="zeros")
    (result,) = decide(opened(text))
    proof = record(result)
    queries = proof["arguments"][0]["queries"]
    places = [(query["about"], query["place"]["line"]) for query in queries if query["place"]]
    assert places == [("stuck", 15)]
    searched, suspicion = proof["notes"]
    assert "`count` or `sum` over a sequence at tokens.model:7" in suspicion
    assert f"note: {searched} note: {suspicion}" in " ".join(describe(result).split())


def test_membership_in_a_sequence_is_suspected_only_where_it_is_asserted() -> None:
    asserted = "forall x in 1..1: v.mark > 0 implies x in v.log or v.mark <= len(v.log)"
    assert "the `in` at tokens.model:14 may be why" in report(asserted)
    assert "may be why" not in report("forall x in 0..1: x in v.log implies v.mark >= 0")


def test_without_a_suspect_the_lines_of_the_argument_are_named() -> None:
    goal = "v.mark >= 0\n  v.floor >= -2\n  v.floor < 2\n  v.floor != -2\n  v.floor != -1"
    text = LOG.format(goal=goal, mark="v.floor").replace("= 0\nlet", "= 0\n    floor: int = 1\nlet")
    shown = " ".join(describe(decide(opened(text))[0]).split())
    assert "`Goal` after `stuck` follows from tokens.model:16, 18, 19; the solver may need" in shown


def test_a_count_that_only_compares_with_an_item_is_not_suspected() -> None:
    mark = "count i in 0..1: len(v.log) > 0 and i < v.log[1]"
    assert "may be why" not in report("v.mark >= 0", mark)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("goal", "is_suspected"),
    [
        ("forall i in 0..1: exists j in 0..2: i + j + v.mark >= 0", True),
        ("exists i in 0..2: i == v.mark", False),
        ("forall i in 0..2: (exists j in 0..2: i + j == 1) implies v.mark >= 0", False),
        ("forall i in 0..2: not exists j in 0..2: v.mark == -1 - i - j", False),
    ],
)
def test_only_an_exists_that_needs_witnesses_is_suspected(goal: str, is_suspected: bool) -> None:
    assert ("the `exists` below a `forall` at " in report(goal)) == is_suspected


def test_a_spent_limit_is_not_called_a_short_try(monkeypatch: pytest.MonkeyPatch) -> None:
    now = 0.0
    deadline = Deadline(3600, clock=lambda: now)

    def running_out(*_: object) -> bool:
        nonlocal now
        now = 3600
        return False

    monkeypatch.setattr(table.Table, "_find_small_example", running_out)
    shown = report("v.mark >= 0", options=ProofOptions(deadline=deadline))
    assert "stuck (the time limit was reached)" in shown
    assert "no counterexample was found" not in shown


@pytest.mark.nightly
def test_an_open_query_says_at_which_sizes_it_is_inductive() -> None:
    (result,) = decide(opened(LOG.format(goal="v.mark <= len(v.log)", mark="len(v.log)")))
    assert "stuck (it gave up) inductive with MAX = 4 " in " ".join(describe(result).split())
    sizes = [query["inductive_at"] for query in record(result)["arguments"][0]["queries"]]
    assert list(filter(None, sizes)) == [[{"MAX": "4"}]]
