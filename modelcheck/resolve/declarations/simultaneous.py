"""Detects mistakes that come from reading the simultaneous updates of a step as sequential.

These are writing one place twice, and sending the old value of a counter that was just changed.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from modelcheck.diagnostics import Collector, Label, Severity
from modelcheck.model import statements as stmt
from modelcheck.model import terms as core
from modelcheck.model.types import Seq
from modelcheck.resolve.symbols.intervals import is_number


def warn_of_old_values(block: Sequence[stmt.Statement], collector: Collector) -> None:
    """Warn if a message sends the old value of a counter that the block changes further up."""
    counted = dict[core.Term, stmt.Place]()
    for update in (each for each in block if isinstance(each, stmt.Assign | stmt.Change)):
        place = update.place
        for read in _carried(update.value) if place.variable.owner.kind == "channel" else ():
            if read in counted and read.span and (changed := counted[read].span):
                collector.error(
                    "old-value",
                    f"this sends the old value of `{read.span.text}`",
                    read.span,
                    labels=(Label(changed, "changed here"),),
                    notes=("every expression in an action reads the state from before the step",),
                    help=(
                        "to send the new value, compute it first and use it in both lines: `let "
                        "next = ...`",
                        "if you mean the old value, make that explicit: `let old = "
                        f"{read.span.text}`",
                    ),
                    severity=Severity.WARNING,
                )
        whole = core.Read(place.variable, place.index)
        adds = isinstance(update.value, core.Arithmetic) and update.value.left == whole
        if is_number(place.variable.type) and (adds or isinstance(update, stmt.Change)):
            counted[whole] = place


def _carried(value: core.Term) -> Iterator[core.Read]:
    """Yield the variable reads whose values a message contains unchanged."""
    match value:
        case core.Read():
            yield value
        case core.Make(_, parts) | core.SetOf(parts) | core.BagOf(parts):
            yield from (read for each in parts for read in _carried(each))
        case core.Present(item) | core.Collect(item):
            yield from _carried(item)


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
