"""`each` groups over unions, and `lose` with the connections of a member or group."""

from __future__ import annotations

import pytest

from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving.decide import decide
from tests.searching import plain_search

from .written import comes_out, formatted_protocol, refusal

SERVER = """
template Server(Client: type)
  state
    each Client
      volatile w: bool = false
  effect connect(c: Client)
    c.w := true
  let is_open(c: Client) = c.w
template Lock(Client: type)
  state
    lock
      holder: Client? = none
  operation take(c: Client)
    when lock.holder == none
    lock.holder := c
  on lose c in Client
    if lock.holder == c
      lock.holder := none
sort Worker
stops when true
"""

MIXED = f"""{SERVER}
type Connection = Of(w: Worker) | LeaseKeeper
use Server(Client = Connection) as db
use Lock(Client = Connection) as mutex
process worker(w in Worker)
  action open
    db.connect(Of(w))
    mutex.take(Of(w))
process lease_keeper
  action keep
    db.connect(LeaseKeeper)
    mutex.take(LeaseKeeper)
fault crash(w in Worker)
  lose w
fault crash_keeper
  lose lease_keeper
invariant Together
  forall w in Worker: db.is_open(Of(w)) == (w at end)
  forall w in Worker: (mutex.holder == Of(w)) == (w at end)
  db.is_open(LeaseKeeper) == (lease_keeper at end)
  (mutex.holder == LeaseKeeper) == (lease_keeper at end)
"""


@pytest.mark.slow
def test_one_lose_crashes_a_process_with_its_connections_to_all_modules() -> None:
    # Nobody has the lock, or one of the three processes has it.
    comes_out(f"{MIXED}check c\n  Worker = 2\n  expect holds, distinct 4\n")


def test_a_property_of_connections_is_proved_for_any_number_of_workers() -> None:
    file = formatted_protocol(f"{MIXED}proof All\n  for any Worker\n  Together by induction\n")
    (proof,) = decide(file, "All", ProofOptions(suggest=False))
    assert {each.verdict for each in proof.goal_results} == {ProofVerdict.PROVED}


@pytest.mark.slow
def test_lose_applies_to_every_value_with_the_member_in_a_field_and_to_no_other() -> None:
    # Each of the four links and two spares is open or not.
    comes_out(f"""{SERVER}
type Connection = Link(port: 1..2, to: Worker) | Spare(w: Worker)
use Server(Client = Connection) as db
fair action open(c in Connection)
  db.connect(c)
fault crash(w in Worker) at most 1
  lose w
let owns(w: Worker, c: Connection) = c == Spare(w) or (c is Link(_, b) and w == b)
step Exactly on crash(w)
  forall c in Connection: db.is_open(c)' == (db.is_open(c) and not owns(w, c))
liveness Opens
  forall c in Connection: eventually always db.is_open(c)
check without_crash
  Worker = 2
  faults none
  expect holds, distinct 64
check with_crash
  Worker = 2
  expect holds
""")


@pytest.mark.slow
def test_losing_a_connection_does_not_restart_its_process() -> None:
    comes_out(f"""{MIXED}
fault cut(w in Worker)
  lose Of(w)
step KeepsRunning on cut(w)
  w at end implies (w at end)'
check c
  Worker = 2
  expect holds, Together fails in 2 steps
""")


@pytest.mark.parametrize("field", ["int", "set of bool"])
def test_a_group_needs_finitely_many_members_without_collections(field: str) -> None:
    text = f"type K = A(x: {field}) | B\nstate\n  each K\n    up: bool = true\n"
    assert refusal(f"{text}check c\n  expect holds\n").startswith("each-key")


@pytest.mark.parametrize("field", ["Connection", "Connection?"])
def test_a_crash_reaches_a_connection_inside_another_value(field: str) -> None:
    text = f"""{SERVER}
type Connection = Of(w: Worker) | Janitor
type Pooled(c: {field}, is_spare: bool)
use Server(Client = Pooled) as db
process janitor
  action sweep
    db.connect(Pooled(Janitor, true))
action open(w in Worker)
  db.connect(Pooled(Of(w), false))
fault crash(w in Worker)
  lose w
fault stop
  lose janitor
step Closes on crash(w)
  not db.is_open(Pooled(Of(w), false))'
  forall v in Worker where v != w:
      db.is_open(Pooled(Of(v), false))' == db.is_open(Pooled(Of(v), false))
step ClosesToo on stop
  not db.is_open(Pooled(Janitor, true))'
check two
  Worker = 2
  expect holds
"""
    outcome = plain_search(formatted_protocol(text)["two"], engine="reference")
    assert outcome.as_expected, outcome.unmet_expectations
