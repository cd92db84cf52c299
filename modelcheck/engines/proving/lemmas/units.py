"""Infers which numbers count the same thing, so that an epoch is not compared with a length.

Two numbers have the same *unit* if the file compares them, adds them, assigns one to the other, or
gives them the same named type. This is a union-find over variables, fields and bound names. It only
steers the search, so it may be imprecise: names and fields are told apart by spelling and type.
"""

from __future__ import annotations

from collections.abc import Hashable

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.types import INT, Int, Range, Type, Union
from modelcheck.core.model.visit import children, dependencies, walk

_PASSES = 3
"""The number of passes over the file. The unit of a length depends on that of its sequence."""


class Units:
    """The units of the numbers in a proof's model. A collection has the unit of its elements.

    with_limits     whether the comparisons in `limit` lines count
    has_arithmetic  whether the model adds or subtracts any numbers
    has_decrement   whether a step subtracts from a number
    compared        the parameters that are one side of a comparison
    """

    def __init__(self, proof: Proof, *, with_limits: bool = False) -> None:
        self._parents: dict[Hashable, Hashable] = {}
        self._elements: dict[int, tuple[core.Name, Hashable]] = {}
        self._offsets: list[tuple[Hashable, core.Term]] = []
        self._results: dict[tuple[int, int], Hashable] = {}
        self.has_arithmetic = False
        self.has_decrement = any(map(_is_decrement, walk(proof.model.actions)))
        self.compared: set[core.Parameter] = set()
        model = proof.model
        nodes = list(walk((model.actions, model.properties, model.init, proof.lets)))
        # A `limit` only keeps the model finite, so the lemmas for a property are not about it.
        limits = (node for node in nodes if isinstance(node, stmt.Guard) and node.limit)
        skipped = set() if with_limits else {id(limit.condition) for limit in limits}
        for variable, first in zip(model.variables, model.initial, strict=True):
            self._join(variable.full_name, self._unit_of(first.value), _unit_of_type(variable.type))
        for _ in range(_PASSES):
            self._offsets.clear()
            for node in nodes:
                if id(node) not in skipped:
                    self._learn(node)

    def declare(self, name: core.Name, binder: core.Binder) -> None:
        """Give this very occurrence of a name the unit of a binder that is not in the file."""
        unit = self._unit_of(binder.domain) if binder.type == INT else ("type", binder.type)
        self._elements[id(name)] = name, unit

    def of(self, term: core.Term) -> Hashable:
        """Return the unit of an expression; None if the file relates it to nothing."""
        return self._root(self._unit_of(term))

    def related(self, left: core.Term, right: core.Term) -> bool:
        """Return true if two numbers have the same unit, or types with the same upper bound."""
        unit = self.of(left)
        if unit is not None and unit == self.of(right):
            return True
        end = _upper_bound(left.type)
        return end is not None and end == _upper_bound(right.type)

    def offsets(self, *terms: core.Term) -> list[core.Term]:
        """Return what the file adds to or subtracts from numbers of these units: 1, parameters."""
        units = {self.of(term) for term in terms}
        return list({offset: 0 for unit, offset in self._offsets if self._root(unit) in units})

    def _learn(self, node: object) -> None:
        """Merge the units that one expression or statement relates."""
        unit_of = self._unit_of
        if isinstance(node, core.Compare | core.Equal):
            sides = (*node.left, *node.right) if isinstance(node, core.Compare) else children(node)
            self.compared.update(side for side in sides if isinstance(side, core.Parameter))
        match node:
            case core.Compare(_, left, right):
                for one, other in zip(left, right, strict=True):
                    self._join(unit_of(one), unit_of(other))
            case core.Equal(a, b) | core.In(a, b) | core.Subset(a, b) | stmt.Assign(a, b):
                self._join(unit_of(a), unit_of(b))
            case core.Arithmetic("+" | "-", a, b) | stmt.Change(a, _, b):
                unit = self._join(unit_of(a), unit_of(b))
                self.has_arithmetic |= isinstance(a.type, Int | Range)
                if isinstance(b, core.Parameter) or b == core.Number(1):
                    self._offsets.append((unit, b))
            case core.At(sequence, index):
                self._join(self._length(sequence), unit_of(index))
            case core.Slice(sequence, low, high):
                self._join(self._length(sequence), unit_of(low), unit_of(high))
            case core.Lookup(whole, key):
                self._join(_unit_of_type(getattr(whole.type, "key", None), key=True), unit_of(key))
            case core.Read(variable, index) | stmt.Place(variable, index):
                self._join(_unit_of_type(variable.owner.key, key=True), unit_of(index))
            case core.Let(name, value) | stmt.Bind(name, value):
                self._join((name, value.type), unit_of(value))
            case core.Binder(name, domain, _, lets):
                self._join((name, node.type), unit_of(domain), _unit_of_type(node.type))
                for name, value in lets:
                    self._join((name, value.type), unit_of(value))
            case core.Make(variant, values, type=Union(_, variants)):
                for field, value in zip(variants[variant].fields, values, strict=True):
                    self._join(field.name, unit_of(value), _unit_of_type(field.type))
            case core.Replace(_, fields):
                for name, value in fields:
                    self._join(name, unit_of(value))
            case core.Call(called, values) | stmt.Invoke(called, values):
                for parameter, value in zip(called.parameters, values, strict=True):
                    self._join(parameter, unit_of(value))
            case _:
                pass

    def _unit_of(self, node: object) -> Hashable:
        """Return an expression's key in the union-find, not always a root; None if it has none."""
        match node:
            case stmt.Place(_, _, (*_, stmt.AtField(name))) | core.Get(_, name):
                return name
            case core.Read(variable) | stmt.Place(variable):
                return variable.full_name
            case core.Name(name):
                known = self._elements.get(id(node))
                return (name, node.type) if known is None else known[1]
            case core.Parameter(name):
                return "parameter", name
            case core.Size(collection):
                return self._length(collection)
            case core.Count(binders):
                return "size", binders[0].type
            case core.Multiplicity(bag):
                return "copies", self.of(bag)
            case core.Call(function):
                return self._unit_of_result(function)
            case (
                core.Lookup(x) | core.At(x) | core.Item(x) | core.Present(x) | core.End(_, x)
                | core.Extreme(_, x) | core.Let(_, _, x) | core.Slice(x) | core.Rest(x)
                | core.Collect(x) | core.Next(x) | core.Values(x) | core.AsBag(x) | core.Sum(_, x)
                | core.MapOf(_, x)
            ):  # fmt: skip
                return self._unit_of(x)
            case (
                core.Arithmetic(_, a, b) | core.ExtremeOfTwo(_, a, b) | core.If(_, a, b)
                | core.Concat(a, b) | core.Combine(_, a, b) | core.Interval(a, b)
            ):  # fmt: skip
                return self._join(self._unit_of(a), self._unit_of(b))
            case core.SetOf(items) | core.SeqOf(items) | core.BagOf(items):
                return self._join(*map(self._unit_of, items))
            case _:
                return None

    def _unit_of_result(self, function: core.Function) -> Hashable:
        # A chain of `let`s can have exponentially many paths. So the answer is kept until units are
        # merged again, which adds an entry to `_parents`.
        key = id(function), len(self._parents)
        if key not in self._results:
            self._results[key] = self._unit_of(function.body)
        return self._results[key]

    def _length(self, collection: core.Term) -> Hashable:
        return "size", self.of(collection) or getattr(collection.type, "element", None)

    def _root(self, unit: Hashable) -> Hashable:
        while unit in self._parents:
            unit = self._parents[unit]
        return unit

    def _join(self, *units: Hashable) -> Hashable:
        roots = list({self._root(unit): 0 for unit in units if unit is not None})
        self._parents.update((root, roots[0]) for root in roots[1:])
        return roots[0] if roots else None


def _is_decrement(node: object) -> bool:
    match node:
        case stmt.Change(place, "-=") | stmt.Assign(place, core.Arithmetic("-")):
            return isinstance(place.type, Int | Range)
        case _:
            return False


def _unit_of_type(type_: Type | None, key: bool = False) -> Hashable:
    """Return the unit of the numbers in a named type; in any range if it is the type of a key."""
    for part in ("item", "element", "value"):
        if hasattr(type_, part):
            return _unit_of_type(getattr(type_, part))
    is_range = isinstance(type_, Int | Range) and type_ != INT and (key or type_.declared)
    return ("type", type_) if is_range else None


def _upper_bound(type_: Type) -> object:
    """Return a range's upper bound, or the names that this depends on; None if there are none."""
    if isinstance(type_, Range):
        return type_.high
    if isinstance(type_, Int):
        return dependencies(type_.high) or None
    return None
