"""Run the command line in the test's own process, which saves starting Python and LLVM.

Start a process only to test what needs one: signals, pipes, terminals, encodings, the environment.
"""

from __future__ import annotations

import re
import subprocess
import sys
import time
from contextlib import chdir, suppress
from pathlib import Path
from typing import NoReturn
from unittest.mock import patch

import psutil
import pytest
from attrs import field, frozen
from click.testing import CliRunner

from modelcheck.frontends import cli


@frozen
class Ran:
    """The exit code of a command, and its standard output and standard error."""

    code: int
    out: str
    err: str
    both: str = field(eq=False, repr=False)
    """Both outputs, in the order in which they were written if that is known."""

    @both.default
    def _one_after_the_other(self) -> str:
        return self.out + self.err

    @property
    def usage_error(self) -> str | None:
        """The message with which the arguments were rejected, if they were."""
        found = re.search(r"^Error: (.*)\n", self.err, re.MULTILINE | re.DOTALL)
        return found[1] if found else None


def run(*arguments: str, input: str | None = None, cwd: Path = Path(), **environment: str) -> Ran:
    """Run `modelcheck` with these arguments, and with these further environment variables.

    An exception that escapes from the command fails the test, even if it ignores the exit code.
    """
    variables = {"FORCE_COLOR": None, "NO_COLOR": None, **environment}
    with chdir(cwd), CliRunner().isolation(input, variables) as streams:
        with patch.object(cli, "report_unexpected", _raise), pytest.raises(SystemExit) as exited:
            cli.entry_point(list(arguments))
        sys.stdout.flush()
        sys.stderr.flush()
        out, err, both = (stream.getvalue().decode("utf-8") for stream in streams)
    return Ran(exited.value.code, out, err, both)


def _raise(_stage: str, error: BaseException) -> NoReturn:
    raise error


def _user_seconds(process: psutil.Process) -> float:
    """Return the processor time of a process and its workers."""
    times = process.cpu_times()
    seconds = times.user + times.children_user
    for child in process.children():
        with suppress(psutil.NoSuchProcess):
            seconds += child.cpu_times().user
    return seconds


def wait_for_work(process: subprocess.Popen[str], cpu_seconds: float) -> None:
    """Wait until a process has computed for so much longer, whatever the load of the machine."""
    watched = psutil.Process(process.pid)
    goal = _user_seconds(watched) + cpu_seconds
    while _user_seconds(watched) < goal:
        assert process.poll() is None, "the process has ended too early"
        time.sleep(0.02)
