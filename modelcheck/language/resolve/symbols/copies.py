"""Copies the symbol table of a protocol, so that no check sees what another one has resolved.

Elaboration fills a symbol table (`Module`) with state variables and module instances, which depend
on the settings. So each check starts from a copy that has only the declared names. An entry points
to the table in which it is resolved, so the file's own entries are copied to point to the new one.
"""

from __future__ import annotations

from collections.abc import Iterable
from functools import cache
from typing import Any

from attrs import evolve

from modelcheck.language.resolve.symbols.names import Module, VariantEntity
from modelcheck.support.source import Span


def unelaborated(file: Module, check: Iterable[Span] = ()) -> Module:
    """Return a table with the names of a file, but without state variables or module instances.

    The tables of imported files are not copied: they are never elaborated into, and none of them
    refers to the importing file.

    check  the `check` block that the table is for, and the lines that it inherits
    """
    copy = Module(
        file.source,
        file.file,
        file_number=file.file_number,
        actions=file.actions,
        lowered=file.lowered,
        procedures=file.procedures,
        unlisted=file.unlisted,
        facts=file.facts,
        observed=file.facts.observations(check),
    )

    @cache  # a variant and the table must get the same copy of a type
    def for_copy(entity: Any) -> Any:
        if isinstance(entity, VariantEntity):
            first, *others = map(for_copy, entity.types)
            return VariantEntity(entity.name, entity.span, first, tuple(others))
        if getattr(entity, "module", None) is file:
            return evolve(entity, module=copy)
        return entity

    copy.upper = {name: for_copy(entity) for name, entity in file.upper.items()}
    # A name with a dot belongs to a module instance.
    copy.lower = {name: for_copy(entity) for name, entity in file.lower.items() if "." not in name}
    return copy
