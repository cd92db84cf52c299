"""Whatever the text is while someone types, no request ends in an exception."""

from __future__ import annotations

import random

import pytest

from modelcheck.frontends.lsp.completion import complete
from modelcheck.frontends.lsp.hover import hover
from modelcheck.frontends.lsp.workspace import Workspace
from modelcheck.language.loading import shipped
from tests import corpus


@pytest.mark.nightly
def test_a_line_may_end_anywhere() -> None:
    chance = random.Random(300)
    paths = sorted([*shipped.specs_directory().glob("*.model"), *corpus.MODELS])
    for path in chance.choices(paths, k=60):
        text = path.read_text("utf-8")
        at = chance.choice([at for at in range(len(text) - 1) if "#" not in _line(text, at)])
        text = text[:at] + text[text.index("\n", at) :]
        workspace = Workspace({str(path): text})
        start, _ = complete(workspace, str(path), at)
        assert start <= at
        for offset in chance.choices(range(len(text)), k=30):
            said = hover(workspace.analysis(str(path)), offset)
            assert said is None or said[0].start <= offset <= said[0].end


def _line(text: str, at: int) -> str:
    return text[text.rfind("\n", 0, at) + 1 : at]
