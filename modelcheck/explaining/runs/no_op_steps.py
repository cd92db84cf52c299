"""Finds the steps of a lasso that have no effect, and the conditions that explain this."""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve

from modelcheck.core.results.runs.channels import Message
from modelcheck.core.results.runs.run import Run
from modelcheck.core.results.trace import Trace
from modelcheck.explaining.diagnose.skipped_branches import SkippedBranches

_MOST_REASONS = 2  # of one step


def no_op_steps(
    run: Run, trace: Trace, messages: Sequence[Message], *, private: bool
) -> dict[int, tuple[str, ...]]:
    """Map steps to the conditions that have made them skip updates; {} unless the run is a lasso.

    These are the steps that change no component and send nothing; they may consume a message.

    private  whether the conditions may show the inside of modules
    """
    if trace.loop is None:
        return {}
    branches = SkippedBranches(evolve(run.model, shows_private=private))
    receiving = {message.ended for message in messages if message.fate in ("received", "ignored")}
    sending = {message.sent for message in messages}
    reasons = {}
    for number, act in run.acts.items():
        if act.fault or number in sending or _changes_a_component(run, number):
            continue
        state = trace.states[number - 1]
        found = branches.of_step(state, trace.steps[number - 1], or_guards=number in receiving)
        reasons[number] = tuple(found[:_MOST_REASONS])
    return reasons


def _changes_a_component(run: Run, number: int) -> bool:
    before, after = run.states[number - 1 : number + 1]
    variables = (v for v in run.model.variables if not (v.ghost or v.is_process))
    kept = (variable.position for variable in variables if variable.owner.kind != "channel")
    return any(before[position] != after[position] for position in kept)
