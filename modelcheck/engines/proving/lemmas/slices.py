"""Finds the variables on which it depends whether an action preserves a lemma: their *slice*.

A state from which the action breaks the lemma is bad because of these variables alone, so they are
the first place to look for a clause that excludes it (Scimitar: Schultz, Ashton, Howard and
Tripakis, 2024). Sets of variables are bit masks of their positions.
"""

from __future__ import annotations

from modelcheck.core.analysis.dependencies import read_in, updates_of
from modelcheck.core.model.model import Action
from modelcheck.core.model.statements import Assign, Change


def variables_read(part: object) -> int:
    """Return the variables that an expression or a statement reads, also through its calls."""
    return _mask(read_in(part))


def slice_of(action: Action, lemma: object) -> int:
    """Return what the lemma and the guards read, and what flows into the lemma's variables."""
    own = read_in(lemma)
    found = own | read_in((action.binders, action.guards))
    for update, read in updates_of(action):
        if isinstance(update, Assign | Change) and update.place.variable.position in own:
            found |= read
    return _mask(found)


def _mask(positions: set[int]) -> int:
    return sum(1 << each for each in positions)
