"""What makes a larger instance: sorts, budgets, and the parameters of limits and of groups."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from modelcheck.model import terms as core
from modelcheck.model.model import Model
from modelcheck.model.types import Sort
from modelcheck.parse import tree
from modelcheck.resolve.closing import Closing
from modelcheck.resolve.names import LetEntity, Module, ParameterEntity, TypeEntity
from modelcheck.resolve.parts import parts_of


def sizes_of(model: Model, closing: Closing, *, ranges: bool = False) -> Iterator[tuple[str, int]]:
    """Their names and values. A fault that never happens is meant not to.

    ranges  also the parameters at which a type of numbers ends
    """
    named = _size_names(closing.module, ranges)
    for name, entity in closing.module.upper.items():
        if isinstance(sort := closing.sorts.get(name), Sort) and sort.size:
            yield name, sort.size
        elif isinstance(entity, ParameterEntity) and name in named:
            value = closing.values[entity]
            yield from [(name, value.value)] if isinstance(value, core.Number) else ()
    yield from ((each.name, each.at_most) for each in model.actions if each.at_most)


def _size_names(module: Module, ranges: bool) -> set[str]:
    """All that limits and the ranges of groups depend on."""
    assert module.file is not None
    waiting = _bounds(module.file)
    if ranges:
        waiting += (e.high for e in tree.nodes(module.file) if isinstance(e, tree.RangeType))
    for part in parts_of(module):
        asked = (
            e for e in part.members if isinstance(e, tree.Let) and e.name.name in _names(waiting)
        )
        inner = _names([*_bounds(part.template.declaration), *asked])
        waiting += (each.value for each in part.use.bindings if each.name.name in inner)
    found = set[str]()
    while new := _names(waiting) - found:
        found, waiting = found | new, []
        for name in new:
            match module.upper.get(name) or module.lower.get(name):
                case TypeEntity(declaration=node) | LetEntity(value=node):
                    waiting.append(node)
    return found


def _bounds(whole: tree.Node) -> list[tree.Node]:
    nodes = list(tree.nodes(whole))
    limits = (each for each in nodes if isinstance(each, tree.When) and each.limit)
    return [*limits, *(e.name for e in nodes if isinstance(e, tree.Group) and e.kind == "each")]


def _names(nodes: Sequence[tree.Node]) -> set[str]:
    words = tree.Name | tree.Upper | tree.NamedType | tree.Identifier
    return {each.name for each in tree.nodes(tuple(nodes)) if isinstance(each, words)}
