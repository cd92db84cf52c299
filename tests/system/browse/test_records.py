"""`trace` and `browse` open what `record` has written, without a search."""

from __future__ import annotations

import json
import shutil
from pathlib import Path
from urllib.parse import urlencode

import pytest

from modelcheck.frontends.browse.page import page
from modelcheck.frontends.browse.site import Website
from tests.command import run

from .stock import STOCK, data_of, statuses

RECORD = "counterexamples/stock/unguarded.json"

KINDS = """\
protocol Kinds

sort Node

state
  each Node
    step: 0..2 = 0
  clock
    millis: int = 0

fair action start(n in Node)
  when n.step == 0
  n.step := 1

action finish(n in Node)
  when n.step == 1
  n.step := 2

action tick
  when clock.millis < 5000
  clock.millis += 2500

slips: action slip(n in Node)
  when n.step == 2
  n.step += 1

invariant Early
  clock.millis < 5000

liveness Finishes
  forall n in Node: eventually n.step == 2

reachable Finished
  exists n in Node: n.step == 2

check errors
  Node = 2
  expect Early fails, range, Finished holds

check lazy
  Node = 2
  without slips
  expect Finishes livelocks, deadlock
"""


@pytest.fixture(scope="module")
def recorded(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("records")
    (folder / "stock.model").write_text(STOCK, "utf-8")
    assert run("record", "stock.model", cwd=folder).code == 0
    return folder


@pytest.fixture
def stock(recorded: Path, here: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The model, in a current directory that has its record. Any search fails."""
    shutil.copytree(recorded, here, dirs_exist_ok=True)
    monkeypatch.delattr("modelcheck.engines.search.dispatch.search")
    return here / "stock.model"


def served(route: str, **keys: str):
    site = Website([], lambda _: pytest.fail("a search"), [Path(RECORD)])
    return site.answer(route, urlencode(keys))


@pytest.mark.parametrize("argument", [RECORD, "counterexamples"])
def test_trace_shows_a_record_or_a_folder(stock: Path, argument: str) -> None:
    ran = run("trace", argument)
    assert ran.code == 0 and "NeverOversold fails after 43 steps" in ran.out
    assert "3 of 2 items are sold" in ran.out


def test_a_record_becomes_a_picture_a_diagram_and_a_page(stock: Path) -> None:
    assert run("trace", RECORD, "--svg", "run.svg", "--html", "run.html").code == 0
    assert "NeverOversold fails" in Path("run.svg").read_text("utf-8")
    assert data_of(Path("run.html"))["deciding"]["step"] == 23
    assert "sequenceDiagram" in run("trace", RECORD, "--format", "mermaid").out
    assert "shop.sold + 1" in run("trace", RECORD, "--show", "shop.sold + 1").out
    assert "it has `NeverOversold`" in run("trace", RECORD, "Other").out
    assert run("trace", RECORD, "--format", "json").code == 2


@pytest.mark.nightly
def test_every_kind_of_run_reads_as_after_its_search(tmp_path: Path) -> None:
    """Also with a number that is too large for the bounds that `int` has without a search."""
    (tmp_path / "kinds.model").write_text(KINDS, "utf-8")
    ran = run("record", "kinds.model", cwd=tmp_path)
    assert ran.code == 0, ran.out
    shown = []
    for path in sorted(tmp_path.rglob("*.json")):
        for name in (each["name"] for each in json.loads(path.read_bytes())["findings"]):
            searched = run("trace", "kinds.model", path.stem, name, cwd=tmp_path).out
            opened = run("trace", str(path), name, cwd=tmp_path).out
            body = opened.partition("\n\n")[2].replace(f"{tmp_path}/", "")
            lines = [line for line in body.splitlines() if "`modelcheck replay`" not in line]
            assert len(lines) > 3 and set(lines) <= set(searched.splitlines()), opened + searched
            shown.append(name)
    assert sorted(shown) == ["Early", "Finished", "Finishes", "deadlock", "range"]


@pytest.mark.parametrize(
    ("old", "new", "steps", "why"),
    [
        (
            "limit shop.sold < 3",
            "when shop.sold < 1",
            21,
            "step 22: `sell` is not enabled any more",
        ),
        ("shop.days += 1", "shop.days += 2", 0, "step 1: `wait` leads to a different state"),
        ("action sell", "action vend", 20, "step 21: there is no action `sell` any more"),
        ("shop.sold <= 2", "shop.sold <= 3", 43, "no longer violates `NeverOversold`"),
        ("sold: int = 0", "sold: int = 1", 0, "it no longer starts in an initial state"),
    ],
)
def test_a_record_that_no_longer_fits_opens_up_to_that_step(stock, old, new, steps, why) -> None:
    stock.write_text(STOCK.replace(old, new), "utf-8")
    ran = run("trace", RECORD)
    assert ran.code == 1 and why in ran.out and "init" in ran.out
    assert run("trace", RECORD, "--html", "run.html", "--svg", "run.svg").code == 1
    for data in data_of(Path("run.html")), data_of(served("run", record=RECORD)):
        assert data["status"] == "outdated" and why in data["finding"]["notes"][0]
        assert data["steps"][-1]["number"] == steps


DOOR = """\
protocol Door

state
  door
    step: 0..3 = 0

fair action jam
  when door.step == 0
  door.step := 1

fair action open
  when door.step in {0, 2}
  door.step := 3

stops when true

GOAL

check jams
  expect Opens fails
"""


@pytest.mark.parametrize(
    "goal",
    ["liveness Opens\n  eventually door.step == 3", "always possible Opens\n  door.step == 3"],
)
def test_a_goal_that_is_no_longer_blocked_makes_a_record_outdated(tmp_path: Path, goal) -> None:
    model, text = tmp_path / "door.model", DOOR.replace("GOAL", goal)
    model.write_text(text, "utf-8")
    assert run("record", "door.model", cwd=tmp_path).code == 0
    assert run("trace", "counterexamples", cwd=tmp_path).code == 0
    model.write_text(f"{text}action oil\n  when door.step == 1\n  door.step := 2\n", "utf-8")
    ran = run("trace", "counterexamples", cwd=tmp_path)
    assert ran.code == 1 and "the goal of `Opens` can be reached" in ran.out


def test_a_violation_is_expected_only_if_the_check_says_that_it_fails(stock: Path) -> None:
    assert data_of(served("run", record=RECORD))["status"] == "expected failure"
    stock.write_text(STOCK.replace("NeverOversold fails", "NeverOversold holds"), "utf-8")
    assert data_of(served("run", record=RECORD))["status"] == "violation"
    assert [each["status"] for each in data_of(served(""))["entries"]] == ["recorded"]


def test_the_index_shows_a_title_and_no_status_that_all_records_share(stock: Path, tab) -> None:
    record = json.loads(Path(RECORD).read_text("utf-8"))
    Path(RECORD).write_text(json.dumps(record | {"title": "Three of two are sold"}), "utf-8")
    tab.set_content(page(data_of(served(""))))
    assert tab.inner_text("h3 a") == "Three of two are sold"
    assert tab.locator(".badge, #filter button").count() == 0
    tab.fill("#filter input", "three of")
    assert tab.is_visible("h3")


def test_the_comment_of_the_check_comes_before_the_failure(stock: Path, tab) -> None:
    assert run("trace", RECORD, "--html", "run.html").code == 0
    tab.set_content(Path("run.html").read_text("utf-8"))
    assert tab.inner_text("#about").startswith("The shop does not count.")
    about, failure = (tab.locator(each).bounding_box() for each in ("#about", "#failure"))
    assert about["y"] + about["height"] <= failure["y"]


def test_a_record_whose_model_is_gone_says_so(stock: Path) -> None:
    stock.unlink()
    ran = run("trace", RECORD)
    assert ran.code == 1 and "no file `stock`" in ran.out
    assert "no file `stock`" in data_of(served("run", record=RECORD))["text"]


@pytest.mark.parametrize(
    "damage",
    [
        lambda text: "",
        lambda text: text[: len(text) // 2],
        lambda text: "[" * 100_000,
        lambda text: text.replace('"verdict": "fails"', '"verdict": "maybe"'),
        lambda text: text.replace('"changes"', '"changed"'),
        lambda text: text.replace('"shop.sold": 1', '"shop.sold": {"#set": 1}'),
    ],
)
def test_a_damaged_record_gets_one_diagnostic(stock: Path, damage) -> None:
    Path(RECORD).write_text(damage(Path(RECORD).read_text("utf-8")), "utf-8")
    for command in ("trace", RECORD), ("browse", RECORD, "--no-open"):
        ran = run(*command)
        assert ran.code == 2 and ran.out.count("error[") == ran.out.count("[not-recorded]") == 1


def test_a_folder_becomes_a_report_in_which_what_cannot_be_opened_comes_first(stock: Path) -> None:
    text = Path(RECORD).read_text("utf-8")
    Path(RECORD).with_stem("was").write_text(text.replace('"unguarded"', '"correct"'), "utf-8")
    assert run("trace", "counterexamples", "--html", "report").code == 1
    Path(RECORD).with_stem("zero").write_text("")
    assert run("trace", "counterexamples", "--html", "report").code == 2
    assert statuses(Path("report")) == [
        ("zero", "error"),
        ("correct", "outdated"),
        ("unguarded", "expected failure"),
    ]


@pytest.mark.nightly
def test_browse_lists_records_opens_them_and_continues_them_by_hand(stock: Path) -> None:
    (entry,) = data_of(served(""))["entries"]
    assert entry["about"].startswith("The shop does not count.")
    assert (
        entry["links"][0][1] == f"run?{urlencode({'record': RECORD, 'property': 'NeverOversold'})}"
    )
    assert data_of(served("run", record=RECORD))["deciding"]["step"] == 23
    assert data_of(served("run", record=RECORD, then="wait"))["title"] == "1 step taken by hand"
    assert "no longer exists" in data_of(served("run", record="counterexamples/other.json"))["text"]
