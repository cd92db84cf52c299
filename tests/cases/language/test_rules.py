"""A rule that is left out is as if it were not written. The counts are derived from the text."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from modelcheck.checking.matrix import cells_at
from modelcheck.core.model.settings import Settings
from modelcheck.proving.decide import decide
from tests.command import run
from tests.searching import plain_search

from .written import comes_out, formatted_protocol, refusal

RULES = """
axis capped
state
  s
    logged: durable x: 0..3 = 0
    forgets: volatile y: bool = false
let may = s.x < 3 and (low: s.x < 2)
action up
  capped: when s.x < 1
  when may
  s.x += 1
  marks: s.y := true
idles: action idle
  when s.x == 9 or (early: s.x == 0)
  s.y := true
fault crash
  lose s
stops when true
step Grows
  s.x' >= s.x or s.y'
check all
  expect distinct 4
check uncapped
  without capped
  expect distinct 6
check free like uncapped
  without low
  expect distinct 8
check again like free
  with capped
  expect distinct 4
check no_action
  without idles
  expect distinct 3
check no_alternative
  without early, marks
  expect distinct 2
check lost
  without logged
  expect Grows fails in 2 steps
check kept
  without forgets
  expect distinct 3
"""


@pytest.mark.slow
def test_each_kind_of_rule_is_left_out() -> None:
    comes_out(RULES)


@pytest.mark.parametrize("guard", ["r: when s.x is some(v)", "when (r: s.x is some(v))"])
def test_nothing_relies_on_what_a_rule_binds(guard: str) -> None:
    text = f"state\n  s\n    x: bool? = none\naction a\n  {guard}\n  s.x := not v\n"
    assert refusal(text).startswith("unknown-name")


def test_python_and_the_matrix_know_them() -> None:
    file = formatted_protocol(RULES)
    assert file.rules == ("logged", "forgets", "low", "capped", "marks", "idles", "early")
    assert plain_search(file.instance("all", Settings(rules={"capped": False}))).stats.distinct == 6
    assert cells_at(file, "all", ["without"])[0].check.name == "uncapped"
    assert cells_at(file, "all", ["with"])[0].check.name == "all"


def test_the_command_line_knows_them(tmp_path: Path) -> None:
    (path := tmp_path / "t.model").write_text(f"protocol T\n{RULES}")
    call = ["check", str(path), "all", "--without", "logged"]
    assert "all Grows --without logged" in " ".join(run(*call).both.split())
    data = json.loads(run(*call, "--format", "json").out)
    assert data["files"][0]["checks"][0]["without"] == ["logged"]
    assert "without low" in run("list", str(path)).both


def test_a_proof_fails_without_its_rule() -> None:
    file = formatted_protocol(RULES + "invariant Low\n  s.x < 2\nproof P\n  Low by induction\n")
    assert decide(file)[0].verdict.value == "proved"
    assert decide(file, settings=Settings(rules={"capped": False}))[0].verdict.value != "proved"
