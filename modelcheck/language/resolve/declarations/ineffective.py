"""Warns of what a protocol declares, but what has no effect because another line is missing."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

from modelcheck.core.analysis.crashes import never_reset_state
from modelcheck.core.analysis.members import types_in
from modelcheck.core.model import terms as core
from modelcheck.core.model.types import Type, Union, origin_of
from modelcheck.core.model.variables import Owner, Variable
from modelcheck.core.model.visit import walk
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.protocol import Protocol
from modelcheck.support.diagnostics import Severity, listing
from modelcheck.support.source import Span


def warn_of_never_reset_state(protocol: Protocol) -> None:
    """Warn of each group of the protocol with volatile variables that no `lose` resets."""
    # A `durable` variable counts as volatile here, because a check may remove its named rule.
    states = (
        declaration
        for declaration in protocol.module.declarations
        if isinstance(declaration, tree.State)
    )
    own = (variable for state in states for group in state.groups for variable in group.variables)
    declared = {variable.name.span for variable in own if variable.modifier == "volatile"}
    by_group = defaultdict[tuple[Owner, tuple[str, ...]], list[Variable]](list)
    for never_reset in never_reset_state(protocol.actions, protocol.module.state.variables):
        if never_reset.variable.span in declared:
            by_group[never_reset.variable.owner, never_reset.variants].append(never_reset.variable)
    for (owner, variants), variables in by_group.items():
        names = listing([variable.name for variable in variables], "or")
        owners = listing(variants or [owner.name], "or")
        statement = f"`lose {owner.name}`" if owner.key is None else f"a `lose` of the {owners}"
        protocol.terms.collector.error(
            "never-lost",
            f"no `lose` resets {names} of {owners}",
            variables[0].span,
            help=(f"add {statement} to its crash; if nothing is to be lost, remove `volatile`",),
            severity=Severity.WARNING,
        )


def warn_of_unmade_variants(protocol: Protocol) -> None:
    """Warn of each variant of the file's types that an action tests for, but that nothing makes."""
    module = protocol.module
    own = {
        type_.origin
        for entity, type_ in protocol.terms.types.resolved.items()
        if entity.module is module and isinstance(type_, Union)
    }
    # A file without a check or a proof is still being written.
    if not own or not any(isinstance(d, tree.Check | tree.Proof) for d in module.declarations):
        return
    nodes = list(walk((*protocol.actions, *module.state.initial, *protocol.computed)))
    compared = {id(value) for node in nodes for value in _compared_values(node)}
    constructed = (n for n in nodes if isinstance(n, core.Make) and id(n) not in compared)
    made = {(origin_of(value.type), value.variant) for value in constructed}
    # A parameter can have any variant, and so can a name that ranges over a whole type.
    unknown = (n.type for n in nodes if isinstance(n, core.Parameter | core.Universe | core.MapOf))
    own -= {origin_of(inner) for type_ in set(unknown) for inner in types_in(type_)}
    for type_, number, span in (test for node in nodes for test in _tests(node)):
        if span is None or span.source is not module.source or not isinstance(type_, Union):
            continue
        if type_.origin in own and (type_.origin, number) not in made:
            made.add((type_.origin, number))  # one warning is enough
            name = type_.variants[number].name
            protocol.terms.collector.error(
                "never-made",
                f"this tests for `{name}`, but nothing makes that variant",
                span,
                help=(f"a line that sends or assigns `{name}` may be missing",),
                severity=Severity.WARNING,
            )


def _tests(node: object) -> Iterator[tuple[Type, int, Span | None]]:
    """Yield the type and the number of each variant that a node tests for, with its place."""
    if isinstance(node, core.IsVariant):
        yield node.subject.type, node.variant, node.span
    for value in _compared_values(node):
        yield value.type, value.variant, value.span


def _compared_values(node: object) -> Iterator[core.Make]:
    """Yield the values that a node constructs only to compare them, as `role == Leader` does."""
    operands: Sequence[core.Term] = ()
    if isinstance(node, core.Equal):
        operands = node.left, node.right
    elif isinstance(node, core.In):
        listed = node.collection.items if isinstance(node.collection, core.SetOf) else ()
        operands = node.element, *listed
    for operand in operands:
        # The argument of a module is one node, which the module may both compare and store.
        if isinstance(operand, core.Make) and _is_written_in(operand, node):
            yield operand


def _is_written_in(inner: core.Term, outer: object) -> bool:
    assert isinstance(outer, core.Equal | core.In)
    if inner.span is None or outer.span is None:
        return False
    return outer.span.contains(inner.span)
