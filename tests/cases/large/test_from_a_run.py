"""`--from` searches on from the end of a scenario or a record, and never passes because of that."""

from __future__ import annotations

import json
import shutil
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from attrs import evolve

import modelcheck
from modelcheck.checking.from_a_run import counting_given_steps
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.core.results.progress import NOTHING
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.core.results.start import Start
from modelcheck.core.results.trace import Trace
from modelcheck.engines.native.options import Hunting
from modelcheck.engines.reference.confirm import confirmed
from modelcheck.engines.reference.replay import replay
from modelcheck.frontends.browse.server import Server
from modelcheck.report.checks.summary import remarks
from tests.command import run
from tests.loading import load, load_once
from tests.searching import plain_search

LEASE = Path(__file__).with_name("deep_lease.model")
FIRST = Start("scenario-1")
SMALL = ("-D", "MAX=3", "--engine", "reference")

engines = pytest.mark.parametrize("engine", ["reference", "native"])


def calls(trace):
    return [step.action.call(step.arguments) for step in trace.steps]


@pytest.mark.slow
@engines
def test_the_trace_begins_with_the_given_steps(engine):
    outcome = plain_search(load_once(LEASE)["half"], engine=engine, start=FIRST)
    found = outcome["InOrder"]
    assert calls(found.trace) == [*calls(outcome["scenario-1"].trace), "compact", "write(n2)"]
    assert (found.steps, found.shortest, outcome.as_expected) == (11, False, False)
    confirmed(outcome.check.model, found)


@pytest.mark.slow
def test_the_budgets_carry_over_and_every_end_of_the_scenario_is_a_start():
    check = load_once(LEASE)["half"]
    outcome = plain_search(check, start=Start("scenario-2"), keep_going=True)
    assert dict(outcome.stats.enabled)["expire"] == 0
    assert len(outcome["scenario-2"].scenario.ends) == 9
    assert outcome["Handed"].steps == 4


@pytest.mark.slow
@pytest.mark.parametrize("command", ["check", "simulate"])
def test_finding_nothing_is_undecided_and_says_where_the_search_began(command):
    ran = run(command, str(LEASE), "safe", "--from", "scenario-1", "-D", "MAX=3")
    assert ran.code == 3
    assert "only runs that begin with the 3 steps of scenario-1 were tried" in ran.out


@pytest.mark.slow
def test_a_search_from_there_neither_reads_nor_writes_the_cache(tmp_path):
    command = ("check", str(LEASE), "safe", *SMALL, "--cache", str(tmp_path), "--format", "json")
    entries = []
    for extra in (["--from", "scenario-1"], [], ["--from", "scenario-1"]):
        entries += json.loads(run(*command, *extra).out)["files"][0]["checks"]
    assert [(entry["status"], entry["cached"]) for entry in entries] == [
        ("undecided", False),
        ("pass", False),
        ("undecided", False),
    ]
    assert entries[0]["from"] == {"name": "scenario-1", "steps": 3, "exhausted": True}


@pytest.mark.slow
def test_only_the_rest_of_a_random_run_is_shortened():
    ran = run("simulate", str(LEASE), "half", "--from", "scenario-1")
    assert ran.code == 1
    assert "InOrder fails after 11 steps" in ran.out and "release(n1)" in ran.out
    assert "half --from scenario-1" in ran.out


@pytest.mark.slow
def test_random_runs_beside_the_search_begin_there_too():
    hunt = Hunting(after=0, runs=200)
    outcome = plain_search(load_once(LEASE)["half"], start=FIRST, hunt=hunt)
    confirmed(outcome["InOrder"].model_of_trace(outcome.check.model), outcome["InOrder"])


def test_progress_reports_count_the_given_steps():
    so_far = evolve(NOTHING, violated=(PropertyResult("P", "invariant", Verdict.FAILS, 3),))
    assert counting_given_steps([Trace((), (None, None))], so_far).violated[0].steps == 5


def test_a_search_from_there_that_is_stopped_says_what_to_try():
    ran = run("check", str(LEASE), "safe", "--from", "scenario-1", *SMALL, "--states", "20")
    assert ran.code == 3 and "try `modelcheck simulate` with `--from`" in ran.out


@pytest.mark.slow
def test_a_search_goes_on_from_a_record(tmp_path):
    shutil.copy(LEASE, tmp_path)
    assert run("record", LEASE.name, "witness", cwd=tmp_path).code == 0
    (record,) = (str(path.relative_to(tmp_path)) for path in tmp_path.rglob("*.json"))
    several = run("check", LEASE.name, "--from", record, cwd=tmp_path)
    assert several.code == 2 and f"{record}:Handed" in several.both
    ran = run("check", LEASE.name, "half", "--from", f"{record}:Handed", cwd=tmp_path)
    assert ran.code == 1 and f"the 3 steps of {record}:Handed" in ran.out
    other = run("check", LEASE.name, "-D", "MAX=1", "--from", f"{record}:Handed", cwd=tmp_path)
    assert other.code == 2 and "cannot follow" in other.both


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("check", "given", "verdict"),
    [("half", 9, "InOrder fails after 11 steps"), ("safe", 3, "no violation found after")],
)
def test_the_page_of_browse_says_where_the_search_began(monkeypatch, check, given, verdict):
    answers = []

    def serve(server, answer, _is_over):
        server.server_close()
        answers.append(answer)

    monkeypatch.setattr(Server, "serve", serve)
    ran = run("browse", str(LEASE), check, "--from", "scenario-1", "--no-open", "--seconds", "600")
    page = answers[0]("run", urlsplit(ran.out.split()[0]).query)
    assert verdict in page
    assert f"only runs that begin with the {given} steps of scenario-1 were tried" in page


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (["--from", "scenario-1"], "name one of `half`, `known` or `safe`"),
        (["--from", "half"], "no check has a scenario `half`"),
        (["safe", "--from", "scenario-2"], "it has `scenario-1`"),
        (["--from", "none.json"], "no such file"),
        (["--from", "scenario-2", "--grow", "1"], "cannot be combined with `--grow`"),
    ],
)
def test_a_start_that_is_not_clear_is_rejected(arguments, message):
    ran = run("check", str(LEASE), *arguments, "--engine", "reference")
    assert ran.code == 2 and message in ran.both


DOOR = """\
protocol Door
state
  s
    stage: 0..4 = 0
fair action advance
  when s.stage < 2
  s.stage += 1
fair action bounce
  when s.stage >= 2
  s.stage := 5 - s.stage
liveness Passed
  eventually s.stage == 1
liveness Never
  eventually s.stage == 4
liveness Returns
  always eventually s.stage == 0
reachable Middle
  s.stage == 1
check given
  scenario
    advance, advance
check impossible
  scenario
    bounce
"""


@engines
def test_what_the_given_steps_have_met_is_not_reported_as_missed(engine):
    outcome = plain_search(load(DOOR)["given"], engine=engine, start=FIRST)
    assert outcome["Passed"].verdict is outcome["Middle"].verdict is Verdict.UNDECIDED
    hang = outcome["Returns"]
    assert hang.is_refuted and calls(hang.trace)[:2] == ["advance", "advance"]
    assert replay(outcome.check.model, hang.trace) is None
    assert outcome["Never"].is_refuted and outcome["Never"].steps == 2


TURNS = """\
protocol Turns
sort Node
state
  each Node
    phase: 0..2 = 0
fair action go(n in Node)
  when n.phase < 2
  n.phase += 1
stops when true
liveness Enters
  forall n in Node: eventually n.phase == 1
liveness Leaves
  forall n in Node: eventually n.phase == 2
invariant NotBoth
  exists n in Node: n.phase < 2
check live
  Node = 2
  without NotBoth
  expect holds
  scenario
    go(n1), go(n1)
check safe
  Node = 2
  expect holds
  scenario
    go(n1), go(n1)
"""


def test_a_goal_that_one_member_has_passed_is_not_missed_because_another_has_not():
    outcome = plain_search(load(TURNS)["live"], engine="reference", start=FIRST)
    assert outcome.as_expected is None
    assert outcome["Enters"].reason is UndecidedReason.NEEDS_GIVEN_STEPS
    assert outcome["Leaves"].reason is UndecidedReason.FROM_A_RUN


@pytest.mark.slow
def test_a_goal_that_was_passed_does_not_end_the_random_runs(tmp_path):
    (tmp_path / "turns.model").write_text(TURNS.replace("fair action", "action"))
    arguments = ("--from", "scenario-1", "--without", "Leaves")
    ran = run("simulate", "turns.model", "safe", *arguments, cwd=tmp_path)
    assert ran.code == 1 and "NotBoth fails after 4 steps" in ran.out
    assert "`Enters` was not checked" in ran.out and "Enters held" not in ran.out


FORK = """\
protocol Fork
state
  s
    at: 0..4 = 0
fair action left
  when s.at == 0
  s.at := 1
fair action right
  when s.at == 0
  s.at := 2
fair action spin
  when s.at == 2 or s.at == 3
  s.at := 5 - s.at
action finish
  when s.at == 2
  s.at := 4
stops when true
liveness Done
  eventually s.at == 4
invariant Low
  s.at != 3
check it
  expect {}
  scenario
    right
"""


@pytest.mark.parametrize(
    ("expected", "of_whole_search", "from_there"),
    [
        ("Done fails", True, True),
        ("Done blocks", True, None),  # only after `left`
        ("Done livelocks", False, None),
        ("Low fails", True, True),
        ("Low fails in 1 step", False, None),
        ("Low fails in 2 steps", True, None),
        ("Low fails in 3 steps", False, False),
        ("Low fails, distinct 99", False, None),
    ],
)
def test_what_only_a_whole_search_can_tell_is_undecided(expected, of_whole_search, from_there):
    check = load(FORK.format(expected))["it"]
    assert plain_search(check, engine="reference").as_expected is of_whole_search
    outcome = plain_search(check, engine="reference", start=FIRST)
    assert outcome.as_expected is from_there
    is_explained = "only a search from the initial states" in "".join(remarks(outcome))
    assert is_explained or from_there is not None


RETRIES = """\
protocol Retries
state
  s
    tries: int = 0
    done: bool = false
    stuck: bool = false
fair action retry
  when not s.done and not s.stuck
  limit s.tries < 3
  s.tries += 1
fair action finish
  when s.tries == 9
  s.done := true
fault jam at most 1
  when s.tries == 2
  s.stuck := true
stops when true
liveness Done
  eventually s.done
check it
  scenario
    retry
"""


@pytest.mark.parametrize("engine", ["reference", pytest.param("native", marks=pytest.mark.slow)])
def test_a_hang_at_a_limit_does_not_hide_a_real_one(engine):
    outcome = plain_search(load(RETRIES)["it"], engine=engine, start=FIRST)
    assert outcome["Done"].is_refuted and calls(outcome["Done"].trace) == ["retry", "retry", "jam"]
    assert replay(outcome.check.model, outcome["Done"].trace) is None


def test_a_scenario_that_cannot_be_followed_fails():
    outcome = plain_search(load(DOOR)["impossible"], start=FIRST)
    assert outcome.as_expected is False and outcome["scenario-1"].is_refuted


@pytest.mark.slow
def test_the_functions_begin_where_the_commands_do():
    of_file = modelcheck.check(LEASE, start="scenario-2", states=100, engine="reference")
    assert [outcome.began.steps for outcome in of_file.outcomes.values()] == [4]
    of_check = modelcheck.check(load_once(LEASE)["half"], start="scenario-1")
    sampled = modelcheck.simulate(LEASE, "half", start="scenario-1")
    assert of_check["InOrder"].steps == sampled.outcome["InOrder"].steps == 11
    with pytest.raises(ValueError, match="start"):
        modelcheck.check(LEASE, "half", start="scenario-1", grow=1)
