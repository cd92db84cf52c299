"""The pages that list the built-in functions follow their table."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from attrs import evolve

from modelcheck.core.model.types import Range
from modelcheck.language.loading import loader
from modelcheck.language.resolve.symbols.builtins import BUILTINS
from modelcheck.report.help.explanations import page
from modelcheck.support.diagnostics import SpecError


def test_a_page_of_explain_lists_them_all() -> None:
    listed = re.findall(r"`(\w+)`", (page("unknown-function") or "").split("\n\n")[1])
    assert [name for name in listed if name != "let"] == list(BUILTINS)


def test_the_language_page_has_a_row_for_each() -> None:
    text = (Path(__file__).parents[4] / "docs" / "reference" / "language.md").read_text("utf-8")
    first_cells = " ".join(re.findall(r"^\| (.*?) \|", text, re.MULTILINE))
    assert BUILTINS.keys() - set(re.findall(r"`(\w+)[(`]", first_cells)) == set()


def test_the_result_of_any_of_them_must_fit_64_bits(monkeypatch: pytest.MonkeyPatch) -> None:
    wide = evolve(BUILTINS["max"], build=lambda span, a, b: evolve(a, type=Range(0, 1 << 63)))
    monkeypatch.setitem(BUILTINS, "max", wide)
    with pytest.raises(SpecError, match="may overflow 64 bits"):
        loader.load_source(loader.decode("a.model", b"let big = max(1, 2)\n"))
