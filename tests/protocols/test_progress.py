"""The job of each real engine finishes once faults stop, and only thanks to the declared fairness.

A check loses its verdict, and a proof its last condition, if one `fair` mark is dropped.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping

import pytest
from attrs import Factory, evolve, frozen

from modelcheck.core.model.model import Invariant, Liveness
from modelcheck.core.model.settings import Settings, SettingValue
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.engines.solver.options import ProofOptions, SolverEffort
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.rank.conditions import Conditions
from modelcheck.engines.solver.rank.prover import STUCK
from modelcheck.explaining.fairness_needed import fairness_needed
from modelcheck.language.resolve.proof import open_proof
from tests.searching import plain_search

from .catalog import path_of
from .mechanisms import shipped_protocol
from .systems import PROGRESS, SECTIONS

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(1800)]

GOALS = {model: goal for _, model, (goal,) in SECTIONS[PROGRESS]}


@frozen
class Case:
    """A small instance in which the faults of a model happen.

    spare  the fair actions without whose fairness this instance finishes too
    """

    check: str
    settings: Mapping[str, SettingValue] = Factory(dict)
    budgets: Mapping[str, int] = Factory(dict)
    spare: Collection[str] = ()


CASES = {
    "streams/kafka_streams_v2": Case("correct", {"EVENTS": 1}),
    "streams/spark_structured": Case("skips", {"EVENTS": 2, "KEYS": 1, "VERIFIES_EMPTY": True}),
    "streams/flink_2pc_db": Case("every_fault", {"EVENTS": 1, "LEGACY": False}),
    "streams/flink_2pc_kafka": Case(
        "waits_for_timeout",
        {"EVENTS": 1},
        spare=["skip_commit"],  # no transaction that the job must commit is ever aborted
    ),
    "streams/kafka_transactions": Case(
        "two_producers",
        {"OTHER_RECORDS": 1},
        {"crash": 1, "delay_end_txn": 1, "start_duplicate": 1},
        # The first and the last each abort an abandoned transaction. A retry of EndTxn matters
        # only if another transaction follows.
        spare=["init_aborts_txn", "retry_end_txn", "time_out"],
    ),
}


def only_progress(model: str) -> Outcome:
    """The outcome of the model's case, whose check keeps no property but that about progress."""
    case, goal = CASES[model], GOALS[model]
    # A search that needs larger capacities builds the model anew, so change it only afterwards.
    found = plain_search(
        shipped_protocol(model).instance(case.check, Settings(case.settings, budgets=case.budgets))
    )
    alone = evolve(found.check.model, properties=(found.check.model.property(goal),))
    return evolve(found, check=evolve(found.check, model=alone))


@pytest.mark.parametrize("model", GOALS)
def test_to_finish_is_to_reach_the_state_in_which_nothing_is_lost(model: str) -> None:
    goal = shipped_protocol(model)["correct"].model.property(GOALS[model])
    assert isinstance(goal, Liveness)
    (line,) = goal.obligations
    assert line.premise is None
    assert line.goal.span is not None and line.goal.span.text == "done"
    uses = path_of(model).read_text("utf-8").split("\nuse ")
    (use,) = (each for each in uses if each.startswith(("ExactlyOnce(", "EffectivelyOnce(")))
    assert "done = done" in use.partition("\n\n")[0]


@pytest.mark.parametrize("model", GOALS)
def test_a_job_finishes_after_faults_and_needs_each_fair_mark(model: str) -> None:
    outcome = only_progress(model)

    assert outcome[GOALS[model]].verdict is Verdict.HOLDS
    faults = {each.name for each in outcome.check.model.actions if each.fault}
    assert any(count for name, count in outcome.stats.enabled if name in faults)
    (needs,) = fairness_needed(outcome, plain_search)
    assert [each.action for each in needs.marks if each.needed != "weak"] == [*CASES[model].spare]


@pytest.mark.parametrize("model", ["streams/flink_2pc_db", "streams/flink_2pc_kafka"])
def test_covered_rows_become_visible_even_if_the_job_gets_no_further(model: str) -> None:
    check = plain_search(shipped_protocol(model)["correct"]).check  # with its final capacities
    job = ("invoke", "trigger_checkpoint", "snapshot_state", "complete_checkpoint")
    actions = (evolve(e, fairness=None) if e.name in job else e for e in check.model.actions)
    stalling = evolve(check, model=evolve(check.model, actions=tuple(actions)))

    outcome = plain_search(stalling, keep_going=True)

    assert outcome["Visible"].verdict is Verdict.HOLDS
    assert outcome["Finishes"].verdict is Verdict.LIVELOCKS


@pytest.mark.parametrize("model", ["streams/kafka_streams_v2", "streams/flink_2pc_db"])
def test_a_proof_by_rank_needs_each_fair_mark(model: str) -> None:
    """Fairness serves to prove one query: that some fair step decreases the rank."""
    proof = open_proof(shipped_protocol(model).resolved, "Progress")
    (number,) = (i for i, each in enumerate(proof.steps) if each.rankings)
    line = proof.steps[number]
    earlier = (e for each in proof.steps[: number + 1] for e in (*each.goals, *each.lemmas))
    known = [each for each in earlier if isinstance(each, Invariant)]
    conditions = Conditions(proof, line.rankings[0], known)
    conditions.lowering = {each.name for each in proof.model.actions if each.fairness}
    level = len(line.rankings[0].parts)

    def is_proved_with(fair: set[str]) -> bool:
        query = conditions.query(STUCK, tuple((name, level) for name in sorted(fair)))
        assert query is not None
        return ask(query, ProofOptions(effort=SolverEffort.BOUNDED)).status == "unsat"

    assert is_proved_with(conditions.lowering)
    assert [e for e in conditions.lowering if is_proved_with(conditions.lowering - {e})] == []
