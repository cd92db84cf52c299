"""Whatever ends a search from outside: no hang, no crash, no verdict that was not earned."""

from __future__ import annotations

import random
import signal
import subprocess
import sys
import time
from pathlib import Path

import psutil
import pytest

from tests.samples import Sample

resource = pytest.importorskip("resource")

pytestmark = pytest.mark.slow

ROOT = Path(__file__).resolve().parents[5]
TWO_PHASE = ROOT / "benchmarks" / "search" / "models" / "twophase.model"
COMMAND = [sys.executable, "-m", "modelcheck", "check"]
LARGE = [*COMMAND, str(TWO_PHASE), "n9", "--symmetry", "off"]
SMALL = [*COMMAND, str(TWO_PHASE), "n4"]
_LONG_SECONDS = 120
_MORE_ADDRESSES = 60 << 20
"""Enough to compile and search `SMALL` with an empty cache, and far too little for `LARGE`."""
_SEARCHING = 200 << 20
"""A process with so much memory is inside its search."""


def run(*command: str, addresses: int | None = None) -> tuple[int, str, str]:
    """Exit code and both outputs."""

    def limit() -> None:
        assert addresses is not None
        resource.setrlimit(resource.RLIMIT_AS, (addresses, addresses))

    done = subprocess.run(
        command,
        capture_output=True,
        text=True,
        timeout=_LONG_SECONDS,
        preexec_fn=limit if addresses is not None else None,
    )
    return done.returncode, done.stdout, done.stderr


@pytest.mark.nightly
def test_a_small_budget_of_memory_ends_it_honestly() -> None:
    code, out, err = run(*LARGE, "--memory", "50M", "--disk", "off")
    assert (code, err) == (3, "")
    # The covering search decides the invariant, but not the count that the check expects.
    assert out.startswith("UNDECIDED  n9  Consistent holds; stopped by memory: 50M; at least ")
    assert "`modelcheck explain does-not-finish` says what to try" in out


@pytest.mark.nightly
def test_seconds_end_it_inside_a_level() -> None:
    code, out, err = run(*LARGE, "--seconds", "0.3", "-j", "1")
    assert (code, err) == (3, "")
    assert "stopped by seconds: 0.3; at least " in out


def addresses_of_the_engine() -> int:
    """The address space of a process that has only imported the engine and LLVM, in bytes."""
    text = (
        "import psutil, modelcheck.engines.native.engine; print(psutil.Process().memory_info().vms)"
    )
    _, out, _ = run(sys.executable, "-c", text)
    return int(out)


_COMPILES_WITH_MORE_AND_MORE_ADDRESSES = """
import resource, sys, psutil
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.jit import object_code

functions, level, *parts = sys.argv[1:]
text = "".join(f"define i64 @f{i}(i64 %x) {{ ret i64 %x }}\\n" for i in range(int(functions)))
used = psutil.Process().memory_info().vms
_, hard = resource.getrlimit(resource.RLIMIT_AS)
for mebibytes in range(1, 100):
    resource.setrlimit(resource.RLIMIT_AS, (used + (mebibytes << 20), hard))
    try:
        object_code(text, int(level), parts)
    except OutOfMemory:
        continue
    sys.exit(0)
sys.exit("it was never compiled")
"""


@pytest.mark.ci_cases(1)
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux enforces the limit")
@pytest.mark.parametrize("arguments", ["0 1 search", "0 1 walk", "2000 0", "500 2"])
def test_the_compiler_does_not_abort_for_lack_of_addresses(arguments: str) -> None:
    program = _COMPILES_WITH_MORE_AND_MORE_ADDRESSES
    assert run(sys.executable, "-c", program, *arguments.split()) == (0, "", "")


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
@pytest.mark.parametrize("threads", ["1", "2"])
def test_scarce_addresses_end_it_honestly(threads: str) -> None:
    most = addresses_of_the_engine() + _MORE_ADDRESSES
    code, out, err = run(*LARGE, "-j", threads, "--disk", "off", addresses=most)
    assert code == 3, (out, err)
    assert "stopped by memory" in out
    assert "PASS" not in out
    assert "smaller instance" not in out + err  # there is no room to compile one
    code, out, err = run(*SMALL, "-j", threads, addresses=most)
    assert code == 0, (out, err)


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
def test_an_audit_forks_no_workers_where_addresses_are_limited() -> None:
    text = (
        "import os, sys; from modelcheck.frontends.cli import entry_point\n"
        "os.register_at_fork(after_in_parent=lambda: os.write(2, b'forked'))\n"
        "sys.exit(entry_point())"
    )
    audit = [sys.executable, "-c", text, "audit", str(TWO_PHASE), "n4", "-j", "2"]
    expected, _, err = run(*audit)
    assert "forked" in err
    code, _, err = run(*audit, addresses=4 << 30)
    assert (code, err) == (expected, "")


@pytest.mark.skipif(sys.platform != "linux", reason="reads /proc")
def test_where_addresses_are_limited_a_thread_takes_little_more_than_its_stack() -> None:
    text = (
        "import psutil; from modelcheck.engines.native.threads import start_threads\n"
        "before = psutil.Process().memory_info().vms\n"
        "pool = start_threads(4, 'test')\n"
        "print(psutil.Process().memory_info().vms - before)"
    )
    _, out, _ = run(sys.executable, "-c", text, addresses=4 << 30)
    assert int(out) < 32 << 20


_FAILS_WITH_SOME_ADDRESSES_LEFT = """
import pkgutil, resource, sys, psutil
from modelcheck.frontends.cli import entry_point
from modelcheck.engines.native import engine

def fail(*_):
    _, hard = resource.getrlimit(resource.RLIMIT_AS)
    resource.setrlimit(resource.RLIMIT_AS, (psutil.Process().memory_info().vms + left, hard))
    raise kind("the subject", "the reason")

left = int(sys.argv.pop()) << 20
kind = pkgutil.resolve_name(sys.argv.pop())
engine.prepare = fail
sys.exit(entry_point())
"""


@pytest.mark.ci_cases(1)
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux enforces the limit")
@pytest.mark.parametrize(
    ("kind", "mebibytes", "expected", "message"),
    [
        ("builtins:SystemError", 24, 3, "out of memory"),
        ("builtins:SystemError", 1000, 70, "this is a bug"),
        ("builtins:AssertionError", 24, 70, "this is a bug"),
        ("modelcheck.engines.native.compiler:BadIR", 24, 70, "this is a bug"),
        ("modelcheck.engines.proving.bounded:NotARun", 24, 70, "this is a bug"),
        ("modelcheck.engines.proving.solver_trace:Disagreement", 24, 70, "this is a bug"),
    ],
)
def test_an_error_is_no_bug_when_the_addresses_are_used_up(
    kind: str, mebibytes: int, expected: int, message: str
) -> None:
    command = [sys.executable, "-c", _FAILS_WITH_SOME_ADDRESSES_LEFT, "check", str(TWO_PHASE), "n4"]
    code, _, err = run(*command, kind, str(mebibytes), addresses=4 << 30)
    assert code == expected
    assert message in err
    assert kind.partition(":")[2] in err


@pytest.mark.ci_cases(1)
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux enforces the limit")
@pytest.mark.parametrize("command", ["prove", "check"])
def test_no_room_to_load_llvm_is_no_bug(command: str) -> None:
    arguments = [sys.executable, "-m", "modelcheck", command, str(TWO_PHASE), "--memory", "2G"]
    code, _, err = run(*arguments, addresses=180 << 20)
    assert code == 3 and "out of memory" in err and "a bug" not in err


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("command", ["check", "simulate"])
def test_a_full_disk_is_no_success(command: str) -> None:
    full = Path("/dev/full")
    if not full.exists():
        pytest.skip("there is no /dev/full")
    arguments = {"check": ["n4"], "simulate": ["n4", "--runs", "10", "--seed", "1"]}[command]
    with full.open("w") as lost:
        done = subprocess.run(
            [sys.executable, "-m", "modelcheck", command, str(TWO_PHASE), *arguments],
            stdout=lost,
            stderr=subprocess.PIPE,
            text=True,
            timeout=_LONG_SECONDS,
        )
    assert done.returncode == 3
    assert "cannot write the output" in done.stderr


@pytest.mark.nightly
@pytest.mark.parametrize("times", [3, pytest.param(100, marks=pytest.mark.release)])
def test_killed_at_any_moment_it_leaves_nothing_behind_that_matters(
    times: int, sample: Sample
) -> None:
    chance = random.Random(times)
    for moment in sample([chance.uniform(0.0, 0.8) for _ in range(times)], 30):
        process = subprocess.Popen(SMALL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        time.sleep(moment)
        process.kill()
        process.communicate(timeout=_LONG_SECONDS)
    code, out, err = run(*SMALL)
    assert (code, err) == (0, "")
    assert "1,568 states, depth 14" in out


@pytest.mark.nightly
def test_an_interruption_inside_a_level_ends_it(interruptible: None) -> None:
    # A quarter of a minute's work at least: it cannot be over.
    command = [*COMMAND, str(TWO_PHASE), "n10", "--symmetry", "off"]
    process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    while psutil.Process(process.pid).memory_info().rss < _SEARCHING and process.poll() is None:
        time.sleep(0.05)
    process.send_signal(signal.SIGINT)
    out, err = process.communicate(timeout=_LONG_SECONDS)
    assert (process.returncode, err.strip()) == (130, "interrupted")
    assert "stopped by an interruption; at least " in out
