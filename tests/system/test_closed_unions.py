"""No engine or trusted analysis skips a kind of property, statement or expression in silence.

mypy reports a `match` in the engines that lacks a case, but accepts `case _: pass`. That is not
enough: code that ignored a new variant could give a false `holds`.
"""

from __future__ import annotations

import ast
import inspect
import pkgutil
import textwrap
from pathlib import Path
from typing import Any, get_args

import pytest

from modelcheck.core.model import terms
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


# --- expressions ---------------------------------------------------------------------

ANALYSES = {
    "core.analysis.possible_errors:_may_be_undefined": "cannot fail",
    "core.analysis.possible_errors:_iterates_over_members": "treats all members of a sort alike",
    "core.analysis.definedness:is_defined": "binds no name",
    "core.analysis.dependencies:variables_read": "reads no variable itself",
    "core.analysis.monotonicity:Monotonicity.of": "reads no set of messages itself",
    "checking.hangs.unlimited:Widener._copy": "does not depend on the bounds of a type",
    "core.interpreter.memo:MemoizingEvaluators._read_by": "has one value for equal variables",
    "checking.hangs.loops.flow:Flow._of": "passes on no number that a limit bounds",
}
"""The analyses in which a default case would be unsound, with what it would assume of a new kind.

The others give up on a kind that they do not list, or leave it to one of these or to an engine.
"""


def kinds_left_open(source: str, names: dict[str, Any]) -> set[str]:
    """Return the kinds of expression that a function does not test for before its `assert_never`.

    names  the globals of its module. A test for all of `Term` counts for no kind
    """
    kinds = set(get_args(terms.Term))
    nodes = list(ast.walk(ast.parse(textwrap.dedent(source))))
    if any(isinstance(node, ast.Name) and node.id == "assert_never" for node in nodes):
        for node in nodes:
            match node:
                case ast.MatchClass(tested) | ast.Call(ast.Name("isinstance"), [_, tested]):
                    value = eval(ast.unparse(tested), names)
                    kinds -= set() if value is terms.Term else {value, *get_args(value)}
    return {kind.__name__ for kind in kinds}


@pytest.mark.parametrize("name", ANALYSES)
def test_a_trusted_analysis_lists_every_kind_of_expression(name: str) -> None:
    function = pkgutil.resolve_name(f"modelcheck.{name}")
    left_open = kinds_left_open(inspect.getsource(function), function.__globals__)
    assert not left_open, f"say whether each of these {ANALYSES[name]}"


@pytest.mark.parametrize(
    ("tested", "ending", "count"),
    [
        ("Stateless | Read | Next | OperationResult | Call", "assert_never(x)", 0),
        ("Stateless | Read | Next | OperationResult", "assert_never(x)", 1),
        ("Stateless | Read | Next | OperationResult | Call", "pass", len(get_args(terms.Term))),
    ],
)
def test_a_planted_analysis_is_caught(tested: str, ending: str, count: int) -> None:
    source = f"if isinstance(x, Term) and not isinstance(x, {tested}): {ending}"
    assert len(kinds_left_open(source, dict(vars(terms)))) == count
