"""`prove` says which properties it has not proved: as a gap without blocks, as a note with them."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import modelcheck
from modelcheck import Settings, Status
from modelcheck.proving.decide import decide
from tests.command import run
from tests.loading import load

from .test_default_proof import chosen, proved

MEMBERS = """\
protocol Members
sort Node
param STRICT: bool = false
state
  g
    a: set of Node = {}
    lost: bool = false
action add(n in Node)
  capped: when not STRICT or size(g.a) < 2
  g.a += n
fault forget at most 1
  g.lost := true
stops when true
invariant Trivial
  g.a subset Node
invariant AtMostTwo
  size(g.a) <= 2
"""

KEPT = "invariant Kept\n  not g.lost\n"
ONLY_TRIVIAL = "check first\n  Node = 3\n  expect Trivial holds, AtMostTwo fails\n"
STRICT = "check strict\n  Node = 3, STRICT = true\n  expect AtMostTwo holds, Trivial fails\n"
BLOCK = "proof AnySize\n  for any Node\n  Trivial by induction\n"


def goals_and_gaps(text: str, settings: Settings | None = None) -> tuple[list[str], list[str]]:
    proof = chosen(text, settings)
    assert proof.chosen is not None
    return list(proof.goal_names), [name for name, _ in proof.chosen.unattempted]


@pytest.mark.slow
def test_an_invariant_that_only_a_later_check_names_is_violated() -> None:
    one = "check one\n  Node = 2\n  expect Trivial holds\n"
    two = "check two\n  Node = 2\n  expect AtMostTwo holds\n"
    assert proved(MEMBERS + one + two).verdict.value == "violated"


@pytest.mark.parametrize("expect", ["expect holds", "expect Trivial holds", "expect distinct 8"])
def test_a_check_that_expects_no_failure_expects_every_property_to_hold(expect: str) -> None:
    text = f"{MEMBERS}check one\n  Node = 2\n  {expect}\n"
    assert goals_and_gaps(text) == (["Trivial", "AtMostTwo"], [])


@pytest.mark.parametrize(
    ("lines", "is_goal"),
    [
        ("Node = 2", True),
        ("Node = 1, STRICT = false", True),
        ("Node = 3\n  faults none", True),
        ("Node = 3, STRICT = true", False),
        ("Node = 3\n  without capped", False),
    ],
)
def test_a_property_of_another_check_is_a_goal_in_the_same_design_and_else_a_gap(
    lines: str, is_goal: bool
) -> None:
    first = "check first\n  Node = 3\n  expect Trivial holds, Kept fails\n"
    other = f"check other\n  {lines}\n  expect AtMostTwo holds, deadlock\n"
    expected = (["Trivial", "AtMostTwo"], []) if is_goal else (["Trivial"], ["AtMostTwo"])
    assert goals_and_gaps(MEMBERS + KEPT + first + other) == expected


def test_a_property_that_is_left_out_is_a_goal_only_if_another_check_has_it() -> None:
    one = "check one\n  Node = 2\n  without AtMostTwo\n  expect holds\n"
    two = "check two\n  Node = 1\n  without Trivial\n  expect holds\n"
    assert goals_and_gaps(MEMBERS + one) == (["Trivial"], [])
    assert chosen(MEMBERS + one).uncovered == ("AtMostTwo",)
    assert goals_and_gaps(MEMBERS + one + two) == (["Trivial", "AtMostTwo"], [])


def test_the_settings_of_the_caller_add_the_goals_of_their_design() -> None:
    found = goals_and_gaps(MEMBERS + ONLY_TRIVIAL + STRICT, Settings({"STRICT": True}))
    assert found == (["Trivial", "AtMostTwo"], [])


@pytest.mark.parametrize(("budget", "gaps"), [(1, ["Kept"]), (2, [])])
def test_a_property_that_fails_within_the_declared_faults_is_a_gap(
    budget: int, gaps: list[str]
) -> None:
    calm = "check calm\n  Node = 2\n  faults none\n  expect holds\n"
    faulty = f"check faulty\n  Node = 2\n  faults forget = {budget}\n  expect Kept fails\n"
    goals, found = goals_and_gaps(MEMBERS + KEPT + calm + faulty)
    assert found == gaps and ("Kept" in goals) == (not gaps)


def test_the_only_goal_is_attempted_even_if_a_check_expects_it_to_fail() -> None:
    calm = "check calm\n  Node = 2\n  faults none\n  expect Kept holds, deadlock\n"
    faulty = "check faulty\n  Node = 2\n  expect Kept fails\n"
    assert goals_and_gaps(MEMBERS + KEPT + calm + faulty) == (["Kept"], [])


def test_step_properties_and_those_of_modules_are_goals_and_liveness_is_no_gap() -> None:
    more = """\
step Grows on add(n)
  n in Node
liveness Fills
  eventually g.a == Node
template Lamp(Owner: type)
  state
    lamp
      owners: set of Owner = {}
  invariant Unowned
    empty(lamp.owners)
use Lamp(Owner = Node) as light
check one
  Node = 2
  expect holds
"""
    assert goals_and_gaps(MEMBERS + more) == (
        ["Trivial", "AtMostTwo", "Grows", "light.Unowned"],
        [],
    )


@pytest.mark.parametrize("check", ["", "check one\n  expect holds\n"])
def test_a_refinement_is_a_gap(tmp_path: Path, check: str) -> None:
    body = "state\n  g\n    on: bool = false\naction flip\n  g.on := not g.on\n"
    (tmp_path / "abstract.model").write_text(f"protocol Abstract\n{body}", "utf-8")
    claims = "invariant Either\n  g.on or not g.on\nrefines Abstract with (g.on = g.on)\n"
    path = tmp_path / "concrete.model"
    path.write_text(
        f'protocol Concrete\nimport "./abstract.model" (Abstract)\n{body}{claims}{check}', "utf-8"
    )
    (result,) = modelcheck.prove(path)
    assert (result.verdict.value, result.status) == ("proved", Status.UNDECIDED)
    assert [gap.name for gap in result.caveats.open] == ["Abstract"]
    assert decide(modelcheck.load(path), waive="Abstract")


@pytest.mark.slow
def test_the_command_is_undecided_until_the_gap_is_waived(tmp_path: Path) -> None:
    (tmp_path / "m.model").write_text(MEMBERS + ONLY_TRIVIAL + STRICT, "utf-8")
    ran = run("prove", "m.model", cwd=tmp_path)
    assert ran.code == 3 and "\nUNDECIDED  AnySize" in ran.out
    assert "not examined: `AtMostTwo`" in ran.out and "`--waive AtMostTwo`" in ran.out
    waived = run("prove", "m.model", "--waive", "AtMostTwo", cwd=tmp_path)
    assert waived.code == 0 and "waived: AtMostTwo" in waived.out
    assert run("prove", "m.model", "--waive", "AtMostTwo", "--bounded", "1", cwd=tmp_path).code == 2
    assert run("prove", "m.model", "--waive", "no-proofs", "--bounded", "1", cwd=tmp_path).code != 2


@pytest.mark.slow
def test_every_report_of_a_block_names_what_no_proof_covers(tmp_path: Path) -> None:
    (tmp_path / "m.model").write_text(MEMBERS + BLOCK, "utf-8")
    note = "not covered by any proof: `AtMostTwo`"
    ran = run("prove", "m.model", "--junit", "junit.xml", cwd=tmp_path)
    assert ran.code == 0 and note in ran.out
    assert note in (tmp_path / "junit.xml").read_text("utf-8")
    document = json.loads(run("prove", "m.model", "--format", "json", cwd=tmp_path).out)
    assert document["files"][0]["proofs"][0]["properties_not_covered"] == ["AtMostTwo"]
    assert note in modelcheck.describe(modelcheck.prove(tmp_path / "m.model"))


def test_a_property_is_covered_by_any_proof_and_also_after_using() -> None:
    more = """\
reachable Full
  g.a == Node
lemma Unused
  g.a subset Node
liveness Fills
  eventually g.a == Node
proof Other
  for any Node
  Kept by induction using AtMostTwo
"""
    assert load(MEMBERS + KEPT + BLOCK + more).resolved.proof_table.uncovered() == ("Fills",)
