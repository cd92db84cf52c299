"""Every section of the tour runs, and both pages are what its commands give."""

from __future__ import annotations

import re
import shlex
from pathlib import Path

import pytest
from attrs import asdict
from rich.cells import cell_len

from modelcheck.frontends.commands.tour import Section, Tour
from modelcheck.support.text import wrap_prose
from tests.command import run
from tests.markers import nightly_after, release_after

from .mechanisms import PROTOCOLS, ROOT, outcome
from .tour import (
    DOCS,
    PAGES,
    PICTURES,
    documents,
    output,
    paragraphs,
    picture,
    picture_name,
    proof_report,
    table,
)

pytestmark = pytest.mark.xdist_group("shipped")  # one process searches each check once

ENGLISH, CHINESE = (
    [each for chapter in Tour.read(language).chapters for each in chapter.sections]
    for language in ("en", "zh")
)
SAMPLE = 6
"""The number of sections that are run on every change. The nightly run takes all."""
REGENERATE = "run `python -m tests.protocols.tour`"
HAN = re.compile(r"[\u4e00-\u9fff]")


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("section", nightly_after(SAMPLE, ENGLISH), ids=lambda each: each.number)
def test_a_section_shows_a_run_and_its_change_comes_out_as_expected(section: Section) -> None:
    if section.run.startswith("matrix "):
        assert "](../../counterexamples/" in table(section.run)
    elif section.run.startswith("prove "):
        assert " proved for any " in proof_report(section.run)
    else:
        assert picture(section.run)[1].startswith(shlex.split(section.run)[3])
    assert section.then != section.run
    verb, file, check = shlex.split(section.then)
    assert verb == "check" and outcome(file, check).as_expected is True


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "command", release_after(SAMPLE, dict.fromkeys(each.then for each in ENGLISH))
)
def test_the_command_of_a_change_passes(command: str) -> None:
    """The test above has the verdicts of all these checks, without searching them again."""
    output(command)


@pytest.mark.parametrize("language", PAGES)
def test_the_first_sections_of_a_page_are_what_a_run_gives(
    language: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The sample of the next test, which needs minutes."""
    monkeypatch.chdir(ROOT)
    tour, written = Tour.read(language), (DOCS / PAGES[language]).read_text("utf-8")
    sections = [each for chapter in tour.chapters for each in chapter.sections]
    for each in sections[:SAMPLE]:
        assert "\n\n".join(paragraphs(each, tour.phrases)) in written, REGENERATE
        if each.run.startswith("trace "):
            drawn = (DOCS / picture_name(each)).read_text("utf-8")
            assert drawn == picture(each.run)[0], REGENERATE
    for each in sections:
        for text in (each.title, each.claim, each.first_try, each.story, each.change):
            assert text in written, REGENERATE


@pytest.mark.nightly
def test_the_pages_and_pictures_are_what_a_run_gives(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT)
    made = documents()
    assert {DOCS / name for name in made if name.endswith(".svg")} == set(PICTURES.iterdir())
    for name, text in made.items():
        assert (DOCS / name).read_text("utf-8") == text, REGENERATE


def test_all_prose_is_in_both_languages() -> None:
    for english, chinese in zip(ENGLISH, CHINESE, strict=True):
        for key, text in asdict(english).items():
            assert not HAN.search(text)
            assert key in ("number", "run", "then") or HAN.search(getattr(chinese, key))


def test_a_chapter_shows_its_sections_with_their_traces_in_any_folder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    shown = output("tour 2")
    sections = Tour.read("en").sections("2")
    assert re.findall(r"^== (\S+)", shown, re.MULTILINE) == ["2.1", "2.2"]
    assert shown.count("\n 0  init ") == len(sections)
    for each in sections:
        assert f"$ modelcheck {each.run}\n" in shown and f"  modelcheck {each.then}\n" in shown


def test_the_contents_name_the_essays_and_a_chapter_ends_with_its_sources() -> None:
    contents = " ".join(output("tour").split())
    assert "Designing Data-Intensive Applications" in contents and "2021-07-29" in contents
    shown = output("tour 17")
    assert shown.count("Sources:") == 1 and shown.index("Sources: Gray") > shown.index("== 17.2")


def test_a_section_in_chinese_fits_the_terminal(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "50")
    shown = output("tour 1.2 --language zh")
    assert shown.startswith(f"== 1.2 {CHINESE[1].title}\n") and "\n== " not in shown
    assert all(cell_len(line) <= 50 for line in shown.splitlines() if HAN.search(line))


def test_a_section_that_an_edit_has_changed_ends_with_1(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    name = "exactly_once/id_dedup.model"
    text = (PROTOCOLS / name).read_text("utf-8").replace("DEDUPLICATION = Contents", "CAPACITY = 2")
    (tmp_path / "protocols" / "exactly_once").mkdir(parents=True)
    (tmp_path / "protocols" / name).write_text(text, "utf-8")
    monkeypatch.chdir(tmp_path)
    result = run("tour", "1")
    assert "\nFAIL  " in result.both and result.code == 1


@pytest.mark.parametrize("chapter", ["0", "99", "1.99", "1.", "", "六"])
def test_what_is_no_chapter_is_refused(chapter: str) -> None:
    result = run("tour", chapter)
    assert result.code == 2 and "`modelcheck tour` lists them" in result.both


def test_chinese_breaks_between_characters_and_not_before_punctuation() -> None:
    assert wrap_prose("先写，再读。用 Raft 选主", 6) == ["先写，", "再读。", "用", "Raft", "选主"]
    assert wrap_prose("先写再，读", 6) == ["先写", "再，读"]
