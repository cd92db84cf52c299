"""A change of a local is progress only if the local can affect the protocol."""

from __future__ import annotations

import pytest

from modelcheck.core.model.model import Check
from modelcheck.language.loading import loader
from modelcheck.support.source import Source
from tests.differential.solver.agreement import walked
from tests.searching import plain_search

POLLING = """\
protocol Polling
sort Client
state
  door
    open: bool = false
    ghost last: 0..1 = 0
effect note(x: 0..1)
  door.last := x
process client(c in Client)
  action start(wide in 0..2)
  action prepare
    when wide >= 0
    let choice: 0..1 = 0
  loop
    fair action poll
{lines}
      let choice = 1 - choice
{declarations}
check only
  Client = 2
  expect holds
"""
"""`wide` is an ordinary local whose bits `choice` takes over at the next control point."""

OBSERVED = "c at poll and c.choice == 1"


def polling(lines: str = "", declarations: str = "") -> Check:
    """Build the check, with more lines in `poll` (separated by `; `) and more declarations."""
    body = "\n".join(f"      {line}" for line in lines.split("; ") if line)
    text = POLLING.format(lines=body, declarations=declarations)
    return loader.load_source(Source("polling.model", text))["only"]


def violated(check: Check, engine: str) -> set[str]:
    """Return the properties that have a counterexample."""
    return {
        each.name
        for each in plain_search(check, engine=engine, keep_going=True).results
        if each.trace
    }


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["reference", "native"])
@pytest.mark.parametrize(
    ("lines", "declarations", "deadlocks"),
    [
        ("", "", True),
        ("door.last := choice", "", True),
        ("let copy = choice; note(copy)", "", True),
        ("if choice == 1;   door.last := 1", "", True),
        ("", "invariant Small\n  forall c in Client: c at poll implies c.choice <= 1", True),
        ("when choice <= 1", "", False),
        ("let copy = choice; if copy > 1;   door.open := true", "", False),
        ("", f"action look(c in Client)\n  when {OBSERVED}\n  door.open := false", False),
        ("", f"stops when exists c in Client: {OBSERVED} and door.open", False),
    ],
)
def test_only_a_local_that_affects_the_protocol_prevents_a_deadlock(
    lines: str, declarations: str, deadlocks: bool, engine: str
) -> None:
    assert violated(polling(lines, declarations), engine) == ({"deadlock"} if deadlocks else set())


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["reference", "native"])
@pytest.mark.parametrize(("lines", "is_forced"), [("", False), ("when choice <= 1", True)])
def test_fairness_does_not_force_a_change_of_a_ghost_local(
    lines: str, is_forced: bool, engine: str
) -> None:
    claim = f"stops when true\nliveness Flips\n  forall c in Client: c at poll ~> {OBSERVED}"
    assert violated(polling(lines, claim), engine) == (set() if is_forced else {"Flips"})


@pytest.mark.slow
@pytest.mark.parametrize("lines", ["door.last := choice", "when choice <= 1"])
def test_the_solver_agrees_on_which_states_are_deadlocks(lines: str) -> None:
    walked(polling(lines).model, 12).compare()
