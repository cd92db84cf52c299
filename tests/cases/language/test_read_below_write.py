"""The lines that may read what a line above has written, and so may get `read-below-write`."""

from __future__ import annotations

from textwrap import indent

import pytest

from .small import small_protocol

MODEL = """\
sort Node
type Entry(term: 0..3)
state
  each Node
    volatile term: 0..3 = 0
    saved: 0..3 = 0
    log: seq of 0..3 up to 2 = []
    disk: seq of 0..3 up to 2 = []
    acked: map Node to 0..3 = 0
    last: Entry = Entry(0)
    on: bool = false
  channel net
    sent: set of Entry = {}
effect advance(node: Node)
  node.term += 1
effect save(node: Node, value: 0..3)
  node.saved := value
effect compare(node: Node, value: 0..3)
  if value > 0
    node.saved := 0
"""


def warned_lines(body: str, head: str = "action act(a in Node, b in Node)") -> list[str]:
    file = small_protocol(f"{MODEL}{head}\n{indent(body, '  ')}\n")
    return [read.line.text for read in file.old_reads]


@pytest.mark.slow
@pytest.mark.parametrize(
    "body",
    [
        "a.log += 1\na.disk := a.log",
        "a.term := 2\nb.saved := a.term",
        "a.term += 1\na.log += a.term",
        "a.term += 1\nnet.sent += Entry(a.term)",
        "a.acked[b] := 1\na.saved := a.acked[b]",
        "a.acked[b] := 1\nb.acked := a.acked",
        "a.last := Entry(1)\na.saved := a.last.term",
        "a.term += 1\nif a != b\n  a.saved := a.term",
        "if a != b\n  a.term += 1\na.saved := a.term",
        "a.term += 1\nfor n in Node\n  n.saved := a.term",
        "advance(a)\na.saved := a.term",
        "a.term += 1\nsave(a, a.term)",
        "a.on := not a.on\na.saved := if not a.on then 0 else 1",
        "a.on := a.on != b.on\nnet.sent += Entry(if a.on != b.on then 0 else 1)",
        "a.term := b.term\na.saved := b.term",
        "a.term := a.log[a.term]\na.saved := a.log[a.term]",
        "a.term := 1\na.saved := a.term + 1",
        "a.log := rest(a.log)\na.saved := last(a.log)",
        "a.log += 1\na.saved := len(a.log)",
        "a.log := rest(a.log)\na.saved := first(a.log)",
        "a.log += 1\na.saved := len(a.log) + 1",
        "net.sent += a.last\na.on := b.last in net.sent",
        "a.term += 1\na.saved := a.term + 2",
        "a.term += 1\na.saved := a.term - 1",
        "a.term += 1\na.saved := b.term + 1",
        "a.term += 1\na.saved := max(a.term + 1, a.term)",
        "a.term += 1\na.term += 1\na.saved := a.term + 1",
        "a.acked[a] += 1\na.saved := a.acked[b] + 1",
        "a.term += 1\na.saved := b.term",
        "advance(b)\na.saved := a.term",
        "a.acked[a] := 1\na.saved := a.acked[b]",
        "a.term += 1\ncompare(a, a.term)",
        "a.last := Entry(1)\nnet.sent -= a.last",
        "lose a\na.saved := a.term",
        "if a == b\n  a.term += 1\nif a != b\n  a.saved := a.term",
    ],
)
def test_a_read_below_a_write_is_listed_once(body: str) -> None:
    last = body.splitlines()[-1].strip()
    assert warned_lines(body) == [last]
    assert warned_lines(body, "effect act(a: Node, b: Node)") == [last]


@pytest.mark.parametrize(
    "body",
    [
        "a.disk := a.log\na.log += 1",
        "when a != b\na.term += 1\na.saved := b.term",
        "let old = a.log\na.log += 1\na.disk := old",
        "if a == b\n  a.term += 1\nelse\n  a.saved := a.term",
        "a.term += 1\na.saved := a.term + 1",
        "a.term -= 1\nif a.term - 1 == 0\n  a.saved := 0",
        "a.term := a.term * 2\nnet.sent += Entry(a.term * 2)",
        "a.acked[b] += 1\na.saved := 1 + a.acked[b]",
        "a.log += 1\na.disk := a.log ++ [1]",
        "net.sent += a.last\na.on := a.last not in net.sent",
        "net.sent += a.last\na.saved := size(net.sent union {a.last})",
        "net.sent -= a.last\na.saved := size(net.sent minus {a.last})",
    ],
)
def test_any_other_read_is_not(body: str) -> None:
    assert warned_lines(body) == []


def test_a_comment_accepts_the_warning_only_with_a_reason() -> None:
    body = "a.term += 1\n# audit(read-below-write){}\na.saved := a.term"
    assert not warned_lines(body.format(": it saves the previous term"))
    assert warned_lines(body.format(""))
