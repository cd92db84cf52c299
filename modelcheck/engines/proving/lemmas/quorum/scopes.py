"""Divides the state into scopes: a member with its variables, or an element of a collection."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property

from attrs import evolve

from modelcheck.core.model.integers import has_integer_keys
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.terms import (
    And,
    Binder,
    Collect,
    Get,
    Lookup,
    Name,
    Read,
    Size,
    Term,
    Values,
)
from modelcheck.core.model.types import BOOL, INT, Bag, Bool, Map, Seq, Set, Sort, Type
from modelcheck.core.model.values import cardinality, is_finite
from modelcheck.core.model.visit import dependence
from modelcheck.engines.proving.lemmas.atoms import Operand
from modelcheck.engines.proving.lemmas.operands import components, domain_of, is_key, is_number
from modelcheck.support.lazy_attrs import frozen

_MOST_KEYS = 64
"""A map with more keys than this holds data, and no votes."""


@frozen(eq=False)
class LemmaScope:
    """What a lemma can read under some binders, such as `n in Node, v in n.votes`.

    roots   the values that the last binder makes readable: itself, its variables, its map entry,
            and the numbers of the members that its fields name
    outer   the scope that holds the collection over which the last binder ranges, if one does
    binder  None for the variables of a single group
    """

    proof: Proof
    roots: tuple[Operand, ...]
    binder: Binder | None = None
    outer: LemmaScope | None = None
    guards: tuple[Term, ...] = ()

    @cached_property
    def binders(self) -> tuple[Binder, ...]:
        """All binders. The `guards`, under which the collection exists, filter the outer one."""
        binders = list(self.outer.binders if self.outer else ())
        if self.guards:
            binders[-1] = evolve(binders[-1], where=And(self.guards))
        return (*binders, self.binder) if self.binder else ()

    @cached_property
    def own(self) -> list[Operand]:
        """The roots and their components, except collections. A tally gives its size."""
        sizes = (size for component in self._components for size in _sizes(component))
        return [
            *(component for component in self._components if not _is_collection(component.type)),
            *sizes,
        ]

    @cached_property
    def scalars(self) -> list[Operand]:
        """Those of the outer scopes, and then its `own`."""
        return [*(self.outer.scalars if self.outer else ()), *self.own]

    @cached_property
    def inner(self) -> list[LemmaScope]:
        """The scopes of the collections among its components."""
        held = (component for component in self._components if self.binders or not component.guards)
        return [scope for component in held for scope in self._scope_of(component)]

    @cached_property
    def _components(self) -> list[Operand]:
        return [component for root in self.roots for component in components(root)]

    def _scope_of(self, held: Operand) -> Iterator[LemmaScope]:
        name = f"#{len(self.binders)}"
        match held.type:
            case Set(element) | Bag(element) | Seq(element):
                binder = Binder(name, Values(held.term), type=element)
                yield self._below(held, binder, Operand(Name(name, type=element)))
            case Map(key, value) if over_keys := _binder_over(name, key):
                entry = Lookup(held.term, Name(name, type=key), type=value)
                yield self._below(held, over_keys, Operand(entry.key), Operand(entry))

    def _below(self, held: Operand, binder: Binder, *roots: Operand) -> LemmaScope:
        """Return the scope of an element. A message can be compared with its sender or receiver."""
        named = (
            evolve(variable, guards=field.guards)
            for root in roots
            for field in components(root)
            if isinstance(field.term, Get) and isinstance(field.type, Sort)
            for variable in variables_of(self.proof, field.term)
            if is_number(variable.type)
        )
        return LemmaScope(self.proof, (*roots, *named), binder, self, held.guards)


def outermost_scopes(proof: Proof) -> Iterator[LemmaScope]:
    """Yield a scope for each type of members, and one for each single group."""
    variables = proof.model.variables
    keys: list[Type] = []
    for variable in variables:
        whole = variable.whole_type
        if isinstance(whole, Map) and not any(is_key(whole.key, known) for known in keys):
            keys.append(whole.key)
    for key in keys:
        if binder := _binder_over("#0", key):
            member = Name(binder.name, type=key)
            yield LemmaScope(proof, (Operand(member), *variables_of(proof, member)), binder)
    single = [variable for variable in variables if not isinstance(variable.whole_type, Map)]
    for owner in dict.fromkeys(variable.owner for variable in single):
        roots = tuple(Operand(Read(v, type=v.type)) for v in single if v.owner == owner)
        yield LemmaScope(proof, roots)


def variables_of(proof: Proof, member: Term) -> Iterator[Operand]:
    """Yield a member's variables, and its entries in the maps of single groups."""
    for variable in proof.model.variables:
        whole = variable.whole_type
        if (
            isinstance(whole, Map)
            and is_key(member.type, whole.key)
            and not has_integer_keys(whole)
        ):
            if variable.owner.key is None:
                yield Operand(Lookup(Read(variable, type=whole), member, type=whole.value))
            else:
                yield Operand(Read(variable, member, type=variable.type))


def _sizes(tally: Operand) -> Iterator[Operand]:
    """Yield the number of members in a set, or of those that a map marks as true."""
    match tally.type:
        case Set(Sort()):
            yield evolve(tally, term=Size(tally.term, type=INT))
        case Map(Sort() as key, Bool()) if binder := _binder_over("#marked", key):
            member = Name(binder.name, type=key)
            marked = evolve(binder, where=Lookup(tally.term, member, type=BOOL))
            yield evolve(tally, term=Size(Collect(member, (marked,), type=Set(key)), type=INT))


def _binder_over(name: str, type_: Type) -> Binder | None:
    domain = domain_of(type_)
    is_large = dependence(type_) is None and is_finite(type_) and cardinality(type_) > _MOST_KEYS
    return None if domain is None or is_large else Binder(name, domain, type=type_)


def _is_collection(type_: Type) -> bool:
    return isinstance(type_, Set | Bag | Seq | Map)
