"""Run the command line in the test's own process, which saves starting Python and LLVM.

Start a process only to test what needs one: signals, pipes, terminals, encodings, the environment.
"""

from __future__ import annotations

import subprocess
import sys
import time
from contextlib import chdir
from pathlib import Path

import psutil
import pytest
from attrs import frozen
from click.testing import CliRunner

from modelcheck import cli


@frozen
class Ran:
    """The exit code of a command, and its standard output and standard error."""

    code: int
    out: str
    err: str


def run(*arguments: str, input: str | None = None, cwd: Path = Path(), **environment: str) -> Ran:
    """Run `modelcheck` with these arguments, and with these further environment variables."""
    return run_interleaved(*arguments, input=input, cwd=cwd, **environment)[0]


def run_interleaved(
    *arguments: str, input: str | None = None, cwd: Path = Path(), **environment: str
) -> tuple[Ran, str]:
    """As `run`, but also return both outputs in the order in which they were written."""
    variables = {"FORCE_COLOR": None, "NO_COLOR": None, **environment}
    with chdir(cwd), CliRunner().isolation(input, variables) as streams:
        with pytest.raises(SystemExit) as exited:
            cli.main(list(arguments))
        sys.stdout.flush()
        sys.stderr.flush()
        out, err, both = (stream.getvalue().decode("utf-8") for stream in streams)
    return Ran(exited.value.code, out, err), both


def wait_for_work(process: subprocess.Popen[str], cpu_seconds: float) -> None:
    """Wait until a process has computed for so much longer, whatever the load of the machine."""
    watched = psutil.Process(process.pid)
    goal = watched.cpu_times().user + cpu_seconds
    while watched.cpu_times().user < goal:
        assert process.poll() is None, "the process has ended too early"
        time.sleep(0.02)
