"""A small check passes only after it has tried the instances that are larger by one."""

from __future__ import annotations

import json
import re
import textwrap
from pathlib import Path

import pytest

import modelcheck
from modelcheck.checking import neighbours
from modelcheck.core.results.result import Status
from modelcheck.engines.search import verdict_cache
from tests.command import run
from tests.loading import load

from .files import edited, path_of

CASES = {
    "fourth_node": (3, "but with Node = 4, OneLeader fails after 4 steps"),
    "second_crash_loses": (3, "but with machines.crash = 2, Durable fails after 3 steps"),
    "holds_only_because": (3, "but with Buyer = 3, NotOverbooked fails"),
    "second_reload": (0, "note: with reload = 2, there is a deadlock after 3 steps; see `"),
    "spare_member": (0, "note: with time_out = 2, there is a deadlock after 4 steps; see `"),
    "capacity_error": (3, "but with Node = 4, OneLeader fails after 6 steps"),
    "limit_one_too_low": (3, "but with MAX = 2, OneLeader fails after 2 steps"),
    "numbered_nodes": (3, "but with N = 4, OneLeader fails after 4 steps"),
    "second_crash_is_reported": (3, "but with MAX = 2, Durable fails after 3 steps"),
}
"""For each model: the exit code, and what the report says about a neighbour."""

AXIS = "sort Node\naxis FAST: bool = false"


def checked(file, name=None, **options):
    """Return the result of the named check, or of the first one."""
    return modelcheck.check(file, name or file.checks[0].name, engine="reference", **options)


def found(result):
    return {name: n.verdict.value for n in result.neighbours for name in n.change.numbers}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "engine"),
    [
        *((name, "reference") for name in CASES if name != "capacity_error"),  # it is too large
        *(pytest.param(name, "native", marks=pytest.mark.slow) for name in CASES),
    ],
)
def test_the_command_and_the_api_say_what_a_neighbour_breaks(name, engine):
    code, words = CASES[name]
    ran = run("check", str(path_of(name)), "--engine", engine)
    assert ran.code == code and words in ran.out
    result = modelcheck.check(path_of(name), engine=engine)
    assert bool(result) == (code == 0) and words in str(result)


@pytest.mark.slow
def test_pytest_agrees(project: pytest.Pytester):
    for name in CASES:
        (project.path / f"{name}.model").write_bytes(path_of(name).read_bytes())
    tested = project.runpytest("-rP")
    tested.assert_outcomes(passed=2, failed=7)
    for _, words in CASES.values():
        assert words in tested.stdout.str()


@pytest.mark.slow
@pytest.mark.parametrize("command", ["matrix", "trace"])
def test_other_commands_agree(here: Path, command):
    text = path_of("fourth_node").read_text("utf-8").replace("sort Node", AXIS)
    (here / "votes.model").write_text(text, "utf-8")
    ran = run(command, "votes.model", "three")
    assert ran.code == 3 and "Node = 4" in ran.both


def test_json_has_the_neighbours_and_the_budgets():
    ran = run("check", str(path_of("second_crash_loses")), "--engine", "reference", "--format=json")
    (check,) = json.loads(ran.out)["files"][0]["checks"]
    assert (check["status"], check["fault_budgets"]) == ("undecided", {"machines.crash": 1})
    assert check["as_expected"] is None
    assert [(n["raised"], n["verdict"], n["withholds_pass"]) for n in check["neighbours"]] == [
        ("member", "holds", False),
        ("default budget", "violated", True),
    ]


@pytest.mark.parametrize(
    ("name", "budget"),
    [("second_crash_loses", "machines.crash = 1"), ("second_reload", "reload = 1")],
)
def test_a_budget_of_a_module_or_of_the_model_is_in_the_result_line(name, budget):
    assert f"faults {budget}" in str(checked(edited(name))).split("\n\n")[0]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "count"),
    [("fourth_node", 2), ("second_crash_loses", 1), ("limit_one", 2), ("numbered_nodes", 2)],
)
def test_each_offered_block_restores_the_pass(name, count):
    ran = run("check", str(path_of(name)), "--engine", "reference")
    blocks = re.findall(r"^  (?:check|axiom) .*\n(?:    .*\n)+", ran.out, re.MULTILINE)
    assert len(blocks) == count
    for block in blocks:
        assert modelcheck.check(edited(name, added=textwrap.dedent(block)), engine="reference")


def test_no_axiom_is_offered_that_another_check_would_violate():
    five = "check five\n  Node = 5\n  expect OneLeader fails\n"
    text = str(checked(edited("fourth_node", added=five), "three"))
    assert "check three_node_4 like three" in text and "axiom" not in text


def test_no_lines_are_offered_for_settings_that_the_file_does_not_have(here: Path):
    text = path_of("fourth_node").read_text("utf-8").replace(">= 2", ">= QUORUM")
    (here / "votes.model").write_text(text + "param QUORUM: int = 3\n", "utf-8")
    ran = run("check", "votes.model", "-D", "QUORUM=2", "--engine", "reference")
    assert ran.code == 3 and "violated[invariant]" in ran.out and "like three" not in ran.out


def test_trace_names_the_command_that_shows_the_run_of_a_neighbour():
    ran = run("trace", str(path_of("fourth_node")), "--engine", "reference")
    assert "three OneLeader -D Node=4" in ran.out and "no trace" not in ran.out


def test_a_report_for_ci_has_the_budgets(here: Path):
    run("check", str(path_of("second_reload")), "--engine", "reference", "--junit", "out.xml")
    assert "Node = 2, faults reload = 1" in (here / "out.xml").read_text("utf-8")


def test_the_offered_command_shows_the_violation():
    (neighbour,) = checked(modelcheck.load(path_of("fourth_node"))).neighbours
    ran = run(*neighbour.command.split()[1:], "--engine", "reference")
    assert ran.code == 1 and "OneLeader" in ran.out


def test_a_budget_that_the_check_states_is_the_users_own():
    result = checked(
        edited("second_crash_loses", "Node = 2", "Node = 2\n  faults machines.crash = 1")
    )
    assert result and "with machines.crash = 2, Durable fails" in str(result)


@pytest.mark.slow
def test_the_picture_of_a_goal_says_nothing_of_another_instance(here: Path):
    text = path_of("second_reload").read_text("utf-8")
    goal = "reachable Loads\n  exists n in Node: n.loading\n"
    (here / "it.model").write_text(text + goal, "utf-8")
    ran = run("trace", "it.model", "two", "Loads", "--keep-going", "--svg", "it.svg")
    assert "with reload = 2" in ran.both
    assert "reload = 2" not in (here / "it.svg").read_text("utf-8")


def test_a_comment_accepts_the_size():
    comment = "check three  # audit(check-too-small): there are always three"
    result = checked(edited("fourth_node", "check three", comment))
    assert result and not result.neighbours


def test_the_failure_of_another_design_or_size_states_nothing():
    ruled = edited(
        "fourth_node",
        "when voter.voted_for",
        "once: when voter.voted_for",
        added="check twice like three\n  Node = 4\n  without once\n  expect OneLeader fails\n"
        "check five\n  Node = 5\n  expect OneLeader fails\n",
    )
    assert checked(ruled, "three").status is Status.UNDECIDED


@pytest.mark.parametrize(
    "lines",
    ["scenario\n    vote(n1, n1)", "expect Five fails"],
    ids=["scenario", "unreachable goal"],
)
def test_a_check_that_requires_no_property_does_not_replace_a_neighbour(lines):
    goal = "reachable Five\n  size(Node) == 3 or exists n in Node: size(n.votes) == 5\n"
    file = edited("fourth_node", added=f"{goal}check four\n  Node = 4\n  {lines}\n")
    assert found(checked(file, "three")) == {"Node": "violated"}


@pytest.mark.parametrize(
    ("settings", "verdict"), [("QUORUM = 1", "violated"), ("ROUNDS = 1", "stated")]
)
def test_a_failure_that_does_not_need_the_size_states_nothing_about_it(settings, verdict):
    file = edited(
        "fourth_node",
        ">= 2",
        ">= QUORUM",
        added="param QUORUM: int = 2\nparam ROUNDS: int = 2\n"
        f"check four\n  Node = 4, {settings}\n  expect OneLeader fails\n",
    )
    assert found(checked(file, "three")) == {"Node": verdict}


def test_an_axiom_on_the_parameter_of_a_budget_is_respected():
    def reloads(added):
        return edited("second_reload", "at most 1", "at most F", added="param F: int = 1\n" + added)

    assert found(checked(reloads("")))["F"] == "violated"
    assert found(checked(reloads("axiom One\n  F <= 1\n"))) == {"Node": "holds"}


POOL = """\
protocol Pool
sort Client
state
  pool
    free: 0..4 = 4
  each Client
    held: 0..3 = 0
    done: bool = false
  clock
    beats: int = 0
fair action take(c in Client)
  when not c.done and c.held < 3 and pool.free > 0
  pool.free -= 1
  c.held += 1
fair action finish(c in Client)
  when c.held == 3
  pool.free += 3
  c.held := 0
  c.done := true
fair action beat
  limit clock.beats < 2
  clock.beats += 1
liveness Served
  eventually forall c in Client: c.done
check one
  Client = 1
  expect holds
"""


def test_a_hang_at_a_limit_counts_if_it_is_a_trap():
    result = checked(load(POOL))
    assert result.status is Status.UNDECIDED and "with Client = 2, Served blocks" in str(result)


TICKETS = """\
protocol Tickets
sort Client
state
  counter
    next: int = 0
  each Client
    is_served: bool = false
fair action serve(c in Client)
  when not c.is_served
  limit counter.next < 2
  counter.next += 1
  c.is_served := true
stops when forall c in Client: c.is_served
liveness Served
  eventually forall c in Client: c.is_served
check two
  Client = 2
  expect holds
"""


@pytest.mark.usefixtures("no_proof_without_limits")
def test_a_hang_that_only_a_limit_causes_does_not_count():
    result = checked(load(TICKETS))
    assert result and found(result) == {"Client": "undecided"}


@pytest.mark.parametrize(("quorum", "verdict"), [(">= 2", "violated"), (">= 3", "undecided")])
def test_a_range_that_is_too_small_for_one_more_member_is_no_failure_and_hides_none(
    quorum, verdict
):
    text = path_of("fourth_node").read_text("utf-8").replace(">= 2", quorum)
    text = text.replace("  each Node\n", "  room\n    voters: 0..3 = 0\n  each Node\n")
    tally = "action tally\n  when forall n in Node: n.voted_for == none\n"
    result = checked(load(f"{text}{tally}  room.voters := size(Node)\n"))
    assert found(result) == {"Node": verdict} and bool(result) == (verdict == "undecided")
    assert ("not tried in full: Node = 4 (a limit or a type" in str(result)) == bool(result)


def test_a_deadlock_counts_beside_a_range_that_is_too_small():
    stuck = edited(
        "second_reload",
        "  each Node\n",
        "  room\n    loads: 0..1 = 0\n  each Node\n",
        added="action tally\n  when forall n in Node: n.stale\n  room.loads := size(Node)\n",
    )
    assert "with reload = 2, there is a deadlock" in str(checked(stuck))


def test_a_parameter_is_raised_through_the_one_that_it_follows():
    file = edited(
        "limit_one", "param MAX: int = 1", "param TERMS: int = 2\nparam MAX: int = TERMS - 1"
    )
    assert found(checked(file)) == {"Node": "holds", "TERMS": "violated"}
    assert not checked(file)


def test_numbered_members_may_be_the_keys_of_maps():
    text = path_of("numbered_nodes").read_text("utf-8").replace("each Node", "all")
    text = re.sub(r"(voted|votes): ", r"\1: map Node to ", text)
    result = checked(load(re.sub(r"(\w)\.(voted|votes)", r"all.\2[\1]", text)))
    assert result.status is Status.UNDECIDED and found(result) == {"N": "violated"}


def test_a_limit_that_no_run_reaches_is_not_raised():
    file = edited("limit_one", "when not n.leads", "when registry.term == 0")
    assert found(checked(file, settings={"MAX": 2})) == {"Node": "holds"}


def test_a_bound_of_the_design_gets_a_note():
    result = checked(edited("limit_one", "limit registry", "when registry"))
    assert result and "note: with MAX = 2, OneLeader fails after 2 steps; see `" in str(result)


@pytest.mark.slow
def test_a_limit_that_only_a_neighbour_reaches_is_raised_with_it():
    result = checked(edited("neighbours_slow"))
    assert result and set(found(result).values()) == {"holds"} and "note" not in str(result)


def test_a_failure_behind_such_a_limit_is_reported_with_both_numbers():
    text = path_of("limit_one").read_text("utf-8").replace("Node = 2", "Node = 1")
    result = checked(load(text))
    assert "but with Node = 2 and MAX = 2, OneLeader fails after 2 steps" in str(result)
    (block,) = re.findall(r"^  check .*\n(?:    .*\n)+", str(result), re.MULTILINE)
    assert modelcheck.check(load(text + textwrap.dedent(block)), engine="reference")


@pytest.mark.parametrize("engine", ["reference", pytest.param("native", marks=pytest.mark.slow)])
@pytest.mark.parametrize(("budget", "is_used_up"), [(1, True), (2, False), (3, False)])
def test_a_budget_that_a_limit_cuts_short_is_a_gap(budget, is_used_up, engine):
    text = path_of("second_crash_is").read_text("utf-8").replace("epoch < MAX", "epoch < 1")
    result = modelcheck.check(load(text.replace("crash = 2", f"crash = {budget}")), engine=engine)
    gap = f"not examined: `crash = {budget}`, because the limit `store.epoch < 1` stops it"
    assert bool(result) == is_used_up and (gap in str(result)) != is_used_up
    assert f"not tried in full: crash = {budget + 1}" in str(result)


RECOVERY = """\
protocol Recovery
state
  server
    up: bool = true
    epoch: int = 0
    copies: 0..3 = 3
fault crash at most 3
  when server.up and server.copies > 0
  server.up := false
  server.copies -= 1
action recover
  when not server.up
  limit server.epoch < 1
  server.epoch += 1
  server.up := true
stops when true
invariant Durable
  server.copies > 0
check three_crashes
  expect holds
"""


def test_the_limit_of_another_action_can_cut_a_budget_short():
    result = checked(load(RECOVERY))
    assert not result and "`crash = 3`, because the limit `server.epoch < 1`" in str(result)
    assert checked(load(RECOVERY.replace("copies > 0\n  server.up", "copies > 1\n  server.up")))
    assert checked(load(RECOVERY.replace("_crashes", "_crashes  # audit(check-too-small): meant")))


def test_no_axiom_is_offered_that_the_default_of_a_parameter_would_violate():
    text = path_of("limit_one").read_text("utf-8").replace("int = 1", "int = 2")
    text = text.replace("Node = 2", "Node = 2, MAX = 1") + "check one\n  Node = 1\n  expect holds\n"
    report = str(checked(load(text)))
    assert "check two_max_2 like two" in report and "axiom" not in report


def test_a_budget_is_no_gap_if_the_limit_stops_only_other_steps():
    file = edited(
        "second_crash_is",
        "when store.copies > 0",
        "when store.epoch == 0",
        added="action renew\n  limit store.epoch < MAX\n  store.epoch += 1\n",
    )
    result = checked(file)
    assert result and result.reached_limits


@pytest.mark.slow
@pytest.mark.parametrize("threads", [1, 3])
def test_a_neighbour_is_searched_beyond_the_states_while_that_is_little_work(threads, monkeypatch):
    def larger():
        file = edited("neighbour_of_half")
        return found(modelcheck.check(file, "repaired", threads=threads))["File"]

    assert larger() == "holds"
    monkeypatch.setattr(neighbours, "WORK", 0)
    assert larger() == "too large"


def test_a_neighbour_that_is_too_large_is_named(monkeypatch):
    monkeypatch.setattr(neighbours, "_MOST_STATES_OF_REFERENCE", 70)
    result = checked(edited("fourth_node"))
    assert result and "not tried in full: Node = 4 (too large)" in str(result)


def test_a_large_check_has_no_neighbours(monkeypatch):
    monkeypatch.setattr(neighbours, "MOST_STATES", 63)
    assert not checked(edited("fourth_node")).neighbours


def test_a_failure_has_no_neighbours():
    assert not checked(edited("fourth_node", "Node = 3", "Node = 4")).neighbours


@pytest.mark.slow
def test_the_neighbours_are_cached_with_the_check(here: Path, monkeypatch):
    arguments = ("check", str(path_of("fourth_node")), "--cache", str(here / "cache"), "-j1")
    assert run(*arguments).code == 3
    stored = []
    monkeypatch.setattr(verdict_cache, "store", lambda *entry: stored.append(entry))
    again = run(*arguments)
    assert again.code == 3 and CASES["fourth_node"][1] in again.out and not stored
