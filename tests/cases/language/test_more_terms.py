"""Terms that are written out in others, messages with collections, and words of other languages."""

from __future__ import annotations

import pytest

from modelcheck.proving.decide import decide

from .written import comes_out, formatted_protocol, refusal

BOX = """
sort Node
type N = 0..3
type Vote(ballot: N, value: N)
type Work = Idle | Fetched(a: N, b: N) | Checked(a: N, b: N)
type Role = Boss | Idle
state
  s
    votes: set of Vote = {{Vote(1, 3), Vote(2, 0), Vote(2, 1)}}
    log: seq of N up to 4 = [3, 1, 2]
    one: Work = Fetched(0, 1)
    two: Work = Checked(2, 3)
    role: Role = Idle
    nodes: set of Node = {{}}
action rest(n in Node)
  {update}
stops when true
invariant P
  {term}
check c
  Node = 2
  expect {expected}
"""
TRUE = """
(min v in s.votes by v.ballot).value == 3
(max v in s.votes by v) == Vote(2, 1) and (max v in s.votes by (v.ballot, -v.value)).value == 0
(max v in s.votes where v is Vote(b, x) and x > 0 by b + (max w in s.log by w * x)) == Vote(2, 1)
[x + 1 | x in s.log where x != 1] == [4, 3] and [s.log[4 - i] | i in 1..len(s.log)] == [2, 1, 3]
[x | x in rest(rest(rest(s.log)))] == [] and [i | i in 2..1] == []
s.log is [3, x, ..] and x == 1 and s.log is not [_, _] and s.log is not [] and s.log is [_, _, 2]
Vote(1, 3) < Vote(2, 0) and not (Vote(2, 1) <= Vote(2, 0))
(s.one is Fetched(a, b) and a > 0 or s.two is Checked(a, b)) and a == 2 and b == 3
(s.one is Checked(a, b) or s.one is Fetched(b, a) or s.two is Checked(a, b)) and a > b
s.role == Idle and Idle != s.one and s.role in {Idle} and s.role is Idle
(count m in map Node to bool: exists n in Node: m[n]) == 3
"""


def box(term: str = "true", update: str = "s.role := Idle", expected: str = "holds") -> str:
    return BOX.format(term=term, update=update, expected=expected)


@pytest.mark.ci_cases(3)
@pytest.mark.slow
@pytest.mark.parametrize(
    "term", [*TRUE.strip().split("\n"), "if 1\n == 2\n then false\n else true"]
)
def test_a_term_is_true(term: str) -> None:
    comes_out(box(term))


def test_a_tie_is_undefined() -> None:
    comes_out(box("(max v in s.votes by v.ballot).ballot == 2", expected="undefined"))


@pytest.mark.parametrize(
    ("theirs", "ours"),
    [
        ("let y = choose x in Node: true", "action a(x in S)"),
        ("when any x in Node: true", "exists"),
        ("when all(x == n for x in Node)", "forall"),
        ("s.role := any", "action a(x in S)"),
        ("when true\nliveness L\n  always s.role == Boss", "invariant Name"),
        ("s.votes += Vote(ballot = 1, value = 2)", "in order, without names"),
        ("s.nodes.add(n)", "s.nodes += n"),
        ("when |s.nodes| > 1", "size(S)"),
        ("s.log[1]++", "+= 1"),
        ("if true\n    s.log := []\n  else if false\n    s.log := []", "elif"),
        ("when true\ncheck d\n  expect P violated", "fails"),
    ],
)
def test_the_words_of_other_languages_are_answered(theirs: str, ours: str) -> None:
    assert ours in refusal(box(update=theirs))


CARRIES = """
sort Node
type Message(from: Node, load: {load})
state
  each Node
    has: {load} = {empty}
  channel net
    sent: {channel} = {{}}
action learn(n in Node, m in Node)
  {learn}
action send(n in Node)
  limit size(net.sent) < 2
  net.sent += Message(n, n.has)
action take(m in net.sent)
  net.sent   -= m
  m.from.has := m.load
invariant Current
  forall m in net.sent: m.load == m.from.has
check c
  Node = 2
  expect Current fails in 2 steps
"""


@pytest.mark.ci_cases(2)
@pytest.mark.slow
@pytest.mark.parametrize("channel", ["set of Message", "set of Message up to 2", "bag of Message"])
@pytest.mark.parametrize(
    ("load", "empty", "learn"),
    [
        ("set of Node", "{}", "n.has += m"),
        ("set of 0..69", "{}", "n.has += if n == m then 0 else 69"),
        ("bag of Node up to 2", "{}", "n.has := {n, m}"),
        ("seq of Node", "[]", "n.has := [m, n]"),
        ("map Node to bool", "false", "n.has[m] := true"),
    ],
)
def test_messages_carry_collections(channel: str, load: str, empty: str, learn: str) -> None:
    comes_out(CARRIES.format(channel=channel, load=load, empty=empty, learn=learn))


GHOST = """
state
  s
    on: bool = false
    proof was_on: bool = false
action flip
  s.on     := not s.on
  s.was_on := true
lemma Remembered
  s.on implies s.was_on
proof P
  Remembered by induction
check c
  expect holds, distinct 2
"""


def test_a_ghost_of_proofs_costs_no_states() -> None:
    comes_out(GHOST)
    assert decide(formatted_protocol(GHOST))[0].verdict.value == "proved"
    assert refusal(GHOST.replace("expect holds", "expect Remembered holds")).startswith(
        "proof-ghost"
    )


@pytest.mark.parametrize("update", ["s.was_on := [true][2]", "for b in bool\n    s.was_on := b"])
def test_a_ghost_of_proofs_cannot_hold_a_step_back(update: str) -> None:
    text = GHOST.replace("s.was_on := true", update)
    comes_out(text)
    assert decide(formatted_protocol(text))[0].runtime_errors.verdict.value == "violated"
