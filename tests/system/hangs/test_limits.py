"""A `limit` never decides a hang, also where no proof decides it without the limit.

The lengths and values are derived from the models.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import modelcheck
from modelcheck.auditing.tolerance.search import BudgetSearch
from modelcheck.checking.hunt import Hunt
from modelcheck.core.results.outcome import Verdict
from modelcheck.core.results.progress import NOTHING
from modelcheck.engines.native.options import Hunting, SearchOptions
from modelcheck.support.deadline import Deadline
from modelcheck.support.effort import effort_so_far
from modelcheck.support.limits import Limits
from tests.command import run
from tests.loading import load
from tests.searching import plain_search

from .commands import model, said

pytestmark = pytest.mark.usefixtures("here", "no_proof_without_limits", "no_bounded_liveness")
both_engines = pytest.mark.parametrize("engine", ["reference", "native"])

THREE_CRASHES = ("crash at most 1", "crash at most 3")
AT_THE_LIMIT = "Finishes blocks after 6 steps at the limit `group.epoch < MAX`"


# --- the verdict -----------------------------------------------------------------------


@both_engines
def test_a_correct_design_that_uses_up_its_limit_is_undecided(engine: str) -> None:
    code, output = said(model("failover", THREE_CRASHES), engine=engine)
    assert code == 3 and output.startswith(f"UNDECIDED correct {AT_THE_LIMIT} help: to test ")
    assert "`elect` is stopped only by the limit `group.epoch < MAX` (`group.epoch` is 3)" in output
    assert "every counterexample relies on a limit" in output
    assert "it holds without limits: the proof needs more than its budget of work" in output
    assert "disabled" not in output  # `work` is, but only as a result


@pytest.mark.ci_cases(1)
@both_engines
def test_a_used_up_limit_hides_no_longer_hang(engine: str) -> None:
    code, output = said(model("hidden_hang"), engine=engine)
    assert code == 1 and "limit" not in output
    assert "Finishes blocks after 6 steps, CanFinish fails after 6 steps" in output
    repaired = model("hidden_hang", ("node.job := Orphaned", "node.job := Locked"))
    assert said(repaired, engine=engine)[0] == 3


@both_engines
def test_a_used_up_limit_hides_no_livelock(engine: str) -> None:
    code, output = said(model("hidden_livelock"), engine=engine)
    assert code == 1 and "Finishes livelocks" in output and "limit" not in output
    assert "`finish` is enabled again and again but never taken" in output


@both_engines
def test_a_loop_through_a_full_queue_is_real(engine: str) -> None:
    code, output = said(model("full_queue"), engine=engine)
    assert code == 1 and "Finishes livelocks" in output and "limit" not in output


@both_engines
def test_an_endless_retry_never_passes_and_stays_testable(engine: str) -> None:
    code, output = said(model("endless_retry"), engine=engine)
    assert code == 1 and "FAIL bug expected to hold, but Stored blocks after 1 step" in output
    assert "whatever the limits, every action keeps this true" in output
    assert "XFAIL kept_bug Stored blocks after 1 step" in output


@pytest.mark.parametrize(
    "expected", ["livelocks", "fails", "blocks in 6 steps", "blocks in 5 steps"]
)
def test_a_run_at_a_limit_meets_and_refutes_no_expected_verdict(expected: str) -> None:
    text = model("failover", THREE_CRASHES, ("expect holds", f"expect Finishes {expected}"))
    code, output = said(text)
    assert code == 3 and "is stopped only by the limit" in output


@pytest.mark.parametrize(
    ("name", "expected", "code"),
    [
        ("hidden_hang", "blocks in 4 steps", 1),  # the length of the run that uses up the limit
        ("hidden_hang", "blocks in 6 steps", 0),
        ("hidden_livelock", "blocks", 1),
        ("hidden_livelock", "livelocks", 0),
    ],
)
def test_only_the_real_hang_meets_an_expectation(name: str, expected: str, code: int) -> None:
    actual, output = said(model(name, ("expect holds", f"expect Finishes {expected}")))
    assert actual == code and "`elect` is stopped only by the limit" not in output


@pytest.mark.parametrize("limit", [1, 5])
def test_an_expected_livelock_does_not_depend_on_the_limit(limit: int) -> None:
    text = model(
        "failover",
        ("MAX: int = 3", f"MAX: int = {limit}"),
        ("fair action elect", "action elect"),
        ("stops when group.done", "stops when true"),
        ("eventually group.done", "group.has_leader ~> group.done"),
        ("expect holds", "expect Finishes livelocks"),
    )
    code, output = said(text, "trace correct Finishes")
    assert code == 0 and "Finishes livelocks" in output
    assert "`elect` could still be taken, but is not `fair`" in output


REQUESTS = """\
protocol Requests
state
  server
    up: bool = true
    notices: 0..2 = 0
    done: bool = false
  client
    sent: 0..1 = 0
action send
  limit client.sent < 1
  client.sent += 1
fault crash at most 1
  server.up := false
fair action notice
  when not server.up and server.notices < 2
  server.notices += 1
fair action finish
  when server.up
  server.done := true
stops when true
liveness Finishes
  eventually server.done
check small
  expect holds
"""


@both_engines
def test_a_real_hang_beside_a_limited_client_blocks_at_its_point_of_no_return(engine: str) -> None:
    """With its exit, `send` keeps the goal within reach. The fair run idles only after step 3."""
    code, output = said(REQUESTS, engine=engine)
    assert code == 1 and "Finishes blocks after 1 step " in output
    assert "`server.up` is false" in output and "fair" not in output and "limit" not in output


def test_a_point_of_no_return_that_may_be_too_late_is_not_called_the_shortest(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("modelcheck.engines.reference.blocked._MOST_BLOCKED_STATES", 2)
    result = plain_search(load(REQUESTS)["small"], engine="reference")["Finishes"]
    assert result.verdict is Verdict.BLOCKS and result.steps != 1 and not result.shortest


def test_a_second_search_that_does_not_finish_decides_nothing() -> None:
    check = load(model("failover", THREE_CRASHES))["correct"]
    states = plain_search(check, engine="reference").stats.distinct
    outcome = plain_search(check, Limits(states=states + 1), engine="reference")
    at_limit = outcome["Finishes"].at_limit
    assert outcome.complete and outcome.as_expected is None
    assert at_limit is not None and at_limit.all_rely_on_limit is None


def test_a_mark_stays_if_no_time_is_left_to_examine_the_run(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("modelcheck.checking.hangs.limit_marks.if_time_allows", lambda _: None)
    check = load(model("failover", THREE_CRASHES))["correct"]
    assert plain_search(check, engine="reference").as_expected is None


def test_the_liveness_of_a_refinement_is_undecided_at_a_limit() -> None:
    Path("abstract.model").write_text(
        "protocol Abstract\nstate\n  job\n    done: bool = false\n"
        "fair action finish\n  job.done := true\nstops when job.done\n"
        "liveness Done\n  eventually job.done\n",
        "utf-8",
    )
    text = model(
        "failover",
        THREE_CRASHES,
        ("param MAX", 'import "./abstract.model" (Abstract)\nparam MAX'),
        (
            "liveness Finishes\n  eventually group.done",
            "refines Abstract with (job.done = group.done) and its liveness",
        ),
    )
    code, output = said(text)
    assert code == 3 and "`elect` is stopped only by the limit" in output


# --- the cost --------------------------------------------------------------------------

AWAY_FROM_THE_LIMIT = model(
    "failover",
    ("MAX: int = 3", "MAX: int = 1"),
    ("fault crash at most 1\n  when group.has_leader", "action resign\n  when group.done"),
)
"""It holds, and `elect` meets its limit once the work is done."""


@both_engines
@pytest.mark.parametrize("verdict", ["holds", "violated"])
def test_a_verdict_away_from_every_limit_takes_one_search(verdict: str, engine: str) -> None:
    text = AWAY_FROM_THE_LIMIT
    if verdict == "violated":
        text = text.replace("fair action work", "action work")
    before = effort_so_far()
    outcome = plain_search(load(text)["correct"], engine=engine)
    assert outcome.verdict == verdict and outcome.reached_limits
    assert effort_so_far().since(before).searches == 1


def test_an_unrelated_limit_does_not_hide_the_one_that_is_too_low() -> None:
    heartbeat = "fair action heartbeat\n  limit group.beats < BEATS\n  group.beats += 1\n\n"
    text = model(
        "failover",
        THREE_CRASHES,
        ("param MAX", "param BEATS: int = 1\nparam MAX"),
        ("    epoch: int = 0\n", "    epoch: int = 0\n    beats: int = 0\n"),
        ("fair action elect", f"{heartbeat}fair action elect"),
    )
    code, output = said(text)
    assert code == 3 and "`elect` is stopped only by the limit `group.epoch < MAX`" in output


# --- other commands and formats --------------------------------------------------------


def test_grow_has_no_verdict_where_the_limit_is_used_up() -> None:
    text = model("failover", ("MAX: int = 3", "MAX: int = 2"))
    text += "\naxiom Small\n  MAX <= 2\n"  # so that the instances run out before the time does
    code, output = said(text, "check --grow 600")
    assert code == 0 and "FAILS" not in output
    assert "MAX = 2, crash = 2 or larger: Finishes blocks after 4 steps at the limit" in output


@pytest.mark.nightly
def test_the_fault_tolerance_of_an_audit_names_the_limit() -> None:
    output = said(model("failover"), "audit", engine=None)[1]
    assert "with crash = 3, it blocks after 6 steps at the limit `group.epoch < MAX`" in output
    document = json.loads(run("audit", "m.model", "--format", "json").out)
    assert '"at_limit": {"limits": ["group.epoch < MAX"]' in json.dumps(document)


@pytest.mark.nightly
def test_a_fault_tolerance_without_its_trace_does_not_simply_fail(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(BudgetSearch, "_with_traces", lambda *_, **__: {})
    output = said(model("failover"), "audit", engine=None)[1]
    assert "with crash = 3, it fails, perhaps only at a limit" in output


FULL_NOW_AND_THEN = """\
protocol Queue
param MAX: int = 1
state
  queue
    length: int = 0
    is_closed: bool = false
action put
  limit queue.length < MAX
  queue.length += 1
fair action get
  when queue.length > 0
  queue.length -= 1
strongly fair action close
  when not queue.is_closed
  limit queue.length < MAX
  queue.is_closed := true
liveness Closes
  eventually queue.is_closed
check small
  expect holds
"""


@pytest.mark.nightly
def test_an_audit_says_if_fairness_is_needed_only_at_a_limit() -> None:
    output = said(FULL_NOW_AND_THEN, "audit", engine=None)[1]
    assert "close strong fairness needed for this check to pass: with plain `fair`" in output
    assert "the property livelocks, looping from the start, at a limit" in output


def test_a_simulation_recovers_beyond_a_limit() -> None:
    code, output = said(model("failover", THREE_CRASHES), "simulate", engine=None)
    assert code == 3 and "no violation found" in output and "runs recovered" in output
    (check,) = json.loads(run("simulate", "m.model", "--format", "json").out)["files"][0]["checks"]
    assert (
        check["sample"]["recovery"]["raised"] == ["MAX"] and not check["sample"]["recovery"]["cut"]
    )


def test_a_random_run_at_a_limit_does_not_end_a_search() -> None:
    check = load(model("failover", THREE_CRASHES, ("expect holds", "expect Finishes fails")))
    hunt = Hunt(check["correct"], SearchOptions(), Hunting(after=0, runs=500), Deadline())
    hunt.start_if_due(NOTHING)
    assert not hunt.found and not hunt.decides(NOTHING)


def test_a_run_at_a_limit_is_no_cause_of_a_failure() -> None:
    """Crashes alone orphan the job. Resignations alone only use up the terms."""
    resign = "fault resign at most 2\n  when node.leads\n  node.leads := false\n\nstops when"
    Path("m.model").write_text(model("hidden_hang", ("stops when", resign)), "utf-8")
    result = modelcheck.check("m.model", "small", engine="reference")
    assert result.causes and all(causes.is_complete for causes in result.causes)
    assert {cause.faults for causes in result.causes for cause in causes.found} == {("crash",)}


def test_a_real_hang_leads_the_report_before_a_shorter_run_at_a_limit() -> None:
    elects = "liveness Elects\n  always eventually node.leads\n\ncheck small"
    code, output = said(model("hidden_hang", ("check small", elects)))
    assert code == 1 and "violated[liveness]: Finishes blocks after step 6 " in output
    assert "also violated: CanFinish, Elects (at a limit)" in output


def test_every_format_names_the_limit_and_the_stopped_action() -> None:
    text = model("failover", THREE_CRASHES)
    said(text, "check --sarif out.sarif --junit out.xml")
    said(text, "trace correct --html out.html --svg out.svg")
    for name in ("out.sarif", "out.xml", "out.html"):
        assert "is stopped only by the limit" in Path(name).read_text("utf-8"), name
        assert "the proof needs more" in " ".join(Path(name).read_text("utf-8").split()), name
    assert "at the limit" in Path("out.svg").read_text("utf-8")
    results = json.loads(Path("out.sarif").read_text("utf-8"))["runs"][0]["results"]
    assert [result["ruleId"] for result in results] == ["not-decided", "at-limit"]

    document = json.loads(run("check", "m.model", "--format", "json", "--engine", "reference").out)
    (check,) = document["files"][0]["checks"]
    assert (check["verdict"], check["as_expected"]) == ("undecided", None)
    assert check["properties"][0]["at_limit"] == {
        "limits": ["group.epoch < MAX"],
        "action": "elect",
        "all_rely_on_limit": True,
        "no_trap": "`work` may reach the goal",
    }


def test_a_cell_of_a_matrix_says_that_it_is_at_a_limit() -> None:
    text = model(
        "failover", THREE_CRASHES, ("check correct", "axis IS_FAST: bool = false\ncheck correct")
    )
    code, output = said(text, "matrix", engine=None)
    assert code == 3 and "Finishes blocks, 6, at a limit" in output


def test_a_real_hang_is_recorded_and_replayed() -> None:
    text = model("hidden_livelock", ("expect holds", "expect Finishes livelocks"))
    assert said(text, "record", engine=None)[0] == 0
    (record,) = Path("counterexamples").rglob("*.json")
    assert json.loads(record.read_text("utf-8"))["findings"][0]["verdict"] == "livelocks"
    assert run("replay", "counterexamples").code == 0
    (page,) = Path("counterexamples").glob("m/*.md")
    assert "at the limit" not in page.read_text("utf-8")


def test_a_hang_at_a_limit_is_not_recorded() -> None:
    text = model("failover", THREE_CRASHES, ("expect holds", "expect Finishes blocks"))
    assert said(text, "record", engine=None)[0] == 3
    assert not list(Path().rglob("*.json"))


def test_a_recorded_hang_is_gone_if_only_a_limit_still_causes_it() -> None:
    text = model("failover", THREE_CRASHES, ("expect holds", "expect Finishes blocks"))
    text = text.replace("stops when group.done", "stops when true")
    assert said(text.replace("limit group", "when group"), "record", engine=None)[0] == 0
    Path("m.model").write_text(text, "utf-8")
    replayed = run("replay", "counterexamples")
    assert replayed.code == 1 and "now blocks only at a limit" in replayed.out
