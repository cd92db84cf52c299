"""No engine skips a kind of property or statement in silence.

mypy reports a `match` in the engines that lacks a case, but accepts `case _: pass`. For these two
unions that is not enough: an engine that ignored a new variant could give a false `holds`.
"""

from __future__ import annotations

import ast
from pathlib import Path
from typing import get_args

import pytest

from modelcheck.core.model.model import Property
from modelcheck.core.model.statements import Statement

ROOT = Path(__file__).parents[2]

UNIONS = [{variant.__name__ for variant in get_args(union)} for union in (Property, Statement)]


def classes_of(pattern: ast.pattern) -> set[str]:
    """Return the names of the classes that a pattern tests its whole subject for."""
    match pattern:
        case ast.MatchClass(class_):
            return {ast.unparse(class_).rpartition(".")[2]}
        case ast.MatchOr(alternatives):
            return {name for alternative in alternatives for name in classes_of(alternative)}
        case ast.MatchAs(ast.pattern() as inner):
            return classes_of(inner)
        case _:
            return set()


def lines_with_open_matches(text: str) -> list[int]:
    """Return the lines that match several variants of one union, and let the others pass."""
    lines = []
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.Match):
            names = {name for case in node.cases for name in classes_of(case.pattern)}
            is_dispatch = len(names) > 1 and any(names <= union for union in UNIONS)
            last = ast.unparse(node.cases[-1]).split()
            fails = last[:2] == ["case", "_:"] and last[2].startswith(("assert_never(", "raise"))
            if is_dispatch and not fails:
                lines.append(node.lineno)
    return lines


def test_each_match_on_a_property_or_statement_rejects_other_variants() -> None:
    texts = {path: path.read_text("utf-8") for path in ROOT.glob("modelcheck/engines/**/*.py")}
    assert texts
    places = [
        f"{path.relative_to(ROOT)}:{line}"
        for path, text in texts.items()
        # Of lemma inference, a verdict trusts only the proof of an election.
        if " match " in text
        and ("lemmas" not in path.parts or path.name in ("prove.py", "remembered.py"))
        for line in lines_with_open_matches(text)
    ]
    assert places == []


@pytest.mark.parametrize(
    ("ending", "lines"),
    [("", [1]), (" case _: pass", [1]), (" case _: assert_never(prop)", [])],
)
def test_a_planted_match_is_caught(ending: str, lines: list[int]) -> None:
    text = f"match prop:\n case Invariant() | model.Reachable(): pass\n{ending}"
    assert lines_with_open_matches(text) == lines
