"""Changes the order of declarations and checks, and runs a check without the others."""

from __future__ import annotations

import re
from random import Random
from textwrap import indent

from attrs import evolve

from .outline import Outline
from .project import Variant, blocks, first_word, header, members


def reorder_declarations(outline: Outline, random: Random) -> Variant:
    """Shuffle the declarations of all files and templates, and the groups of their states."""
    project = outline.project
    files = {path: _shuffled(blocks(text), random) for path, text in project.files.items()}
    return Variant(evolve(project, files=files), "declarations")


def _shuffled(declarations: list[str], random: Random) -> str:
    uses = [each for each in declarations if first_word(each) == "use"]
    random.shuffle(declarations)
    # An initial value can read only the variables above it, also through an argument.
    if any(f"{alias}." in "".join(uses) for alias in re.findall(r" as (\w+)", "".join(uses))):
        in_order = iter(uses)
        declarations = [next(in_order) if each in uses else each for each in declarations]
    declarations.sort(key=lambda each: first_word(each) != "protocol")
    text = ""
    for each in declarations:
        if first_word(each) in ("template", "state"):
            each = f"{header(each)}\n{indent(_shuffled(members(each), random), '  ')}"
        text += each
    return text


def reorder_checks(outline: Outline, random: Random) -> Variant:
    """Write and run the checks in another order."""
    checks = outline.project.checks
    return _with_checks(outline, random.sample(checks, len(checks)), "checks")


def check_alone(outline: Outline, random: Random) -> Variant:
    """Run one check, and delete the others unless it inherits from them."""
    kept = [random.choice(outline.project.checks)]
    for name in kept:
        kept += re.findall(rf"(?m)^check {name} like (\w+)", outline.project.text)
    return evolve(_with_checks(outline, kept, "check"), checks=(kept[0],))


def _with_checks(outline: Outline, names: list[str], kind: str) -> Variant:
    declarations = blocks(outline.project.text)
    checks = {each.split()[1]: each for each in declarations if first_word(each) == "check"}
    text = "".join(each for each in declarations if first_word(each) != "check")
    text += "".join(checks[name] for name in names)
    return Variant(outline.project.with_text(text), kind, ", ".join(names), checks=tuple(names))
