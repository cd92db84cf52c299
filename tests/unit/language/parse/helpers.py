"""What the tests of the parser share: parsing from a text, and trees as short text."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import attrs

from modelcheck.language.parse import tree as t
from modelcheck.language.parse.parser import parse
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.source import Source

ROOT = Path(__file__).resolve().parents[4]
CONSTRUCTS = Path(__file__).parent / "constructs.model"


def tree_of(text: str) -> t.File:
    return parse(Source("test.model", text))


def refusal(text: str) -> tuple[Diagnostic, ...]:
    """Why a text is refused; empty if it is not."""
    try:
        tree_of(text)
    except SpecError as refused:
        return refused.diagnostics
    return ()


def ids(text: str) -> list[str]:
    return [diagnostic.id for diagnostic in refusal(text)]


def declaration(text: str) -> Any:
    """The only declaration of a text."""
    (only,) = tree_of(text).declarations
    return only


def term(text: str) -> Any:
    """The tree of a term."""
    return declaration(f"let x = {text}\n").value


def show(part: Any, indent: str = "") -> str:
    """A tree as text: one line for each tree, its children further right."""
    lines = []
    for field in attrs.fields(type(part)):
        if field.name.endswith("span"):
            continue
        value = getattr(part, field.name)
        if isinstance(value, t.Node):
            lines.append(f"{indent}  {field.name}: {show(value, indent + '  ')}")
        elif isinstance(value, tuple) and value:
            lines.append(f"{indent}  {field.name}:")
            lines += [f"{indent}    {_shown(item, indent + '    ')}" for item in value]
        elif value is not None and value != () and value is not False:
            lines.append(f"{indent}  {field.name}: {value!r}")
    return "\n".join([type(part).__name__, *lines])


def _shown(item: Any, indent: str) -> str:
    if isinstance(item, tuple):
        return "(" + ", ".join(_shown(part, indent + "  ") for part in item) + ")"
    return show(item, indent) if isinstance(item, t.Node) else repr(item)
