"""Small relatives of proofs that had no answer. Unlike in `test_no_answer.py`, nothing is faked."""

from __future__ import annotations

import pytest

from modelcheck import describe
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.proving.decide import decide

from .tokens import opened

pytestmark = pytest.mark.nightly

BATCHES = """\
protocol Batches
param MAX: int
type Batch(after: 0..MAX, upto: 0..MAX)
state
  v
    batches: seq of Batch = []
    loaded: set of 1..MAX = {{}}
    done: 0..MAX = 0
let n = len(v.batches)
let synced = if n == 0 then 0 else v.batches[n].upto
action cut(upto in 1..MAX)
  when upto > synced
  v.batches += Batch(synced, upto)
action load(b in 1..n)
  v.loaded += {{x | x in v.batches[b].after + 1..v.batches[b].upto}}
action finish
  when forall b in 1..n, x in v.batches[b].after + 1..v.batches[b].upto: x in v.loaded
  v.done := synced
invariant NoLoss
  forall x in 1..v.done: x in v.loaded
lemma Chain
  n > 0 implies v.batches[1].after == 0
  forall a in 1..n, b in 1..n: a + 1 == b implies v.batches[a].upto == v.batches[b].after
  {cover}
proof Any
  for any MAX
  NoLoss by induction using Chain
"""

COVER = "forall x in 1..synced: exists b in 1..n: v.batches[b].after < x and x <= v.batches[b].upto"


def test_a_missing_cover_is_said_to_need_an_induction_along_the_sequence() -> None:
    (result,) = decide(opened(BATCHES.format(cover="")))
    shown = " ".join(describe(result).split())
    assert result.verdict is ProofVerdict.UNKNOWN
    assert "no answer for finish" in shown
    assert "no counterexample was found in small instances" in shown
    assert "no induction along a sequence" in shown


def test_the_cover_completes_the_proof() -> None:
    assert decide(opened(BATCHES.format(cover=COVER)))
