"""The command as a process of its own: how it exits, and what it leaves unloaded."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.forking import run_forking

pytestmark = pytest.mark.slow


def run_after(before: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Run `python -m modelcheck` with the arguments, after the Python code `before`."""
    script = f"{before}\nimport runpy\nrunpy.run_module('modelcheck', run_name='__main__')"
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    environment.pop("PYTHONUNBUFFERED", None)
    command = [sys.executable, "-c", script, *arguments]
    return subprocess.run(command, capture_output=True, text=True, env=environment)


def test_threads_and_exit_handlers_finish_before_the_process_ends() -> None:
    before = """
import atexit, threading
atexit.register(print, "first handler", end="")
atexit.register(print, "second handler")
threading.Thread(target=lambda: (threading.main_thread().join(), print("thread"))).start()
"""
    done = run_after(before, "check", "--no-such-option")
    assert (done.returncode, done.stdout) == (2, "thread\nsecond handler\nfirst handler")


def test_a_program_that_runs_the_command_keeps_its_exit_code_and_its_files(tmp_path: Path) -> None:
    log = tmp_path / "log"
    script = f"""
import contextlib, sys
from modelcheck.frontends.cli import entry_point
log = open({str(log)!r}, "w")
log.write("a")
with contextlib.suppress(SystemExit):
    entry_point()
sys.exit(5)
"""
    done = subprocess.run([sys.executable, "-c", script, "--version"], capture_output=True)
    assert (done.returncode, log.read_text("utf-8")) == (5, "a")


_COUNTER = """\
protocol Counter
state
  s
    up: bool = false
action flip
  s.up := not s.up
invariant Down
  {claim}
check only_one
  expect holds
"""
_FOR_OTHER_COMMANDS = {
    "multiprocessing",
    "z3",
    "modelcheck.auditing",
    "modelcheck.checking.hangs.traps.find",
    "modelcheck.checking.variants.arguments",
    "modelcheck.conformance",
    "modelcheck.core.linearizability.linearizable",
    "modelcheck.engines.reference.engine",
    "modelcheck.engines.search.stages.reduction",
    "modelcheck.frontends.commands.parallel.pool",
    "modelcheck.language.resolve.proof",
    "modelcheck.report.checks.json_output",
}
_FOR_FAILURES = {
    "modelcheck.core.results.runs.explained",
    "modelcheck.explaining.diagnose.deciding_step",
    "modelcheck.explaining.runs.results",
    "modelcheck.report.trace.table",
}


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("claim", "code", "needed"), [("s.up or not s.up", 0, set()), ("not s.up", 1, _FOR_FAILURES)]
)
def test_a_check_loads_only_what_it_needs(
    tmp_path: Path, claim: str, code: int, needed: set[str]
) -> None:
    """Each of these modules brings several others, and imports are most of a short check."""
    path = tmp_path / "counter.model"
    path.write_text(_COUNTER.format(claim=claim), "utf-8")
    before = "import atexit, sys\natexit.register(lambda: print(*sys.modules, file=sys.stderr))"
    done = run_after(before, "check", str(path))
    assert done.returncode == code, done.stdout
    assert set(done.stderr.split()) & (_FOR_OTHER_COMMANDS | _FOR_FAILURES) == needed


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="workers are forked only on Linux")
def test_workers_inherit_what_their_reports_need(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    text = _COUNTER.format(claim="not s.up") + "check another\n  expect holds\n"
    (tmp_path / "counter.model").write_text(text, "utf-8")
    before = "os.register_at_fork(before=lambda: print(*sys.modules, file=sys.stderr))"
    ran = run_forking("check", "counter.model", "-j2", "--format", "json", before=before)
    assert {*_FOR_FAILURES, "modelcheck.report.checks.json_output"} <= set(ran.err.split())
