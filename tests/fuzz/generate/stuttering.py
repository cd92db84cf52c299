"""The tests' own definition of a stuttering step, which shares no code with the engines."""

from __future__ import annotations

from typing import Any

from modelcheck.core.model.model import Model
from modelcheck.core.model.values import State
from modelcheck.core.model.variables import Variable


def stutters(model: Model, before: State, after: State | None) -> bool:
    """Whether the step is taken, and everything that it changes is a ghost or a ghost local."""
    if after is None:
        return False
    variables = {each.position: each for each in model.variables}
    changed = (n for n in range(len(before)) if before[n] != after[n])
    return all(n in variables and _is_hidden(variables[n], before[n], after[n]) for n in changed)


def _is_hidden(variable: Variable, before: Any, after: Any) -> bool:
    """Whether a change of a variable is one of ghosts only."""
    if variable.ghost or not variable.ghost_locals:
        return variable.ghost
    processes = [(before, after)] if variable.owner.key is None else zip(before, after, strict=True)
    for (point, *old), (next_point, *new) in processes:
        if point != next_point:
            return False
        if any(old[n] != new[n] for n in range(len(old)) if n not in variable.ghost_locals[point]):
            return False
    return True
