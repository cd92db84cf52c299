"""The fault tolerance that an audit finds, compared with a search of every budget."""

from __future__ import annotations

from itertools import product
from operator import le
from random import Random

import pytest
from attrs import evolve

import modelcheck
from modelcheck.auditing.report.faults import occurrence_texts, why_cut_off
from modelcheck.auditing.report.json_output import record
from modelcheck.auditing.tolerance import occurrences
from modelcheck.auditing.tolerance.result import Tolerance, budget_settings
from modelcheck.auditing.tolerance.search import BudgetSearch
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.model import Check, ExpectHolds
from modelcheck.core.results.outcome import VIOLATED, Outcome, Verdict
from modelcheck.explaining.faults.lattice import Lattice
from tests.loading import load
from tests.markers import nightly_after
from tests.searching import plain_search

from .models import DEPOSITS, VOTES, WIPED, audited


def is_below(lower, upper) -> bool:
    return all(map(le, lower, upper, strict=False))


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


def tolerance_alone(file, check: str, max_faults: int = 3) -> Tolerance:
    """Find the fault tolerance of a check, without the rest of an audit."""
    base = plain_search(file[check], unexpected_only=True, threads=1)
    return BudgetSearch(file, Variants(), base, {}, max_faults, 200_000).tolerance()


def by_reference_engine(check: Check) -> Outcome:
    check = evolve(check, expectations=(ExpectHolds(),))
    return plain_search(check, engine="reference", keep_going=True)


def compare_with_brute_force(file, found: Tolerance) -> None:
    """Search every combination of budgets, and compare the verdicts that both sides have."""

    def numbers(budgets):
        return [float("inf") if each is None else each for each in budgets]

    for budgets in product(*found.levels):
        settings = budget_settings(found.faults, budgets)
        outcome = by_reference_engine(file.instance(found.check, settings))
        for each in found.frontiers:
            unviolated = (*each.holds, *each.within_limits)
            holds = any(is_below(numbers(budgets), numbers(e)) for e in unviolated)
            fails = any(is_below(numbers(e.budgets), numbers(budgets)) for e in each.violations)
            verdict = outcome[each.name].verdict
            if not (holds or fails):
                assert any(is_below(numbers(e), numbers(budgets)) for e in each.unknown)
            elif verdict is not Verdict.UNDECIDED:
                assert (holds, fails) == (verdict is Verdict.HOLDS, verdict in VIOLATED), budgets


def tolerance_by_brute_force(file, check: str) -> Tolerance:
    """Return the audit's fault tolerance, after comparing it with the reference engine."""
    found = tolerance_alone(file, check, max_faults=2)
    assert not any(each.unknown for each in found.frontiers)
    compare_with_brute_force(file, found)
    return found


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
    tolerance = tolerance_by_brute_force(load(REPLICAS), "small")
    assert [each.budgets for each in tolerance["Available"].violations] == [(2, 0)]
    assert [each.budgets for each in tolerance["deadlock"].violations] == [(2, 1)]
    (violation,) = tolerance["Durable"].violations
    assert (violation.budgets, violation.minimal, violation.outcome["Durable"].steps) == (
        (2, 1),
        True,
        3,
    )
    assert set(tolerance["Durable"].holds) == {(1, None), (None, 0)}


# The second crash would lose the last copy, but it does not fit `epoch`.
EPOCHS = """\
protocol Epochs

state
  data
    epoch: 0..1 = 0
    copies: 0..2 = 2

fault crash at most 1
  when data.copies > 0
  data.epoch  += 1
  data.copies -= 1

stops when true

invariant Kept
  data.copies > 0

check small
  expect holds
"""


def test_nothing_holds_with_a_budget_that_has_a_runtime_error():
    audit = audited(EPOCHS, larger=0)
    (tolerance,) = audit.tolerances
    assert {each.holds for each in tolerance.frontiers} == {((1,),)}
    assert tolerance["Kept"].unknown == ((2,),)
    assert "from crash = 2: a runtime error (range) cuts off runs" in modelcheck.describe(audit)
    assert "with any number of" not in modelcheck.describe(audit)


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("  data.epoch  +=", "  limit data.epoch < 1\n  data.epoch  +="),
        ("  expect", "  constraint data.epoch < 2\n  expect"),
    ],
    ids=["limit", "constraint"],
)
def test_nothing_holds_with_a_budget_at_which_runs_are_cut_off(old, new):
    text = EPOCHS.replace("0..1", "0..3").replace("0..2 = 2", "0..3 = 3").replace(old, new)
    audit = audited(text, larger=0)
    kept = audit.tolerances[0]["Kept"]
    assert (kept.holds, kept.within_limits) == (((1,),), ((None,),))
    assert "no violation with up to crash = any, but a `limit`" in modelcheck.describe(audit)
    assert "with any number of" not in modelcheck.describe(audit)


CAPPED = EPOCHS.replace("0..1", "0..3").replace("at most 1", "at most MAX")
CAPPED = CAPPED.replace("state\n", "param MAX: int = 1\nlet may_crash = data.epoch < MAX\nstate\n")


@pytest.mark.parametrize(
    "changes",
    [
        {"data.copies > 0\n  data": "data.epoch < MAX\n  data"},
        {"data.copies > 0\n  data": "may_crash\n  data"},
        {"0..3 = 0": "0..3 = 3 - MAX", "data.copies > 0\n  data": "data.epoch < 3\n  data"},
        {
            " at most MAX": "",
            "  expect": "  faults crash = MAX\n  expect",
            "data.copies > 0\n  data": "may_crash\n  data",
        },
    ],
    ids=["guard", "let", "initial value", "budget of the check"],
)
def test_nothing_holds_beyond_a_budget_whose_parameter_also_holds_the_fault_back(changes):
    text = CAPPED
    for old, new in changes.items():
        assert old in text
        text = text.replace(old, new)
    found = tolerance_alone(load(text), "small")
    assert (found["Kept"].holds, found["Kept"].within_limits) == (((1,),), ((None,),))
    assert "also reads `MAX`" in why_cut_off(found)


def test_a_parameter_that_only_sets_a_budget_cuts_nothing_off():
    found = tolerance_alone(
        load(CAPPED.replace("Kept\n  data.copies > 0", "Kept\n  true")), "small"
    )
    assert (found.parameters, found["Kept"].holds) == ((), ((None,),))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("guard", "most", "said"),
    [
        ("data.epoch < 1", 1, "crash takes effect at most once"),
        ("data.epoch < MAX", 1, "crash takes effect at most once"),
        ("data.epoch < 3", 3, "crash takes effect at most 3 times"),
        ("data.epoch == 2", 0, "crash never takes effect"),
    ],
)
def test_any_number_of_faults_is_qualified_if_the_model_allows_only_a_few(guard, most, said):
    text = CAPPED.replace("at most MAX", "at most 1").replace("0..2 = 2", "0..4 = 4")
    audit = audited(text.replace("when data.copies > 0", f"when {guard}"), larger=0)
    assert audit.tolerances[0].max_occurrences == (("crash", most),)
    assert record(audit)["tolerance"][0]["max_occurrences"] == {"crash": most}
    assert said in modelcheck.describe(audit)


def test_a_fault_that_can_happen_again_after_another_fault_has_no_maximum():
    text = REPLICAS.replace("data.backup := false", "data.copies := 2")
    text = text.replace("data.backup and", "false and").replace("stops when data.copies > 0", "")
    found = tolerance_alone(load(text), "small")
    assert (found["Durable"].holds, found.max_occurrences) == (((None, None),), ())


WORN = """\
protocol Worn
state
  disk
    wear: 0..9 = 0
    spare: bool = true
    ghost hit: bool = false
action swap
  disk.spare := not disk.spare
fault crash at most 1
  {crash}
stops when true
invariant Works
  disk.wear < 9
check small
  expect holds
"""


@pytest.mark.parametrize(
    ("crash", "most"),
    [
        ("when disk.wear < 7\n  disk.wear += 1", 7),
        ("if disk.wear < 2\n    disk.wear += 1", 2),
        ("disk.wear := min(disk.wear + 1, 5)", 5),
        ("disk.wear := 1", 1),
        ("disk.wear := 0", 0),
        ("disk.hit := not disk.hit", 0),
        ("disk.spare := false", None),
        ("disk.wear := (disk.wear + 1) mod 9", None),
    ],
)
def test_a_maximum_counts_the_faults_that_change_something_however_many_they_are(crash, most):
    found = tolerance_alone(load(WORN.format(crash=crash)), "small")
    assert found["Works"].holds == ((None,),)
    assert (dict(found.max_occurrences).get("crash"), found.unknown_max_occurrences) == (most, ())


@pytest.mark.parametrize(
    ("crash", "most", "unknown"),
    [
        ("when disk.wear < 3\n  disk.wear += 1", (("crash", 3),), ()),
        ("when disk.wear < 7\n  disk.wear += 1", (), ("crash",)),
        ("disk.spare := false", (), ()),
    ],
)
def test_a_model_that_is_too_large_to_interpret_does_not_hide_a_maximum(
    crash, most, unknown, monkeypatch
):
    monkeypatch.setattr(occurrences, "_STAGES", (2,))
    found = tolerance_alone(load(WORN.format(crash=crash)), "small")
    assert (found.max_occurrences, found.unknown_max_occurrences) == (most, unknown)
    assert any("not determined" in each for each in occurrence_texts(found)) == bool(unknown)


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
@pytest.mark.parametrize("seed", nightly_after(1, range(6)))
def test_the_frontier_of_a_random_model_is_that_of_brute_force(seed):
    tolerance_by_brute_force(load(random_model(seed)), "small")


@pytest.mark.nightly
def test_the_frontiers_of_new_random_models_are_those_of_brute_force(new_seeds):
    for seed in new_seeds:
        tolerance_by_brute_force(load(random_model(seed)), "small")


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("text", "check"),
    [
        (VOTES, "small"),
        (VOTES.replace("    leads:", "    volatile leads:"), "small"),
        (DEPOSITS, "one_drop"),
    ],
    ids=["symmetry", "volatile state", "liveness"],
)
def test_the_frontier_of_a_small_protocol_is_that_of_brute_force(text, check):
    tolerance_by_brute_force(load(text), check)


COMMIT = """\
protocol Commit

sort Participant

state
  coordinator
    up: bool = true
    decided: bool = false
  each Participant
    knows: bool = false
    volatile is_warm: bool = true

fair action decide
  when coordinator.up
  coordinator.decided := true

fair action learn(p in Participant)
  when coordinator.up and coordinator.decided
  p.knows := true

fault crash
  coordinator.up := false

fault reboot(p in Participant)
  lose p

stops when true

invariant OnlyIfDecided
  forall p in Participant: p.knows implies coordinator.decided

liveness AllLearn
  eventually forall p in Participant: p.knows

check small
  Participant = 2
  faults none
  expect holds
"""


def test_one_crash_of_the_coordinator_blocks_a_commit_that_is_safe_with_every_budget():
    found = tolerance_alone(load(COMMIT), "small", max_faults=1)
    (violation,) = found["AllLearn"].violations
    assert dict(zip(found.faults, violation.budgets, strict=True)) == {"crash": 1, "reboot": 0}
    assert violation.minimal and violation.outcome["AllLearn"].verdict is Verdict.BLOCKS
    assert {e.holds for e in found.frontiers if e.name != "AllLearn"} == {((None, None),)}


@pytest.mark.slow
def test_faults_are_varied_by_default_in_a_check_that_removes_no_rule():
    audit = audited(WIPED, max_faults=0, larger=0)
    assert [each.check for each in audit.tolerances] == ["wiping"]


@pytest.mark.slow
def test_of_many_faults_those_that_a_module_has_switched_off_are_not_said_to_be_tolerated():
    unused = "".join(f"  fault off_{n}\n    when is_on\n    job.lost := true\n" for n in range(7))
    text = f"""\
protocol SwitchedOff
template Job(is_on: bool)
  state
    job
      lost: bool = false
      runs: 0..1 = 0
  action run
    job.runs := 1
{unused}  fault crash at most 1
    job.runs := 0
use Job(is_on = false) as job
stops when true
invariant Kept
  not job.lost
check only
  expect holds
"""
    tolerance = tolerance_alone(load(text), "only")
    assert tolerance.faults == ("job.crash",) and len(tolerance.fixed) == 7


@pytest.mark.parametrize(("below", "most"), [(9, {"crash": 9}), (10, {})])
def test_a_runtime_error_is_no_maximum_of_a_fault(below: int, most: dict[str, int]) -> None:
    text = WORN.format(crash=f"when disk.wear < {below}\n  disk.wear += 1")
    model = load(text.replace(" at most 1", ""))["small"].model
    assert occurrences.max_occurrences_in(model, ["crash"]) == most
