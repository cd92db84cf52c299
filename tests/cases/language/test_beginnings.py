"""Initial values that are computed: the same states as if every value were tried."""

from __future__ import annotations

import pytest
from attrs import evolve

from modelcheck.checking.simulation import run_simulation
from tests.searching import plain_search

from .written import comes_out, formatted_protocol

RING = """
type Id = 0..2
sort Node
state
  s
    boss: Node in Node
    a: 0..3 in 0..3
    b: 0..3 in 1..3
    c: Id? in Id
    top: {top}
  each i in Id
    next: Id = (i + 1) mod 3
  each n in Node
    leads: bool = n == s.boss
init
  {init}
action rest
  s.a := s.a
stops when true
invariant Right
  s.boss.leads and forall j in Id: j.next.next.next == j and j.next != j
check c
  Node = 2
  expect {expected}
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("init", "count", "solved"),
    [
        ("s.b == s.a", 18, "b"),
        ("s.a == s.b + 2 and s.b == 1", 6, "ab"),
        ("s.a == s.b and s.b == s.a", 18, "a"),
        ("s.a == s.a", 72, ""),
        ("s.a > 0\n  s.b == [1, 1, 2][s.a]", 18, "b"),
        ("s.c == s.a", 18, "c"),
    ],
)
def test_equations_are_solved(init: str, count: int, solved: str) -> None:
    text = RING.format(init=init, top="bool = s.a > 1", expected=f"holds, distinct {count}")
    comes_out(text)
    check = formatted_protocol(text)["c"]
    assert {e.variable.name for e in check.model.equations} == {"top", "next", "leads", *solved}
    assert plain_search(evolve(check, model=evolve(check.model, equations=()))).as_expected
    assert run_simulation(check).outcome["Right"].verdict.value != "fails"


REPLICAS = """
type Role = Primary | Backup
param FIRST: Role = Primary
state
  each Role
    epoch: 0..2 in 0..2
  store
    fence: 0..2 = {member}.epoch
action rest
  store.fence := store.fence
stops when true
invariant Fenced
  store.fence == Primary.epoch
check c
  expect holds, distinct 9
"""


@pytest.mark.slow
@pytest.mark.parametrize("member", ["Primary", "FIRST"])
def test_an_initial_value_reads_the_variable_of_a_constant_member(member: str) -> None:
    comes_out(REPLICAS.format(member=member))


def test_a_computed_value_outside_its_type_is_an_error() -> None:
    comes_out(RING.format(init="true", top="0..3 = s.a + 1", expected="range"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("init", "expected"),
    [("s.a < 3", "holds"), ("s.a == 1", "holds"), ("s.top > 0 and s.a == 1", "range")],
)
def test_init_keeps_a_value_from_being_computed_until_it_reads_one(
    init: str, expected: str
) -> None:
    comes_out(RING.format(init=init, top="0..3 = s.a + 1", expected=expected))
