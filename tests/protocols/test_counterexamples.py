"""The gallery in counterexamples/ is what docs/gallery.toml lists, and fits the protocols."""

from __future__ import annotations

import re
import shutil
from pathlib import Path
from types import SimpleNamespace
from xml.etree.ElementTree import fromstring

import pytest

from modelcheck.core.model.model import ExpectProperty
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.recorded_json import parse_record
from modelcheck.core.results.story import told_failures
from modelcheck.explaining.diagnose.replay import open_run
from modelcheck.explaining.runs.traces import explain_trace
from modelcheck.frontends.commands.record import INDEX
from modelcheck.frontends.running.records import confirm_run
from modelcheck.report.checks.words import finding
from tests.command import run
from tests.rendering import picture_of

from .catalog import FILES, sweep
from .gallery import index, pages, searched_record, unlisted
from .gallery_list import FOLDER, Exhibit, exhibits, exhibits_of
from .mechanisms import ROOT, outcome, shipped_protocol

pytestmark = pytest.mark.xdist_group("shipped")  # one process searches each check once

SHOWN = sweep(sorted({each.file for each in exhibits()}))
WITH_STALE_READS = [
    each
    for each in sorted(exhibits(), key=lambda each: each.file)
    if (page := each.record.with_suffix(".md")).exists()
    and "`Stale read" in page.read_text("utf-8")
]
REDRAW = "run `python -m tests.protocols.gallery`, and read the difference"
RECORD = "run `python -m tests.protocols.gallery --search FILE`, and read the difference"


def test_the_folder_has_what_is_listed_and_nothing_else() -> None:
    assert unlisted() == [], REDRAW
    for each in exhibits():
        assert each.file in FILES
        for suffix in (".json", ".md", ".svg"):
            assert each.record.with_suffix(suffix).is_file(), REDRAW
        assert parse_record(each.record.read_text("utf-8")).title == each.title, RECORD


def test_every_bug_of_the_zoo_is_shown() -> None:
    assert [file for file in FILES if file.startswith("zoo/") and not exhibits_of(file)] == []


def test_each_page_names_a_check_that_holds() -> None:
    for each in exhibits():
        if "is expected to hold" not in each.record.with_suffix(".md").read_text("utf-8"):
            # Its own check holds, so the record shows no failure.
            runs = parse_record(each.record.read_text("utf-8")).runs
            assert all(run.is_witness for run in runs), f"{each.file} {each.check}"


def test_the_story_of_several_counterexamples_names_the_one_at_which_its_record_opens() -> None:
    for each in exhibits():
        record = parse_record(each.record.read_text("utf-8"))
        failures = [run for run in record.runs if not run.is_witness]
        if any(run.trace != failures[0].trace for run in failures):
            expected = tuple(ExpectProperty(run.name, "fails") for run in failures)
            told = told_failures(SimpleNamespace(doc=record.story, expectations=expected))
            assert told[:1] == [failures[0].name], f"{each.file} {each.check}"


def test_the_index_leads_to_every_page_and_to_no_record() -> None:
    text = (FOLDER / INDEX).read_text("utf-8")
    assert text == index(), REDRAW
    targets = {(FOLDER / link).resolve() for link in re.findall(r"\]\(([^):]*)\)", text)}
    assert targets >= {each.record.with_suffix(".md") for each in exhibits()}
    assert all(path.suffix == ".md" and path.is_file() for path in targets)


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("file", SHOWN)
def test_a_record_opens_without_a_search_and_its_page_is_current(
    file: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(ROOT)  # pages name the file as it is called from here
    monkeypatch.setattr(
        "modelcheck.engines.search.dispatch.search",
        lambda *_, **__: pytest.fail("a search was started"),
    )
    for each in exhibits_of(file):
        made = pages(each)
        assert fromstring(made[f"{each.check}.svg"]).tag.endswith("svg")
        written = set(each.record.parent.glob(f"{each.check}.*")) - {each.record}
        assert {path.name: path.read_text("utf-8") for path in written} == made, REDRAW


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("exhibit", WITH_STALE_READS, ids=lambda e: f"{e.file} {e.check}")
def test_no_stale_read_names_a_variable_that_the_acting_step_reads(exhibit: Exhibit) -> None:
    check = shipped_protocol(exhibit.file)[exhibit.check]
    stale = 0
    for recorded_run in parse_record(exhibit.record.read_text("utf-8")).runs:
        opened = open_run(check, recorded_run)
        model, trace = opened.check.model, opened.result.trace
        for reading in (each for row in picture_of(model, trace).rows for each in row.reads):
            if reading.used:
                stale += 1
                act = explain_trace(model, trace).interactions.run.acts[reading.used]
                slots = (*act.guard_reads.get(reading.lane, ()), *act.used.get(reading.lane, ()))
                assert reading.variable not in [each.variable.name for each in slots]
    assert stale


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("file", SHOWN)
def test_a_record_is_what_a_search_gives_now(file: str) -> None:
    for each in exhibits_of(file):
        text, check = each.record.read_text("utf-8"), shipped_protocol(file)[each.check]
        assert text == searched_record(each), RECORD
        for recorded_run in parse_record(text).runs:
            confirm_run(check, recorded_run, lambda check: outcome(file, check.name))
            opened = open_run(check, recorded_run).result
            searched = outcome(file, each.check)[recorded_run.name]
            assert isinstance(opened, PropertyResult), (each.check, str(opened))
            assert (finding(opened), opened.reason) == (finding(searched), searched.reason)


def test_the_command_replays_a_folder_that_has_only_some_checks_of_a_file() -> None:
    folder = (FOLDER / "zoo" / "standby_master").as_posix()
    result = run("replay", folder)
    assert result.code == 0 and "2 passed" in result.both


def test_record_adds_nothing_to_the_gallery(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    copy = tmp_path / FOLDER.name
    copy.mkdir()
    shutil.copy(FOLDER / INDEX, copy)
    monkeypatch.chdir(tmp_path)
    result = run("record", "zoo/standby_master")
    assert result.code == 2 and "--into" in result.both
    assert [path.name for path in copy.iterdir()] == [INDEX]


def test_the_generated_documents_link_only_to_pages_that_exist() -> None:
    for page in (ROOT / "docs" / "generated").glob("*.md"):
        links = re.findall(r"\]\(\.\./\.\./counterexamples/([^)]*)\)", page.read_text("utf-8"))
        assert [each for each in links if not (FOLDER / each).is_file()] == [], page.name
