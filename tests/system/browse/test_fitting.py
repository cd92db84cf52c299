"""The page of a trace cuts nothing that matters, and opens on what its heading names."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path
from typing import Any

import pytest

import modelcheck
from modelcheck.core.results.recorded_json import parse_record
from modelcheck.frontends.browse.page import page
from modelcheck.frontends.browse.static_report import record_pages
from tests.command import run
from tests.markers import nightly_after
from tests.protocols.gallery_list import FOLDER
from tests.unit.report.trace.diagrams import page_of

from .test_diagram import show_in_dejavu

FLAGS = [f"a_rather_long_name_{number}" for number in range(24)]

WIDE = """protocol Wide
state
  store
    round: 0..20 = 0
{declarations}
action flip
  store.round += 1
{flips}
check it
  expect holds
""".format(
    declarations="\n".join(f"    {flag}: bool = false" for flag in FLAGS),
    flips="\n".join(f"  store.{flag} := not store.{flag}" for flag in FLAGS),
)
"""Each step changes so much that its row has about ten lines."""

VALUES = """protocol Values
sort Node
type Role = Follower | PreCandidate
type Job(id: 1..2, tries: 0..1)
state
  queue
    owner: Node? = none
    waiting: set of Job = {Job(1, 0), Job(2, 0)}
    copies: bag of 1..1 = {1}
    log: seq of 1..2 = [1]
    seen: map bool to 0..1 = 0
  each Node
    up: bool = true
    role: Role = Follower
action change(n in Node)
  when queue.owner == none
  queue.owner := n
  queue.waiting := {Job(2, 0), Job(1, 1)}
  queue.copies += 1
  queue.log := [1, 2]
  queue.seen[true] := 1
action rewrite(n in Node)
  when queue.owner == n
  queue.log := [2]
  queue.copies := {}
  n.role := PreCandidate
check it
  Node = 5
  expect holds
"""

COUNTER = """protocol Counter
state
  clock
    ticks: 0..2000 = 0
action tick
  clock.ticks += 1
check it
  expect holds
"""

JOB = """protocol Job
state
  job
    has_lease: bool = true
    running: bool = true
    done: bool = false
action release
  when job.has_lease
  job.has_lease := false
fair action finish
  when job.running
  job.running := false
  job.done := job.has_lease
stops when true
## The job is done in the end.
liveness Finishes
  eventually job.done
  otherwise "the job is never done"
## The lease may be released.
reachable Released
  not job.has_lease
check it
  expect holds
"""


@cache
def page_of_record(record: str) -> str:
    read = parse_record((FOLDER / f"{record}.json").read_text("utf-8"))
    file = modelcheck.load(read.file)
    return page(record_pages(file, file[read.check], read, record)[0])


def resize(tab, width: int, height: int) -> None:
    tab.set_viewport_size({"width": width, "height": height})
    for _ in range(3):  # the page notices the size in one frame, and fits the rows in the next
        tab.evaluate("new Promise(requestAnimationFrame)")


def show(tab, markup: str) -> None:
    tab.set_viewport_size({"width": 1280, "height": 720})
    show_in_dejavu(tab, markup)
    resize(tab, 1366, 768)  # the rows are fitted again, now in these fonts


def hidden(tab) -> dict[str, Any]:
    return tab.evaluate(Path(__file__).with_name("hidden.js").read_text("utf-8"))


def flips(count: int) -> str:
    return page(page_of(WIDE, "; ".join(["flip"] * count)))


@pytest.mark.parametrize(
    "record",
    nightly_after(
        1,
        [
            "consensus/raft/forgets_vote",
            "streams/flink_2pc_kafka/zombie_unfenced",
            "consensus/raft/reads_alone",
        ],
    ),
)
def test_no_marked_row_is_cut_and_the_lanes_follow_the_rows(tab, record: str) -> None:
    def assert_nothing_is_hidden() -> None:
        found = hidden(tab)
        assert found["marked"] and not set(found["marked"]) & set(found["cut"])
        assert (found["sideways"], found["misplaced"]) == ([], [])

    show(tab, page_of_record(record))
    assert_nothing_is_hidden()
    for size in (1920, 1080), (1400, 600):
        resize(tab, *size)
        assert_nothing_is_hidden()
    tab.click("#legend .chip")  # it shows more variables, so that the rows grow
    assert_nothing_is_hidden()


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("record", "shapes", "kind"),
    [
        ("consensus/raft/forgets_vote", ".lane", "lane"),
        ("consensus/raft/forgets_vote", ".dot", "dot"),
        ("consensus/raft/forgets_vote", ".arrow .shaft", "arrow"),
        ("consensus/raft/forgets_vote", ".arrow text", "arrow"),
        ("consensus/duel/impatient", ".loop .shaft", "loop"),
        ("registers/quorums/repairs_later", ".operation", "operation"),
    ],
)
def test_shapes_that_do_not_follow_the_rows_are_noticed(
    tab, record: str, shapes: str, kind: str
) -> None:
    show(tab, page_of_record(record))
    assert hidden(tab)["misplaced"] == []
    tab.eval_on_selector("#run .row", "(row) => { row.style.height = '150px'; fitRows() }")
    assert hidden(tab)["misplaced"] == []
    leave_behind = """(shapes) => {
      const original = changesOf;
      changesOf = (...given) => original(...given).filter(([shape]) => !shape.matches(shapes));
      fitRows();
    }"""
    tab.evaluate(leave_behind, shapes)
    assert kind in hidden(tab)["misplaced"]


def test_the_page_opens_on_the_first_step_that_differs(tab) -> None:
    show(tab, page_of_record("consensus/raft/forgets_vote"))
    assert tab.text_content("#deciding .lead").startswith("Step 9, restart")
    assert tab.text_content("#details h2").startswith("Step 9 restart")
    assert tab.locator("#state .changed").all_text_contents() == ["none was s1"]


@pytest.mark.nightly
def test_a_marked_row_repeats_the_arguments_that_its_name_leaves_out(tab) -> None:
    show(tab, page_of_record("streams/kafka_transactions/coordinator_ignores_epoch"))
    first_facts = tab.locator("#run .deciding .fact:first-child").all_text_contents()
    assert first_facts == ["add_partitions_to_txn(i1, c1, p1)", "i1.phase=Processing"]


def test_rows_are_cut_only_as_far_as_the_window_requires(tab) -> None:
    show(tab, flips(1))
    assert hidden(tab)["cut"] == []
    pane = tab.locator("#trace").bounding_box()
    tab.goto("about:blank")
    show(tab, flips(4))
    cut = hidden(tab)["cut"]
    assert cut[0] == 0 and len(cut) < 4 and 4 not in cut
    last = tab.locator("#run .row").last.bounding_box()
    assert 0 <= pane["y"] + pane["height"] - last["y"] - last["height"] < 36
    resize(tab, 1366, 1400)
    assert hidden(tab)["cut"] == [] and tab.locator("#run .more").count() == 0


def test_on_paper_no_row_is_cut(tab) -> None:
    show(tab, flips(4))
    on_screen = hidden(tab)
    tab.evaluate("dispatchEvent(new Event('beforeprint'))")
    tab.emulate_media(media="print")
    assert (hidden(tab)["cut"], hidden(tab)["misplaced"]) == ([], [])
    tab.emulate_media(media="screen")
    tab.evaluate("dispatchEvent(new Event('afterprint'))")
    assert hidden(tab) == on_screen and on_screen["cut"]


def test_a_changed_cell_shows_its_value_once_and_what_has_gone_in_words(tab) -> None:
    def changed() -> list[tuple[str, list[str]]]:
        cells = tab.locator("#state .changed .value > div").all()
        return [(cell.text_content(), cell.locator("b").all_text_contents()) for cell in cells]

    show(tab, page(page_of(VALUES, "change(n1); rewrite")))
    assert changed() == [
        ("{} removed 1 removed 1", []),
        ("[2] was [1, 2]", ["2"]),
        ("PreCandidate was Follower", ["PreCandidate"]),
    ]
    tab.keyboard.press("ArrowLeft")
    assert changed() == [
        ("n1 was none", ["n1"]),
        (
            "{Job(id=1, tries=1), Job(id=2, tries=0)} removed Job(id=1, tries=0)",
            ["Job(id=1, tries=1)"],
        ),
        ("{1, 1}", ["1"]),
        ("[1, 2]", ["2"]),
        ("{false: 0, true: 1} was true: 0", ["true: 1"]),
    ]


def test_a_variable_that_is_ever_too_long_for_a_column_has_a_line_for_each_member(tab) -> None:
    def rows() -> list[list[str]]:
        lines = tab.locator(".state:has-text('role') tr").all_inner_texts()
        return [line.split() for line in lines]

    show(tab, page(page_of(VALUES, "change(n1); rewrite")))
    tab.keyboard.press("Home")
    assert rows() == [
        ["n1", "n2", "n3", "n4", "n5"],
        ["up", *["true"] * 5],
        ["role", "n1", "Follower"],
        *([f"n{number}", "Follower"] for number in range(2, 6)),
    ]
    assert hidden(tab)["sideways"] == []
    resize(tab, 800, 900)  # the panel is now below the picture, and has the whole width
    assert rows()[2:] == [["role", *["Follower"] * 5]]


@pytest.mark.parametrize("is_exploring", [False, True])
def test_the_step_buttons_keep_the_focus_and_the_keys_are_listed(tab, is_exploring: bool) -> None:
    show(tab, flips(2))
    if is_exploring:
        tab.click("#explore")
    assert ("Enter" in tab.inner_text("#keys")) == is_exploring
    assert "back" in tab.inner_text("#keys")
    tab.focus("[aria-label='Previous step']")
    for heading in "Step 1 flip", "Initial state", "Initial state":
        tab.keyboard.press("Enter")
        assert tab.text_content("#details h2") == heading
        assert tab.evaluate("document.activeElement.ariaLabel") == "Previous step"


@pytest.mark.nightly
def test_a_missed_goal_opens_where_it_is_lost_and_is_called_a_requirement(tab, here: Path) -> None:
    Path("job.model").write_text(JOB, "utf-8")
    run("trace", "job.model", "it", "Finishes", "--html", "job.html")
    show(tab, Path("job.html").read_text("utf-8"))
    assert tab.locator("#run .row").count() == 3
    assert tab.text_content("#details h2") == "Step 1 release"
    assert "Must hold: The job is done in the end." in tab.inner_text("#failure")
    # Without a deciding step, the panel begins right below the header.
    assert tab.locator("aside").bounding_box()["y"] == tab.locator("#summary").bounding_box()["y"]

    run("trace", "job.model", "it", "Released", "--html", "job.html")
    tab.goto((here / "job.html").as_uri())
    assert tab.text_content("#failure .finding") == "The lease may be released."


@pytest.mark.nightly
def test_the_line_for_steps_that_are_left_out_stands_beside_the_lanes(tab) -> None:
    show(tab, page(page_of(COUNTER, "; ".join(["tick"] * 1200))))
    left_of_text = """(gap) => {
      const range = new Range();
      range.selectNodeContents(gap);
      return range.getBoundingClientRect().left;
    }"""
    facts = tab.locator("#run .facts").first.bounding_box()
    assert tab.eval_on_selector("#run .gap", left_of_text) == pytest.approx(facts["x"], abs=1)
    assert hidden(tab)["misplaced"] == []


@pytest.mark.nightly
def test_the_selected_row_stays_in_sight_when_the_rows_change(tab) -> None:
    def is_in_sight() -> bool:
        pane, row = (tab.locator(part).bounding_box() for part in ("#trace", "#run .row.on"))
        return pane["y"] < row["y"] < pane["y"] + pane["height"] - 24

    show(tab, page_of_record("consensus/raft/reads_alone"))
    resize(tab, 1920, 1080)
    tab.keyboard.press("End")
    resize(tab, 1366, 768)
    assert is_in_sight()
    tab.click("#legend .chip")
    assert is_in_sight()


@pytest.mark.nightly
def test_the_rows_are_fitted_once_for_each_size_and_without_an_error(tab, here: Path) -> None:
    """The browser reports an observer's loop only to the page's own listeners."""
    Path("it.html").write_text(flips(2), "utf-8")
    tab.add_init_script("errors = []; addEventListener('error', (e) => errors.push(e.message))")
    tab.goto((here / "it.html").as_uri())
    resize(tab, 1366, 768)
    lanes = tab.query_selector("#run .rows > svg")
    tab.evaluate("paneObserver.disconnect(), paneObserver.observe(one('#trace'))")
    resize(tab, 1366, 768)
    assert lanes.evaluate("(svg) => svg.isConnected")
    for size in (780, 2000), (600, 2000), (400, 800):
        resize(tab, *size)
        assert hidden(tab)["misplaced"] == []
    assert tab.evaluate("errors") == []


@pytest.mark.nightly
def test_while_exploring_only_a_key_on_a_step_button_leaves_the_focus_there(tab) -> None:
    def focus_is_on_next_steps() -> bool:
        return tab.evaluate("document.activeElement.closest('#steps') !== null")

    show(tab, flips(2))
    tab.click("#explore")
    tab.click("#previous")
    assert focus_is_on_next_steps()
    tab.focus("#following")
    tab.keyboard.press("ArrowLeft")
    assert focus_is_on_next_steps()


@pytest.mark.nightly
def test_without_a_step_that_differs_the_page_opens_on_the_violation(tab) -> None:
    show(tab, page_of_record("streams/read_committed/never_times_out"))
    assert "A step is missing" in tab.text_content("#deciding")
    named = tab.text_content("#failure h2 button")
    assert named == f"step {tab.get_attribute('#run .row.violation.on', 'data-step')}"


@pytest.mark.nightly
def test_the_news_that_the_server_has_stopped_covers_nothing(tab) -> None:
    show(tab, page(page_of(VALUES, "change(n1)")))
    tab.evaluate("void fill(one('#progress'), h('span.bad', SERVER_STOPPED))")
    settings, news = (tab.locator(part).bounding_box() for part in ("#instance", "#progress > *"))
    assert settings["x"] + settings["width"] <= news["x"]


@pytest.mark.nightly
def test_a_step_that_only_differs_says_from_what_and_has_its_own_colour(tab) -> None:
    def colour(row: str) -> str:
        return tab.eval_on_selector(row, "(row) => getComputedStyle(row).backgroundColor")

    show(tab, page_of_record("consensus/raft/forgets_vote"))
    assert tab.text_content("#deciding h2").startswith("Differs from the design that has the rule")
    assert colour("#run .row.deciding") != colour("#run .row.violation")
    assert tab.text_content("#where") == "consensus/raft · check forgets_vote"
    assert tab.locator("#failure code").first.text_content() == "OnePerTerm"
    assert re.match(r"↑ ← k back\s*↓ → j forward", tab.inner_text("#keys"))


@pytest.mark.nightly
def test_the_full_stop_of_a_heading_is_never_alone_on_its_line(tab) -> None:
    show(tab, page_of_record("consensus/duel/impatient"))
    widths_with_a_lone_stop = """(heading) => {
      const walker = document.createTreeWalker(heading, NodeFilter.SHOW_TEXT);
      while (walker.nextNode());
      const stop = new Range();
      stop.selectNodeContents(walker.currentNode);
      return Array.from({ length: 400 }, (_, i) => 250 + i).filter((width) => {
        heading.style.width = `${width}px`;
        return stop.getBoundingClientRect().left < heading.getBoundingClientRect().left + 1;
      });
    }"""
    assert tab.eval_on_selector("#deciding .lead", widths_with_a_lone_stop) == []
