"""For each condition in `graph/__init__.py`, a design that hangs, and wrong code that proves it."""

import inspect
import sys
from textwrap import dedent
from typing import NamedTuple

import pytest

from modelcheck.checking.hangs.loops import opening
from modelcheck.checking.hangs.loops.design import Design
from modelcheck.checking.hangs.loops.graph import cycles
from modelcheck.checking.hangs.loops.graph.evaluators import FarEvaluators
from modelcheck.checking.hangs.loops.graph.exact import ExactGraph
from modelcheck.checking.hangs.loops.graph.numbers import Cases
from modelcheck.checking.hangs.loops.graph.summaries import Partial, Summary
from tests.loading import load

from .looping import proof_of

HEAD = """
protocol P
param MAX: int = 4
sort Node
type Term = 0..MAX
type Slot = 0..5
state
  each Node
    beats: int = 0
  g
    a: Term = 0
    b: Term = 0
    net: set of Term = {}
    marks: map Term to 0..2 = 0
    small: map Slot to bool = each k in Slot: k == 9
    flag: bool = false
    noise: bool = false
    done: bool = false
    stuck: bool = false
    ghost seen: bool = false
"""

UP = "action up\n  limit g.a < MAX\n  g.a += 1\n"
END = "fair action end\n  when not g.stuck\n  g.done := true\n"
SEND = "action up\n  limit g.a < MAX\n  g.a += 1\n  g.net += g.a\n"


class Row(NamedTuple):
    """A design that hangs, and a change of one function with which it is proved."""

    actions: str
    owner: object
    function: str
    right: str
    wrong: str
    goal: str = "eventually g.done"


def spoil(parameters, condition):
    return f"action spoil{parameters}\n  when {condition}\n  g.stuck := true\n"


ROWS = {
    "1: a comparison may depend on the size of a gap": Row(
        UP + END + spoil("", "g.a - g.b == 30"),
        Cases,
        "is_positive",
        "self.splits += 1",
        "return number.least > 0",
    ),
    "1: an argument may lie inside a gap": Row(
        UP + END + spoil("(t in Term)", "g.b + 9 < t and t + 9 < g.a and t mod 7 == 5"),
        Cases,
        "unlisted",
        "inner if near else ()",
        "()",
    ),
    "2: the counters of two members have no order at first": Row(
        "action up(n in Node)\n  limit n.beats < MAX\n  n.beats += 1\n"
        + END
        + spoil("(n in Node, m in Node)", "n.beats > m.beats + 9"),
        Cases,
        "is_positive",
        "raise Unrelated(",
        "return number.least > 0 and bool(",
    ),
    "3: a step with a runtime error may be one of a larger instance": Row(
        UP + END + "action spoil\n  g.stuck := not g.small[g.a] and g.a > 9\n",
        ExactGraph,
        "_step",
        "step = self._semantics.execute(action.name, frame)",
        "step = None\n    try:\n        step = self._semantics.execute(action.name, frame)\n"
        "    except Refusal:\n        pass\n    if not (step and step.after):\n        return None",
    ),
    "4: an instance that only some cases enable is not enabled": Row(
        UP + "fair action end\n  when g.a - g.b != 30\n  g.done := true\n",
        ExactGraph,
        "_choose",
        "always & enabled",
        "always | enabled",
    ),
    "4: a step that changes only a ghost does not enable its instance": Row(
        UP + "fair action look\n  g.seen := true\n",
        ExactGraph,
        "_step",
        "counts_for_fairness(self.design.active, action, state, step.after)",
        "step.after != state",
        "eventually g.seen",
    ),
    "5: a step may take its instance by changing an idle variable": Row(
        UP + "fair per y action try(x in bool, y in {true})\n  g.noise := x\n"
        "  g.done := g.done or x and g.flag\nfair action wake\n  g.flag := true\n"
        "action stir\n  g.noise := true\n",
        Design,
        "_is_silent",
        "return may_change_history(action) or any(",
        "return False and any(",
    ),
    "5: an argument may equal that of another instance": Row(
        "action up\n  when not g.flag\n  limit g.a < MAX\n  g.a += 1\n"
        "fair action start\n  g.flag := true\n"
        "fair per t action try(wins in bool, t in {if wins then g.a else g.b + 30})\n"
        "  when g.flag\n  g.noise := not g.noise\n  g.done := g.done or wins\n",
        cycles,
        "takes",
        "may_be_equal(own.arguments, instance.arguments, arrow.case)",
        "False",
    ),
    "6: an instance is followed by its value, and not by its place in the shape": Row(
        "fair action up\n  when not g.done\n  limit g.a < MAX\n  g.a += 1\n  g.net := {g.a + 1}\n"
        "strongly fair action end(m in g.net)\n  g.done := true\n",
        cycles,
        "_followed",
        "arrow.shift is None or not instance.arguments",
        "True",
    ),
    "7: a gap that is refilled does not drain": Row(
        "fair action up\n  when not g.flag\n  limit g.a < MAX\n"
        "  g.a += if g.noise then 1 else 30\n  g.flag := true\n  g.noise := true\n"
        "fair action down\n  when g.flag\n  if g.a - g.b > 20\n    g.b += 1\n    g.flag := false\n"
        "  else\n    g.done := true\n",
        cycles,
        "_change",
        "change + slack.least",
        "change + min(0, slack.least)",
    ),
    "8: a goal may be false in only some states of a shape": Row(
        UP,
        ExactGraph,
        "_evaluate",
        "not may_be(goal.line.goal, {}, wanted=False)",
        "may_be(goal.line.goal, {}, wanted=True)",
        "always eventually g.a - g.b != 30",
    ),
    "8: the variable of a goal goes beyond the bound": Row(
        "fair " + UP + "fair action follow\n  when g.b < g.a and g.b < 9\n  g.b += 1\n",
        ExactGraph,
        "_begin",
        "[state], highest",
        "[state], 0",
        "forall k in 1..MAX: g.a >= k ~> g.b >= k",
    ),
    "9: a guard that names the bound says nothing about a higher one": Row(
        UP + END + spoil("", "g.a > 9 and g.a <= MAX"),
        FarEvaluators,
        "_build",
        "self._classes.design.bounds.is_mention(term)",
        "False",
    ),
    "9: a quantifier over all terms may mean those up to the bound": Row(
        UP + "fair action end\n  when exists t in Term: t > g.a\n  g.done := true\n",
        opening,
        "_unless_endless",
        "if not places",
        "if True",
    ),
    "10: a step may take a forgotten element": Row(
        SEND + END + spoil("(m in g.net)", "m + 9 < g.a"),
        Partial,
        "forgotten",
        "require(self._is_in_rest(element))",
        "require(False)",
    ),
    "10: a forgotten entry may have any value that an old one had": Row(
        "action up\n  limit g.a < MAX\n  g.a += 1\n  g.marks[g.a] := 1\n"
        + END
        + spoil("", "g.a - g.b > 20 and g.marks[g.a - 9] == 1"),
        Partial,
        "value_at",
        "[*summary.patterns, None]",
        "[None]",
    ),
    "10: a number that becomes live again is not known": Row(
        SEND
        + "action back\n  when g.a - g.b > 20 and not g.flag\n  g.b := g.a - 9\n  g.flag := true\n"
        + END
        + spoil("", "g.flag and g.b in g.net"),
        Summary,
        "forgetting",
        "(partial is None or partial.is_known(kind, number))",
        "True",
    ),
}  # fmt: skip


def mutant(row):
    """Return a row's function with its wrong code."""
    function = getattr(row.owner, row.function)
    source = dedent(inspect.getsource(function))
    assert source.count(row.right) == 1
    changed = source.replace(row.right, row.wrong).replace("super()", "super(type(self), self)")
    names = {}
    exec(
        f"from __future__ import annotations\n{changed}",
        vars(sys.modules[function.__module__]),
        names,
    )
    return names[row.function]


@pytest.mark.slow
@pytest.mark.parametrize("row", ROWS.values(), ids=ROWS)
def test_a_hang_is_proved_only_without_the_condition(row, monkeypatch):
    text = f"{HEAD}{row.actions}stops when true\nliveness L\n  {row.goal}\n"
    check = load(f"{text}check c\n  Node = 2\n  expect holds\n")["c"]
    assert not proof_of(check).is_proved
    monkeypatch.setattr(row.owner, row.function, mutant(row))
    assert proof_of(check).is_proved
