"""The remembered steps of a design are those that its interpreter computes."""

from pathlib import Path
from random import Random

import pytest

import modelcheck
from modelcheck.checking.hangs.loops.design import Design
from modelcheck.core.analysis.goals import liveness_of

CASES = Path(__file__).parents[3] / "cases"


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("model", "name"),
    [
        ("fencing/fenced_leader", "fenced"),
        ("streams/flink_async", "correct"),
        ("registers/register_from_log", "correct"),
        (CASES / "limits" / "map_of_owners.model", None),
        (CASES / "limits" / "duelling_proposers.model", None),
        (CASES / "limits" / "parameter_in_a_limit.model", None),
    ],
    ids=lambda value: Path(value or "first").stem,
)
def test_random_runs_meet_the_same_steps(model, name):
    file = modelcheck.load(model)
    check = file[name or file.checks[0].name]
    design = Design(check, next(p.name for p in check.model.properties if liveness_of(p)))
    random = Random(0)
    for _ in range(20):
        state = next(design.initial_states())
        for _ in range(30):
            taken = [step for step in design.semantics.successors(state) if step.after]
            assert [s for steps in design.steps.values() for s in steps.taken_at(state)] == taken
            if taken:
                state = random.choice(taken).after
