"""Lemmas that are found prove the goals when they are pasted, and nothing false is proved."""

from __future__ import annotations

import re

import pytest

from benchmarks.proofs import hints
from benchmarks.proofs.files import BY_INFERENCE
from modelcheck.core.results.proof import ProofVerdict, Suggestion
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving.decide import decide
from tests.markers import release_after

from .files import BROKEN_TICKETS, NO_SELF_CHECK, TICKETS, benchmark, file_with, is_found, line


@pytest.mark.nightly
def test_what_is_found_proves_it_and_is_always_the_same() -> None:
    is_found(TICKETS)
    assert line(TICKETS).lemma_text == line(TICKETS + "\n").lemma_text


@pytest.mark.nightly
def test_no_line_that_is_found_is_redundant() -> None:
    lines = re.split(r"\n  (?! )", line(TICKETS).lemma_text or "")
    text = TICKETS.replace("by inference", "by induction using Found")
    assert len(lines) > 2
    for redundant in lines[1:]:
        rest = "\n  ".join(each for each in lines if each != redundant)
        assert (
            line(f"{text}\n{rest}\n", ProofOptions(suggest=False)).verdict
            is ProofVerdict.NOT_INDUCTIVE
        )


LIMITED_EARLIER = """\
protocol LimitedEarlier

param MOST: int

axiom Positive
  MOST >= 1

state
  server
    version: 0..MOST = 0
    writing: bool = false

action begin
  when not server.writing
  limit server.version < MOST
  server.writing := true

action finish
  when server.writing
  server.writing := false
  server.version += 1

step Grows
  server.version' >= server.version

proof AnySize
  for any MOST
  Grows by inference
"""


@pytest.mark.slow
def test_a_limit_in_an_earlier_step_excludes_a_range_error() -> None:
    (proof,) = decide(file_with(LIMITED_EARLIER), options=NO_SELF_CHECK)
    assert proof.verdict is ProofVerdict.PROVED, proof


def test_what_is_inductive_gets_no_lemma() -> None:
    found = line(
        TICKETS.replace("OneAtATime by", "Drawn by") + "invariant Drawn\n  desk.drawn >= 0\n"
    )
    assert (found.verdict, found.lemma_text) == (ProofVerdict.PROVED, None)


@pytest.mark.slow
def test_a_broken_protocol_is_violated() -> None:
    assert line(BROKEN_TICKETS).verdict is ProofVerdict.VIOLATED


def test_at_the_deadline_nothing_is_proved() -> None:
    assert line(TICKETS, ProofOptions().within(0)).verdict is ProofVerdict.UNKNOWN


# It takes seven steps to ring the alarm, so every sampled instance is safe.
ALARM = """
protocol Alarm
param MAX: int
state
  clock
    time: 0..MAX = 0
    alarm: bool = false
    late: bool = false
action tick
  when clock.time < MAX
  clock.time += 1
  clock.late := clock.time >= 6
action ring
  when clock.late
  clock.alarm := true
invariant Quiet
  not clock.alarm
proof AnyTime
  for any MAX
  Quiet by inference
"""


def test_what_holds_in_small_instances_only_is_not_proved() -> None:
    found = line(ALARM)
    assert found.verdict is not ProofVerdict.PROVED and found.lemma_text is None


@pytest.mark.slow
@pytest.mark.parametrize("steps", [4, 6])
def test_what_is_false_in_a_larger_instance_is_not_suggested(steps: int) -> None:
    found = line(ALARM.replace("by inference", "by induction").replace(">= 6", f">= {steps}"))
    assert found.counterexample is not None and found.suggestion is None


@pytest.mark.nightly
@pytest.mark.slow
def test_a_true_lemma_is_suggested_though_it_is_not_enough() -> None:
    text = ALARM.replace("clock.time >= 6", "false").replace("clock.time += 1", "clock.time += 3")
    text = text.replace("Quiet by inference", "Quiet, Thirds by induction").replace(
        "< MAX", "+ 3 <= MAX"
    )
    ring = text[text.index("action ring") : text.index("invariant Quiet")]
    text = text.replace(ring, "").replace("action tick", f"{ring}action tick")
    found = line(f"{text}invariant Thirds\n  clock.time != 20\n")
    assert found.suggestion == Suggestion("lemma Suggested\n  not clock.late", proves=False)


@pytest.mark.nightly
def test_one_suggestion_makes_up_for_a_lemma() -> None:
    *kept, _ = re.split(r"\n  (?! )", line(TICKETS).lemma_text or "")
    text = "\n  ".join(kept) + "\n"
    text = TICKETS.replace("by inference", "by induction using Found") + text
    suggestion = line(text).suggestion
    assert suggestion is not None and suggestion.proves
    pasted = text.replace("using Found", "using Found, Suggested") + suggestion.text
    assert line(f"{pasted}\n").verdict is ProofVerdict.PROVED


LITERATURE = [
    "firewall",  # needs an `exists`
    "toy_consensus_epr",  # needs a quorum
    "client_server",  # needs a pattern
    "lock_server",
    "sharded_store",
    "sharded_store_no_lost_keys",
    "ring_election",
    "ring_election_one_sort",
    "toy_consensus_forall",
    "toy_leader_consensus_forall",
    "consensus_epr",
    "ticket_lock",
]


@pytest.mark.nightly
@pytest.mark.sample(4)
@pytest.mark.parametrize("name", release_after(6, [*LITERATURE, *BY_INFERENCE]))
def test_protocols_of_the_benchmarks_need_no_lemmas(name: str) -> None:
    is_found(hints.without_lemmas(benchmark(name)))


@pytest.mark.slow
@pytest.mark.nightly
@pytest.mark.parametrize(
    "path",
    ["commit/two_phase", "exactly_once/seq_dedup", "fencing/fenced_leader", "fencing/tas_epoch"],
)
def test_shipped_proofs_need_no_lemmas(path: str) -> None:
    for _, text in hints.proofs(path):
        (proof,) = decide(
            file_with(hints.without(text, hints.lemmas(text), "inference")), options=NO_SELF_CHECK
        )
        assert proof.verdict is ProofVerdict.PROVED


BILLING = """\
protocol Billing
param BUDGET: int
axiom Positive
  BUDGET >= 1
state
  meter
    calls: int = 0
    cents: int = 0
action call
  limit meter.calls < BUDGET
  meter.calls += 1
  meter.cents += {price}
invariant WithinBudget
  meter.cents <= {price} * BUDGET
proof AnySize
  for any BUDGET
  WithinBudget by inference
"""


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("price", [1, 2, 25])
def test_a_law_can_relate_just_two_numbers(price: int) -> None:
    """At the price 25, a single call exceeds the inferred bounds of the small instances."""
    text = BILLING.format(price=price)
    is_found(text)
    assert len((line(text).lemma_text or "").splitlines()) == 2


_DRAW = "  desk.drawn := desk.drawn + 1\n"

# No instance that is sampled, or whose steps the solver examines, is large enough for these faults.
LATE_FAULTS = {
    "the counter sticks": (_DRAW, f"  if desk.drawn != 9\n  {_DRAW}"),
    "a crowd shares numbers": (_DRAW, f"  if (count other in Guest: true) < 9\n  {_DRAW}"),
    "the number wraps": (
        "Served(c.number)",
        "Served(if c.number == 10 then 1 else c.number)",
    ),
}


@pytest.mark.nightly
@pytest.mark.parametrize("fault", LATE_FAULTS)
def test_a_fault_that_needs_a_size_above_eight_is_not_proved(fault: str) -> None:
    correct, broken = LATE_FAULTS[fault]
    # Without the test of the order, two guests with one number are both served.
    unordered = TICKETS.replace(" and n == desk.serving + 1", "")
    assert correct in unordered
    is_found(unordered)
    options = ProofOptions(self_check=False, suggest=False, inference_work=500_000)
    assert line(unordered.replace(correct, broken), options).verdict is not ProofVerdict.PROVED
