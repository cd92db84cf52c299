"""The models of Kafka, Flink and Spark explain the recorded runs of these systems.

These tests need no Java. `test_engines.py` runs the systems.
"""

from __future__ import annotations

from functools import cache

import pytest

import modelcheck
from examples.support.ties import Tie, log_name
from modelcheck.core.model.proof import Proof
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.resolve.proof import open_proof
from modelcheck.proving.decide import decide
from tests.markers import nightly_after, release_after

from .ties import TIES

each_tie = pytest.mark.parametrize("tie", TIES, ids=lambda tie: tie.folder.name)

EVENTS_BEFORE_MISTAKE = {
    "flink_kafka_sink": {"short_timeout": 6, "read_uncommitted": 5, "skips_recovered_commits": 6},
    "flink_sink": {"drops_sink_state": 7, "commits_twice": 10, "commits_early": 4, "gives_up": 8},
    "kafka_streams": {
        "no_group_metadata": 17,
        "unstable_offset": 11,
        "offset_alone": 5,
        "no_changelog": 6,
        "reads_uncommitted": 5,
    },
    "kafka_transactions": {"read_uncommitted": 20, "no_rewind": 13, "late_marker": 33},
    "spark_query": {"appending_sink": 7, "overwriting_rename": 11, "swallowed_error": 5},
}
"""A log that is rejected at another event says nothing about its mistake."""


@cache
def opened_proof(model: str, name: str) -> Proof:
    return open_proof(modelcheck.load(model).for_proofs.resolved, name)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("tie", "name"),
    [
        case
        for tie in TIES
        for case in nightly_after(
            1,
            release_after(
                5,
                [
                    pytest.param(tie, log.name, id=f"{tie.folder.name}-{log.stem}")
                    for log in tie.recorded_runs
                ],
            ),
        )
    ],
)
def test_a_recorded_run_is_explained_by_an_instance_that_the_proof_covers(
    tie: Tie, name: str
) -> None:
    result = tie.explain(tie.folder / "recorded" / name)
    assert result, str(result)

    proof, used = opened_proof(tie.model, tie.proof), result.model.settings
    assert all(used.rules.values()), "the runs must not need a rule to be removed"
    assert set(result.removed) <= set(proof.general)
    fixed = proof.fixed_settings.written()
    with_defaults = proof.defaults.written() | used.written()
    assert {name: with_defaults.get(name) for name in fixed} == fixed
    bounded_faults = {each.name for each in proof.model.counters}
    assert all(used.budgets.get(name) == 0 for name in bounded_faults)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("tie", "mistake"),
    [
        case
        for tie in TIES
        for case in nightly_after(
            1, [pytest.param(tie, name, id=f"{tie.folder.name}-{name}") for name in tie.mistakes]
        )
    ],
)
def test_the_recorded_run_of_a_mistake_is_rejected(tie: Tie, mistake: str) -> None:
    result = tie.explain(tie.folder / "recorded" / log_name(0, mistake))
    assert result.verdict == "rejected", str(result)
    assert result.explained == EVENTS_BEFORE_MISTAKE[tie.folder.name][mistake], str(result)


@pytest.mark.ci_cases(1)
@each_tie
def test_the_proof_is_about_one_effect_and_no_loss(tie: Tie) -> None:
    proof = opened_proof(tie.model, tie.proof)
    goals = {goal.name.rpartition(".")[2] for line in proof.steps for goal in line.goals}
    assert {"OneEffect", "NoLoss"} <= goals


@pytest.mark.release
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("seed", [1, 2])  # tests/protocols has the default seed
@each_tie
def test_the_proof_goes_through_with_other_solver_seeds(tie: Tie, seed: int) -> None:
    options = ProofOptions(seconds=None, seed=seed, self_check=False)
    result = decide(modelcheck.load(tie.model), tie.proof, options)
    assert result, str(result)
