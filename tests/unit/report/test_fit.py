"""Lines that are too wide for the terminal are broken; nothing else changes."""

from __future__ import annotations

import shlex

import pytest

from modelcheck.report.fit import fit
from modelcheck.support.text import command_line
from tests.terminal import too_wide


def test_a_line_is_broken_only_if_it_is_wider_than_the_terminal() -> None:
    assert fit("one two three", 13) == "one two three"
    assert fit("one two three", 12) == "one two\n  three"


def test_continuation_lines_are_aligned_behind_a_label_or_a_first_column() -> None:
    assert fit("  note: one two three four", 21) == "  note: one two three\n        four"
    assert fit("name  one two three four", 20) == "name  one two three\n      four"


def test_wide_characters_count_twice() -> None:
    assert too_wide(fit("值段" * 10, 20), 20) == []


def test_a_location_stays_whole() -> None:
    location = "  --> a folder/with a long name/a.model:1:1"
    assert fit(location, 20) == location


@pytest.mark.parametrize("head", ["   = reproduce: ", "reproduce: ", "$ ", "    "])
def test_a_command_is_continued_between_its_words(head: str) -> None:
    words = ["modelcheck", "trace", "it's a file.model", "small", "-D", "S={1, 2, 3}", "--full"]
    for width in range(46, 66):
        shown = fit(head + command_line(words), width)
        *continued, _ = shown.splitlines()
        assert continued and all(line.endswith(" \\") for line in continued)
        assert too_wide(shown, width) == []
        assert shlex.split(shown.removeprefix(head).replace("\\\n", "")) == words
        assert "-D 'S={1, 2, 3}'" in shown
