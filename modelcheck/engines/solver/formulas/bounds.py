"""Encodes the runtime errors `range` and `capacity`: a value does not fit its target type.

Storing `x + 1` in a `0..3` records `range` under `not 0 <= x + 1 <= 3`.

A set, bag or map over a small type is checked entry by entry. Over another type it is checked with
quantified variables, skeleton by skeleton.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import AbstractContextManager
from typing import assert_never

from attrs import evolve

from modelcheck.core.analysis.exceeded import reported_kind
from modelcheck.core.model.model import ErrorKind
from modelcheck.core.model.subtypes import covers, has_capacity
from modelcheck.core.model.terms import Term
from modelcheck.core.model.types import (
    Bag,
    Bool,
    Int,
    Map,
    Nothing,
    Option,
    Range,
    Seq,
    Set,
    Sort,
    Type,
    Union,
)
from modelcheck.core.model.values import is_finite, misfit
from modelcheck.engines.solver.formulas.algebra import Expr, less, negated
from modelcheck.engines.solver.formulas.choices import size_of
from modelcheck.engines.solver.formulas.frame import Frame
from modelcheck.engines.solver.formulas.path_condition import INFERRED_BOUND
from modelcheck.engines.solver.formulas.scalars import in_bounds, within_capacity
from modelcheck.engines.solver.formulas.symbols import (
    Entries,
    Indexed,
    Members,
    Slots,
    Sym,
    Tagged,
    Unordered,
    field_types,
    is_small,
    lift,
    members_by,
    members_of,
    position_in,
    skeletons,
)


def check_bounds(type_: Type, sym: Sym, source: Type, frame: Frame) -> None:
    """Record the runtime error of a value that does not fit `type_`.

    source  the static type of the value; bounds that it guarantees are not checked again
    """
    if not covers(type_, source):
        with storing_into(type_, frame):
            _check_parts(type_, sym, source, frame)


def converted(type_: Type, term: Term, frame: Frame) -> Sym:
    """Evaluate an expression, recording the runtime error that its value does not fit `type_`."""
    value = frame.value(term)
    check_bounds(type_, value, term.type, frame)
    return value


def called(parameters: Sequence[tuple[str, Type]], given: Sequence[Term], frame: Frame) -> Frame:
    """Evaluate the arguments of a call, and return the frame for the body of the callee."""
    pairs = zip(parameters, given, strict=True)
    return frame.inside(
        {name: converted(type_, argument, frame) for (name, type_), argument in pairs}
    )


def storing_into(type_: Type, frame: Frame) -> AbstractContextManager[None]:
    """Open a block whose overflow errors are attributed to a place of this type.

    This matters in a *probe*, a search for overflows of inferred bounds. It reports an overflow as
    `undefined` if the type has no such bound.
    """
    kinds: tuple[ErrorKind, ...] = ("range", "capacity")
    return frame.reach.reporting({k: reported_kind(k, type_, frame.space.probed) for k in kinds})


def _check_parts(type_: Type, sym: Sym, source: Type, frame: Frame) -> None:
    reach = frame.reach
    match type_:
        case Bool() | Sort() | Nothing():
            return
        case Range() | Int():
            exempt(type_, sym, frame)
            _exceed("range", type_, negated(in_bounds(type_, sym)), frame)
        case Union() | Option():
            assert isinstance(sym, Tagged)
            _check_variants(type_, sym, source, frame)
        case Set(element) | Bag(element):
            assert isinstance(sym, Unordered) and isinstance(source, Set | Bag)
            check_element_bounds(element, sym, source.element, frame)
            # With equal element types, this compares only the capacities.
            if not covers(evolve(type_, element=source.element), source):
                check_size(type_, sym, frame)
        case Seq(element):
            assert isinstance(sym, Slots | Indexed) and isinstance(source, Seq)
            if isinstance(sym, Slots):
                for i, slot in enumerate(sym.slots):
                    with reach.under(less(i, sym.length)):
                        check_bounds(element, slot, source.element, frame)
            elif not covers(element, source.element):
                position, inside = position_in(sym)
                with reach.for_any([position], inside):
                    check_bounds(element, sym.at(position), source.element, frame)
            exempt(type_, sym.length, frame)
            _exceed("capacity", type_, negated(within_capacity(type_, sym.length)), frame)
        case Map(key, item):
            assert isinstance(sym, Entries) and isinstance(source, Map)
            if is_small(key):
                for value in sym.table.values():
                    check_bounds(item, value, source.value, frame)
                return
            for skeleton in skeletons(key, "k"):
                with reach.for_any(skeleton.variables, skeleton.typed):
                    check_bounds(item, sym.at(skeleton.value), source.value, frame)
        case _:
            assert_never(type_)


def check_element_bounds(element: Type, sym: Unordered, source: Type, frame: Frame) -> None:
    """Record the runtime error of an element of a set or bag that does not fit `element`."""
    if covers(element, source):
        return
    reach = frame.reach
    members = _as_set(sym)
    if is_small(members.element) and not members.is_listed:
        for value, bit in members.table.items():
            if bit is False or (is_finite(element) and misfit(element, value) is None):
                continue
            with reach.under(bit):
                check_bounds(element, lift(members.element, value), source, frame)
    elif members.items is not None:
        for condition, item in members.items:
            with reach.under(condition):
                check_bounds(element, item, source, frame)
    else:
        for skeleton in skeletons(members.element, "x"):
            with reach.for_any(skeleton.variables, members.has(skeleton.value)):
                check_bounds(element, skeleton.value, source, frame)


def check_table_bounds(element: Type, sym: Unordered, frame: Frame) -> None:
    """Record the runtime error of an entry in the table of a set or bag that is no `element`.

    Adding to a table keeps the added values, even those outside its type.
    """
    # Only a collection that was built from a table can have such entries.
    if sym.known is None:
        return
    members = _as_set(sym)
    for value, is_member in members.table.items():
        if (wrong := misfit(element, value)) is not None:
            kind, exceeded, part = wrong
            assert isinstance(exceeded, Range | Set | Bag | Seq)
            with frame.reach.under(is_member):
                exempt(exceeded, len(part) if isinstance(part, tuple) else part, frame)
            _exceed(kind, exceeded, is_member, frame)


def check_size(type_: Set | Bag, sym: Unordered, frame: Frame) -> None:
    """Record the runtime error of a set or bag that exceeds the capacity of `type_`.

    Counting among many values is costly, so only a strict evaluation does it.
    """
    if not has_capacity(type_):
        return
    if is_small(type_.element) and not is_small(sym.element) and not sym.is_listed:
        # Count only the few values of the target's element type. Any other is an error already.
        sym = type(sym)(type_.element, sym.weight)
    if is_small(sym.element) or frame.reach.strict:
        size = size_of(sym, frame)
        exempt(type_, size, frame)
        _exceed("capacity", type_, negated(within_capacity(type_, size)), frame)
    else:
        exempt(type_, None, frame)


def exempt(type_: Int | Range | Set | Bag | Seq, number: Expr | None, frame: Frame) -> None:
    """Before a bound is checked, record the cases that `Space.exemptions` allows."""
    if frame.space.exemptions is not None:
        frame.reach.fail(INFERRED_BOUND, frame.space.exemptions(type_, number))


def _exceed(
    kind: ErrorKind, type_: Int | Range | Set | Bag | Seq, condition: Expr, frame: Frame
) -> None:
    """Record that a bound of the type is exceeded under the condition."""
    # A finite instance of a proof bounds types that the proof leaves unbounded. To exceed such a
    # bound is no error of the protocol.
    is_artificial = frame.space.inferred_apart and not isinstance(type_, Int) and type_.inferred
    frame.reach.fail(INFERRED_BOUND if is_artificial else kind, condition)


def _as_set(bag: Unordered) -> Members:
    """Return the set of the values that occur in a bag; a set is returned unchanged."""
    if isinstance(bag, Members):
        return bag
    if bag.is_listed and bag.items is not None:
        return members_of(bag.element, bag.items, is_listed=True)
    if is_small(bag.element):
        return members_by(bag.element, {value: less(0, n) for value, n in bag.table.items()})
    return Members(bag.element, lambda value: less(0, bag.weight(value)))


def _check_variants(type_: Type, sym: Tagged, source: Type, frame: Frame) -> None:
    for number, fields in enumerate(sym.variants):
        if fields:
            types = field_types(type_, number)
            sources = field_types(source, number)
            with frame.reach.under(sym.is_variant(number)):
                for part in zip(types, fields, sources, strict=True):
                    check_bounds(*part, frame)
