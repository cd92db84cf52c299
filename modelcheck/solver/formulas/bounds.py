"""Whether a value fits the type it is put into; the failures `range` and `capacity`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import assert_never

from attrs import evolve

from modelcheck.model.exceeded import reported_kind
from modelcheck.model.model import ErrorKind
from modelcheck.model.subtypes import covers
from modelcheck.model.types import (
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
from modelcheck.model.values import is_finite, misfit
from modelcheck.solver.formulas.algebra import Expr, both, exists, less, negated
from modelcheck.solver.formulas.choices import size_of
from modelcheck.solver.formulas.frame import Frame
from modelcheck.solver.formulas.scalars import in_bounds, within_capacity
from modelcheck.solver.formulas.symbols import (
    Counts,
    Entries,
    Indexed,
    Members,
    Slots,
    Sym,
    Tagged,
    Unsupported,
    is_small,
    lift,
    members_by,
    position_in,
    shapes,
)
from modelcheck.solver.formulas.unknowns import has_unseen_capacity, typed


def judge(type_: Type, sym: Sym, source: Type, frame: Frame) -> None:
    """Notes the failure of a value, of a term of type `source`, that does not fit."""
    kinds: tuple[ErrorKind, ...] = ("range", "capacity")
    reported = {kind: reported_kind(kind, type_, frame.space.probed) for kind in kinds}
    with frame.reach.reporting(reported):
        _judge_value(type_, sym, source, frame)


def _judge_value(type_: Type, sym: Sym, source: Type, frame: Frame) -> None:
    if covers(type_, source):
        return
    reach = frame.reach
    match type_:
        case Bool() | Sort() | Nothing():
            return
        case Range() | Int():
            reach.fail("range", negated(in_bounds(type_, sym)))
        case Union(_, forms):
            assert isinstance(sym, Tagged) and isinstance(source, Union)
            types = [[f.type for f in form.fields] for form in forms]
            sources = [[f.type for f in form.fields] for form in source.forms]
            _judge_forms(types, sources, sym, frame)
        case Option(item):
            assert isinstance(sym, Tagged) and isinstance(source, Option)
            _judge_forms([[], [item]], [[], [source.item]], sym, frame)
        case Set(element):
            assert isinstance(sym, Members) and isinstance(source, Set)
            _judge_members(element, sym, source.element, frame)
            _judge_size(type_, sym, source, frame)
        case Bag(element):
            assert isinstance(sym, Counts) and isinstance(source, Bag)
            _judge_members(element, _as_set(sym), source.element, frame)
            _judge_size(type_, sym, source, frame)
        case Seq(element):
            assert isinstance(sym, Slots | Indexed) and isinstance(source, Seq)
            if isinstance(sym, Slots):
                for i, each in enumerate(sym.slots):
                    with reach.under(less(i, sym.length)):
                        _judge_value(element, each, source.element, frame)
            elif not covers(element, source.element):
                position, inside = position_in(sym)
                wrong = negated(fits(element, sym.at(position), frame))
                reach.fail("range", exists([position], both(inside, wrong)))
            reach.fail("capacity", negated(within_capacity(type_, sym.length)))
        case Map(key, item):
            assert isinstance(sym, Entries) and isinstance(source, Map)
            if is_small(key):
                for each in sym.table.values():
                    _judge_value(item, each, source.value, frame)
                return
            for shape in shapes(key, "k"):
                entry = fits(item, sym.at(shape.value), frame)
                outside = exists(shape.variables, both(shape.typed, negated(entry)))
                reach.fail("range", outside)
        case _:
            assert_never(type_)


def fits(type_: Type, sym: Sym, frame: Frame) -> Expr:
    """Whether the value is one of the type. A step may exceed a capacity that is not counted."""
    if not frame.in_step and has_unseen_capacity(type_):
        raise Unsupported("the capacity of a set or a bag inside another collection")
    return typed(type_, sym)


def _as_set(bag: Counts) -> Members:
    """A table is kept: it may have values outside its type."""
    if is_small(bag.element):
        return members_by(bag.element, {value: less(0, n) for value, n in bag.table.items()})
    return Members(bag.element, lambda value: less(0, bag.count(value)))


def _judge_size(type_: Set | Bag, sym: Members | Counts, source: Set | Bag, frame: Frame) -> None:
    """Over many values only claims are held to a capacity: counting is costly."""
    if covers(evolve(type_, element=source.element), source):
        return
    if is_small(type_.element) and not is_small(sym.element):
        few = type_.element
        sym = Members(few, sym.has) if isinstance(sym, Members) else Counts(few, sym.count)
    if is_small(sym.element) or not frame.in_step:
        room = within_capacity(type_, size_of(sym, frame))
        frame.reach.fail("capacity", negated(room))


def _judge_forms(
    types: list[list[Type]], sources: list[list[Type]], sym: Tagged, frame: Frame
) -> None:
    for number, (form, other) in enumerate(zip(types, sources, strict=True)):
        fields: Sequence[Sym] = sym.forms[number] or ()
        if not fields:
            continue
        with frame.reach.under(sym.is_form(number)):
            for type_, source, value in zip(form, other, fields, strict=True):
                _judge_value(type_, value, source, frame)


def _judge_members(element: Type, sym: Members, source: Type, frame: Frame) -> None:
    reach = frame.reach
    if is_small(sym.element):
        for value, bit in sym.table.items():
            wrong = misfit(element, value)
            if wrong is not None:
                reach.fail(wrong[0], bit)
            if not is_finite(element):  # `misfit` does not see the bounds that a proof leaves open
                reach.fail("range", both(bit, negated(fits(element, lift(element, value), frame))))
    elif is_small(element) or not covers(element, source):
        for shape in shapes(sym.element, "x"):
            outside = both(sym.has(shape.value), negated(fits(element, shape.value, frame)))
            reach.fail("range", exists(shape.variables, outside))
