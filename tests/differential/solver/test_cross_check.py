"""The comparison in `cross_check.py` notices planted differences, and allows for early ends."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from attrs import evolve

from modelcheck.core.model.proof import ProofStep
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.core.results.proof import ProofResult, ProofVerdict, StepResult
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.support.limits import Limits
from tests.searching import plain_search

from .cross_check import Agreement, Disagreement, cross_check

ELECTION = """\
protocol Election

type Small = 0..2

sort Node

param ONCE: bool = true

state
  service
    leader: Node? = none
  each Node
    votes: Small = 0

action vote(n in Node)
  when ONCE implies n.votes == 0
  n.votes += 1
  service.leader := n

fault forget at most 1
  service.leader := none

invariant Few
  forall n in Node: n.votes <= 1

reachable Everyone
  forall n in Node: n.votes == 1

stops when forall n in Node: n.votes > 0

proof AnySize
  for any Node
  Few by induction

check once
  Node = 2
  expect holds

check again
  Node = 2
  ONCE = false
  expect Few fails
  expect range
"""


@pytest.fixture
def election(tmp_path: Path) -> Path:
    path = tmp_path / "election.model"
    path.write_text(ELECTION, encoding="utf-8")
    return path


def changed(outcome: Outcome, name: str, **how: Any) -> Outcome:
    """The outcome with another finding for one property."""
    found = tuple(evolve(each, **how) if each.name == name else each for each in outcome.results)
    return evolve(outcome, results=found)


def disagreement(outcome: Outcome, proved: tuple[ProofResult, ...] = ()) -> Disagreement:
    agreed = cross_check(outcome, proved)
    assert isinstance(agreed, Disagreement)
    return agreed


def proved(file: File, standing: ProofVerdict = ProofVerdict.PROVED, **how: Any) -> ProofResult:
    """What comes of the file's proof, as it is claimed."""
    from modelcheck.language.resolve.proof import open_proof

    proof = open_proof(file.resolved, "AnySize")
    argument: ProofStep = proof.steps[0]
    errors = StepResult(proof.runtime_errors, ProofVerdict.PROVED, ())
    return ProofResult(
        proof, (StepResult(argument, standing, (), **how),), errors, (("Node", "1"),)
    )


# --- agreement -------------------------------------------------------------------------


def test_an_early_end_is_gone_along_with(election: Path) -> None:
    outcome = plain_search(loader.load(str(election))["again"])
    # It ended when a range was left, in the third step.
    assert not outcome.complete
    assert cross_check(outcome) == Agreement(3)


def test_a_limit_is_gone_along_with(election: Path) -> None:
    for depth in range(1, 5):
        outcome = plain_search(loader.load(str(election))["once"], Limits(depth=depth))
        assert isinstance(cross_check(outcome), Agreement)


def test_a_proof_counts_for_the_checks_that_are_its_instances(election: Path) -> None:
    file = loader.load(str(election))
    outcome = plain_search(file["once"])
    assert cross_check(outcome, (proved(file),)) == Agreement(6, proofs=("AnySize",))
    other = plain_search(file["again"])
    agreed = cross_check(other, (proved(file),))
    assert isinstance(agreed, Agreement) and agreed.proofs == ()


def test_more_faults_than_a_proof_allows_are_none_of_its_instances(election: Path) -> None:
    file = loader.load(str(election))
    outcome = plain_search(file.instance("once", Settings(budgets={"forget": 2})))
    agreed = cross_check(outcome, (proved(file),))
    assert isinstance(agreed, Agreement) and agreed.proofs == ()
    fewer = plain_search(file.instance("once", Settings(other_faults=False)))
    assert cross_check(fewer, (proved(file),)) == Agreement(6, proofs=("AnySize",))


def test_what_is_not_proved_for_any_size_says_nothing(election: Path) -> None:
    file = loader.load(str(election))
    wrong = changed(plain_search(file["once"]), "Few", verdict=Verdict.FAILS)
    for claimed in (
        proved(file, ProofVerdict.UNKNOWN),
        evolve(proved(file), alive=None),
    ):
        assert isinstance(cross_check(wrong, (claimed,)), Agreement)


# --- disagreement ----------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.parametrize(
    ("check", "name", "how"),
    [
        ("again", "Few", {"steps": 1}),
        ("again", "Few", {"verdict": Verdict.HOLDS, "steps": None}),
        ("once", "Few", {"verdict": Verdict.FAILS, "steps": 2}),
        ("once", "Everyone", {"steps": 3}),
        ("once", "deadlock", {"verdict": Verdict.FAILS, "steps": 0}),
        ("once", "range", {"verdict": Verdict.FAILS, "steps": 2}),
        ("again", "range", {"verdict": Verdict.HOLDS, "steps": None}),
    ],
)
def test_another_finding_is_noticed(
    election: Path, check: str, name: str, how: dict[str, Any]
) -> None:
    outcome = plain_search(loader.load(str(election))[check], keep_going=True)
    assert isinstance(cross_check(outcome), Agreement)
    wrong = disagreement(changed(outcome, name, **how))
    assert wrong.name == name
    assert name in str(wrong)


def test_a_property_that_is_proved_must_not_be_violated(election: Path) -> None:
    file = loader.load(str(election))
    wrong = changed(plain_search(file["once"]), "Few", verdict=Verdict.FAILS, steps=9)
    assert disagreement(wrong, (proved(file),)) == Disagreement(
        "Few", "fails after 9 steps", "the proof `AnySize` proves it for any size"
    )
