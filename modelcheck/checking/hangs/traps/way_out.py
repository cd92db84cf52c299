"""Looks for a run from a state to its goal in the design without limits, which rules out a trap.

A correct design has such a run from every state at a limit. The interpreter finds it in a fraction
of the time that the solver takes to fail with its larger set of facts.
"""

from __future__ import annotations

from contextlib import suppress
from random import Random

from modelcheck.checking.hangs.loops.design import Design
from modelcheck.checking.hangs.loops.proof.numbers import NotProved
from modelcheck.checking.hangs.loops.shown import sparse_run
from modelcheck.checking.hangs.traps.settling import actions_of_trap, random_run
from modelcheck.core.analysis.goals import liveness_of
from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.blocked import bound_names, violated_obligation
from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import giving_up_after

_RUNS, _STEPS = 6, 60
_WORK = 50_000
"""In the units of `WorkLimit`. It is not taken from the work of the trap."""


def has_way_out(
    check: Check, result: PropertyResult, run: Trace, deadline: Deadline, *, only_fair: bool
) -> bool:
    """Return true if the actions of a trap can lead from the end of a run to its missed goal."""
    liveness = liveness_of(check.model.property(result.name))
    assert liveness is not None
    line = violated_obligation(liveness, result)
    assert line is not None
    with giving_up_after(_WORK, deadline.is_over), suppress(NotProved, Failed):
        design = Design(check, result.name)
        semantics, names = design.semantics, bound_names(line, result)
        pairs = zip(liveness.obligations, design.liveness.obligations, strict=True)
        goal = next(widened.goal for own, widened in pairs if own is line)
        start = sparse_run(design, check.model, run).states[-1]
        actions, random = actions_of_trap(check.model, only_fair), Random(0)
        runs = (random_run(semantics, actions, start, _STEPS, random) for _ in range(_RUNS))
        return any(semantics.evaluate(goal, state, names) for run in runs for state in run)
    return False
