"""A `fair process` may repeat a step for ever, even if that step changes nothing."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck import Verdict
from modelcheck.checking.simulation import run_simulation
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.proving.decide import decide
from tests import command
from tests.searching import plain_search

from .written import comes_out, formatted_protocol

JOB = """
sort Client
state
  job
    done: bool = false
    is_open: bool = false
    ghost is_noted: bool = false
{process}
stops when true
liveness Ends
  eventually job.done
check c
  Client = 2
  expect Ends {verdict}
"""

RETRY = """
fair process client
  loop
    either
      action retry
    or
      action finish
        job.done := true
      break
"""

POLL = """
{fairness} process client
  loop
    action poll
      if job.is_open
        job.done := true
        break
"""
TOGGLE = "fair action toggle\n  job.is_open := not job.is_open\n"
NOTED = RETRY.replace("retry\n", "retry\n        job.is_noted := true\n")
CHOICE = """
{of_process}process client
  loop
    {of_action}action attempt(works in bool)
      if works
        job.done := true
        break
"""

CASES = {
    "an empty branch": (RETRY, "livelocks"),
    "strong fairness": (RETRY.replace("fair", "strongly fair"), "livelocks"),
    "symmetric members": (RETRY.replace("client", "client(c in Client)"), "livelocks"),
    "only a ghost changes": (NOTED + "reachable Noted\n  job.is_noted\n", "livelocks"),
    "a value of a parameter": (CHOICE.format(of_process="fair ", of_action=""), "livelocks"),
    # It polls only while the job is closed. The step that finishes is enabled in other states.
    "polling at bad times": (POLL.format(fairness="strongly fair") + TOGGLE, "livelocks"),
    "polling for what lasts": (
        POLL.format(fairness="fair") + "fair action open\n  job.is_open := true\n",
        "holds",
    ),
    "the retry of another process": (
        RETRY + "fair process other\n  action help\n    job.done := true\n",
        "holds",
    ),
    "a fair action does not count it": (
        CHOICE.format(of_process="", of_action="") + "fair one of attempt\n",
        "holds",
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_a_step_that_changes_nothing_satisfies_the_fairness_of_its_process(case: str) -> None:
    process, verdict = CASES[case]
    comes_out(JOB.format(process=process, verdict=verdict), solver=False)


def test_the_loop_shows_the_retry_in_a_search_and_in_a_random_run() -> None:
    check = formatted_protocol(JOB.format(process=RETRY, verdict="livelocks"))["c"]
    searched = plain_search(check, engine="reference")
    for outcome in (searched, run_simulation(check, SimulationOptions(runs=50, seed=1)).outcome):
        trace = outcome["Ends"].trace
        assert outcome["Ends"].verdict is not Verdict.HOLDS and trace is not None
        assert [each.action.name for each in trace.steps[trace.loop :]] == ["retry"]


@pytest.mark.slow
def test_a_recorded_retry_is_replayed_only_while_the_process_is_fair_as_a_whole(
    tmp_path: Path,
) -> None:
    model, into = tmp_path / "job.model", str(tmp_path / "records")
    text = "protocol Job\n" + JOB.format(process=RETRY, verdict="livelocks")
    model.write_text(text)
    assert command.run("record", str(model), "--into", into).code == 0
    assert command.run("replay", into).code == 0
    model.write_text(text.replace("fair process", "process") + "fair one of retry, finish\n")
    assert command.run("replay", into).code == 1


@pytest.mark.slow
@pytest.mark.parametrize("may_retry", [True, False])
def test_a_rank_does_not_prove_that_a_retry_ends(may_retry: bool) -> None:
    process = RETRY if may_retry else RETRY.replace("retry\n", "retry\n        when false\n")
    proof = """
lemma Finished
  client at end implies job.done
proof Any
  for any Client
  Finished by induction
  Ends by rank not job.done using Finished
"""
    (result,) = decide(formatted_protocol(JOB.format(process=process, verdict="fails") + proof))
    assert (result.goal_results[-1].verdict is ProofVerdict.PROVED) != may_retry
