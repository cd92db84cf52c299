"""A sampled check demands each goal once its faults have stopped, and weak runs do not pass."""

import json
import re
import shlex
import textwrap
from pathlib import Path

import pytest

import modelcheck
from modelcheck.core.results.result import Status
from modelcheck.engines.native.options import Hunting, SearchOptions
from modelcheck.support.limits import Limits
from tests.command import run
from tests.loading import load
from tests.searching import search_with_runs

pytestmark = pytest.mark.slow

HERE = Path(__file__).parent
LIMITS = HERE.parent / "limits"

CLOCKED = """protocol Clocked
param MAX: int = 5
param RESENDS: bool
state
  g
    now: int = 0
    sent: bool = false
    in_flight: bool = false
    done: bool = false
fair action tick
  limit g.now < MAX
  g.now += 1
fair action send
  when not g.done and not g.in_flight and (RESENDS or not g.sent)
  g.sent := true
  g.in_flight := true
fair action receive
  when g.in_flight
  g.in_flight := false
  g.done := true
fault drop finitely often
  when g.in_flight
  g.in_flight := false
stops when true
liveness Done
  eventually g.done
check repair
  RESENDS = true
  expect no failure in 200 runs
check bug
  RESENDS = false
  expect no failure in 200 runs
"""
"""No state repeats, since the clock goes on."""

REAL_AT_THE_END = """protocol RealAtTheEnd
state
  g
    epoch: int = 0
    led: bool = true
    wedged: bool = false
fault depose finitely often
  when g.led and g.epoch == 0
  g.led := false
  g.epoch := 1
fault wedge finitely often
  when not g.led
  g.wedged := true
fair action elect
  when not g.led and not g.wedged
  limit g.epoch < 1
  g.led := true
stops when true
liveness Served
  always eventually g.led
check c
  expect holds
"""
"""Without its second fault, the run of the hang still ends without a leader, but at the limit."""


def words(text):
    return " ".join(str(text).split())


def sampled(path, runs=200):
    """Return a model whose checks ask for random runs."""
    text = path.read_text("utf-8").replace("expect holds", f"expect no failure in {runs} runs")
    return load(text, str(path))


def test_a_hang_beside_a_clock_fails_and_its_command_repeats_it(here):
    (here / "m.model").write_text(CLOCKED)
    ran = run("check", "./m.model", "--seed", "3")
    assert ran.code == 1 and re.search(r"SAMPLED +repair .* \d+ runs recovered", ran.out)
    assert "Done livelocks; in recovery run" in ran.out
    (command,) = re.findall(r"reproduce: modelcheck (.*)", ran.out)
    again = run(*shlex.split(command))
    trace = ran.out[ran.out.index(" 0  init") : ran.out.index("violated[")]
    assert again.code == 1 and trace in again.out


@pytest.mark.nightly
def test_such_a_hang_is_recorded_and_has_a_page(here):
    expecting = "= false\n  expect Done fails in 200 runs"
    text = CLOCKED.replace("= false\n  expect no failure in 200 runs", expecting)
    (here / "m.model").write_text(text)
    assert run("record", "./m.model", "--into", "records").code == 0
    assert list((here / "records").rglob("bug.json"))
    assert run("replay", "records").code == 0
    assert run("check", "./m.model", "--html", "report.html").code == 0


@pytest.mark.nightly
def test_the_counts_are_the_same_with_more_threads_and_from_the_cache(here):
    (here / "m.model").write_text(CLOCKED.replace("200 runs", "3000 runs"))

    def counts(*options):
        ran = run("check", "./m.model", "repair", "--format", "json", *options)
        return json.loads(ran.out)["files"][0]["checks"][0]["sample"]["recovery"]

    first = counts("-j", "1", "--cache", "cache")
    assert first == counts("-j", "3") == counts("-j", "2", "--cache", "cache")
    assert first["recovered"] > 500 and (first["goals"], first["raised"]) == (["Done"], ["MAX"])


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("name", "status"),
    [
        ("assumed_repair", Status.PASS),
        ("assumed_bug", Status.FAIL),
        ("vacuous", Status.UNDECIDED),
        ("stays_repair", Status.PASS),
        ("stays_bug", Status.FAIL),
    ],
)
def test_each_form_of_a_goal_is_demanded(name, status):
    assert modelcheck.check(HERE / "forms.model", name).status is status


@pytest.mark.nightly
@pytest.mark.parametrize("name", ["prevote_resets_timer", "client_trusts_pong"])
def test_a_hang_of_three_nodes_fails_and_its_repair_passes(name):
    assert modelcheck.check(HERE / f"{name}.model", "bug").status is Status.FAIL
    assert modelcheck.check(HERE / f"{name}.model", "repair").verdict == "sampled"


# --- weak runs ---


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    ("old", "new", "why"),
    [
        ("  g.sent := true", "  limit g.now < 5\n  g.sent := true", "a limit or a bound has cut"),
        ("eventually g.done", "eventually g.done or g.now >= 0", "no run has had to meet"),
        ("stops when true", "stops when true\nalways possible Again\n  g.done", "cannot test"),
        ("  RESENDS = true\n", "  RESENDS = true\n  constraint g.now < 4\n", "within a constraint"),
    ],
)
def test_runs_that_say_too_little_are_undecided(old, new, why):
    result = modelcheck.check(load(CLOCKED.replace(old, new)), "repair")
    assert result.status is Status.UNDECIDED and why in words(result)


def test_an_assumption_that_holds_does_not_excuse_a_run_at_a_limit():
    text = CLOCKED.replace("now < MAX", "now < 5").replace("param MAX: int = 5\n", "")
    text = text.replace("  eventually g", "  if always eventually g.now >= 0 then eventually g")
    assert modelcheck.check(load(text), "bug").status is Status.UNDECIDED


def test_recovery_with_more_tries_than_the_design_has_is_no_pass():
    text = CLOCKED.replace("    sent: bool", "    tries: int = 0\n    sent: bool")
    text = text.replace(
        "  g.sent := true", "  when g.tries < MAX\n  g.tries += 1\n  g.sent := true"
    )
    text = text.replace("finitely often", "at most 5")
    result = modelcheck.check(load(text), "repair")
    assert result.status is Status.UNDECIDED and "the design itself reads `MAX`" in words(result)


@pytest.mark.nightly
def test_runs_without_a_fair_action_test_no_recovery():
    assert modelcheck.simulate(load(CLOCKED), "repair", weights={"send": 0}).recoveries is None


@pytest.mark.nightly
def test_a_run_that_only_higher_limits_can_replay_is_not_recorded(here):
    text = CLOCKED.replace(
        "    sent: bool", "    unused: map 0..MAX to bool = false\n    sent: bool"
    )
    text = text.replace("fair action tick\n", "fair action tick\n  when g.now < 14\n")
    expecting = "= false\n  expect Done fails in 200 runs"
    (here / "m.model").write_text(
        text.replace("= false\n  expect no failure in 200 runs", expecting)
    )
    assert "not recorded: bug" in run("record", "./m.model", "bug", "--into", "records").out


@pytest.mark.nightly
def test_a_premise_outside_the_assumption_is_no_goal_to_meet():
    result = modelcheck.check(
        sampled(LIMITS / "premise_only_outside_the_assumption.model"), "small"
    )
    assert result.status is Status.UNDECIDED


@pytest.mark.nightly
def test_a_refinement_is_a_gap():
    result = modelcheck.check(sampled(LIMITS / "refined_endless_retry.model"), "small")
    assert result.status is Status.UNDECIDED and "add `without Spec`" in words(result)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("is_own_limit", [True, False])
def test_a_budget_that_a_limit_cuts_short_is_a_gap(is_own_limit):
    text = (HERE / "budget_cut_short.model").read_text("utf-8")
    if not is_own_limit:
        boot = "action boot\n  limit node.boots < MAX\n  node.boots += 1\nfault crash"
        text = text.replace(
            "limit node.boots < MAX\n  node.boots  += 1", "when node.boots > 2 - node.copies"
        )
        text = text.replace("fault crash", boot)
    result = modelcheck.check(load(text), "deployed")
    assert result.status is Status.UNDECIDED and "`crash = 2`, because the limit" in words(result)


@pytest.mark.nightly
def test_the_report_names_a_fault_after_which_no_goal_was_due():
    late = "fault late at most 1\n  when g.done\n  g.sent := false\nstops when"
    result = modelcheck.check(load(CLOCKED.replace("stops when", late)), "repair")
    assert result and "faults after which no recovery was tested: late" in words(result)


# --- runs that end at a limit ---


def test_a_run_that_ends_at_a_limit_hides_no_violation():
    result = modelcheck.simulate(HERE / "violation_behind_a_limit.model", runs=5000)
    assert result.outcome["Small"].is_refuted


@pytest.mark.nightly
def test_nor_does_it_hide_a_hang_from_the_runs_beside_a_search():
    check = modelcheck.load(HERE / "hang_behind_one_at_a_limit.model")["hangs"]
    options = SearchOptions(limits=Limits(states=1), hunt=Hunting(after=0, runs=20_000))
    found = search_with_runs(check, options)["Done"]
    assert found.is_refuted and "wedge" in found.faults


@pytest.mark.nightly
@pytest.mark.parametrize("name", ["bug", "repair"])
def test_the_runs_beside_a_search_test_recovery(name):
    check = load(CLOCKED.replace("expect no failure in 200 runs", "expect holds"))[name]
    options = SearchOptions(limits=Limits(states=1), hunt=Hunting(after=0, runs=200))
    outcome = search_with_runs(check, options)
    assert outcome.as_expected is (False if name == "bug" else None)
    if name == "bug":
        origin = outcome["Done"].origin
        again = modelcheck.simulate(check.file, name, runs=origin.after, steps=origin.most_steps)
        assert origin.after and again.outcome["Done"].trace == outcome["Done"].trace


# --- what the report shows and offers ---


@pytest.mark.nightly
def test_the_offered_check_finds_a_hang_that_needs_more_faults_and_shows_it_briefly(here):
    text = (HERE / "more_nodes_need_more_faults.model").read_text("utf-8")
    (here / "m.model").write_text(text)
    stopped = run("check", "./m.model", "--states", "20000")
    offered = re.search(r"( +)check five_sampled like five\n(\1  .*\n)+", stopped.out)
    assert stopped.code == 3 and "crash = finite" in offered[0]
    (here / "m.model").write_text(text + textwrap.dedent(offered[0]))
    ran = run("check", "./m.model", "five_sampled")
    faults, calm = ran.out[: ran.out.index("violated[")].split("the faults end here")
    assert ran.code == 1 and "! crash" in faults and "!" not in calm and "alike:" in calm
    last = re.findall(r"(\d+)! crash", faults)[-1]
    assert f"no fault happens after step {last}" in ran.out and int(last) < 20


@pytest.mark.nightly
@pytest.mark.parametrize("name", ["informed_adversary", "slow_flapping"])
def test_a_search_finds_the_hangs_that_runs_are_documented_to_miss(name):
    text = (HERE / f"{name}.model").read_text("utf-8")
    assert modelcheck.check(load(text), "sampled").verdict == "sampled"
    searched = load(re.sub("expect no failure.*", "expect holds", text))
    assert modelcheck.check(searched, "sampled").status is not Status.PASS


def test_shrinking_does_not_trade_a_real_hang_for_a_shorter_one_at_a_limit():
    result = modelcheck.simulate(load(REAL_AT_THE_END), runs=200).outcome["Served"]
    assert result.is_refuted and "wedge" in result.faults
