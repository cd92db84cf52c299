"""Worker processes change only how long `check` and `matrix` take, whatever happens to them.

The order of events is forced with files: a check can wait until another has `begun`.
"""

from __future__ import annotations

import json
import os
import re
import signal
import sys
import time
from pathlib import Path

import pytest

import modelcheck
from modelcheck.engines.native import memory
from modelcheck.frontends.commands.parallel.transfer import decode, encode
from tests import corpus
from tests.command import run
from tests.forking import finish, run_forking, start
from tests.rendering import report

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux has workers")

COUNTER = """\
protocol Counter
param TOP: int = 3
state
  s
    x: 0..TOP = 0
action add
  when s.x < TOP
  s.x += 1
stops when true
invariant Small
  s.x < 5 or TOP > 100
check a
  expect holds
check b
  TOP = 6
  expect holds
check c
  TOP = 4
  expect holds
"""
ENDLESS = COUNTER.replace("check a\n", "check a\n  TOP = 2000000000\n")
MATRIX = COUNTER.replace("param TOP: int = 3", "axis TOP: 3..7 = 3")

DIED = "did not finish: its worker process died (signal 9)"

HOOKS = """
import time
from modelcheck.frontends.running.runner import Runner

def wait_for(path):
    while not os.path.exists(path):
        time.sleep(0.01)

def run_check(runner, file, name, original=Runner.run_check):
    is_repeated = os.path.exists(f"begun {name}")
    with open(f"begun {name}", "a") as log:
        print(os.getpid(), file=log)
    %s
    return original(runner, file, name)

Runner.run_check = run_check
"""


def before_each_check(*lines: str) -> str:
    return HOOKS % "\n    ".join(lines)


def wait_for(name: str) -> None:
    while not Path(name).exists():
        time.sleep(0.01)


def statuses(out: str) -> list[str]:
    return [" ".join(each) for each in re.findall(r"(?m)^(PASS|FAIL|UNDECIDED) +(\w+)", out)]


@pytest.fixture(autouse=True)
def _models(here: Path) -> None:
    for name, text in {"counter": COUNTER, "endless": ENDLESS, "matrix": MATRIX}.items():
        (here / f"{name}.model").write_text(text, "utf-8")


@pytest.mark.nightly
def test_only_the_first_unfinished_check_gets_a_smaller_instance_even_if_it_is_late() -> None:
    arguments = ("check", "counter.model", "--states", "3", "-j3")
    late = before_each_check('if name == "a": wait_for("waiting")') + (
        "from modelcheck.frontends.commands.parallel.turns import OrderedFlag as F\n"
        "F.is_set = lambda self, ask=F.is_set: open('waiting', 'w').close() or ask(self)"
    )
    ran = run_forking(*arguments, before=late)
    assert ran.out.count("smaller instance") == 1
    assert ran == run(*arguments)


@pytest.mark.nightly
@pytest.mark.parametrize(("checks", "forks"), [("ac", False), ("abc", True)])
def test_two_checks_of_a_small_model_need_no_workers(checks: str, forks: bool) -> None:
    as_shipped = "schedule._SMALL_MODEL_CHARACTERS = small_model"
    ran = run_forking("check", "counter.model", *checks, "-j2", before=as_shipped)
    assert len(statuses(ran.out)) == len(checks)
    assert Path("forked").exists() == forks


def test_a_worker_that_dies_costs_only_its_own_check() -> None:
    dying = before_each_check('if name == "b": os.kill(os.getpid(), 9)')
    # Without `b`, the invariant would seem to be a tautology.
    options = ("-j2", "--junit", "ci.xml", "--vacuity", "error")
    ran = run_forking("check", "counter.model", *options, before=dying)
    assert (ran.code, statuses(ran.out)) == (3, ["PASS a", "UNDECIDED b", "PASS c"])
    assert f"UNDECIDED  b  {DIED}" in ran.out
    assert ran.out.endswith("2 passed, 1 undecided in 0.0 s\n")
    assert DIED in Path("ci.xml").read_text("utf-8")


@pytest.mark.nightly
def test_a_death_is_in_json_and_sarif_and_keeps_an_earlier_verdict() -> None:
    dying = before_each_check(
        'if name == "b": original(runner, file, name)',
        'if name != "a": os.kill(os.getpid(), 9)',
    )
    options = ("-j2", "--format", "json", "--sarif", "ci.sarif")
    ran = run_forking("check", "counter.model", *options, before=dying)
    (file,) = json.loads(ran.out)["files"]
    assert {check["name"]: check["status"] for check in file["checks"]} == {
        "a": "pass",
        "b": "fail",
        "b (after its verdict)": "undecided",
        "c": "undecided",
    }
    assert ran.code == 1
    assert f"c: {DIED}" in Path("ci.sarif").read_text("utf-8")


def test_the_cell_of_a_dead_worker_is_undecided() -> None:
    dying = """
from modelcheck.frontends.commands import matrix
def cells_at(file, name, place, settings, original=matrix.cells_at):
    if place == ("7",):
        os.kill(os.getpid(), 9)
    return original(file, name, place, settings)
matrix.cells_at = cells_at
"""
    ran = run_forking("matrix", "matrix.model", "-j2", "--junit", "ci.xml", before=dying)
    assert re.search(r"TOP = 7\nholds .* undecided\n", ran.out)
    assert ran.out.endswith(
        "1 failed, 2 passed, 1 undecided in 0.0 s; 2 of 5 cells hold, 1 is undecided\n"
    )
    assert 'name="a with TOP = 7"' in Path("ci.xml").read_text("utf-8")


@pytest.mark.nightly
def test_a_death_in_the_search_for_repairs_is_undecided() -> None:
    dying = (
        "from modelcheck.frontends.commands import matrix\n"
        "matrix.terminal_runner = lambda *_, **__: os._exit(9)"
    )
    starter = corpus.ROOT / "modelcheck" / "frontends" / "starters" / "pipeline.model"
    ran = run_forking("matrix", str(starter), "-j2", before=dying)
    assert statuses(ran.out) == [f"UNDECIDED {name}" for name in modelcheck.load(starter)]
    assert ran.code == 3


@pytest.mark.nightly
def test_a_later_check_gives_up_its_memory_and_is_repeated() -> None:
    crowded = before_each_check(
        'if name == "b" and not is_repeated:',
        '    os.symlink(f"/proc/{os.getpid()}", "b lives")',
        '    held = b"x" * (400 << 20)',
        '    wait_for("never")',
        'while name == "a" and (not os.path.islink("b lives") or os.path.exists("b lives")):',
        "    time.sleep(0.01)",
    )
    arguments = ("check", "counter.model", "-j2", "--memory", "600M")
    assert run_forking(*arguments, before=crowded) == run(*arguments)
    assert len(Path("begun b").read_text("utf-8").split()) == 2


def test_a_worker_counts_the_memory_of_the_others_as_free(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(memory, "memory_left", lambda: 600)
    monkeypatch.setattr(memory, "_reclaimable", None)  # so that it is restored
    memory.count_as_available(lambda: 300, at_most=1000)
    assert memory.available_memory() == 900
    memory.count_as_available(lambda: 700, at_most=1000)
    assert memory.available_memory() == 1000


@pytest.mark.nightly
@pytest.mark.usefixtures("interruptible")
@pytest.mark.parametrize(
    "number", [signal.SIGINT, pytest.param(signal.SIGTERM, marks=pytest.mark.nightly)]
)
def test_a_signal_keeps_the_verdicts_of_later_checks_and_leaves_no_process(number: int) -> None:
    Path("later.model").write_text(re.sub(r"check (\w)", r"check \1\1", COUNTER), "utf-8")
    stuck = before_each_check('if name in ("a", "bb"): wait_for("never")')
    process = start("check", "counter.model", "later.model", "-j2", before=stuck)
    wait_for("begun bb")
    os.killpg(process.pid, number)
    ran = finish(process)
    assert (ran.code, statuses(ran.out)) == (128 + number, ["FAIL b", "PASS c", "PASS aa"])
    assert "3 not run" in ran.out
    with pytest.raises(ProcessLookupError):
        os.killpg(process.pid, 0)


@pytest.mark.nightly
def test_a_verdict_appears_at_once_and_workers_end_with_a_killed_command() -> None:
    stuck = before_each_check('if name != "a": wait_for("never")')
    process = start("check", "counter.model", "-j2", before=stuck)
    assert process.stdout.readline().startswith("PASS  a")
    process.kill()
    finish(process)  # returns only when no worker holds the pipes any more


@pytest.mark.nightly
def test_a_terminal_shows_the_progress_of_a_worker() -> None:
    import termios

    screen, terminal = os.openpty()
    termios.tcsetwinsize(terminal, (24, 100))
    process = start("check", "endless.model", "-j2", stderr=terminal)
    shown = b""
    while not re.search(rb"a: [1-9]\S* states, depth", shown):
        shown += os.read(screen, 1000)
    process.terminate()
    ran = finish(process)
    os.close(screen)
    os.close(terminal)
    assert Path("forked").exists()
    assert statuses(ran.out)[0] == "UNDECIDED a"


@pytest.mark.nightly
def test_no_check_starts_beside_a_long_search() -> None:
    before = before_each_check(
        "turns = runner.tried_smaller._turns",
        'while name == "b" and not turns.needs_all_cores(): time.sleep(0.01)',
    )
    before += """
from modelcheck.frontends.commands.parallel.pool import TaskPool
def dispatch(pool, original=TaskPool.dispatch):
    original(pool)
    if pool.inboxes[1].is_finished:
        open("c runs" if pool.is_running(2) else "c waits", "w").close()
        open("dispatched", "w").close()
TaskPool.dispatch = dispatch
"""
    process = start("check", "endless.model", "-j2", before=before)
    wait_for("dispatched")
    process.terminate()
    assert statuses(finish(process).out) == ["UNDECIDED a", "FAIL b"]
    assert not Path("c runs").exists()


@pytest.mark.nightly
@pytest.mark.parametrize(
    "trouble",
    [
        "def fork(): raise BlockingIOError\nos.fork = fork",
        "from modelcheck.frontends.commands.parallel import transfer as t\n"
        "t._arguments = lambda value: t._arguments(value)",
    ],
    ids=["no process", "a result too deep to send"],
)
def test_the_main_process_does_what_no_worker_can(trouble: str) -> None:
    arguments = ("check", "counter.model", "-j2")
    assert run_forking(*arguments, before=trouble) == run(*arguments)


@pytest.mark.nightly
def test_the_cells_of_a_matrix_run_in_workers() -> None:
    ran = run_forking("matrix", "matrix.model", "-j2")
    assert Path("forked").exists()
    assert "cells hold" in ran.out
    assert ran == run("matrix", "matrix.model")


@pytest.mark.nightly
@pytest.mark.parametrize("command", ["check", "matrix"])
def test_json_is_the_same_with_workers(command: str) -> None:
    def without_times(text: str) -> object:
        return json.loads(text, object_hook=lambda each: each | {"stats": None, "seconds": None})

    arguments = (command, "matrix.model", "--format", "json", "-j2")
    assert without_times(run_forking(*arguments).out) == without_times(run(*arguments).out)
    assert Path("forked").exists()


@pytest.mark.nightly
def test_workers_fill_and_read_the_cache_of_verdicts() -> None:
    arguments = ("check", "counter.model", "--cache", "verdicts", "-j2")
    assert "from the cache" not in run_forking(*arguments).out
    assert "3 from the cache" in run_forking(*arguments).out


@pytest.mark.nightly
def test_watching_uses_workers_after_the_first_round() -> None:
    process = start("check", "counter.model", "--watch", "-j2")
    next(line for line in process.stdout if line.startswith("Checked at"))
    assert not Path("forked").exists()
    Path("counter.model").write_text(COUNTER.replace("TOP = 6", "TOP = 2"), "utf-8")
    changed = next(line for line in process.stdout if line.startswith("changed"))
    process.terminate()
    finish(process)
    assert changed.startswith("changed  b: Small fails")
    assert Path("forked").exists()


@pytest.mark.nightly
def test_an_outcome_with_a_history_has_the_same_report_after_its_transfer() -> None:
    file = modelcheck.load(corpus.QUORUM_REGISTER)
    outcomes = (modelcheck.check(file, name) for name in reversed(list(file)))
    outcome = next(each for each in outcomes if each.verdict == "violated")
    received = decode(encode(outcome, file), file)
    assert received.check.span == outcome.check.span
    assert received.check.growth() == outcome.check.growth()
    (name, *_) = (each.name for each in outcome.results if each.kind == "linearizable")
    assert report(received, received[name]) == report(outcome, outcome[name])


def test_a_transferred_check_keeps_its_settings_and_can_be_resized() -> None:
    file = modelcheck.load(corpus.FENCED_LEADER)
    settings = modelcheck.Settings({"Node": 3}, budgets={"crash": 1})
    check = file.instance("fenced", settings, shown=["store.fence"])
    received = decode(encode(check, file), file)
    assert received.file is file and received.growth() == check.growth()
    assert received.resized({}).model.settings == check.model.settings
