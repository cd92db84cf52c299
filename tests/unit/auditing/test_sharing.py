"""Neither compiling mutants together nor using several processes changes a result."""

from __future__ import annotations

import json
import subprocess
import sys

import pytest

import modelcheck
from modelcheck.auditing.mutation import well_typed
from modelcheck.auditing.mutation.searcher import MutantSearcher
from modelcheck.auditing.report.json_output import record
from modelcheck.engines.native import engine

from .models import (
    DEPOSITS,
    POLLING,
    SEMAPHORE,
    STORE,
    TANK,
    VOTES,
    audited,
    changed,
)

ONLY_MUTANTS = {"strict": True, "max_faults": 0, "larger": 0}

# The bounds of `total` and `log` are inferred, and the initial state is chosen.
GROWING = """\
protocol Growing

state
  box
    total: int = 0
    log: seq of bool = []
    is_open: bool in bool

fair action add
  when box.total < 5 and box.is_open
  limit len(box.log) < 40
  box.total += 1
  box.log   += true

fair action open
  when not box.is_open
  box.is_open := true

stops when box.total == 5

invariant Short
  len(box.log) <= 30

always possible CanFill
  box.total == 5

liveness Fills
  eventually len(box.log) == 5

check small
  expect holds
"""


def results(audit: modelcheck.Audit) -> list[object]:
    """Everything that is known of each mutant, except the lengths of liveness traces."""
    return [
        (
            (each.mutant.line, each.mutant.description, each.verdict, each.errors, each.lost),
            [(v.name, v.verdict, v.verdict.value == "fails" and v.steps) for v in each.violations],
            each.larger and each.larger.sizes,
        )
        for each in audit.mutants
    ]


def assert_same_alone(monkeypatch, run_audit) -> modelcheck.Audit:
    together = run_audit()
    monkeypatch.setattr(well_typed, "can_be_switched", lambda _: False)
    assert results(together) == results(run_audit())
    return together


@pytest.mark.nightly
@pytest.mark.parametrize(
    "text", [GROWING, SEMAPHORE], ids=lambda e: e.split("protocol ")[1].split()[0]
)
def test_mutants_have_the_same_results_together_and_alone(monkeypatch, text):
    assert_same_alone(monkeypatch, lambda: audited(text, max_faults=0))


RISING = """\
protocol Rising

state
  gauge
    value: 0..2 = 0

action rise
  when gauge.value < 2
  gauge.value += 1

stops when true
"""


@pytest.mark.slow
def test_the_mutants_of_a_refinement_have_the_same_results_together_and_alone(
    monkeypatch, tmp_path
):
    (tmp_path / "rising.model").write_text(RISING, "utf-8")
    text = changed(
        TANK,
        ("\n\nstate", '\nimport "./rising.model" (Rising)\nstate'),
        (
            "invariant Safe\n  tank.level <= 2",
            "refines Rising with (gauge.value = tank.level mod 3)",
        ),
        ("stops when", "action drain\n  when tank.level == 3\n  tank.level := 0\n\nstops when"),
    )
    path = tmp_path / "tank.model"
    path.write_text(text, "utf-8")
    audit = assert_same_alone(monkeypatch, lambda: modelcheck.audit(path, **ONLY_MUTANTS))
    assert audit.broken_by("Rising")


# Each client reads or writes in one step, between its call and its return.
REGISTER = """\
protocol Cell

import "register.model" (Register)

sort Client

state
  store
    value: bool = false

linearizable cell: Register(Value = bool, first = false)

process client(c in Client)
  action begin_write
    call cell.write(true) by c
  action write
    store.value := true
    return by c
  action begin_read
    call cell.read() by c
  action read
    when store.value or not store.value
    return store.value by c

stops when true

check small
  Client = 2
  expect holds
"""

FEATURES = {
    "named rules and a channel": STORE,
    "symmetry and a crash": VOTES,
    "liveness and a fault": DEPOSITS,
    "a process": POLLING,
    "a history": REGISTER,
    "a control": f"{STORE}\ncheck unfenced\n  without fenced\n  expect NoStaleWrite fails\n",
}


@pytest.mark.nightly
@pytest.mark.parametrize("text", FEATURES.values(), ids=FEATURES)
def test_the_mutants_of_further_models_have_the_same_results_together_and_alone(monkeypatch, text):
    assert_same_alone(monkeypatch, lambda: audited(text, **ONLY_MUTANTS))


# The initial value does not fit the smallest inferred range, nor the last value the next one.
PREFILLED = """\
protocol Prefilled

state
  box
    total: int = 20

action add
  when box.total < 70
  when box.total > 0
  box.total += 20

stops when true

invariant Positive
  box.total > 0

check small
  expect holds
"""


@pytest.mark.slow
def test_a_bound_that_was_raised_for_a_constant_is_raised_again_in_shared_code():
    audit = audited(PREFILLED, max_faults=0, larger=0)
    harmless = [each for each in audit.mutants if each.mutant.line == 9]
    assert harmless and not any(each.errors for each in harmless)


def test_the_mutants_of_a_check_are_compiled_once(monkeypatch):
    compiled = []
    prepare = engine.prepare
    monkeypatch.setattr(engine, "prepare", lambda *given: compiled.append(1) or prepare(*given))
    assert len(audited(TANK).mutants) == 3
    assert len(compiled) == 3  # the protocol, its stronger properties, and all its mutants


@pytest.mark.slow
def test_mutants_that_the_resolver_rejects_together_are_searched_alone(monkeypatch):
    whole = results(audited(TANK))
    real = MutantSearcher.unshareable
    monkeypatch.setattr(
        MutantSearcher, "unshareable", lambda b, group: () if 0 in group else real(b, group)
    )
    assert results(audited(TANK)) == whole


# Workers are forked only from a process without threads, which pytest's is not.
IN_WORKERS = """\
import json, multiprocessing, os, signal, sys
import modelcheck
from modelcheck.auditing.report.json_output import record
from tests.reporters import StopWhen

def audit(event):
    most = 0

    def progress(at):
        nonlocal most
        workers = multiprocessing.active_children()
        most = max(most, len(workers))
        if at.stage == "types of mutants" and event == "kill" and workers:
            os.kill(workers[0].pid, signal.SIGKILL)
        return at.stage == "types of mutants" and event == "stop"

    try:
        reporter = StopWhen(progress)
        result = record(modelcheck.audit(sys.argv[1], threads=2, max_faults=0, reporter=reporter))
    except MemoryError as error:
        result = str(error)
    return most, len(multiprocessing.active_children()), result

print(json.dumps([audit(event) for event in ("none", "stop", "kill")]))
"""


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has workers")
def test_two_workers_give_the_same_result_and_always_end(tmp_path, request):
    path = tmp_path / "store.model"
    path.write_text(STORE, "utf-8")
    command = [sys.executable, "-c", IN_WORKERS, str(path)]
    runs = json.loads(
        subprocess.run(command, cwd=request.config.rootpath, capture_output=True, check=True).stdout
    )
    assert [(most, left) for most, left, _ in runs] == [(2, 0)] * 3
    finished, stopped, killed = (result for _, _, result in runs)
    assert finished == json.loads(json.dumps(record(modelcheck.audit(path, max_faults=0))))
    assert (stopped["verdict"], stopped["stopped"]) == ("undecided", True)
    assert killed == "a worker process was killed"
