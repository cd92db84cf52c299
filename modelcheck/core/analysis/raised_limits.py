"""Finds the parts of `limit` lines that the parameters of a safety proof do not remove.

A proof for any `MAX` is a proof of the design without `limit term < MAX`, because every finite run
of that design is a run of the model once `MAX` is high enough. That argument needs three things:

1. The part becomes true in any given state as some open parameters rise (`rising.py`).
2. The axioms and the conditions on sizes let them rise.
3. Raising them changes nothing else: the design and the goals use them only as upper ends of
   types and ranges.

A part is *raised* if it has all three. It is *shared* if only the design breaks the third, as with
`slot := n mod MAX`. Any other part is *fixed*.
"""

from __future__ import annotations

from collections.abc import Container, Mapping
from collections.abc import Set as Names
from typing import NamedTuple

from modelcheck.core.analysis.rising import becomes_true, parameters_in
from modelcheck.core.analysis.search_bounds import conditions_on_sizes, parameters_computed_with
from modelcheck.core.model.model import is_lemma
from modelcheck.core.model.open_model import LimitPart, limit_parts
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.statements import Guard
from modelcheck.core.model.terms import Term


class Unraised(NamedTuple):
    """The parts of a proof's limits that are not raised."""

    fixed: frozenset[LimitPart]
    shared: frozenset[LimitPart]


def unraised_limits(proof: Proof) -> Unraised:
    """Sort the limits of the enabled actions, except `set_limits`, which the result states."""
    model = proof.model
    parts = limit_parts(action for action in model.actions if action.at_most != 0)
    limits = {part: condition for part, condition in parts if part not in proof.set_limits}
    if not limits:
        return Unraised(frozenset(), frozenset())
    goals = tuple(goal for step in proof.steps for goal in step.goals if not is_lemma(goal))
    # With a higher `MAX`, the goal `size(holders) <= MAX` is another, weaker claim.
    rising = {number.name for number in proof.numbers} - parameters_computed_with(goals)
    of_design = parameters_computed_with((model.initial, model.init, model.actions))
    rest = _not_lifted(limits, rising - of_design, proof)
    fixed = rest & _not_lifted(limits, rising, proof) if rest else rest
    return Unraised(fixed, rest - fixed)


def goals_with_bounds(proof: Proof, fixed: Container[LimitPart]) -> tuple[str, ...]:
    """Return the goals that compute with a parameter which would raise one of these parts."""
    numbers = {number.name for number in proof.numbers}
    bounds = {
        name
        for part, condition in limit_parts(proof.model.actions)
        if part in fixed and becomes_true(condition, numbers)
        for name in numbers & parameters_in(condition)
    }
    goals = (goal for step in proof.steps for goal in step.goals if not is_lemma(goal))
    return tuple(dict.fromkeys(g.name for g in goals if bounds & parameters_computed_with(g)))


def shared_with_own_action(proof: Proof, shared: Container[LimitPart]) -> frozenset[LimitPart]:
    """Return the shared parts whose own action computes with their parameter, outside guards."""
    numbers = {number.name for number in proof.numbers}
    found: set[LimitPart] = set()
    for action in proof.model.actions:
        parts = [(part, term) for part, term in limit_parts([action]) if part in shared]
        if parts:
            lines = tuple(line for line in action.body if not isinstance(line, Guard))
            used = numbers & parameters_computed_with(lines)
            found.update(part for part, term in parts if used & parameters_in(term))
    return frozenset(found)


def _not_lifted(
    limits: Mapping[LimitPart, Term], names: Names[str], proof: Proof
) -> frozenset[LimitPart]:
    """Return the limits that remain if these parameters rise as far as the proof allows.

    They rise in groups, and each group far above the later ones. With the axiom `LOW <= HIGH`,
    `HIGH` comes first, and then `LOW` is free. So the first group that a condition reads must make
    it true, and the later ones count as constants there.
    """
    required = dict(enumerate(conditions_on_sizes(proof)))
    waiting = dict(limits)
    remaining = set(limits)
    names = set(names)
    while names:
        groups = (names, *({name} for name in sorted(names)))
        free = [group for group in groups if all(_settled(required, group).values())]
        if not free:
            break
        group = min(free, key=lambda group: list(_settled(waiting, group).values()).count(False))
        for position in _settled(required, group):
            del required[position]
        for part, is_lifted in _settled(waiting, group).items():
            del waiting[part]
            if is_lifted:
                remaining.remove(part)
        names = names - group
    return frozenset(remaining)


def _settled[Key](conditions: Mapping[Key, Term], group: Names[str]) -> dict[Key, bool]:
    """Return for each condition that reads a parameter of the group whether it becomes true."""
    return {
        key: becomes_true(condition, group)
        for key, condition in conditions.items()
        if not group.isdisjoint(parameters_in(condition))
    }
