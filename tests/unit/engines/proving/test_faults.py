"""A proof can set fault budgets, and its verdict lists exactly those on which it may rely."""

from __future__ import annotations

import pytest

from modelcheck import Settings, SpecError
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.report.proofs import default_proof

from .test_default_proof import proved

LEASE = """\
protocol LeasedEpochs
import "lease.model" (Lease)
param EPOCHS: int
sort Host
use Lease(Holder = Host, TERM = 2) as lease
state
  store
    epoch: 0..EPOCHS = 0
  each Host
    volatile epoch: 0..EPOCHS = 0
action acquire(h in Host)
  when lease.free
  limit store.epoch < EPOCHS
  lease.grant(h)
  store.epoch += 1
  h.epoch     := store.epoch + 1
fault crash(h in Host) at most 1
  lose all h
invariant OnePerEpoch
  forall h in Host: h.epoch <= store.epoch
  forall a in Host, b in Host: a.epoch > 0 and a.epoch == b.epoch implies a == b
proof AnySize
  for any Host, EPOCHS
  OnePerEpoch by induction
"""

LAMP = """\
protocol Lamp
param N: int = 1
state
  lamp
    on: bool = false
    cuts: 0..2 = 0
fair action light
  lamp.on := true
fault cut at most 1
  lamp.on   := false
  lamp.cuts := min(lamp.cuts + 1, 2)
invariant NeverCut
  lamp.cuts == 0
invariant CutOnce
  lamp.cuts <= 1
invariant Counted
  lamp.cuts >= 0
liveness Shines
  eventually always lamp.on
"""


def lamp(*lines: str) -> str:
    return LAMP + "proof Any\n" + "".join(f"  {each}\n" for each in lines)


@pytest.mark.slow
def test_a_fault_of_a_module_is_switched_on_by_a_line_or_by_the_caller() -> None:
    without_drift = {"lease.drift at most 0", "Lease.no_clock_drift"}
    assumed = set(proved(LEASE).caveats.assumptions)
    assert without_drift <= assumed and "crash at most 1" not in assumed
    written = LEASE.replace("  OnePerEpoch by", "  faults lease.drift = any\n  OnePerEpoch by")
    for result in (proved(written), proved(LEASE, Settings(budgets={"lease.drift": None}))):
        assert result and without_drift.isdisjoint(result.caveats.assumptions)
        assert "faults lease.drift = any" in str(result)


@pytest.mark.slow
def test_the_callers_budgets_override_those_of_the_proof() -> None:
    text = lamp("faults none", "NeverCut by induction")
    assert "cut at most 0" in proved(text).caveats.assumptions
    assert proved(text, Settings(budgets={"cut": 1})).verdict is ProofVerdict.VIOLATED


@pytest.mark.slow
def test_a_plain_induction_cannot_rely_on_a_budget() -> None:
    assert proved(lamp("CutOnce by induction")).verdict is ProofVerdict.NOT_INDUCTIVE


@pytest.mark.parametrize("line", ["Counted by k-induction 2", "Shines by rank not lamp.on"])
def test_a_method_that_can_count_faults_lists_their_budgets(line: str) -> None:
    assert "cut at most 1" in proved(lamp(line)).caveats.assumptions


@pytest.mark.slow
def test_a_rank_does_not_assume_that_a_fault_stops_once_its_budget_is_lifted() -> None:
    assert not proved(lamp("faults cut = any", "Shines by rank not lamp.on"))


@pytest.mark.parametrize(
    ("budgets", "message"),
    [("cut = N", "no fixed value"), ("light = 1", "not a fault"), ("cut = -1", "negative")],
)
def test_an_invalid_budget_is_rejected(budgets: str, message: str) -> None:
    with pytest.raises(SpecError, match=message):
        proved(lamp("for any N", f"faults {budgets}", "NeverCut by induction"))


@pytest.mark.nightly
def test_the_block_of_a_default_proof_repeats_the_callers_budgets() -> None:
    result = proved(LAMP, Settings(other_faults=False))
    assert result and proved(LAMP + default_proof.block(result))
