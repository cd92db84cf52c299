"""No limit that the user has not given reads the wall clock, so load changes no result."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from benchmarks import ROOT
from tests.markers import nightly_after

STARTERS = ROOT / "modelcheck" / "frontends" / "starters"
DESIGNS = ROOT / "benchmarks" / "proofs" / "designs"
ELECTION = Path(__file__).with_name("election.model")

# The reference engine cannot reach this violation within its share of the states.
FALSE_AFTER_MANY_STEPS = """\
protocol Counter
state
  s
    steps: 0..1000 = 0
action add
  when s.steps < 1000
  s.steps += 1
invariant Small
  s.steps < 900
proof Always
  Small by induction
"""


def with_a_fast_clock(command: str, path: Path) -> subprocess.CompletedProcess[str]:
    module = "tests.system.robustness.fast_clock"
    arguments = [sys.executable, "-m", module, command, str(path), "-j", "1"]
    return subprocess.run(arguments, cwd=ROOT, capture_output=True, text=True, check=False)


@pytest.mark.parametrize(
    ("command", "path"),
    nightly_after(
        1,
        [
            pytest.param("prove", ELECTION, id="prove-election"),
            pytest.param("prove", STARTERS / "lease.model", id="prove-lease"),
            pytest.param("check", STARTERS / "lease.model", id="check-lease"),
            pytest.param("check", STARTERS / "payment.model", id="check-payment"),
            pytest.param("prove", DESIGNS / "sink_outbox.model", id="prove-outbox"),
        ],
    ),
)
def test_a_correct_design_passes(command: str, path: Path) -> None:
    ran = with_a_fast_clock(command, path)
    assert ran.returncode == 0, ran.stdout + ran.stderr


@pytest.mark.nightly
def test_the_run_that_refutes_a_goal_is_found(tmp_path: Path) -> None:
    path = tmp_path / "counter.model"
    path.write_text(FALSE_AFTER_MANY_STEPS, "utf-8")
    ran = with_a_fast_clock("prove", path)
    assert "Small by induction: violated" in ran.stdout, ran.stdout + ran.stderr
