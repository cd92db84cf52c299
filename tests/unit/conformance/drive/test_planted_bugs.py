"""The default plan finds bugs in implementations of two protocols, and passes correct ones."""

from __future__ import annotations

import pytest

import modelcheck
from tests.markers import nightly_if

from .systems import COMMIT_BUGS, COUNTER_BUGS, FENCING, TWO_PHASE, Commit, Counter

STEPS = 1500
"""A budget in steps alone, so that the speed of the machine decides nothing."""

CASES = [pytest.param(FENCING, Counter, bug, id=bug) for bug in COUNTER_BUGS]
CASES += [pytest.param(TWO_PHASE, Commit, bug, id=bug) for bug in COMMIT_BUGS]

CHEAP = (*COUNTER_BUGS[:4], "yes_before_prepare", "aborts_after_yes")


def failure_of(model, adapter, bug):
    with pytest.raises(modelcheck.Mismatch) as raised:
        modelcheck.drive(*model, adapter, bug, steps=STEPS)
    return raised.value.result.failure


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("model", "adapter", "bug"), nightly_if(lambda case: case.id not in CHEAP, CASES)
)
def test_a_planted_bug_is_found(model, adapter, bug) -> None:
    assert failure_of(model, adapter, bug).differences


@pytest.mark.nightly
def test_the_default_plan_probes_for_hidden_state() -> None:
    with pytest.raises(modelcheck.Mismatch):
        modelcheck.drive(*TWO_PHASE, Commit, "counts_votes_twice")


class ObservedCounter(Counter):
    """Also reports the last token, and the workers that are down, so that every goal shows."""

    def observe(self):
        names = ("n1", "n2")
        idle = {f"{n}.role": "Idle" for n in names}
        up = {f"{n}.up": n in self.workers for n in names}
        seen = {**idle, **up, "service.granted": self.revision, **super().observe()}
        for n, worker in self.workers.items():
            if worker["role"] != "Idle":
                seen[f"{n}.role"] = {worker["role"]: {"token": worker["token"]}}
        return seen


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("model", "adapter"),
    [pytest.param(FENCING, ObservedCounter), pytest.param(TWO_PHASE, Commit)],
)
def test_a_correct_implementation_passes_with_all_required_goals(model, adapter) -> None:
    result = modelcheck.drive(*model, adapter, steps=STEPS)
    assert not result.missed and not result.gaps
    assert result.refusals > 0


@pytest.mark.nightly
@pytest.mark.slow
def test_a_missing_check_is_shrunk_and_named_with_its_guard_and_its_broken_check() -> None:
    failure = failure_of(TWO_PHASE, Commit, "commits_on_any_yes")
    assert failure.inputs == ("send_prepare(p1)", "vote_yes(p1)", "count_vote(p1)", "commit")
    [difference] = failure.differences
    assert (difference.variable, difference.model) == ("network.orders", "{}")
    assert difference.system == "{Order(p1, Commit), Order(p2, Commit)}"
    assert failure.false_guard == "commit is disabled by `coordinator.yes == Participant`"
    assert failure.allowed_by == ("any_yes",)


@pytest.mark.slow
def test_of_actions_that_share_a_method_the_guard_of_the_wrong_outcome_is_named() -> None:
    failure = failure_of(FENCING, Counter, "lost_fence_check")
    assert failure.false_guard.endswith("is disabled by `w.token >= store.fence`")
    assert failure.allowed_by == ()
