"""Guesses which check of a file triggers a property. A wrong guess costs time, and nothing else."""

from __future__ import annotations

import re

from modelcheck.core.model.model import has_only_scenarios
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.expectations import expected_failures
from modelcheck.language.loading.file import File, check_info
from modelcheck.language.parse import tree
from modelcheck.support.cache import read_entry, write_entry
from modelcheck.support.source import Span, real_path

_NAME = re.compile(r"\w{3,}")  # shorter ones are bound variables


def likeliest_first(file: File, name: str, trigger: Span, own: str | None = None) -> list[str]:
    """Return the checks that may trigger the property `name`, except the check `own`.

    First comes the one that did so in an earlier run, then those that expect it to fail, and then
    those that change what the trigger reads: a parameter, or a named rule that may exclude it.
    """
    earlier = (read_entry(_key(file, name)) or b"").decode(errors="replace")
    words = set(_NAME.findall(trigger.text))
    related = {
        node.rule.name
        for node in tree.nodes(file.syntax)
        if isinstance(node, tree.MayBeRule) and node.rule
        if not words.isdisjoint(_NAME.findall(node.span.text))
    }
    usual = (Settings() if own is None else check_info(file, own).settings).written()

    def unlikeliness(check: str) -> tuple[bool, ...]:
        info = check_info(file, check)
        changed = {
            name for name, text in info.settings.written().items() if usual.get(name) != text
        }
        fails = name in expected_failures(info.expectations)
        return check != earlier, not fails, own is None or changed.isdisjoint(words | related)

    searched = (c.name for c in file.checks if not has_only_scenarios(c.expectations))
    return sorted((check for check in searched if check != own), key=unlikeliness)


def remember_trigger(file: File, name: str, check: str) -> None:
    """Note in the user's cache that `check` triggers a property. It is searched again next time."""
    write_entry(_key(file, name), check.encode())


def _key(file: File, name: str) -> list[str]:
    return ["trigger", str(real_path(file.path)), name]
