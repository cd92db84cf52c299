"""The pages of a proof: in `prove --html`, in pytest's report and in `browse`."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.command import run

from .serving import edit, serving, starter
from .stock import HOPEFUL, data_of, statuses

TOKENS = """\
protocol Tokens
sort Node
param MAX: int = 2
state
  service
    granted: 0..MAX = 0
  each Node
    token: 0..MAX = 0
  store
    fence: 0..MAX = 0
action grant(n in Node)
  limit service.granted < MAX
  service.granted += 1
  n.token := service.granted + 1
action write(n in Node)
  store.fence := n.token
invariant Granted
  store.fence <= service.granted
  otherwise "the store has a token that nobody has granted"
check small
  Node = 2
  expect holds
proof Any
  for any Node, MAX
  Granted by induction
"""
"""Its proof lacks the lemma that every node's token was granted."""

WITH_LEMMA = (
    "Granted by induction\n",
    "Granted by induction using Held\nlemma Held\n  forall n in Node: n.token <= service.granted\n",
)
VIOLATED = TOKENS.replace("store.fence <= service.granted", "store.fence < 2")
RANKED = """\
protocol Climb
state
  hill
    height: 0..3 = 0
fair action climb
  when hill.height < 3
  hill.height += 1
stops when true
liveness Top
  eventually hill.height == 3
proof Any
  Top by rank hill.height
"""


def pages_of(folder: Path, text: str, *options: str) -> list[dict]:
    """Prove a model, and return the pages of the first entry of its report."""
    (folder / "it.model").write_text(text, "utf-8")
    ran = run("prove", "it.model", "--html", "report", "-j", "1", *options, cwd=folder)
    assert ran.code in (0, 1), ran.both
    entries = data_of(folder / "report" / "index.html")["entries"]
    entry = next(entry for entry in entries if entry["status"] != "warning")
    return [data_of(folder / "report" / address) for _, address in entry["links"]]


def test_a_counterexample_to_induction_has_a_page_to_which_its_cell_leads(tmp_path):
    overview, step = pages_of(tmp_path, TOKENS)
    assert (overview["title"], overview["status"]) == ("Any: not inductive", "failed")
    (row,) = overview["table"]["groups"][0]["rows"]
    cells = {column: cell["status"] for column, cell in row["cells"].items()}
    assert cells == {"initial states": "proved", "grant": "proved", "write": "broken"}
    assert row["cells"]["write"]["property"] == step["property"]
    assert step["title"].startswith("Granted is not preserved by write(")
    assert step["is_assumed"] and not step["finding"]["message"]
    assert [line["line"] for line in step["finding"]["lines"]] == [18]


@pytest.mark.nightly
def test_a_violated_proof_and_a_bounded_search_have_the_usual_trace(tmp_path):
    overview, trace, *_ = pages_of(tmp_path, VIOLATED)
    assert overview["table"]["groups"][0]["rows"][0]["run"] == trace["property"]
    assert (trace["title"], trace["is_assumed"]) == ("Granted fails after 3 steps", False)
    (bounded,) = pages_of(tmp_path, VIOLATED, "--bounded", "3")
    assert bounded["title"] == trace["title"]


@pytest.mark.nightly
def test_a_failed_condition_of_a_rank_has_a_page(tab, tmp_path):
    overview, *steps = pages_of(tmp_path, RANKED)
    assert "climb increases the rank of Top" in [step["title"] for step in steps]
    for address in overview["addresses"].values():
        tab.goto((tmp_path / "report" / "traces" / address).as_uri())
        assert "unproved[rank]" in tab.inner_text("main")


@pytest.mark.nightly
def test_an_appended_report_keeps_the_earlier_pages_and_a_new_one_does_not(tmp_path):
    (tmp_path / "stock.model").write_text(HOPEFUL, "utf-8")
    run("check", "stock.model", "--html", "report", cwd=tmp_path)
    report = tmp_path / "report"
    before, pages = statuses(report), set(report.rglob("*.html"))
    pages_of(tmp_path, TOKENS, "--append-html")
    assert sorted(statuses(report)) == sorted([*before, ("Any", "failed")])
    assert pages < set(report.rglob("*.html"))
    pages_of(tmp_path, TOKENS)
    assert statuses(report) == [("Any", "failed")]
    assert pages & set(report.rglob("*.html")) == {report / "index.html"}


@pytest.mark.nightly
def test_the_counterexample_is_two_clicks_from_the_index_of_a_report(tab, tmp_path):
    pages_of(tmp_path, TOKENS)
    tab.goto((tmp_path / "report" / "index.html").as_uri())
    tab.click("li:has(.badge.bad) h3 a")
    tab.click("#lemmas .broken a")
    assert "Counterexample to induction" in tab.text_content("#failure h2")
    before, after = tab.locator("#assumed tr:has-text('store.fence') td").all_text_contents()[1:]
    assert int(after) > int(before)
    tab.click("#where a")
    assert tab.inner_text("h1") == "Any: not inductive"


@pytest.mark.nightly
def test_a_proof_turns_green_when_its_lemma_is_saved(tab, tmp_path):
    model = tmp_path / "it.model"
    model.write_text(TOKENS, "utf-8")
    with serving(tmp_path, model.name, "-j", "1") as address:
        tab.goto(address)
        tab.click("#results .chip.bad:has-text('proof Any fails')")
        tab.click("#lemmas .broken a")
        tab.wait_for_selector("#assumed")
        assert not tab.is_visible("#steps")
        edit(model, *WITH_LEMMA)
        tab.wait_for_selector("h1:text-is('Any: proved')")
        assert tab.inner_text("header .badge") == "passed"
        tab.click("#back")
        tab.wait_for_selector("li:has(h3:has-text('proof Any')) .badge:text-is('passed')")

        edit(model, "proof Any\n  for any Node, MAX\n  Granted by induction using Held\n", "")
        tab.wait_for_selector(
            "article:has(h2:text-is('it.model')) h3:has-text('proof')", state="detached"
        )
        tab.click("article:has(h2:text-is('it.model')) h3 a")
        tab.click("#prove")
        tab.wait_for_selector("h1:has-text(': proved')")


@pytest.mark.nightly
def test_the_proof_of_a_broken_pipeline_has_the_runs_of_its_check(tmp_path):
    text = starter(tmp_path, "pipeline").read_text("utf-8")
    broken = re.findall(r"(?m)^check (\w+)", text)[-1]
    overview, *runs = pages_of(tmp_path, re.sub(r"expect .*fails.*", "expect holds", text), broken)
    assert overview["status"] == "failed" and runs
    assert len(overview["addresses"]) == 1 + len(runs)
