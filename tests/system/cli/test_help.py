"""`modelcheck --help` shows the summary of each command in full."""

from __future__ import annotations

import inspect

import pytest

from modelcheck.cli import program


@pytest.mark.parametrize("name", sorted(program.commands))
def test_the_summary_of_a_command_fits_60_characters(name: str) -> None:
    command = program.commands[name]
    summary = inspect.cleandoc(command.help or "").partition("\n")[0]
    assert 0 < len(summary) <= 60
    assert command.get_short_help_str(limit=60) == summary
