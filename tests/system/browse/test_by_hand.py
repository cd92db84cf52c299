"""A run that is taken by hand: its disabled steps, Undo, and the two ways to keep it."""

from __future__ import annotations

from pathlib import Path
from urllib.parse import urlencode

import pytest

from modelcheck.frontends.browse.site import Website
from tests.command import run
from tests.searching import plain_search

from .serving import edit, rows, serving, starter, take
from .stock import MARKUP, data_of

LATE_WRITE = (
    *("get_lease(n1)", "send(n1)", "lease_expires(n1)", "get_lease(n2)", "send(n2)"),
    *("accept(Write(n2, 2))", "send(n2)"),
)
BOXES = """\
protocol Boxes

sort Node
param MOST: int = 2

state
  each Node
    ready: bool in {false, true}
  box
    items: set of 0..3 = {}
    owner: Node in Node

action put(i in 0..3 where i != 1)
  when i < 2 or (large: i == 3)
  limit size(box.items) < MOST
  box.items += i

action hand(n in Node, i in box.items)
  when n.ready and false
  box.owner := n

stops when true

invariant OwnerIsReady
  box.owner.ready or box.items == {}

check small
  Node = 2
  without large
  expect OwnerIsReady fails
"""


def page_of(here: Path, text: str, **keys: str):
    (here / "boxes.model").write_text(text, "utf-8")
    site = Website([Path("boxes.model")], plain_search)
    return data_of(site.answer("run", urlencode({"file": "boxes.model", **keys})))


def test_each_choice_of_arguments_has_its_reason(here):
    data = page_of(here, BOXES, then="")
    disabled = (data["offers"][number] for number in data["steps"][0]["disabled"])
    assert {each["text"]: each["detail"] for each in disabled} == {
        "put(1)": "`i != 1` is false (`i` is 1)",
        "put(2)": "`i < 2 or false` is false (`i` is 2, the removed rule `large` counts as false)",
        "put(3)": "`i < 2 or false` is false (`i` is 3, the removed rule `large` counts as false)",
        "hand(n1, ...)": "there is no `i` to choose, because `box.items` is empty",
        "hand(n2, ...)": "there is no `i` to choose, because `box.items` is empty",
    }


@pytest.mark.parametrize(
    ("step", "reason"),
    [
        ("put(1)", "`i != 1` is false (`i` is 1)"),
        ("hand(n2, 0)", "`n.ready` is false"),
        ("hand(n2, 3)", "its argument for `i` is not in `box.items`"),
        ("hand(n3, 0)", "its argument for `n` is not in `Node`"),
        ("put(0, 1)", "`put` has other parameters now"),
        ("take(0)", "there is no action `take`"),
    ],
)
def test_a_run_that_is_cut_short_says_why(here, step, reason):
    warnings = page_of(here, BOXES, then=f"put(0)|{step}")["live"]["warnings"]
    assert warnings == [f"Step 2, `{step}`, cannot be taken: {reason}."]


def test_a_limit_does_not_read_as_a_deadlock(here):
    data = page_of(here, BOXES, then="put(0)", set="MOST = 1")
    assert "reached the limit `size(box.items) < MOST`" in data["steps"][1]["standstill"]


def test_a_scenario_has_the_settings_and_the_initial_state_of_its_run(here):
    """From another initial state, `put(3)` violates the invariant. It also needs `large`."""
    data = page_of(here, BOXES, then="put(3)", start="1.1.1", set="with large")
    assert data["status"] == "by hand"
    (here / "boxes.model").write_text(f"{BOXES}\n{data['scenario']['text']}", "utf-8")
    ran = run("check", "boxes.model", data["scenario"]["name"])
    assert ran.code == 0, ran.both


def test_a_scenario_does_not_write_out_a_fresh_id(here):
    """`Id(1)` is no expression, so the whole model would stop loading."""
    text = """\
protocol Mail
type Id = fresh
type Message = Ping(id: Id) | Pong
state
  box
    messages: set of Message = {Pong}
action send
  limit size(box.messages) < 2
  box.messages += Ping(fresh(Id))
action take(m in box.messages)
  box.messages -= m
check small
  expect holds
"""
    scenario = page_of(here, text, then="send|take(Pong)|take(Ping(Id(1)))")["scenario"]
    assert scenario["text"].split()[-3:] == ["send", "take(Pong)", "take(_)"]
    (here / "boxes.model").write_text(f"{text}\n{scenario['text']}", "utf-8")
    ran = run("check", "boxes.model", scenario["name"])
    assert ran.code == 0, ran.both


@pytest.mark.nightly
def test_a_run_is_taken_undone_saved_and_pasted(tab, tmp_path):
    model = starter(tmp_path, "lease")
    edit(model, "## A leader with", f"## {MARKUP} A leader with")
    tab.set_viewport_size({"width": 1366, "height": 768})
    tab.context.grant_permissions(["clipboard-read", "clipboard-write"])
    with serving(tmp_path, model.name, "correct") as address:
        tab.goto(address)
        tab.click("#explore")
        assert tab.is_disabled("#undo")
        tab.dblclick("button.offer >> nth=0", delay=150)
        tab.wait_for_selector("main[aria-busy=false] h1:text-is('1 step taken by hand')")
        take(tab, *LATE_WRITE[1:], "lease_expires(n2)")
        tab.click("#undo")
        tab.wait_for_selector("h1:text-is('7 steps taken by hand')")
        assert tab.inner_text("header .badge") == "by hand"
        # The write that the model is about, while another `accept` is enabled.
        tab.click("#disabled summary")
        assert tab.is_visible('button.offer[value="accept(Write(n2, 2))"]')
        fenced = tab.inner_text("#disabled .offer:has-text('accept(Write(n1, 1))')")
        assert "w.token >= store.token is false (w.token is 1, store.token is 2)" in fenced
        taken = rows(tab)

    tab.wait_for_selector("#progress:has-text('The server has stopped')")
    with tab.expect_download() as download:
        tab.click("#save")
    download.value.save_as(saved := tmp_path / download.value.suggested_filename)
    assert address.split("/")[3] not in saved.read_text("utf-8")
    tab.click("#copy")
    tab.wait_for_selector("#scenario:has-text('Copied')")
    assert "does not test for deadlock or liveness" in tab.inner_text("#scenario")
    scenario = tab.evaluate("navigator.clipboard.readText()")

    tab.goto(saved.as_uri())
    assert rows(tab) == taken and MARKUP in tab.inner_text("#about")
    assert tab.locator("#save, #undo, #back, #bar").count() == 0
    tab.click("#explore")
    tab.click("button.offer >> nth=0")
    assert tab.inner_text("#command code").endswith("lease.model correct_run scenario-1 --at 7")

    model.write_text(f"{model.read_text('utf-8')}\n{scenario}", "utf-8")
    assert run("check", model.name, "correct_run", cwd=tmp_path).code == 0
    site = Website([model], plain_search)
    keys = {"file": model.as_posix(), "check": "correct_run", "property": "scenario-1"}
    steps = data_of(site.answer("run", urlencode(keys)))["steps"]
    assert tuple(step["name"] for step in steps[1:]) == LATE_WRITE


@pytest.mark.nightly
def test_an_edit_that_cuts_a_run_short_is_explained_and_can_be_taken_back(tab, tmp_path):
    model = starter(tmp_path, "lease")
    with serving(tmp_path, model.name, "correct") as address:
        tab.goto(f"{address}&{urlencode({'then': '|'.join(LATE_WRITE)})}")
        edit(model, "w.token >= store.token ", "w.token == store.token ")
        said = tab.inner_text(".alert")
        assert said.startswith("Step 6, accept(Write(n2, 2)), cannot be taken: w.token == store")
        edit(model, "w.token == store.token ", "w.token >= store.token ")
        tab.wait_for_selector("h1:text-is('7 steps taken by hand')")
        tab.keyboard.press("u")
        tab.wait_for_selector("h1:text-is('6 steps taken by hand')")
