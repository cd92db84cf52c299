"""A check tests each line of a lemma that reads no `proof` variable, and names the others."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import modelcheck
from tests.command import run
from tests.searching import plain_search

from .files import edited, path_of

CASE = "false_lemma_line"
LINES = "  c.total == c.value\n  c.value < 2\n"


@pytest.mark.slow
def test_the_false_line_fails_the_command_and_the_api() -> None:
    ran = run("check", str(path_of(CASE)), "--engine", "reference")
    assert ran.code == 1 and "Facts fails after 2 steps" in ran.out
    assert not modelcheck.check(path_of(CASE), "small", engine="reference")


@pytest.mark.parametrize(
    ("lines", "steps"),
    [
        ("forall n in 1..2: c.total >= 0 and c.value != n + 1", 2),
        ("c.value > 0 implies c.total > 0 and c.value < 3", 3),
        ("let t = c.total\n  t == c.value\n  c.value < 2", 2),
        ("let v = c.value\n  c.total == v\n  v < 1", 1),
        # These are true. A check that took `total` for 0, or left out a premise, would refute them.
        ("let t = c.total\n  t == c.value\n  c.value < 4", None),
        ("c.total < 2 implies c.value < 2\n  c.value < 4", None),
        ("c.total > 1 or c.value < 2\n  c.value < 4", None),
        ("not (c.total == 0 and c.value > 0)\n  c.value < 4", None),
        ("forall n in 0..3 where n == c.total: c.value == n\n  c.value < 4", None),
    ],
)
def test_only_what_follows_from_the_lemma_is_tested(lines: str, steps: int | None) -> None:
    result = plain_search(edited(CASE, LINES, f"  {lines}\n")["small"], engine="reference")["Facts"]
    assert (result.verdict.value, result.steps) == ("fails" if steps else "holds", steps)


def test_a_tested_line_keeps_its_message() -> None:
    lines = '  c.total == c.value\n  otherwise "skipped"\n'
    lines += '  c.value < 2\n  otherwise "{c.value} is high"\n'
    outcome = modelcheck.check(edited(CASE, LINES, lines), "small", engine="reference")
    assert "2 is high" in str(outcome)


def test_such_a_lemma_can_be_expected_to_fail_but_not_to_hold() -> None:
    known = edited(CASE, "expect holds", "expect Facts fails")
    assert plain_search(known["small"], engine="reference")
    with pytest.raises(modelcheck.SpecError, match="cannot depend on a `proof` variable"):
        edited(CASE, "expect holds", "expect Facts holds")


def test_the_untested_lines_are_named(tmp_path: Path) -> None:
    text = path_of(CASE).read_text("utf-8").replace("c.value < 2", "c.value < 4")
    path = tmp_path / "true.model"
    path.write_text(text + "lemma Ahead\n  c.total >= c.value\n", "utf-8")
    number = text.splitlines().index("  c.total == c.value") + 1
    ran = run("check", str(path), "--engine", "reference")
    assert ran.code == 0
    assert f"`Facts` (line {number}), the lemma `Ahead`" in " ".join(ran.out.split())
    document = json.loads(run("check", str(path), "--engine", "reference", "--format=json").out)
    facts, ahead = document["files"][0]["checks"][0]["untested_lemmas"]
    assert [place["line"] for place in facts["lines"]] == [number]
    assert (facts["whole"], ahead["whole"]) == (False, True)
