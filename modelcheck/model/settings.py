"""The settings of a check as pairs of strings: `("Node", "2")`, `("fenced", "without")`."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

WITH, WITHOUT = "with", "without"
"""The two values of a setting that switches a named rule on or off."""

LINES = ("faults", "init", "constraint")
"""The settings that are whole lines of a check; the value is the rest of the line."""


def is_rule(name: str) -> bool:
    """Return true if the setting with this name switches a named rule on or off."""
    return not name[:1].isupper() and name not in LINES


def setting_text(name: str, value: str) -> str:
    """Format a setting in the syntax of a `check` block: `Node = 2`, `without fenced`."""
    if name in LINES:
        return f"{name} {value}"
    return f"{value} {name}" if is_rule(name) and value in (WITH, WITHOUT) else f"{name} = {value}"


def left_out(settings: Iterable[tuple[str, str]]) -> tuple[str, ...]:
    """Return the names of the named rules that the settings remove with `without`."""
    return tuple(name for name, value in settings if is_rule(name) and value == WITHOUT)


def option_words(name: str, value: str) -> list[str]:
    """Return the command-line arguments that select a setting: `-D Node=2`, `--without r`."""
    return ["--without", name] if left_out([(name, value)]) else ["-D", f"{name}={value}"]


def with_sizes(
    settings: Iterable[tuple[str, str]], faults: str | None, sizes: Mapping[str, int]
) -> tuple[tuple[tuple[str, str], ...], str | None]:
    """Return the settings and fault budgets with other sizes for sorts, parameters and faults."""
    given = {name: str(size) for name, size in sizes.items() if name[0].isupper()}
    budgets = [f"{name}={size}" for name, size in sizes.items() if name not in given]
    return tuple((dict(settings) | given).items()), ",".join(
        filter(None, [faults, *budgets])
    ) or None
