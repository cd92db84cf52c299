"""`--html NAME.html` writes a whole report as one file."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from tests.command import run

from .stock import HOPEFUL, STOCK, data_of
from .test_proofs import TOKENS


def check(*options: str):
    Path("stock.model").write_text(HOPEFUL, "utf-8")
    return run("check", "stock.model", "--engine", "reference", *options)


def test_a_second_command_replaces_the_file_or_adds_to_it(here):
    for options, count in ((), 1), (("--append-html",), 2), ((), 1):
        assert check("hopeful", "--html", "out.html", *options).code == 1
        data = data_of(Path("out.html"))
        links = [address for entry in data["entries"] for _, address in entry["links"]]
        assert links == [f"?page={name}" for name in data["bundled"]] and len(links) == count
    assert sorted(os.listdir()) == ["out.html", "stock.model"]


def test_no_other_file_is_added_to_or_replaced(here):
    for name in "mine.html", "mine.txt":
        Path(name).write_text("mine")
    for ran in check("--html", "mine.html"), check("--html", "mine.html", "--append-html"):
        assert ran.code == 2 and "it is not a report of modelcheck" in ran.out
    assert "is a file" in str(check("--html", "mine.txt").usage_error)
    assert "the same file" in str(check("--html", "a.html", "--junit", "a.html").usage_error)
    assert Path("mine.html").read_text() == Path("mine.txt").read_text() == "mine"


def test_a_directory_of_that_name_stays_one(here):
    Path("out.html").mkdir()
    assert check("correct", "--html", "out.html").code == 0
    assert Path("out.html/index.html").is_file()


@pytest.mark.nightly
def test_a_folder_of_records_becomes_one_file(here):
    Path("stock.model").write_text(STOCK, "utf-8")
    assert run("record", "stock.model").code == 0
    assert "wrote all.html: 1 record" in run("trace", "counterexamples", "--html", "all.html").out
    assert len(data_of(Path("all.html"))["bundled"]) == 1


@pytest.mark.nightly
def test_the_file_of_a_proof_opens_at_its_result_and_has_every_page_wherever_it_is(tab, here):
    Path("tokens.model").write_text(TOKENS, "utf-8")
    assert run("prove", "tokens.model", "--html", "proof.html").code == 1
    overview, broken = data_of(Path("proof.html"))["bundled"].values()
    sent = Path("proof.html").replace(here / "sent.html")
    requests = []
    tab.on("request", lambda request: requests.append(request.url))

    tab.goto(sent.as_uri())
    assert tab.title() == overview["title"]
    tab.click("#lemmas td.broken a")
    tab.wait_for_selector("#assumed")
    assert tab.title() == broken["title"]
    tab.click("#where a")
    tab.wait_for_selector("#lemmas")

    tab.click("#back")
    tab.fill("#filter input", "tokens")
    tab.click("li a.chip >> nth=1")
    tab.click("#where a")
    tab.click("#back")
    assert tab.input_value("#filter input") == "tokens"
    assert all(each.startswith(sent.as_uri()) for each in requests)
