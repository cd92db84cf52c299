"""Warns of unused declarations, and of variables that are never read or never written.

Names are compared as text in the syntax tree, without regard to scopes. Variables are looked for in
the type-checked model, where `s.n := s.n + 1` does not count as a read of `s.n`.
"""

from __future__ import annotations

from collections.abc import Iterator

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Invariant, Property, Refinement
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import names_read, walk
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.protocol import Protocol
from modelcheck.language.resolve.symbols.names import (
    ParameterEntity,
    ProtocolEntity,
    SortEntity,
    SymbolTable,
    VariantEntity,
)
from modelcheck.language.resolve.symbols.variables import written
from modelcheck.support.diagnostics import Severity


def warn_of_unused(protocol: Protocol) -> None:
    """Warn of each name that nothing uses, and each variable that nothing reads.

    A file without a property or without a check is still being written, so it gets no warnings.
    """
    checked = any(
        isinstance(declaration, tree.Check) for declaration in protocol.module.declarations
    )
    if all(map(_is_lemma_of_module, protocol.properties)) or not checked:
        return
    for what, name in _unused_names(protocol.module):
        protocol.terms.collector.error(
            "unused-name",
            f"unused {what} `{name.name}`",
            name.span,
            help=("a line that uses it may be missing; otherwise remove it",),
            severity=Severity.WARNING,
        )
    read = _read(protocol)
    for variable in _own_variables(protocol):
        if variable not in read:
            protocol.terms.collector.error(
                "never-read",
                f"`{written(variable)}.{variable.name}` is never read",
                variable.span,
                help=(_advice(variable),),
                severity=Severity.WARNING,
            )


def warn_of_unwritten(protocol: Protocol) -> None:
    """Warn of each variable that is read, but that always has its one initial value.

    A file is still being written until it has an action, a property, and a check or a proof.
    """
    is_run = any(isinstance(node, tree.Check | tree.Proof) for node in protocol.module.declarations)
    if not (is_run and protocol.actions) or all(map(_is_lemma_of_module, protocol.properties)):
        return
    initial = protocol.module.state.initial
    changed = {
        update.place.variable
        for update in walk((*protocol.actions, *protocol.alone), terms=False)
        if isinstance(update, stmt.Assign | stmt.Change)
        and not _keeps(update, initial[update.place.variable.position].value)
    }
    # An initial value that is chosen or computed makes a constant on purpose.
    constant = [
        variable
        for variable in _own_variables(protocol)
        if variable not in changed and initial[variable.position].value is not None
    ]
    read = _read(protocol) if constant else set()
    for variable in constant:
        if variable in read:
            protocol.terms.collector.error(
                "never-written",
                f"`{written(variable)}.{variable.name}` is read, but never changes",
                variable.span,
                help=("an update may be missing; for a constant, use a `let` or a `param`",),
                severity=Severity.WARNING,
            )


def _is_lemma_of_module(prop: Property) -> bool:
    """Return true for a lemma that comes with a `use`, and so is no claim of the file's author."""
    return isinstance(prop, Invariant) and prop.lemma and "." in prop.name


def _advice(variable: Variable) -> str:
    """The help for a variable that nothing reads. It names only what may read it."""
    if variable.for_proofs:
        return "a lemma that reads it may be missing; otherwise remove it and its updates"
    if variable.ghost:
        return "read it in a property, or declare it `proof`: traces show it, and it adds no states"
    return "a guard or a property that reads it may be missing; otherwise remove it and its updates"


# --- names ---------------------------------------------------------------------------


def _unused_names(module: SymbolTable) -> Iterator[tuple[str, tree.Identifier]]:
    """Yield the kind, in words, and the declaring identifier of each unused name."""
    used = set(_used(module))
    for declaration in module.declarations:
        for what, name in _declared(declaration):
            if used.isdisjoint([name.name, *_variants(module, name.name)]):
                yield what, name
        parts = tree.nodes((declaration, tree.messages(declaration)))
        inside = {part.name for part in parts if isinstance(part, tree.Name)}
        # A local may be read only from outside its process, as `h.k` in a property.
        if isinstance(declaration, tree.Process):
            inside |= {
                local
                for process, _, local in module.state.observed.locals
                if process == declaration.name.name
            }
        elif isinstance(declaration, tree.Procedure):
            inside |= {local for _, _, local in module.state.observed.locals}
        yield from ((what, name) for what, name in _bound(declaration) if name.name not in inside)


def _declared(declaration: tree.AnyDeclaration) -> Iterator[tuple[str, tree.Identifier]]:
    """Yield the file-level names that a declaration introduces, except actions and properties."""
    match declaration:
        case tree.Import():
            yield from (("import", name) for name in declaration.names)
        case tree.Parameter():
            yield from (("parameter", name) for name in declaration.names)
        case tree.Sort():
            yield from (("sort", name) for name in declaration.names)
        case tree.Alias() | tree.Union():
            yield "type", declaration.name
        case tree.Let():
            yield "`let`", declaration.name
        case tree.Effect() | tree.Procedure() | tree.Template() | tree.Object():
            yield type(declaration).__name__.lower(), declaration.name


def _bound(declaration: tree.AnyDeclaration) -> Iterator[tuple[str, tree.Identifier]]:
    """Yield the local `let`s of a declaration, and the parameters of one that is called."""
    if isinstance(declaration, tree.Let | tree.Effect | tree.Procedure):
        yield from (("parameter", parameter.name) for parameter in declaration.parameters or ())
    for part in tree.nodes(declaration):
        if isinstance(part, tree.LocalLet | tree.LetTerm):
            yield "`let`", part.name


def _variants(module: SymbolTable, name: str) -> list[str]:
    """Return the variant names of a type; a use of a variant counts as a use of the type."""
    type_ = module.upper.get(name)
    return [n for n, e in module.upper.items() if isinstance(e, VariantEntity) and type_ in e.types]


def _used(module: SymbolTable) -> Iterator[str]:
    """Yield every name that occurs other than where it is declared or set."""
    for node in tree.nodes((module.declarations, tree.messages(module.declarations))):
        match node:
            case (
                tree.Name(name)
                | tree.Upper(name)
                | tree.NamedType(name)
                | tree.Call(tree.Identifier(name))
                | tree.Make(tree.Identifier(name))
                | tree.VariantPattern(tree.Identifier(name))
                | tree.EffectCall(tree.Identifier(name))
                | tree.ProcedureCall(tree.Identifier(name))
                | tree.Group("each", tree.Identifier(name))
                | tree.Use(tree.Identifier(name))
                | tree.Linearizable(_, tree.Identifier(name))
                | tree.SequentiallyConsistent(_, tree.Identifier(name))
            ):
                yield name
            case tree.Refines(tree.Identifier(name)):
                yield name
                yield from _taken_over(module.find_upper(name), node)


def _taken_over(abstract: object, declared: tree.Refines) -> Iterator[str]:
    """Yield the abstract sorts and parameters that a refinement maps implicitly, by equal name."""
    mapped = {mapping.name.name for mapping in declared.mappings if mapping.field is None}
    mapped |= {binding.name.name for binding in declared.bindings}
    if isinstance(abstract, ProtocolEntity):
        for name, entity in abstract.module.upper.items():
            if isinstance(entity, SortEntity | ParameterEntity) and name not in mapped:
                yield name


# --- variables -----------------------------------------------------------------------


def _own_variables(protocol: Protocol) -> Iterator[Variable]:
    """Yield the variables that the file itself declares, or its proof file."""
    for variable in protocol.module.state.variables:
        is_own = variable.span and variable.span.source is protocol.module.source
        is_own = is_own or (variable.for_proofs and not variable.module)
        if is_own and not variable.is_process:
            yield variable


def _keeps(update: stmt.Assign | stmt.Change, initial: core.Term | None) -> bool:
    """Return true if an update is a reset to the initial value, or a removal from an empty set."""
    for _ in update.place.path:
        # Only in a map with the same value at every key is the initial value of a part known.
        if not isinstance(initial, core.MapOf) or initial.name in names_read(initial.body):
            return False
        initial = initial.body
    if isinstance(update, stmt.Assign):
        return update.value == initial
    return update.operator == "-=" and initial == core.SetOf(())


def _read(protocol: Protocol) -> set[Variable]:
    """Return the variables that are read anywhere other than in their own update."""
    # Only the mapping of a refinement reads this protocol's state.
    properties = (p.mapping if isinstance(p, Refinement) else p for p in protocol.properties)
    everything = (
        *protocol.actions,
        *properties,
        *protocol.messages,
        *protocol.axioms,
        *protocol.alone,
        *protocol.init,
        *protocol.computed,
        protocol.stops,
        protocol.constraint,
    )
    nodes = list(walk(everything))
    in_own_update = {
        id(node)
        for update in nodes
        if isinstance(update, stmt.Assign | stmt.Change)
        for node in walk(update.value, called=False)
        if isinstance(node, core.Read) and node.variable == update.place.variable
    }
    return {n.variable for n in nodes if isinstance(n, core.Read) and id(n) not in in_own_update}
