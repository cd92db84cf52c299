"""The pages of a proof: in `prove --html`, in pytest's report and in `browse`."""

from __future__ import annotations

from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from threading import Event, Thread
from time import sleep

import pytest

from modelcheck.frontends.browse.server import Server
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.running.runner import Runner
from modelcheck.proving import decide as proofs
from tests.command import run
from tests.unit.engines.proving.lemmas.test_failure import BLOCK, THIRDS

from .serving import edit, serving
from .stock import HOPEFUL, data_of, statuses
from .test_report import IS_ON_SCREEN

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
DUPLICATING = """\
protocol Clicks
import "pipeline.model"
use Events() as clicks
use Consumer(input = clicks.output) as app
use JdbcSink(input = app.output) as table
check plain
  expect holds
"""


def pages_of(folder: Path, text: str, *options: str, codes=(0, 1)) -> list[dict]:
    """Prove a model, and return the pages of the first entry of its report."""
    (folder / "it.model").write_text(text, "utf-8")
    ran = run("prove", "it.model", "--html", "report", "-j", "1", *options, cwd=folder)
    assert ran.code in codes, ran.both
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
    assert step["kind"] == "induction" and not step["finding"]["message"]
    assert [line["line"] for line in step["finding"]["lines"]] == [18]
    (suggestion,) = step["suggestions"]
    assert overview["suggestions"] == [suggestion] and suggestion["text"].startswith("lemma ")


@pytest.mark.nightly
def test_the_open_step_of_a_failed_inference_has_a_page(tab, tmp_path):
    overview, step = pages_of(tmp_path, THIRDS + BLOCK, codes=(3,))
    assert (overview["status"], step["status"]) == ("undecided", "still open")
    tab.goto((tmp_path / "report" / "traces" / overview["addresses"][""]).as_uri())
    tab.click("#counterexamples a:has-text('Quiet is not preserved by ring')")
    assert tab.locator("#assumed tr:has-text('s.time') td").all_text_contents()[1] == "20"


@pytest.mark.nightly
def test_the_lemma_is_on_the_first_screen_and_an_action_without_a_column_is_named(tab, tmp_path):
    lamp = TOKENS.replace("  store\n", "  store\n    lit: bool = false\n")
    overview, step = pages_of(tmp_path, lamp + "action blink\n  store.lit := not store.lit\n")
    tab.set_viewport_size({"width": 1280, "height": 640})
    for key in (step["property"], ""):
        tab.goto((tmp_path / "report" / "traces" / overview["addresses"][key]).as_uri())
        assert "token" in tab.inner_text("#suggested pre")
        assert tab.locator("#suggested pre").evaluate(IS_ON_SCREEN)
    assert "blink" in tab.inner_text("#unasked") and "write" not in tab.inner_text("#unasked")


@pytest.mark.parametrize("route", ["run?file=it.model&check=Any", "run?file=it.model&check=small"])
def test_the_work_for_a_page_ends_when_its_tab_leaves_it(here, monkeypatch, route):
    """The work waits until it is asked to stop. What it then returns is no result."""
    Path("it.model").write_text(TOKENS, "utf-8")
    began, ended = Event(), Event()
    pages = []

    def waiting(work):
        def wait(*arguments, **options):
            if not began.is_set():
                began.set()
                for _ in range(500):
                    if interruption.is_requested():
                        break
                    sleep(0.01)
                pages.append(interruption.is_requested())
            return work(*arguments, **options)

        return wait

    def visit(server: Server) -> None:
        try:
            with closing(HTTPConnection(server.host)) as leaving:
                leaving.request("GET", f"/{server.token}/{route}")
                began.wait()
            with closing(HTTPConnection(server.host)) as staying:
                staying.request("GET", f"/{server.token}/")
                pages.append(data_of(staying.getresponse().read().decode()))
        finally:
            ended.set()

    def serve(server: Server, answer, _is_over, serve=Server.serve) -> None:
        Thread(target=visit, args=(server,)).start()
        serve(server, answer, ended.is_set)

    monkeypatch.setattr(Server, "serve", serve)
    monkeypatch.setattr(proofs, "decide", waiting(proofs.decide))
    monkeypatch.setattr(Runner, "decide", waiting(Runner.decide))
    assert run("browse", "it.model", "small", "--no-open").code == 0
    has_stopped, index = pages
    assert has_stopped
    assert {e["status"] for e in index["entries"] if e["file"] == "it.model"} == {"waiting"}


@pytest.mark.nightly
def test_a_page_that_is_left_gives_up_its_request(tab, tmp_path):
    (tmp_path / "it.model").write_text(TOKENS, "utf-8")
    with serving(tmp_path, "it.model", "-j", "1") as address:
        tab.goto(address)
        tab.route("**/run?*proof*", lambda _: None)  # a proof that does not end
        tab.select_option("#menu-Check", "proof Any")
        with tab.expect_event("requestfailed", lambda request: "proof" in request.url):
            tab.evaluate("dispatchEvent(new Event('beforeunload'))")
        tab.unroute("**/run?*proof*")
        tab.evaluate("dispatchEvent(new Event('blur'))")  # the user has stayed after all
        tab.wait_for_selector("h1:text-is('Any: not inductive')")


@pytest.mark.nightly
def test_a_violated_proof_and_a_bounded_search_have_the_usual_trace(tmp_path):
    overview, trace, *_ = pages_of(tmp_path, VIOLATED)
    assert overview["table"]["groups"][0]["rows"][0]["run"] == trace["property"]
    assert (trace["title"], trace["kind"]) == ("Granted fails after 3 steps", "run")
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
        tab.wait_for_selector("#results .chip.bad:has-text('proof Any fails')")
        assert tab.inner_text("header .badge") == "passed"
        tab.click("#unproved :text('This check passes, but') button:has-text('proof Any fails')")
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
    overview, *runs = pages_of(tmp_path, DUPLICATING, "plain")
    assert overview["status"] == "failed" and runs
    assert len(overview["addresses"]) == 1 + len(runs)
