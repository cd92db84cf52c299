"""The tool that plants mistakes changes exactly one expression, and only when it is asked to."""

from __future__ import annotations

import ast
from typing import Any

from tests.power.mistakes import Mistake, sites
from tests.power.planting import with_switches
from tests.power.records import Surveyed
from tests.power.trials import batches

SOURCE = b"""
def is_inside(n):
    assert n != 99
    if n > 0 and n < 3:
        return True
    return False
"""


def mistakes_in(source: bytes) -> list[Mistake]:
    return [site.mistake for site in sites(ast.parse(source), "a.py")]


def accepted(mistakes: list[Mistake], planted: int | None) -> list[int]:
    names: dict[str, Any] = {"__is_planted__": lambda number: number == planted}
    exec(compile(with_switches(SOURCE, "a.py", mistakes), "a.py", "exec"), names)
    return [n for n in range(-1, 5) if names["is_inside"](n)]


def test_each_switch_plants_its_own_mistake() -> None:
    mistakes = mistakes_in(SOURCE)
    assert accepted(mistakes, None) == [1, 2]
    assert {each.wrong: accepted(mistakes, n) for n, each in enumerate(mistakes)} == {
        "False": [],
        "n < 3": [-1, 0, 1, 2],
        "n > 0": [1, 2, 3, 4],
        "n >= 0": [0, 1, 2],
        "n <= 3": [1, 2, 3],
    }


def test_a_mistake_is_found_again_after_its_line_has_moved() -> None:
    assert accepted(mistakes_in(b"\n\n" + SOURCE), 0) == []


def test_many_quick_tests_of_one_file_leave_time_for_another_file() -> None:
    quick = [Surveyed(f"a.py::test[{n}]", True, 0.1, [0]) for n in range(1000)]
    chosen = list(batches([Surveyed("b.py::test", True, 2.0, [0]), *quick], cap=10))
    assert "b.py::test" not in chosen[0]
    assert "b.py::test" in [name for batch in chosen for name in batch]
    assert sum(map(len, chosen)) < 100
