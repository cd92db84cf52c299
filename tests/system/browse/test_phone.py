"""The pages on a phone of 390 by 720 pixels."""

from __future__ import annotations

import pytest

from .serving import serving, take
from .stock import STOCK
from .test_report import IS_ON_SCREEN

pytestmark = [pytest.mark.nightly, pytest.mark.xdist_group("phone")]

STORY = "## A long story comes before the result in the file.\n" * 30


@pytest.fixture(scope="module")
def root(tmp_path_factory):
    folder = tmp_path_factory.mktemp("phone")
    text = STOCK.replace("check unguarded", f"{STORY}check unguarded")
    (folder / "stock.model").write_text(text, "utf-8")
    with serving(folder, "stock.model", "unguarded", "-j", "1") as address:
        yield f"{address.partition('run?')[0]}run?file=stock.model&check="


@pytest.fixture
def tab(tab):
    tab.set_viewport_size({"width": 390, "height": 720})
    return tab


def assert_at_headline(tab) -> None:
    assert tab.evaluate("[scrollY, document.documentElement.scrollWidth]") == [0, 390]
    assert tab.locator("h1").evaluate(IS_ON_SCREEN)


def test_a_page_opens_at_its_headline(tab, root):
    tab.goto(f"{root}unguarded")
    assert_at_headline(tab)
    tab.evaluate("scrollTo(0, 900)")
    tab.evaluate("openCheck('correct')")
    tab.wait_for_selector("#result")
    assert_at_headline(tab)
    assert tab.locator("#advice").evaluate(IS_ON_SCREEN)


def test_the_step_button_stays_under_the_finger(tab, root):
    tab.goto(f"{root}unguarded#0")
    place = tab.locator("#following").bounding_box()
    for number in range(1, 44):
        tab.mouse.click(place["x"] + place["width"] / 2, place["y"] + place["height"] / 2)
        assert tab.get_attribute("#run .row.on", "data-step") == str(number)
        assert tab.locator("#following").bounding_box() == place
        assert tab.locator("#run .row.on").evaluate(IS_ON_SCREEN), number


def test_explore_leaves_the_picture_readable(tab, root):
    tab.goto(f"{root}unguarded")
    tab.click("#explore")
    for _ in range(2):
        assert tab.locator("#trace").bounding_box()["height"] >= 240
        for part in "#run .row.on", "#run .heads", "button.offer", "#details h2":
            assert tab.locator(part).first.evaluate(IS_ON_SCREEN), part
        tab.goto(f"{root}unguarded&then=")
        take(tab, "wait", "wait")
