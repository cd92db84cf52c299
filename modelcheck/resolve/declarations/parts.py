"""Instantiates modules: templates with state and actions, which a protocol uses under a name.

After `use Network(...) as votes` the module's state group is called `votes`, and its other names
are qualified, as in `votes.send`. The variables of an `each` group are added to those that the
members already have. The source calls a module a `Part`; `Module` is a symbol table.
"""

from __future__ import annotations

from collections.abc import Iterator

from attrs import evolve

from modelcheck.diagnostics import Collector
from modelcheck.lazy_attrs import frozen
from modelcheck.parse import tree
from modelcheck.resolve.declarations.properties import bind_parameters, open_parameters
from modelcheck.resolve.expressions.context import CLOSED
from modelcheck.resolve.expressions.terms import Elaborator
from modelcheck.resolve.symbols.names import (
    Declarer,
    GroupEntity,
    Module,
    TemplateEntity,
    declare_single_forms,
)


@frozen(eq=False)
class Part:
    """One `use` of a module, that is, of a template that declares more than properties."""

    use: tree.Use
    template: TemplateEntity

    @property
    def name(self) -> tree.Identifier:
        """The name of the module instance: the alias after `as`, or else the template's name."""
        return self.use.alias or self.use.template

    @property
    def members(self) -> tuple[tree.AnyDeclaration, ...]:
        """The declarations of the module's template other than its properties."""
        return self.template.declaration.members

    @property
    def groups(self) -> list[tree.Group]:
        """The state groups that the module's template declares."""
        return [g for each in self.members if isinstance(each, tree.State) for g in each.groups]

    def outside(self, name: tree.Identifier) -> tree.Identifier:
        """Qualify a name declared in the module with the instance name, as in `votes.send`."""
        return evolve(name, name=f"{self.name.name}.{name.name}")

    def declarations(self) -> Iterator[tree.AnyDeclaration]:
        """Yield the state, actions and properties that the module adds, with qualified names."""
        for each in (*self.members, *self.template.declaration.properties):
            if isinstance(each, tree.Step) and each.events:
                events = (evolve(e, action=self.outside(e.action)) for e in each.events)
                each = evolve(each, events=tuple(events))
            if isinstance(each, tree.Action | tree.Property):
                yield evolve(each, name=self.outside(each.name))
            elif isinstance(each, tree.FairGroup):
                yield evolve(each, actions=tuple(map(self.outside, each.actions)))
            elif isinstance(each, tree.State):
                groups = (g if g.kind == "each" else evolve(g, name=self.name) for g in each.groups)
                yield evolve(each, groups=tuple(groups))

    def instance(self, user: Module, terms: Elaborator, *, alone: bool = False) -> Module:
        """Build the module's symbol table, and add its `let`s and effects to the table `user`.

        alone  leave the parameters opaque, to check the template without a use
        """
        library = self.template.module
        head = self.template.declaration.parameters
        made = Module(library.source, None, library)
        made.owners = user.owners
        made.variables = user.variables
        made.initial = user.initial
        made.processes = user.processes
        made.observed = user.observed
        for each in self.members:
            Declarer(made, terms.collector).declare(each)
        self._validate_group(made, terms.collector)
        for name, entity in made.lower.items():
            if isinstance(entity, GroupEntity):
                made.lower[name] = evolve(entity, name=self.name.name)
            else:
                user.lower[f"{self.name.name}.{name}"] = entity
        if alone:
            open_parameters(head, made, terms)
        else:
            what = self.template.name
            given = self.use.bindings
            at = self.use.template.span
            bind_parameters(what, head, given, made, user, at, terms, terms.collector, CLOSED)
        declare_single_forms(made)
        rules = (rule.partition(".") for rule in terms.without.get(user, ()))
        terms.without[made] = tuple(rule for part, _, rule in rules if part == self.name.name)
        return made

    def _validate_group(self, module: Module, collector: Collector) -> None:
        """Report a second named group, and variables whose qualified name is already taken."""
        own = [each for each in self.groups if each.kind != "each"]
        for group in own[1:]:
            collector.error(
                "duplicate-block",
                "a module can have only one group besides its `each` groups",
                group.name.span,
                help=("put these variables in one group; it takes the name given after `as`",),
            )
        for name in (variable.name for group in own for variable in group.variables):
            if (other := module.lower.get(name.name)) and not isinstance(other, GroupEntity):
                Declarer(module, collector).twice(
                    "duplicate-name", "name", name.name, other.span, name.span
                )
        if own[1:]:
            collector.raise_if_errors()


def part_of(declared: tree.AnyDeclaration, module: Module) -> Part | None:
    """Return the module instance that a `use` declaration creates; None for anything else."""
    if isinstance(declared, tree.Use):
        template = module.find_upper(declared.template.name)
        if isinstance(template, TemplateEntity) and template.declaration.members:
            return Part(declared, template)
    return None


def parts_of(module: Module) -> list[Part]:
    """Return the module instances that a file creates with `use`."""
    declarations = module.file.declarations if module.file else ()
    return [part for each in declarations if (part := part_of(each, module))]


def declare_parts(module: Module, collector: Collector) -> None:
    """Add a file's module instances and their actions to its symbol table.

    Imports must have been resolved.
    """
    for part in parts_of(module):
        name = part.name
        own = [each for each in part.groups if each.kind != "each"]
        if name.name[0].isupper():
            collector.error(
                "unnamed-module",
                f"the module `{part.template.name}` needs a lower-case name",
                name.span,
                help=(f"end the line with `as {part.template.name.lower()}`",),
            )
        group = own[0] if own else tree.Group("single", name, (), span=name.span)
        Declarer(module, collector).lower(GroupEntity(name.name, group, name.span))
        module.actions |= {
            e.name.name: e for e in part.declarations() if isinstance(e, tree.Action)
        }
