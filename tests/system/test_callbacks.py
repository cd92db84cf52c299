"""Options are data, and progress callbacks only listen, so neither can stop a search unseen."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

import modelcheck

PACKAGE = Path(modelcheck.__file__).parent


@cache
def sources() -> dict[str, ast.Module]:
    texts = {str(path): path.read_text("utf-8") for path in PACKAGE.rglob("*.py")}
    relevant = re.compile(r"class \w*Options|[pP]rogress|TypeAlias = \"?Callable")
    return {path: ast.parse(text) for path, text in texts.items() if relevant.search(text)}


def declarations(tree: ast.AST) -> Iterator[tuple[str, str]]:
    """Yield the name and type of each parameter and field, and the value of each type alias."""
    for node in ast.walk(tree):
        match node:
            case ast.AnnAssign(ast.Name(name), ast.Name("TypeAlias"), ast.expr() as value):
                yield name, ast.unparse(value)
            case ast.AnnAssign(ast.Name(name), type_) | ast.arg(name, ast.expr() as type_):
                yield name, ast.unparse(type_)


@cache
def callable_type() -> re.Pattern[str]:
    """Match `Callable`, and the aliases of such types."""
    declared = (each for tree in sources().values() for each in declarations(tree))
    aliases = {name for name, type_ in declared if name[0].isupper() and "Callable[" in type_[:10]}
    return re.compile(rf"\b({'|'.join(['Callable', *aliases])})\b")


def callable_options(tree: ast.Module) -> list[str]:
    return [
        f"{node.name}.{ast.unparse(field.target)}"
        for node in ast.walk(tree)
        if isinstance(node, ast.ClassDef) and node.name.endswith("Options")
        for field in node.body
        if isinstance(field, ast.AnnAssign)
        if callable_type().search(ast.unparse(field.annotation))
    ]


def answering_callbacks(tree: ast.Module) -> list[str]:
    """Return the progress callbacks whose type lets them return a value."""
    typed = [
        name
        for name, type_ in declarations(tree)
        if name.lower().endswith(("progress", "observer")) and "Callable[" in type_
        if not re.search(r"\], None\]( \| None)?'?$", type_)
    ]
    methods = [
        node.name
        for node in ast.walk(tree)
        if isinstance(node, ast.FunctionDef) and node.name in ("progress", "advance", "show")
        if node.returns is not None and re.match(r"bool\b", ast.unparse(node.returns))
        if any(arg.arg in ("so_far", "stage") for arg in node.args.args)
    ]
    return typed + methods


def test_no_options_class_has_a_callable_field() -> None:
    assert [name for tree in sources().values() for name in callable_options(tree)] == []


def test_no_progress_callback_returns_a_value() -> None:
    found = {path: answering_callbacks(tree) for path, tree in sources().items()}
    assert {path: names for path, names in found.items() if names} == {}


@pytest.mark.parametrize("type_", ["Callable[[], bool]", "Progress | None"])
def test_a_planted_field_is_found(type_: str) -> None:
    assert callable_options(ast.parse(f"class XOptions:\n  met: {type_}")) == ["XOptions.met"]


@pytest.mark.parametrize(
    "text",
    [
        "Progress: TypeAlias = Callable[[Snapshot], bool | None]",
        "def run(progress: Callable[[int], object]): ...",
        "def advance(so_far: Snapshot) -> bool: ...",
    ],
)
def test_a_planted_answer_is_found(text: str) -> None:
    assert answering_callbacks(ast.parse(text))
