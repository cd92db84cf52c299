"""No broken design passes below a limit, and no correct goal is stopped. All are model-written."""

import json
import shutil
from pathlib import Path

import pytest

import modelcheck
from modelcheck.core.results.outcome import Verdict
from modelcheck.core.results.result import Status
from tests.command import run
from tests.loading import load

HERE = Path(__file__).parent

CASES = {
    "retry_with_backoff": (3, "steps 4 to 8 lead to a similar state"),
    "refined_endless_retry": (1, "Spec livelocks"),
    "impossible_after_six_faults": (1, "Recovers fails after 11 steps"),
    "premise_only_outside_the_assumption": (3, "never triggered"),
    "key_below_its_range": (3, "a key is below 1"),
    "goal_with_a_product": (0, "also holds without the limit"),
    "goal_for_each_window": (0, "also holds without the limit"),
    "view_change_retries_forever": (3, "Serves may livelock beyond the limit"),
    "finite_workload_as_a_limit": (3, "write `when` for `limit`"),
    "neighbour_outgrows_another_bound": (0, "not tried in full: Writer = 3"),
}
"""For each model: the exit code of its last check, and some words of the report."""

LARGE = list(CASES)[-3:]
STATUS = {0: Status.PASS, 1: Status.FAIL, 3: Status.UNDECIDED}
EACH_CASE = pytest.mark.parametrize(
    "name", [pytest.param(name, marks=[pytest.mark.nightly] * (name in LARGE)) for name in CASES]
)


def engine_for(name):
    return "native" if name in LARGE else "reference"


def last_check(path):
    return modelcheck.load(path).checks[-1].name


def checked(name, *edits, engine="reference"):
    """Return the result of a model in which each text is replaced by the one after it."""
    text = (HERE / f"{name}.model").read_text("utf-8")
    for old, new in zip(edits[::2], edits[1::2], strict=True):
        assert old in text
        text = text.replace(old, new)
    file = load(text, str(HERE / "edited.model"))
    return modelcheck.check(file, file.checks[-1].name, engine=engine)


def words(result):
    return " ".join(str(result).split())


@pytest.mark.slow
@EACH_CASE
def test_the_command_gives_the_verdict(name):
    path = HERE / f"{name}.model"
    ran = run("check", str(path), last_check(path), "--engine", engine_for(name))
    assert (ran.code, CASES[name][1] in " ".join(ran.both.split())) == (CASES[name][0], True)


@pytest.mark.nightly
@pytest.mark.parametrize("name", CASES)
def test_the_api_and_pytest_give_it_with_the_native_engine(name, project):
    for model in ("finishes_spec", name):
        path = Path(shutil.copy(HERE / f"{model}.model", project.path))
    code, check = CASES[name][0], last_check(path)
    assert modelcheck.check(path, check).status is STATUS[code]
    outcomes = project.runpytest(f"{path.name}::{check}").parseoutcomes()
    assert (outcomes.get("passed", 0), outcomes.get("failed", 0)) == ((0, 1) if code else (1, 0))


# --- rounds that grow longer ---

DOUBLED = "2 * client.backoff"


@pytest.mark.slow
@pytest.mark.parametrize(
    "edit",
    [
        (DOUBLED, "10 * client.backoff"),  # the graph has to get past a long wait
        (DOUBLED, "client.backoff + 1"),
        (DOUBLED, f"min({DOUBLED}, MAX)"),  # the bound is only an amount here
        ("action other_write", "fault other_write"),
    ],
    ids=lambda edit: edit[1],
)
def test_any_backoff_is_undecided_with_a_whole_retry(edit):
    result = checked("retry_with_backoff", *edit)
    trace = result["Writes"].trace
    assert result.status is Status.UNDECIDED
    on_loop = {step.action.name for step in trace.steps[trace.loop :]}
    assert on_loop == {"read", "other_write", "write", "wait"}


@pytest.mark.slow
def test_a_long_wait_that_ends_is_no_retry():
    # The pause is as long as the store is old, but the second attempt takes a lock.
    edits = ("action other_write\n", "action other_write\n  when client.backoff == 1\n")
    edits += ("client.pause   := client.backoff", "client.pause := 5 * store.version")
    result = checked("retry_with_backoff", *edits)
    assert result and not result["Writes"].without_limits.is_proved


@pytest.mark.slow
def test_a_ghost_of_another_property_hides_no_loop():
    edits = (DOUBLED, "1", "    done: bool", "    ghost tries: int = 0\n    done: bool")
    edits += ("  if v == store", "  client.tries += 1\n  if v == store")
    edits += ("check small", "liveness Tries\n  eventually client.tries > 0\ncheck small")
    assert checked("retry_with_backoff", *edits)["Writes"].is_refuted


@pytest.mark.slow
@pytest.mark.parametrize("name", list(CASES)[:3])
def test_a_run_beyond_the_limit_is_stored_and_shown(name, here):
    for model in ("finishes_spec", name):
        shutil.copy(HERE / f"{model}.model", here)
    ran = run("check", f"./{name}.model", "--format", "json", "--html", "report.html")
    results = json.loads(ran.out)["files"][0]["checks"][0]["properties"]
    (loop,) = (result["endless_loop"] for result in results if result["endless_loop"])
    assert loop["proved"] == (ran.code == 1) and (here / "report.html").exists()


# --- each kind of goal ---

FINISHES_THE_COPY = (
    "  if copy.version == source.version\n    copy.parts += 1\n  else\n"
    "    copy.version := source.version\n    copy.parts   := 0\n",
    "  copy.version := source.version\n  copy.parts += 1\n",
)


def test_the_liveness_of_a_refinement_is_proved_without_the_limit():
    result = checked("refined_endless_retry", *FINISHES_THE_COPY)
    assert result and "the liveness of `Spec` also holds without the limit" in words(result)


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["reference", "native"])
def test_a_hang_of_a_refinement_is_found_behind_one_at_the_limit(engine):
    edits = (*FINISHES_THE_COPY, "when copy.parts < 2", "when copy.parts < 2 and not copy.off")
    edits += ("    parts: 0..2 = 0", "    parts: 0..2 = 0\n    off: bool = false")
    edits += ("stops when copy.parts == 2", "fault fail\n  copy.off := true\nstops when true")
    edits += ("action new_version", "fair action new_version")
    result = checked("refined_endless_retry", *edits, engine=engine)
    assert result.status is Status.FAIL and result["Spec"].kind == "refines"
    assert result["Spec"].trace.mapped and "`Spec.Finishes`" in words(result)


def test_a_goal_is_proved_possible_after_any_number_of_faults():
    result = checked("impossible_after_six_faults", " and g.epoch < 6", "")
    assert result and "after any finite number of `depose` faults" in words(result)


def test_a_goal_that_is_not_proved_possible_is_undecided_after_finite_faults():
    result = checked("impossible_after_six_faults", "g.epoch < 6", "g.epoch * g.epoch >= 0")
    assert result.status is Status.UNDECIDED and "it stops `depose`" in words(result)


@pytest.mark.slow
def test_a_goal_behind_a_long_wait_is_not_called_out_of_reach():
    edits = ("fault depose finitely often", "action depose", "when not g.led and g.epoch < 6")
    edits += (
        "when not g.led and g.lag == 0",
        "  g.led := false",
        "  g.led := false\n  g.lag := 100 * g.epoch",
    )
    edits += ("stops when", "action wait\n  when g.lag > 0\n  g.lag -= 1\nstops when")
    edits += ("    led: bool = true", "    led: bool = true\n    lag: int = 0")
    assert checked("impossible_after_six_faults", *edits)


def test_a_goal_may_be_possible_only_while_the_source_pauses():
    text = (
        "protocol Queue\nparam MAX: int = 3\nstate\n  q\n    put: int = 0\n    got: int = 0\n"
        "action put\n  limit q.put < MAX\n  q.put += 1\n"
        "action get\n  when q.got < q.put\n  q.got += 1\n"
        "stops when true\nalways possible Drained\n  q.got == q.put\ncheck c\n  expect holds\n"
    )
    result = modelcheck.check(load(text), "c", engine="reference")
    assert result and result["Drained"].without_limits.is_proved


# --- premises and assumptions ---


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["reference", "native"])
def test_a_premise_counts_if_the_assumption_can_be_met_after_it(engine):
    name = "premise_only_outside_the_assumption"
    assert not checked(name, engine=engine)["Answered"].triggered
    heals = "action heal\n  net.split := false\n"
    heals += "fair action answer\n  when not net.split\n  client.waiting := false\nstops"
    assert checked(name, "stops", heals, engine=engine)


@pytest.mark.parametrize(("premise", "passes"), [("clock.now > 5", True), ("clock.now < 0", False)])
def test_a_premise_is_also_needed_if_only_a_proof_meets_the_assumption(premise, passes):
    line = f"if eventually always clock.now > 20 then {premise} ~> clock.now > 30"
    result = checked("goal_with_a_product", "forall k in 1..2: eventually clock.now >= 3 * k", line)
    assert result["Passes"].verdict is Verdict.HOLDS and bool(result) == passes


def test_a_premise_counts_if_the_assumption_is_met_after_it_only_beyond_the_limit():
    line = "if eventually always clock.now != 8 then clock.now == 1 ~> clock.now > 30"
    edits = ("forall k in 1..2: eventually clock.now >= 3 * k", line)
    edits += ("fair action tick\n", "fair action tick\n  when not clock.off\n")
    edits += ("    now: int = 0\n", "    now: int = 0\n    off: bool = false\n")
    edits += (
        "liveness",
        "action halt\n  when clock.now == 0\n  clock.off := true\nstops when true\nliveness",
    )
    assert checked("goal_with_a_product", *edits)


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["reference", "native"])
def test_the_liveness_of_a_refinement_needs_a_trigger(engine, here):
    text = (HERE / "premise_only_outside_the_assumption.model").read_text("utf-8")
    (here / "spec.model").write_text(text.replace("protocol Premise", "protocol Spec"))
    mapping = "net.split = net.split, client.waiting = client.waiting"
    claim = f'import "./spec.model" (Spec)\nrefines Spec with ({mapping}) and its liveness\n'
    text = text[: text.index("liveness")] + claim + "check small\n  expect holds\n"
    result = modelcheck.check(load(text), "small", engine=engine)
    assert result.status is Status.UNDECIDED and not result["Spec"].triggered


# --- constants that are computed ---


@pytest.mark.slow
@pytest.mark.parametrize(
    ("goal", "status"),
    [
        ("eventually clock.now >= 20 * k * k", Status.PASS),
        ("eventually clock.now == 7 * k + 1", Status.PASS),
        ("eventually clock.now - 9 * k >= 1", Status.PASS),
        ("eventually clock.now >= (sum j in 1..5: j)", Status.PASS),
        ("always eventually clock.now < 30 * k", Status.FAIL),
    ],
)
def test_a_computed_goal_has_the_verdict_of_the_one_that_is_written_out(goal, status):
    assert checked("goal_with_a_product", "eventually clock.now >= 3 * k", goal).status is status


# --- keys ---


@pytest.mark.parametrize(
    "edits",
    [
        ("[if log.head > 6 then 0 else log.head]", "[log.head]"),
        ("[log.head] := true", "[if log.head > 6 then 0 else log.head] := true"),
    ],
    ids=["in range", "written"],
)
def test_a_proof_needs_each_key_to_be_in_range_from_below(edits):
    result = checked("key_below_its_range", *edits)
    assert result["Done"].without_limits.is_proved == (edits[1] == "[log.head]")


APPENDS = """protocol Appends
param SLOTS: int = 2
sort Writer
type Slot = 1..SLOTS
state
  log
    next: int = 1
    used: map Slot to bool = false
  each Writer
    done: bool = false
    seen: bool = false
action append(w in Writer)
  when not w.done
  log.used[log.next] := true
  log.next += 1
  w.done := true
stops when true
invariant Marked
  forall i in Slot where i < log.next: log.used[i]
check c
  Writer = 2
  expect holds
"""

COUNTS_THREE = "action see(w in Writer)\n  when log.next == 3\n  w.seen := true\n"
TAKES_FROM_NOTHING = (
    "action take\n  when (count w in Writer: w.seen) == 3\n"
    "  log.next := first([i | i in 1..2 where log.next < 0])\n"
)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "code"),
    [
        ("", "", 0),
        ("1..SLOTS", "1..2", 0),
        (
            "stops when",
            COUNTS_THREE + "invariant Few\n  (count w in Writer: w.seen) < 3\nstops when",
            3,
        ),
        ("stops when", COUNTS_THREE + TAKES_FROM_NOTHING + "stops when", 3),
        ("log.used[log.next]", "log.used[if log.next == 3 then 0 else log.next]", 3),
    ],
    ids=["parameter", "number", "violation behind it", "error behind it", "key below"],
)
def test_a_neighbour_that_only_needs_more_keys_has_not_failed(old, new, code):
    result = modelcheck.check(load(APPENDS.replace(old, new)), "c", engine="reference")
    assert result.status is STATUS[code]


def test_a_neighbour_fails_if_its_keys_have_grown_and_are_too_few():
    text = APPENDS.replace("1..SLOTS", "1..size(Writer)").replace("param SLOTS: int = 2\n", "")
    text = text.replace("used[log.next] :=", "used[log.next + log.next div 3] :=")
    result = modelcheck.check(load(text), "c", engine="reference")
    assert result.status is Status.UNDECIDED and "key 4 is outside 1..3" in words(result)


TICKETS = """protocol Tickets
param MAX: int = 2
type Ticket = 1..MAX
state
  desk
    started: int = 0
    next: 1..MAX + 1 = 1
    seen: map Ticket to bool = false
    read: int? = none
    done: bool = false
action issue
  limit desk.started < MAX
  desk.started += 1
  desk.next += 1
  desk.seen[desk.next] := true
fair action read
  when desk.read == none and not desk.done
  desk.read := desk.started
fair action finish
  when desk.read is some(n)
  desk.read := none
  desk.done := (desk.seen[1] or n == 0)
stops when desk.done
liveness Done
  eventually desk.done
check c
  expect holds
"""


@pytest.mark.slow
@pytest.mark.parametrize("retries", [False, True])
def test_a_step_beyond_the_limit_that_needs_more_keys_stops_only_a_retry(retries):
    text = TICKETS.replace("desk.done := ", "desk.done := n == desk.started and ", int(retries))
    result = modelcheck.check(load(text), "c", engine="reference")
    assert result.status is (Status.UNDECIDED if retries else Status.PASS)
