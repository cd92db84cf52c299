"""`read-below-write` appears only where the new value would remove a symptom."""

from __future__ import annotations

from pathlib import Path
from textwrap import indent

import pytest

import modelcheck
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.old_reads.new_values import NoExpression, with_new_values
from tests.command import run
from tests.loading import load

TOKENS = """\
protocol Tokens
state
  service
    last: 0..2 = 0
    token: 0..2 = 0
    copy: 0..2 = 0
action grant
  when service.last < 2
  service.last += 1
  service.token := service.last
  service.copy := service.last + 1
stops when true
invariant Current
  service.token == service.last and service.copy == service.last
check c
  expect holds
"""

BARRIER = """\
protocol Barrier
sort Task
state
  master
    waiting: set of Task = Task
    open: bool = false
action arrive(t in master.waiting)
  master.waiting -= t
  if empty(master.waiting)
    master.open := true
stops when true
invariant NotEarly
  not master.open or empty(master.waiting)
check c
  Task = 2
  expect holds
"""


def said(text: str, engine: str = "reference") -> list[str]:
    result = modelcheck.check(load(text), engine=engine)
    found = [*result.warnings, *(w for o in result.outcomes.values() for w in o.warnings)]
    return [" ".join([w.headline, *w.notes]) for w in found if w.id == "read-below-write"]


def test_a_failure_names_the_read_without_which_it_is_gone(here: Path) -> None:
    (here / "tokens.model").write_text(TOKENS, "utf-8")
    ran = run("check", "tokens.model")
    note = "note: line 10 reads `service.last` from before the write in line 9; with the new value"
    assert ran.code == 1 and note in ran.out.splitlines()[1]
    assert ran.out.count("read-below-write") == 1


def test_a_slip_in_two_lines_is_found() -> None:
    (note,) = said(TOKENS.replace("service.last + 1", "service.last"))
    assert note.startswith("lines 10 and 11 read `service.last`")


def test_random_runs_that_fail_get_the_note() -> None:
    assert said(TOKENS.replace("expect holds", "expect no failure in 10 runs"), "native")


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("service.token == service.last", "service.token <= service.last"),
        ("service.token == service.last", "service.last < 2"),
        ("expect holds", "expect Current fails"),
        ("  service.token :=", "  # audit(read-below-write): the previous one\n  service.token :="),
    ],
    ids=["passes", "fails for another reason", "fails as expected", "accepted"],
)
def test_a_read_that_explains_nothing_gets_no_warning(old: str, new: str) -> None:
    assert said(TOKENS.replace(old, new)) == []


@pytest.mark.parametrize("engine", ["reference", "native"])
def test_a_branch_that_only_the_new_value_takes(engine: str) -> None:
    (warning,) = said(BARRIER, engine)
    assert "its condition is never true in any check" in warning


def test_a_branch_that_only_a_fault_leads_to_is_taken() -> None:
    text = BARRIER.replace("if empty(master.waiting)", "if master.waiting subset master.late")
    text = text.replace("state\n  master\n", "state\n  master\n    late: set of Task = {}\n")
    text = text.replace("not master.open or", "not master.open or not empty(master.late) or")
    assert said(text)
    assert not said(text.replace("stops", "fault delay\n  master.late := Task\nstops"))


def test_a_branch_beyond_a_limit_gets_no_warning() -> None:
    text = TOKENS.replace("when service.last <", "limit service.last <").replace("==", "<=")
    text = text.replace(
        "service.token := service.last", "if service.last == 2\n    service.token := 1"
    )
    assert not said(text)
    assert said(text.replace("limit", "when"))


def test_an_action_that_only_the_new_value_enables() -> None:
    use = "action use\n  when service.token == 2\n  service.copy := 0\nstops"
    (warning,) = said(TOKENS.replace("==", "<=").replace("stops", use))
    assert warning.endswith("`use` is never enabled; with the new value, it is")


STEP = """\
protocol Step
sort Node
type Entry(term: 0..3, done: bool)
state
  each Node
    volatile term: 0..3 = 1
    log: seq of 0..3 up to 2 = []
    acked: map Node to 0..3 = 0
    last: Entry = Entry(0, false)
    peers: set of Node = {}
  out
    seen: 0..9 = 9
let term_of(n: Node): 0..3 = n.term
effect advance(n: Node, by: 0..3)
  let twice = 2 * by
  n.term += twice
effect show(n: Node)
  out.seen := n.term
action act(a in Node, b in Node)
BODY
check c
  Node = 2
  expect holds
"""


def seen_with_new_values(body: str) -> list[int]:
    """Return what the step shows if `b` is `a`, and if it is the other node."""
    file = load(STEP.replace("BODY", indent(body.replace("; ", "\n"), "  ")))
    model = with_new_values(file["c"].model, list(file.old_reads))
    semantics = Semantics(model)
    state, _ = next(semantics.initial_states())
    return [step.after[-1] for step in semantics.successors(state)][:2]


@pytest.mark.parametrize(
    ("body", "seen"),
    [
        ("a.term := 3; out.seen := b.term", [3, 1]),
        ("a.term += 1; b.term += 1; out.seen := a.term", [3, 2]),
        ("a.term -= 1; out.seen := term_of(b)", [0, 1]),
        ("advance(a, 1); show(b)", [3, 1]),
        ("if a != b;   a.term := 2; out.seen := a.term", [1, 2]),
        ("a.term := 2; if a == b;   out.seen := sum n in Node: n.term", [3, 9]),
        ("a.log += 2; out.seen := sum n in b.log: n", [2, 0]),
        ("a.acked[b] := 2; out.seen := a.acked[a]", [2, 0]),
        ("a.last.term := 2; out.seen := b.last.term", [2, 0]),
        ("a.peers += a; out.seen := size(b.peers)", [1, 0]),
    ],
)
def test_the_variant_reads_what_sequential_code_would(body: str, seen: list[int]) -> None:
    assert seen_with_new_values(body) == seen


@pytest.mark.parametrize("write", ["lose a", "for n in Node;   n.term := 2"])
def test_some_writes_have_no_variant(write: str) -> None:
    with pytest.raises(NoExpression):
        seen_with_new_values(f"{write}; out.seen := a.term")


@pytest.mark.parametrize(
    ("test", "warns"),
    [
        ("majority(a.peers)", True),
        ("size(a.peers) >= 2", True),
        ("2 * size(a.peers) > size(Node)", True),
        ("majority(a.peers union {b})", False),
        ("size(a.peers) >= size(Node) - 1", False),
        ("size(a.peers) < 2", False),
        ("not majority(a.peers) and majority(a.peers union {b})", False),
    ],
)
def test_only_a_vote_that_is_not_counted_needs_no_symptom(test: str, warns: bool) -> None:
    file = load(STEP.replace("BODY", f"  a.peers += b\n  if {test}\n    out.seen := 0"))
    assert any(warning.id == "read-below-write" for warning in file.warnings) is warns


KEEPS_THE_PREVIOUS = """\
protocol Prev
state
  s
    cur: 0..3 = 0
    prev: 0..3 = 0
    commit: 0..3 = 0
action advance
  when s.cur < 3
  s.cur += 1
  s.prev := s.cur
action commit
  when s.prev < s.cur
  s.commit := s.cur
stops when true
invariant Small
  s.commit < 2
check c
  expect holds
"""

TWO_INSTANCES = """\
protocol Use
template Counter(MAX: 1..2)
  state
    c
      last: 0..2 = 0
      token: 0..2 = 0
  action grant
    when c.last < 2
    c.last += 1
    c.token := c.last
  invariant Current
    c.token == c.last
use Counter(MAX = 1) as zero
use Counter(MAX = 2) as one
stops when true
check k
  expect holds
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "is_slip"), [(KEEPS_THE_PREVIOUS, False), (TWO_INSTANCES, True)], ids=["meant", "slip"]
)
def test_a_read_is_blamed_if_the_design_works_with_the_new_value(here, text, is_slip):
    Path("it.model").write_text(text, "utf-8")
    ran = run("check", "it.model", "-j", "1")
    assert ran.code == 1 and ("with the new value" in " ".join(ran.out.split())) == is_slip
