"""The sizes of an instance: its sorts, its fault budgets, and the parameters that bound it.

A parameter counts as a size if a `limit` or the member type of an `each` group depends on it, as on
`MAX` in `limit term < MAX`. This is decided from the names in the syntax tree. `--grow` also raises
the other upper bounds, such as that of `0..MAX`.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Container, Mapping, Sequence
from functools import partial
from typing import TypeAlias

from attrs import evolve

from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Check
from modelcheck.core.model.related_checks import Growth
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.types import Sort
from modelcheck.language.parse import tree
from modelcheck.language.parse.rewrite import rewritten
from modelcheck.language.resolve.declarations.module_uses import ModuleUse, module_uses
from modelcheck.language.resolve.instantiate import Instantiation
from modelcheck.language.resolve.symbols.names import (
    LetEntity,
    ParameterEntity,
    SymbolTable,
    TypeEntity,
)
from modelcheck.language.resolve.upper_bounds import upper_bounds

_Word: TypeAlias = tree.Name | tree.Upper | tree.NamedType | tree.Identifier


def numbers_of(instantiation: Instantiation) -> dict[str, int]:
    """Return the size of each sort and the value of each number parameter, in file order."""
    numbers = {}
    for name, entity in instantiation.module.upper.items():
        if isinstance(sort := instantiation.sorts.get(name), Sort) and sort.size:
            numbers[name] = sort.size
        elif isinstance(entity, ParameterEntity):
            value = instantiation.values[entity]
            if isinstance(value, core.Number):
                numbers[name] = value.value
    return numbers


def sizes_of(check: Check, module: SymbolTable, *, ranges: bool) -> Settings:
    """Return the sort sizes, bounding parameters and fault budgets of a check, as numbers.

    A budget of 0 is left out, because it is meant to switch the fault off.

    ranges  also return the parameters that are upper bounds of range types
    """
    return _sizes(check, module, size_names(module, ranges))


def members_of(check: Check, module: SymbolTable) -> Settings:
    """Return the sizes of the sorts, and the parameters that count numbered members."""
    keys = _dependencies(module, _member_types, ranges=False)
    return evolve(_sizes(check, module, keys), budgets={})


def growth_of(
    check: Check,
    module: SymbolTable,
    settings: Mapping[str, tree.Setting],
    restrictions: Sequence[tree.Restriction],
) -> Growth:
    """Return the sizes that `--grow` raises, and the number parameters that it leaves alone.

    restrictions  the check's own `init` and `constraint` lines
    """
    parameters = {
        name: entity
        for name, entity in module.upper.items()
        if isinstance(entity, ParameterEntity) and name in check.numbers
    }
    written = {
        name: settings[name].value if name in settings else entity.default
        for name, entity in parameters.items()
    }
    # A parameter such as `TOP = MAX + 1` follows `MAX`. Setting it would break that relation.
    derived = {
        name: value
        for name, value in written.items()
        if value is not None and names_in([value]) & check.numbers.keys()
    }
    # Other checks do not apply, and the type of a parameter bounds no run.
    own = [d for d in module.declarations if not isinstance(d, tree.Check | tree.Parameter)]
    bounds = upper_bounds(
        [*map(_renamed_apart, own), *restrictions], list(module_uses(module)), derived
    )
    # As with a fault budget, 0 is usually meant to switch something off.
    bounds -= {name for name in parameters if check.numbers[name] == 0}
    bounds |= size_names(module, ranges=False)
    while sources := names_in([derived[name] for name in bounds & derived.keys()]) - bounds:
        bounds |= sources
    sizes = _sizes(check, module, bounds - derived.keys())
    left_alone = (name for name in parameters if name not in sizes.values and name not in derived)
    read = {name: names_in([value]) for name, value in derived.items()}
    return Growth(sizes, tuple(left_alone), read)


def limit_parameters(check: Check, module: SymbolTable, limits: Container[str]) -> dict[str, int]:
    """Return the number parameters, with their values, on which some `limit` lines depend.

    limits  the texts of these lines, as in `Guard.limit`
    """

    def lines_in(whole: tree.Node) -> list[tree.Node]:
        nodes = list(tree.nodes(whole))
        guards = (node for node in nodes if isinstance(node, tree.When) and node.limit)
        lines: list[tree.Node] = [guard for guard in guards if guard.text in limits]
        for action in (node for node in nodes if isinstance(node, tree.Action)):
            lines += _lets_read(action, lines)
        return lines

    names = _dependencies(module, lines_in, ranges=False)
    return {
        name: value
        for name, value in check.numbers.items()
        if name in names and isinstance(module.upper[name], ParameterEntity)
    }


def _lets_read(action: tree.Action, lines: Sequence[tree.Node]) -> list[tree.Node]:
    """Return the `let` lines of an action that some of its lines read, also through one another."""
    read = set[str]()
    lets: list[tree.Node] = []
    for line in reversed(action.body):
        if isinstance(line, tree.LocalLet) and line.name.name in read:
            lets.append(line)
        elif not any(line is wanted for wanted in lines):
            continue
        read |= names_in([line])
    return lets


def _sizes(check: Check, module: SymbolTable, named: Container[str]) -> Settings:
    """Return the sizes of sorts, the number parameters among `named`, and the fault budgets."""
    values = {
        name: value
        for name, value in check.numbers.items()
        if name in named or not isinstance(module.upper[name], ParameterEntity)
    }
    budgets = {action.name: action.at_most for action in check.model.actions if action.at_most}
    return Settings(values, budgets=budgets)


def size_names(module: SymbolTable, ranges: bool, *, all_types: bool = False) -> set[str]:
    """Return the names that `limit` lines and the keys of `each` groups depend on, transitively.

    ranges     also those on which the upper bounds of the file's range types depend
    all_types  also those on which any range type or capacity depends, in modules too
    """
    return _dependencies(module, partial(_bounds, all_types=all_types), ranges=ranges)


def quantifier_bounds(module: SymbolTable) -> set[str]:
    """Return the names on which the upper ends of the ranges in safety properties depend.

    `EVENTS` in `forall e in 1..EVENTS` is one, also in a `let` that the property calls. An end that
    is computed with a comparison does not count: a commit index depends on a quorum, which is a
    threshold of the design and not a size.
    """

    def ends_in(whole: tree.Node) -> list[tree.Node]:
        nodes = list(tree.nodes(whole))
        lets = [node for node in nodes if isinstance(node, tree.Let)]
        goals = [
            node
            for node in nodes
            if isinstance(node, tree.Step) or (isinstance(node, tree.Invariant) and not node.lemma)
        ]
        ends = (node.high for node in _nodes_read(goals, lets) if isinstance(node, tree.InRange))
        return [
            end
            for end in ends
            if not any(isinstance(node, tree.Compare) for node in _nodes_read([end], lets))
        ]

    return _dependencies(module, ends_in, ranges=False)


def _nodes_read(roots: Sequence[tree.Node], lets: Sequence[tree.Let]) -> list[tree.Node]:
    """List the nodes of the roots, and of the `lets` that they call, directly or not."""
    read = list(roots)
    called = roots
    while names := names_in(called):
        called = [let for let in lets if let.name.name in names]
        lets = [let for let in lets if let.name.name not in names]
        read += called
    return list(tree.nodes(tuple(read)))


def _dependencies(
    module: SymbolTable, bounds_in: Callable[[tree.Node], list[tree.Node]], *, ranges: bool
) -> set[str]:
    """Return the names on which the `bounds_in` the file and in its modules depend."""
    assert module.file is not None
    file = evolve(module.file, declarations=tuple(map(_renamed_apart, module.file.declarations)))
    waiting = bounds_in(file)
    if ranges:
        waiting += (node.high for node in tree.nodes(file) if isinstance(node, tree.RangeType))
    # For each module, and None for the file: the arguments that it passes on as sizes to its own
    # modules. The file's list is `waiting` itself, which therefore grows in this loop.
    passed = defaultdict[ModuleUse | None, list[tree.Node]](list, {None: waiting})
    # Inner modules come first, because their arguments may be parameters of the outer ones.
    for module_use in reversed(module_uses(module)):
        # A module's `let` is named after a dot, like a field.
        words = {node.name for node in tree.nodes(tuple(waiting)) if isinstance(node, _Word)}
        used_lets = (
            member
            for member in module_use.members
            if isinstance(member, tree.Let) and member.name.name in words
        )
        inner = names_in(
            [*bounds_in(module_use.template.declaration), *used_lets, *passed[module_use]]
        )
        inner = _with_aliases(inner, module_use.template.declaration)
        for default in reversed(module_use.defaults):  # a default can name the parameters before it
            if default.name.name in inner:
                inner |= names_in([default.value])
        passed[module_use.outer] += (
            binding.value for binding in module_use.use.bindings if binding.name.name in inner
        )
    found = set[str]()
    while new := names_in(waiting) - found:
        found = found | new
        waiting = []
        for name in new:
            match module.upper.get(name) or module.lower.get(name):
                case TypeEntity(declaration=node) | LetEntity(value=node):
                    waiting.append(node)
    return found


def _renamed_apart(declaration: tree.AnyDeclaration) -> tree.AnyDeclaration:
    """Rename what a template declares, so that it is not taken for a declaration of the file."""
    if not isinstance(declaration, tree.Template):
        return declaration
    members = (m for m in declaration.members if isinstance(m, tree.Alias | tree.Union | tree.Let))
    own = {p.name.name for p in declaration.parameters} | {member.name.name for member in members}

    def edit(_: tree.Node, node: tree.Node) -> tree.Node:
        if isinstance(node, _Word) and node.name in own:
            return evolve(node, name=f"{node.name} of {declaration.name.name}")
        return node

    return rewritten(declaration, edit)


def _with_aliases(names: set[str], template: tree.Node) -> set[str]:
    """Add what these names depend on through a template's types, as in `type Slot = 1..MAX`."""
    aliases = [node for node in tree.nodes(template) if isinstance(node, tree.Alias)]
    while more := names_in([alias for alias in aliases if alias.name.name in names]) - names:
        names = names | more
    return names


def _group_keys(whole: tree.Node) -> list[tree.Node]:
    nodes = tree.nodes(whole)
    return [node.name for node in nodes if isinstance(node, tree.Group) and node.kind == "each"]


def _member_types(whole: tree.Node) -> list[tree.Node]:
    """Return the keys of `each` groups, and those of maps from which actions choose."""
    nodes = list(tree.nodes(whole))
    actions = (node for node in nodes if isinstance(node, tree.Action))
    chosen = names_in([binder.domain for action in actions for binder in action.binders])
    keys = (node.key for node in nodes if isinstance(node, tree.MapType))
    named = (key for key in keys if isinstance(key, tree.NamedType) and key.name in chosen)
    return [*_group_keys(whole), *named]


def _bounds(whole: tree.Node, all_types: bool) -> list[tree.Node]:
    nodes = list(tree.nodes(whole))
    limits = (node for node in nodes if isinstance(node, tree.When) and node.limit)
    bounds: list[tree.Node] = [*limits, *_group_keys(whole)]
    if all_types:
        bounds += (node.high for node in nodes if isinstance(node, tree.RangeType))
        sized = (n for n in nodes if isinstance(n, tree.SetType | tree.BagType | tree.SeqType))
        bounds += (sized_type.bound for sized_type in sized if sized_type.bound is not None)
    return bounds


def names_in(nodes: Sequence[tree.Node]) -> set[str]:
    """Return all names that occur in the syntax trees, except those of fields and variables."""
    inner = list(tree.nodes(tuple(nodes)))
    fields = {id(node.field) for node in inner if isinstance(node, tree.Get)}
    return {node.name for node in inner if isinstance(node, _Word) and id(node) not in fields}
