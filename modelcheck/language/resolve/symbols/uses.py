"""Records the declaration that each name refers to, for the language server."""

from __future__ import annotations

from typing import Final, TypeAlias

from attrs import Factory

from modelcheck.core.model.types import Field, Type, Union, Variant
from modelcheck.core.model.variables import Variable
from modelcheck.language.resolve.symbols.names import (
    GroupEntity,
    LowerEntity,
    SymbolTable,
    UpperEntity,
)
from modelcheck.language.resolve.symbols.scope import Bound, Scope
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import Span

Referent: TypeAlias = UpperEntity | LowerEntity | Bound | Variable | Variant | Field | Span
"""The thing that a name refers to, or the position of its declaration."""


@define(eq=False)
class Uses:
    """A cross-reference from occurrences of names to their declarations, for the language server.

    It is filled during elaboration, so code that is elaborated twice is recorded twice.

    wanted   whether anything is recorded
    found    (position of the occurrence, position of the declaration, type if known)
    unknown  for each unresolved name, its scope and the type or group before its dot
    modules  the symbol tables of the file and its imports, by path
    checks   a separate record for each instantiated check, with the types under its settings
    """

    wanted: bool = True
    found: list[tuple[Span, Span, Type | None]] = Factory(list)
    unknown: dict[str, tuple[Scope, Type | GroupEntity | None]] = Factory(dict)
    modules: dict[str, SymbolTable] = Factory(dict)
    checks: dict[str, Uses] = Factory(dict)
    _declared: dict[int, tuple[Variant | Field, Span]] = Factory(dict)
    """The positions of variants and fields, by `id`, since equality ignores positions."""

    def add(self, at: Span | None, referent: Referent | None, type_: Type | None = None) -> None:
        """Record the declaration that the last name in the span `at` refers to."""
        if not self.wanted or at is None:
            return
        places: tuple[Span | None, ...]
        match referent:
            case None | Span():
                places = (referent,)
            case Variant() | Field():
                places = self._declared.get(id(referent), (None, None))[1:]
            case Bound():
                places = referent.places or (referent.span,)
            case _:
                places = (referent.span,)
        if isinstance(referent, Bound | Variable | Field):
            type_ = referent.type
        self.found += ((at, place, type_) for place in places if place is not None)

    def add_field(self, at: Span, union: Union) -> None:
        """Record a use of a field, which refers to the fields of that name in all variants."""
        if not self.wanted:
            return
        for variant in union.variants:
            if (position := variant.position(at.text)) is not None:
                self.add(at, variant.fields[position])

    def declare(self, part: Variant | Field, at: Span) -> None:
        """Record the position at which a variant or a field is declared."""
        if self.wanted:
            self._declared[id(part)] = part, at
            self.add(at, part)

    def miss(self, name: str, scope: Scope, before: Type | GroupEntity | None = None) -> None:
        """Record a name that could not be resolved, with its scope and what precedes its dot."""
        if self.wanted:
            self.unknown[name] = scope, before

    def enter(self, module: SymbolTable) -> None:
        """Record the symbol table of a loaded file under the file's path."""
        if self.wanted:
            added = module.file and module.file.added
            self.modules[(added or module).source.path] = module

    def of_check(self, name: str) -> Uses:
        """Create and return an empty cross-reference for the check `name`, if recording is on."""
        if not self.wanted:
            return self
        self.checks[name] = Uses()
        return self.checks[name]


UNWANTED: Final = Uses(wanted=False)
"""The shared `Uses` that records nothing."""
