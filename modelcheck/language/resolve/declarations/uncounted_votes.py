"""Finds a test for a quorum that leaves out the vote which a line above it has added.

In `if majority(votes)` below `votes += v`, the branch is taken one vote late. With enough voters it
is still taken, so no search shows a symptom, and the late decision can hide a real bug.
"""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.visit import walk


def leaves_out_vote(line: object, update: object, body: Sequence[stmt.Statement]) -> bool:
    """Return true if a line tests for a quorum, and nothing counts the voter of an update above it.

    body  all lines of the action. If one of them adds the voter to a set, its author knows that the
          variable lacks that vote
    """
    voter = _voter(update)
    if voter is None or not any(map(_is_quorum_test, walk(line))):
        return False
    unions = tuple(
        node for node in walk(tuple(body), called=False) if isinstance(node, core.Combine)
    )
    return voter not in walk((line, unions), called=False)


def _voter(update: object) -> core.Term | None:
    """Return the `v` of `votes += v` or `granted[v] := true`."""
    match update:
        case stmt.Change(operator="+=", value=core.SetOf((voter,))):
            return voter
        case stmt.Assign(stmt.Place(path=(*_, stmt.AtKey(voter))), core.Truth(True)):
            return voter
        case _:
            return None


def _is_quorum_test(node: object) -> bool:
    """Return true for `majority(s)`, and for `size(s) >= QUORUM` with no `+` or `-` in it."""
    if not (isinstance(node, core.Compare) and node.operator in (">", ">=")):
        return isinstance(node, core.Majority)
    is_adjusted = any(
        isinstance(part, core.Arithmetic) and part.operator in ("+", "-")
        for part in walk(node, called=False)
    )
    counts = any(isinstance(part, core.Size | core.Count) for part in walk(node.left, called=False))
    return counts and not is_adjusted
