"""A failed inference reports the proved lemmas, the unproved ones, and what is still open."""

from __future__ import annotations

import json
from functools import cache
from typing import Any

import pytest
from attrs import evolve

from modelcheck import describe
from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.engines.proving import lemmas
from modelcheck.engines.proving.lemmas import partial as salvaging
from modelcheck.engines.proving.lemmas.clauses import Clause
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.task import Task
from modelcheck.language.resolve.proof import open_proof
from modelcheck.proving.decide import decide
from modelcheck.report.proofs import default_proof
from modelcheck.report.proofs import json_output as proof_json
from modelcheck.support.stopping import OutOfTime

from .files import NO_SELF_CHECK, TICKETS, file_with, line

pytestmark = pytest.mark.slow

# The missing lemma says that the time is a multiple of 3, and nothing in the file leads to `mod`.
# `s.a == s.b` is needed too. `s.noise` has nothing to do with the goal.
THIRDS = """\
protocol Thirds
state
  s
    time: 0..30 = 0
    a: 0..9 = 0
    b: 0..9 = 0
    wrong: bool = false
    rung: bool = false
    noise: bool = false
action count_up
  when s.a < 9
  s.a     += 1
  s.b     += 1
  s.noise := not s.noise
action compare
  s.wrong := s.a != s.b
action tick
  when s.time + 3 <= 30
  s.time += 3
action ring
  when s.time == 20
  s.rung := true
invariant Right
  not s.wrong
invariant Quiet
  not s.rung
"""

BLOCK = "proof Always\n  Right, Quiet by inference\n"


@cache
def failed(text: str) -> ProofResult:
    (result,) = decide(file_with(text), options=NO_SELF_CHECK)
    assert result.verdict is ProofVerdict.UNKNOWN
    return result


def test_the_lemmas_that_were_proved_can_be_pasted() -> None:
    partial = failed(THIRDS + BLOCK).goal_results[0].partial
    assert partial is not None and partial.lemma_text is not None
    pasted = f"{THIRDS}{partial.lemma_text}\nproof Always\n  Right by induction using Found\n"
    assert line(pasted).verdict is ProofVerdict.PROVED


def test_the_open_step_has_only_the_variables_that_matter() -> None:
    record = json.loads(json.dumps(proof_json.record(failed(THIRDS + BLOCK))))
    still_open = record["arguments"][0]["partial"]["open"]
    assert (still_open["name"], still_open["line"], still_open["action"]) == ("Quiet", 1, "ring")
    line = (THIRDS + BLOCK).splitlines()[still_open["place"]["line"] - 2]
    assert line == "invariant Quiet"
    assert still_open["variables"] == ["s.time", "s.rung"]


def test_the_report_shows_both() -> None:
    text = describe(failed(THIRDS + BLOCK))
    assert "\n    lemma Found\n" in text
    assert "still open: no lemma was found that keeps `ring` from breaking `Quiet`" in text
    assert "assumed  20" in text and "noise" not in text
    assert "`modelcheck explain lemmas`" in " ".join(text.split("\n\n")[-1].split())


def test_the_line_of_a_lemma_that_a_step_breaks_is_named() -> None:
    mine = "lemma Mine\n  s.a == s.b\n  s.time != 20\n  s.a >= 0\n"
    text = describe(failed(THIRDS + mine + BLOCK.replace("inference", "inference using Mine")))
    assert "keeps `tick` from breaking `Mine`\n    Mine, line 29: s.time != 20\n" in text


STRIDES = """\
protocol Strides
param MAX: int = 20
state
  log
    head: int = 0
    flushed: int = 0
action append
  limit log.head < MAX
  log.head += 3
action flush
  log.flushed := log.head
invariant NeverSplit
  log.flushed != 1000
lemma Mine
  log.head >= 0
  log.flushed <= log.head
  log.head != 1000
proof AnySize
  for any MAX
  NeverSplit by inference using Mine
"""


@pytest.mark.nightly
def test_the_line_of_a_lemma_is_named_without_a_counterexample() -> None:
    text = describe(failed(STRIDES))
    assert "`append` preserves `Mine`\n    Mine, line 17: log.head != 1000\n" in text


@pytest.mark.nightly
def test_the_query_at_which_the_search_stalls_is_named() -> None:
    """`0 <= log.head` is true, but only a step beyond the small instances shows what it lacks."""
    text = STRIDES.partition("invariant")[0] + (
        "action rewind\n  when log.head == 1000\n  log.head := -1\n"
        "invariant Positive\n  log.flushed >= 0\n"
        "proof AnySize\n  for any MAX\n  Positive by inference\n"
    )
    report = describe(failed(text))
    assert "    lemma Unproved\n      0 <= log.head\n" in report
    assert "could not show that `rewind` preserves the first line of `Unproved`" in report
    partial = proof_json.record(failed(text))["arguments"][0]["partial"]
    assert partial["unproved"] == "lemma Unproved\n  0 <= log.head"
    assert (partial["open"]["name"], partial["open"]["line"]) == ("Unproved", 1)


@pytest.mark.nightly
def test_a_limit_leaves_proved_lemmas_and_unproved_ones_that_can_be_pasted() -> None:
    options = evolve(NO_SELF_CHECK, inference_work=140_000)
    (result,) = decide(file_with(TICKETS), options=options)
    partial = result.goal_results[0].partial
    assert partial is not None and partial.lemma_text and partial.unproved_text
    text = TICKETS.replace("OneAtATime by inference", "Found by induction")
    pasted = f"{text}{partial.lemma_text}\n{partial.unproved_text}\n"
    assert line(pasted).verdict is ProofVerdict.PROVED


def test_a_limit_during_the_salvage_leaves_what_was_proved_before(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    for_any_size = salvaging._for_any_size

    def first_group_only(*arguments: Any) -> list[Clause]:
        _, _, proved, _ = arguments
        if proved:
            raise OutOfTime
        return for_any_size(*arguments)

    monkeypatch.setattr(salvaging, "_for_any_size", first_group_only)
    (result,) = decide(file_with(THIRDS + BLOCK), options=NO_SELF_CHECK)
    partial = result.goal_results[0].partial
    assert partial is not None and partial.lemma_text == "lemma Found\n  s.a == s.b"


def test_only_the_lines_that_follow_for_any_size_are_left_out() -> None:
    mine = (
        "lemma Bounds\n  log.flushed <= log.head\n  0 <= log.head\n  0 <= log.flushed\n"
        "  log.head != 1000\n  log.flushed <= log.head + 1\n"
    )
    text = STRIDES.replace("using Mine", "using Bounds") + mine
    proof = open_proof(file_with(text).resolved, "AnySize")
    (lemma,) = proof.steps[0].lemmas
    task = Task(proof, lambda _: None, NO_SELF_CHECK)
    left = salvaging.without_implied_conjuncts(task, lemma, ())
    assert left.parts == (lemma.parts[0], lemma.parts[2], lemma.parts[3])


def test_the_block_of_a_default_proof_keeps_the_lemmas() -> None:
    block = default_proof.block(failed(THIRDS))
    assert block.startswith("lemma Found\n") and "by induction using Found" in block


def test_a_hint_completes_the_proof() -> None:
    assert line(f"{THIRDS}let on_beat = s.time mod 3 == 0\n{BLOCK}").verdict is ProofVerdict.PROVED


ONE_CRASH = """\
protocol OneCrash
type Replica = Primary | Backup
state
  each Replica
    up: bool = true
fault crash(r in Replica) at most 1
  r.up := false
invariant Available
  exists r in Replica: r.up
proof Always
  Available by inference
"""


def test_a_goal_that_relies_on_a_fault_budget_gets_advice_that_works() -> None:
    assert "no lemma can read a budget" in (failed(ONE_CRASH).goal_results[0].reason or "")
    guarded = ONE_CRASH.replace("  r.up :=", "  when forall n in Replica: n.up\n  r.up :=")
    assert line(guarded).verdict is ProofVerdict.PROVED


def test_a_goal_that_fails_within_the_budget_is_violated() -> None:
    assert line(ONE_CRASH.replace("at most 1", "at most 2")).verdict is ProofVerdict.VIOLATED


def right_by_inference(options: ProofOptions) -> ProofResult:
    """Prove the goal that needs only the lemma `s.a == s.b`."""
    (result,) = decide(file_with(THIRDS + BLOCK.replace(", Quiet", "")), options=options)
    return result


def test_inference_ends_at_its_limit_on_work_unless_the_user_gives_seconds() -> None:
    little = evolve(NO_SELF_CHECK, inference_work=100)
    assert "no lemmas were found within the limit on work" in describe(right_by_inference(little))
    assert right_by_inference(little.with_time_limit(1e6)).verdict is ProofVerdict.PROVED


def test_the_work_of_the_solver_counts_towards_that_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("modelcheck.engines.solver.options.Z3_UNITS", 1e-6)
    (result,) = decide(file_with(THIRDS + BLOCK), options=NO_SELF_CHECK)
    assert "within the limit on work" in describe(result)


def test_the_limit_on_processor_time_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lemmas, "_MOST_PROCESSOR_SECONDS", 0)
    assert "no lemmas were found in time" in describe(right_by_inference(NO_SELF_CHECK))
