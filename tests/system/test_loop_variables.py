"""A loop variable, or a parameter of a function or lambda, is named for what it holds."""

from __future__ import annotations

import ast
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]

FILLERS = frozenset({"each", "it", "elem"})


def lines_with_fillers(text: str) -> list[int]:
    """Return the numbers of the lines that bind one of `FILLERS`."""
    lines = []
    for node in ast.walk(ast.parse(text)):
        match node:
            case ast.Name(name, ast.Store()) | ast.arg(name) | ast.MatchAs(name=name):
                if name in FILLERS:
                    lines.append(node.lineno)
    return lines


@pytest.mark.nightly
def test_no_variable_of_the_package_or_the_examples_is_named_by_a_filler() -> None:
    paths = [*ROOT.glob("modelcheck/**/*.py"), *ROOT.glob("examples/**/*.py")]
    assert paths
    places = [
        f"{path.relative_to(ROOT)}:{line}"
        for path in paths
        for line in lines_with_fillers(path.read_text("utf-8"))
    ]
    assert places == []


@pytest.mark.parametrize(
    ("text", "lines"),
    [
        ("for each in checks: pass", [1]),
        ("[name for name, each in checks]", [1]),
        ("min(checks, key=lambda it: it.name)", [1]),
        ("for check in model.each: pass", []),
    ],
)
def test_a_filler_is_found_wherever_it_is_bound(text: str, lines: list[int]) -> None:
    assert lines_with_fillers(text) == lines
