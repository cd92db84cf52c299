"""Writes the text of a module: all that some definitions need, each name before its first use."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from modelcheck.engines.tla import syntax as tla
from modelcheck.engines.tla.comments import comment
from modelcheck.engines.tla.layout import WIDTH, render
from modelcheck.engines.tla.naming import identifier
from modelcheck.engines.tla.prelude import STANDARD_MODULES
from modelcheck.engines.tla.printing import TlaPrinter
from modelcheck.engines.tla.syntax import Operator, Symbol
from modelcheck.engines.tla.type_sets import TypeSets
from modelcheck.engines.tla.values import TAG
from modelcheck.support.text import wrap

_RULE = "-" * WIDTH
_ABOUT_TAGS = (
    "TLC compares the fields of records in the order in which it first reads their names. The tag "
    "must come first, because the other fields of two variants may not be comparable."
)


class TlaModule:
    """The global symbols of a module, in order, with their identifiers in `names`.

    sections   the definitions that the module is for. Those that they use are added
    preferred  the symbols that get the first choice of an identifier
    """

    def __init__(
        self, sections: Sequence[Sequence[Operator]], preferred: Iterable[Symbol], sets: TypeSets
    ) -> None:
        self._has_tags = sets.representation.has_tags
        seen: set[Symbol] = set()
        completed = [list(_with_dependencies(each, seen)) for each in sections]
        self._symbols = [symbol for section in completed for symbol in section]
        # A type is defined after the types that it uses, and needs no other definition.
        types = [each for each in sets.definitions.values() if each in seen]
        self._sections = [
            [each for each in section if isinstance(each, Operator) and each not in types]
            for section in completed
        ]
        self._sections[0][:0] = types
        self.names: dict[Symbol, str] = {each: each.name for each in self._all(tla.Predefined)}
        taken = set(self.names.values())
        for each in (*preferred, *self._all(tla.StateVariable), *types, *self._symbols):
            if each not in self.names:
                self.names[each] = identifier(each.name, taken)
                taken.add(self.names[each])

    @property
    def model_values(self) -> tuple[str, ...]:
        """The identifiers of the module's constants."""
        return tuple(self.names[each] for each in self._all(tla.ModelValue))

    def text(self, name: str, head: str) -> str:
        """Return the module, which begins with the comment `head`. Raises SpecError."""
        paragraphs = [
            [f"---- MODULE {name} ----".center(WIDTH, "-"), *comment(head)],
            [f"EXTENDS {', '.join(STANDARD_MODULES)}"],
            *self._prelude(),
            [_RULE],
            *self._declarations(),
        ]
        printer = TlaPrinter.of_module(self.names)
        for section in filter(None, self._sections):
            for each in section:
                paragraphs.append([*comment(each.doc), render(printer.definition(each))])
            paragraphs.append([_RULE])
        paragraphs[-1] = ["=" * WIDTH]
        return "\n\n".join("\n".join(lines) for lines in paragraphs) + "\n"

    def _all(self, kind: type[Symbol]) -> list[Symbol]:
        return [each for each in self._symbols if isinstance(each, kind)]

    def _prelude(self) -> Iterator[list[str]]:
        if self._has_tags:
            yield [*comment(_ABOUT_TAGS), f"ASSUME [{TAG} |-> TRUE].{TAG}"]
        for each in self._symbols:
            if isinstance(each, tla.Predefined) and each.definition:
                yield [*comment(each.doc), each.definition]

    def _declarations(self) -> Iterator[list[str]]:
        if self.model_values:
            yield wrap(f"CONSTANTS {', '.join(self.model_values)}", WIDTH, "  ")
        variables = self._all(tla.StateVariable)
        lines = ["VARIABLES"]
        for each in variables:
            comma = "" if each is variables[-1] else ","
            lines += [*comment(each.doc, "  "), f"  {self.names[each]}{comma}"]
        yield lines


def _with_dependencies(symbols: Iterable[Symbol], seen: set[Symbol]) -> Iterator[Symbol]:
    """Yield the global symbols that are not yet `seen`, each after those that it uses."""
    for each in symbols:
        if each in seen or isinstance(each, tla.BoundName | tla.LocalName):
            continue
        seen.add(each)
        if isinstance(each, Operator):
            yield from _with_dependencies(each.body.symbols, seen)
        elif isinstance(each, tla.Predefined):
            yield from _with_dependencies(each.needs, seen)
        yield each
