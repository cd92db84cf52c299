"""The shipped protocols, for tests that are run on each of them.

A test that sweeps the protocols takes its parameters from `sweep`, or adds `marks(path)` to its
own. The tiers (`tests/tiers.py`) then run it on the covering protocols and on those that have
changed, and leave the others to the full run.
"""

from __future__ import annotations

import re
import subprocess
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

import pytest

ROOT = Path(__file__).resolve().parents[1]
PROTOCOLS = ROOT / "protocols"

ALL = sorted(PROTOCOLS.rglob("*.model"))
"""Every shipped protocol."""

COVERING = [
    PROTOCOLS / f"{name}.model"
    for name in (
        "fencing/fenced_leader",
        "streams/flink_barrier",
        "zoo/unfinished_proposal",
        "streams/spark_microbatch",
        "zoo/standby_master",
        "streams/flink_2pc_db",
        "streams/millwheel",
        "registers/name_by_stamps",
        "streams/flink_incremental",
        "fencing/consumer_group",
        "consensus/multi_paxos",
        "consensus/needless_elections",
    )
]
"""Protocols that reach 96 % of the branches of lowering and interpreter that `ALL` reaches.

`python -m tests.covering` computes the list.
"""


def short_name(path: Path) -> str:
    """The name by which the command line finds a shipped file: `fencing/fenced_leader`."""
    return f"{path.parent.name}/{path.stem}"


def marks(path: Path) -> list[pytest.MarkDecorator]:
    """The marks for a test of the file at `path`; none if the file is not a shipped protocol."""
    return [pytest.mark.protocol(path)] if path.is_relative_to(PROTOCOLS) else []


def sweep(paths: Iterable[Path], id: Callable[[Path], str] = lambda path: path.stem) -> list[Any]:
    """Parameters for a test that takes the path of a model file."""
    return [pytest.param(path, id=id(path), marks=marks(path)) for path in paths]


def sweep_names(names: Iterable[str]) -> list[Any]:
    """Parameters for a test that takes the short name of a shipped protocol."""
    return [pytest.param(name, marks=marks(PROTOCOLS / f"{name}.model")) for name in names]


def changed(root: Path = ROOT) -> set[Path]:
    """The protocols under `root` that have changed, or that import a file that has changed.

    The working tree is compared with the commit at which the branch left `main`; on `main` itself,
    with the last commit but one. Without git history, as in an sdist, nothing has changed.
    """
    files = _changed_files(root)
    if not files:
        return set()
    protocols = (root / "protocols").rglob("*.model")
    return {path for path in protocols if _with_imports(path, root) & files}


def _changed_files(root: Path) -> set[Path]:
    # An sdist may be unpacked inside another repository, whose history says nothing about it.
    if not (root / ".git").exists():
        return set()
    folders = ("--", "protocols", "specs")
    edited = _git(root, "diff", "--name-only", _base(root), *folders)
    added = _git(root, "ls-files", "--others", "--exclude-standard", *folders)
    return {root / name for name in [*edited, *added]}


def _base(root: Path) -> str:
    head = _git(root, "rev-parse", "HEAD")
    for branch in ("main", "origin/main"):
        fork_point = _git(root, "merge-base", "HEAD", branch)
        if fork_point and fork_point != head:
            return fork_point[0]
    # A shallow clone has no earlier commit.
    return "HEAD~1" if _git(root, "rev-parse", "--verify", "HEAD~1") else "HEAD"


def _git(root: Path, *arguments: str) -> list[str]:
    """The lines that git prints; none if it fails or is not installed."""
    try:
        done = subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True)
    except OSError:
        return []
    return done.stdout.splitlines() if done.returncode == 0 else []


def _with_imports(path: Path, root: Path) -> set[Path]:
    """The file and all that it imports, directly or not. The text is scanned, not parsed."""
    found: set[Path] = set()
    pending = [path]
    while pending:
        file = pending.pop()
        if file in found:
            continue
        found.add(file)
        for name in re.findall(r'^import\s*"([^"]+)"', file.read_text("utf-8"), re.MULTILINE):
            places = [(folder / name).resolve() for folder in (file.parent, root / "specs")]
            pending += [place for place in places if place.is_file()][:1]
    return found
