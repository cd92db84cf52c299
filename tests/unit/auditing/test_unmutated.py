"""Code that decides something has a mutant or is listed, wherever it is written."""

from __future__ import annotations

import pytest

import modelcheck
from modelcheck.auditing.mutation.mutants import mutants_of
from modelcheck.auditing.mutation.observers import Observers
from modelcheck.auditing.mutation.separation import separated
from modelcheck.auditing.mutation.unmutated import unmutated_parts
from modelcheck.auditing.report.json_output import record
from tests.loading import load

from .models import TANK, audited

FRAME = """\
protocol Frame
{imports}
type Item = 1..2
type Pair(a: Item, b: bool)
state
  g
    n: 0..3 = 0
    on: bool = false
    items: set of Item = {{}}
    best: Item? = 1
    ghost seen: bool = false
{code}
stops when true
invariant Small
  g.n < 3
check small
  expect holds
"""


def parts_of(file) -> tuple[list[str], list[tuple[str, str]]]:
    """The code that mutants change, and the listed code with what it is."""
    parts, model = separated(file.resolved.module.file), file["small"].model
    mutants = mutants_of(parts, model)
    listed = unmutated_parts(parts, file.resolved.module, mutants, Observers(parts, model))
    return [each.span.text for each in mutants], [(each.span.text, each.what) for each in listed]


def framed(code: str, imports: str = "") -> str:
    return FRAME.format(code=code, imports=imports)


LISTED = {
    "conditional expression": (
        "action go\n  g.n := if g.on then 1 else 2",
        ("g.on", "the condition of a conditional expression"),
    ),
    "domain of an action": (
        "action go(i in g.items)\n  g.n := i",
        ("g.items", "a computed domain"),
    ),
    "domain of a loop": (
        "action go\n  for i in 1..g.n\n    g.items += i",
        ("1..g.n", "a computed domain"),
    ),
    "argument": (
        "effect put(flag: bool)\n  g.on := flag\naction go\n  put(g.on)",
        ("g.on", "a Boolean argument of an effect"),
    ),
    "assigned test": (
        "action go\n  g.on := 1 in g.items",
        ("1 in g.items", "a Boolean expression"),
    ),
    "let": (
        "let ready = g.on or 1 in g.items\naction go\n  when ready\n  g.n := 1",
        ("g.on or 1 in g.items", "a Boolean expression"),
    ),
    "local": (
        "process p\n  action first\n    let k = 1\n"
        "  action second\n    let k = 2\n  action third\n    g.n := k",
        ("let k = 2", "a new value of a local"),
    ),
    "conjunction in a conditional expression": (
        "action go\n  g.n := if g.on and g.n == 1 then g.n else 2",
        ("g.on and g.n == 1", "the condition of a conditional expression"),
    ),
    "conditional expression in a guard": (
        "action go\n  when if g.on then g.n == 0 else false\n  g.n := 1",
        ("g.on", "the condition of a conditional expression"),
    ),
    "domain in a guard": (
        "action go\n  when exists i in 1..g.n: g.on\n  g.n := 1",
        ("1..g.n", "a computed domain"),
    ),
    "else": (
        "action go\n  if g.on\n    g.n := 0\n  else\n    g.n := 1",
        ("g.on", "a condition that no mutant makes false"),
    ),
    "elif": (
        "action go\n  if g.on\n    g.n := 0\n  elif g.n == 0\n    g.n := 1",
        ("g.on", "a condition that no mutant makes false"),
    ),
    "continue": (
        "process p\n  loop\n    action look\n      let busy = g.on\n"
        "    if busy\n      continue\n    action go\n      g.n := 1",
        ("busy", "a condition that no mutant makes false"),
    ),
    "while": (
        "process p\n  action look\n    let free = g.on\n"
        "  while free\n    action go\n      g.n := 1",
        ("free", "a condition that no mutant makes true"),
    ),
    "constant range": (
        "action go(i in 1..3)\n  g.n := i",
        ("1..3", "a domain that is not a whole type"),
    ),
    "constant set": (
        "action go\n  for i in Item minus {1}\n    g.items += i",
        ("Item minus {1}", "a domain that is not a whole type"),
    ),
    "initial choice": (
        "    k: 0..3 in 1..2",
        ("1..2", "a choice of initial values"),
    ),
    "initial test": (
        "    k: bool = g.on and g.n == 0",
        ("g.on and g.n == 0", "a computed initial value"),
    ),
    "initial let": (
        "    k: Item = start\nlet start = if 1 in Item then 1 else 2",
        ("start", "a computed initial value"),
    ),
    "break": (
        "process p\n  loop\n    either\n      action go\n        g.n := 1\n      break\n"
        "    or\n      action wait",
        ("break", "a jump"),
    ),
    "init": ("init\n  not g.on", ("not g.on", "a condition of `init`")),
    "or in a let that has a mutant": (
        "let busy = g.on or g.n > 1\naction go\n  when not busy\n  g.n := 1",
        ("g.on or g.n > 1", "tests that are not dropped one by one"),
    ),
    "module": (
        "template Lamp()\n  state\n    lamp\n      lit: bool = false\n"
        "  action light\n    lamp.lit := true\nuse Lamp() as hall",
        ("Lamp", "a module"),
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize(("code", "listed"), LISTED.values(), ids=LISTED)
def test_code_without_a_mutant_is_listed(code, listed):
    assert parts_of(load(framed(code)))[1] == [listed]


@pytest.mark.parametrize(
    "code",
    [
        "action go(i in Item where i != 1)\n  when g.on or i in g.items\n  g.n := i",
        "action go\n  if g.on and 1 in g.items\n    g.n := 1",
        "action go\n  g.n := if rule careful then 1 else 2",
        "action go\n  when not (g.on and 1 in g.items) and g.n in {0, 1}\n  g.n := 1",
        "action go\n  when forall i in Item: g.on implies i in g.items or i == 1\n  g.n := 1",
        "action go\n  when Pair(1, g.on) != Pair(2, true)\n  g.n := 1",
        "action go\n  if g.on\n    g.n := 1\n  else\n    g.seen := true",
        "action go(i in 0..3)\n  g.n := i",
        "    k: 0..3 in 0..3\n    j: Item in Item\n    ghost low: bool = g.n < 1",
        "action go\n  when 1 in g.items union {2} and 1 not in g.items minus {2}\n  g.n := 1",
        "action go\n  limit g.on or 1 in g.items\n  g.n := 1",
        "action go\n  if g.on\n    g.seen := 1 in g.items\n  g.n := 1",
        "action go\n  careful: when 1 in g.items\n  g.n := 1",
        "effect put(i: Item)\n  g.n := i\naction go(i in Item)\n  put(i)",
    ],
    ids=[
        "guards",
        "conjuncts",
        "rule",
        "negated and",
        "forall",
        "unequal",
        "ghost in else",
        "whole range",
        "whole initial choice",
        "alternatives in sets",
        "limit",
        "ghost",
        "named guard",
        "number as an argument",
    ],
)
def test_mutated_code_and_the_specification_are_not_listed(code):
    assert parts_of(load(framed(code)))[1] == []


@pytest.mark.parametrize(
    ("guard", "tests"),
    [
        ("not ({})", "g.on or 1 in g.items"),
        ("not ({})", "g.on implies 1 in g.items"),
        ("({}) implies g.n == 0", "g.on or 1 in g.items"),
        ("not exists i in Item: {}", "g.on or i in g.items"),
        ("forall i in Item where {}: i == 1", "g.on or i in g.items"),
        ("{}", "g.n not in {1, 2}"),
        ("{}", "{1, 2} subset g.items"),
        ("{}", "g.items == {1, 2}"),
        ("{}", "g.items union {1} subset g.items"),
        ("{}", "1 in Item minus g.items"),
        ("{}", "1 in {2} union (Item intersect g.items)"),
        ("{}", "1 not in g.items union {2}"),
        ("{}", "[g.on, 1 in g.items] == [true, true]"),
        ("{}", "Pair(1, g.on) == Pair(1, true)"),
        ("not ({})", "Pair(1, g.on) != Pair(1, true)"),
        ("{}", "Pair(1, g.on) in {Pair(1, true)}"),
        ("{}", "Pair(1, g.on) is Pair(1, true)"),
    ],
)
def test_a_conjunction_that_is_not_written_with_and_is_listed(guard, tests):
    code = f"action go\n  when {guard.format(tests)}\n  g.n := 1"
    assert parts_of(load(framed(code)))[1] == [(tests, "tests that are not dropped one by one")]


@pytest.mark.parametrize(
    ("old", "new", "assumed"),
    [
        ("  tank.level += 1", "  limit tank.valve\n  tank.level += 1", "limit tank.valve"),
        ("  expect", "  constraint tank.valve\n  expect", "runs stay within the constraint"),
    ],
)
def test_what_cuts_off_the_runs_of_a_check_is_an_assumption_of_its_audit(old, new, assumed):
    text = TANK.replace("= 0\n", "= 0\n    valve: bool in bool\n").replace(old, new)
    audit = audited(text, larger=0)
    assert audit.caveats.assumptions == (assumed,)
    assert f"assumed: {assumed}" in modelcheck.describe(audit)


def test_an_if_that_only_returns_is_listed():
    code = """\
linearizable cell: Register(Value = bool, first = false)
action ask(i in Item)
  call cell.read() by i
action answer(i in Item)
  if g.on
    return false by i"""
    file = load(framed(code, 'import "register.model" (Register)'))
    assert parts_of(file)[1] == [("g.on", "the condition of an `if`")]


def test_an_imported_let_is_listed(tmp_path):
    (tmp_path / "rules.model").write_text("let next(n: int) = min(n + 1, 2)\n", "utf-8")
    text = framed("action go\n  g.n := next(g.n)", 'import "./rules.model" (next)')
    (tmp_path / "main.model").write_text(text, "utf-8")
    file = modelcheck.load(tmp_path / "main.model")
    assert parts_of(file)[1] == [("next", "an imported definition")]


def test_a_mutant_that_is_not_well_typed_is_listed_in_every_form_of_the_result():
    audit = audited(framed("action go\n  when g.best is some(i)\n  g.n := i"), larger=0)
    assert [(each.span.line, each.span.text) for each in audit.unmutated] == [
        (13, "g.best is some(i)")
    ]
    assumed = "the code without a mutant in line 13 is right"
    assert audit.caveats.assumptions == (assumed,)
    assert assumed in modelcheck.describe(audit)
    assert "13  `g.best is some(i)`: code whose mutant is not" in modelcheck.describe(audit)
    assert len(record(audit)["unmutated"]) == 1


def test_an_audit_that_has_left_nothing_out_has_no_caveats():
    caveats = audited(TANK).caveats
    assert (caveats.gaps, caveats.assumptions) == ((), ())


@pytest.mark.parametrize(
    ("code", "is_mutated"),
    [
        ("let low = g.n < 1\naction go\n  g.seen := low", False),
        ("let low = g.n < 1\nlet alias = low\naction go\n  if alias\n    g.seen := true", False),
        ("action go\n  let low = g.n < 1\n  g.seen := low\n  g.on := true", False),
        ("let low = g.n < 1\naction go\n  g.seen := low\n  g.on := low", True),
        ("action go\n  let low = g.n < 1\n  let alias = low\n  g.on := alias", True),
    ],
)
def test_a_let_is_mutated_only_if_more_than_a_ghost_depends_on_it(code, is_mutated):
    mutated, listed = parts_of(load(framed(code)))
    assert ("g.n < 1" in mutated, listed) == (is_mutated, [])
