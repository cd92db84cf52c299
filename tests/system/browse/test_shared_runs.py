"""A run that is saved, copied or continued stays the same: after `--from`, and beyond a limit."""

from __future__ import annotations

import shlex
import shutil
from pathlib import Path
from urllib.parse import urlencode

import pytest

from modelcheck.checking.search import search
from modelcheck.engines.native.options import SearchOptions
from modelcheck.frontends.browse.site import Website
from tests.cases.hangs.test_loop_views import MODEL as FENCING
from tests.cases.large.test_from_a_run import LEASE
from tests.command import run

from .serving import rows, serving, take
from .stock import data_of


@pytest.mark.parametrize("limit", ["MAX", "1"])
def test_the_scenario_of_a_run_beyond_a_limit_can_be_followed(here: Path, limit: str):
    text = FENCING.replace("epoch < MAX", f"epoch < {limit}")
    (model := Path("fencing.model")).write_text(text, "utf-8")
    site = Website([model], lambda check: search(check, SearchOptions(engine="reference")))
    found = data_of(site.answer("run", "file=fencing.model&check=bug"))
    names = [step["name"] for step in found["steps"][1:]]
    assert names == ["register", "fence"]
    keys = {"file": model.name, "then": "|".join(names * 2), "beyond": found["beyond"]}
    by_hand = data_of(site.answer("run", urlencode(keys)))
    assert by_hand["title"] == "4 steps taken by hand"
    for scenario in found["scenario"], by_hand["scenario"]:
        # A number in a limit is no parameter, so nothing raises it.
        assert ("which a `limit` stops" in scenario["text"]) == (limit == "1")
        model.write_text(f"{text}\n{scenario['text']}", "utf-8")
        ran = run("check", model.name, scenario["name"], "--engine", "reference")
        assert ran.code == 0, ran.both


@pytest.mark.nightly
def test_a_run_beyond_a_limit_is_continued_by_hand(tab, tmp_path: Path):
    (tmp_path / "fencing.model").write_text(FENCING, "utf-8")
    with serving(tmp_path, "fencing.model", "bug") as address:
        tab.goto(address)
        tab.keyboard.press("End")
        tab.click("#explore")
        take(tab, "register", "commit")  # the loop's own next step, and another
        tab.wait_for_selector("#failure:has-text('without its limits')")
        tab.click("#undo")
        tab.wait_for_selector("h1:text-is('3 steps taken by hand')")
        take(tab, "fence", "register", "commit")
        assert tab.locator(".alert").count() == 0


@pytest.mark.nightly
def test_the_command_of_a_saved_page_opens_the_same_given_and_found_steps(tab, tmp_path: Path):
    shutil.copy(LEASE, tmp_path)
    with serving(tmp_path, LEASE.name, "half", "--from", "scenario-1") as address:
        tab.goto(address)
        assert (tab.locator(".row.given").count(), len(found := rows(tab))) == (9, 1 + 11)
        with tab.expect_download() as download:
            tab.click("#save")
        download.value.save_as(saved := tmp_path / "saved.html")
    with serving(tmp_path, *shlex.split(data_of(saved)["command"])[2:]) as address:
        tab.goto(address)
        assert rows(tab) == found
