"""Finds the parameters that set the budget of a fault, and that the protocol reads as well.

With `fault crash at most MAX` and the guard `crashes < MAX`, a larger budget allows no more
crashes. A search with that budget then says nothing about them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from modelcheck.auditing.mutation.separation import Separated
from modelcheck.core.analysis.reachable import reachable
from modelcheck.language.parse import tree


def parameters_read(parts: Separated, fault: str) -> set[str]:
    """Return the parameters in the budgets of a fault that steps or initial states depend on."""
    file = parts.file
    others = (d for d in file.declarations if isinstance(d, tree.State | tree.Init | tree.Use))
    return _parameters(file, _budgets(file, fault)) & _parameters(file, [*parts.protocol, *others])


def _budgets(file: tree.File, fault: str) -> Iterator[tree.Node]:
    """Yield the budgets that a fault has in its declaration and in the checks."""
    for node in tree.nodes(file.declarations):
        match node:
            case tree.Action(name=name, at_most=bound) | tree.Budget(fault=name, bound=bound):
                if bound is not None and name.name in (fault, fault.rpartition(".")[2]):
                    yield bound
            case _:
                pass


def _parameters(file: tree.File, roots: Iterable[tree.Node]) -> set[str]:
    """The parameters that the roots read, directly or through `let`s and defaults."""
    definitions: dict[str, tree.Term | None] = {}
    parameters: set[str] = set()
    for declaration in file.declarations:
        if isinstance(declaration, tree.Let):
            definitions[declaration.name.name] = declaration.value
        elif isinstance(declaration, tree.Parameter):
            definitions |= {name.name: declaration.default for name in declaration.names}
            parameters |= {name.name for name in declaration.names}
    read = {name: set(_names(term)) for name, term in definitions.items() if term is not None}
    found = reachable((n for root in roots for n in _names(root)), lambda n: read.get(n, ()))
    return parameters.intersection(found)


def _names(node: tree.Node) -> Iterator[str]:
    if isinstance(node, tree.Name | tree.Upper):
        yield node.name
    elif isinstance(node, tree.Call):
        yield node.function.name
    for child in tree.children(node):
        if not (isinstance(node, tree.Action) and child is node.at_most):
            yield from _names(child)
