"""A page shows each note on its violation once, whichever step is selected."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

from modelcheck.frontends.browse.page import page
from tests.command import run
from tests.unit.report.trace.test_picture_notes import INDEX, OVERFLOW, RETRIES, squeezed

from .stock import data_of

pytestmark = pytest.mark.nightly

UNPROVABLE = RETRIES.replace("attempts >= 3", "attempts * client.attempts >= 9")
"""It hangs at its limit. The proof without limits cannot follow the product, so that is shown."""

SHOP = """protocol Shop
sort Item
state
  each Item
    sold: 0..2 = 0
    closed: bool = false
action sell(i in Item)
  in_stock: when i.sold < 1
  when i.sold < 2
  i.sold += 1
action close(i in Item)
  when i.sold > 0
  i.closed := true
stops when true
invariant NotOversold
  forall i in Item: i.closed implies i.sold < 2
  otherwise "an item is oversold"
check correct
  Item = 2
  expect holds
check it like correct
  without in_stock
  expect NotOversold fails
"""
"""It has a message, and its page opens on a deciding step that is not the last."""


def assert_each_is_shown_once(tab, notes: list[str]) -> None:
    assert notes
    for key in "Home", "End":
        tab.keyboard.press(key)
        visible = squeezed(tab.inner_text("main"))
        assert {note: visible.count(squeezed(note)) for note in notes} == dict.fromkeys(notes, 1)


@pytest.mark.parametrize(
    ("model", "name"),
    [
        pytest.param(UNPROVABLE, "Done", id="limit"),
        pytest.param(OVERFLOW, "Done", id="after an error"),
        pytest.param(INDEX, "undefined", id="help"),
        pytest.param(SHOP, "NotOversold", id="message and deciding step"),
    ],
)
def test_a_saved_and_a_live_page_show_each_note_once(
    tab, here: Path, model: str, name: str
) -> None:
    Path("it.model").write_text(model, "utf-8")
    notes = re.findall(r"(?:note|help): (.*)", run("trace", "it.model", "it", name).out)
    run("trace", "it.model", "it", name, "--html", "it.html")
    tab.goto((here / "it.html").as_uri())
    assert_each_is_shown_once(tab, notes)

    call = sys.executable, "-m", "modelcheck", "browse", "it.model", "it", name, "--no-open"
    with subprocess.Popen(call, stdout=subprocess.PIPE, text=True) as server:
        try:
            tab.goto(server.stdout.readline().strip())
            assert_each_is_shown_once(tab, notes)
        finally:
            server.terminate()


def test_an_undecided_check_is_not_said_to_fail_and_its_notes_come_first(tab, here: Path) -> None:
    Path("it.model").write_text(INDEX, "utf-8")
    run("trace", "it.model", "it", "undefined", "--html", "it.html")
    tab.set_content(page(data_of(Path("it.html")) | {"status": "undecided"}))
    assert tab.text_content("#failure h2").startswith("Undecided")
    note, source = (tab.locator(part).last.bounding_box() for part in (".note", ".finding"))
    assert note["y"] < source["y"]
