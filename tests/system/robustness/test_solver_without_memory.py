"""A check whose search has fitted into `ulimit -v`, and which leaves too little for Z3."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest
import z3

from tests.command import run
from tests.unit.checking.traps.designs import COUNT, wedged

BLOCKED = wedged(COUNT.replace("limit", "when"))
"""It fails without the solver, which only explains the failure."""

ALSO_UNSAFE = wedged(goal="invariant Calm\n  not s.wedged\nliveness L\n  eventually s.done")

_WITH_ADDRESSES_LEFT = """
import resource, sys, psutil

_, hard = resource.getrlimit(resource.RLIMIT_AS)
for mebibytes in range(4, 200, 4):
    used = psutil.Process().memory_info().vms
    resource.setrlimit(resource.RLIMIT_AS, (used + (mebibytes << 20), hard))
    try:
        import modelcheck.engines.solver.trap.prover
    except MemoryError:
        continue
    sys.exit(0)
sys.exit("it was never loaded")
"""


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux enforces the limit")
def test_the_solver_loads_or_raises_a_memory_error_however_little_is_left() -> None:
    done = subprocess.run([sys.executable, "-c", _WITH_ADDRESSES_LEFT], capture_output=True)
    assert (done.returncode, done.stdout, done.stderr) == (0, b"", b"")


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("text", [BLOCKED, ALSO_UNSAFE], ids=["hang", "violation"])
def test_a_solver_that_cannot_be_loaded_takes_no_failure_away(here: Path, text: str) -> None:
    (here / "a.model").write_text(text, "utf-8")
    script = (
        "from modelcheck.support import address_space\n"
        "import modelcheck.engines.native.memory, modelcheck.frontends.cli as cli\n"
        "address_space.left_in_address_space = lambda: 0\n"
        "cli.entry_point(['check', 'a.model'])"
    )
    done = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True)
    assert (done.returncode, done.stdout[:4], done.stderr) == (1, "FAIL", "")


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "error", [MemoryError(), z3.Z3Exception(b"out of memory")], ids=["python", "z3"]
)
@pytest.mark.parametrize(
    ("text", "code", "status"),
    [
        (BLOCKED, 1, "fail"),
        (BLOCKED.replace("expect holds", "expect L blocks"), 0, "pass"),
        (ALSO_UNSAFE, 1, "fail"),
    ],
    ids=["hang", "expected hang", "violation beside a hang at a limit"],
)
def test_a_solver_that_runs_out_of_memory_takes_no_verdict_away(
    here: Path, monkeypatch: pytest.MonkeyPatch, error: Exception, text: str, code: int, status: str
) -> None:
    calls = []

    def fail(*_: object) -> None:
        calls.append(error)
        raise error

    monkeypatch.setattr("modelcheck.engines.solver.trap.prover.Prover.__init__", fail)
    (here / "a.model").write_text(text, "utf-8")
    ran = run("check", "a.model", "--format", "json")  # which explains expected failures too
    assert calls
    assert (ran.code, ran.err) == (code, "")
    assert f'"status": "{status}"' in ran.out
