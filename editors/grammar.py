"""Writes the syntax colours of editors from the words of the language.

    python -m editors.grammar

The TextMate grammar is a flat list: each entry of `patterns` has a `match` and a `name`, and the
first that matches at a place wins. Python's `re` reads the same expressions, with `re.MULTILINE`.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from modelcheck.language.parse.parser import keywords
from modelcheck.language.parse.tokens import SYMBOLS
from modelcheck.language.parse.words import DECLARATIONS, RESERVED, words
from modelcheck.language.resolve.symbols.builtins import BUILTINS

HERE = Path(__file__).resolve().parent
TEXTMATE = HERE / "vscode" / "syntaxes" / "model.tmLanguage.json"
VIM = HERE / "vim" / "syntax" / "modelcheck.vim"

_CONSTANTS = words("true false none")
_TYPES = words("int bool")
_NAMING = words("action fault process procedure effect let operation check like")
"""A name follows each of these, whatever word it is."""
_SIGNS = SYMBOLS - words("( ) [ ] { } , : .")
_NAME = r"[a-z_][A-Za-z0-9_]*"


class Rule(NamedTuple):
    """What gets a colour: the TextMate scope, the Vim group, and an expression for each."""

    scope: str
    group: str
    textmate: str
    vim: str


def _any(texts: Iterable[str]) -> str:
    return "|".join(sorted(texts, key=lambda text: (-len(text), text)))


def _words(scope: str, group: str, texts: Iterable[str], then: str = "", but: str = "") -> Rule:
    """Whole words, where `then` follows them and `but` does not."""
    choice = _any(texts)
    textmate = rf"\b(?:{choice})\b" + (then and f"(?={then})") + (but and f"(?!{but})")
    vim = f"<%({choice})>" + (then and f"%({then})@=") + (but and f"%({but})@!")
    return Rule(scope, group, textmate, vim)


def rules() -> list[Rule]:
    """In the order in which they are tried."""
    # Most keywords are names too: `by: Node`, `state.x`, `depth := 1`, `by = n`.
    as_name = "[.][^.]| *[:=]| *[-+][=]"
    others = keywords() - RESERVED - DECLARATIONS - _TYPES
    signs = _any(re.sub(r"(.)", r"[\1]", sign) for sign in _SIGNS)
    return [
        Rule("comment.line.documentation", "SpecialComment", "##(?!#).*", "###@!.*"),
        Rule("comment.line.number-sign", "Comment", "#.*", "#.*"),
        Rule("string.quoted.double", "String", r'"[^"\n]*"', '"[^"]*"'),
        Rule("variable.other.member", "NONE", rf"(?<=[^.][.]){_NAME}", f"%([^.][.])@2<={_NAME}"),
        _words("constant.language", "Constant", _CONSTANTS),
        _words("keyword.control", "Keyword", RESERVED - _CONSTANTS),
        Rule(
            "entity.name.function",
            "Function",
            "(?:" + "|".join(rf"(?<=\b{word} )" for word in sorted(_NAMING)) + f"){_NAME}",
            f"%(<%({_any(_NAMING)}) )@12<={_NAME}",
        ),
        _words("support.type", "Type", _TYPES),
        _words("support.function", "Function", BUILTINS, then="[(]"),
        _words("storage.type", "Statement", DECLARATIONS, but=as_name),
        _words("keyword.other", "Keyword", others, but=as_name),
        _words("variable.other.constant", "Constant", ["[A-Z][A-Z0-9_]+"]),
        _words("entity.name.type", "Type", ["[A-Z][A-Za-z0-9_]*"]),
        _words("variable.other", "NONE", [_NAME]),
        _words("constant.numeric", "Number", ["[0-9]+"]),
        Rule("keyword.operator", "Operator", signs, signs),
    ]


def textmate() -> str:
    grammar = {
        "comment": "Written by `python -m editors.grammar`.",
        "name": "modelcheck",
        "scopeName": "source.modelcheck",
        "fileTypes": ["model"],
        "patterns": [{"name": f"{e.scope}.modelcheck", "match": e.textmate} for e in rules()],
    }
    return json.dumps(grammar, indent=2) + "\n"


def vim() -> str:
    lines = ['" Written by `python -m editors.grammar`.', 'if exists("b:current_syntax")']
    lines += ["  finish", "endif"]
    for each in reversed(rules()):  # here the last wins
        name = "modelcheck" + re.sub(r"\W", "", each.scope.title())
        lines.append(rf"syntax match {name} /\v{each.vim}/")
        if each.group != "NONE":
            lines.append(f"highlight default link {name} {each.group}")
    return "\n".join([*lines, 'let b:current_syntax = "modelcheck"', ""])


if __name__ == "__main__":
    TEXTMATE.write_text(textmate(), "utf-8", newline="\n")
    VIM.write_text(vim(), "utf-8", newline="\n")
