"""Counts that are nearly complete, and counts that a step changes by a member it does not name.

Each case has a true and a false variant, written `«true|false»`.
"""

from __future__ import annotations

import re

import pytest

from benchmarks.proofs.files import FILES
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving.decide import decide

from .test_sums_and_loops import file
from .tokens import opened

CASES = {
    "a range lacks one number": file(
        "seen: set of Event = {}",
        "(e in Event); v.seen += e",
        "size(v.seen) == N - «1|2» implies forall a in Event, b in Event:"
        " a == b or a in v.seen or b in v.seen",
    ),
    "a part lacks one member of a set": file(
        "asked: set of Node = {}; done: set of Node = {}",
        "(a in Node, b in Node); v.asked += a; if b in v.asked;   v.done += b",
        "v.done subset v.asked",
        "size(v.done) + «1|2» == size(v.asked) implies forall a in v.asked, b in v.asked:"
        " a == b or a in v.done or b in v.done",
    ),
    "the member is known only from a lemma": file(
        "staged: set of Node = {}; done: set of Node = {}; total: int = 0",
        "(a in Node); if empty(v.staged) and a not in v.done;   v.staged += a"
        "; elif not empty(v.staged);   v.done := v.done union v.staged;   v.staged := {}"
        ";   v.total += «1|2»",
        "empty(v.staged) or exists n in Node: v.staged == {n} and n not in v.done",
        "v.total == size(v.done)",
    ),
    "at most one node has a majority": file(
        "votes: map Node to set of Node = {}; choice: map Node to Node? = none",
        "(a in Node, b in Node); «when v.choice[a] == none; |»v.choice[a] := b; v.votes[b] += a",
        "«forall n in Node, m in v.votes[n]: v.choice[m] == n|true»",
        "(count n in Node: majority(v.votes[n])) <= 1",
    ),
}

COUPON_LEMMAS = """\
let has_lock(h: Handler) = db.holds_for_update(h, Coupon)
let has_inserted(h: Handler, c: Customer) =
    (h at raise_count or h at commit) and h.c == c and not h.db.doomed
let uses = if db.rows[Coupon] is some(n) then n else 0

lemma OneAtATime
  forall h in Handler where not (h.db.doomed or h at lock_coupon or h at refuse): has_lock(h)
  forall h in Handler where has_lock(h): not db.locked_by_other(h, Coupon, h.db.kept_locks[Coupon])
  forall h in Handler where h at insert_redemption or h at raise_count:
      h.used < USES and (h.db.doomed or h.used == uses)
  forall h in Handler, c in Customer where has_inserted(h, c): not redeemed(c)
  forall h in Handler, c in Customer:
      (h.db.uncommitted[Redemption(c)] != none) == has_inserted(h, c)
  forall h in Handler:
      h.db.uncommitted[Coupon] == (if h at commit and not h.db.doomed then uses + 1 else none)
  empty(db.delayed_writes) or exists c in Customer: not redeemed(c)
      and db.delayed_writes == {Coupon, Redemption(c)}
      and db.delayed_rows[Redemption(c)] != none and db.delayed_rows[Coupon] == uses + 1

proof AnySize
  for any Handler, Customer, USES
  db.DelayedCommit, db.UnusedStaysEmpty by induction
  WithinLimit, CountIsExact, ConfirmedIsRecorded by induction using OneAtATime
"""


def verdict(text: str, options: ProofOptions) -> ProofVerdict:
    (result,) = decide(opened(text), None, options)
    return result.verdict


def variant(name: str, is_true: bool) -> str:
    return re.sub("«(.*?)\\|(.*?)»", r"\1" if is_true else r"\2", CASES[name], flags=re.DOTALL)


@pytest.mark.parametrize("name", CASES)
def test_the_true_variant_is_proved(name: str) -> None:
    options = ProofOptions(suggest=False, self_check=False)
    assert verdict(variant(name, True), options) is ProofVerdict.PROVED


@pytest.mark.nightly
@pytest.mark.parametrize("name", CASES)
def test_the_false_variant_is_violated(name: str) -> None:
    assert verdict(variant(name, False), ProofOptions(0.5)) is ProofVerdict.VIOLATED


@pytest.mark.nightly
def test_the_member_may_be_a_local_or_be_found_in_a_variable_of_a_module() -> None:
    """`commit` adds the customer of its process, and `commit_late` that of the delayed writes."""
    text = FILES["coupon_redemption"].read_text("utf-8") + COUPON_LEMMAS
    assert verdict(text, ProofOptions(suggest=False, self_check=False)) is ProofVerdict.PROVED
