"""Generic traversal and rewriting of expressions and statements, and their dependencies.

A *node* is an attrs object of the model. Its children are found from its fields, so a new class of
nodes is traversed without any code here. Fields that only reports read are skipped. An argument
called `part` can be a node or a tuple of nodes.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import cache
from typing import Any

from attrs import evolve, fields, has

from modelcheck.core.model.terms import (
    And,
    Binder,
    Call,
    Fold,
    Function,
    Let,
    MapOf,
    Name,
    Parameter,
    Read,
    Term,
)
from modelcheck.core.model.types import Sort, Type, Union
from modelcheck.core.model.variables import Variable
from modelcheck.support.identity_cache import cached_by_identity


def children(part: Any, *, called: bool = True) -> Sequence[Any]:
    """Return the direct children of a model node or tuple, without its type or variable.

    called  if true, the `let` or effect that a call refers to is a child too
    """
    if isinstance(part, tuple):
        return part
    return [getattr(part, name) for name in _inner_fields(part.__class__, called) or ()]


@cache
def _inner_fields(kind: Any, called: bool, terms: bool = True) -> list[str] | None:
    """Return the names of a node class's child fields; None for other classes, such as int."""
    aside = ("type", "variable") if called else ("type", "variable", "function", "effect")
    is_node = has(kind) and (terms or not issubclass(kind, Term))
    return [name for name in field_names(kind) if name not in aside] if is_node else None


def walk(part: Any, *, called: bool = True, terms: bool = True) -> Iterator[Any]:
    """Yield every expression, statement and binder in `part` once, outer ones first.

    terms  if false, skip expressions, which are most of a model and contain no statements
    """
    seen: set[int] = set()
    waiting = [part]
    while waiting:
        node = waiting.pop()
        if isinstance(node, tuple):
            waiting += node[::-1]
        elif id(node) in seen:
            continue
        elif (names := _inner_fields(node.__class__, called, terms)) is not None:
            seen.add(id(node))
            for name in reversed(names):
                waiting.append(getattr(node, name))
            yield node


def rebuilt(part: Any, put: Callable[[Any], Any]) -> Any:
    """Copy a model node or tuple with `put` applied to each direct child, including types."""
    if isinstance(part, tuple):
        return tuple(map(put, part))
    changes = {name: put(getattr(part, name)) for name in field_names(part.__class__)}
    return evolve(part, **changes) if changes else part


@cache
def field_names(kind: Any) -> list[str]:
    """Return the fields of a class of nodes, without those that only reports read."""
    for_reports = {"span", "doc", "shown_result", "messages", "origin", "removed_rule"}
    for_reports |= {"uses", "views", "pipeline", "stop_lines"}  # of a `Model`
    return [f.name for f in fields(kind) if f.name not in for_reports] if has(kind) else []


def bound_names(node: object) -> tuple[str, ...]:
    """Return the names that a node of an expression binds itself; () for most nodes.

    The first is the node's field `name`. A binder also binds the names of the pattern in its
    `where`. The statement `Bind` is not part of an expression, and gives ().
    """
    # tests/unit/core/model/test_visit.py fails for a new class of nodes that may belong here.
    match node:
        case Binder():
            return node.name, *(name for name, _ in node.lets)
        case Let() | MapOf() | Fold():
            return (node.name,)
        case _:
            return ()


def names_read(part: object) -> set[str]:
    """Return the local names that a model node reads, whether or not it binds them itself."""
    return {node.name for node in walk(part, called=False) if isinstance(node, Name)}


def free_names(term: object) -> list[Name]:
    """Return the occurrences of the local names that an expression reads and does not bind."""
    nodes = list(walk(term, called=False))
    bound = {name for node in nodes for name in bound_names(node)}
    return [node for node in nodes if isinstance(node, Name) and node.name not in bound]


def renamed(part: Any, other: Callable[[str], str]) -> Any:
    """Copy an expression with `other` applied to each local name, where it is bound or read."""
    if isinstance(part, Function | Variable | Type):
        return part
    part = rebuilt(part, lambda child: renamed(child, other))
    if isinstance(part, Binder):
        part = evolve(part, lets=tuple((other(name), value) for name, value in part.lets))
    if isinstance(part, Name) or bound_names(part):
        return evolve(part, name=other(part.name))
    return part


def hygienic(value: Term, parameter: str) -> Term:
    """Rename what the value of a parameter binds, so that it can be copied into any scope.

    The interpreter keeps all names in one table, where an inner binding would replace an outer one.
    """
    if not any(map(bound_names, walk(value, called=False))):
        return value
    made: Term = renamed(value, lambda name: f"<{name} of {parameter}>")
    return made


def conjuncts(*terms: Term, called: bool = False) -> Iterator[Term]:
    """Yield the operands of nested `and` expressions, in evaluation order.

    called  if true, also split the body of a `let` without parameters. One with parameters stays
            whole, because its body has no meaning without the arguments
    """
    for term in terms:
        if isinstance(term, And):
            yield from conjuncts(*term.operands, called=called)
        elif called and isinstance(term, Call) and not term.arguments:
            yield from conjuncts(term.function.body, called=called)
        else:
            yield term


def dependence(part: object) -> str | None:
    """Return the name of the first parameter, unsized sort or variable that `part` depends on.

    `part` is an expression, domain or type. The result is None if it is constant. The bodies of
    called functions are searched too.
    """
    for open_part in _open_parts(part):
        return open_part.variable.name if isinstance(open_part, Read) else open_part.name
    return None


def dependencies(part: object) -> set[str]:
    """Return the names of all parameters, unsized sorts and variables that `part` depends on."""
    parts = _open_parts(part)
    return {
        open_part.variable.name if isinstance(open_part, Read) else open_part.name
        for open_part in parts
    }


def has_open_size(part: object) -> bool:
    """Return true if `part` depends on a parameter without a value, or on a sort without a size."""
    return any(not isinstance(open_part, Read) for open_part in _open_parts(part))


def _open_parts(part: Any) -> Iterator[Parameter | Sort | Read]:
    """Yield what keeps `part` from being constant: parameters, unsized sorts, variable reads."""
    seen: set[int] = set()
    waiting = [part]
    while waiting:
        node = waiting.pop()
        if id(node) in seen:
            continue
        seen.add(id(node))
        kind = node.__class__
        if kind is Parameter or kind is Read or (kind is Sort and node.size is None):
            yield node
        elif kind is Function or kind is Union:
            yield from _open_parts_of_definition(node)
        elif isinstance(node, tuple):
            waiting += node[::-1]
        else:
            for name in reversed(field_names(kind)):
                waiting.append(getattr(node, name))


@cached_by_identity
def _open_parts_of_definition(definition: Function | Union) -> tuple[Parameter | Sort | Read, ...]:
    """Return the open parts of something that many expressions refer to, each only once."""
    inner = tuple(children(definition))
    return tuple({id(part): part for part in _open_parts(inner)}.values())
