"""Each row of the table in `checking/hangs/goal_verdicts.py`, and what reports say of it.

The designs are model-written. They stand for larger ones, so the proof without limits is off.
"""

import json
import textwrap

import pytest

import modelcheck
from modelcheck.checking.decide import decide
from modelcheck.checking.hangs import goal_verdicts
from modelcheck.checking.hangs.bounded import verdicts as bounded
from modelcheck.checking.hangs.loops import search as loops
from modelcheck.checking.hangs.recovery import fixed_round
from modelcheck.checking.options import CheckOptions
from modelcheck.core.results.outcome import PropertyResult, Verdict, holding_in
from modelcheck.core.results.phase import Phase
from modelcheck.core.results.reasons import NotRecovered
from modelcheck.core.results.result import Status
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.deadline import Deadline
from tests.command import run
from tests.loading import load

pytestmark = [pytest.mark.usefixtures("no_proof_without_limits"), pytest.mark.slow]

ELECTION = """protocol Election
param MAX: int = 2
state
  node
    term: int = 0
    leads: bool = false
fair action elect
  when not node.leads
  limit node.term < MAX
  node.term  += 1
  node.leads := true
fault depose finitely often
  node.leads := false
stops when true
liveness Leads
  eventually always node.leads
check c
  expect holds
"""
"""The faults use up every limit, so the search only finds a hang at the limit."""

CLOCK = """protocol Clock
param MAX: int = 2
state
  job
    now: int = 0
    done: bool = false
action tick
  limit job.now < MAX
  job.now += 1
fair action finish
  job.done := true
stops when true
invariant Forward
  job.now >= 0
liveness Done
  eventually job.done
check c
  expect holds
"""
"""The clock runs while the goal waits, so some run still waits at any limit."""

WINDOW = """protocol Window
param MAX: int = 2
state
  log
    head: int = 0
    copied: int = 0
fault append finitely often
  limit log.head < MAX
  log.head += 1
fair action copy
  when log.copied < log.head and log.head - log.copied <= 4
  log.copied += 1
stops when true
liveness CatchesUp
  eventually always log.copied == log.head
check c
  expect holds
"""
"""It has the bounded claim, also with `MAX = 3`, but hangs after five faults."""


def decided(text, *skipped, **more):
    options = CheckOptions(search=SearchOptions(engine="reference"), skipped=frozenset(skipped))
    return decide(load(text)["c"], options, **more)


@pytest.fixture
def checked(here):
    def command(text, *arguments):
        (here / "m.model").write_text(text)
        return run("check", "./m.model", "--engine", "reference", *arguments)

    return command


def words(ran):
    return " ".join(ran.out.split())


def entry_of(ran):
    (entry,) = json.loads(ran.out)["files"][0]["checks"]
    return entry, {result["name"]: result for result in entry["properties"]}


# --- holds within the limits ---


def test_a_goal_holds_after_any_faults_that_end_within_the_limit(checked):
    ran = checked(ELECTION)
    assert ran.code == 0 and ran.out.startswith("PASS  c  holds: ")
    claim = "`Leads` holds after any faults that end within the limit `node.term < MAX`"
    assert f"{claim}, with MAX = 2, for waits that begin within it" in words(ran)


@pytest.mark.nightly
def test_that_pass_has_its_data_its_phase_and_its_neighbour(checked):
    entry, results = entry_of(checked(ELECTION, "--format", "json"))
    within = results["Leads"]["within_limits"]
    assert results["Leads"]["verdict"] == "holds" and results["Leads"]["at_limit"] is None
    assert within["established"] and within["parameters"] == {"MAX": 2} and within["recovered"]
    decisions = {phase["name"]: phase["decided"] for phase in entry["stats"]["phases"]}
    assert decisions["bounded liveness"] == ["Leads holds"]
    assert {"traps", "loops", "recovery runs"} <= decisions.keys()
    assert [neighbour["raised"] for neighbour in entry["neighbours"]] == ["limit"]


@pytest.mark.nightly
def test_without_finite_faults_the_note_names_none(checked):
    ran = checked(ELECTION.replace("finitely often", "at most 2"))
    assert "`Leads` holds for waits that begin within the limit `node.term < MAX`" in words(ran)


def test_a_hang_that_needs_higher_numbers_fails_although_the_claim_is_true():
    check = load(WINDOW)["c"]
    claims = bounded.BoundedTurns(check, ["CatchesUp"], SearchOptions()).finish(Deadline())
    assert claims["CatchesUp"].verdict is Verdict.HOLDS
    assert decided(WINDOW).status is Status.FAIL


def test_the_random_runs_find_it_if_the_search_for_loops_does_not(monkeypatch):
    monkeypatch.setattr(loops, "LOOP_WORK", 0)
    result = decided(WINDOW)
    assert result.status is Status.FAIL
    assert {done.phase: done.decided for done in result.phases}[Phase.RECOVERY] == (
        "CatchesUp fails",
    )


@pytest.mark.nightly
def test_the_command_that_its_report_names_shows_that_run(checked, monkeypatch):
    monkeypatch.setattr(loops, "LOOP_WORK", 0)
    assert "reproduce: modelcheck trace m.model c CatchesUp" in checked(WINDOW).out
    assert "violated[liveness]: CatchesUp" in run("trace", "./m.model", "c", "CatchesUp").out


def test_a_run_that_does_not_recover_prevents_the_pass_and_no_other_runs_are_offered(
    checked, monkeypatch
):
    reason = NotRecovered(("depose",), 99, ("elect",))
    missed = fixed_round.Tested(
        PropertyResult("Leads", "liveness", Verdict.UNDECIDED, reason=reason)
    )
    monkeypatch.setattr(fixed_round, "tested_recovery", lambda *_: [missed])
    ran = checked(ELECTION)
    assert ran.code == 3 and "the run of Leads begins: depose" in ran.out
    assert "no failure in" not in ran.out


@pytest.mark.parametrize("phase", [Phase.LOOPS, Phase.RECOVERY])
@pytest.mark.parametrize("text", [ELECTION, CLOCK], ids=["bounded", "sampled"])
def test_no_goal_passes_without_the_loops_and_the_runs(text, phase):
    result = decided(text, phase)
    assert result.as_expected is None and not result.sampled_goals


@pytest.mark.parametrize("text", [ELECTION, CLOCK], ids=["bounded", "sampled"])
def test_no_goal_passes_if_the_time_ends_before_the_runs(text, monkeypatch):
    deadline, test = Deadline(), goal_verdicts.GoalVerdicts.test_recovery

    def late(self):
        deadline.cancel()
        test(self)

    monkeypatch.setattr(goal_verdicts.GoalVerdicts, "test_recovery", late)
    assert decided(text, deadline=deadline).as_expected is None


QUEUE = """protocol Queue
state
  job
    id: int = 0
    open: bool = false
action begin
  when not job.open
  limit job.id < 2
  job.id   += 1
  job.open := true
fair action end
  job.open := false
stops when true
liveness Ends
  job.open ~> not job.open
check c
  expect holds
"""
"""Its limit cannot be raised, but stops nothing while the goal waits."""


def test_a_goal_holds_if_no_waiting_run_meets_the_limit():
    result = decided(QUEUE)
    assert result.verdict == "holds" and result["Ends"].within_limits.is_established


@pytest.mark.parametrize(
    ("right", "wrong"),
    [
        ("  when not job.open\n", ""),
        ("stops when", "fault skip at most 9\n  limit job.id < 2\n  job.id += 1\nstops when"),
        ("job.open ~> not job.open", "eventually always not job.open"),
    ],
    ids=["an action", "a fault", "a goal that must stay"],
)
def test_but_not_if_one_may(right, wrong):
    assert decided(QUEUE.replace(right, wrong))["Ends"].verdict is not Verdict.HOLDS


# --- sampled ---


def test_only_the_liveness_property_is_called_sampled(checked):
    ran = checked(CLOCK)
    line = "SAMPLED  c  Done is only sampled; all else holds exhaustively: 6 states"
    assert ran.code == 0 and ran.out.startswith(line) and "1 sampled" in ran.out
    assert "random runs recovered" in words(ran) and "still waits at MAX = 8" in words(ran)


def test_nothing_is_concluded_from_a_sampled_goal():
    result = decided(CLOCK)
    assert result and (result.verdict, result.sampled_goals) == ("sampled", ["Done"])
    assert "Forward" in holding_in(result) and "Done" not in holding_in(result)
    assert result.neighbours


@pytest.mark.nightly
def test_json_junit_and_the_api_say_sampled(checked, here):
    entry, results = entry_of(checked(CLOCK, "--format", "json", "--junit", "r.xml"))
    assert (entry["status"], entry["verdict"], entry["complete"]) == ("pass", "sampled", True)
    assert (results["Done"]["verdict"], results["Forward"]["verdict"]) == ("sampled", "holds")
    within = results["Done"]["within_limits"]
    assert not within["established"] and within["run"] and within["recovered"]
    assert "Done is only sampled" in (here / "r.xml").read_text()
    assert "SAMPLED c" in repr(modelcheck.check(here / "m.model"))


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("expected", "code", "word"), [("Done holds", 0, "SAMPLED"), ("Done livelocks", 3, "UNDECIDED")]
)
def test_a_sampled_goal_meets_holds_and_refutes_nothing(expected, code, word, checked):
    ran = checked(CLOCK.replace("expect holds", f"expect {expected}"))
    assert ran.code == code and ran.out.startswith(f"{word}  c  Done is only sampled")


@pytest.mark.nightly
def test_it_is_named_beside_an_expected_failure(checked):
    text = CLOCK.replace("now >= 0", "now < 2").replace(
        "expect holds", "expect holds, Forward fails"
    )
    assert checked(text).out.startswith(
        "XFAIL  c  Forward fails after 2 steps; Done is only sampled"
    )


@pytest.mark.nightly
def test_larger_instances_claim_no_more_than_their_search(checked):
    out = words(checked(CLOCK, "--grow", "2s"))
    assert "also holds for MAX <=" in out
    assert "for `Done`, that only means that no hang was found within the limits" in out


@pytest.mark.nightly
def test_a_matrix_counts_a_sampled_cell_apart(here):
    (here / "m.model").write_text(CLOCK.replace("state\n", "axis FAST: bool = true\nstate\n", 1))
    out = run("matrix", "./m.model").out
    assert "0 of 2 cells hold, 2 are sampled" in out


@pytest.mark.nightly
def test_the_cache_repeats_the_verdict(tmp_path):
    options = CheckOptions(search=SearchOptions(cache=tmp_path))
    first, second = (decide(load(CLOCK)["c"], options) for _ in range(2))
    assert second.stats.cached and first["Done"] == second["Done"] and second.verdict == "sampled"


# --- undecided ---


@pytest.mark.nightly
def test_a_cycle_that_the_bounded_search_has_left_is_not_sampled(monkeypatch):
    left = {"Done": bounded.NotBounded("a cycle remains", may_hang=True)}
    monkeypatch.setattr(bounded.BoundedTurns, "finish", lambda *_: left)
    result = decided(CLOCK)
    assert result.status is Status.UNDECIDED and "a cycle remains" in repr(result)


@pytest.mark.nightly
def test_an_undecided_check_passes_with_the_lines_that_it_offers(checked):
    text = ELECTION.replace("state\n", "state\n  clock\n    now: int = 0\n")
    tick = "action tick\n  limit clock.now < MAX\n  clock.now += 1\n"
    text = text.replace("stops when", tick + "stops when")
    runs = "expect no failure in 2000 runs"
    assert f"replace the `expect` lines of this check with `{runs}`" in words(checked(text))
    assert checked(text.replace("expect holds", runs)).code == 0
    # With a second property, the search is worth keeping.
    text = text.replace(
        "liveness", "invariant Elected\n  node.leads implies node.term > 0\nliveness"
    )
    ran = checked(text)
    assert ran.code == 3 and "add `without Leads` to this check, and add:" in words(ran)
    start = ran.out.index("  check c_sampled")
    block = ran.out[ran.out.rindex("\n", 0, start) + 1 :].split("\n")[:3]
    pasted = text.replace("check c\n", "check c\n  without Leads\n")
    ran = checked(pasted + textwrap.dedent("\n".join(block)) + "\n")
    assert ran.code == 0 and "1 passed, 1 sampled" in ran.out
