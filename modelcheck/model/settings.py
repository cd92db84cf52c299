"""What a check sets, as pairs of texts: `("Node", "2")`, `("fenced", "without")`."""

from __future__ import annotations

from collections.abc import Iterable

WITH, WITHOUT = "with", "without"
"""The values of a rule."""

LINES = ("faults", "init", "constraint")
"""Lines of a check, whose values are the rest of the line."""


def is_rule(name: str) -> bool:
    """Whether a setting of this name is that of a rule."""
    return not name[:1].isupper() and name not in LINES


def setting_text(name: str, value: str) -> str:
    """As a check writes it."""
    if name in LINES:
        return f"{name} {value}"
    return f"{value} {name}" if is_rule(name) and value in (WITH, WITHOUT) else f"{name} = {value}"


def left_out(settings: Iterable[tuple[str, str]]) -> tuple[str, ...]:
    """The rules that are left out."""
    return tuple(name for name, value in settings if is_rule(name) and value == WITHOUT)


def option_words(name: str, value: str) -> list[str]:
    """As a command line has it."""
    return ["--without", name] if left_out([(name, value)]) else ["-D", f"{name}={value}"]
