"""A trace shows what has changed, and its notes name the cause."""

from __future__ import annotations

import pytest

import modelcheck
from modelcheck.engines.native.simulation.shorten import Shortener
from tests.loading import load


def report(text: str, engine: str = "reference") -> str:
    return " ".join(str(modelcheck.check(load(text), engine=engine)).split())


RECORD = """\
protocol Record
sort Key
type Flags = map Key to bool
type Store(lsn: 0..3, epoch: 0..3, flags: Flags, enqueued_requests: 0..3)
state
  replica
    store: Store = Store(0, 0, each k in Key: false, 0)
    OTHER
action skip(k in Key)
  when replica.store.lsn == 0
  replica.store.lsn += 1
  MORE
invariant Short
  replica.store.lsn < 1
check small
  Key = 2
  expect holds
"""


@pytest.mark.parametrize("other", ["", "leads: bool = false"])
@pytest.mark.parametrize(
    ("more", "shown"),
    [("", "store.lsn=1"), ("replica.store.flags[k] := true", "store.lsn=1, store.flags[k1]=true")],
)
def test_only_the_changed_fields_of_a_record_are_shown(other: str, more: str, shown: str) -> None:
    text = report(RECORD.replace("OTHER", other).replace("MORE", more))
    assert f"1 skip(k1) {shown} violated" in text


def test_a_small_record_that_is_all_new_is_shown_whole() -> None:
    text = """\
protocol Small
type At(x: 0..1, y: 0..1)
state
  robot
    position: At = At(0, 0)
action move
  robot.position := At(1, 1)
invariant Home
  robot.position.x == 0
check c
  expect holds
"""
    assert "1 move At(x=1, y=1)" in report(text)


def test_a_deadlock_explains_the_closest_actions_and_names_the_others() -> None:
    far = "".join(
        f"action far_{n}\n  when s.up and s.phase == 2 and s.acked\n  s.phase := 0\n"
        for n in range(9)
    )
    text = report(f"""\
protocol Stuck
state
  s
    up: bool = true
    phase: 0..2 = 0
    acked: bool = false
action start
  when s.up and s.phase == 0 and not s.acked
  s.phase := 1
{far}action finish
  when s.acked and s.up and s.phase == 1
  s.phase := 2
check c
  expect holds
""")
    assert text.index("`finish`: `s.acked` is false") < text.index("`far_0`:")
    assert "also disabled: `far_4`, `far_5`, `far_6`, `far_7`, `far_8`;" in text


AT_LIMIT = """\
protocol Retry
param MAX: 0..9 = 2
state
  client
    attempt: 0..MAX = 0
    warm: bool = false
    done: bool = false
fair action warm_up
  client.warm := true
fair action send
  warms_up: when client.warm
  when not client.done
  limit client.attempt < MAX
  client.attempt += 1
fair action answer
  when client.attempt * client.attempt > 8
  client.done := true
stops when true
liveness Done
  eventually client.done
check c
  without warms_up
  expect holds
"""


@pytest.mark.slow
def test_a_hang_at_a_limit_is_not_blamed_on_a_rule(monkeypatch: pytest.MonkeyPatch) -> None:
    # The model with the rule is too large to find the same hang in it.
    monkeypatch.setattr("modelcheck.explaining.diagnose.recurrence._MOST_IN_GRAPH", 1)
    text = report(AT_LIMIT, "native")
    assert "at a limit" in text and "possible only without" not in text
    assert "replace the `expect` lines of this check" in text and "`without Done`" not in text


def test_a_loop_does_not_seem_to_repeat_the_fault_before_it() -> None:
    text = report("""\
protocol Flapping
state
  link
    broken: bool = false
    beat: bool = false
fault cut finitely often
  link.broken := true
fair action retry
  when link.broken
  link.beat := not link.beat
fault mend at most 0
  link.broken := false
fair action recover
  when link.broken and link.beat
  link.broken := false
  link.beat := false
stops when true
liveness Works
  always eventually not link.broken
check c
  expect holds
""")
    assert "1! cut" in text and "loop back to the state after step 1" in text
    assert "from some step on, never true again" in text


LONG = """\
protocol Long
state
  wire
    sent: 0..3000 = 0
    full: bool = false
    late: bool = false
action send
  when not wire.full
  wire.sent += 1
  wire.full := true
action take
  when wire.full
  wire.full := false
  wire.late := false
fault stall
  when wire.full and not wire.late
  wire.late := true
invariant Short
  wire.sent < 1000
check c
  expect no failure in 1 runs of 6000 steps
"""


@pytest.mark.slow
def test_a_long_run_is_not_replayed_once_for_each_step(monkeypatch: pytest.MonkeyPatch) -> None:
    tries = []
    without = Shortener._without

    def counting(self: Shortener, first: int, end: int) -> bool:
        tries.append(first)
        return without(self, first, end)

    monkeypatch.setattr(Shortener, "_without", counting)
    trace = modelcheck.check(load(LONG))["c"]["Short"].trace
    assert len(trace.steps) == 1999  # 1,000 of `send`, with `take` between them, and no `stall`
    assert len(tries) < 1999
