"""What we ship and teach has no read below a write, and no declaration without effect."""

from __future__ import annotations

import re
from contextlib import suppress
from pathlib import Path

import pytest

from modelcheck.language.loading.file import File
from modelcheck.support.diagnostics import SpecError
from tests.loading import load, load_once

ROOT = Path(__file__).parents[3]
FOLDERS = ("protocols", "specs", "modelcheck", "examples", "docs")
MODELS = sorted(path for folder in FOLDERS for path in (ROOT / folder).rglob("*.model"))
PAGES = sorted(path for folder in FOLDERS for path in (ROOT / folder).rglob("*.md"))
BLOCK = re.compile(r"^```model(?! bad)[^\n]*\n(.*?)^```", re.MULTILINE | re.DOTALL)


def warned_lines(file: File, *ids: str) -> list[str]:
    warnings = (*file.warnings, *file.old_reads.values())
    return [each.primary.span.text for each in warnings if each.id in ids and each.primary]


@pytest.mark.ci_cases(6)
@pytest.mark.parametrize("path", MODELS, ids=lambda path: path.relative_to(ROOT).as_posix())
def test_a_model_gets_no_warning(path: Path) -> None:
    file = load_once(path)
    assert not file.warnings and not file.old_reads


@pytest.mark.nightly
def test_no_example_on_a_page_reads_below_a_write() -> None:
    found = []
    for page in (ROOT / "README.md", *PAGES):
        for text in BLOCK.findall(page.read_text("utf-8")):
            with suppress(SpecError):  # an excerpt; the test of its page loads the whole file
                found += ((page.name, e) for e in warned_lines(load(text), "read-below-write"))
    assert not found
