"""The goals of a liveness property, and what it means that a run misses one."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

from modelcheck.checking.loops.design import Design
from modelcheck.checking.loops.flow import Slot
from modelcheck.core.interpreter.choices import choices, domain_values
from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.model.model import Obligation
from modelcheck.core.model.terms import Number
from modelcheck.core.model.values import Binding, State, Value
from modelcheck.core.model.visit import names_read, walk
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.source import Span


class LoopGoal(NamedTuple):
    """One line of a liveness property, with values for its `forall` variables.

    Its methods raise Failed if the line is undefined in a state.
    """

    line: Obligation
    names: dict[str, Value]

    @property
    def binding(self) -> Binding:
        """The `forall` variables with their types and values."""
        return tuple((b.name, b.type, self.names[b.name]) for b in self.line.binders)

    @property
    def must_stay(self) -> bool:
        """True for `eventually always`, which a loop misses even if the goal is true in between."""
        return self.line.kind == "eventually always"

    @property
    def starts_pending(self) -> bool:
        """True if the goal is pending before the initial state."""
        return self.line.kind != "leads to"

    def is_met(self, semantics: Semantics, state: State) -> bool:
        """Return true if the goal is true in a state."""
        return bool(semantics.evaluate(self.line.goal, state, self.names))

    def is_triggered(self, semantics: Semantics, state: State) -> bool:
        """Return true if a state makes the goal pending, unless it also meets it."""
        if self.line.premise is None:
            return self.line.kind != "eventually"
        return bool(semantics.evaluate(self.line.premise, state, self.names))

    def is_pending(self, was_pending: bool, is_triggered: bool, is_met: bool) -> bool:
        """Return true if the goal is pending in a state, given whether it was in the one before."""
        return self.must_stay or ((was_pending or is_triggered) and not is_met)

    def is_pending_after(self, semantics: Semantics, run: Iterable[State]) -> bool:
        """Return true if the goal is pending at the end of a run from an initial state."""
        pending = self.starts_pending
        for state in run:
            is_triggered = self.is_triggered(semantics, state)
            pending = self.is_pending(pending, is_triggered, self.is_met(semantics, state))
        return pending

    def is_missed_in(self, semantics: Semantics, loop: Iterable[State]) -> bool:
        """Return true if a run that repeats these states misses the goal, once it is pending."""
        met = [self.is_met(semantics, state) for state in loop]
        return not (all(met) if self.must_stay else any(met))


class Frozen(NamedTuple):
    """A `forall` variable of a goal with an open domain. A graph keeps it in its states."""

    name: str
    low: int
    high: int
    slot: Slot

    def values(self, highest: int) -> range:
        """Return its values in the check, and further ones up to `highest`."""
        return range(self.low, max(self.high, highest) + 1)


class Goals(NamedTuple):
    """The goals that share a graph.

    goals    one for each choice of the `forall` variables that are not frozen
    mention  a place at which the domain of such a variable depends on the bound of a limit
    """

    goals: list[LoopGoal]
    frozen: list[Frozen]
    mention: Span | None


def goals_of(design: Design) -> list[Goals]:
    """Group the goals of a design. Each line with a frozen variable is a group of its own."""
    groups = [_of_line(design, line) for line in design.liveness.obligations]
    plain = [group for group in groups if not group.frozen]
    mention = next((group.mention for group in plain if group.mention), None)
    joined = Goals([goal for group in plain for goal in group.goals], [], mention)
    # A line without goals may have some with a higher bound.
    return [g for g in (joined, *(g for g in groups if g.frozen)) if g.goals or g.mention]


def _of_line(design: Design, line: Obligation) -> Goals:
    frozen, others = [], []
    of = design.semantics.evaluators.of
    for binder in line.binders:
        found = design.bounds.open_domain(binder.domain)
        is_free = binder.where is None and binder.name not in names_read(line.binders)
        if found is not None and is_free and isinstance(low := found[0], Number):
            high = max(domain_values(binder.domain, of)(Frame((), {})), default=low.value)
            frozen.append(Frozen(binder.name, low.value, high, found[1]))
        else:
            others.append(binder)
    frame = Frame((), {})
    goals = [LoopGoal(line, dict(frame.names)) for _ in choices(others, of)(frame)]
    mentions = (node.span for node in walk(tuple(others)) if design.bounds.is_mention(node))
    return Goals(goals, frozen, next(mentions, None))
