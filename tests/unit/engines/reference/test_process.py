"""Who acts, in models in which a number picks the member of a group."""

from __future__ import annotations

import pytest

from modelcheck.core.results.trace import Process
from modelcheck.engines.reference.semantics import Semantics
from tests.cases.language.small import small_protocol


def _processes(text: str) -> list[Process]:
    semantics = Semantics(small_protocol(text)["only"].model)
    state, _ = next(iter(semantics.initial_states()))
    return [instance.process for instance in semantics.successors(state)]


def test_a_number_names_a_member_of_the_group_of_numbers_wherever_it_stands():
    assert _processes("""
type Level = 0..2
state
  store
    last: 0..1 = 0
  each Level
    busy: bool = false
action work(i in 1..2)
  i.busy := true
""") == [Process("Level", 1), Process("Level", 2)]


TWO_RANGES = """
type Disk = 0..1
type Slot = 0..1
state
  each Disk
    up: bool = true
  each Slot
    busy: bool = false
"""


@pytest.mark.parametrize(
    "action, group",
    [
        ("work(s in Slot)\n  s.busy := true", "Slot"),
        ("work(s in Slot, d in Disk)\n  s.busy := d.up", "Slot"),
        ("work(d in Disk, s in Slot)\n  s.busy := d.up", "Disk"),
        ("work(i in 0..1)\n  i.busy := true", "Slot"),
        ("work(i in 0..1, s in Slot)\n  take(i)\neffect take(s: int)\n  s.busy := true", "Slot"),
        (
            "work(i in 0..1, d in Disk)\n  take(0)\neffect take(i: int)\n  i.busy := true",
            "Disk",
        ),
        ("work(s in {x | x in Slot where not x.busy})\n  s.busy := true", "Slot"),
    ],
)
def test_two_ranges_with_the_same_numbers_are_two_groups(action: str, group: str) -> None:
    assert {process.owner for process in _processes(f"{TWO_RANGES}\naction {action}\n")} == {group}


def test_a_number_that_is_no_member_names_the_group():
    assert _processes("""
type Level = 0..1
state
  each Level
    busy: bool = false
action work(i in 1..2)
  i.busy := true
""") == [Process("Level", 1), Process("Level")]
