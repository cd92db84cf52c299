"""Rules: names for lines and actions that are written already, so that checks leave them out."""

from __future__ import annotations

from attrs import evolve

from .draft import Draft

_NAMES = ["fenced", "logged", "checked"]
"""Few, so that places share them."""


def name_rules(d: Draft) -> None:
    """Make rules of some variables, actions, statements and conditions."""
    for number, block in enumerate(d.blocks):
        if block.word in ("state", "action", "fault", "effect"):
            named = _variable if block.word == "state" else _statement
            lines = (named(d, line) if d.chance.roll(0.4) else line for line in block.lines)
            d.blocks[number] = evolve(block, lines=tuple(lines))
    own = [name for name in d.world.rules if name in _NAMES]
    if own and d.chance.roll(0.3):
        d.add("axis", "", [f"axis {d.chance.pick(own)}"])


def _name(d: Draft) -> str:
    name = d.chance.pick(_NAMES)
    if name not in d.world.rules:
        d.world.rules.append(name)
    return name


def _variable(d: Draft, line: str) -> str:
    text = line.lstrip()
    return f"    {_name(d)}: {text}" if text.startswith(("volatile ", "durable ")) else line


def _statement(d: Draft, line: str) -> str:
    text = line.lstrip()
    indent, (word, _, rest) = line.removesuffix(text), text.partition(" ")
    if word in ("effect", "let", "elif", "else", "call", "return", "abandon"):
        return line
    if "c.open" in text:  # it keeps calls and returns in turn
        return line
    if word in ("when", "limit"):
        if " is " in rest or d.world.unbounded:  # later lines rely on it, or the model's end does
            return line
        if d.chance.roll(0.4):
            return f"{indent}{word} ({_name(d)}: {rest})"
        if d.chance.roll(0.5):
            return f"{indent}{word} rule {_name(d)} implies {rest}"
    return f"{indent}{_name(d)}: {text}"
