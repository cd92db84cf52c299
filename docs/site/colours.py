"""Colours `model` blocks by the TextMate grammar that editors use."""

from __future__ import annotations

import json
from pathlib import Path

from pygments import highlight, token
from pygments.formatters import HtmlFormatter
from pygments.lexer import RegexLexer

_GRAMMAR = Path(__file__).parents[2] / "editors/vscode/syntaxes/model.tmLanguage.json"

_TOKENS = {
    "comment": token.Comment,
    "string": token.String,
    "constant": token.Number,
    "keyword.operator": token.Operator,
    "keyword": token.Keyword,
    "storage": token.Keyword,
    "entity.name.function": token.Name.Function,
    "support.function": token.Name.Function,
    "entity.name.type": token.Name.Class,
    "support.type": token.Name.Class,
    "variable": token.Name,
}
"""By the start of a scope's name; the first that fits counts."""


def _rules() -> list[tuple[str, object]]:
    rules = []
    for each in json.loads(_GRAMMAR.read_text("utf-8"))["patterns"]:
        scope = next(start for start in _TOKENS if each["name"].startswith(start))
        rules.append((each["match"], _TOKENS[scope]))
    return [*rules, (r" +|.|\n", token.Text)]


class _Lexer(RegexLexer):
    tokens = {"root": _rules()}  # noqa: RUF012


def coloured(source: str, *_: object, **__: object) -> str:
    """A model as HTML."""
    return highlight(source, _Lexer(), HtmlFormatter(wrapcode=True))
