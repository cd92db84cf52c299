"""A hang gets no pass from runs that nobody has examined. All designs are model-written."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from tests.command import run

pytestmark = [pytest.mark.usefixtures("here"), pytest.mark.nightly]

COPY = """\
protocol Copy
param MAX: int = 3
state
  source
    version: int = 0
    pokes: 0..1 = 0
  copy
    version: int = 0
    parts: 0..2 = 0
action poke
  source.pokes := 1
action new_version
  limit source.version < MAX
  source.version += 1
fair action copy_part
  when copy.parts < 2
  if copy.version == source.version
    copy.parts += 1
  else
    copy.version := source.version
    copy.parts   := 0
stops when copy.parts == 2
invariant Zero
  source.pokes == 0
liveness Copied
  eventually copy.parts == 2
check z
  expect Zero fails
"""
"""Each new version starts the copy again."""

LITERAL_LIMIT = """\
protocol NoPar
state
  node
    tick: int = 0
    a: 0..7 = 0
    b: 0..7 = 0
    done: bool = false
fair action slow(x in 0..7, y in 0..7)
  when not node.done
  limit node.tick < 3
  node.tick += 1
  node.a := x
  node.b := y
fault crash finitely often
  when node.done
  node.done := false
fair action answer
  when node.tick * node.tick + node.a + node.b < 2500
  node.done := true
stops when true
liveness Done
  always eventually node.done
check c
  expect holds
"""
"""It hangs from tick 50 on."""

RARE = """\
protocol Rare
param MAX: int = 1
state
  node
    tick: int = 0
    streak: 0..7 = 0
    done: bool = false
    a: 0..15 = 0
    b: 0..15 = 0
    c: 0..15 = 0
action chatter(m in 0..15, n in 0..2)
  if n == 0
    node.a := m
  else
    if n == 1
      node.b := m
    else
      node.c := m
action slow(k in 0..60)
  when not node.done and node.streak < 7 and node.a + node.b + node.c != 45
  limit node.tick < MAX
  node.tick += 1
  node.streak := if k == 7 * node.streak + 3 then node.streak + 1 else 0
fair action answer
  when not node.done and node.streak < 7
  node.done := true
stops when true
liveness Done
  eventually node.done
check c
  expect holds
"""
"""Seven particular steps beyond the limit block the goal."""


def written(text):
    Path("m.model").write_text(text)
    return "m.model"


def test_a_goal_that_no_expectation_needs_is_not_said_to_hold():
    result = modelcheck.check(written(COPY), "z", keep_going=True)
    assert result and result["Copied"].verdict.value == "undecided"


def test_a_goal_beside_an_expected_runtime_error_is_undecided():
    text = COPY.replace("pokes := 1", "pokes += 1").replace("Zero fails", "range, Copied holds")
    assert run("check", written(text)).code == 3


def test_runs_that_a_limit_without_a_parameter_stops_sample_nothing():
    ran = run("check", written(LITERAL_LIMIT))
    assert ran.code == 3 and "no parameter raises the limit `node.tick < 3`" in ran.out


def test_a_stopped_search_for_bounded_liveness_leaves_no_sampled_goal():
    assert run("check", written(RARE)).code == 1
    assert run("check", written(RARE), "--states", "30000").code == 3
