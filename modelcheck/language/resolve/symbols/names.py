"""Symbol tables: the declared names of a file, of a template's instance, and of an object.

A `Module` maps names to their declarations. An imported name is entered in the importing table, but
keeps the table in which its declaration is resolved, so an imported `let` sees its own file.

There are four namespaces: upper-case names (types, constructors, parameters, sorts, templates,
objects, protocols), lower-case names (groups, `let`s, effects, operations), actions, and
properties.

A name is looked up once, in the tables that enclose it in the text. From then on its entry stands
for it, or the declaration together with its module instance: `TypeOrigin` and `Declared`.

For example, after `use Store(MAX = 2) as db` there are three tables:

    the protocol's file    has `db`, and `db.get` once the module is instantiated
    the instance `db`      has `MAX` and `get`; its parent is the library, not the protocol
    the library's file     has `Store`, and the types and `let`s beside it
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import cached_property
from typing import TypeAlias

from attrs import Factory, evolve, field

from modelcheck.core.model.model import Initial
from modelcheck.core.model.terms import Term
from modelcheck.core.model.types import Type, TypeOrigin
from modelcheck.core.model.variables import Owner
from modelcheck.core.model.variables import Variable as CoreVariable
from modelcheck.language.parse import tree
from modelcheck.language.resolve.symbols.builtins import BUILTINS
from modelcheck.language.resolve.symbols.duplicates import twice
from modelcheck.language.resolve.symbols.facts import FileFacts, Observations
from modelcheck.language.resolve.symbols.processes import LoweredProcess, ProcessEntity
from modelcheck.support.diagnostics import Collector
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.source import Source, Span


@frozen(eq=False)
class _Entity:
    """What every symbol table entry has: its name, and the position of its declaration."""

    name: str
    span: Span = field(repr=False)


@frozen(eq=False)
class ParameterEntity(_Entity):
    """The symbol table entry of a parameter, such as `param N: int` or `axis DET: bool`."""

    module: Module = field(repr=False)
    type: tree.TypeRef
    default: tree.Term | None
    axis: bool = False


@frozen(eq=False)
class SortEntity(_Entity):
    """The symbol table entry of a `sort`, a finite set of interchangeable members."""


@frozen(eq=False)
class TypeEntity(_Entity):
    """The symbol table entry of a `type` declaration: an alias, a record or a union."""

    module: Module = field(repr=False)
    declaration: tree.Alias | tree.Union

    @property
    def origin(self) -> TypeOrigin:
        """What tells the type from others of the same name or structure."""
        return TypeOrigin(self.module.file_number, self.module.instance, self.name)


@frozen(eq=False)
class VariantEntity(_Entity):
    """The symbol table entry of a variant's constructor, with the union type it belongs to."""

    type: TypeEntity
    others: tuple[TypeEntity, ...] = ()
    """The other unions of the file that have a variant of this name."""

    @property
    def types(self) -> tuple[TypeEntity, ...]:
        """All union types that declare a variant of this name."""
        return self.type, *self.others


@frozen(eq=False)
class BoundType(_Entity):
    """The symbol table entry of a type parameter: its argument, or an opaque placeholder."""

    type: Type


@frozen(eq=False)
class BoundValue(_Entity):
    """The symbol table entry of a template's or object's value parameter, with its argument."""

    term: Term


@frozen(eq=False)
class TemplateEntity(_Entity):
    """The symbol table entry of a `template` declaration."""

    module: Module = field(repr=False)
    written: tree.Template | tree.DeferredTemplate

    @cached_property
    def declaration(self) -> tree.Template:
        """The template's syntax tree."""
        return self.written if isinstance(self.written, tree.Template) else self.written.parse()

    @cached_property
    def may_have_step_property(self) -> bool:
        """False if its text has no `step` line. Asking this leaves a deferred template unparsed."""
        return re.search(r"(?m)^\s+step\s", self.written.span.text) is not None


@frozen(eq=False)
class ObjectEntity(_Entity):
    """The symbol table entry of an `object`, the sequential specification of operations."""

    module: Module = field(repr=False)
    declaration: tree.Object


@frozen(eq=False)
class ProtocolEntity(_Entity):
    """The symbol table entry of an imported protocol, which `refines` can name."""

    module: Module = field(repr=False)


UpperEntity: TypeAlias = (
    ParameterEntity
    | SortEntity
    | TypeEntity
    | VariantEntity
    | BoundType
    | BoundValue
    | TemplateEntity
    | ObjectEntity
    | ProtocolEntity
)


@frozen(eq=False)
class GroupEntity(_Entity):
    """The symbol table entry of a named group of state variables, or of a module instance.

    module     the symbol table that declares it
    is_module  true for the name that a `use` gives
    """

    module: Module = field(repr=False)
    declaration: tree.Group
    is_module: bool = False


@frozen(eq=False)
class LetEntity(_Entity):
    """The symbol table entry of a `let`, or of a function or value passed to a template.

    module     the symbol table in which `value` is resolved
    result     the declared result type, if there is one
    renamed    for a function argument, the names that it gives to the parameters
    signature  for an argument, the symbol table in which parameter and result types are resolved
    """

    module: Module = field(repr=False)
    parameters: tuple[tree.FormalParameter, ...]
    result: tree.TypeRef | None
    value: tree.Term
    renamed: tuple[tree.Identifier, ...] | None = None
    signature: Module | None = field(default=None, repr=False)


@frozen(eq=False)
class OpaqueFunction(_Entity):
    """The placeholder for a function parameter while a template is checked without arguments."""

    module: Module = field(repr=False)
    declaration: tree.FunctionParameter


@frozen(eq=False)
class EffectEntity(_Entity):
    """The symbol table entry of a block that actions can call: an `effect`, or an `operation`."""

    module: Module = field(repr=False)
    declaration: tree.Effect | tree.Operation

    @property
    def is_operation(self) -> bool:
        """True for an operation of a module, which can also have guards and a result."""
        return isinstance(self.declaration, tree.Operation)

    @property
    def kind(self) -> str:
        """The keyword of the declaration, for messages."""
        return "operation" if self.is_operation else "effect"


LowerEntity: TypeAlias = GroupEntity | LetEntity | OpaqueFunction | EffectEntity | BoundValue


@define(eq=False)
class Module:
    """The symbol table of a file, a template instance or an object.

    parent                      the table that is searched for names that this one lacks
    upper, lower                the declarations with upper-case and with lower-case names
    owners, variables, initial  the groups, variables and initial values, once they are elaborated
    variable_names              the names of the table's own variables, as they are written
    object_variables            the variables of an object, which are read without a group name
    lowered                     the syntax trees of the processes, once they are lowered
    procedures                  each procedure, with a lowered process that consists of its body
    processes                   the processes, once they are declared
    observed                    what the model that is being built reads; while the file is
                                type-checked, what has been found so far
    facts                       the results of type-checking the protocol's file
    file_number                 the position of the table's file in the order of loading
    instance                    for a module instance its full name, such as `orders.rpc`; else ""
    is_in_protocol              false for a module instance that is refined, or checked by itself
    instances                   for each `use` of a module by name, a function that instantiates it
    use                         for a module instance, the outermost `use` around it; else None
    unlisted                    the names that come from imports without a list
    is_header                   true for the table in which the default of a parameter is resolved
    """

    source: Source
    file: tree.File | None = None
    parent: Module | None = None
    upper: dict[str, UpperEntity] = Factory(dict)
    lower: dict[str, LowerEntity] = Factory(dict)
    actions: dict[str, tree.Action] = Factory(dict)
    owners: list[Owner] = Factory(list)
    variables: list[CoreVariable] = Factory(list)
    initial: list[Initial] = Factory(list)
    variable_names: list[tree.Identifier] = Factory(list)
    object_variables: dict[str, CoreVariable] = Factory(dict)
    processes: list[ProcessEntity] = Factory(list)
    observed: Observations = Factory(Observations)
    facts: FileFacts = Factory(FileFacts)
    file_number: int = 0
    instance: str = ""
    lowered: list[LoweredProcess] = Factory(list)
    procedures: dict[str, tuple[tree.Procedure, tree.Process]] = Factory(dict)
    is_in_protocol: bool = True
    instances: dict[str, Callable[[], ModuleInstance | None]] = Factory(dict)
    use: tree.Use | None = None
    unlisted: set[str] = Factory(set)
    is_header: bool = False

    def find_upper(self, name: str) -> UpperEntity | None:
        """Look up an upper-case name in this table and its parents; None if it is undeclared."""
        return self.upper.get(name) or (self.parent.find_upper(name) if self.parent else None)

    def find_lower(self, name: str) -> LowerEntity | None:
        """Look up a declared lower-case name in this table and its parents; None if undeclared.

        The first lookup of a name such as `db.rows` instantiates the module `db`.
        """
        if found := self.lower.get(name):
            return found
        # In `db.rows`, the table that declares `db` decides, even if its `db` has no `rows`.
        first = name.partition(".")[0]
        if first in self.lower:
            if first in self.instances:
                self.instances[first]()
            return self.lower.get(name)
        return self.parent.find_lower(name) if self.parent else None

    def enclosing(self) -> Iterator[Module]:
        """Yield the module instance and the file in whose text this table is, innermost first."""
        if self.instance or self.file is not None:
            yield self
        if self.parent is not None:
            yield from self.parent.enclosing()

    def qualified(self, name: str) -> str:
        """Return the name that the protocol has for a name of this table, such as `db.fenced`."""
        return f"{self.instance}.{name}" if self.instance else name

    def is_unlisted(self, name: str) -> bool:
        """Return true if a name comes from an import without a list, so that it may be hidden."""
        if name in self.upper or name in self.lower or self.parent is None:
            return name in self.unlisted
        return self.parent.is_unlisted(name)

    def upper_names(self) -> list[str]:
        """Return the upper-case names of this symbol table, then those of its parents."""
        own = list(self.upper)
        return own + ([] if self.parent is None else self.parent.upper_names())

    def names_of(self, *kinds: type) -> list[str]:
        """Return the visible upper-case names whose entities are of one of these classes."""
        return [each for each in self.upper_names() if isinstance(self.find_upper(each), kinds)]

    def lower_names(self, *kinds: type) -> list[str]:
        """Return the lower-case names of this table, then of its parents; only `kinds` if given."""
        names = [*self.lower, *(self.parent.lower_names() if self.parent else ())]
        return [each for each in names if not kinds or isinstance(self.find_lower(each), kinds)]

    @property
    def declarations(self) -> tuple[tree.AnyDeclaration, ...]:
        """The top-level declarations of the file; none for an instance or an object."""
        return () if self.file is None else self.file.declarations

    @property
    def protocol(self) -> str | None:
        """The protocol's name; None for a library."""
        return None if self.file is None or self.file.protocol is None else self.file.protocol.name


Placed: TypeAlias = tuple[tree.AnyDeclaration, Module]
"""A declaration, and the symbol table in which its names are resolved."""


@frozen(eq=False)
class ModuleInstance:
    """An instantiated module: its symbol table, and its declarations with those of its modules."""

    table: Module
    placed: list[Placed]


def declare(file: tree.File, source: Source, number: int, collector: Collector) -> Module:
    """Build the symbol table of a file's own declarations; imports are added later."""
    module = Module(source, file, file_number=number)
    declarer = Declarer(module, collector)
    for declaration in file.declarations:
        declarer.declare(declaration)
    for declaration in file.declarations:
        if isinstance(declaration, tree.Process):
            declarer.process_group(declaration)
    return module


@frozen
class Declarer:
    """Enters declarations into a symbol table, and reports duplicate names."""

    module: Module
    collector: Collector

    def declare(self, d: tree.AnyDeclaration) -> None:
        """Enter the names that one declaration introduces into the symbol table."""
        module = self.module
        match d:
            case tree.Parameter():
                for name in d.names:
                    self.upper(
                        ParameterEntity(name.name, name.span, module, d.type, d.default, d.axis)
                    )
            case tree.Sort():
                for name in d.names:
                    self.upper(SortEntity(name.name, name.span))
            case tree.Alias():
                # `type T = A` declares the variant A unless A is a type, which is known when all
                # names are: see `declare_single_variants`.
                self.upper(TypeEntity(d.name.name, d.name.span, module, d))
            case tree.Union():
                self.union(d)
            case tree.Template() | tree.DeferredTemplate():
                self.upper(TemplateEntity(d.name.name, d.name.span, module, d))
            case tree.Object():
                self.upper(ObjectEntity(d.name.name, d.name.span, module, d))
            case tree.State():
                for group in d.groups:
                    self.group(group)
                    module.variable_names += (each.name for each in group.variables)
            case tree.Let():
                self.lower(
                    LetEntity(d.name.name, d.name.span, module, d.parameters or (), d.type, d.value)
                )
            case tree.Effect() | tree.Operation():
                self.lower(EffectEntity(d.name.name, d.name.span, module, d))
            case tree.Action():
                self.action(d)

    def union(self, d: tree.Union) -> None:
        """Enter a union or record type and its constructors into the symbol table."""
        entity = TypeEntity(d.name.name, d.name.span, self.module, d)
        self.upper(entity)
        for variant in d.variants:
            if variant.name.name == d.name.name and len(d.variants) == 1:
                # A record's type and constructor share one name.
                continue
            self.upper(VariantEntity(variant.name.name, variant.name.span, entity))

    def group(self, group: tree.Group) -> None:
        """Enter a state group into the symbol table, unless it is an `each` group."""
        if group.kind == "each":
            return
        self.lower(GroupEntity(group.name.name, group.name.span, self.module, group))

    def process_group(self, d: tree.Process) -> None:
        """Enter the group of a single process, unless the `state` block declares it."""
        old = self.module.lower.get(d.name.name)
        is_declared = isinstance(old, GroupEntity) and old.declaration.kind == "single"
        if d.member is None and not is_declared:
            self.group(tree.Group("single", d.name, (), span=d.name.span))

    def action(self, d: tree.Action) -> None:
        """Enter an action or fault into the symbol table, and report a duplicate name."""
        if (old := self.module.actions.setdefault(d.name.name, d)) is not d:
            twice("duplicate-action", d.name.name, d.name.span, old.name.span, self.collector)

    def upper(self, entity: UpperEntity) -> None:
        """Enter an upper-case name and report a duplicate; unions may share a variant name."""
        match self.module.upper.setdefault(entity.name, entity), entity:
            case VariantEntity() as first, VariantEntity(type=union) if union not in first.types:
                self.module.upper[entity.name] = evolve(first, others=(*first.others, union))
            case old, _ if old is not entity:
                twice("duplicate-name", entity.name, entity.span, old.span, self.collector)

    def lower(self, entity: LowerEntity) -> None:
        """Enter a lower-case name; report a duplicate or a clash with a built-in function."""
        if entity.name in BUILTINS and not isinstance(entity, GroupEntity):
            self.reject_builtin(entity.name, entity.span)
        elif (old := self.module.lower.setdefault(entity.name, entity)) is not entity:
            twice("duplicate-name", entity.name, entity.span, old.span, self.collector)

    def reject_builtin(self, name: str, span: Span) -> None:
        """Report a declaration that has the name of a built-in function."""
        self.collector.error(
            "builtin-name",
            f"`{name}` is the name of a built-in function",
            span,
            help=("choose another name for it",),
        )


def declare_single_variants(module: Module) -> None:
    """Declare `A` as the only variant of each `type T = A` in which `A` is not a known name.

    Imports must have been resolved.
    """
    for entity in list(module.upper.values()):
        match entity:
            case TypeEntity(declaration=tree.Alias(type=tree.NamedType(name, False) as ref)):
                old = module.find_upper(name)
                is_type = isinstance(old, TypeEntity | SortEntity)
                # A known name that is no type gives way too, if it only comes from a parent table
                # or from an import without a list.
                may_be_hidden = module.is_unlisted(name) or name not in module.upper
                is_hidden = entity.module is module and may_be_hidden and not is_type
                if old is None or is_hidden:
                    module.upper[name] = VariantEntity(name, ref.span, entity)
                    module.unlisted.discard(name)
