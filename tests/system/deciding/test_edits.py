"""An edit is blamed only if undoing it removes the violation."""

from __future__ import annotations

from pathlib import Path

import pytest

from .repository import BLAME, BROKEN, STOCK, edited, said

UPDATE = "    shelf.free -= 1\n"


def test_an_edited_guard_is_named_with_the_old_condition_and_its_values(here: Path) -> None:
    assert said(edited(here)) == (
        f"Step 3, `reserve`, {BLAME} "
        "Before the edit, `shelf.free > 0` is false (`shelf.free` is 0)."
    )


def test_a_deleted_update_is_quoted(here: Path) -> None:
    assert said(edited(here, STOCK, STOCK.replace(UPDATE, ""))) == (
        "Step 1, `reserve`, has this result only since your edit (m.model:10). "
        "Before the edit (`shelf.free -= 1`), `shelf.free` would be 0 instead of 1. "
        "Step 3, `reserve`, would then be impossible."
    )


HARMLESS = {
    "renamed action": ("action ship", "action send"),
    "renamed variable": ("shipped", "sent"),
    "renamed property": ("NotOversold", "Enough"),
    "renamed check": ("main", "first"),
    "parameter": ("action ship", "action ship(k in 1..2)"),
    "other order": ("action ship\n", "action ship\n    when shelf.free != 0\n"),
    "other result": ("shipped += 1", "shipped += 2"),
    "comments": ("\n", "  # a comment\n"),
    "line ends": ("\n", "\r\n"),
    "syntax error": ("stops when", "stops (when"),
}
"""For each kind of edit, the text now and before."""


@pytest.mark.parametrize("edit", HARMLESS)
def test_an_edit_of_a_file_that_already_failed_is_not_blamed(here: Path, edit: str) -> None:
    assert said(edited(here, BROKEN.replace(*HARMLESS[edit]), BROKEN)) is None


@pytest.mark.parametrize("edit", HARMLESS)
def test_a_harmless_edit_does_not_hide_the_harmful_one(here: Path, edit: str) -> None:
    assert BLAME in str(said(edited(here, STOCK.replace(*HARMLESS[edit]))))


def test_a_stricter_property_blames_no_step(here: Path) -> None:
    assert said(edited(here, STOCK, STOCK.replace("<= 1", "<= 0"))) is None


def test_a_new_action_is_blamed(here: Path) -> None:
    new = STOCK.replace("stops", "## For free.\naction gift\n  shelf.shipped := 2\nstops")
    sentences = str(said(edited(here, new=new))).strip()
    assert sentences.endswith("`gift`, is possible only since your edit (m.model:14).")


GUARD = "    in_stock: when shelf.free > 0\n"
HARMLESS_GUARD = "    when shelf.shipped < 4\n"
ACTIONS = "action wait\n  when shelf.free > 1\naction gift\n  shelf.shipped := 2\n"


@pytest.mark.parametrize(
    ("old", "new", "line"),
    [
        (GUARD, HARMLESS_GUARD + GUARD.replace(">", ">="), 10),
        (
            GUARD + UPDATE,
            HARMLESS_GUARD + GUARD.replace(">", ">=") + UPDATE.replace("1", "(1)"),
            10,
        ),
        (
            UPDATE,
            f"{UPDATE}{HARMLESS_GUARD.replace('when', 'let spare =')}    shelf.shipped := 1\n",
            12,
        ),
        ("stops", f"{ACTIONS}stops", 15),
    ],
)
def test_a_harmless_line_right_above_the_edit_is_not_named(
    here: Path, old: str, new: str, line: int
) -> None:
    assert f"since your edit (m.model:{line})." in str(
        said(edited(here, new=STOCK.replace(old, new)))
    )


def test_edits_that_cannot_be_undone_alone_are_named_together(here: Path) -> None:
    old = STOCK.replace("> 0", "> least") + "let least = 0\n"
    new = STOCK.replace("> 0", ">= lowest") + "let lowest = 1 - 1\n"
    assert "since your edit (m.model:9, m.model:22)." in str(said(edited(here, old, new)))


def test_a_line_that_only_follows_a_renaming_is_not_named(here: Path) -> None:
    old = STOCK.replace("> 0", "> least") + "let least = 0\n"
    new = STOCK.replace("> 0", "> lowest") + "let lowest = -1\n"
    assert "since your edit (m.model:22)." in str(said(edited(here, old, new)))


def test_an_edit_of_an_import_is_named(here: Path) -> None:
    (here / "models").mkdir()
    model = here / "models" / "m.model"
    text = STOCK.replace("sort", 'import "../least.model" (least)\nsort')
    model.write_text(text.replace("> 0", "> least"), "utf-8")
    edited(here, "let least = 0\n", "let least = -1\n", "least.model")
    assert "since your edit (least.model:1)." in str(said(model))


INBOX = """protocol Inbox
state
  inbox
    saved: bool = false
    acked: bool = false
process consumer
  action fetch
{}stops when true
invariant Kept
  inbox.acked implies inbox.saved
check main
  expect holds
"""
STEPS = {
    "save": "  action save\n    inbox.saved := true\n",
    "log": "  action log\n",
    "ack": "  action ack\n    inbox.acked := true\n",
}


@pytest.mark.parametrize(
    ("before", "now"),
    [("save ack", "ack save"), ("save log ack", "ack save log"), ("save ack log", "ack log save")],
)
def test_of_swapped_steps_the_early_one_is_blamed_and_not_the_step_before(
    here: Path, before: str, now: str
) -> None:
    old, new = (INBOX.format("".join(map(STEPS.get, each.split()))) for each in (before, now))
    sentences = str(said(edited(here, old, new)))
    assert sentences.startswith("Step 2, `ack`, is possible only since your edit")
    assert sentences.endswith("Before the edit, `save` would come next.")


def test_an_edited_branch_is_blamed_on_the_step_that_decides_it(here: Path) -> None:
    branch = (
        "    let done = inbox.saved\n  if {}\n    action save\n      inbox.saved := true\n"
        + STEPS["ack"]
    )
    old, new = (INBOX.format(branch.format(each)) for each in ("not done", "done"))
    assert str(said(edited(here, old, new))).startswith("Step 1, `fetch`, has this result only")


DOOR = """protocol Door
state
  door
    knocks: 0..2 = 0
    open: bool = false
fair action knock
  when door.knocks == 0
  door.knocks := 1
fair action answer
  when door.knocks > 0
  door.open := true
check main
  expect holds
"""


@pytest.mark.parametrize(
    "goal", ["stops when door.open\n", "stops when true\nliveness Opens\n  eventually door.open\n"]
)
def test_a_deadlock_and_a_liveness_failure_name_only_the_harmful_edit(
    here: Path, goal: str
) -> None:
    stuck = (DOOR + goal).replace("> 0", "> 2")
    both = stuck.replace(":= 1", ":= 2")
    assert "is missing since your edit (m.model:10)" in str(said(edited(here, DOOR + goal, both)))
    assert said(edited(here, stuck, both)) is None


def test_no_edit_is_blamed_if_the_earlier_version_is_too_large_to_decide(
    here: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("modelcheck.explaining.diagnose.baseline_search._MOST_STATES", 1)
    stuck = DOOR.replace("> 0", "> 2") + "stops when true\nliveness Opens\n  eventually door.open\n"
    new = stuck.replace("action knock", "action knock(times in 1..2)")
    assert said(edited(here, new.replace("in 1..2", "in 2..2"), new)) is None
