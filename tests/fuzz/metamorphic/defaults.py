"""Writes out a default: of an argument, of a parameter, or of the fault budgets."""

from __future__ import annotations

import re
from collections.abc import Iterator
from random import Random

from .declarations import Kind, Scope
from .outline import Outline, is_shipped
from .project import Variant, first_word, header, listed, words


def write_default(outline: Outline, random: Random) -> Variant | None:
    """Write out one default."""
    variants = list(random.choice((_arguments, _parameters, _budgets))(outline))
    return random.choice(variants) if variants else None


def _arguments(outline: Outline) -> Iterator[Variant]:
    for scope in (each for each in outline.scopes if not is_shipped(each.file)):
        for use in outline.uses(scope):
            given = listed(use.line)
            for argument in _default_arguments(outline, use.template):
                if first_word(argument) in map(first_word, given):
                    continue
                line = use.line.replace("(", f"({argument}, " if given else f"({argument}", 1)
                text = outline.texts[scope.file].replace(use.line, line)
                yield Variant(outline.project.with_file(scope.file, text), "argument", argument)


def _default_arguments(outline: Outline, template: Scope) -> Iterator[str]:
    """Yield the defaults that are literals, since these mean the same in every scope."""
    variants = {each.name for each in outline.declarations if each.kind is Kind.VARIANT}
    for parameter in listed(header(template.text)):
        signature, _, default = parameter.partition(" = ")
        if default and words(default) <= {"true", "false", "none", *variants}:
            blanks = ", ".join("_" for _ in listed(signature))
            yield f"{first_word(signature)}({blanks}) = {default}".replace("()", "")


def _parameters(outline: Outline) -> Iterator[Variant]:
    for each in outline.declarations:
        if each.kind is Kind.PARAMETER and outline.visibility(each, outline.project.main):
            default = header(each.block).partition(" = ")[2]
            if default:
                yield from _in_checks(outline, f"{each.name} = {default}", "parameter")


def _budgets(outline: Outline) -> Iterator[Variant]:
    if budgets := ", ".join(_default_budgets(outline, outline.main)):
        yield from _in_checks(outline, f"faults {budgets}", "budgets")


def _default_budgets(outline: Outline, scope: Scope) -> Iterator[str]:
    for name, rest in re.findall(r"(?m)^ *fault (\w+)(.*)", scope.text):
        budget = rest.partition(" at most ")[2] or "any"
        if budget == "any" or budget.isdigit():
            yield f"{name} = {budget}"
    for use in outline.uses(scope):
        if use.alias and not use.is_conditional:
            yield from (f"{use.alias}.{each}" for each in _default_budgets(outline, use.template))


def _in_checks(outline: Outline, line: str, kind: str) -> Iterator[Variant]:
    """Add a line to each check that neither has nor inherits such a line."""
    for check in outline.declared_in(outline.main, Kind.CHECK):
        if not words(check.block) & {"like", first_word(line)}:
            start = f"check {check.name}\n"
            text = outline.project.text.replace(start, f"{start}  {line}\n")
            yield Variant(outline.project.with_text(text), kind, line, checks=(check.name,))
