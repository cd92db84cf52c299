"""`limit`: the edge of a model, and the larger instances behind it."""

from __future__ import annotations

from modelcheck import api

from .written import comes_out, load

EPOCHS = """
param MAX: int = 2
sort Node
state
  each Node
    epoch: 0..MAX = 0
    up: bool = true
fair action raise(n in Node)
  when n.up
  let next = n.epoch + 1
  limit next <= MAX
  n.epoch := next
fault crash(n in Node)
  limit n.epoch < 1
  n.up := false
liveness Far
  eventually exists n in Node: n.epoch == 3
check calm
  Node = 5
  faults none
  expect holds, Far blocks
check crashing
  Node = 1
  expect deadlock, Far blocks
"""


def test_only_what_a_limit_holds_back_is_no_deadlock() -> None:
    comes_out(EPOCHS)


def test_the_states_at_each_limit_are_counted() -> None:
    calm, crashing = (api.check(load(EPOCHS)[name]) for name in ("calm", "crashing"))
    assert calm.stats.at_limits == (3**5 - 2**5, 3**5 - 2**5, 0)
    assert crashing.stats.at_limits == (2, 1, 2)
    assert calm.warnings == (
        "211 states lie at a limit: `next <= MAX`",
        "`Far` may fail only because of the limit `next <= MAX`",
    )


def test_a_failure_away_from_the_edge_is_not_blamed_on_it() -> None:
    outcome = api.check(load(EPOCHS).instance("crashing", [("MAX", "3")]))
    assert outcome["Far"].steps == 1 and not any("Far" in each for each in outcome.warnings)


def test_a_simulation_ends_at_the_edge() -> None:
    assert api.simulate(load(EPOCHS)["calm"]).outcome["deadlock"].verdict.value != "fails"
