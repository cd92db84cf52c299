"""Replaces a `use` by the declarations of its module.

The generator spells each declaration differently, so no name can be captured on the way.
"""

from __future__ import annotations

import re
from functools import partial
from random import Random

from .declarations import Kind
from .outline import Outline, Use
from .project import Variant, blocks, first_word, header, listed, members, replace_words


def inline(outline: Outline, random: Random) -> Variant | None:
    """Inline one module of the main file. The modules inside it become the protocol's."""
    candidates = [each for each in outline.uses(outline.main) if _can_inline(outline, each)]
    if not candidates:
        return None
    use = random.choice(candidates)
    name = use.template.template
    text = outline.project.text
    (template,) = (each for each in blocks(text) if each.startswith(f"template {name}("))
    text = text.replace(template, "")
    text = _with_explicit_crashes(outline, use, text)
    text = text.replace(f"{use.line}\n", _body(outline, use, template))
    # The module's group takes the name of the instance, so only its variables keep the prefix.
    variables = "|".join(each.name for each in outline.declared_in(use.template, Kind.VARIABLE))
    text = re.sub(rf"\b{use.alias}\.(?!({variables})\b)", "", text)
    return Variant(
        outline.project.with_text(_with_one_state(text)),
        "module with nested modules" if outline.uses(use.template) else "module",
        use.alias,
        new_name=partial(re.sub, rf"^({use.alias}|{name})\.", ""),
    )


def _can_inline(outline: Outline, use: Use) -> bool:
    if use.template.file != outline.project.main or use.is_conditional or not use.alias:
        return False
    # A protocol has no operations and no `on lose`, and its `lose` is not limited to one module.
    if re.search(r"\b(operation|lose)\b", use.template.text):
        return False
    return outline.project.text.count(f"use {use.template.template}(") == 1


def _body(outline: Outline, use: Use, template: str) -> str:
    """Return the members of a template, with its arguments in place of its parameters."""
    given = {first_word(each): each for each in listed(use.line)}
    values = {each.name: use.alias for each in outline.declared_in(use.template, Kind.GROUP)}
    body = "".join(each for each in members(template) if first_word(each) != "requires")
    for parameter in listed(header(template)):
        name = first_word(parameter)
        left, _, value = given.get(name, parameter).partition(" = ")
        if name[0].isupper():
            values[name] = value
            continue
        signature = parameter.partition(" = ")[0]
        for formal, actual in zip(listed(signature), listed(left), strict=True):
            signature = replace_words(signature, {first_word(formal): first_word(actual)})
        body += f"let {signature} = {value}\n"

    def is_used(call: re.Match[str]) -> str:
        return str(f"{use.alias}.{call[1]}" in outline.main.text).lower()

    body = re.sub(r"\bused\((\w+)\)", is_used, body)
    return replace_words(body.replace("private ", ""), values)


def _with_explicit_crashes(outline: Outline, use: Use, text: str) -> str:
    """Write out what `lose` reaches through the module.

    A module owns its nested modules and the groups of its own types. A process owns the connections
    with which it calls the module.
    """
    reached = {use.alias: [f"  lose {each.alias}\n" for each in outline.uses(use.template)]}
    for own in outline.declared_in(use.template, Kind.TYPE):
        member = f"every_{own.name.lower()}"
        reached[use.alias].append(f"  for {member} in {own.name}\n    lose {member}\n")
    for process in outline.declared_in(outline.main, Kind.PROCESS):
        connections = re.findall(rf"\b{use.alias}\.\w+\(([A-Z]\w*)\)", process.block)
        reached[process.name] = [f"  lose {each}\n" for each in connections]
    for owner, lines in reached.items():
        text = text.replace(f"  lose {owner}\n", f"  lose {owner}\n{''.join(lines)}")
    return text


def _with_one_state(text: str) -> str:
    """Merge the `state` blocks, and the `each` groups of one type."""
    groups: dict[str, list[str]] = {}
    for state in (each for each in blocks(text) if header(each) == "state"):
        text = text.replace(f"\n{state}", "\n")
        for group in members(state):
            groups.setdefault(header(group), []).extend(members(group))
    text += "state\n"
    for name, variables in groups.items():
        text += f"  {name}\n" + "".join(f"    {each}" for each in variables)
    return text
