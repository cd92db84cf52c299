"""Type-checks `used(a, b)`, by which a module asks whether its user mentions one of its names.

The answer is a constant. It is taken from the text, before anything is resolved, so a field or
another module's member of the same name also counts. That error is on the safe side: a module uses
the answer to leave out what nobody can observe.
"""

from __future__ import annotations

from collections.abc import Iterator

from modelcheck.model import terms as core
from modelcheck.model.variables import Variable
from modelcheck.parse import tree
from modelcheck.resolve.expressions.context import ElaborationContext
from modelcheck.resolve.symbols.names import LowerEntity, Module
from modelcheck.resolve.symbols.scope import Scope
from modelcheck.resolve.symbols.variables import all_variables


def is_used(e: ElaborationContext, term: tree.Call, scope: Scope) -> core.Term:
    """Elaborate `used(a, b)`. It is true while a module is checked without a user."""
    module = scope.module
    names = [each for each in term.arguments if isinstance(each, tree.Name)]
    others = [each for each in names if not (module.instance and each.name in module.actions)]
    declared = [_declaration(module, each.name) for each in others]
    if not names or len(names) < len(term.arguments) or not all(declared):
        return e.error(
            "used-argument",
            "`used` takes names that the enclosing module declares",
            term.span,
            help=("in a module, name its `let`s, effects, operations or variables: `used(take)`",),
        )
    for name, found in zip(others, declared, strict=True):
        e.uses.add(name.span, found)
    wanted = {each.name for each in names}
    answer = module.users is None or not wanted.isdisjoint(_names_after_dots(module.users))
    return core.Truth(answer, span=term.span)


def _declaration(module: Module, name: str) -> LowerEntity | Variable | None:
    """Return the entity or variable that a module declares under a name; None if there is none."""
    if not module.instance:
        return None
    own = (each for each in all_variables(module) if each.module == module.instance)
    return module.lower.get(name) or next((v for v in own if v.short_name == name), None)


def _names_after_dots(declarations: tuple[tree.AnyDeclaration, ...]) -> Iterator[str]:
    for node in tree.nodes(declarations):
        if isinstance(node, tree.Get):
            yield node.field.name
        elif isinstance(node, tree.Identifier | tree.Name):
            yield from node.name.split(".")[1:]
