"""The list of records while it is compared with the models, and the page of a record."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest

from modelcheck.frontends.browse import gallery
from modelcheck.frontends.browse.page import page
from modelcheck.frontends.browse.site import Website
from modelcheck.frontends.browse.static_report import entry, index_document
from modelcheck.support.stopping import OutOfTime
from tests.command import run
from tests.uncached import cached

from .serving import edit, serving
from .stock import STOCK, data_of

RECORD = "counterexamples/stock/unguarded.json"


@pytest.fixture(scope="module")
def recorded(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("gallery")
    (folder / "stock.model").write_text(STOCK, "utf-8")
    assert run("record", "stock.model", cwd=folder).code == 0
    return folder


@pytest.fixture
def stock(recorded: Path, here: Path) -> Path:
    shutil.copytree(recorded, here, dirs_exist_ok=True)
    return here / "stock.model"


def website() -> Website:
    return Website([], lambda _: pytest.fail("a search"), [Path("counterexamples")])


def test_a_record_that_a_time_limit_has_stopped_is_compared_again(stock, monkeypatch):
    def too_slow(*_: object) -> None:
        raise OutOfTime

    def statuses() -> list[str]:
        return [each["status"] for each in json.loads(site.answer("results", ""))["entries"]]

    site = website()
    with monkeypatch.context() as patched:
        patched.setattr(gallery, "open_run", too_slow)
        with pytest.raises(OutOfTime):
            statuses()
        assert statuses() == ["undecided"]
    assert data_of(site.answer("", ""))["pending"]
    assert statuses() == ["recorded"]


@pytest.fixture
def remembering(tmp_path_factory, monkeypatch):
    """The user's cache is on, and empty."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path_factory.mktemp("cache")))
    with cached():
        yield


def compared() -> dict:
    """The entry of the only record, after a new server has had to compare it."""
    site = website()
    assert data_of(site.answer("", ""))["pending"]
    (only,) = json.loads(site.answer("results", ""))["entries"]
    return only


def test_a_record_is_compared_again_only_after_a_change(stock, remembering):
    first = compared()
    index = data_of(website().answer("", ""))
    assert (index["pending"], index["entries"]) == ("", [first]) and "3 of 2" in first["summary"]

    edit(stock, "of 2 items", "of two items")
    assert "3 of two" in compared()["summary"]
    edit(Path(RECORD), '"unguarded"', '"correct"')
    assert [compared()["status"], compared()["status"]] == ["outdated"] * 2


def test_a_comparison_during_a_save_is_not_remembered(stock, remembering, monkeypatch):
    def with_a_save(*arguments, real=gallery.headlines_of):
        edit(stock, "  limit shop.sold < 3\n", "  when shop.sold < 2\n")
        return real(*arguments)

    with monkeypatch.context() as patched:
        patched.setattr(gallery, "headlines_of", with_a_save)
        compared()
    assert compared()["status"] == "outdated"


def test_a_headline_that_the_time_limit_has_cut_is_not_remembered(stock, remembering, monkeypatch):
    with monkeypatch.context() as patched:
        patched.setattr(gallery, "message_of", lambda *_: None)
        patched.setattr(gallery, "is_time_up", lambda: True)
        assert compared()["summary"] == ""
    assert "3 of 2" in compared()["summary"]


@pytest.mark.nightly
def test_rows_keep_their_place_and_the_focus_while_results_arrive(tab, stock):
    text = Path(RECORD).read_text("utf-8")
    for number in range(12):
        Path(RECORD).with_stem(f"copy{number}").write_text(text, "utf-8")
    Path(RECORD).with_stem("was").write_text(text.replace('"unguarded"', '"correct"'), "utf-8")
    site = website()
    tab.set_content(page(data_of(site.answer("", "")) | {"live": {}}))
    tab.focus("h3 a >> nth=9")
    where = "[document.activeElement.id, document.activeElement.getBoundingClientRect().top]"
    focused, top = tab.evaluate(where)
    tab.evaluate("updateIndex", json.loads(site.answer("results", "")))
    assert tab.locator(".badge:text-is('outdated')").count() == 1
    assert tab.evaluate(where) == [focused, pytest.approx(top, abs=1)] and "copy" in focused


@pytest.mark.nightly
def test_the_filter_finds_the_singular_of_a_word(tab):
    entries = [entry("it", name, "recorded") for name in ("duplicate", "retry", "crash", "dn")]
    tab.set_content(page(index_document("Records", entries)))
    found = {"duplicates": ["duplicate"], "retries": ["retry"], "Crashes": ["crash"], "dns": []}
    for word, names in found.items():
        tab.fill("#filter input", word)
        assert tab.locator("h3:visible").all_text_contents() == names


@pytest.mark.nightly
def test_the_selected_step_is_on_the_screen_of_a_phone(tab, stock):
    is_on_screen = """(row) => {
      const box = row.getBoundingClientRect();
      return row.contains(document.elementFromPoint(box.left + 30, box.top + box.height / 2));
    }"""
    tab.set_viewport_size({"width": 360, "height": 480})
    tab.set_content(page(data_of(website().answer("run", f"record={RECORD}")) | {"live": None}))
    for key in "End", "Home", "j":
        tab.evaluate("scrollTo(0, document.body.scrollHeight)")
        tab.keyboard.press(key)
        assert tab.eval_on_selector("#run .row.on", is_on_screen), key


@pytest.mark.nightly
def test_a_record_leads_to_its_rule_and_says_when_it_is_repaired_or_deleted(tab, stock):
    with serving(stock.parent, RECORD) as address:
        tab.goto(address)
        tab.click("#restoring:has-text('correct')")
        tab.wait_for_selector("h1:text-is('correct: holds')")

        tab.goto(address)
        edit(stock, "  limit shop.sold < 3\n", "  when shop.sold < 2\n")
        tab.wait_for_selector("#results .chip:has-text('unguarded holds, but expects a failure')")
        assert tab.locator(".chip.bad, .badge.bad").count() == 0

        Path(RECORD).unlink()
        tab.reload()
        assert "no longer exists" in tab.inner_text("#error")
        assert tab.is_visible("#back")
