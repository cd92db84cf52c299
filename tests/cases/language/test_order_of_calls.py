"""Calls of modules and crashes in one step take effect in their order, or are rejected."""

from __future__ import annotations

import pytest

from modelcheck.language.loading import loader
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Source

MODULES = """\
protocol Calls
import "sql.model" (Sql, Isolation)
import "network.model" (Network)
sort Client, Worker
type Bit = 0..1
use Sql(Client = Client, Key = Bit, Value = Bit, LEVEL = RepeatableRead, initial(k) = 0) as db
template Queue
  state
    queue
      held_by: set of Worker = {}
    each Client
      volatile listed: bool = false
  effect delete(w: Worker)
    queue.held_by := queue.held_by minus {w}
  effect list(c: Client)
    c.listed := true
  on lose w in Worker
    queue.held_by := queue.held_by minus {w}
use Queue as q
use Network(Message = Bit) as net
effect acknowledge(w: Worker)
  q.delete(w)
action act(c in Client, d in Client, w in Worker, v in Worker)
"""


def errors(body: str, header: str = MODULES) -> list[str]:
    """Return the errors of an action whose lines are separated by `; `."""
    lines = "".join(f"  {line}\n" for line in body.split("; "))
    try:
        loader.load_source(Source("calls.model", header + lines))
    except SpecError as error:
        return [each.id for each in error.diagnostics]
    return []


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        "q.delete(w); lose w",
        "acknowledge(w); lose w",
        "db.select(c, 0); db.rollback(c)",
        "q.list(c); lose d",
        "lose w; lose v",
        "for each_one in Worker;   lose each_one",
        "net.send(0); net.take(0)",
    ],
)
def test_a_line_that_depends_on_a_call_above_it_is_rejected(body: str) -> None:
    assert errors(body) == ["dependent-calls"]


@pytest.mark.parametrize(
    "body",
    [
        "when c != d; q.list(c); lose d",
        "db.commit(c); lose c",
        "for each_one in Client;   lose each_one",
        "net.take(0); net.send(0); net.send(1)",
        "if c == d;   q.delete(w); else;   lose w",
    ],
)
def test_calls_that_combine_in_their_order_are_accepted(body: str) -> None:
    assert errors(body) == []


MONITOR = """\
protocol Monitored
sort Node
template Once
  state
    monitor
      ghost seen: set of 0..1 = {}
      ghost twice: set of 0..1 = {}
  effect note(e: 0..1)
    if e in monitor.seen
      monitor.twice += e
    monitor.seen += e
use Once as m
state
  each Node
    volatile holds: bool = false
    had: bool = false
effect note_if(happened: bool)
  if happened
    m.note(0)
effect note_if_free(n: Node)
  if not n.holds
    m.note(0)
action act(n in Node)
"""


@pytest.mark.parametrize(
    "body",
    [
        "for other in Node;   m.note(0)",
        "lose n; if not n.holds;   m.note(0)",
        "lose n; let free = not n.holds; if free;   m.note(0)",
        "lose n; let held = n.holds; let free = not held; note_if(free)",
        "lose n; note_if(not n.holds)",
        "lose n; note_if_free(n)",
    ],
)
def test_a_ghost_or_a_condition_does_not_hide_a_dependence(body: str) -> None:
    assert errors(body, MONITOR) == ["dependent-calls"]


@pytest.mark.parametrize(
    "body",
    [
        "let held = n.holds; lose n; note_if(held)",
        "lose n; n.had := n.holds; m.note(0)",
        "lose n; let held = n.holds; n.had := held; m.note(0)",
    ],
)
def test_a_value_from_before_a_crash_can_still_be_used(body: str) -> None:
    assert errors(body, MONITOR) == []


@pytest.mark.parametrize(
    ("body", "labels"),
    [("lose n\n  note_if_free(n)", 1), ("for other in Node\n    m.note(0)", 0)],
    ids=["another line", "the same line"],
)
def test_the_earlier_write_is_pointed_at_only_if_it_is_in_another_line(
    body: str, labels: int
) -> None:
    with pytest.raises(SpecError) as raised:
        loader.load_source(Source("calls.model", f"{MONITOR}  {body}\n"))
    (error,) = raised.value.diagnostics
    assert len(error.labels) == labels
