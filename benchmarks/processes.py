"""Runs one command, and measures its time and memory."""

from __future__ import annotations

import os
import signal
import subprocess
import tempfile
import threading
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from attrs import frozen

from benchmarks.cases import Command, Failed


@frozen
class Finished:
    """A command that has ended.

    cpu   seconds of user and system time, with those of the children that it waited for
    wall  seconds from its start to its end
    peak  the most resident memory of one of these processes, in bytes
    """

    code: int
    stdout: str
    stderr: str
    cpu: float
    wall: float
    peak: int

    @property
    def last_output(self) -> str:
        """The end of both streams, for an error message."""
        return f"{self.stdout[-1000:]}{self.stderr[-1000:]}".strip()


def run(
    command: Command,
    directory: Path,
    environment: Mapping[str, str],
    limit: float,
    cpu_limit: int | None = None,
) -> Finished:
    """Run a command to its end, and then kill the processes that it has left in its group.

    After `cpu_limit` processor seconds it is killed, and that is no failure.
    Raises Failed if it cannot be started, or takes longer than `limit` seconds of wall time.
    """
    with tempfile.TemporaryFile() as stdout, tempfile.TemporaryFile() as stderr:
        start = time.perf_counter()
        try:
            process = subprocess.Popen(
                command,
                cwd=directory,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=stdout,
                stderr=stderr,
                start_new_session=True,
            )
        except OSError as error:
            raise Failed(f"cannot run `{command[0]}`: {error}") from error
        timer = threading.Timer(limit, _kill_group, [process.pid])
        timer.start()
        try:
            if cpu_limit is not None:
                _limit_cpu(process.pid, cpu_limit)
            # Unlike `getrusage`, `wait4` gives the resources of this child alone.
            _, status, usage = os.wait4(process.pid, 0)
            wall = time.perf_counter() - start
        finally:
            timer.cancel()
            _kill_group(process.pid)  # Ctrl-C does not reach another session
        process.returncode = os.waitstatus_to_exitcode(status)
        if wall >= limit:
            raise Failed(f"`{command[0]}` took longer than {limit:g} s")
        stdout.seek(0)
        stderr.seek(0)
        return Finished(
            process.returncode,
            stdout.read().decode("utf-8", "replace"),
            stderr.read().decode("utf-8", "replace"),
            cpu=usage.ru_utime + usage.ru_stime,
            wall=wall,
            peak=usage.ru_maxrss * 1024,
        )


def _limit_cpu(process: int, seconds: int) -> None:
    import resource

    with suppress(ProcessLookupError):
        resource.prlimit(process, resource.RLIMIT_CPU, (seconds, seconds))


def _kill_group(leader: int) -> None:
    with suppress(ProcessLookupError):
        os.killpg(leader, signal.SIGKILL)
