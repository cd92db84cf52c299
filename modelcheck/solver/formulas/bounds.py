"""Whether a value fits the type it is put into; the failures `range` and `capacity`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import assert_never

from attrs import evolve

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
from modelcheck.model.values import Value, is_finite, misfit
from modelcheck.solver.formulas.algebra import Expr, both, choose, exists, less, negated, total
from modelcheck.solver.formulas.choices import size_of
from modelcheck.solver.formulas.frame import Frame
from modelcheck.solver.formulas.symbols import (
    Counts,
    Entries,
    Indexed,
    Members,
    Slots,
    Sym,
    Tagged,
    is_small,
    lift,
    position_in,
    shapes,
)
from modelcheck.solver.formulas.unknowns import typed


def judge(type_: Type, sym: Sym, source: Type, frame: Frame) -> None:
    """Notes the failure of a value, of a term of type `source`, that does not fit."""
    if covers(type_, source):
        return
    reach = frame.reach
    match type_:
        case Bool() | Sort() | Nothing():
            return
        case Range() | Int():
            reach.fail("range", negated(frame.space.bounds.of(type_, sym)))
        case Union(_, forms):
            assert isinstance(sym, Tagged) and isinstance(source, Union)
            types = [[f.type for f in form.fields] for form in forms]
            sources = [[f.type for f in form.fields] for form in source.forms]
            _judge_forms(types, sources, sym, frame)
        case Option(item):
            assert isinstance(sym, Tagged) and isinstance(source, Option)
            _judge_forms([[], [item]], [[], [source.item]], sym, frame)
        case Set(element, bound):
            assert isinstance(sym, Members) and isinstance(source, Set)
            _judge_members(element, bound, sym, source.element, frame)
            _judge_size(type_, sym, source, frame)
        case Bag(element, bound):
            assert isinstance(sym, Counts) and isinstance(source, Bag)
            _judge_size(type_, sym, source, frame)
            if not is_small(sym.element):
                count_of = sym.count
                members = Members(sym.element, lambda v: less(0, count_of(v)))
                _judge_members(element, None, members, source.element, frame)
                if not is_small(element):
                    return
                sym = Counts(element, count_of)
            for value, count in sym.table.items():
                wrong = misfit(element, value)
                if wrong is not None:
                    reach.fail(wrong[0], less(0, count))
                _judge_open(element, value, less(0, count), frame)
            if bound is not None:
                reach.fail("capacity", less(bound, total(sym.table.values())))
        case Seq(element):
            assert isinstance(sym, Slots | Indexed) and isinstance(source, Seq)
            if isinstance(sym, Slots):
                for i, each in enumerate(sym.slots):
                    with reach.under(less(i, sym.length)):
                        judge(element, each, source.element, frame)
            elif not covers(element, source.element):
                position, inside = position_in(sym)
                fits = typed(element, sym.at(position), frame.space.bounds)
                reach.fail("range", exists([position], both(inside, negated(fits))))
            reach.fail("capacity", negated(frame.space.bounds.has_room(type_, sym.length)))
        case Map(key, item):
            assert isinstance(sym, Entries) and isinstance(source, Map)
            if is_small(key):
                for each in sym.table.values():
                    judge(item, each, source.value, frame)
                return
            for shape in shapes(key, "k", frame.space.bounds):
                entry = typed(item, sym.at(shape.value), frame.space.bounds)
                outside = exists(shape.variables, both(shape.typed, negated(entry)))
                reach.fail("range", outside)
        case _:
            assert_never(type_)


def is_counted(type_: Set | Bag) -> bool:
    """Whether steps keep its capacity. Elsewhere they may exceed it, which saves counting."""
    return type_.open_bound is None and is_small(type_.element)


def _judge_size(type_: Set | Bag, sym: Sym, source: Set | Bag, frame: Frame) -> None:
    """What a step may exceed, a claim may not."""
    keeps = covers(evolve(type_, element=source.element), source)
    if not (frame.in_step or is_counted(type_) or keeps):
        room = frame.space.bounds.has_room(type_, size_of(sym, frame))
        frame.reach.fail("capacity", negated(room))


def _judge_open(element: Type, value: Value, there: Expr, frame: Frame) -> None:
    """Of a known element: the bounds that a proof leaves open, which `misfit` does not see."""
    if not is_finite(element):
        fits = typed(element, lift(element, value), frame.space.bounds)
        frame.reach.fail("range", both(there, negated(fits)))


def _judge_forms(
    types: list[list[Type]], sources: list[list[Type]], sym: Tagged, frame: Frame
) -> None:
    for number, (form, other) in enumerate(zip(types, sources, strict=True)):
        fields: Sequence[Sym] = sym.forms[number] or ()
        if not fields:
            continue
        with frame.reach.under(sym.is_form(number)):
            for type_, source, value in zip(form, other, fields, strict=True):
                judge(type_, value, source, frame)


def _judge_members(
    element: Type, bound: int | None, sym: Members, source: Type, frame: Frame
) -> None:
    reach = frame.reach
    if is_small(sym.element):
        for value, bit in sym.table.items():
            wrong = misfit(element, value)
            if wrong is not None:
                reach.fail(wrong[0], bit)
            _judge_open(element, value, bit, frame)
        if bound is not None:
            number = total(choose(bit, 1, 0) for bit in sym.table.values())
            reach.fail("capacity", less(bound, number))
        return
    if covers(element, source) and not is_small(element):
        return
    for shape in shapes(sym.element, "x"):
        fits = typed(element, shape.value, frame.space.bounds)
        outside = both(sym.has(shape.value), negated(fits))
        reach.fail("range", exists(shape.variables, outside))
    if bound is not None and is_small(element):
        _judge_members(element, bound, Members(element, sym.has), element, frame)
