"""The kinds of designs in which a loop is found, and those in which none may be."""

import os
import subprocess
import sys
from textwrap import dedent

import pytest

from modelcheck.checking.hangs.loops import search
from modelcheck.checking.hangs.loops.find import may_loop
from modelcheck.core.model.settings import Settings
from tests.loading import load

from .looping import growth_of, hidden_loop, loop_of, searched


def retry(
    state="",
    begin="",
    abort="",
    *,
    limit="g.epoch < MAX",
    epoch="0..MAX",
    more="",
    goal="eventually g.done",
):
    """Return a design in which each attempt may be aborted, and only a limit ends the aborts.

    Semicolons separate the further lines of the state and of the actions.
    """

    def indented(lines, depth):
        return "".join(" " * depth + line.strip() + "\n" for line in lines.split(";") if line)

    return (
        "protocol Retry\nparam MAX: int = 3\nparam PATIENCE: int = 0\n"
        f"state\n  g\n    epoch: {epoch} = 0\n    ready: bool = false\n    done: bool = false\n"
        + indented(state, 4)
        + "fair action begin\n  when not g.ready\n"
        + indented(f"{begin}; g.ready := true", 2)
        + "fair action commit\n  when g.ready\n  g.done := true\n"
        + f"action abort\n  when g.ready and not g.done\n  limit {limit}\n"
        + indented(f"{abort}; g.ready := false; g.epoch += 1", 2)
        + dedent(more)
        + f"\nstops when true\nliveness Done\n  {goal}\ncheck c\n  expect holds\n"
    )


def loop_in(text):
    check = load(text)["c"]
    assert may_loop(*searched(check))
    return loop_of(check)


@pytest.mark.parametrize("epoch", ["0..2", "int"])
def test_a_literal_limit_hides_a_loop_too(epoch):
    assert growth_of(loop_in(retry(limit="g.epoch < 2", epoch=epoch))) == {"g.epoch": 1}


def test_a_limit_may_count_down():
    text = retry("left: 0..MAX = MAX", abort="g.left -= 1", limit="g.left > 0")
    assert growth_of(loop_in(text)) == {"g.epoch": 1, "g.left": -1}


@pytest.mark.slow
def test_a_countdown_that_the_design_reads_does_not_pass_its_end():
    text = retry(
        "left: 0..MAX = MAX",
        abort="g.left -= 1",
        limit="g.left > 0",
        more="fair action give_up\n  when g.left == 0\n  g.done := true",
    )
    assert loop_in(text) is None


GROWING = {
    "log": ("items: seq of int = []", "g.items += g.epoch", "true"),
    "log with a capacity": ("items: seq of 0..MAX up to MAX = []", "g.items += g.epoch", "true"),
    "log that is read": (
        "items: seq of int = [0]",
        "g.items += g.epoch + 1",
        "last(g.items) == g.epoch and g.items[g.epoch + 1] >= first(g.items)",
    ),
    "log that is cut": ("items: seq of int = []", "g.items += 7", "empty(g.items[g.epoch + 1..])"),
    "log that is searched": (
        "items: seq of int = []",
        "g.items += g.epoch",
        "forall e in g.items: e < g.epoch",
    ),
    "queue": (
        "items: seq of int = [0]",
        "g.items := rest(g.items) ++ [g.epoch + 1, g.epoch + 1]",
        "g.epoch + 1 not in g.items",
    ),
    "set": ("items: set of int = {}", "g.items += g.epoch", "g.epoch not in g.items"),
    "bag": ("items: bag of bool = {}", "g.items += true", "false not in g.items"),
}


@pytest.mark.parametrize(("state", "update", "condition"), GROWING.values(), ids=GROWING)
def test_a_collection_may_grow_with_the_counter(state, update, condition):
    growth = growth_of(loop_in(retry(state, f"when {condition}", update)))
    assert growth["g.items"] == growth["g.epoch"] > 0


@pytest.mark.parametrize("kind", ["seq of int = []", "set of int = {}"])
def test_a_growing_collection_may_be_in_a_map(kind):
    text = retry(f"items: map bool to {kind}", abort="g.items[true] += g.epoch")
    assert growth_of(loop_in(text)) == {"g.epoch": 1, "g.items[true]": 1}


def test_the_limit_may_be_on_the_length_of_a_queue():
    text = retry(
        "items: seq of bool = []", abort="g.items += true", limit="len(g.items) < 2", epoch="int"
    )
    assert growth_of(loop_in(text)) == {"g.epoch": 1, "g.items": 1}


def test_a_loop_is_unproved_if_the_design_sums_a_growing_collection():
    condition = "when (sum e in g.items: e) >= 0"
    found = loop_in(retry("items: seq of int = []", condition, "g.items += g.epoch"))
    assert not found.loop.is_proved


@pytest.mark.parametrize("item", [0, 7])
def test_a_loop_is_unproved_if_the_design_overwrites_an_item_of_a_growing_log(item):
    overwrite = f"g.items[g.epoch + 1] := {item}"
    assert not loop_in(retry("items: seq of int = [0]", overwrite, "g.items += 0")).loop.is_proved


def test_a_ghost_may_be_a_map_from_the_counter():
    text = retry("ghost aborted: map 0..MAX to bool = false", abort="g.aborted[g.epoch] := true")
    assert growth_of(loop_in(text)) == {"g.epoch": 1}


@pytest.mark.parametrize("attempts", [10, 1000])
def test_a_design_that_gives_up_beyond_the_limit_has_no_loop(attempts):
    assert loop_in(retry(abort=f"g.done := g.epoch == {attempts}")) is None


def test_a_design_that_gives_up_when_its_log_is_long_has_no_loop():
    abort = "g.items += true; g.done := len(g.items) == 500"
    assert loop_in(retry("items: seq of bool = []", abort=abort)) is None


def test_reach_is_not_cut_off_at_the_old_bound():
    reached = "reach(n in {0}: {min(n + 1, g.epoch)})"
    assert loop_in(retry(abort=f"g.done := 6 in {reached}")) is None


def test_a_ghost_that_the_goal_depends_on_is_kept():
    state = "ghost aborts: int = 0; ghost enough: bool = false"
    abort = "g.aborts += 1; g.enough := g.aborts > 5"
    assert loop_in(retry(state, abort=abort, goal="eventually g.done or g.enough")) is None


@pytest.mark.parametrize("first", [1, 4])
def test_a_comprehension_is_not_cut_off_at_the_old_bound(first):
    abort = f"g.done := len([n | n in {first}..g.epoch]) > 5"
    assert loop_in(retry(abort=abort)) is None


def test_a_threshold_beyond_the_limit_need_not_end_the_loop():
    found = loop_in(retry("late: bool = false", abort="g.late := g.epoch > 30"))
    assert growth_of(found) == {"g.epoch": 1}


# --- the design mentions the bound of its limit ---


def test_a_goal_that_names_the_bound_is_not_missed_by_going_beyond_it():
    assert loop_in(retry(goal="eventually always g.done or g.epoch == MAX")) is None


def test_an_unproved_loop_must_not_depend_on_the_bound_either():
    parts = ("items: seq of int = []", "when (sum e in g.items: e) >= 0", "g.items += g.epoch")
    assert loop_in(retry(*parts, goal="eventually always g.done or g.epoch == MAX")) is None
    rescue = "fair action rescue(e in 0..MAX)\n  when e > 3\n  g.done := true"
    assert loop_in(retry(*parts, more=rescue)) is None


def test_an_action_over_the_values_of_the_counter_is_not_outrun():
    rescue = "action rescue(e in 0..{})\n  when e == g.epoch\n  g.done := true"
    for bound in ("MAX", "3"):
        more = rescue.format(bound) + "\nfair one of rescue"
        assert loop_in(retry(limit=f"g.epoch < {bound}", more=more)) is None


def test_the_settings_of_the_check_are_kept():
    file = load(retry(abort="g.done := PATIENCE > 0 and g.epoch == PATIENCE"))
    assert loop_of(file["c"]) is not None
    assert loop_of(file.instance("c", Settings({"PATIENCE": 9}))) is None


def test_a_parameter_is_recognised_under_the_settings_of_the_check():
    file = load(retry(goal="eventually always g.done or g.epoch == MAX * PATIENCE"))
    assert loop_of(file["c"]) is not None
    assert loop_of(file.instance("c", Settings({"PATIENCE": 1}))) is None


# --- cost ---


def test_a_check_that_reaches_no_limit_needs_no_search():
    assert not may_loop(*searched(load(retry(abort="g.done := true"))["c"]))


@pytest.mark.slow
def test_a_check_that_reaches_no_limit_does_not_import_the_search(tmp_path):
    path = tmp_path / "retry.model"
    path.write_text(retry(abort="g.done := true"))
    script = (
        "import sys, modelcheck.frontends.cli as cli\n"
        "code = cli._run(['check', sys.argv[1], '--engine', 'reference'])\n"
        "sys.exit(code or 'modelcheck.checking.hangs.loops.search' in sys.modules)"
    )
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    subprocess.run([sys.executable, "-c", script, path], check=True, env=environment)


def test_a_runtime_error_ends_the_matter():
    assert not may_loop(*searched(load(retry(epoch="0..1"))["c"]))


def test_the_budget_of_work_ends_the_search(monkeypatch):
    monkeypatch.setattr(search, "LOOP_WORK", 1)
    monkeypatch.setattr(search, "PROOF_WORK", 1)
    assert loop_in(retry()) is None


def cached_loop(text, folder):
    return hidden_loop(*searched(load(text)["c"]), folder)


def test_a_search_that_found_nothing_is_not_repeated(tmp_path, monkeypatch):
    text = retry(abort="g.done := g.epoch == 10")
    assert cached_loop(text, tmp_path) is None
    monkeypatch.setattr(search, "Examination", lambda *_: pytest.fail("searched again"))
    assert cached_loop(text, tmp_path) is None


def test_the_cache_does_not_take_a_number_for_the_parameter_with_its_value(tmp_path):
    goal = "eventually always g.done or g.epoch == {}"
    assert cached_loop(retry(goal=goal.format("MAX")), tmp_path) is None
    assert cached_loop(retry(goal=goal.format("3")), tmp_path) is not None
