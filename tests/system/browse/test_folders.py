"""The index of `browse FOLDER` has the folder's checks as they are now, and no others."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from modelcheck.frontends.browse.site import Website
from modelcheck.language.loading import shipped
from tests.searching import plain_search
from tests.system.proof_files import files

from .serving import serving
from .stock import data_of

LIBRARY = "type Bit = 0..1\n"
MODEL = """\
protocol Switch

import "./bits.model"

state
  switch
    on: Bit = 0

action flip
  switch.on := 1 - switch.on

check flips
  expect holds
"""


@pytest.fixture(autouse=True)
def folder(here: Path) -> Path:
    Path("bits.model").write_text(LIBRARY, "utf-8")
    Path("one.model").write_text(MODEL, "utf-8")
    return here


def website(*named: str, folder: Path | None = None) -> Website:
    own = [path for name in named for path in shipped.files(name)]
    return Website(
        [*own, *shipped.protocols()],
        lambda check: plain_search(check, engine="reference"),
        named=own,
        folder=folder,
    )


def settled(site: Website) -> list[tuple[str, str, str]]:
    index = data_of(site.answer("", ""))
    while index["pending"]:
        index = json.loads(site.answer("results", ""))
    return [(each["file"], each["name"], each["status"]) for each in index["entries"]]


def test_a_library_is_an_error_only_if_it_has_one() -> None:
    site = website(".", folder=Path())
    assert settled(site) == [("one.model", "flips", "passed")]
    Path("bits.model").write_text(f"{LIBRARY}type Other =\n", "utf-8")
    assert ("bits.model", "bits.model", "error") in settled(site)


def test_files_come_and_go() -> None:
    site = website(".", folder=Path())
    stamp = site.answer("stamp", "")
    Path("below").mkdir()
    Path("below/two.model").write_text(MODEL.replace("./", "../"), "utf-8")
    assert site.answer("stamp", "") != stamp
    assert [file for file, *_ in settled(site)] == ["below/two.model", "one.model"]
    assert data_of(site.answer("run", "file=below/two.model"))["check"] == "flips"

    Path("one.model").unlink()
    assert settled(site) == [("below/two.model", "flips", "passed")]
    for name in "below/two.model", "bits.model":
        Path(name).unlink()
    assert settled(site) == []


def test_the_checks_of_a_design_with_a_proof_file_are_listed_once() -> None:
    files.write_both()
    listed = {file for file, *_ in settled(website(".", folder=Path()))}
    assert listed == {"one.model", files.DESIGN}


def test_the_shipped_checks_are_listed_only_without_a_file_of_the_user() -> None:
    assert settled(website("one.model")) == [("one.model", "flips", "passed")]
    entries = data_of(website("fencing/fenced_leader").answer("", ""))["entries"]
    # What a shipped check expects is no result.
    assert {each["status"] for each in entries if each["file"] == "commit/two_phase"} == {"not run"}


@pytest.mark.nightly
def test_an_open_index_shows_a_new_file(tab, folder: Path) -> None:
    with serving(folder, ".") as address:
        tab.goto(address)
        tab.wait_for_selector(".badge:text-is('passed')")
        Path("two.draft").write_text(MODEL, "utf-8")
        Path("two.draft").replace("two.model")
        tab.wait_for_selector(".badge:text-is('passed') >> nth=1")
        tab.wait_for_selector("#progress:empty", state="attached")
        assert tab.locator("#filter button").all_text_contents() == ["All 2", "Passed 2"]
