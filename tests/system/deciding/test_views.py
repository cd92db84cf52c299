"""Every view names the same edit, and a passing check does not look for one."""

from __future__ import annotations

import sys
from pathlib import Path
from unittest.mock import patch

import pytest

import modelcheck
from modelcheck.explaining.diagnose.recurrence import recurs
from modelcheck.frontends.browse.site import Website
from modelcheck.language.loading.git_head import committed
from tests.command import run
from tests.forking import run_forking
from tests.rendering import pages
from tests.searching import plain_search
from tests.system.cli.test_watch import answer, save, watching

from .repository import BLAME, BROKEN, STOCK, edited


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "command",
    [
        "check m.model --format json",
        "check m.model --format github",
        "trace m.model main",
        "trace m.model main --format mermaid",
        "simulate m.model main",
    ],
)
def test_a_command_names_the_edit(here: Path, command: str) -> None:
    edited(here)
    assert "your edit" in run(*command.split()).out


def test_a_cached_verdict_names_the_edit(here: Path) -> None:
    edited(here)
    for _ in range(2):
        assert BLAME in run("check", "m.model", "--cache", "cache").out


def test_the_api_names_the_edit(here: Path) -> None:
    assert BLAME in str(modelcheck.check(edited(here)))


def test_pytest_names_the_edit(project: pytest.Pytester) -> None:
    edited(project.path)
    assert BLAME in project.runpytest("m.model").stdout.str()


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="there are no workers")
def test_a_worker_names_the_edit(here: Path) -> None:
    edited(here)
    assert BLAME in run_forking("check", "m.model", "-j", "2").out
    assert (here / "forked").exists()


def test_the_page_compares_with_earlier_saves(here: Path) -> None:
    path = Path("m.model")
    site = Website([path], plain_search)

    def is_blamed(text: str) -> bool:
        save(path, text)
        return BLAME in str(site.answer("run", "file=m.model&check=main"))

    saves = [STOCK, "protocol (", BROKEN, BROKEN.replace("0..4", "0..5")]
    assert [is_blamed(each) for each in saves] == [False, False, True, True]


@pytest.mark.nightly
def test_watch_compares_with_the_previous_save(here: Path) -> None:
    save(here / "m.model", STOCK)
    with watching(here, "m.model", "--engine", "reference") as process:
        answer(process)
        save(here / "m.model", BROKEN)
        assert BLAME in answer(process)


def test_a_recorded_page_does_not_depend_on_git(here: Path) -> None:
    outcome = plain_search(modelcheck.load(edited(here))["main"])
    made = pages("m.model", "", outcome.check, [outcome["NotOversold"]])
    assert not any("your edit" in each for each in made.values())


def test_only_an_unexpected_failure_asks_git_and_only_a_shown_one_searches(here: Path) -> None:
    path = edited(here, STOCK, STOCK.replace("free > 0", "free >= 1"))
    with (
        patch("modelcheck.language.loading.versions.committed", wraps=committed) as reads,
        patch("modelcheck.explaining.diagnose.deciding_step.recurs", wraps=recurs) as searches,
        patch("modelcheck.explaining.diagnose.needed_edit.recurs", searches),
    ):
        assert run("check", "m.model").code == 0
        assert (reads.call_count, searches.call_count) == (0, 0)
        assert run("check", "m.model", "--format", "json").code == 0
        assert (reads.call_count, searches.call_count) == (0, 1)
        save(path, BROKEN)
        run("check", "m.model", "--sarif", "report.sarif")
        assert (reads.call_count, searches.call_count) == (1, 2)
