"""Gives a computed collection a handle, and makes handles with equal contents equal.

A collection inside an element of a large set is a *handle* (see `symbols.py`). For one that an
expression computes, the handle is a function of the expression's inputs. So `Vote(n, n.peers)` in
`sent` becomes `sent(n, H(n))`, with the fact `forall p, x: (x in H(p)) == (x in p.peers)`.

Soundness: let a sort of handles have one member for each value that `unknown` can stand for, where
values that `same` equates are one. These include values outside the bounds of the type, such as a
sequence of length -1, but only finite sets and bags. Then every fact here holds:

- Handles with the same contents are equal.
- Each definition has a solution, even for impossible inputs. It only gives a value to each scalar
  of the contents, and to none twice. As in `finite_sets.py`, a formula must define a finite set.

A value outside the type may lose a part in its handle, such as a member that the type's table
lacks. So each use of a computed handle comes with the condition that the value fits the type.

With these facts the solver seldom finds a model, so counterexamples come from finite instances.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from attrs import Factory

from modelcheck.core.model.types import Type
from modelcheck.engines.solver.formulas.algebra import (
    Expr,
    applied,
    both,
    choose,
    equal,
    equal_with_trigger,
    every,
    for_all,
    implied,
    negated,
    trigger_of_equation,
)
from modelcheck.engines.solver.formulas.finite_sets import FiniteSets
from modelcheck.engines.solver.formulas.names import fresh
from modelcheck.engines.solver.formulas.symbols import (
    HANDLE_SOURCE,
    Changed,
    Collection,
    Entries,
    Indexed,
    Merged,
    Slots,
    Sym,
    Tagged,
    Unordered,
    either_outside,
    for_every,
    is_small,
    lift,
    position_in,
    same,
    scalar,
)
from modelcheck.engines.solver.formulas.unknowns import contents, handle_sort, own_handle, typed
from modelcheck.support.lazy_attrs import define


@contextmanager
def defining_handles(sets: FiniteSets) -> Iterator[None]:
    """Open a block in which computed collections get handles, whose facts are added to `sets`.

    It is for formulas about any size, of which only "unsat" is wanted. Outside it, collections are
    compared by their contents: that is sound too, and lets the solver find models, as a trap needs.

    This is a block and not an argument, because the sets of a state are Python functions that the
    formulas of many `Space`s call.
    """
    token = HANDLE_SOURCE.set(_Handles(sets))
    try:
        yield
    finally:
        HANDLE_SOURCE.reset(token)


@define(eq=False)
class _Handles:
    """The `HandleSource` of one block."""

    sets: FiniteSets
    _known: dict[tuple[Type, Any, Collection], tuple[Expr, Any]] = Factory(dict)
    """The results of `handle_of`. A chain of merged values has exponentially many paths."""
    _extensional: set[Any] = Factory(set)
    """The sorts for which `_add_extensionality` was called."""

    def handle_of(self, type_: Type, value: Collection) -> tuple[Expr, Any]:
        """Return the formula that a collection fits the type, and its handle if it does."""
        if (own := own_handle(type_, value)) is not None:
            return True, own
        key = type_, handle_sort(type_), value
        if key not in self._known:
            self._known[key] = self._by_origin(type_, value)
        return self._known[key]

    def _by_origin(self, type_: Type, value: Collection) -> tuple[Expr, Any]:
        """Do as `handle_of`, so that a value which a step leaves alone has the same term after it.

        A hypothesis about the state before the step has that term in its pattern.
        """
        match value.origin:
            case Merged(condition, then, otherwise):
                first = self.handle_of(type_, then)
            case Changed(condition, otherwise) if condition is not True:
                first = self._defined(type_, value)
            case _:
                return self._defined(type_, value)
        second = self.handle_of(type_, otherwise)
        return choose(condition, first[0], second[0]), choose(condition, first[1], second[1])

    def _defined(self, type_: Type, value: Collection) -> tuple[Expr, Any]:
        """Do as `handle_of`, with a function that is defined by the contents of the value."""
        self._add_extensionality(type_)
        handle = fresh(handle_sort(type_), "handle")
        definition = _copies(contents(type_, handle), value)
        return typed(type_, value), self.sets.solution(handle, definition)

    def is_handle_of(self, type_: Type, handle: Any, value: Collection) -> Expr:
        """Build the formula that a handle of this type stands for the collection."""
        fits, other = self.handle_of(type_, value)
        self._add_extensionality(type_)
        is_it: Expr = both(fits, equal_with_trigger(handle, other))
        return is_it

    def _add_extensionality(self, type_: Type) -> None:
        """State that two handles are equal if their contents are.

        Each instance makes up an element at which they differ. So it applies only to the handles
        that a formula compares, and not to all pairs.
        """
        sort = handle_sort(type_)
        if sort in self._extensional:
            return
        self._extensional.add(sort)
        one, other = fresh(sort, "handle"), fresh(sort, "handle")
        are_alike = same(contents(type_, one), contents(type_, other))
        compared = trigger_of_equation(one, other)
        fact = both(equal(compared, one == other), implied(are_alike, one == other))
        self.sets.add_fact([one, other], fact, compared)

    def note_lookup(self, weight: Any, start: int) -> None:
        """Make the solver compare the handles of two elements, if they have different weights.

        No formula compares them if `m` is in `sent`, and the goal is `Vote(m.from, {}) in sent`.

        weight  an application of the function for a set or bag of the state
        start   the index of its first argument that belongs to the element
        """
        if not self._extensional:
            return
        sorts = [argument.sort() for argument in weight.children()]
        if self._extensional.isdisjoint(sorts[start:]):
            return
        one = [fresh(sort, "field") for sort in sorts]
        other = one[:start] + [
            fresh(x.sort(), "field") if x.sort() in self._extensional else x for x in one[start:]
        ]
        handles = [(x, y) for x, y in zip(one, other, strict=True) if x is not y]
        first, second = (applied(weight.decl().name(), weight.sort(), at) for at in (one, other))
        are_equal = every(trigger_of_equation(x, y) for x, y in handles)
        fact = implied(negated(equal(first, second)), negated(are_equal))
        self.sets.add_fact([*one, *(y for _, y in handles)], fact, first, second)


def _copies(target: Sym, value: Sym) -> Expr:
    """Build the formula that each scalar of an `unknown` is the one at its place in `value`.

    If the value fits the type, this means `same`. But unlike `same` it always has a solution: what
    only one of the two has a place for is skipped.
    """
    match target, value:
        case Tagged(), Tagged():
            pairs = enumerate(zip(target.variants, value.variants, strict=True))
            fields = (
                implied(target.is_variant(number), every(map(_copies, own, given, strict=False)))
                for number, (own, given) in pairs
                if own and given
            )
            return every([_copies(target.tag, value.tag), *fields])
        case Unordered(), Unordered():
            return _copies_weights(target, value)
        case Entries(), Entries():
            return _copies_entries(target, value)
        case Slots() | Indexed(), Slots() | Indexed():
            return every([_copies(target.length, value.length), _copies_elements(target, value)])
        case int(), _:  # the only value of its type
            return True
        case _:
            return equal(scalar(target), scalar(value))


def _copies_weights(target: Unordered, value: Unordered) -> Expr:
    element = target.element
    if is_small(element):
        rows = target.table.items()
        return every(equal(weight, value.weight(lift(element, v))) for v, weight in rows)
    return for_every(element, "x", lambda x: equal(target.weight(x.value), value.weight(x.value)))


def _copies_entries(target: Entries, value: Entries) -> Expr:
    if is_small(target.key):
        return every(_copies(entry, value.table[key]) for key, entry in target.table.items())
    return for_every(
        target.key, "k", lambda k: implied(k.typed, _copies(target.at(k.value), value.at(k.value)))
    )


def _copies_elements(target: Slots | Indexed, value: Slots | Indexed) -> Expr:
    if isinstance(target, Indexed) and isinstance(value, Indexed):
        i, inside = position_in(target)
        return for_all([i], implied(inside, _copies(target.at(i), value.at(i))))
    count = min(len(side.slots) for side in (target, value) if isinstance(side, Slots))
    return every(
        either_outside(index, target.length, _copies(_slot(target, index), _slot(value, index)))
        for index in range(count)
    )


def _slot(sequence: Slots | Indexed, index: int) -> Sym:
    return sequence.slots[index] if isinstance(sequence, Slots) else sequence.at(index + 1)
