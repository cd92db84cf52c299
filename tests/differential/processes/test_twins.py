"""A model with a `process` has the results of its twin without one, and no more states."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading import loader
from modelcheck.proving.decide import decide
from tests.markers import nightly_if
from tests.searching import plain_search

HERE = Path(__file__).parent
ROOT = HERE.parents[2]

TWINS = {
    "queue": HERE / "queue_by_hand.model",
    "payment": HERE / "payment_by_hand.model",
    "reconcile": HERE / "reconcile_by_hand.model",
    "ticket_lock": ROOT / "docs" / "examples" / "ticket_lock.model",
    "log_from_counter": HERE / "log_from_counter_by_hand.model",
    "quorum_register": HERE / "quorum_register_by_hand.model",
}
SHIPPED = ("log_from_counter", "quorum_register")


def findings(outcome: Outcome) -> dict[str, tuple[str, int | None]]:
    """Return the verdict on each property, with the length of its trace."""
    return {each.name: (each.verdict.value, each.steps) for each in outcome.results}


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("name", nightly_if(lambda name: name in SHIPPED, TWINS))
def test_a_process_has_the_verdicts_and_trace_lengths_of_its_twin(name: str) -> None:
    folder = ROOT / "protocols" / "registers" if name in SHIPPED else HERE
    file = loader.load_file(folder / f"{name}.model")
    twin = loader.load_file(TWINS[name])
    assert file.warnings == ()
    for check in (each for each in file if each != "larger"):
        ours, theirs = plain_search(file[check]), plain_search(twin[check])
        assert ours.as_expected, (check, ours.unmet_expectations)
        assert findings(ours) == findings(theirs), check
        assert ours.complete == theirs.complete, check
        if ours.complete:
            assert ours.stats.distinct <= theirs.stats.distinct, check


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("name", "proof", "is_proved"),
    [
        ("ticket_lock", "NoStarving", True),
        ("ticket_lock", "WrongRank", False),
        ("payment", "AnySize", True),
    ],
)
def test_a_proof_about_a_process_has_the_result_of_its_twin(
    name: str, proof: str, is_proved: bool
) -> None:
    file = loader.load_file(HERE / f"{name}.model")
    (result,) = decide(file, proof, ProofOptions(suggest=False))
    assert (result.verdict.name == "PROVED") == is_proved
