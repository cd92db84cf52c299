"""The first screen of each kind of page has the result, its cause and the next step.

The designs are model-written.
"""

from __future__ import annotations

from pathlib import Path
from urllib.parse import urlencode

import pytest

from modelcheck.checking.hangs.recovery import misses
from modelcheck.checking.options import CheckOptions
from modelcheck.frontends.commands.browse import Browsing
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.terminal import Printer
from modelcheck.support.limits import Limits
from tests.cases.limits.test_rows import CLOCK, ELECTION
from tests.command import run
from tests.system.cli.test_covering import NO_RETRY

from .serving import edit, serving, starter, take
from .stock import data_of
from .test_proofs import TOKENS, pages_of
from .test_report import IS_ON_SCREEN
from .test_same_as_terminal import SEATS

pytestmark = pytest.mark.nightly

CUT_OFF = """[...document.querySelectorAll(".card")]
  .filter((card) => card.scrollHeight > card.clientHeight || card.scrollWidth > card.clientWidth
    || card.getBoundingClientRect().bottom > innerHeight)
  .map((card) => card.id)"""

# The proof without limits cannot follow a product.
BOUNDED = ELECTION.replace("not node.leads", "not node.leads and node.term * node.term >= 0")
SAMPLED = CLOCK.replace("finish\n", "finish\n  when job.now * job.now >= 0\n")
CUT = SAMPLED.replace("action tick", "fair action tick").replace(
    "job.now >= 0\n", "job.now >= 9\n", 1
)
RECOVERS = ELECTION.replace("expect holds", "expect no failure in 50 runs")
BUDGETED = NO_RETRY.replace("fault drop(m in net.msgs)", "fault drop(m in net.msgs) at most 2")

BEYOND = """protocol Beyond
param MAX: int = 1
state
  job
    tries: int = 0
    done: bool = false
fair action attempt
  when job.tries < 3
  limit job.tries < MAX
  job.tries += 1
fair action finish
  when job.done or (finishes: job.tries == 3)
  job.done := true
stops when true
liveness Done
  eventually job.done
check repair
  expect no failure in 20 runs
check bug like repair
  without finishes
  expect Done fails in 20 runs
"""
"""It hangs only after more tries than its limit allows."""


@pytest.fixture
def tab(tab):
    tab.set_viewport_size({"width": 1366, "height": 768})
    return tab


def assert_on_first_screen(tab, *selectors: str) -> None:
    assert tab.evaluate(CUT_OFF) == []
    for selector in selectors:
        assert tab.locator(selector).first.evaluate(IS_ON_SCREEN), selector


@pytest.mark.parametrize(
    ("text", "title", "said", "row"),
    [
        (BUDGETED, "main: holds", "was exhaustive", "OnlySent invariant holds within the limits"),
        (NO_RETRY.replace("5", "24"), "main: holds", "covering search has decided", "OnlySent"),
        (BOUNDED, "c: holds", "Leads holds after any faults that end within the limit", "Leads"),
        (SAMPLED, "c: sampled", "Done is sampled: no run hangs", "Done liveness is only sampled"),
        (RECOVERS, "c: sampled", "runs recovered, within", "Leads liveness was met in the runs"),
    ],
    ids=["passed", "covering", "bounded liveness", "sampled liveness", "recovery"],
)
def test_a_result_without_a_run_says_how_it_was_found(tab, tmp_path, text, title, said, row):
    (tmp_path / "it.model").write_text(text, "utf-8")
    with serving(tmp_path, "it.model", "-j", "1") as address:
        tab.goto(address)
        assert tab.inner_text("h1") == title and tab.locator("#trace, aside").count() == 0
        assert tab.inner_text("main").count(said) == 1 and said in tab.inner_text("#result")
        assert row in " ".join(tab.inner_text("#properties").split())
        assert_on_first_screen(tab, "h1", "#advice button", "#remarks")
        if text is BUDGETED:
            assert tab.inner_text("header #instance") == "faults drop = 2"
            with tab.expect_download() as download:
                tab.click("#save")
            download.value.save_as(saved := tmp_path / "saved.html")
            tab.click("#advice :text('Take steps by hand')")
            tab.wait_for_selector("button.offer")
            take(tab, "send")
            tab.goto(saved.as_uri())
            assert said in tab.inner_text("#result")


def test_a_wait_that_was_cut_shows_its_limit_and_the_check_to_paste(tab, tmp_path):
    (tmp_path / "it.model").write_text(CUT, "utf-8")
    with serving(tmp_path, "it.model", "-j", "1") as address:
        tab.goto(address)
        assert "at the limit job.now < MAX" in tab.inner_text("h1")
        assert_on_first_screen(tab, "h1", "#failure .note:has-text('still waits')", "#advice pre")
        assert tab.inner_text("#advice pre").startswith("check c_sampled like c\n  with Done")
        tab.click("#advice :text('Try other sizes and limits')")
        tab.keyboard.type("MAX = 3\n")
        tab.wait_for_selector("#instance:has-text('With your settings: MAX = 3')")


def test_the_run_of_a_failing_neighbour_is_drawn_and_can_be_continued(tab, tmp_path):
    (tmp_path / "it.model").write_text(SEATS, "utf-8")
    with serving(tmp_path, "it.model", "two", "-j", "1") as address:
        tab.goto(address)
        assert tab.inner_text("h1") == "With Guest = 3: Fits fails after 3 steps"
        assert tab.inner_text("header .badge") == "undecided"
        assert_on_first_screen(tab, "#run .row.violation", "#advice pre:has-text('axiom')")
        tab.click("#explore")
        take(tab, "sit(g3)")
        assert tab.inner_text(".alert") == "Earlier in this trace: Fits fails after 3 steps."


def test_an_expected_failure_is_not_headed_by_a_pass(tab, tmp_path):
    text = TOKENS + "invariant Low\n  store.fence < 2\ncheck high like small\n  expect Low fails\n"
    (tmp_path / "it.model").write_text(text, "utf-8")
    with serving(tmp_path, "it.model", "high", "-j", "1") as address:
        tab.goto(address)
        tab.wait_for_selector("#results .chip:has-text('proof Any fails')")
        assert "passes" not in tab.inner_text("#failure")


def test_the_two_states_of_a_counterexample_to_induction_get_the_width(tab, tmp_path):
    name = "the_highest_token_that_the_store_has_ever_seen"
    overview, step = pages_of(tmp_path, TOKENS.replace("fence", name))
    tab.goto((tmp_path / "report" / "traces" / overview["addresses"][step["property"]]).as_uri())
    assert tab.locator("#assumed table").bounding_box()["width"] > 1300
    assert_on_first_screen(tab, "h1", "#suggested pre", "#assumed")
    for width in 1366, 390:
        tab.set_viewport_size({"width": width, "height": 768})
        lines = """(cell) => { const text = new Range(); text.selectNodeContents(cell);
          return text.getClientRects().length }"""
        assert tab.locator(f"#assumed td:text-is('store.{name}')").evaluate(lines) == 1


def test_a_hang_at_five_nodes_leads_to_its_cause_and_to_a_passing_repair(tab, tmp_path):
    model = starter(tmp_path, "election")
    text = model.read_text("utf-8")
    sampled = text[text.index("check deployed") : text.index("check flaps")]
    retries = " or (retries: n.role == Candidate)"
    model.write_text(text.partition("check correct")[0].replace(retries, "") + sampled, "utf-8")
    with serving(tmp_path, model.name, "-j", "1") as address:
        tab.goto(address)
        assert "Node = 5" in tab.inner_text("#instance")
        assert_on_first_screen(tab, "h1", ".note:has-text('time_out(n1)')", "#variants button")
        tab.click("#variants button:has-text('With Node = 3')")
        tab.wait_for_selector("#instance:has-text('Node = 3')")
        tab.click("#why-stuck")
        assert "n.role == Follower is false" in tab.inner_text("#disabled")
        edit(
            model, "when n.role == Follower\n  waits", f"when n.role == Follower{retries}\n  waits"
        )
        tab.click("#own-settings")
        tab.wait_for_selector("#instance:has-text('Node = 5')")
        assert tab.inner_text("h1") == "deployed: sampled"
        assert "runs recovered" in tab.inner_text("#result")


def test_notes_that_do_not_fit_are_one_click_away(tab, tmp_path):
    tab.set_viewport_size({"width": 1366, "height": 600})
    with serving(tmp_path, "fencing/stable_leader", "flaps", "-j", "1") as address:
        tab.goto(address)
        assert_on_first_screen(tab, "#failure .note", "#all-notes")
        hidden = tab.locator("#failure .note[hidden]").first.text_content()
        tab.click("#all-notes")
        assert hidden in tab.inner_text("#notes")


def test_a_recovery_run_beyond_the_limits_has_its_cause_and_goes_on(here, monkeypatch):
    """It stands for a design that is too large for a proof that its hang repeats."""
    monkeypatch.setattr(misses, "proved_round", lambda *_: None)
    (model := Path("it.model")).write_text(BEYOND, "utf-8")
    options = CheckOptions().with_search(limits=Limits(seconds=600))
    site = Browsing(options, Console(Printer("never"))).website([model])
    keys = {"file": model.name, "check": "bug"}
    page = data_of(site.answer("run", urlencode(keys)))
    assert page["deciding"]["headline"] == "A step is missing without `finishes` (it.model:12)."
    assert "to test recovery, this run has" in page["settings"]
    steps = "|".join(step["name"] for step in page["steps"][1:])
    by_hand = data_of(site.answer("run", urlencode(keys | {"set": page["raised"], "then": steps})))
    assert by_hand["title"] == "3 steps taken by hand"
    model.write_text(f"{BEYOND}\n{page['scenario']['text']}", "utf-8")
    assert run("check", model.name, page["scenario"]["name"], "--engine", "reference").code == 0
