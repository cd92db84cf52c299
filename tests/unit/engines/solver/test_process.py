"""No call of Z3 outlives a limit, a signal or its parent, and the next call works."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
from itertools import chain, count, repeat
from pathlib import Path
from unittest.mock import patch

import psutil
import pytest
import z3

import modelcheck
from modelcheck.checking.deciding import Deciding
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.core.results.proof_stop import Cutoff, ProofStop
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.process import client
from modelcheck.engines.solver.process.script import read, written
from modelcheck.engines.solver.queries import ask
from modelcheck.frontends.commands import file_cache
from modelcheck.support.deadline import Deadline, processor_time
from modelcheck.support.memory_watch import MemoryWatch
from tests.command import run

from .test_repeatable import pigeons
from .test_threads import PROVABLE
from .tokens import opened

ENDLESS = Path(__file__).with_name("models") / "endless_push.smt2"

posix_only = pytest.mark.skipif(os.name == "nt", reason="signals as POSIX has them")


def endless_push(options):
    solver = Incremental(options)
    solver.add(*z3.parse_smt2_file(str(ENDLESS)))
    solver.push()
    return solver


def running_solver():
    """Return the child process that the next call goes to."""
    assert Incremental(ProofOptions()).check() == z3.sat
    return psutil.Process(client.current_process()._child.pid)


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("reason", [Cutoff.TIME_UP, Cutoff.OUT_OF_MEMORY, Cutoff.STALLED])
def test_a_limit_ends_a_call_that_z3_cannot_interrupt(reason, monkeypatch):
    client.current_process().kill()
    child = running_solver()
    options = ProofOptions(work=2_000_000)
    if reason == Cutoff.TIME_UP:
        options = options.within(0.3)
    elif reason == Cutoff.OUT_OF_MEMORY:
        options = ProofOptions(work=2_000_000, most_bytes=40 << 20).watching_memory()
    else:
        monkeypatch.setattr(client, "_allowed_seconds", lambda _: 0.3)
    solver = endless_push(options)
    assert solver.check() == z3.unknown and solver.reason == reason
    assert not child.is_running()


@pytest.mark.slow
def test_a_solver_gets_its_scopes_and_assumptions_back_in_a_new_process():
    x = z3.Int("x")
    is_five, is_large = x == 5, x > 20
    solver = Incremental(ProofOptions())
    solver.add(x > 0)
    solver.push()
    solver.add(x == 7)
    assert solver.check(is_large) == z3.unsat
    solver.pop()
    solver.push()
    solver.add(x < 10)
    running_solver().kill()
    assert solver.check(is_five) == z3.sat and solver.values() == {"x": 5}
    running_solver().kill()
    assert solver.values() == {"x": 5}
    assert solver.check(is_large, x != 3) == z3.unsat and solver.core() == [is_large]
    solver.pop()
    assert solver.check(is_large) == z3.sat and solver.check(x < 0) == z3.unsat


def kill_solvers():
    for process in client._processes:
        process.kill()


@pytest.mark.slow
@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("program", ["/bin/false", "no such program", None])
def test_a_process_that_cannot_be_started_is_tried_once_and_named(monkeypatch, program):
    kill_solvers()
    starts, popen = [], subprocess.Popen

    def counted(command, **options):
        starts.extend(word for word in command if word == client._PROGRAM)
        return popen(command, **options)

    with monkeypatch.context() as patched:
        patched.setattr(subprocess, "Popen", counted)
        patched.setattr(sys, "executable", program)
        (result,) = modelcheck.prove(opened(LOCK), threads=2)
        text = " ".join(str(result).split())
    assert len(starts) == 1 and result.stopped == ProofStop(Cutoff.NOT_STARTED)
    assert f"could not be started with `{program}`" in text and "lemmas" not in text
    assert modelcheck.prove(opened(PROVABLE))


@posix_only
def test_a_process_that_is_killed_as_it_starts_is_started_again(monkeypatch):
    kill_solvers()
    client.release()
    popen, is_first = subprocess.Popen, chain([True], repeat(False))

    def starting(command, **options):
        return popen(["sh", "-c", "kill -9 $$"] if next(is_first) else command, **options)

    monkeypatch.setattr(subprocess, "Popen", starting)
    assert ask(pigeons(2), ProofOptions()).status == "unsat"


LOCK = """\
protocol Lock
sort Node
state
  server
    holder: Node? = none
  each Node
    inside: bool = false
action enter(n in Node)
  when server.holder == none
  server.holder := n
  n.inside := true
action leave(n in Node)
  when n.inside
  n.inside := false
  server.holder := none
invariant One
  forall a in Node, b in Node: a.inside and b.inside implies a == b
proof Any
  for any Node
  One by inference
"""


@pytest.mark.slow
@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("victim", [4, 5, 6, 9])
def test_a_solver_that_dies_during_inference_is_restarted(monkeypatch, victim):
    send, calls = client.SolverProcess._send, count(1)

    def killing(process, request):
        if next(calls) == victim:
            process._child.kill()
            process._child.wait()
        send(process, request)

    monkeypatch.setattr(client.SolverProcess, "_send", killing)
    assert modelcheck.prove(opened(LOCK), threads=1)
    assert next(calls) > victim


@pytest.mark.slow
def test_a_solver_that_keeps_dying_is_not_blamed_on_work(monkeypatch):
    monkeypatch.setattr(client.SolverProcess, "call_once", lambda *_: client.Ended.DIED)
    (result,) = modelcheck.prove(opened(LOCK), threads=1)
    assert result.goal_results[0].reason.endswith(Cutoff.DIED)


@pytest.mark.slow
@pytest.mark.usefixtures("here")
def test_a_pass_that_has_lacked_the_solver_is_not_cached(monkeypatch):
    Path("lock.model").write_text(f"{LOCK}check two\n  Node = 2\n  expect holds\n", "utf-8")
    start = Deciding.start

    def asking_in_vain(work):
        with patch.object(client.SolverProcess, "call_once", lambda *_: client.Ended.DIED):
            ask(pigeons(2), ProofOptions())
        start(work)

    kept = []
    monkeypatch.setattr(file_cache, "store", lambda *entry: kept.append(entry))
    with patch.object(Deciding, "start", asking_in_vain):
        assert run("check", "lock.model", "--cache", "cache").code == 0
    assert not kept
    assert run("check", "lock.model", "--cache", "cache").code == 0 and kept


def test_the_solver_uses_up_a_limit_on_processor_time():
    before = processor_time()
    options = ProofOptions(deadline=Deadline().within_processor_time(0.2))
    assert ask(pigeons(30), options).reason == Cutoff.TIME_UP
    assert processor_time() - before >= 0.2


HOST = """
import os, sys, z3
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.support.deadline import Deadline

told = []
def tell():
    if not told:
        told.append(print("in the call", flush=True))

assert Incremental(ProofOptions()).check() == z3.sat
solver = Incremental(ProofOptions(work=2_000_000, deadline=Deadline().interrupted_by(tell)))
solver.add(*z3.parse_smt2_file(sys.argv[1]))
solver.push()
try:
    solver.check()
except KeyboardInterrupt:
    print("goes on:", Incremental(ProofOptions()).check())
"""


@posix_only
@pytest.mark.slow
@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("name", ["SIGINT", "SIGKILL", "SIGTERM"])
def test_a_signal_to_the_host_ends_the_call(name, interruptible):
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    command = [sys.executable, "-c", HOST, str(ENDLESS)]
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as host:
        assert host.stdout.readline() == "in the call\n"
        (child,) = psutil.Process(host.pid).children()
        host.send_signal(getattr(signal, name))
        assert host.stdout.read() == ("goes on: sat\n" if name == "SIGINT" else "")
    for _ in range(300):
        try:
            if child.status() == psutil.STATUS_ZOMBIE:
                return
            child.wait(0.1)
        except psutil.TimeoutExpired:
            continue
        except psutil.NoSuchProcess:
            pass
        return
    child.kill()
    pytest.fail("the solver works on")


@pytest.fixture
def little_memory(monkeypatch, here):
    """The solver's process seems to have grown by 2 MB, whatever earlier tests have left."""

    def watch(limit, children):
        return MemoryWatch(limit, chain([0], repeat(2 << 20)).__next__)

    monkeypatch.setattr("modelcheck.engines.solver.options.MemoryWatch", watch)
    monkeypatch.setattr("modelcheck.support.memory_watch._resident", lambda: 0)
    Path("tokens.model").write_text(PROVABLE, "utf-8")


@pytest.mark.usefixtures("little_memory")
def test_a_proof_at_its_memory_limit_is_undecided_and_writes_its_reports():
    ran = run("prove", "tokens.model", "--memory", "1M", "--junit", "out.xml", "--format", "json")
    (proof,) = json.loads(ran.out)["files"][0]["proofs"]
    assert (ran.code, proof["stopped"]) == (3, Cutoff.OUT_OF_MEMORY)
    assert Cutoff.OUT_OF_MEMORY in Path("out.xml").read_text("utf-8")
    (result,) = modelcheck.prove("tokens.model", memory=1 << 20)
    assert (result.verdict, result.stopped) == (
        ProofVerdict.UNKNOWN,
        ProofStop(Cutoff.OUT_OF_MEMORY),
    )
    assert modelcheck.prove("tokens.model", memory=3 << 20)


@pytest.mark.usefixtures("little_memory")
def test_a_bounded_search_names_its_memory_limit():
    Path("tokens.model").write_text(f"{PROVABLE}stops when true\n", "utf-8")
    ran = run("prove", "tokens.model", "--bounded", "5000", "--memory", "1M")
    assert ran.code == 3 and "stopped by memory: 1M" in " ".join(ran.out.split())


def test_formulas_arrive_as_they_were():
    x, y = z3.Ints("x y")
    a, b = z3.Bool("é ü"), z3.Bool("s.节点!0")
    has = z3.Function("has", z3.IntSort(), z3.BoolSort())
    formulas = [
        z3.BoolVal(True),
        z3.And(z3.And(a, b), a == b),
        z3.AtMost(a, b, 1),
        z3.If(a, x / y, x % -3) == -x - (-(2**70)),
        z3.ForAll([x], has(x), qid="cut", patterns=[has(x)]),
        z3.BoolVal(False),
    ]
    arrived = read(written(formulas), z3.main_ctx())
    assert [formula.sexpr() for formula in arrived] == [formula.sexpr() for formula in formulas]


def test_a_quantifier_that_two_formulas_share_stays_one_term():
    x = z3.Int("x")
    shared = z3.ForAll([x], x * x >= 0)
    first, second = read(written([shared, z3.Not(shared)]), z3.Context())
    assert first.eq(second.arg(0))


NAMES = """\
protocol Names
sort {sort}
param {number}: int
state
  each {sort}
    n: int = 0
action up(m in {sort})
  when m.n < {number}
  m.n += 1
invariant Goal
  forall m in {sort}: forall i in 1..m.n: i <= {number} + {slack}
proof Any
  for any {sort}, {number}
  Goal by induction
"""


@pytest.mark.slow
@pytest.mark.parametrize(("sort", "number"), [("Real", "Array"), ("Int", "Seq"), ("String", "RNE")])
def test_a_name_of_the_model_may_be_one_of_smt_lib(sort, number):
    for slack, verdict in ((0, ProofVerdict.PROVED), (-1, ProofVerdict.VIOLATED)):
        (result,) = modelcheck.prove(opened(NAMES.format(sort=sort, number=number, slack=slack)))
        assert result.verdict is verdict


def test_text_that_the_child_prints_at_its_start_is_no_reply(tmp_path, monkeypatch):
    (tmp_path / "sitecustomize.py").write_text("print('hello', end='', flush=True)")
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    client.current_process().kill()
    assert Incremental(ProofOptions()).check() == z3.sat
