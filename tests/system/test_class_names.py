"""A class name says which class is meant, without a look at the imports."""

from __future__ import annotations

import ast
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path

import pytest

import modelcheck

PACKAGE = Path(modelcheck.__file__).parent

SYNTAX_TREE = "language/parse/tree.py"
"""Its classes are named after the constructs of the language, as those of the model are."""


def class_names(text: str, public: Collection[str]) -> Iterator[str]:
    """The classes that a module defines, and its type aliases that have a public name."""
    for node in ast.walk(ast.parse(text)):
        match node:
            case ast.ClassDef(name):
                yield name
            case ast.AnnAssign(ast.Name(name), ast.Name("TypeAlias")) if name in public:
                yield name


def ambiguous_names(texts: Mapping[str, str], public: Collection[str]) -> dict[str, list[str]]:
    """The files of each public name that is defined twice, and of any name defined three times."""
    files = defaultdict(list)
    for path, text in texts.items():
        if path != SYNTAX_TREE:
            for name in class_names(text, public):
                files[name].append(path)
    return {
        name: paths for name, paths in files.items() if len(paths) > (1 if name in public else 2)
    }


@pytest.mark.nightly
def test_no_class_name_is_ambiguous() -> None:
    texts = {
        path.relative_to(PACKAGE).as_posix(): path.read_text("utf-8")
        for path in PACKAGE.rglob("*.py")
    }
    assert SYNTAX_TREE in texts
    assert ambiguous_names(texts, modelcheck.__all__) == {}


@pytest.mark.parametrize(
    ("path", "text", "ambiguous"),
    [
        ("c.py", "class Search: ...", ["Search"]),
        ("c.py", "class Step: ...", ["Step"]),
        ("c.py", "def f():\n    class Step: ...", ["Step"]),
        ("c.py", "Step: TypeAlias = int", ["Step"]),
        ("c.py", "class LemmaSearch: ...", []),
        (SYNTAX_TREE, "class Step: ...", []),
    ],
)
def test_a_planted_namesake_is_caught(path: str, text: str, ambiguous: list[str]) -> None:
    texts = {"a.py": "class Search: ...\nclass Step: ...", "b.py": "class Search: ...", path: text}
    assert list(ambiguous_names(texts, ["Step"])) == ambiguous
