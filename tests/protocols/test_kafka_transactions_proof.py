"""The proofs of Kafka transactions cover every safety property, and each needs its safeguard.

Without the safeguard, a search finds a run that violates the property, and the solver no longer
proves the step that relied on it. `test_needed_rules.py` does this for exactly-once.
"""

from __future__ import annotations

from functools import cache

import pytest
from attrs import evolve, frozen

from modelcheck.core.model.model import Invariant, StepProperty
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import Verdict
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.options import ProofOptions, SolverEffort
from modelcheck.engines.solver.queries import ask
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.language.loading.settings import as_overrides
from modelcheck.language.resolve.proof import open_proof
from modelcheck.support.source import Source
from tests.searching import plain_search

from .mechanisms import PROTOCOLS, shipped_protocol

pytestmark = pytest.mark.nightly

MODEL = "streams/kafka_transactions"


@frozen
class Variant:
    """The protocol without one safeguard.

    goal    the property that needs the safeguard
    check   a check in which it then fails. The check removes the safeguard, unless `edit` does
    action  the step that can no longer be proved to preserve the goal, or else `lemma`
    edit    for a safeguard that is no named rule: a text of the model, and its replacement
    """

    goal: str
    check: str
    action: str
    lemma: str | None = None
    edit: tuple[str, str] | None = None


VARIANTS = [
    Variant("NoZombieRecord", "partition_ignores_epoch", "late_produce"),
    Variant("NoZombieRequest", "coordinator_ignores_epoch", "add_partitions_to_txn"),
    Variant("TrueResponse", "coordinator_ignores_epoch", "end_txn"),
    Variant("EpochsNeverDecrease", "partition_ignores_epoch", "late_produce"),
    Variant("EpochsNeverDecrease", "ignores_coordinator_epoch", "write_txn_marker"),
    Variant("MarkersFollowDecision", "marker_with_same_epoch", "late_marker"),
    Variant("ValidTransition", "zombie_writes_log", "time_out_early"),
    Variant("ValidTransition", "concurrent_transactions", "add_partitions_to_txn"),
    Variant("ValidTransition", "init_does_not_wait", "init_producer_id"),
    Variant("InOrder", "no_deduplication", "late_produce"),
    Variant("AcknowledgedIsStored", "sequence_gap", "produce", lemma="BatchesAreStored"),
    Variant("ReadCommitted", "reads_past_lso", "fetch"),
    Variant("ReadCommitted", "reads_aborted", "fetch"),
    # A marker does not raise the partition's producer epoch.
    Variant(
        "MarkerFences",
        "late_requests",
        "write_txn_marker",
        edit=("  p.producer_epoch[id]    := epoch\n", ""),
    ),
    # The LSO follows the last record of a transaction, instead of staying at its first.
    Variant(
        "LsoIsFirstUndecided",
        "three_partitions",
        "produce",
        lemma="OpenUntilMarker",
        edit=("  if not is_open(p, id)\n    p.first_offset[id] :=", "  p.first_offset[id] :="),
    ),
]

each_variant = pytest.mark.parametrize("variant", VARIANTS, ids=lambda v: f"{v.goal}-{v.check}")


@cache
def edited(edit: tuple[str, str] | None) -> File:
    if edit is None:
        return shipped_protocol(MODEL)
    path = PROTOCOLS / f"{MODEL}.model"
    text = path.read_text("utf-8")
    assert text.count(edit[0]) == 1
    return loader.load_source(Source(str(path), text.replace(*edit)))


def induction_of(name: str, proof: Proof) -> Induction:
    """The line of the proof that has this goal or lemma, assuming all earlier lines."""
    known: list[Invariant] = []
    for line in proof.steps:
        proved = (*line.goals, *line.lemmas)
        if name in [each.name for each in proved]:
            return Induction(proof, line, tuple(known))
        known += [each for each in proved if isinstance(each, Invariant)]
    raise KeyError(name)


def test_every_safety_property_is_the_goal_of_a_proof() -> None:
    file = shipped_protocol(MODEL)
    properties = file["correct"].model.properties
    safety = {each.name for each in properties if isinstance(each, Invariant | StepProperty)}
    proofs = (open_proof(file.for_proofs.resolved, each.name) for each in file.proofs)
    assert safety == {name for proof in proofs for name in proof.goal_names}


@each_variant
def test_without_its_safeguard_a_goal_is_false(variant: Variant) -> None:
    outcome = plain_search(edited(variant.edit)[variant.check], until=[variant.goal])
    assert outcome[variant.goal].verdict is Verdict.FAILS


@each_variant
def test_without_its_safeguard_a_step_is_not_proved(variant: Variant) -> None:
    file = edited(variant.edit)
    (check,) = (each for each in file.checks if each.name == variant.check)
    without = as_overrides(Settings(rules=check.settings.rules)).settings
    proofs = (open_proof(file.for_proofs.resolved, each.name, without) for each in file.proofs)
    proof = next(each for each in proofs if variant.goal in each.goal_names)
    actions = tuple(each for each in proof.model.actions if each.name == variant.action)
    name = variant.lemma or variant.goal

    induction = induction_of(name, evolve(proof, model=evolve(proof.model, actions=actions)))
    queries = (each for each in induction.queries() if each.name == name)

    assert any(
        ask(each, ProofOptions(effort=SolverEffort.LITTLE)).status != "unsat" for each in queries
    )
