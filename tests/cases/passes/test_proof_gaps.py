"""`prove` does not pass with a goal that nothing triggers, or that needs a fixed limit."""

from __future__ import annotations

import pytest

import modelcheck
from modelcheck.core.results.result import Status
from tests.command import run
from tests.loading import load

from .files import path_of

pytestmark = pytest.mark.slow

VACUOUS = path_of("prove_passes_what").read_text("utf-8")
LIMITED = path_of("false_invariant_is_proved").read_text("utf-8")
DURABLE = "proof All\n  for any Node\n  Durable by induction\n"
UNIQUE = """\
lemma Below
  0 <= server.last
  forall c in Client: c.token <= server.last
proof All
  for any Client
  Unique by induction using Below
"""
GAPS = {
    "prove_passes_what": "`Durable`, which is never triggered in any check",
    "false_invariant_is_proved": "`Unique` beyond the limit `server.last < 3`",
}


def proved(text, **options):
    (result,) = modelcheck.prove(load(text), **options)
    return result


def gaps(result):
    return [gap.description for gap in result.caveats.open]


@pytest.mark.parametrize("name", GAPS)
def test_the_default_proof_is_undecided(name):
    ran = run("prove", str(path_of(name)))
    assert ran.code == 3 and f"not examined: {GAPS[name]}" in ran.out


def test_pytest_fails_both_proofs(project: pytest.Pytester):
    project.makefile(".model", vacuous=VACUOUS + DURABLE, limited=LIMITED + UNIQUE)
    tested = project.runpytest("-k", "All")
    tested.assert_outcomes(failed=2)
    assert all(gap in tested.stdout.str() for gap in GAPS.values())


@pytest.mark.parametrize("has_check", [True, False])
def test_a_goal_needs_a_trigger_or_a_comment(has_check):
    text = (VACUOUS if has_check else VACUOUS.partition("check two")[0]) + DURABLE
    assert proved(text).status is Status.UNDECIDED
    assert proved(text.replace("when n.committed", "when n.prepared"))
    assert proved(text.replace("  forall n", "  # audit(vacuous): commits come later\n  forall n"))


def test_a_goal_that_also_holds_without_the_limit_does_not_assume_it():
    result = proved(LIMITED.replace("next mod 4", "next") + UNIQUE)
    assert result and not result.caveats.assumptions


def test_a_type_does_not_take_the_place_of_the_limit():
    text = LIMITED.replace("last: int", "last: 0..3").replace("next mod 4", "next")
    (gap,) = gaps(proved(text + UNIQUE))
    assert gap.endswith("`server.last < 3`, where a step may exceed a type")


def test_only_the_goals_that_need_the_limit_are_named():
    text = f"{LIMITED}invariant Counts\n  server.last >= 0\n{UNIQUE}  Counts by induction\n"
    assert gaps(proved(text)) == [GAPS["false_invariant_is_proved"]]


def test_the_gap_can_be_waived_and_the_limit_is_then_assumed():
    result = proved(LIMITED + UNIQUE, waive="limit")
    assert result and result.caveats.assumptions == ("limit server.last < 3",)


def test_a_limit_that_the_proof_sets_is_no_gap():
    text = LIMITED.replace("last < 3", "last < MAX").replace(
        "state\n", "param MAX: int = 3\nstate\n"
    )
    result = proved(text + UNIQUE)
    assert result and "with MAX = 3" in str(result)
    both = text.replace("last < MAX", "last < 3 and server.last <= MAX + 5")
    assert proved(both + UNIQUE).status is Status.UNDECIDED


SUPPLY = """\
protocol Supply
import "fresh.model" (Fresh)
param IDS, MAX: int
use Fresh(MAX = IDS) as ids
let has_room = ids.available
let two = 2
let both = ids.available and ids.last < 2
action take
  limit ids.available
  ids.take()
invariant Counts
  ids.last <= 3
check two
  IDS = 2, MAX = 2
  expect holds
proof All
  with IDS = 2, MAX = 2
  Counts by induction
"""


@pytest.mark.parametrize(
    ("old", "new", "passes"),
    [
        ("", "", True),
        ("IDS = 2, MAX = 2", "IDS = 2, MAX = 5", True),
        ("MAX = IDS", "MAX = IDS + 1", True),
        ("take\n  limit ids.available", "take\n  limit has_room", True),
        ("MAX = IDS", "MAX = 2", False),
        ("MAX = IDS) as ids", "MAX = 2) as ids\nuse Fresh(MAX = IDS) as others", False),
    ],
)
def test_a_limit_is_set_by_the_proof_only_if_a_setting_reaches_it(old, new, passes):
    assert old in SUPPLY
    result = proved(SUPPLY.replace(old, new))
    assert [gap.name for gap in result.caveats.open] == ([] if passes else ["limit"])


@pytest.mark.parametrize("limit", ["ids.available and ids.last < two", "both"])
def test_a_setting_does_not_excuse_the_other_part_of_a_limit(limit):
    text = SUPPLY.replace("MAX = IDS", "MAX = IDS + 5")
    result = proved(text.replace("limit ids.available", f"limit {limit}"))
    assert gaps(result) == [f"`Counts` beyond the limit `{limit}`"]
