"""Finds a goal that is still pending where a run ends, which makes a deadlock there a hang."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from modelcheck.core.interpreter.choices import choices
from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.model import AlwaysPossible, Liveness, Model
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.blocked import Goal, first_pending, predicate
from modelcheck.support.stopping import polling


class PendingGoal(NamedTuple):
    """A goal of the property `name`, which is pending from the trace's state `since` on."""

    name: str
    is_goal: Goal
    since: int


def pending_goals(model: Model, trace: Trace) -> Iterator[PendingGoal]:
    """Yield the goals that a run misses if it stays in its last state for ever."""
    for prop in model.properties:
        if isinstance(prop, AlwaysPossible):
            is_goal = predicate(prop.parts, {})
            if not is_goal(trace.states[-1]):
                yield PendingGoal(prop.name, is_goal, 0)
        elif isinstance(prop, Liveness):
            yield from _of_liveness(prop, trace)


def _of_liveness(prop: Liveness, trace: Trace) -> Iterator[PendingGoal]:
    for obligation in (line for line in prop.obligations if not line.assumed):
        frame = Frame((), {})
        for _ in polling(choices(obligation.binders, Evaluators().of)(frame)):
            names = dict(frame.names)
            since = first_pending(obligation, names, trace)
            # `eventually` asks for its goal only once.
            if since == 0 or (since is not None and obligation.kind != "eventually"):
                yield PendingGoal(prop.name, predicate([obligation.goal], names), since)
