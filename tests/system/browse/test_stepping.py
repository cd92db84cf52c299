"""Stepping through a model in `modelcheck browse` with the keyboard, in small windows."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from tests.markers import release_after

pytestmark = [pytest.mark.nightly, pytest.mark.xdist_group("stepping")]

PODS = "browse_steps.model"
IS_IN_VIEW = """(element) => {
  const box = element.getBoundingClientRect();
  const x = box.left + Math.min(box.width / 2, 100);
  const isOnTop = (y) => element.contains(document.elementFromPoint(x, y));
  return isOnTop(box.top + 3) && isOnTop(box.bottom - 3);
}"""
PAGE_SCROLLS = """document.documentElement.scrollWidth > innerWidth
  || document.documentElement.scrollHeight > innerHeight"""


@pytest.fixture(scope="module")
def root():
    """The address of the list of files, on a server for the model next to this file."""
    call = sys.executable, "-m", "modelcheck", "browse", PODS, "--no-open"
    here = Path(__file__).parent
    with subprocess.Popen(call, cwd=here, stdout=subprocess.PIPE, text=True) as server:
        yield server.stdout.readline().partition("run?")[0]
        server.terminate()


def wait_for_step(tab, number: int) -> None:
    tab.wait_for_selector(f"aside h2:has-text('Step {number} ')")


def focused_step(tab) -> str | None:
    return tab.evaluate("document.activeElement.closest('#steps button.offer')?.value")


@pytest.mark.parametrize("width", [1366, 683])
@pytest.mark.parametrize(
    "query", release_after(1, [f"file={PODS}&set=Pod=12", "file=consensus/raft"])
)
def test_ten_steps_take_one_key_each_and_no_scrolling(tab, root, query, width):
    tab.set_viewport_size({"width": width, "height": 768})
    tab.goto(f"{root}run?{query}&then=")
    place = tab.locator("#steps").bounding_box()
    for number in range(1, 11):
        chosen = focused_step(tab)
        assert chosen and tab.locator(":focus").evaluate(IS_IN_VIEW)
        tab.keyboard.press("Enter")
        wait_for_step(tab, number)
        assert tab.evaluate("new URLSearchParams(location.search).get('then')").endswith(chosen)
        assert tab.text_content("#details h2").startswith(f"Step {number} {chosen.split('(')[0]}")
        assert tab.locator("#steps").bounding_box() == place
        for selector in "#details h2", "#run .row.on", "#run .heads":
            assert tab.locator(selector).evaluate(IS_IN_VIEW), (number, selector)
        assert not tab.evaluate(PAGE_SCROLLS)


def test_keys_choose_take_and_undo_steps(tab, root):
    tab.goto(f"{root}run?file={PODS}&then=")
    for key, step in ("ArrowUp", "roll(p1)"), ("ArrowDown", "roll(p2)"), ("ArrowDown", "roll(p2)"):
        tab.keyboard.press(key)
        assert focused_step(tab) == step
    tab.keyboard.press("Enter")
    wait_for_step(tab, 1)
    assert focused_step(tab) == "roll(p2)"
    tab.keyboard.press("1")
    tab.wait_for_selector("aside h2:has-text('Step 2 roll(p1)')")
    tab.keyboard.press("ArrowLeft")
    assert focused_step(tab) == "roll(p1)"  # the step that the trace takes
    tab.keyboard.press("2")
    tab.wait_for_selector("aside h2:has-text('Step 2 roll(p2)')")
    assert focused_step(tab) == "roll(p1)"  # the only step that is left
    tab.go_back()
    wait_for_step(tab, 1)
    assert tab.locator("#run .row").count() == 3


def test_keys_that_are_pressed_while_a_step_loads_are_not_lost(tab, root):
    tab.goto(f"{root}run?file={PODS}&then=")
    # All keys arrive in one task of the browser, and so before the first answer.
    tab.evaluate("""[..."2121"].forEach((key) =>
      document.activeElement.dispatchEvent(new KeyboardEvent("keydown", {key, bubbles: true})))""")
    wait_for_step(tab, 4)
    steps = [each.get_attribute("title") for each in tab.locator("#run .label").all()]
    assert steps[1:] == ["roll(p2)", "roll(p1)"] * 2
    assert "No step is enabled" in tab.text_content("#steps:focus")


def test_the_fields_suggest_the_files_own_names_and_take_digits(tab, root):
    tab.goto(f"{root}run?file={PODS}")
    assert tab.get_attribute("[name=set]", "placeholder") == "e.g. Pod = 2"
    assert tab.get_attribute("[name=show]", "placeholder") == "e.g. p1.version"
    assert tab.locator("[name=faults]").count() == 0
    tab.click("#settings")
    tab.locator("[name=set]").press_sequentially("Pod = 3")
    tab.keyboard.press("Enter")
    tab.wait_for_selector("#status:has-text('27 states')")
    assert tab.text_content("header .badge.good") == "passed"
    tab.click("#explore")
    tab.wait_for_selector("#count:has-text('3 enabled')")
    assert focused_step(tab) == "roll(p1)"


def test_a_check_that_does_not_meet_its_expectation_is_marked_as_failed(tab, root):
    tab.set_viewport_size({"width": 683, "height": 768})
    tab.goto(f"{root}run?file=fencing/fenced_leader&check=read_before_fence&faults=none")
    assert tab.text_content("header .badge.bad") == "failed"
    assert tab.locator("header .badge").evaluate(IS_IN_VIEW)
