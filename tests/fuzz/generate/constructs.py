"""Which constructs of the language a model has, measured from trees and instances alone."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from typing import Any

import attrs

from modelcheck.core.analysis.members import types_in
from modelcheck.core.model import model as core_model
from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model import variables
from modelcheck.core.model.types import Bag, Map, Option, Range, Seq, Set, Sort, Union
from modelcheck.language.parse import tree

from . import construct_names

ALL = construct_names.ALL


def of_file(file: tree.File) -> set[str]:
    """The constructs in a file's tree."""
    found: set[str] = set()
    for node in _walk(file):
        found.update(construct_names.of_node(node))
    unions = [each for each in file.declarations if isinstance(each, tree.Union)]
    variants = [variant.name.name for each in unions for variant in each.variants]
    if len(set(variants)) < len(variants):
        found.add("shared form")
    return found


def of_text(text: str) -> set[str]:
    """What a tree does not keep."""
    lines = text.split("\n")
    found = set()
    if any("#" in line and "##" not in line for line in lines):
        found.add("comment")
    if any(line.lstrip().startswith(("and ", "or ", "implies ")) for line in lines):
        found.add("line continued before a connective")
    if any(line.endswith((" and", " or", " implies")) for line in lines):
        found.add("line continued after a connective")
    return found


def of_check(check: core_model.Check) -> set[str]:
    """The constructs that only types tell apart."""
    found: set[str] = set()
    for node in _walk(check.model):
        found.update(_typed(node))
    return found


def _walk(node: Any) -> Iterator[Any]:
    """The node and everything inside it; an object that occurs twice is visited once."""
    seen: set[int] = set()
    stack = [node]
    while stack:
        each = stack.pop()
        if isinstance(each, tuple | list):
            stack.extend(each)
        elif (names := _fields(type(each))) is not None and id(each) not in seen:
            seen.add(id(each))
            yield each
            stack.extend(getattr(each, name) for name in names)


@cache
def _fields(of: type) -> tuple[str, ...] | None:
    """None unless it is a class of nodes."""
    ours = of.__module__.startswith("modelcheck") and of.__name__ not in ("Span", "Source")
    return tuple(f.name for f in attrs.fields(of)) if ours and attrs.has(of) else None


def _typed(node: Any) -> Iterator[str]:
    match node:
        case stmt.Change(place, operator):
            words = {Set: "a set", Bag: "a bag", Seq: "a sequence"}
            yield f"{operator} on {words.get(type(place.type), 'a number')}"
        case core.Binder(_, core.Values(term)):
            kinds = {Bag: "a bag", Seq: "a sequence", Set: "a set"}
            if not isinstance(term, core.Universe):
                yield f"domain: {kinds[type(term.type)]}"
        case core.Lookup():
            yield "entry of a map"
            if isinstance(node.type, Map):
                yield "entry of a map in a map"
        case core.At():
            yield "position in a sequence"
        case core.Multiplicity():
            yield "multiplicity in a bag"
        case core.In(_, collection):
            kinds = {Bag: "a bag", Seq: "a sequence", Set: "a set"}
            yield f"in {kinds[type(collection.type)]}"
        case core.Size(collection):
            yield "size or len of a sequence" if isinstance(collection.type, Seq) else "size"
        case core.Count(binders) | core.Sum(binders):
            for binder in binders:
                domain = binder.domain
                if isinstance(domain, core.Values) and isinstance(domain.term.type, Bag | Seq):
                    yield "count or sum of occurrences"
        case core.MapOf(name) if name.startswith("<"):
            yield "one value at every key"
        case core.Compare(_, (core.Get(record) as field, *_)) if (
            field.span and field.span == record.span
        ):
            yield "records ordered"  # by fields that nobody wrote
        case core_model.Equation(variable, _, value):
            declared = isinstance(value, core.Call) and value.function.name == variable.owner.name
            yield "computed initial value" if declared else "equation in init"
        case core.Present():
            yield "value as an option"
        case core.BagOf():
            yield "bag literal"
        case core.AsBag():
            yield "set as a bag"
        case stmt.Place(_, _, path) if path:
            yield from _place(node)
        case variables.Owner(_, "each", key):
            over = {Sort: "a sort", Range: "a range", Union: "an enum"}
            yield f"each over {over[type(key)]}"
        case variables.Variable():
            if isinstance(node.type, Map) and isinstance(node.type.value, Map):
                yield "map of maps"
            if isinstance(node.type, Set | Bag | Seq) and isinstance(node.type.element, Option):
                yield "options as elements"
            inside = types_in(node.type.element) if isinstance(node.type, Set | Bag) else ()
            if any(isinstance(each, Set | Bag | Seq | Map) for each in inside):
                yield "collections inside elements"
        case _:
            pass


def _place(place: stmt.Place) -> Iterator[str]:
    for step in place.path:
        if isinstance(step, stmt.AtField):
            yield "place: a field"
    last = place.path[-1]
    if isinstance(last, stmt.AtKey) and isinstance(place.variable.type, Map):
        yield "place: an entry of a map"
        if len(place.path) > 1:
            yield "place: an entry of a map in a map"
    if isinstance(place.variable.type, Union) and len(place.variable.type.variants) > 1:
        yield "place: a field of a matched form"
    if isinstance(last, stmt.AtKey) and isinstance(place.variable.type, Seq):
        yield "place: a position in a sequence"
