"""Rejects two writes to one place, since the updates of a step are simultaneous."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.core.model import statements as stmt
from modelcheck.core.model.types import Seq
from modelcheck.support.diagnostics import Collector, Label


def reject_double_writes(block: Sequence[stmt.Statement], collector: Collector) -> None:
    """Report two updates of one place in one block that cannot both take effect.

    Conflicts that depend on values (two members that may be equal, a branch) are detected when the
    step is taken.
    """
    seen: dict[stmt.Place, stmt.Assign | stmt.Change] = {}
    for statement in block:
        if not isinstance(statement, stmt.Assign | stmt.Change):
            continue
        first = seen.setdefault(statement.place, statement)
        if first is statement or not _conflict(first, statement):
            continue
        place = statement.place.span
        other = first.place.span
        assert place is not None and other is not None
        collector.error(
            "two-writes",
            f"conflicting writes to `{place.text}` in one step",
            place,
            label="written again here",
            labels=(Label(other, "first written here"),),
            notes=(
                "all updates of an action take effect at once, so a later one does not override "
                "an earlier one",
            ),
            help=("choose one value with `if ... then ... else`, or split the action in two",),
        )


def _conflict(first: stmt.Assign | stmt.Change, second: stmt.Assign | stmt.Change) -> bool:
    if isinstance(first, stmt.Assign) and isinstance(second, stmt.Assign):
        return first.value != second.value
    if isinstance(first, stmt.Change) and isinstance(second, stmt.Change):
        return isinstance(first.place.type, Seq)
    return True
