"""A read is called stale only if a later write depends on its old value, and it may matter."""

from __future__ import annotations

import pytest
from attrs import evolve

from tests.rendering import picture_of

from .diagrams import file_of, picture_by_hand, trace_by_hand

LOCK = """\
protocol Lock
sort Worker
state
  lock
    epoch: 0..2 = 0
  store
    value: 0..2 = 0
    writes: 0..3 = 0
  each Worker
    seen: 0..2 = 0
    is_first: bool = false
process zombie(w in Worker)
  action validate
    let is_owner = lock.epoch == 0
  if is_owner
    action write
      store.value := 1
process logger(w in Worker)
  action peek
    let is_new = lock.epoch == 1
  if is_new
    action log
      store.writes += 1
  action finish
    store.value := 1
process worker(w in Worker)
  action look
    w.seen := lock.epoch
    w.is_first := lock.epoch < 2
  loop
    either
      action copy
        store.value := w.seen
    or
      action tally
        store.writes += 1
    or
      action lead
        when w.is_first
        store.value := 2
    or
      action retest
        when lock.epoch > 0
        store.value := w.seen
    or
      action forget
        w.seen := 0
    or
      action bump
        lock.epoch := 1
action raise
  lock.epoch += 1
action announce(w in Worker)
  lock.epoch += 1
  w.is_first := false
action undo
  lock.epoch := 0
check it
  Worker = 1
  expect holds
"""


def remarks(steps: str) -> list[str]:
    return [text for _, text in picture_by_hand(LOCK, steps).remarks()]


@pytest.mark.parametrize(
    ("steps", "changed"),
    [
        pytest.param("validate; raise; write", 2, id="a zombie branches on the value"),
        pytest.param("look; raise; copy", 2, id="the value is written"),
        pytest.param("look; raise; tally; copy", 2, id="an independent write comes first"),
        pytest.param("look; raise; raise; lead", 3, id="only the second change matters"),
    ],
)
def test_a_write_that_depends_on_the_old_value_is_named(steps: str, changed: int) -> None:
    last = steps.count(";") + 1
    assert remarks(steps) == [
        f"Stale read: step {last} uses `lock.epoch` as w1 read it in step 1; "
        f"step {changed} changed it."
    ]


def test_only_the_last_stale_read_of_a_variable_is_named() -> None:
    (remark,) = remarks("look; raise; copy; peek; raise; log")
    assert remark.startswith("Stale read: step 6 uses `lock.epoch`")


@pytest.mark.parametrize(
    "steps",
    [
        pytest.param("look; copy; raise", id="the write comes before the change"),
        pytest.param("look; raise; retest", id="a guard reads the variable again"),
        pytest.param("look; raise; tally", id="the write does not use the value"),
        pytest.param("look; raise; lead", id="the new value leads to the same write"),
        pytest.param("look; raise; forget; copy", id="the value is overwritten"),
        pytest.param("look; raise; undo; copy", id="the old value is back"),
        pytest.param("look; announce; copy", id="the change informs the reader"),
        pytest.param("peek; raise; finish", id="another branch leads to the same write"),
        pytest.param("look; bump; copy", id="the reader has changed it"),
    ],
)
def test_no_other_read_is_called_stale(steps: str) -> None:
    assert remarks(steps) == []


# The bug is that `commit` does not record the second batch. The writer's position is up to date.
WRITER = """\
protocol IdleStaleRead
sort Writer
state
  store
    recorded: 0..2 = 0
    open: 0..2 = 0
  each Writer
    pos: 0..2 = 0
    started: bool = false
    waiting: bool = false
action start(w in Writer)
  when not w.started
  w.started := true
  w.pos      := store.recorded
action ask(w in Writer)
  when w.started and not w.waiting and w.pos < 2 and store.open == 0
  w.waiting  := true
  store.open := w.pos + 1
action commit
  when store.open != 0
  if store.open == 1
    store.recorded := store.open
  store.open := 0
action hear(w in Writer)
  when w.waiting and store.open == 0
  w.waiting := false
  w.pos      += 1
stops when true
invariant Recorded
  forall w in Writer: w.pos <= store.recorded
check it
  Writer = 1
  expect holds
"""


def test_a_change_that_the_reader_asks_for_is_stale_only_if_it_does_not_keep_track() -> None:
    steps = "start; ask; commit; hear; ask; commit; hear"
    assert picture_by_hand(WRITER, steps).remarks() == []
    forgetful = WRITER.replace("  w.pos      += 1\n", "")
    assert [at for at, _ in picture_by_hand(forgetful, steps).remarks()] == [(1, 5)]


COUNTER = """\
protocol Counter
sort Client
state
  store
    hits: 0..3 = 0
    closed: bool = false
    done: bool = false
  each Client
    next: 0..3 = 0
action read(c in Client)
  when not store.closed
  c.next := store.hits
action add(c in Client)
  when not store.closed
  c.next += 1
action write(c in Client)
  when not store.closed
  store.hits := c.next
action close
  store.closed := true
action finish
  when store.closed and {finishes}
  store.done := true
{claim}
check it
  Client = 3
  expect holds
"""
LOST_UPDATE = "read(c1); read(c2); add(c2); write(c2); add(c1); write(c1); close"


def stale_steps(claim: str, finishes: str = "false", steps: str = LOST_UPDATE) -> list[object]:
    """Return the steps of each stale read. With a liveness property, the run stays at its end."""
    text = COUNTER.format(claim=claim, finishes=finishes)
    trace = trace_by_hand(text, steps)
    if "liveness" in claim:
        trace = evolve(trace, loop=len(trace.steps))
    return [at for at, _ in picture_of(file_of(text)["it"].model, trace).remarks()]


@pytest.mark.parametrize(
    ("claim", "finishes", "has_part"),
    [
        ("invariant P\n  not store.closed or store.hits == 2", "false", True),
        ("invariant P\n  not store.closed", "false", False),
        ("step P on close\n  store.hits == 2", "false", True),
        ("step P on close\n  store.done", "false", False),
        ("liveness P\n  eventually store.done", "store.hits == 2", True),
        ("liveness P\n  eventually store.hits == 2", "false", True),
        ("liveness P\n  eventually store.done", "false", False),
        ("", "store.hits == 2", True),  # a deadlock
        ("stops when store.hits == 2", "false", True),
        ("", "false", False),
        ("stops when true", "false", True),  # no failure that it could be foreign to
    ],
)
def test_a_stale_read_is_named_unless_the_failure_is_the_same_without_it(
    claim: str, finishes: str, has_part: bool
) -> None:
    assert stale_steps(claim, finishes) == ([(1, 6)] if has_part else [])


def test_a_stale_read_is_named_if_it_is_one_of_two_causes() -> None:
    steps = "read(c3); " + LOST_UPDATE.replace("close", "add(c3); write(c3); close")
    assert (1, 9) in stale_steps("invariant P\n  not store.closed or store.hits == 3", steps=steps)
