"""The formatter on generated files, and on every file of the repository."""

from __future__ import annotations

import pytest

from modelcheck.language.parse.formatter import format_text
from modelcheck.language.parse.parser import parse
from modelcheck.support.source import Source
from tests.markers import nightly_after

from .chance import Chance
from .population import model


def _check(source: Source) -> None:
    once = Source(source.path, format_text(source))
    assert parse(once) == parse(source)
    assert format_text(once) == once.text


@pytest.mark.parametrize("seed", nightly_after(2, range(1, 11)))
def test_generated_files_keep_their_tree_and_come_to_rest(seed):
    for path, text in model(seed).files.items():
        _check(Source(path, text))
        _check(Source(path, _disarranged(text, seed)))


def _disarranged(text: str, seed: int) -> str:
    """The text with other spaces: they mean nothing within a line, nor does their number before."""
    chance = Chance(f"spaces {seed}")
    lines = []
    for line in text.split("\n"):
        words = line.lstrip(" ")
        indent = 3 * (len(line) - len(words)) // 2
        if "#" not in words and chance.roll(0.3):
            words = words.replace(", ", chance.pick([",", ",  ", " , "]))
            words = words.replace(" == ", chance.pick(["==", "  ==  "]))
        lines.append(" " * indent + words + ("  " if chance.roll(0.1) else ""))
        if not line and chance.roll(0.2):
            lines.append("")
    return "\n".join(lines)
