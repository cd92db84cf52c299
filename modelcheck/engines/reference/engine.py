"""The entry point of the reference engine, which runs one check by a plain Python search."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from modelcheck.core.model.model import Check, Model
from modelcheck.core.results.conclude import conclude, why_incomplete
from modelcheck.core.results.control import STATES_OF_A_FAILED_CHECK, Control, StoppingRule
from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.reference.search import Exploration, explore
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.reference.verdicts import Case, find_in_time
from modelcheck.support.limits import Limits
from modelcheck.support.stopping import TRACE_GRACE_SECONDS, stopping_when


def check(
    check: Check,
    limits: Limits | None = None,
    keep_going: bool = False,
    control: Control | None = None,
    until: Sequence[str] = (),
    *,
    stop_at_failure: bool = True,
    interpreter: Callable[[Model], Semantics] = Semantics,
) -> Outcome:
    """Run a check with the reference engine, and return its outcome.

    control     has the time limit. OutOfTime is raised if it ends the evaluation of constants
    keep_going  search everything, even when all that the check lists is decided
    until       if given, search until each of these properties or errors was seen violated
    stop_at_failure  end a large search at a violation that the check does not expect
    interpreter  makes the interpreter of the model
    """
    rule = StoppingRule(check, keep_going=keep_going, until=until, stop_at_failure=stop_at_failure)

    def is_over(run: Exploration) -> bool:
        is_decided = rule.is_over(run.safety.steps)
        return is_decided or (rule.has_failed() and run.distinct >= STATES_OF_A_FAILED_CHECK)

    control = (control or Control()).part(rule.with_findings)
    deadline = control.deadline
    with stopping_when(deadline.is_over):
        run = explore(interpreter(check.model), limits or Limits(), is_over, control)
    reason = control.decided or rule.refined(why_incomplete(run.complete, run.limits))
    with stopping_when(deadline.is_over, TRACE_GRACE_SECONDS):
        results, cut = find_in_time(Case(run, reason), deadline)
    return conclude(
        check,
        results,
        run.stats,
        complete=run.complete,
        limits=run.limits or cut,
        outside=run.outside,
    )
