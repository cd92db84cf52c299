"""The examples on the reference pages of the language are valid files.

The `model` blocks of a chapter, in order, are one file; a block with `file=NAME` is a file of its
own beside it. A chapter with checks is run, and its verdicts are as it expects.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from attrs import frozen

import modelcheck
from modelcheck.checking.decide import decide
from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.model import Check, sampling_of
from modelcheck.language.parse.words import DECLARATIONS, INNER, RESERVED, STATEMENTS
from tests.searching import plain_search

ROOT = Path(__file__).resolve().parents[3]
PAGE = ROOT / "docs" / "reference" / "language.md"
MODULES = PAGE.with_name("writing-modules.md")
STAGES = PAGE.with_name("writing-stages.md")
SHEET = PAGE.with_name("syntax.md")


@frozen
class Chapter:
    """The examples of one chapter: one file, and the files beside it by name."""

    title: str
    text: str
    beside: dict[str, str]


def read_page(page: Path) -> Iterator[tuple[str, list[tuple[str, str]]]]:
    """For each chapter its title, and its `model` blocks: what stands after `model`, the text."""
    title = ""
    blocks: list[tuple[str, str]] = []
    fence: str | None = None
    for line in page.read_text("utf-8").splitlines(keepends=True):
        if line.startswith("```"):
            if fence is not None:
                fence = None
                continue
            fence = line[3:].strip()
            if fence.startswith("model"):
                blocks.append((fence.removeprefix("model").strip(), ""))
        elif fence is not None and fence.startswith("model"):
            info, text = blocks[-1]
            blocks[-1] = (info, text + line)
        elif fence is None and line.startswith("## "):
            if title:
                yield title, blocks
            title, blocks = line[3:].strip(), []
    yield title, blocks


def chapters(pages: tuple[Path, ...] = (PAGE, MODULES, STAGES)) -> list[Chapter]:
    found = []
    for title, blocks in (each for page in pages for each in read_page(page)):
        text = "\n".join(text for info, text in blocks if not info)
        if re.search(r"^state$", text, re.MULTILINE) and "protocol " not in text:
            text = f"protocol Example\n\n{text}"
        beside = {info.removeprefix("file="): text for info, text in blocks if info}
        if text:
            found.append(Chapter(title, text, beside))
    return found


@pytest.mark.parametrize("chapter", chapters(), ids=lambda c: c.title)
def test_the_examples_of_a_chapter_are_accepted_and_come_out_as_expected(
    chapter: Chapter, tmp_path: Path
) -> None:
    checked(chapter, tmp_path)


def outcome_of(check: Check) -> modelcheck.Outcome:
    """Search a check. Random runs, and finite faults with limits, need all phases of `decide`."""
    has_finite_faults = any(action.is_finite for action in check.model.actions)
    if sampling_of(check.expectations) or (has_finite_faults and check.model.limits):
        return decide(check, CheckOptions(tries_neighbours=False, vacuity="off"))
    return plain_search(check)


def checked(chapter: Chapter, tmp_path: Path) -> list[modelcheck.Outcome]:
    """The outcomes of the chapter's checks; the test fails unless all are as expected."""
    for name, text in chapter.beside.items():
        (tmp_path / name).write_text(text, "utf-8")
    path = tmp_path / "example.model"
    path.write_text(chapter.text, "utf-8")
    try:
        file = modelcheck.load(path)
        assert file.warnings == ()
        for name in [*chapter.beside]:
            modelcheck.load(tmp_path / name)
        outcomes = [outcome_of(file[name]) for name in file]
    except modelcheck.SpecError as refused:
        pytest.fail("\n".join(explained(each) for each in refused.diagnostics))
    for outcome in outcomes:
        assert outcome.as_expected, (
            outcome.check.name,
            outcome.unmet_expectations,
            outcome.results,
        )
    return outcomes


def explained(diagnostic: modelcheck.Diagnostic) -> str:
    if diagnostic.primary is None:
        return diagnostic.headline
    span = diagnostic.primary.span
    return f"{diagnostic.id}: {diagnostic.headline}\n    {span.source.line(span.line)}"


def test_every_keyword_occurs_in_an_example() -> None:
    text = "\n".join(
        t for c in chapters() + chapters((SHEET,)) for t in [c.text, *c.beside.values()]
    )
    words = set(re.findall(r"[a-z][a-z-]*", re.sub(r"#.*", "", text)))
    assert words >= (RESERVED | DECLARATIONS | STATEMENTS | INNER) - SHOWN_IN_PROSE


SHOWN_IN_PROSE = {"axiom"}
"""Read and never carried out: an example would promise too much."""


def test_the_example_of_a_proof_file_is_proved_as_the_page_says(tmp_path: Path) -> None:
    (chapter,) = (each for each in chapters() if each.title == "Proofs of stages")
    checked(chapter, tmp_path)
    results = modelcheck.prove(tmp_path / "example.model", threads=1)
    assert results and f"`{str(results).splitlines()[1].strip()}`" in STAGES.read_text("utf-8")
