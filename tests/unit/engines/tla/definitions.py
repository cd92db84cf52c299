"""Reads the text of an exported module, without the exporter's own tables."""

from __future__ import annotations

import re
from collections.abc import Iterator

_STANDARD = """
    IF THEN ELSE LET IN CHOOSE LAMBDA RECURSIVE EXCEPT DOMAIN SUBSET UNION ENABLED UNCHANGED
    TRUE FALSE BOOLEAN Nat Int Seq Len Head Tail Append SubSeq Cardinality
    EmptyBag SetToBag BagToSet BagCardinality CopiesIn
"""
_NAME = r"[A-Za-z]\w*"
_NOT_NAMES = rf'"[^"]*"|\\[A-Za-z]+|\b[WS]F_|(?<!\.)\.{_NAME}|[\[,] ?{_NAME} (\|->|:)'
_BOUND = rf"(?:\\[AE] |CHOOSE |[{{\[]|[,:] )({_NAME}) \\in"


def paragraphs(module: str) -> list[str]:
    """Return the declarations and definitions, each on one line and without comments."""
    code = re.sub(r"(?m)\\\*.*|^(----|====|EXTENDS|ASSUME).*", "", module)
    return [" ".join(each.split()) for each in re.split(r"\n(?=\w)", code) if each.strip()]


def body_of(name: str, module: str) -> str:
    """Return the body of a definition on one line."""
    (found,) = (each for each in paragraphs(module) if re.match(rf"{name}\b", each))
    return found.partition(" == ")[2]


def name_errors(module: str) -> Iterator[str]:
    """Yield the names that are defined twice, or are used before their definition."""
    known: set[str] = set(_STANDARD.split())
    for text in paragraphs(module):
        if text.startswith(("CONSTANTS ", "VARIABLES ")):
            declared = re.findall(_NAME, text)[1:]
        else:
            head, _, body = text.partition(" == ")
            name, *parameters = re.findall(_NAME, head)
            declared = [name]
            yield from _errors_in_body(body, set(parameters), known)
        for each in declared:
            if each in known:
                yield f"{each} is defined twice"
            known.add(each)


def _errors_in_body(body: str, parameters: set[str], known: set[str]) -> Iterator[str]:
    heads = re.findall(rf"({_NAME}(?:\([\w, ]*\))?) ==|LAMBDA ([\w, ]*):|\\[AE] (\w+)", body)
    own = parameters | set(re.findall(_NAME, " ".join(map("".join, heads))))
    yield from (f"{each} is defined twice" for each in sorted(own & known))
    used = set(re.findall(_NAME, re.sub(_NOT_NAMES, " ", body)))
    unknown = used - known - own - set(re.findall(_BOUND, body))
    yield from (f"{each} is not defined" for each in sorted(unknown))
