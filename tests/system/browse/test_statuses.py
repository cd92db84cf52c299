"""Every status on a page of `browse` is a result, and follows the files on disk."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.command import run

from .serving import edit, serving, starter

COUNTER = """\
protocol Counter

param TOP: int = 2
axis STEP: 1..2

state
  counter
    n: 0..9 = 0

action add
  stays_low: when counter.n + STEP <= 4
  limit counter.n < TOP
  counter.n += STEP

stops when true

invariant Small
  counter.n <= 4

reachable Two
  counter.n == 2

check good
  STEP = 1
  expect holds

check bad like good
  STEP = 2, TOP = 6
  without stays_low
  expect holds

check open like good
  TOP = 1
  expect holds

check known like bad
  expect Small fails

check tried like good
  expect no failure in 20 runs
"""
WORDS = {"PASS": "passed", "FAIL": "failed", "UNDECIDED": "undecided", "XFAIL": "expected failure"}
WORDS["SAMPLED"] = "sampled"
WEAKEN = "w.token >= store.token ", "w.token >= 0 "


def checked(folder: Path, *arguments: str) -> dict[str, str]:
    """The status of each check, as `check` prints it."""
    lines = re.findall(
        rf"(?m)^({'|'.join(WORDS)}) +(\w+)", run("check", *arguments, cwd=folder).out
    )
    return {name: WORDS[word] for word, name in lines}


def in_index(tab, file: str) -> dict[str, str]:
    entries = tab.locator(f"article:has(h2:text-is('{file}')) li").all()
    return {e.locator("h3").inner_text(): e.locator(".badge").inner_text() for e in entries}


def in_menu(tab) -> dict[str, str]:
    return dict(e.split(": ") for e in tab.locator("#menu-Check :enabled").all_text_contents())


def background(tab, selector: str) -> str:
    return tab.eval_on_selector(selector, "(cell) => getComputedStyle(cell).backgroundColor")


@pytest.mark.nightly
def test_every_page_has_the_statuses_of_check(tab, tmp_path):
    (tmp_path / "counter.model").write_text(COUNTER, "utf-8")
    expected = checked(tmp_path, "counter.model", "--html", "report")
    assert sorted(expected.values()) == sorted(WORDS.values())
    tab.goto((tmp_path / "report" / "index.html").as_uri())
    assert in_index(tab, "counter.model") == expected

    with serving(tmp_path, "counter.model") as address:
        tab.goto(address.partition("run?")[0])
        tab.wait_for_selector("#progress:empty", state="attached")
        assert in_index(tab, "counter.model") == expected | {"matrix": "matrix"}
        assert set(tab.locator("h2").all_text_contents()) == {"counter.model"}
        assert tab.locator(".badge.good").count() == 1

        tab.click("h3 a:text-is('good')")
        for name, status in expected.items():
            tab.select_option("#menu-Check", name)
            tab.wait_for_selector(f"#where b:text-is('{name}')")
            assert tab.inner_text("header .badge") == status
            assert in_menu(tab) == expected
            assert ("holds" in tab.inner_text("h1")) == (status == "passed")
            assert "`" not in tab.inner_text("#failure, #result")
        named = tab.locator("#results .chip").all_text_contents()
        assert named == ["bad fails", "open is undecided"]

        # The settings of one check are not those of the next.
        tab.select_option("#menu-Check", "good")
        tab.wait_for_selector("h1:text-is('good: holds')")
        tab.click("#settings")
        tab.fill("[name=set]", "TOP = 1")
        tab.click("text=Run the check")
        tab.wait_for_selector("#instance:has-text('With your settings')")
        assert tab.inner_text("header .badge") == "undecided"
        assert in_menu(tab) == expected
        tab.select_option("#menu-Check", "known")
        tab.wait_for_selector("#where b:text-is('known')")
        assert tab.inner_text("header .badge") == expected["known"]

        tab.goto(f"{address.partition('run?')[0]}matrix?file=counter.model")
        assert tab.locator(".matrix td.holds").count() == 2


@pytest.mark.nightly
def test_a_matrix_tells_failed_and_undecided_cells_from_passes(tab, tmp_path):
    def open_matrix(text: str, *options: str) -> None:
        (tmp_path / "counter.model").write_text(text, "utf-8")
        run("matrix", "counter.model", "--html", "matrix.html", *options, cwd=tmp_path)
        tab.goto((tmp_path / "matrix.html").as_uri())

    only_good = COUNTER.partition("check bad")[0]
    open_matrix(only_good.replace("expect holds", "expect Small fails"))
    assert tab.inner_text("td.failed") == "FAIL: holds"
    failed, holds = background(tab, "td.failed"), background(tab, "td.holds")
    open_matrix(only_good, "--states", "1")
    assert tab.inner_text("h1") == "counter.model: 2 of 2 cells are undecided"
    assert len({failed, holds, background(tab, "td.undecided")}) == 3


@pytest.mark.nightly
def test_a_repair_by_a_rule_has_one_with(tab, tmp_path):
    model = Path(__file__).parents[3] / "docs" / "examples" / "retries.model"
    run("matrix", str(model), "--html", "matrix.html", cwd=tmp_path)
    tab.goto((tmp_path / "matrix.html").as_uri())
    said = []
    for cell in tab.locator(".matrix button").all():
        cell.click()
        tab.wait_for_selector(f'.matrix button.on[value="{cell.get_attribute("value")}"]')
        said.append(tab.inner_text("section b"))
    assert "It holds with deduplicates." in said


@pytest.mark.nightly
def test_a_save_runs_every_check_and_keeps_the_view(tab, tmp_path):
    model = starter(tmp_path, "lease")
    with serving(tmp_path, model.name) as address:
        tab.goto(address)
        tab.wait_for_selector("#results:has-text('1 passed, 1 failed as expected')")
        assert tab.inner_text("#where b") == "unfenced"
        tab.click('#run [data-step="3"] .label')
        tab.click("#explore")
        tab.click("#file summary")
        tab.click(".state button:text-is('has_lease')")
        tab.eval_on_selector("#details", "(pane) => pane.scrollTop = 90")
        tab.focus("#menu-Check")

        edit(model, *WEAKEN)
        tab.wait_for_selector("#results .chip.bad:has-text('correct now fails')")
        assert "File read at" in tab.inner_text("#read")
        assert in_menu(tab) == checked(tmp_path, model.name)
        assert "w.token >= 0" in tab.text_content("#file")
        assert tab.get_attribute("#run .row.on", "data-step") == "3" and tab.is_visible("#steps")
        assert tab.locator(".state button:text-is('has_lease')").count() == 0
        assert tab.eval_on_selector("#details", "(pane) => pane.scrollTop") == 90
        assert tab.evaluate("document.activeElement.id") == "menu-Check"

        tab.click("#back")
        tab.wait_for_selector("li:has(h3:has-text('correct')) .badge:text-is('failed')")
        tab.fill("#filter input", "lease.model")
        edit(model, "store.token    :=", "store.tokn :=")
        tab.wait_for_selector("li:has(.badge:text-is('error')):has-text('lease.model:49')")
        edit(model, "store.tokn :=", "store.token :=")
        edit(model, *WEAKEN[::-1])
        tab.wait_for_selector("li:has(h3:has-text('correct')) .badge:text-is('passed')")
        assert tab.input_value("#filter input") == "lease.model"


@pytest.mark.nightly
def test_a_check_that_runs_unasked_gives_way_to_a_page_and_to_a_save(tab, tmp_path):
    """The search of `huge` would outlast the test."""
    model = starter(tmp_path, "lease")
    huge = "check huge like correct\n  Node = 7, MAX_TOKEN = 60\n  expect holds\n"
    model.write_text(f"{model.read_text('utf-8')}\n{huge}", "utf-8")
    with serving(tmp_path, model.name, "correct") as address:
        tab.goto(address)
        tab.wait_for_selector("#results:has-text('1 failed as expected, 1 still to run')")
        tab.click("#explore")
        tab.click("button.offer >> nth=0")
        tab.wait_for_selector("#details h2:has-text('Step 1')")
        assert in_menu(tab)["huge"] == "waiting"
        edit(model, "Node = 7, MAX_TOKEN = 60", "MAX_TOKEN = 2")
        tab.wait_for_selector("#results:has-text('2 passed')")


@pytest.mark.nightly
def test_the_gallery_follows_the_disk(tab, tmp_path):
    model = starter(tmp_path, "lease")
    assert run("record", model.name, "unfenced", cwd=tmp_path).code == 0
    entry = "li:has(h3:has-text('unfenced'))"
    with serving(tmp_path, "counterexamples") as address:
        tab.goto(address.partition("run?")[0])
        tab.wait_for_selector(f"{entry}:has-text('the store accepts token 1 after token 2')")
        assert tab.locator(".badge").count() == 0
        edit(model, "action send(", "action post(")
        tab.wait_for_selector(f"{entry}:has(.badge:text-is('outdated')):has-text('no action send')")
        edit(model, "action post(", "action send(")
        assert run("record", model.name, "correct", cwd=tmp_path).code == 0
        tab.wait_for_selector("h3:has-text('correct')")
        tab.wait_for_selector(".badge", state="detached")

        # A typo is the model's, has its line, and is gone once it is corrected.
        tab.click(f"{entry} h3 a")
        tab.wait_for_selector("#deciding")
        edit(model, "store.token    :=", "store.tokn :=")
        tab.wait_for_selector("#error:has-text('lease.model:49')")
        assert "no longer fits" not in tab.inner_text("main")
        edit(model, "store.tokn :=", "store.token :=")
        tab.wait_for_selector("#deciding")
        (tmp_path / "counterexamples" / "lease" / "unfenced.json").unlink()
        tab.wait_for_selector("#error:has-text('no longer exists')")


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("expectation", ["Small fails", "deadlock"])
def test_record_says_how_to_record_an_unexpected_failure(tmp_path, expectation):
    text = COUNTER.partition("check open")[0]
    if expectation == "deadlock":
        text = text.replace("stops when true", "").replace("  without stays_low\n", "")
    model = tmp_path / "counter.model"
    model.write_text(text, "utf-8")
    said = " ".join(run("record", model.name, "bad", cwd=tmp_path).both.split())
    head, line = re.search(r"add `(.*?)` with the line `(.*?)`", said).groups()
    assert line == f"expect {expectation}"
    model.write_text(f"{text}\n{head}\n  {line}\n", "utf-8")
    assert "recorded 1 counterexample" in run("record", model.name, "bad_bug", cwd=tmp_path).both


@pytest.mark.nightly
def test_a_folder_with_two_models_is_checked_and_not_loaded_again(tab, tmp_path):
    for name in "one", "two":
        (tmp_path / f"{name}.model").write_text(COUNTER.partition("check bad")[0], "utf-8")
    with serving(tmp_path, ".") as address:
        requests = []
        tab.on("request", lambda request: requests.append(request.url))
        tab.goto(address)
        tab.wait_for_selector(".badge:text-is('passed') >> nth=1")
        assert requests.count(address) == 1
