"""`limit`: the edge of a model, and the larger instances behind it."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.checking.simulation import run_simulation
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import Outcome
from modelcheck.explaining.grow import grow
from modelcheck.language.loading import loader
from modelcheck.support.limits import Limits
from tests.command import run
from tests.searching import plain_search

from .written import comes_out, formatted_protocol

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


@pytest.mark.slow
def test_only_what_a_limit_holds_back_is_no_deadlock() -> None:
    comes_out(EPOCHS.replace(", Far blocks", "\n  without Far"))


def test_a_limit_may_begin_with_a_minus() -> None:
    file = formatted_protocol(EPOCHS.replace("next <= MAX", "-next >= -MAX"))
    assert "-next >= -MAX" in file["calm"].model.limits


@pytest.mark.slow
def test_the_states_at_each_limit_are_counted() -> None:
    calm, crashing = (
        plain_search(formatted_protocol(EPOCHS)[name]) for name in ("calm", "crashing")
    )
    assert calm.stats.at_limits == (3**5 - 2**5, 3**5 - 2**5, 0)
    assert crashing.stats.at_limits == (2, 1, 2)
    headline = "checked only within the limit `next <= MAX`; 211 states reached it"
    assert calm.warnings[0].headline == headline
    assert ["holds without the limit" in note.headline for note in calm.warnings[1:]] == [True]
    assert calm["Far"].without_limits.is_proved


def test_a_failure_away_from_the_edge_is_not_blamed_on_it() -> None:
    outcome = plain_search(formatted_protocol(EPOCHS).instance("crashing", {"MAX": 3}))
    assert outcome["Far"].steps == 1 and not any(
        "Far" in each.headline for each in outcome.warnings
    )


def test_a_simulation_ends_at_the_edge() -> None:
    assert (
        run_simulation(formatted_protocol(EPOCHS)["calm"]).outcome["deadlock"].verdict.value
        != "fails"
    )


GROWS = """protocol T
param MAX: int
sort Node
state
  each Node
    epoch: 0..MAX = 0
  s
    crashes: 0..9 = 0
let top = MAX
action raise(n in Node)
  limit n.epoch < top
  n.epoch += 1
fault crash at most 1
  s.crashes += 1
invariant Fine
  s.crashes < 2 or (count n in Node: n.epoch >= 2) < 2
check c
  Node = 1, MAX = 1
  expect holds, distinct 4
"""


@pytest.mark.slow
def test_the_smallest_larger_instance_that_fails_is_shown(tmp_path: Path) -> None:
    (path := tmp_path / "t.model").write_text(GROWS)
    call = ["check", str(path), "--grow", "1000s"]
    done = run(*call)
    assert done.code == 1
    assert "FAILS for MAX = 2, Node = 2, crash = 2: Fine fails after 6 steps" in done.both
    assert "-D MAX=2 -D Node=2 --faults crash=2" in " ".join(done.both.split())


def test_the_frontier_has_only_what_was_searched_to_its_end() -> None:
    file = loader.load_source(loader.decode("t.model", GROWS.encode()))

    def search(sizes: Settings, _: float) -> Outcome:
        check = file.instance("c", Settings(budgets={"crash": 1}) | sizes)
        return plain_search(check, Limits(states=9), "reference")

    grown = grow(plain_search(file["c"]), file["c"].growth(), 1000, search)
    assert grown.failed is None and set(grown.frontier) == {(3, 1, 1), (1, 2, 1), (1, 1, 3)}
