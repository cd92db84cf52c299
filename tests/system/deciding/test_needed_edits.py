"""The edit that a failure needs is named and annotated, whatever it changes, and no other is."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from modelcheck.explaining.diagnose import baseline_search
from tests.command import run

from .repository import BLAME, BROKEN, STOCK, branched, commit, edited, git

pytestmark = pytest.mark.slow

LEDGER = """protocol Ledger
state
  store
    volatile buffered: bool = false
    flushed: bool = false
    acked: bool = false
    pause: 1..9 = 1
fair action write
  when not store.buffered and not store.flushed
  store.buffered := true
fair action flush
  when store.buffered and not store.flushed
  store.flushed := true
fair action ack
  when store.flushed and not store.acked
  store.acked := true
fault crash at most 1
  lose store
  store.pause += 1
stops when store.acked
invariant AckedIsKept
  store.acked implies store.buffered or store.flushed
invariant PauseIsShort
  store.pause <= 5
liveness Acked
  eventually store.acked
reachable Paused
  store.pause > 1
check main
  expect holds
"""
HARMLESS = LEDGER.replace("pause += 1", "pause += 2")
GUILTY = {
    "invariant": ("buffered or store.flushed", "buffered", 22),
    "stops when": ("stops when store.acked", "stops when store.acked and store.buffered", 20),
    "fair": ("fair action ack", "action ack", 14),
    "liveness": ("eventually store.acked", "eventually store.pause > 1", 26),
    "reachable": ("  store.pause > 1", "  store.pause > 5", 28),
    "budget": ("at most 1", "at most 5", 17),
    "new property": ("check main", "invariant Calm\n  store.pause == 1\ncheck main", 29),
}
"""For each kind of edit: the text before, the text now, and the line."""


def checked(*options: str, path: str = "m.model") -> str:
    done = run("check", path, "--engine", "reference", "--format", "github", *options)
    assert done.code == 1, done.both
    return done.out


def log_of(out: str) -> str:
    return "\n".join(line for line in out.splitlines() if not line.startswith("::"))


def blamed_lines(text: str) -> set[int]:
    places = " ".join(re.findall(r"since your edit\s+\(([^)]*)\)", text))
    return set(map(int, re.findall(r":(\d+)", places)))


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("kind", GUILTY)
def test_an_edit_of_the_specification_is_named_and_its_harmless_neighbour_is_not(
    here: Path, kind: str
) -> None:
    before, now, line = GUILTY[kind]
    branched(here, LEDGER, HARMLESS.replace(before, now))
    out = checked("--base", "main", "--sarif", "out.sarif")
    assert blamed_lines(log_of(out)) == blamed_lines(out) == {line}
    assert re.search(rf"::error .*file=m.model,line={line},", out)
    first = json.loads(Path("out.sarif").read_text("utf-8"))["runs"][0]["results"][0]
    assert first["locations"][0]["physicalLocation"]["region"]["startLine"] == line


def test_an_edit_of_a_property_is_named_before_it_is_committed(here: Path) -> None:
    edited(here, LEDGER, HARMLESS.replace(*GUILTY["invariant"][:2]))
    assert (
        "This failure occurs only since your edit (m.model:22).\n"
        "Before the edit: `store.acked implies store.buffered or store.flushed`\n"
    ) in checked()


def test_in_a_model_that_is_too_large_to_search_the_replay_decides(
    here: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(baseline_search, "_MOST_STATES", 1)
    edited(here, LEDGER, HARMLESS.replace(*GUILTY["invariant"][:2]))
    assert blamed_lines(checked()) == {22}


def test_an_edit_that_only_shortens_the_way_to_an_old_bug_is_not_named(here: Path) -> None:
    """Without the edit, the violation needs more faults than the trace has."""
    failing = LEDGER.replace("at most 1", "at most 5").replace("1..9", "1..99")
    branched(here, failing, failing.replace("pause += 1", "pause += 5"))
    out = checked("--base", "main")
    assert not blamed_lines(out) and "Changed lines: m.model:19\n" in out


def test_one_half_of_a_harmless_change_is_not_named(here: Path) -> None:
    """If only the guard of `ship` is undone, nothing is shipped at all."""
    old = STOCK.replace("  action ship\n", "  action ship\n    when shelf.mark == 1\n")
    old = old.replace("    shipped:", "    mark: 1..2 = 1\n    shipped:")
    old += "reachable Shipped\n  shelf.shipped > 0\n"
    new = old.replace("2 = 1\n    shipped", "2 = 2\n    shipped").replace("== 1", "== 2")
    branched(here, old, new.replace("free > 0", "free >= 0"))
    assert blamed_lines(checked("--base", "main", "--name", "main")) == {10}


def test_an_expected_failure_that_is_gone_names_its_edit(here: Path) -> None:
    branched(here, STOCK, STOCK.replace("<= 1", "<= 2").replace("-= 1", "-= (1)"))
    out = checked("--base", "main", "--junit", "out.xml")
    assert blamed_lines(log_of(out)) == blamed_lines(Path("out.xml").read_text("utf-8")) == {15}
    assert "::error title=not as expected,file=m.model,line=15," in out


def test_a_moved_file_keeps_its_base(here: Path) -> None:
    (here / "old").mkdir()
    git(here, "init", "-q")
    git(here, "checkout", "-qb", "main")
    commit(here / "old" / "stock.model", STOCK)
    git(here, "checkout", "-qb", "change")
    (here / "new").mkdir()
    git(here, "mv", "old/stock.model", "new/m.model")
    commit(here / "new" / "m.model", BROKEN)
    git(here, "clean", "-fdq")
    out = checked("--base", "main", path="new")
    assert BLAME in out and "file=new/m.model,line=9," in out


def test_after_a_renaming_the_changed_lines_are_listed_without_blame(here: Path) -> None:
    path = branched(here, STOCK, BROKEN.replace("free", "left").replace("shipped", "sent"))
    out = checked("--base", "main")
    listed = "No edit was identified as the cause. Changed lines: m.model:5, 6, 9, 10, 12, 15"
    assert not blamed_lines(out) and listed in log_of(out) and out.count(listed) == 2
    path.write_text(BROKEN.replace("free", "left").replace("shelf", "rack"), "utf-8")
    assert "Changed lines" not in checked(), "without `--base`, the author knows them"


def test_of_two_violations_the_log_shows_the_one_that_names_an_edit(here: Path) -> None:
    shorter = "invariant Untouched\n  shelf.free == 1\n"
    branched(here, STOCK + shorter, BROKEN + shorter)
    assert "violated[invariant]: Untouched" in checked()
    log = log_of(checked("--base", "main", "--junit", "out.xml", "--markdown", "out.md"))
    assert "violated[invariant]: NotOversold" in log and BLAME in log
    assert blamed_lines(Path("out.xml").read_text("utf-8")) == {9}
    assert "since your edit" in Path("out.md").read_text("utf-8").partition("```mermaid")[0]


def test_of_two_independent_bugs_only_that_of_the_shown_run_is_named(here: Path) -> None:
    old = STOCK.replace("stops", "fault restock at most 1\n  shelf.free += 0\nstops")
    old = old.replace("-2..2", "-2..3")
    second_bug = old.replace("+= 0", "+= 1")
    path = branched(here, old, second_bug.replace("3 = 1", "3 = 2"))
    assert blamed_lines(checked("--base", "main", "--name", "main")) == {5}
    commit(path, second_bug)
    assert blamed_lines(checked("--base", "main", "--name", "main")) == {14}


def annotations_of(out: str) -> list[str]:
    return [line.split("::")[2] for line in out.splitlines() if line.startswith("::error")]


def test_the_explanation_is_annotated_once_and_the_violated_line_points_to_it(here: Path) -> None:
    path = branched(here)
    at_edit, at_violation = annotations_of(checked("--base", "main", "--name", "main"))
    assert BLAME in at_edit and "%0A`shelf.shipped` = 2%0A" in at_edit
    assert at_violation == "main: NotOversold fails after 4 steps%0ASee the edit at m.model:9."
    commit(path, STOCK.replace("<= 1", "<= 0"))
    assert len(annotations_of(checked("--base", "main", "--name", "main"))) == 1
