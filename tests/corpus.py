"""The shipped protocols, for tests that are run on each of them.

A test that sweeps the protocols takes its parameters from `sweep`, or adds `marks(path)` to its
own. It then runs on the `COVERING` protocols in CI, and on all of them in the nightly run.
"""

from __future__ import annotations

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
    """The marks for a test of the file at `path`: `nightly` for a protocol outside `COVERING`."""
    is_nightly = path.is_relative_to(PROTOCOLS) and path not in COVERING
    return [pytest.mark.nightly] if is_nightly else []


def sweep(paths: Iterable[Path], id: Callable[[Path], str] = lambda path: path.stem) -> list[Any]:
    """Parameters for a test that takes the path of a model file."""
    return [pytest.param(path, id=id(path), marks=marks(path)) for path in paths]


def sweep_names(names: Iterable[str]) -> list[Any]:
    """Parameters for a test that takes the short name of a shipped protocol."""
    return [pytest.param(name, marks=marks(PROTOCOLS / f"{name}.model")) for name in names]
