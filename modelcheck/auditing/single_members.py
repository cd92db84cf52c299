"""Finds sorts that no check gives more than one member."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from modelcheck.diagnostics import Diagnostic, Label
from modelcheck.model.model import Model
from modelcheck.parse import tree


def single_members(file: tree.File, models: Sequence[Model]) -> Iterator[Diagnostic]:
    """Yield a finding for each sort of the file that has at most one member in every model.

    No mutant confuses one member with another, so larger instances need not reveal this.
    """
    declarations = (each for each in file.declarations if isinstance(each, tree.Sort))
    for sort in (name for each in declarations for name in each.names):
        if all(model.settings.values.get(sort.name) in (0, 1) for model in models):
            yield Diagnostic(
                "check-too-small",
                f"no check has more than one `{sort.name}`",
                Label(sort.span),
                notes=("so no check can show a bug that involves two of them",),
                help=(f"add a check with {sort.name} = 2",),
            )
