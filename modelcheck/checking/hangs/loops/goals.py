"""The goals of a liveness property, and what it means that a run misses one."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from modelcheck.checking.hangs.loops.design import Design
from modelcheck.checking.hangs.loops.flow import Slot
from modelcheck.core.interpreter.choices import choices, domain_values
from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.model.model import Obligation
from modelcheck.core.model.terms import Binder, Number
from modelcheck.core.model.values import Binding, State, Value
from modelcheck.core.model.visit import names_read, walk
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.source import Span


class LoopCondition(NamedTuple):
    """A line of `Obligation.on_loop`, with values for its own variables."""

    line: Obligation
    names: dict[str, Value]

    @property
    def is_lasting(self) -> bool:
        """True if the condition must hold in all states of the loop, and not just in some."""
        return self.line.kind == "eventually always"


class LoopGoal(NamedTuple):
    """One line of a liveness property, with values for its `forall` variables.

    Its methods raise Failed if the line is undefined in a state.

    on_loop  the conditions that the loop of a violation meets: see `Obligation.on_loop`
    """

    line: Obligation
    names: dict[str, Value]
    on_loop: tuple[LoopCondition, ...] = ()

    @property
    def must_miss(self) -> bool:
        """True if such a loop has a state without the goal. For an `exists`, it need not."""
        return not any(condition.line is self.line.unstable for condition in self.on_loop)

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
        return self.line.premise is None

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
        return (was_pending or is_triggered) and (self.must_stay or not is_met)

    def is_pending_after(self, semantics: Semantics, run: Iterable[State]) -> bool:
        """Return true if the goal is pending at the end of a run from an initial state."""
        pending = self.starts_pending
        for state in run:
            is_triggered = self.is_triggered(semantics, state)
            pending = self.is_pending(pending, is_triggered, self.is_met(semantics, state))
        return pending

    def is_missed_in(self, semantics: Semantics, loop: Sequence[State]) -> bool:
        """Return true if a run that repeats these states misses the goal, once it is pending."""
        for condition in self.on_loop:
            names = self.names | condition.names
            truths = (semantics.evaluate(condition.line.goal, state, names) for state in loop)
            if not (all(truths) if condition.is_lasting else any(truths)):
                return False
        met = [self.is_met(semantics, state) for state in loop]
        return not (self.must_miss and (all(met) if self.must_stay else any(met)))


class Frozen(NamedTuple):
    """A `forall` variable of a goal with an open domain, stored as a constant in each state."""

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
    mention  a place at which the domain of such a variable, or of one in an assumption or an
             `exists`, depends on the bound of a limit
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
    inner = tuple(condition.binders for condition in line.on_loop)
    for binder in line.binders:
        found = design.bounds.open_domain(binder.domain)
        is_free = binder.where is None and binder.name not in names_read((line.binders, inner))
        if found is not None and is_free and isinstance(low := found[0], Number):
            high = max(domain_values(binder.domain, of)(Frame((), {})), default=low.value)
            frozen.append(Frozen(binder.name, low.value, high, found[1]))
        else:
            others.append(binder)

    def mention_in(part: object) -> Span | None:
        return next((node.span for node in walk(part) if design.bounds.is_mention(node)), None)

    def chosen(binders: Sequence[Binder], outer: dict[str, Value]) -> list[dict[str, Value]]:
        frame = Frame((), dict(outer))
        return [dict(frame.names) for _ in choices(binders, of)(frame)]

    # The choices of such a condition are not all known. A loop that misses the goal still violates
    # an `exists`, but no loop is known to meet an assumption.
    known = [condition for condition in line.on_loop if mention_in(condition.binders) is None]
    goals = [
        LoopGoal(
            line, names, tuple(LoopCondition(c, n) for c in known for n in chosen(c.binders, names))
        )
        for names in chosen(others, {})
        if all(assumed in known for assumed in line.assumed)
    ]
    return Goals(goals, frozen, mention_in((tuple(others), inner)))
