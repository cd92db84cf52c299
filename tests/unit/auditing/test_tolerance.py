"""The fault tolerance that an audit finds, compared with a search of every budget."""

from __future__ import annotations

from itertools import product
from operator import le
from random import Random

import pytest
from attrs import evolve

import modelcheck
from modelcheck.auditing.tolerance import Lattice, budgets_text
from modelcheck.model.model import ExpectHolds
from modelcheck.results.outcome import VIOLATED, Verdict

from .models import loaded


def is_below(lower, upper) -> bool:
    return all(map(le, lower, upper))


@pytest.mark.parametrize("limited", [False, True])
def test_the_lattice_finds_the_frontier_of_random_monotone_properties(limited):
    for seed in range(100):
        random = Random(seed)
        sizes = [random.randint(1, 4) for _ in range(random.randint(1, 3))]
        points = list(product(*map(range, sizes)))
        causes = {name: random.choices(points, k=random.randint(0, 3)) for name in "PQ"}
        too_large = random.choices(points, k=limited)

        def fails(name, point, causes=causes):
            return any(is_below(each, point) for each in causes[name])

        def decide(point, too_large=too_large):
            if any(is_below(each, point) for each in too_large):
                return {}
            return {name: Verdict.FAILS if fails(name, point) else Verdict.HOLDS for name in "PQ"}

        lattice = Lattice(sizes, ["P", "Q"], decide)
        lattice.explore(lambda: False)
        for name, point in product("PQ", points):
            holds = any(is_below(point, each) for each in lattice.greatest_holding(name))
            violated = any(is_below(each, point) for each in lattice.least_violated(name))
            if holds or violated:
                assert (holds, violated) == (not fails(name, point), fails(name, point)), seed
            else:
                assert not decide(point), seed


def tolerance_by_brute_force(file, check: str):
    """Return the audit's fault tolerance, after comparing it with the reference engine."""
    # The fault tolerance is complete when the first mutant is reached.
    audit = modelcheck.audit(file, check, max_faults=2, progress=lambda at: "mutants" in at.stage)
    (tolerance,) = audit.tolerances

    def numbers(budgets):
        return [float("inf") if each is None else each for each in budgets]

    for budgets in product(*tolerance.levels):
        instance = file.instance(check, faults=budgets_text(tolerance.faults, budgets))
        instance = evolve(instance, expectations=(ExpectHolds(),))
        outcome = modelcheck.check(instance, engine="reference", keep_going=True)
        for each in tolerance.frontiers:
            holds = any(is_below(numbers(budgets), numbers(e)) for e in each.holds)
            fails = any(is_below(numbers(e.budgets), numbers(budgets)) for e in each.breaches)
            verdict = outcome[each.name].verdict
            assert (holds, fails) == (verdict is Verdict.HOLDS, verdict in VIOLATED), budgets
    return tolerance


REPLICAS = """\
protocol Replicas

state
  data
    copies: 0..2 = 2
    backup: bool = true
    was_read: bool = false

action read
  when data.copies > 0
  data.was_read := true

fault crash
  when data.copies > 0
  data.copies -= 1

fault fire
  data.backup := false

action restore
  when data.backup and data.copies == 0
  data.copies := 2

stops when data.copies > 0

invariant Available
  data.copies > 0

invariant Durable
  data.copies > 0 or data.backup

check small
  faults crash = 1, fire = 1
  expect holds
"""


@pytest.mark.slow
def test_data_is_lost_only_with_two_crashes_and_a_fire():
    tolerance = tolerance_by_brute_force(loaded(REPLICAS), "small")
    assert [each.budgets for each in tolerance["Available"].breaches] == [(2, 0)]
    assert [each.budgets for each in tolerance["deadlock"].breaches] == [(2, 1)]
    (breach,) = tolerance["Durable"].breaches
    assert (breach.budgets, breach.minimal, breach.outcome["Durable"].steps) == ((2, 1), True, 3)
    assert set(tolerance["Durable"].holds) == {(1, None), (None, 0)}


def random_model(seed: int) -> str:
    """A random graph of actions and faults, which passes its check without faults."""
    random = Random(seed)

    def edges(count: int) -> str:
        sources = random.sample(range(6), count)
        targets = "".join(f"if g.at == {e} then {random.randrange(6)} else " for e in sources)
        return f"  when {' or '.join(f'g.at == {e}' for e in sources)}\n  g.at := {targets}0\n"

    return f"""\
protocol Graph
state
  g
    at: 0..5 = 0
fair action start
  when g.at == 0
  g.at := 1
fair action recover
  when g.at > 1
{edges(3)}
fault one
{edges(4)}
fault two
{edges(4)}
stops when g.at == 1
invariant Safe
  g.at != 5
always possible Recovers
  g.at == 1
liveness Returns
  g.at != 1 ~> g.at == 1
check small
  faults none
  expect holds
"""


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(6))
def test_the_frontier_of_a_random_model_is_that_of_brute_force(seed):
    tolerance_by_brute_force(loaded(random_model(seed)), "small")
