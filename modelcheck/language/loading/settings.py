"""Reads `Settings` from the text of options, and turns them into syntax for the resolver.

The resolver takes overrides as syntax, so that they get the same validation as the settings in a
file. The source of each is the command-line option that would select it, which diagnostics quote.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from modelcheck.core.model.settings import LINES, WITH, WITHOUT, Settings, SettingValue, value_text
from modelcheck.language.parse import tree
from modelcheck.language.parse.fragments import parse_budgets, parse_settings
from modelcheck.language.resolve.instance import Overrides
from modelcheck.language.resolve.settings import settings_of

_COMMA_BEFORE_SETTING = re.compile(r",(?=\s*(?:[A-Z]\w*\s*=(?!=)|with(?:out)?\s))", re.ASCII)


def read_options(definitions: Iterable[tuple[str, str]], faults: str | None) -> Settings:
    """Read the (name, text) pairs of `-D`, and the text of `--faults`. Raises SpecError."""
    settings = Settings.from_text(definitions)
    if faults is None:
        return settings
    return settings | settings_of((), parse_budgets(faults, f"--faults {faults}"))


def read_line(text: str) -> Settings:
    """Read values, rules and properties in the syntax of a check: `Node = 3, without fenced`.

    Raises SpecError.
    """
    # The grammar does not allow values and rules on one line, so each is parsed by itself.
    phrases = filter(None, map(str.strip, _COMMA_BEFORE_SETTING.split(text)))
    return settings_of(node for phrase in phrases for node in parse_settings(phrase, phrase))


def as_line(settings: Settings) -> str:
    """Return the text from which `read_line` reads these values, rules and properties."""
    rules = {**settings.rules, **settings.properties}
    return str(Settings(settings.values, rules=rules, order=settings.order))


def as_overrides(settings: Settings) -> Overrides:
    """Return the syntax of the settings. Raises SpecError for an invalid expression.

    Raises ValueError if there are restrictions: ignoring them would check another model than the
    caller means.
    """
    if settings.restrictions:
        raise ValueError("the `init` and `constraint` lines of a check cannot be overridden")
    nodes: list[tree.Setting] = []
    for name in settings.names:
        if name in settings.values:
            nodes += _value_nodes(name, settings.values[name])
        if name in settings.rules:
            nodes += _rule_nodes(name, is_kept=settings.rules[name])
        if name in settings.properties:
            nodes += _rule_nodes(name, is_kept=settings.properties[name])
    if not settings.sets_faults:
        return Overrides(tuple(nodes))
    faults = settings.faults_argument
    return Overrides(tuple(nodes), parse_budgets(faults, f"--faults {faults}"))


def _value_nodes(name: str, value: SettingValue) -> tuple[tree.Setting, ...]:
    text = value_text(value)
    # For `-D faults=none`, "expected a setting" helps more than a syntax error at the `=`.
    line = f"{name} {text}" if name in LINES else f"{name} = {text}"
    return parse_settings(line, f"-D {name}={text}")


def _rule_nodes(name: str, *, is_kept: bool) -> tuple[tree.Setting, ...]:
    if is_kept:
        return parse_settings(f"{WITH} {name}", f"-D {name}={WITH}")
    return parse_settings(f"{WITHOUT} {name}", f"--without {name}")
