"""Finds the declarations in the text of a file, without the help of the resolver."""

from __future__ import annotations

import re
from collections.abc import Iterator
from enum import Enum
from functools import lru_cache

from attrs import frozen

from .project import WORD, blocks, first_word, header, listed, members


class Kind(Enum):
    """What a name stands for."""

    TYPE = "type"
    SORT = "sort"
    VARIANT = "variant"
    PARAMETER = "parameter"
    TEMPLATE = "template"
    ARGUMENT = "parameter of a template"
    GROUP = "group"
    INSTANCE = "instance"
    LET = "let"
    EFFECT = "effect"
    PROCEDURE = "procedure"
    PROCESS = "single process"
    MEMBER_PROCESS = "process"
    VARIABLE = "variable"
    MEMBER_VARIABLE = "variable of a member"
    FIELD = "field"
    LOCAL = "local"
    BOUND = "bound name"
    ACTION = "action"
    RULE = "rule or assumption"
    PROPERTY = "property"
    CHECK = "check"


@frozen
class Scope:
    """A template, or with `template == ""` the rest of a file."""

    file: str
    template: str
    text: str


@frozen
class Declaration:
    """One declared name.

    block   the text of the declaration in the scope that contains it
    parent  the group of a variable, or the type of a variant or field
    """

    name: str
    kind: Kind
    scope: Scope
    block: str
    parent: str = ""
    is_private: bool = False


_PATTERNS = {
    Kind.TYPE: r"\Atype (\w+)",
    Kind.SORT: r"\Asort (.*)",
    Kind.PARAMETER: r"\A(?:param|axis) ([\w, ]+):",
    Kind.INSTANCE: r"\Ause .* as (\w+)",
    Kind.LET: r"\Alet (\w+)",
    Kind.EFFECT: r"\A(?:private )?(?:effect|operation) (\w+)",
    Kind.PROCEDURE: r"\Aprocedure (\w+)",
    Kind.PROCESS: r"\bprocess (\w+)$",
    Kind.MEMBER_PROCESS: r"\bprocess (\w+)\(",
    Kind.ACTION: r"\b(?:action|fault) (\w+)",
    Kind.RULE: r"(?:\Aassumption |\brule |(?:^ *|\B\()(?=\w+: ))(\w+)",
    Kind.PROPERTY: r"\A(?:invariant|lemma|step|reachable|liveness|always possible) (\w+)",
    Kind.CHECK: r"\Acheck (\w+)",
}
_BINDERS = (
    r"(?:\b(?:forall|exists|count|sum|the|each|for|max|min|lose) |[,|] |\w\()([a-z]\w*) in ",
    r"[ (](?:let|fold) (\w+)",
    r" is \w+\(([a-z_0-9, ]+)\)",
    r"(?:\w\(|, )([a-z]\w*): ",
    r"\w\(([a-z_0-9, ]+)\) = ",
)
_VARIABLE = re.compile(r"(private )?(?:\w+ )?(\w+): ")


@lru_cache(maxsize=256)
def declarations(path: str, text: str) -> tuple[Declaration, ...]:
    """Return the declarations of a file, including those inside its templates."""
    text = re.sub(r'".*?"', '""', text)
    templates = [each for each in blocks(text) if first_word(each) == "template"]
    others = [each for each in blocks(text) if each not in templates]
    file = Scope(path, "", "".join(others))
    found = [each for block in others for each in _in_block(block, file)]
    for block in templates:
        name = WORD.findall(block)[1]
        scope = Scope(path, name, block)
        found.append(Declaration(name, Kind.TEMPLATE, file, block))
        for parameter in listed(header(block)):
            found.append(Declaration(first_word(parameter), Kind.ARGUMENT, scope, parameter))
            found += _in_binders(parameter, scope)
        found += (each for member in members(block) for each in _in_block(member, scope))
    return tuple(dict.fromkeys(found))


def _in_block(block: str, scope: Scope) -> Iterator[Declaration]:
    if header(block) == "state":
        yield from _in_state(block, scope)
        return
    for kind, pattern in _PATTERNS.items():
        for name in _names(pattern, block):
            yield Declaration(name, kind, scope, block)
    if first_word(block) == "type":
        parent = WORD.findall(block)[1]
        for name in _names(r"[=|<] ([A-Z]\w*)(?![\w.?])", block):
            yield Declaration(name, Kind.VARIANT, scope, block, parent)
        for name in _names(r"(\w+):", block):
            yield Declaration(name, Kind.FIELD, scope, block, parent)
    else:
        yield from _in_binders(block, scope)


def _in_binders(block: str, scope: Scope) -> Iterator[Declaration]:
    has_locals = re.match(r"[\w ]*\b(process|procedure) ", block)
    for pattern in _BINDERS:
        for name in _names(pattern, block):
            yield Declaration(name, Kind.LOCAL if has_locals else Kind.BOUND, scope, block)


def _in_state(block: str, scope: Scope) -> Iterator[Declaration]:
    for group in members(block):
        parent = header(group).split()[-1]
        kind = Kind.MEMBER_VARIABLE
        if first_word(group) != "each":
            kind = Kind.VARIABLE
            yield Declaration(parent, Kind.GROUP, scope, block)
        for line in members(group):
            if label := re.match(r"(\w+): (?=private |volatile |durable )", line):
                yield Declaration(label[1], Kind.RULE, scope, block)
                line = line[label.end() :]
            found = _VARIABLE.match(line)
            assert found, line
            yield Declaration(found[2], kind, scope, block, parent, is_private=bool(found[1]))


def _names(pattern: str, block: str) -> list[str]:
    return WORD.findall(" ".join(re.findall(pattern, block, re.MULTILINE)))
