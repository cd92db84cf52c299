"""A random run of a generated model holds as a scenario, and its last step refutes a `cannot`."""

from __future__ import annotations

from random import Random

from attrs import evolve

from modelcheck.checking.scenarios import run_scenarios
from modelcheck.core.model.model import Model
from modelcheck.core.model.types import Bool, Range, Sort
from modelcheck.core.model.values import show
from modelcheck.core.results.scenario import Cause
from modelcheck.engines.reference.semantics import ActionInstance, Semantics

from .generated import MAIN
from .loading import fixed, resolve_files
from .population import model

SEEDS = range(1, 13)


def written(step: ActionInstance) -> str:
    """The step as a scenario writes it, with `_` for each composite argument."""
    arguments = [
        show(binder.type, value) if isinstance(binder.type, Bool | Range | Sort) else "_"
        for binder, value in zip(step.action.binders, step.arguments, strict=True)
    ]
    return step.action.name + (f"({', '.join(arguments)})" if arguments else "")


def random_run(of: Model, chance: Random) -> list[str]:
    """Up to three steps from the first of the initial states."""
    semantics, steps = Semantics(of), []
    state = next((each for each, failure in semantics.initial_states() if failure is None), None)
    while state is not None and len(steps) < 3 and semantics.is_within_constraint(state):
        possible = [each for each in semantics.successors(state) if each.after is not None]
        if not possible:
            break
        step = chance.choice(possible)
        steps.append(written(step))
        state = step.after
    return steps


def test_a_random_run_is_a_scenario() -> None:
    held = 0
    for seed in SEEDS:
        files = model(seed).files
        first = resolve_files(files).checks()[0]
        if not (steps := random_run(fixed(first).model, Random(seed))):
            continue
        text = f"\ncheck by_hand like {first.name}\n"
        for lines in (steps, [*steps[:-1], f"cannot {steps[-1]}"]):
            text += "  scenario\n" + "".join(f"    {line}\n" for line in lines)
        check = resolve_files({**files, MAIN: files[MAIN] + text}).check("by_hand")
        # A scenario also fails at a violation on its way, which a random run may well have.
        taken, denied = run_scenarios(check.with_model(lambda own: evolve(own, properties=())))
        # Another run that matches the same lines may have a runtime error.
        assert taken.scenario.cause in (None, Cause.RUNTIME_ERROR), seed
        assert denied.scenario.cause is not None, seed
        held += taken.scenario.cause is None
    assert held >= len(SEEDS) // 2
