"""With a bug planted in the encoding, `prove` reports an internal error and never `proved`."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.proving.solver_trace import Disagreement
from modelcheck.engines.solver import induction
from modelcheck.engines.solver.formulas import next_state, system
from modelcheck.engines.solver.formulas.algebra import at_most
from modelcheck.engines.solver.formulas.scalars import value_of
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.rank import conditions
from modelcheck.engines.solver.rank.prover import Prover
from modelcheck.proving.decide import decide
from tests.command import run
from tests.searching import plain_search

from .tokens import opened

FILE = """\
protocol Planted
param MAX: int
sort Node
state
  each Node
    x: 0..MAX = 0
action up(n in Node)
  when n.x {guard} MAX
  n.x += 1
{goal}
proof Any
  for any Node, MAX
  Goal by {method}
"""
TRUE = "invariant Goal\n  forall n in Node: n.x <= MAX"
FALSE_FOR_TWO = "invariant Goal\n  forall n in Node, m in Node: n.x == m.x"


def standing(text: str, *, self_check: bool) -> ProofVerdict:
    (result,) = decide(opened(text), None, ProofOptions(suggest=False, self_check=self_check))
    return result.verdict


def assert_only_the_self_check_notices(text: str, match: str) -> None:
    assert standing(text, self_check=False) is ProofVerdict.PROVED
    with pytest.raises(Disagreement, match=match):
        standing(text, self_check=True)


def test_a_false_invariant_is_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(induction, "broken", lambda *_: False)
    text = FILE.format(guard="<", goal=FALSE_FOR_TWO, method="induction")
    assert_only_the_self_check_notices(text, "`Goal` fails in the instance Node = 2, MAX = 2")


def test_a_violation_beyond_the_reference_engine_is_noticed(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(induction, "broken", lambda *_: False)
    text = FILE.format(guard="<", goal=TRUE, method="induction").replace("<= MAX", "< 900")
    text = text.replace("0..MAX", "0..MAX + 999").replace("< MAX", "< MAX + 999")
    assert_only_the_self_check_notices(text, "`Goal` fails")


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["invariant", "lemma"])
def test_an_edit_is_checked_although_an_earlier_round_has_passed(
    monkeypatch: pytest.MonkeyPatch, kind: str
) -> None:
    monkeypatch.setattr(induction, "broken", lambda *_: False)
    options = ProofOptions(suggest=False, memory=Memory(is_kept=True))
    true, false = (
        opened(FILE.format(guard="<", goal=each.replace("invariant", kind), method="induction"))
        for each in (TRUE, FALSE_FOR_TWO)
    )
    assert decide(true, None, options)
    with pytest.raises(Disagreement, match="`Goal` fails"):
        decide(false, None, options)


def test_a_runtime_error_is_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(next_state, "_check_write", lambda *_: None)
    text = FILE.format(guard="<=", goal="invariant Goal\n  true", method="induction")
    assert_only_the_self_check_notices(text, "runtime error `range`")


def test_a_false_liveness_property_is_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Prover, "failed_condition", lambda _: None)
    goal = "liveness Goal\n  eventually exists n in Node: n.x == MAX"
    assert_only_the_self_check_notices(
        FILE.format(guard="<", goal=goal, method="rank 0"), "livelocks"
    )


HISTORY = """\
protocol History
import "register.model" (Register)
{declarations}
sort Client
state
  job
    done: bool = false
    {variable}
effect store(c: Client, v: Bit)
  call cell.write(v) by c
  return by c
action write(c in Client, v in Bit)
  {body}
action finish
  job.done := true
fair one of write, finish
linearizable cell: Register(Value = Bit, first = 0)
type Bit = 0..1
liveness Done
  eventually job.done
proof Any
  for any Client{open}
  Done by rank not job.done
check one
  Client = 1{setting}
  expect Done livelocks
"""
"""A client can write 1 and 0 in turn for ever, which changes only the history."""

VARIANTS = {
    "markers in the action": {"body": "call cell.write(v) by c\n  return by c"},
    "markers in an effect": {},
    "a proof variable": {"variable": "proof spare: bool = false"},
    "an open set": {
        "declarations": "param SOME: set of Bit",
        "open": ", SOME",
        "setting": ", SOME = {1}",
    },
}


@pytest.mark.ci_cases(2)
@pytest.mark.slow
@pytest.mark.parametrize("variant", VARIANTS)
def test_a_livelock_that_only_the_model_of_a_check_has_is_noticed(
    variant: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    plain = dict.fromkeys(("declarations", "variable", "open", "setting"), "")
    text = HISTORY.format(**plain | {"body": "store(c, v)"} | VARIANTS[variant])
    assert plain_search(opened(text)["one"], engine="reference")
    assert standing(text, self_check=False) is ProofVerdict.NOT_INDUCTIVE
    monkeypatch.setattr(conditions, "may_change_history", lambda _: False)
    assert_only_the_self_check_notices(text, "`Done` livelocks in the instance Client = 1")


def test_a_false_lemma_about_a_proof_variable_is_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    """The model of a check has neither the lemma nor the update."""
    monkeypatch.setattr(induction, "broken", lambda *_: False)
    goal = f"{TRUE}\nlemma Untouched\n  forall n in Node: not n.moved"
    text = FILE.format(guard="<", goal=goal, method="induction using Untouched")
    text = text.replace("= 0\n", "= 0\n    proof moved: bool = false\n")
    text = text.replace("+= 1\n", "+= 1\n  n.moved := true\n")
    assert_only_the_self_check_notices(text, "`Untouched` fails")


@pytest.mark.nightly
def test_initial_states_that_vanish_are_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    """The goal is false only in large instances, so no search of small ones could tell."""
    text = FILE.format(guard="<", goal="invariant Goal\n  MAX < 50", method="induction")
    begins = system._begins

    def never_in_an_open_model(variable: Any, *rest: Any) -> Any:
        high = variable.type.high
        return begins(variable, *rest) if isinstance(high, int) else at_most(value_of(high), -1)

    monkeypatch.setattr(system, "_begins", never_in_an_open_model)
    assert_only_the_self_check_notices(text, "rejects the initial states")


def test_the_command_exits_with_70_and_saves_a_reproducer(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(induction, "broken", lambda *_: False)
    monkeypatch.chdir(tmp_path)
    text = FILE.format(guard="<", goal=FALSE_FOR_TWO, method="induction")
    Path("planted.model").write_text(text, "utf-8")
    result = run("prove", "planted.model")
    assert result.code == 70 and "proved" not in result.out
    (saved,) = tmp_path.glob("modelcheck-bug-planted-*")
    assert (saved / "planted.model").read_text("utf-8") == text
    assert (saved / "command.txt").read_text("utf-8") == "modelcheck prove planted.model Any\n"


FORGETFUL_ELECTION = """\
protocol Election
{nodes}
state
  each Node
    volatile voted_for: Node? = none
    volatile votes: set of Node = {{}}
action vote(voter in Node, candidate in Node)
  when voter.voted_for == none
  voter.voted_for := candidate
  candidate.votes += voter
fault crash(n in Node)
  lose n
invariant OneLeader
  forall a in Node, b in Node: majority(a.votes) and majority(b.votes) implies a == b
proof Any
  for any {size}
  OneLeader by induction
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("nodes", "size"), [("sort Node", "Node"), ("param N: int\ntype Node = 1..N", "N")]
)
def test_a_violation_that_needs_three_members_is_noticed(
    nodes: str, size: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(induction.Induction, "situation", lambda *_: None)  # no step is examined
    text = FORGETFUL_ELECTION.format(nodes=nodes, size=size)
    assert_only_the_self_check_notices(text, f"`OneLeader` fails in the instance {size} = 3")
