"""Steps that belong to no one process, because they write in a loop over members."""

from __future__ import annotations

from modelcheck.analysis.members import member_loops
from modelcheck.analysis.possible_errors import errors_of
from modelcheck.model.model import Action
from modelcheck.model.statements import Choice, Invoke, Lose, Place, Repeat, Statement
from modelcheck.model.variables import Owner
from modelcheck.model.visit import walk


def is_collective(action: Action) -> bool:
    """Whether the order of members may decide whose step it is: it writes first in their loop.

    Where the simplest trace is chosen, all such steps count as those of one further process.
    """
    for statement in action.updates if action.process is None else ():
        if not isinstance(statement, Choice | Repeat | Invoke):
            if any(owner.kind != "channel" for owner in _owners(statement)):
                return False
            continue
        for loop in member_loops(statement):
            owners = _owners(loop)  # after an error it matters whether anything was written
            if len(owners) > 1 or any(owner.key or errors_of(loop) for owner in owners):
                return True
    return False


def _owners(statement: Statement) -> set[Owner]:
    written = (each for each in walk(statement) if isinstance(each, Place | Lose))
    return {each.owner if isinstance(each, Lose) else each.variable.owner for each in written}
