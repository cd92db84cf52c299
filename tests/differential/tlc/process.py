"""Runs TLC on a module."""

from __future__ import annotations

import os
import shutil
import signal
import subprocess
from pathlib import Path

NEEDS_TLC = "needs `java`, and the path of TLC's jar in the variable TLA2TOOLS"
SUCCESS = "Model checking completed. No error has been found."


class TlcTimeout(Exception):
    """TLC has used up its processor time."""


def has_tlc() -> bool:
    return bool(os.environ.get("TLA2TOOLS") and shutil.which("java"))


def run_tlc(module: Path, seconds: int) -> str:
    """Return the output of TLC, which gets so much processor time. Raises TlcTimeout."""
    limited = ("sh", "-c", f'ulimit -c 0; ulimit -S -t {seconds}; exec "$@"', "sh")
    java = ("java", "-cp", os.path.abspath(os.environ["TLA2TOOLS"]))
    # With one worker the search is strictly breadth first. If liveness is checked only at the end,
    # its violation does not cut the search short.
    tlc = ("tlc2.TLC", "-workers", "1", "-lncheck", "final", "-cleanup", module.stem)
    done = subprocess.run(
        [*limited, *java, *tlc], cwd=module.parent, capture_output=True, text=True, check=False
    )
    if done.returncode == -signal.SIGXCPU:
        raise TlcTimeout
    return done.stdout + done.stderr
