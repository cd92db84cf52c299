"""Without anything that exactly-once needs, the proof of a stream system is `violated`.

The variants come from the files: each check that expects `OneEffect` or `NoLoss` to fail names the
rules and parameters that these properties need. This tests the answer that users get, which comes
from a search. `test_proofs.py` gives broken variants to the solver instead.

For Zab, the solver gets the one query that each named rule is needed for.
"""

from __future__ import annotations

import re
from typing import Any

import pytest
from attrs import evolve

from modelcheck.core.model.model import ExpectProperty, Invariant
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.core.results.query_subject import InductiveStep
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.options import ProofOptions, SolverEffort
from modelcheck.engines.solver.queries import ask
from modelcheck.language.loading.file import File
from modelcheck.language.loading.settings import as_overrides
from modelcheck.language.resolve.proof import open_proof
from modelcheck.proving.decide import decide
from tests import declared
from tests.markers import nightly_after, release_after

from .mechanisms import ROOT, shipped_protocol
from .systems import EXACTLY_ONCE, SECTIONS

PROVED = [
    name
    for _, name, _ in SECTIONS["Exactly-once effects"]
    if declared.proofs(ROOT / "protocols" / f"{name}.model")
]

_FAILURE = re.compile(
    r"^\s+(?!#).*\bExactlyOnce\.(OneEffect|NoLoss) fails(?!.* runs)", re.MULTILINE
)


def broken_checks(name: str) -> list[str]:
    """The checks that expect exactly-once to fail, by the text, so that collecting is cheap."""
    text = (ROOT / "protocols" / f"{name}.model").read_text("utf-8")
    blocks = re.findall(r"^check (\w+).*\n((?: .*\n)+)", text, re.MULTILINE)
    return [check for check, body in blocks if _FAILURE.search(body)]


def expected_failures(file: File, check: str) -> set[str]:
    """The exactly-once properties that a search of a check must find violated."""
    (info,) = (each for each in file.checks if each.name == check)
    expected = (each for each in info.expectations if isinstance(each, ExpectProperty))
    return {each.name for each in expected if each.verdict == "fails" and not each.sampling} & set(
        EXACTLY_ONCE
    )


def variants() -> list[Any]:
    """One case for each broken check. Of each system, `--full` runs the first two."""
    of_each = ([pytest.param(name, check) for check in broken_checks(name)] for name in PROVED)
    return [case for cases in of_each for case in release_after(2, nightly_after(1, cases))]


@pytest.mark.parametrize("name", PROVED)
def test_no_broken_check_is_overlooked(name: str) -> None:
    file = shipped_protocol(name)
    assert broken_checks(name) == [each for each in file if expected_failures(file, each)] != []


@pytest.mark.ci_cases(2)
@pytest.mark.sample(12)
@pytest.mark.parametrize(("name", "check"), variants())
def test_the_proof_of_a_broken_variant_is_violated(name: str, check: str) -> None:
    file = shipped_protocol(name)
    (info,) = (each for each in file.checks if each.name == check)
    proofs = (open_proof(file.for_proofs.resolved, each.name) for each in file.proofs)
    proof = next(each for each in proofs if set(EXACTLY_ONCE) <= set(each.goal_names))
    excluded = {each.name for each in proof.model.actions if each.at_most == 0}
    if any(each.name in excluded and each.at_most != 0 for each in file[check].model.actions):
        pytest.skip("the check enables a fault that the proof assumes not to happen")
    switches = evolve(info.settings.excluding(proof.general).excluding_faults(), restrictions={})

    (result,) = decide(file, proof.name, settings=switches)

    assert result.verdict is ProofVerdict.VIOLATED
    assert not any(each.queries for each in result.steps), "the solver was not needed"
    runs = {met.name: met for each in result.steps if (met := each.counterexample)}
    assert expected_failures(file, check) & set(runs)
    for met in runs.values():
        assert replay(met.model, met.trace) is None
        if met.name in EXACTLY_ONCE:
            line = met.model.property(met.name).parts[met.conjunct]  # type: ignore[union-attr]
            assert not Semantics(met.model).evaluate(line, met.trace.states[-1])


ZAB = "consensus/zab"
ZAB_RULES = {
    "ranks_by_epoch": ("CommitsAreKept", 1, "select_history"),
    "best_history": ("CommitsAreKept", 1, "select_history"),
    "keeps_promise": ("OnePromisePerEpoch", 0, "crash"),
    "promises_once": ("OnePromisePerEpoch", 3, "ack_epoch"),
    "tells_joiners": ("FollowersCopyLeaders", 1, "propose"),
    "reloads": ("LogsAreWrittenInOrder", 1, "time_out"),
    "synchronises": ("CommitsAreKept", 0, "commit_new_leader"),
    "disk_first": ("LogsAreWrittenInOrder", 0, "ack_new_leader"),
    "log_first": ("CommitsAreKept", 4, "write_epoch"),
}
"""For each rule, a lemma, the index of a line, and the action that breaks it without the rule."""


@pytest.mark.nightly
def test_no_rule_of_zab_is_overlooked() -> None:
    assert {rule for each in shipped_protocol(ZAB).checks for rule in each.settings.rules} == set(
        ZAB_RULES
    )


@pytest.mark.nightly
@pytest.mark.parametrize("rule", ZAB_RULES)
def test_the_solver_needs_each_rule_of_zab(rule: str) -> None:
    """A check shows each of these variants to be broken. Here no search answers for the solver."""
    lemma, line, action = ZAB_RULES[rule]
    without = as_overrides(Settings(rules={rule: False})).settings
    proof = open_proof(shipped_protocol(ZAB).resolved, "AnySize", without)
    known: list[Invariant] = []
    for argument in proof.steps:
        induction = Induction(proof, argument, tuple(known))
        if any(each.name == lemma for each in induction.invariants):
            break
        known += induction.invariants

    situation = induction.situation_of(InductiveStep(action), lemma, line)

    assert situation is not None
    assert ask(situation.query, ProofOptions(effort=SolverEffort.LITTLE)).status != "unsat"


@pytest.mark.nightly
def test_the_proof_of_zab_is_violated_if_a_leader_selects_any_history() -> None:
    without = Settings(rules={"best_history": False})

    (result,) = decide(shipped_protocol(ZAB), "AnySize", settings=without)

    assert result.verdict is ProofVerdict.VIOLATED
    runs = {met.name: met for each in result.steps for met in each.counterexamples}
    assert replay(runs["NoCommittedLoss"].model, runs["NoCommittedLoss"].trace) is None
