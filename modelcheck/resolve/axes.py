"""The axes of a file's matrix, and which check stands where in it."""

from __future__ import annotations

from collections.abc import Iterable

from modelcheck.diagnostics import Collector
from modelcheck.model.settings import WITH, WITHOUT
from modelcheck.model.types import Type
from modelcheck.model.values import cardinality, is_finite, show, values_of
from modelcheck.parse import tree
from modelcheck.resolve.file import ResolvedFile, open_elaborator
from modelcheck.resolve.symbols.names import ParameterEntity
from modelcheck.results.matrix import Axis

_MOST_VALUES = 100


def axes(file: ResolvedFile) -> tuple[Axis, ...]:
    """The file's axes in its order, rules last; () if it declares none. Raises SpecError.

    What is refused is an axis of which the values cannot be listed before a check sets the rest.
    """
    collector = Collector()
    types = open_elaborator(collector).types
    found = []
    for each in _parameters(file):
        if not each.axis:
            continue
        type_ = types.of(each.type, file.module)
        if not _is_listable(type_):
            collector.error(
                "axis-values",
                f"the values of the axis `{each.name}` cannot be listed",
                each.span,
                notes=(
                    f"a matrix tries every value of an axis, and at most {_MOST_VALUES} of them",
                ),
                help=("give it the type `bool`, a type with names for values, or a range",),
            )
            continue
        found.append(Axis(each.name, tuple(show(type_, value) for value in values_of(type_))))
    collector.refuse_if_any()
    lines = (each for each in file.table.declarations if isinstance(each, tree.RuleAxis))
    rules = dict.fromkeys(name.name for line in lines for name in line.names)
    found += (Axis(name, (WITH, WITHOUT)) for name in rules)
    return tuple(found)


def _is_listable(type_: Type) -> bool:
    return is_finite(type_) and cardinality(type_) <= _MOST_VALUES


def set_apart(
    file: ResolvedFile, settings: Iterable[tuple[str, str]]
) -> frozenset[tuple[str, str]]:
    """The settings as written, without those that say what the file says anyway."""
    defaults = {
        (each.name, each.default.span.text)
        for each in _parameters(file)
        if each.default is not None
    }
    return frozenset(settings) - defaults - {(name, WITH) for name in file.table.rules}


def _parameters(file: ResolvedFile) -> list[ParameterEntity]:
    return [each for each in file.module.upper.values() if isinstance(each, ParameterEntity)]
