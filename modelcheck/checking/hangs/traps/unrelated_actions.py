"""Finds the actions whose limits cannot affect a goal, so that a hang at those limits is real.

Start from an action with a limit, and add each action that reads or writes what one of them writes,
or shares its fairness. These actions are *unrelated* if the goal reads nothing that they write. The
other actions then neither read nor write any variable that an unrelated action writes.

So the limits of unrelated actions cannot cause a hang. If the goal is unreachable with the limits,
further unrelated steps do not make it reachable. If a fair loop misses the goal, repeat the steps
that the other actions take in it, and interleave unrelated steps. That run is fair without these
limits, and still misses the goal. A fault with a budget is on no loop and on no path to a goal, so
it may read and write anything. Assumptions count as goals here.

This needs no solver. Unlike a trap, it also covers loops in which the goal stays reachable.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from modelcheck.core.analysis.dependencies import Influence, positions_read
from modelcheck.core.analysis.reachable import reachable
from modelcheck.core.model.model import AlwaysPossible, Liveness, Model
from modelcheck.core.model.open_model import limits_of


def unrelated_actions(model: Model, name: str) -> set[str]:
    """Return the names of the actions that are unrelated to the goals of a property."""
    claim = model.find_property(name)
    if not isinstance(claim, Liveness | AlwaysPossible):
        return set()
    # A premise needs to be true only once, and the run up to there stays as it is.
    goals: Sequence[object] = (
        claim.parts
        if isinstance(claim, AlwaysPossible)
        else [(line.goal, line.assumed) for line in claim.obligations]
    )
    read_by_goals = positions_read(tuple(goals))
    influence = Influence(model)
    actions = {action.name: action for action in model.actions if action.budget is None}
    written = {key: influence.written_by(action) for key, action in actions.items()}
    used = {key: written[key] | positions_read(action) for key, action in actions.items()}

    def affected_by(key: str) -> Iterator[str]:
        yield from actions[key].fair_with
        yield from (other for other in actions if used[other] & written[key])

    found = set[str]()
    for key, action in actions.items():
        if limits_of(action) and not action.fault:
            group = set(reachable([key], affected_by))
            if not any(written[member] & read_by_goals for member in group):
                found |= group
    return found
