"""`prove` does not pass where a check fails, and skips nothing in silence."""

from __future__ import annotations

import json
from pathlib import Path
from xml.etree import ElementTree

import pytest

import modelcheck
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.core.results.result import Status
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving import uncovered_checks
from modelcheck.support.limits import Limits
from tests.command import run
from tests.loading import load
from tests.searching import plain_search

from .files import edited, path_of

pytestmark = pytest.mark.slow

WRITTEN = "proof Calm\n  for any Node\n  with {}\n  I by induction\n"


@pytest.mark.parametrize(
    ("name", "check"),
    [
        ("budget_in_a_parameter", "crashing"),
        ("proof_excludes", "one"),
        ("uncovered_check_of_ordinary_size", "four"),  # after more than 430,000 states
        ("uncovered_symmetric_check", "wide"),  # its symmetry reduction grows with the depth
    ],
)
def test_a_default_proof_is_violated_in_a_check_that_it_excludes(name: str, check: str) -> None:
    (result,) = modelcheck.prove(edited(name))
    assert result.verdict is ProofVerdict.VIOLATED
    assert f"fails in the check `{check}`" in " ".join(str(result).split())


def test_the_order_of_the_checks_does_not_matter() -> None:
    calm = "check calm\n  Node = 2, CRASHES = 0\n  expect holds\n"
    (result,) = modelcheck.prove(edited("budget_in_a_parameter", calm, added=calm))
    assert result.verdict is ProofVerdict.VIOLATED


@pytest.mark.parametrize("scope", ["CRASHES = 0", "CRASHES = 1\n  faults none"])
def test_a_written_proof_has_a_gap_that_can_be_waived(scope: str) -> None:
    file = edited("budget_in_a_parameter", added=WRITTEN.format(scope))
    (result,) = modelcheck.prove(file)
    assert result.status is Status.UNDECIDED
    assert [gap.name for gap in result.caveats.gaps] == ["crashing"]
    assert modelcheck.prove(file, waive="crashing")


def test_a_check_that_expects_the_failure_is_no_obstacle() -> None:
    assert modelcheck.prove(edited("budget_in_a", "1\n  expect holds", "1\n  expect I fails"))


def test_the_settings_of_the_command_apply_to_the_checks_too() -> None:
    assert run("prove", str(path_of("budget_in_a_parameter")), "-D", "CRASHES=0").code == 0


COUNTER = """\
protocol Counter
param TOP: int
state
  s
    n: 0..1000 = 0
action up
  when s.n < TOP
  s.n += 1
stops when true
invariant Low
  s.n < 900
check covered
  TOP = 800
  expect holds
check short
  TOP = 5
  expect holds
check long
  TOP = 1000
  expect holds
proof Some
  with TOP = 800
  Low by induction
"""
WIDE_VARIABLES = "".join(f"    word{number}: 0..{2**60} = 0\n" for number in range(24))


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("n: 0..1000 = 0\n", "n: 0..1000 = 0\n" + WIDE_VARIABLES),
        ("action up\n", "action up(way in 1..4)\n"),
    ],
    ids=["wide states", "many successors"],
)
def test_a_check_that_takes_too_much_work_is_named(
    old: str, new: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The violation is 900 steps away, and the work suffices for 2,000 narrow successors."""
    monkeypatch.setattr(uncovered_checks, "BUDGET", Limits(states=300))
    monkeypatch.setattr(uncovered_checks, "_MOST_WORK", 2_000 * uncovered_checks._LEAST_WORDS)
    (result,) = modelcheck.prove(load(COUNTER))
    assert [gap.name for gap in result.caveats.gaps] == ["long"]
    (result,) = modelcheck.prove(load(COUNTER.replace(old, new)))
    assert result and result.unfinished_checks == ("long",)
    assert "neither covered nor searched to the end: the check `long`" in str(result)


@pytest.mark.parametrize("threads", [1, 4])
def test_a_limit_on_states_above_64_bits_is_obeyed(threads: int) -> None:
    """The work for a symmetric check can be worth that many. The violation is 32 steps away."""
    check = edited("uncovered_symmetric_check", "12, QUORUM = 6", "30, QUORUM = 15")["wide"]
    outcome = plain_search(check, Limits(states=2**64), threads=threads)
    assert outcome.verdict == "undecided" and outcome.stats.distinct >= 2**64


def test_the_work_for_a_symmetric_check_is_spent_but_not_exceeded(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """`wide` has 4,328 stored states, and most have more than 20 successors."""
    monkeypatch.setattr(uncovered_checks, "_MOST_WORK", 20_000 * uncovered_checks._LEAST_WORDS)
    check = edited("uncovered_symmetric_check")["wide"]
    alone, together = (uncovered_checks._search(check, ProofOptions(threads=n)) for n in (1, 4))
    assert alone.verdict == "undecided" and alone.stats == together.stats
    assert 1 / 4 < uncovered_checks._work_done(alone.stats) / uncovered_checks._MOST_WORK < 1


def test_a_size_is_found_by_its_declaration_and_not_by_its_name() -> None:
    file = edited("size_is_chosen")
    (result,) = modelcheck.prove(file)
    assert result and result.proof.general == ("N",)
    assert file["c"].growth().sizes.numbers == {"N": 2}


@pytest.mark.parametrize(
    ("name", "id"), [("crash_never_resets", "never-lost"), ("counter_that", "never-written")]
)
def test_a_proof_shows_the_warnings_that_need_no_search(name: str, id: str) -> None:
    path = path_of(name)
    assert run("prove", str(path)).out.startswith(f"warning[{id}]")
    assert str(modelcheck.prove(path)).startswith(f"warning[{id}]")


@pytest.mark.parametrize("lag", ["100 * N", "lag"])
def test_a_setting_that_follows_the_number_of_events_is_a_gap(lag: str) -> None:
    added = "param LAG: int = 100 * N\nlet lag = LAG\n"
    (result,) = modelcheck.prove(edited("proof_for_any_events", "100 * N", lag, added=added))
    assert result.status is Status.UNDECIDED
    assert "longest_lag_bytes depends on N" in result.caveats.gaps[0].description


BROKEN_PIPELINE = """\
protocol Pay
import "pipeline.model"
use Events() as orders
use Flink(input = orders.output, enable_checkpointing = true) as job
use HttpCall(input = job.output) as pay
check c
  expect holds
"""


def test_a_pipeline_in_a_directory_is_proved_and_junit_has_what_is_skipped(here: Path) -> None:
    (here / "pay.model").write_text(BROKEN_PIPELINE, "utf-8")
    (here / "draft.model").write_text(COUNTER.partition("proof")[0], "utf-8")
    ran = run("prove", ".", "--junit", "out.xml", "--waive", "no-proofs")
    assert ran.code == 1 and "default proof): draft.model\n" in ran.out
    cases = ElementTree.parse(here / "out.xml").iter("testcase")
    assert {e.get("classname"): e[0].tag for e in cases} == {"pay": "failure", "draft": "skipped"}
    assert run("prove", ".", "--name", "c").code == 1


def test_a_pipeline_whose_failure_is_on_record_is_proved_only_if_it_is_named(here: Path) -> None:
    known = BROKEN_PIPELINE.replace("expect holds", "expect pay.NoDuplicates fails")
    (here / "pay.model").write_text(known, "utf-8")
    ran = run("prove", ".")
    assert ran.code == 3 and "(no check expects the pipeline to hold): pay.model" in ran.out
    assert run("prove", ".", "pay.model").code == 1


def test_a_directory_without_proofs_passes_only_with_a_waiver(here: Path) -> None:
    (here / "draft.model").write_text(COUNTER.partition("proof")[0], "utf-8")
    ran = run("prove", ".", "--junit", "out.xml")
    assert ran.code == 3 and "error[no-proofs]: nothing was proved" in ran.both
    assert "<error" in (here / "out.xml").read_text("utf-8")
    ran = run("prove", ".", "--format", "json")
    assert ran.code == 3 and [d["id"] for d in json.loads(ran.out)["diagnostics"]] == ["no-proofs"]
    waived = run("prove", ".", "--waive", "no-proofs")
    assert waived.code == 0 and "nothing was proved (waived: no-proofs)" in waived.out
    with pytest.raises(modelcheck.SpecError):
        modelcheck.prove(here)
