"""`assumption NAME unless FAULT` applies however the settings disable the fault."""

from __future__ import annotations

import pytest

from modelcheck.proving.decide import decide
from tests.searching import plain_search

from .small import small_protocol

MODEL = """\
param LOSSY: bool = false
param LOSSES: int = if LOSSY then 1 else 0
assumption no_loss unless drop
state
  s
    x: 0..2 = 0
let may_lose = LOSSY and s.x == 1
let both(left: bool, right: bool) = left and right
effect spoil(is_on: bool)
  if is_on
    s.x := 2
template Link(IS_LOSSY: bool)
  state
    link
      is_up: bool = true
  operation cut()
    when IS_LOSSY and link.is_up
    link.is_up := false
  fault flap at most 1
    link.is_up := false
use Link(IS_LOSSY = LOSSY) as wire
action start
  s.x := 1
stops when true
invariant Intact
  s.x < 2
"""

GUARDS = [
    "LOSSY",
    "LOSSY and s.x == 1",
    "s.x == 1 and LOSSY",
    "LOSSES > 0",
    "not (not LOSSY or s.x == 0)",
    "(LOSSY and s.x == 1) or (LOSSES > 1 and s.x == 0)",
    "not LOSSY implies may_lose",
    "if LOSSY then s.x == 1 else false",
    "may_lose",
    "both(LOSSY, s.x == 1)",
    "exists k in 0..1: LOSSY and s.x == k",
    "s.x in (if LOSSY then {1} else {})",
]
FAULTS = [
    *(f"fault drop\n  when {guard}\n  s.x := 2" for guard in GUARDS),
    "fault drop at most LOSSES\n  s.x := 2",
    "fault drop(k in 1..LOSSES)\n  s.x := k + 1",
    "fault drop(k in 1..2 where LOSSY)\n  s.x := k",
    "fault drop\n  let is_on = LOSSY\n  when is_on\n  s.x := 2",
    "fault drop\n  if LOSSY\n    s.x := 2",
    "fault drop\n  for k in 1..LOSSES\n    s.x := k + 1",
    "fault drop\n  spoil(LOSSY)",
    "fault drop\n  wire.cut()\n  s.x := 2",
]


def assumed(text: str, *, is_lossy: bool) -> tuple[str, ...]:
    return small_protocol(text).instance("only", {"LOSSY": is_lossy}).model.assumptions


@pytest.mark.slow
@pytest.mark.parametrize("fault", FAULTS)
def test_the_assumption_applies_exactly_if_the_fault_is_disabled(fault: str) -> None:
    assert assumed(MODEL + fault, is_lossy=False) == ("no_loss",)
    assert assumed(MODEL + fault, is_lossy=True) == ()


@pytest.mark.parametrize(
    "guard", ["LOSSY or s.x == 1", "LOSSY implies s.x == 1", "not may_lose", "[1][LOSSES] == 1"]
)
def test_a_guard_that_is_not_always_false_leaves_the_fault_enabled(guard: str) -> None:
    assert assumed(f"{MODEL}fault drop\n  when {guard}\n  s.x := 2", is_lossy=False) == ()


def test_a_fault_may_make_a_fresh_value() -> None:
    text = MODEL.replace("state\n  s\n", "type Id = fresh\nstate\n  s\n    id: Id? = none\n")
    fault = "fault drop\n  let id = fresh(Id)\n  if LOSSY\n    s.id := id"
    assert assumed(text + fault, is_lossy=False) == ("no_loss",)
    assert assumed(text + fault, is_lossy=True) == ()


def test_the_fault_of_an_absent_module_is_disabled() -> None:
    text = MODEL.replace("unless drop", "unless wire.flap").replace("as wire", "as wire if LOSSY")
    assert assumed(text, is_lossy=False) == ("no_loss",)
    assert assumed(text, is_lossy=True) == ()


@pytest.mark.slow
def test_a_search_and_a_proof_name_the_assumption() -> None:
    file = small_protocol(f"{MODEL}fault drop at most 1\n  when LOSSY and s.x == 1\n  s.x := 2")
    (proof,) = decide(file)
    assert proof.caveats.declared == ("no_loss",)
    assert plain_search(file["only"]).caveats.declared == ("no_loss",)


def test_a_constant_guard_with_a_runtime_error_disables_nothing() -> None:
    fault = "fault drop\n  when [1, 2][LOSSES] > 1 and LOSSY\n  s.x := 2"
    assert assumed(MODEL + fault, is_lossy=False) == ()
