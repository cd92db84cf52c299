"""The tests' own definition of a stuttering step, which shares no code with the engines."""

from __future__ import annotations

from modelcheck.model.model import Model
from modelcheck.model.values import State


def stutters(model: Model, before: State, after: State | None) -> bool:
    """Whether the step is taken, and everything that it changes is a ghost variable."""
    if after is None:
        return False
    ghosts = {each.position for each in model.variables if each.ghost}
    return all(before[i] == after[i] for i in range(len(before)) if i not in ghosts)
