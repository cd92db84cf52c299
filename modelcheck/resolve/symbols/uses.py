"""What each name was found to mean. An editor asks for this; a check does not."""

from __future__ import annotations

from typing import Final, TypeAlias

from attrs import Factory

from modelcheck.lazy_attrs import define
from modelcheck.model.types import Field, Form, Type, Union
from modelcheck.model.variables import Variable
from modelcheck.resolve.symbols.names import GroupEntity, LowerEntity, Module, UpperEntity
from modelcheck.resolve.symbols.scope import Bound, Scope
from modelcheck.source import Span

Referent: TypeAlias = UpperEntity | LowerEntity | Bound | Variable | Form | Field | Span
"""What a name stands for, or where that is declared."""


@define(eq=False)
class Uses:
    """Filled while terms and types are elaborated. What is elaborated twice is in it twice.

    found    where a name is written, where it is declared, and its type if that is at hand
    unknown  for a name without a meaning: where it stands, and what stands before its dot
    modules  the file's and those of its imports, by path
    checks   the same record for each check that was closed, with the types that it has there
    """

    wanted: bool = True
    found: list[tuple[Span, Span, Type | None]] = Factory(list)
    unknown: dict[str, tuple[Scope, Type | GroupEntity | None]] = Factory(dict)
    modules: dict[str, Module] = Factory(dict)
    checks: dict[str, Uses] = Factory(dict)
    _declared: dict[int, tuple[Form | Field, Span]] = Factory(dict)
    """By identity, since types are equal wherever they were declared."""

    def add(self, at: Span | None, meaning: Referent | None, type_: Type | None = None) -> None:
        """The last name in `at` has this meaning."""
        if not self.wanted or at is None:
            return
        places: tuple[Span | None, ...]
        match meaning:
            case None | Span():
                places = (meaning,)
            case Form() | Field():
                places = self._declared.get(id(meaning), (None, None))[1:]
            case Bound():
                places = meaning.places or (meaning.span,)
            case _:
                places = (meaning.span,)
        if isinstance(meaning, Bound | Variable | Field):
            type_ = meaning.type
        self.found += ((at, place, type_) for place in places if place is not None)

    def add_field(self, at: Span, union: Union) -> None:
        """The name is that of a field. In a union all fields of one name are one."""
        for form in union.forms if self.wanted else ():
            if (position := form.position(at.text)) is not None:
                self.add(at, form.fields[position])

    def declare(self, part: Form | Field, at: Span) -> None:
        """This part of a type is declared here."""
        if self.wanted:
            self._declared[id(part)] = part, at
            self.add(at, part)

    def miss(self, name: str, scope: Scope, before: Type | GroupEntity | None = None) -> None:
        """The name has no meaning here."""
        if self.wanted:
            self.unknown[name] = scope, before

    def enter(self, module: Module) -> None:
        """The file of this module is read."""
        if self.wanted:
            self.modules[module.source.path] = module

    def of_check(self, name: str) -> Uses:
        """An empty record for the check."""
        if not self.wanted:
            return self
        self.checks[name] = Uses()
        return self.checks[name]


UNWANTED: Final = Uses(wanted=False)
"""Stays empty."""
