"""Type-checks `used(a, b)`, by which a module asks whether anything depends on some of its names.

The answer is a constant. `declarations/usage.py` computes it when the file is type-checked.
"""

from __future__ import annotations

from modelcheck.core.model import terms as core
from modelcheck.language.parse import tree
from modelcheck.language.resolve.expressions.context import ElaborationContext
from modelcheck.language.resolve.symbols.facts import Declared
from modelcheck.language.resolve.symbols.names import EffectEntity, LetEntity, SymbolTable
from modelcheck.language.resolve.symbols.scope import Scope
from modelcheck.support.source import Span


def is_used(e: ElaborationContext, term: tree.Call, scope: Scope) -> core.Term:
    """Elaborate `used(a, b)`. It is true during type checking, and in a refined module."""
    module = scope.module
    declared = {argument.span: _declarations(module, argument) for argument in term.arguments}
    if not declared or not all(declared.values()):
        return e.error(
            "used-argument",
            "`used` takes names that the enclosing module declares",
            term.span,
            help=("in a module, name its `let`s, effects, operations or variables: `used(take)`",),
        )
    for argument, places in declared.items():
        e.uses.add(argument, places[0])
    wanted = {Declared(module.instance, place) for places in declared.values() for place in places}
    if module.state.is_in_protocol:
        e.notes.add_usage_question(Declared(module.instance, term.span), wanted)
    if not (e.purpose.instantiated and module.state.is_in_protocol):
        return core.Truth(True, span=term.span)
    return core.Truth(not wanted.isdisjoint(module.state.observed.used), span=term.span)


def _declarations(module: SymbolTable, argument: tree.Term) -> list[Span]:
    """Return where a module declares the name `argument`, in any of its namespaces."""
    if not module.instance or not isinstance(argument, tree.Name):
        return []
    places = []
    entity = module.lower.get(argument.name)
    if isinstance(entity, LetEntity | EffectEntity) and entity.module is module:
        places.append(entity.span)
    places += (
        identifier.span for identifier in module.variable_names if identifier.name == argument.name
    )
    if argument.name in module.actions:
        places.append(module.actions[argument.name].name.span)
    return places
