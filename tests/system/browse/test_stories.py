"""The trace at which a record opens, the comment above it, and the ways to and from a record."""

from __future__ import annotations

import json
from pathlib import Path
from urllib.parse import urlencode, urlsplit
from urllib.request import url2pathname

import cmarkgfm
import pytest

from modelcheck.explaining.diagnose.holding_check import holding_check
from modelcheck.frontends.browse.page import page
from modelcheck.frontends.browse.site import Website
from tests.command import run
from tests.loading import load
from tests.protocols.gallery_list import FOLDER

from .serving import edit, serving
from .stock import data_of

TANK = """\
## A tank with a valve.
protocol Tank

param SHUTS_AT: int = 1

state
  tank
    level: 0..3 = 0

action fill
  when tank.level < SHUTS_AT
  tank.level += 1

stops when true

invariant Low
  tank.level < 2

invariant Dry
  tank.level < 3

check correct
  expect holds

## The tank runs over (`Dry`).
check late like correct
  SHUTS_AT = 3
  expect Low fails, Dry fails
"""
RECORD = "counterexamples/tank/late.json"
STORY, ABOUT = "The tank runs over (`Dry`).", "A tank with a valve."


def record(text: str = TANK) -> Path:
    Path("tank.model").write_text(text, "utf-8")
    assert run("record", "tank.model").code == 0
    return Path("tank.model").absolute()


def opened(root: str | Path = RECORD, route: str = "run", **keys: str):
    site = Website([], lambda _: pytest.fail("a search"), [Path(root)])
    return data_of(site.answer(route, urlencode(keys)))


@pytest.mark.parametrize(
    ("comment", "first", "other"),
    [
        (STORY, "Dry", ABOUT),
        ("It runs over (`Dry`), after it was `Low`.", "Dry", None),
        ("The valve of the `tank` shuts late.", "Low", None),
    ],
)
def test_a_record_opens_at_the_trace_of_its_story(here, comment, first, other):
    """`other` is what stands above the other trace, if that is not the comment too."""
    record(TANK.replace(STORY, comment))
    assert json.loads(Path(RECORD).read_bytes())["findings"][0]["name"] == first
    data = opened(record=RECORD)
    assert (data["property"], data["about"]) == (first, comment)
    (second,) = {"Low", "Dry"} - {first}
    assert opened(record=RECORD, property=second)["about"] == (other or comment)


@pytest.mark.parametrize(
    ("checks", "name"),
    [
        ("check bad\n  SHUTS_AT = 3\n  expect Dry fails", "correct"),
        ("check bad like late\n  expect Dry fails", "correct"),
        ("check good like late\n  SHUTS_AT = 2\n  expect Dry holds\n"
         "check bad like good\n  SHUTS_AT = 3\n  expect Dry fails", "correct"),
        ("check good\n  SHUTS_AT = 0\n  expect holds\n"
         "check bad like good\n  SHUTS_AT = 3\n  expect Dry fails", "good"),
        ("check blind like late\n  without Low, Dry\n  expect holds\n"
         "check bad like blind\n  with Dry\n  expect Dry fails", "correct"),
    ],
)  # fmt: skip
def test_the_check_that_holds_is_the_nearest_with_the_property(checks, name):
    checks = checks.replace("expect Dry holds", "expect Dry holds, Low fails")
    file = load(f"{TANK}{checks}\n")
    assert holding_check(file, file["bad"]) == name


def test_a_file_may_have_no_check_that_holds(here):
    record(TANK.replace("check correct\n  expect holds\n", "").replace(" like correct", ""))
    assert opened(record=RECORD)["holding"] is None
    assert "to hold" not in Path(RECORD).with_suffix(".md").read_text("utf-8")


@pytest.mark.nightly
def test_a_record_shows_its_story_above_its_trace_and_leads_to_a_check_that_holds(tab, here):
    record()
    with serving(here, RECORD) as address:
        tab.goto(address)
        assert tab.inner_text("h1").startswith("Dry fails")
        assert tab.inner_text("#about") == STORY.replace("`", "")
        tab.select_option("#menu-Traces", "Low")
        tab.wait_for_selector("h1:has-text('Low fails')")
        assert tab.inner_text("#about") == ABOUT
        tab.click("#holding button")
        tab.wait_for_selector("#where b:text-is('correct')")
        assert tab.inner_text("header .badge").lower() == "passed"

    assert run("trace", RECORD, "--html", "saved.html").code == 0
    tab.goto((here / "saved.html").as_uri())
    tab.click("#holding button")
    assert "check correct" in tab.inner_text("#reader .on")


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("name", "story", "headline"),
    [
        ("zoo/late_journal_write/broken", "one shard twice", "allocate the same shard"),
        ("streams/millwheel/unfenced", "both commit a production", "taken effect twice"),
        ("fencing/tas_epoch/no_test", "accepts it anyway", "NoStaleEffect fails"),
    ],
)
def test_a_record_of_the_gallery_opens_at_what_it_tells(tab, name, story, headline):
    path = (FOLDER / f"{name}.json").as_posix()
    tab.set_content(page(opened(path, record=path) | {"live": None}))
    assert story in tab.inner_text("#about") and headline in tab.inner_text("h1")


@pytest.mark.nightly
def test_the_filter_of_the_gallery_takes_a_phrase(tab):
    tab.set_content(page(opened(FOLDER, "") | {"live": None}))
    wanted = {
        "a sink that duplicates a row": "A sink commits without waiting for the checkpoint",
        "zombie overwrites successor": "A zombie overwrites its successor's write",
    }
    for phrase, title in wanted.items():
        tab.fill("#filter input", phrase)
        found = tab.locator("h3 a:visible").all_text_contents()
        assert title in found and len(found) < 15, found


@pytest.mark.nightly
def test_the_index_that_record_writes_has_no_dead_link_after_the_last_repair(tab, here):
    def targets() -> list[Path]:
        shown = here / "counterexamples" / "README.html"
        text = shown.with_suffix(".md").read_text("utf-8")
        shown.write_text(cmarkgfm.github_flavored_markdown_to_html(text), "utf-8")
        tab.goto(shown.as_uri())
        links = tab.eval_on_selector_all("a", "(links) => links.map((link) => link.href)")
        return [Path(url2pathname(urlsplit(link).path)) for link in links]

    model = record()
    (target,) = targets()
    assert target.is_file() and "Dry fails" in tab.inner_text("body")
    edit(model, "SHUTS_AT = 3\n  expect Low fails, Dry fails", "expect holds")
    assert run("record", "tank.model").code == 0
    assert targets() == [] and "No trace is recorded" in tab.inner_text("body")
