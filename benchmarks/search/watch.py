"""Measures the verdict after an edit of a starter. Prints the processor seconds as JSON.

    python -m benchmarks.search.watch STARTER

The edit is checked twice: by a running `check --watch`, and by the plain command. Both have the
cache that the unedited starter has left, so neither compiles the kernel or parses the library.
The first round of `--watch` does both, and so shows what the command takes with an empty cache.
"""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

import psutil

from benchmarks import ROOT, processes
from benchmarks.cases import python

EDITS = {
    "commit": ("when p.stage == Working\n", "when p.stage in {Working}\n"),
    "election": ("n.role == Candidate and has_won(n)", "has_won(n) and n.role == Candidate"),
    "lease": ("forall m in Node: not m.has_lease", "(count m in Node: m.has_lease) == 0"),
    "lock": ("      when database.owner == none\n", "      when database.owner in {none}\n"),
    "log": ("when leader.up and n.up\n", "when n.up and leader.up\n"),
    "migration": ("when s.release == WritesOld\n", "when s.release < WritesBoth\n"),
    "outbox": ("where db.rows[Event(id)] == New)", "where db.rows[Event(id)] not in {none, Sent})"),
    "payment": ("if claimed == Aborted ", "if claimed in {Aborted} "),
    "pipeline": ("len(job.output.entries) > 2", "len(job.output.entries) >= 3"),
    "queue": ("c at {handle, ack} implies c.m != m", "not c at receive implies c.m != m"),
    "reconcile": ("when size(in_cache) < REPLICAS ", "when size(in_cache) + 1 <= REPLICAS "),
    "worker": ("if job == Valid and (", "if job != Poison and ("),
}
"""For each starter, a condition of an action and its replacement. The verdicts stay the same, so
that the work can be compared, but the code of every check changes. The pipeline has no action of
its own, so a property is edited."""

_LIMIT_SECONDS = 600


def measure(starter: str, folder: Path) -> dict[str, float]:
    """Return the processor seconds that the edit takes with `--watch`, and without."""
    text = (ROOT / "modelcheck" / "frontends" / "starters" / f"{starter}.model").read_text("utf-8")
    old, new = EDITS[starter]
    assert text.count(old) == 1, "the starter has changed"
    path = folder / f"{starter}.model"
    path.write_text(text, "utf-8")
    command = python("modelcheck", "check", path)
    with subprocess.Popen(
        [*command, "--watch"], env=_with_cache(folder / "watch"), stdout=subprocess.PIPE, text=True
    ) as watching:
        try:
            before = _seconds_after_round(watching)
            shutil.copytree(folder / "watch", folder / "plain")
            path.write_text(text.replace(old, new), "utf-8")
            watched = _seconds_after_round(watching) - before
        finally:
            watching.kill()
    plain = processes.run(command, folder, _with_cache(folder / "plain"), _LIMIT_SECONDS)
    assert plain.code == 0, plain.last_output
    seconds = {"first s": before, "plain s": plain.cpu, "watch s": watched}
    return seconds | {"of first": watched / before, "of plain": watched / plain.cpu}


def _with_cache(folder: Path) -> dict[str, str]:
    return os.environ | {"XDG_CACHE_HOME": str(folder)}


def _seconds_after_round(watching: subprocess.Popen[str]) -> float:
    """Wait for the end of a round, and return the processor time of the command so far."""
    assert watching.stdout is not None
    for line in watching.stdout:
        if line.startswith("Checked at"):
            return float(sum(psutil.Process(watching.pid).cpu_times()[:4]))
    raise RuntimeError("`check --watch` has ended")


if __name__ == "__main__":
    with TemporaryDirectory(ignore_cleanup_errors=True) as scratch:
        print(json.dumps(measure(sys.argv[1], Path(scratch))))
