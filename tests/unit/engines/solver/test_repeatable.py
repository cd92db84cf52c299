"""The solver's answers depend on neither the clock, the names of a model, nor the threads."""

from __future__ import annotations

import re
from itertools import count
from pathlib import Path
from typing import Any

import pytest
import z3

from modelcheck import describe
from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.core.results.proof_stop import Cutoff
from modelcheck.core.results.query_subject import BaseCase
from modelcheck.engines.solver import queries
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.no_answer import Unsolved
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.positional import PositionalNames
from modelcheck.engines.solver.process import client
from modelcheck.engines.solver.process.calls import Attempt
from modelcheck.engines.solver.process.script import Script
from modelcheck.engines.solver.queries import ask, ask_all, ask_by_cases
from modelcheck.engines.solver.query import Query, build_query
from modelcheck.engines.solver.strategies import GROUPS, SHARED, Strategy
from modelcheck.proving.decide import decide
from modelcheck.support.deadline import Deadline
from tests.solver_calls import recorded_calls
from tests.uncached import cached

from .tokens import opened

# Every name contains `my` or `My`.
VOTING = """\
protocol MyVoting
param MyMax: int
sort MyNode
type MyMessage = MyAsk(my_round: 0..MyMax) | MyVote(my_by: MyNode, my_for: MyNode)
state
  each MyNode
    my_choice: MyNode? = none
    my_won: bool = false
  my_net
    my_sent: set of MyMessage = {}
action my_vote(my_n in MyNode where my_n.my_choice == none, my_c in MyNode)
  my_n.my_choice := my_c
  my_net.my_sent += MyVote(my_n, my_c)
action my_win(my_n in MyNode)
  when majority({my_v | my_v in MyNode where MyVote(my_v, my_n) in my_net.my_sent})
  my_n.my_won := true
lemma MyVotes
  forall my_m in my_net.my_sent where my_m is MyVote(my_a, my_b): my_a.my_choice == my_b
  forall my_n in MyNode:
      my_n.my_won implies majority({my_v | my_v in MyNode where my_v.my_choice == my_n})
invariant MyGoal
  forall my_a in MyNode, my_b in MyNode: my_a.my_won and my_b.my_won implies my_a == my_b
proof MyProof
  for any MyNode, MyMax
  MyGoal by induction using MyVotes
"""
HOPELESS = Strategy(1, {})


def proof_of(text: str, **options: Any) -> ProofResult:
    (result,) = decide(opened(text), None, ProofOptions(suggest=False, self_check=False, **options))
    return result


def calls_of_z3(text: str, **options: Any) -> list[tuple[str, str, int]]:
    """Prove a file, and list the text, the answer and the work of each call of Z3."""
    with pytest.MonkeyPatch.context() as patch:
        calls = recorded_calls(patch)
        assert proof_of(text, **options).verdict is ProofVerdict.PROVED
    return [(formulas_of(request), reply.status, reply.work) for request, reply in calls]


def formulas_of(request: Any) -> str:
    scripts = [request.script] if isinstance(request, Attempt) else getattr(request, "changes", ())
    texts = (script.text for script in scripts if isinstance(script, Script))
    return " ".join(formula.sexpr() for text in texts for formula in z3.parse_smt2_string(text))


def only(monkeypatch: pytest.MonkeyPatch, **groups: list[Strategy]) -> None:
    """Leave no strategies but these, and make the shared solver fail."""
    monkeypatch.setattr(queries, "SHARED", SHARED._replace(work=1))
    for name in GROUPS:
        monkeypatch.setitem(GROUPS, name, groups.get(name, []))


def pigeons(holes: int) -> Query:
    """An unsatisfiable query whose work grows exponentially."""
    places = [z3.Int(f"pigeon {number}") for number in range(holes + 1)]
    inside = [z3.And(each >= 0, each < holes) for each in places]
    return build_query(BaseCase(), "Pigeons", 0, [*inside, z3.Distinct(*places)])


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("work", [SHARED.work, 1], ids=["shared solver", "other attempts"])
def test_a_renamed_file_gives_the_same_queries(work: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(queries, "SHARED", SHARED._replace(work=work))
    # This also changes the alphabetical order.
    renamed = re.sub(r"\b([mM])y(\w+)", lambda name: f"{name[1]}{name[2][::-1]}x", VOTING)
    calls = calls_of_z3(VOTING)
    assert len(calls) > 5 and calls == calls_of_z3(renamed)


def test_symbols_that_share_a_name_or_have_a_positional_one_stay_apart() -> None:
    one, other = z3.DeclareSort("S1"), z3.DeclareSort("S0")
    (x, y), (a, b) = z3.Consts("f1 f0", one), z3.Consts("f1 f0", other)
    has = z3.Function("f0", other, z3.BoolSort())
    names = PositionalNames()
    solver = z3.Solver()
    solver.add(*map(names.renamed, [z3.ForAll([x, y], x == y), a != b, z3.Exists([a], has(a))]))
    solver.add(names.renamed(z3.Not(has(b))))
    assert solver.check() == z3.sat
    solver.add(names.renamed(z3.ForAll([a], has(a), patterns=[has(a)])))
    assert solver.check() == z3.unsat


@pytest.mark.nightly
def test_a_slow_machine_makes_the_same_attempts(monkeypatch: pytest.MonkeyPatch) -> None:
    """An hour passes whenever the clock is read, and only the last strategies prove anything."""
    only(monkeypatch, last=[*GROUPS["quick"]])
    hours = count(step=3600)
    text = VOTING.replace("MyGoal by induction using MyVotes", "MyVotes by induction")
    text = re.sub(r"  forall my_n in MyNode:\n.*\n", "", text)
    slow = calls_of_z3(text, deadline=Deadline(clock=lambda: next(hours)))
    assert [status for _, status, _ in slow] == [status for _, status, _ in calls_of_z3(text)]


@pytest.mark.slow
def test_threads_make_the_same_attempts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(queries, "SHARED", SHARED._replace(work=400))
    calls = calls_of_z3(VOTING)
    assert {"unsat", "unknown"} <= {status for _, status, _ in calls}
    assert sorted(calls) == sorted(calls_of_z3(VOTING, threads=3))


@pytest.mark.nightly
def test_an_answer_names_the_limit_that_has_ended_it(monkeypatch: pytest.MonkeyPatch) -> None:
    only(monkeypatch, quick=[Strategy(10_000, {})])
    assert ask(pigeons(30), ProofOptions()).reason == Unsolved.OUT_OF_WORK
    only(monkeypatch, quick=[Strategy(4_000_000_000, {}), HOPELESS])
    assert ask(pigeons(30), ProofOptions(seconds=0.05)).reason == Cutoff.TIME_UP
    monkeypatch.setattr(client, "_allowed_seconds", lambda _: 0.01)
    assert ask(pigeons(30), ProofOptions()).reason == Cutoff.STALLED


@pytest.mark.slow
def test_a_query_that_keeps_stalling_is_given_up(monkeypatch: pytest.MonkeyPatch) -> None:
    only(monkeypatch, quick=[Strategy(4_000_000_000, {"random_seed": n}) for n in range(9)])
    monkeypatch.setattr(client, "_allowed_seconds", lambda _: 0.01)
    calls = recorded_calls(monkeypatch)
    assert ask(pigeons(30), ProofOptions()).reason == Cutoff.STALLED
    assert len(calls) == queries._MOST_STALLS


def test_a_time_limit_allows_more_work(monkeypatch: pytest.MonkeyPatch) -> None:
    only(monkeypatch, quick=[HOPELESS], overtime=[*GROUPS["overtime"]])
    assert ask(pigeons(3), ProofOptions()).status == "unknown"
    assert ask(pigeons(3), ProofOptions(seconds=1e6)).status == "unsat"


@pytest.mark.nightly
def test_a_hint_saves_attempts_and_is_not_trusted(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    only(monkeypatch, quick=[HOPELESS, *GROUPS["quick"]])
    with cached():
        first, second = calls_of_z3(VOTING), calls_of_z3(VOTING)
        broken = proof_of(VOTING.replace(" where my_n.my_choice == none", ""))
    assert len(second) < len(first)
    assert [e for e in first if e[1] == "unsat"] == [e for e in second if e[1] == "unsat"]
    assert broken.verdict is ProofVerdict.VIOLATED


def test_a_limit_that_ends_the_self_check_is_named() -> None:
    now = 0.0
    deadline = Deadline(3600, clock=lambda: now)

    def stop(stage: str) -> None:
        nonlocal now
        if stage == "checking the proof against small instances":
            now = 3600

    (result,) = decide(opened(VOTING), None, ProofOptions(deadline=deadline), stop)
    assert result.verdict is ProofVerdict.UNKNOWN and all(e.is_proved for e in result.steps)
    assert "time limit was reached during the self-check" in " ".join(describe(result).split())


def test_a_kept_memory_gets_the_core_that_another_thread_has_found(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """That is `--watch` with `-j 2`."""
    only(monkeypatch, quick=[Strategy(100_000, {})])
    x, y = z3.Ints("x y")
    memory = Memory(is_kept=True)
    query = build_query(BaseCase(), "Sign", 0, [y > 0, x > 0, x < 0])
    ((_, answer),) = ask_all([query], ProofOptions(threads=2, memory=memory))
    assert answer.status == "unsat"
    assert memory.refutes(memory.addresses([x > 0, x < 0]))
    assert not memory.refutes(memory.addresses([y > 0, x < 0]))


@pytest.mark.parametrize(("values", "status"), [((0, -1), "unsat"), ((0, 1, -1), "sat")])
def test_a_query_is_proved_by_cases_only_if_each_is(values: tuple[int, ...], status: str) -> None:
    x = z3.Int("x")
    query = build_query(BaseCase(), "Sign", 0, [x > 0, z3.Or([x == each for each in values])])
    assert ask_by_cases(query, ProofOptions()).status == status
