"""Leaving any one guard or update out of a protocol is noticed, or there is a reason why not.

Mutants are the tests of a specification: one that nobody notices is a missing property or a
redundant line. Redundant lines are listed under `survivors/`, a file for each protocol:

    mutants    how many there are, and of these how many are
    noticed    by some check, or by a warning about the file
    late       those noticed only by a whole search of every check; they run with --full
    survivors  those that nobody notices, by the reason why every verdict stays the same; these too

`python -m tests.protocols.mutants FILE` says what this would be for a file as it stands.
"""

from __future__ import annotations

import tomllib
from collections.abc import Collection
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from tests import corpus

from .mutate import Mutant
from .notice import Original, mutants_of, noticed

PROTOCOLS = {path.stem: path for path in corpus.ALL}
LISTED: dict[str, dict[str, Any]] = {
    path.stem: tomllib.loads(path.read_text("utf-8"))
    for path in sorted(Path(__file__).with_name("survivors").glob("*.toml"))
}
NAMES = [
    pytest.param(
        name,
        marks=[
            # These mutants test the protocol, not the tool: no protocol stands in for the others.
            pytest.mark.protocol(PROTOCOLS[name], only_if_changed=True),
            # One process reads and searches the original file.
            pytest.mark.xdist_group(f"mutants-{name}"),
        ],
    )
    for name in LISTED
    if name in PROTOCOLS
]


@cache
def mutants(name: str) -> list[Mutant]:
    return mutants_of(PROTOCOLS[name])


def survivors(name: str) -> list[str]:
    return [mutant for group in LISTED[name]["survivors"] for mutant in group["mutants"]]


def late(name: str) -> list[str]:
    found: list[str] = LISTED[name].get("late", [])
    return found


@cache
def original(name: str) -> Original:
    return Original.read(PROTOCOLS[name])


def unnoticed(name: str, chosen: Collection[str], *, late: bool = False) -> set[str]:
    """Those of the chosen mutants that nothing notices."""
    found = [each for each in mutants(name) if each.name in chosen]
    return {each.name for each in found if noticed(original(name), each, late=late) is None}


@pytest.mark.slow
@pytest.mark.parametrize("sample", [True, pytest.param(False, marks=pytest.mark.full)])
@pytest.mark.parametrize("name", NAMES)
def test_what_is_left_out_is_noticed_or_listed_with_a_reason(name: str, sample: bool) -> None:
    """What nothing notices is a missing property, or a redundant line."""
    needs_all = survivors(name) + late(name)
    soon = [each.name for each in mutants(name) if each.name not in needs_all]
    fifth = set(soon[::5])
    assert unnoticed(name, fifth if sample else set(soon) - fifth) == set()


@pytest.mark.full
@pytest.mark.parametrize("name", NAMES)
def test_what_needs_a_whole_search_is_noticed_or_survives_as_listed(name: str) -> None:
    """What is noticed now is no survivor."""
    assert unnoticed(name, survivors(name) + late(name), late=True) == set(survivors(name))


def test_44_mutants_of_the_fenced_leader_are_35_statements_and_9_conjuncts() -> None:
    parts = [mutant.name for mutant in mutants("fenced_leader") if ".." in mutant.name]
    assert len(parts) == 9
    assert len(set(survivors("fenced_leader")) - set(parts)) == 10


def test_every_shipped_protocol_has_mutants() -> None:
    assert LISTED.keys() == PROTOCOLS.keys()
