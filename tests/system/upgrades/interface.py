"""Describes what scripts depend on, and finds what a later version has removed or changed."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import click

import modelcheck
from modelcheck.frontends.commands.program import all_commands
from modelcheck.frontends.pytest_plugin import pytest_addoption

Interface = dict[str, Any]


def interface(root: Path) -> Interface:
    """Describe the imported package and the documentation below `root`, as JSON data."""
    pages = [page.read_text("utf-8") for page in sorted((root / "docs").rglob("*.md"))]
    json_page = (root / "docs" / "reference" / "json.md").read_text("utf-8")
    return {
        "commands": {name: dict(_options(command)) for name, command in all_commands().items()},
        "pytest": _pytest_settings(),
        "api": list(modelcheck.__all__),
        "exit codes": sorted({code for page in pages for code in _exit_codes(page)}),
        "keys": dict(_keys(json_page)),
        "words": [_words(section) for section in _sections(json_page).values()],
    }


def changes(old: Interface, new: Interface) -> Iterator[str]:
    """Yield the words that an upgrade entry must have, for each removal or change."""
    for command, options in old["commands"].items():
        if command not in new["commands"]:
            yield f"`{command}`"
            continue
        for option, accepted in options.items():
            if not set(accepted) <= set(new["commands"][command].get(option, ())):
                yield f"`{option}`"
    for kind in ("pytest", "api"):
        yield from (f"`{name}`" for name in old[kind] if name not in new[kind])
    yield from (f"exit code {code}" for code in old["exit codes"] if code not in new["exit codes"])
    for keys in old["keys"].values():
        # A heading may be reworded, so its keys are sought in the section that has most of them.
        missing = min((set(keys) - set(words) for words in new["words"]), key=len)
        yield from (f"`{key}`" for key in sorted(missing))


def _options(command: click.Command) -> Iterator[tuple[str, list[str]]]:
    """Yield each spelling of each option, with the facts about it that must stay true."""
    for option in command.params:
        if isinstance(option, click.Option) and not option.hidden:
            facts = ["is a flag" if option.is_flag else "takes a value"]
            facts += ["repeats"] if option.multiple else []
            facts += [] if option.required else ["is optional"]
            facts += [f"accepts {choice}" for choice in getattr(option.type, "choices", ())]
            if isinstance(option.default, str | int | float) and not option.is_flag:
                facts.append(f"defaults to {option.default}")
            yield from ((name, facts) for name in (*option.opts, *option.secondary_opts))


def _pytest_settings() -> list[str]:
    names = []

    class Parser:
        def getgroup(self, *_: object) -> Parser:
            return self

        def addoption(self, name: str, *_: object, **__: object) -> None:
            names.append(name)

        addini = addoption

    pytest_addoption(Parser())
    return sorted(names)


def _sections(page: str) -> dict[str, str]:
    sections = re.split(r"(?m)^#+ ", page)[1:]
    return {section.partition("\n")[0]: section for section in sections}


def _first_cells(section: str) -> list[str]:
    return re.findall(r"(?m)^\| ([^|]*) \|", section)


def _exit_codes(page: str) -> list[int]:
    cells = _first_cells(_sections(page).get("Exit codes", ""))
    return [int(code) for cell in cells for code in re.findall(r"\d+", cell)]


def _keys(page: str) -> Iterator[tuple[str, list[str]]]:
    """Yield each heading, with the keys that have a row in its tables."""
    for heading, section in _sections(page).items():
        rows = [cell for cell in _first_cells(section) if cell.startswith("`")]
        if keys := _words(" ".join(rows)):
            yield heading, keys


def _words(text: str) -> list[str]:
    return sorted(set(re.findall(r'[`"](\w+)[`"]', text)))
