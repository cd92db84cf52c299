"""The shipped protocols, and in which tier each of them is tested."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from pathlib import Path
from typing import Any

import pytest

from modelcheck.language.loading import shipped
from tests import declared

from .mechanisms import PROTOCOLS
from .systems import SECTIONS


def name_of(path: Path) -> str:
    return f"{path.parent.name}/{path.stem}"


FILES = sorted(map(name_of, shipped.protocols()))
"""Every shipped protocol, by the name with which the command line finds it."""

SYSTEMS = sorted({name for rows in SECTIONS.values() for _, name, _ in rows})
"""The models of docs/generated/systems.md. CI runs the main check of each."""

SAMPLE = (
    "consensus/needless_elections",
    "fencing/consumer_group",
    "fencing/fenced_leader",
    "streams/varying_results",
    "zoo/standby_master",
    "zoo/unfinished_proposal",
)
"""Small protocols from which CI takes its cases of a test of all protocols."""


def path_of(name: str) -> Path:
    return PROTOCOLS / f"{name}.model"


PROVED = [path for path in map(path_of, FILES) if declared.proofs(path)]
"""The paths of the protocols that have a proof."""


def sweep(names: Iterable[str] = FILES, in_ci: Collection[str] = SAMPLE) -> list[Any]:
    """Parameters for a test that takes the name of a protocol: `nightly`, but for `in_ci`."""
    return [
        pytest.param(name, marks=[] if name in in_ci else [pytest.mark.nightly]) for name in names
    ]
