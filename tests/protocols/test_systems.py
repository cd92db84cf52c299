"""The page of checked and proved guarantees agrees with the model files."""

from __future__ import annotations

from .systems import PAGE, page


def test_the_page_says_what_the_files_declare() -> None:
    assert PAGE.read_text("utf-8") == page(), "run `python -m tests.protocols.systems`"
