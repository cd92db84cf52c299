"""Emits iteration over the values of a binder's domain: unrolled if small, else as a loop.

In an unrolled iteration the bound name is a constant (for a set that is only known at run time, a
constant under a test of its bit), so offsets and guards fold to constants too.

A `body` callback emits code: it is called once for a loop, and once for each value if the loop is
unrolled.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from itertools import combinations
from typing import assert_never

from modelcheck.core.model.terms import Binder, Domain, Interval, Subsets, Term, Universe, Values
from modelcheck.core.model.types import INT, Bag, Range, Seq, Set, Type
from modelcheck.core.model.values import cardinality, values_of
from modelcheck.engines.native.ir import Operand, signed
from modelcheck.engines.native.layout import WORD, Unsupported, capacity, is_bit_set, is_small
from modelcheck.engines.native.lower.bits import constant_value
from modelcheck.engines.native.lower.code_size import most_iterations
from modelcheck.engines.native.lower.collections import as_bag, bit_at, elements_at, most_of
from modelcheck.engines.native.lower.context import Context
from modelcheck.engines.native.lower.enumeration import at_rank, unrank
from modelcheck.engines.native.lower.parts import each_rank, element_at, length_of
from modelcheck.engines.native.lower.polls import is_long, write_poll
from modelcheck.engines.native.lower.scope import Scope, Value, Word
from modelcheck.engines.native.lower.values import are_equal, retype

_MOST_UNROLLED = 40
_MOST_UNROLLED_IF_OPTIMISED = 600
"""The largest weight unrolled at one binder, without and with optimisation."""

Body = Callable[[Scope], None]


def evaluate_number(c: Context, term: Term, scope: Scope) -> Operand:
    """Emit code that evaluates an integer expression, and return the result as an i64 operand."""
    value = c.evaluate(c, term, scope)
    assert isinstance(value, Word)
    return value.operand


def require(c: Context, condition: Term, scope: Scope, otherwise: str) -> None:
    """Emit a jump to `otherwise` if a condition is false. The next code runs if it holds."""
    holds = c.f.label("holds")
    c.branch_on(c, condition, scope, holds, otherwise)
    c.f.begin(holds)


def each_choice(
    c: Context,
    binders: Sequence[Binder],
    scope: Scope,
    body: Body,
    inside: int,
    *,
    occurrences: bool = False,
) -> None:
    """Emit nested loops that run `body` for every choice of the binders, the first outermost.

    inside       the weight of the body
    occurrences  visit an element of a bag or sequence once per occurrence, and not just once
    """
    if not binders:
        body(scope)
        return
    binder = binders[0]
    rest = binders[1:]
    weight = weight_of_pass(c, binders, inside)

    def one(value: Value) -> None:
        skip = c.f.label("skip")
        inner = apply_where(c, binder, scope.bind(binder.name, value), skip)
        each_choice(c, rest, inner, body, inside, occurrences=occurrences)
        c.f.begin(skip)

    each_value(c, binder.domain, scope, one, weight, occurrences=occurrences)


def weight_of_pass(c: Context, binders: Sequence[Binder], inside: int) -> int:
    """Estimate the code size of one iteration of the first binder, around a body of `inside`."""
    where = binders[0].where
    return 1 + c.weights.chosen(binders[1:], inside) + (c.weights.of(where) if where else 0)


def apply_where(c: Context, binder: Binder, scope: Scope, otherwise: str) -> Scope:
    """Emit a binder's `where` filter, and return the scope with the names its pattern binds.

    Control jumps to `otherwise` if the filter is false.
    """
    if binder.where is not None:
        require(c, binder.where, scope, otherwise)
    for name, term in binder.lets:
        scope = scope.bind(name, c.evaluate(c, term, scope))
    return scope


def each_value(
    c: Context,
    domain: Domain,
    scope: Scope,
    body: Callable[[Value], None],
    weight: int,
    *,
    occurrences: bool = False,
) -> None:
    """Emit code that runs `body` for every value of a domain, in the domain's order.

    weight  the estimated code size of the body, including its loops
    """
    # A loop that may run for long must poll, so that the search can be cancelled inside it.
    if is_long(c, most_iterations(domain) * weight):
        body = partial(_after_poll, c, body, weight)
    match domain:
        case Values(Universe(of)):
            _each_of_type(c, of, body, weight)
        case Values(term):
            collection = c.evaluate(c, term, scope)
            each_member(c, collection, body, weight, occurrences=occurrences)
        case Interval(low, high):
            first, last = c.evaluate(c, low, scope), c.evaluate(c, high, scope)
            _each_number(c, first, last, body, weight)
        case Subsets(whole):
            _each_subset(c, retype(c, c.evaluate(c, whole, scope), whole.type), body, weight)
        case _:
            assert_never(domain)


def _after_poll(c: Context, body: Callable[[Value], None], weight: int, value: Value) -> None:
    write_poll(c, weight)
    body(value)


def _is_unrolled(c: Context, count: int, weight: int) -> bool:
    return count <= 1 or count * weight <= (
        _MOST_UNROLLED_IF_OPTIMISED if c.target.level else _MOST_UNROLLED
    )


def _each_of_type(c: Context, type_: Type, body: Callable[[Value], None], weight: int) -> None:
    count = cardinality(type_)
    if _is_unrolled(c, count, weight):
        for value in values_of(type_):
            body(constant_value(c, type_, value))
        return
    c.f.loop(0, count, lambda i: body(unrank(c, type_, i)))


def _each_number(
    c: Context, low: Value, high: Value, body: Callable[[Value], None], weight: int
) -> None:
    """Emit `body` for each number from `low` to `high`, inclusive.

    If the ends are known only at run time, unrolling covers all numbers that their types allow,
    each under a test that it lies between the ends.
    """
    assert isinstance(low, Word) and isinstance(high, Word)
    f = c.f
    first = low.operand
    last = high.operand
    bounds = None
    if isinstance(first, int) and isinstance(last, int):
        bounds = Range(first, last)
    elif isinstance(low.type, Range) and isinstance(high.type, Range):
        bounds = Range(low.type.low, max(low.type.low - 1, high.type.high))
    type_ = INT if bounds is None else bounds
    if bounds is not None and _is_unrolled(c, bounds.high - bounds.low + 1, weight):
        for number in range(bounds.low, bounds.high + 1):
            inside = f.both(f.icmp("sle", first, number), f.icmp("sge", last, number))
            f.when(inside, lambda number=number: body(Word(type_, number)))  # type: ignore[misc]
        return
    f.loop_through(first, last, lambda i: body(Word(type_, i)))


def each_member(
    c: Context,
    collection: Value,
    body: Callable[[Value], None],
    weight: int,
    *,
    occurrences: bool,
) -> None:
    """Emit code that runs `body` for each element of a collection, unrolled if that is small.

    weight       the estimated code size of the body
    occurrences  visit an element of a bag or sequence once per occurrence, and not just once
    """
    f = c.f
    type_ = collection.type
    assert isinstance(type_, Set | Bag | Seq)
    if isinstance(type_, Set) and is_bit_set(type_):
        _each_bit_member(c, collection, type_, body, weight)
        return
    repeats = isinstance(type_, Bag | Seq) and not occurrences

    def one(i: Operand) -> None:
        element = element_at(c, collection, i)
        if not repeats:
            body(element)
            return
        seen = f.label("seen")
        _jump_if_earlier(c, collection, element, i, seen)
        body(element)
        f.begin(seen)

    most = capacity(type_)
    length = length_of(c, collection)
    if _is_unrolled(c, most, weight + 4):
        for i in range(most):
            f.when(f.icmp("slt", i, length), lambda i=i: one(i))  # type: ignore[misc]
    else:
        f.loop(0, length, one)


def _jump_if_earlier(
    c: Context, collection: Value, element: Value, index: Operand, seen: str
) -> None:
    """Emit a jump to `seen` if an equal element occurs before position `index`."""
    f = c.f
    # A bag is sorted, so only the previous element has to be compared.
    if isinstance(collection.type, Bag):
        first = f.label("first")
        f.leave_unless(f.icmp("sgt", index, 0), first)
        other = element_at(c, collection, f.sub(index, 1)) if index != 0 else element
        f.branch(are_equal(c, other, element), seen, first)
        f.begin(first)
        return

    def compare(j: Operand) -> None:
        f.leave_if(are_equal(c, element_at(c, collection, j), element), seen)

    if isinstance(index, int):
        for j in range(index):
            compare(j)
    else:
        f.loop(0, index, compare)


def _each_bit_member(
    c: Context,
    collection: Value,
    type_: Set,
    body: Callable[[Value], None],
    weight: int,
) -> None:
    f = c.f
    element = type_.element
    count = cardinality(element)
    if _is_unrolled(c, count, weight + 1):
        for index, member in enumerate(values_of(element)):
            here = f.truth(bit_at(c, collection, index))
            f.when(here, lambda m=member: body(constant_value(c, element, m)))  # type: ignore[misc]
        return
    each_rank(c, collection, lambda i: body(at_rank(c, element, i)))


# --- subsets ---


def _each_subset(c: Context, whole: Value, body: Callable[[Value], None], weight: int) -> None:
    type_ = whole.type
    assert isinstance(type_, Set)
    if not (is_bit_set(type_) and is_small(type_)):
        _each_subset_by_position(c, whole, body)
        return
    assert isinstance(whole, Word)
    to = Set(type_.element)
    count = cardinality(type_.element)
    if isinstance(whole.operand, int):
        bits = [i for i in range(count) if whole.operand >> i & 1]
        if _is_unrolled(c, 1 << len(bits), weight):
            sizes = range(len(bits) + 1)
            for chosen in sorted(subset for k in sizes for subset in combinations(bits, k)):
                body(Word(to, signed(sum(1 << i for i in chosen))))
            return
    _loop_over_subsets(c, whole.operand, to, body)


def _each_subset_by_position(c: Context, whole: Value, body: Callable[[Value], None]) -> None:
    """Emit a loop over the subsets of a set that has few elements of a type with many values.

    It enumerates the subsets of the elements' positions. The elements are sorted, so the subsets
    are in canonical order too.
    """
    f = c.f
    type_ = whole.type
    assert isinstance(type_, Set)
    most = most_of(type_)
    if most >= WORD:
        raise Unsupported("the subsets of a set with this many possible elements")
    elements = as_bag(c, whole)
    positions = f.sub(f.shl(1, length_of(c, elements)), 1)

    def one(chosen: Value) -> None:
        body(elements_at(c, elements, chosen, type_))

    _loop_over_subsets(c, positions, Set(Range(0, max(0, most - 1))), one)


def _loop_over_subsets(c: Context, whole: Operand, to: Set, body: Callable[[Value], None]) -> None:
    """Emit a loop over the subsets of a bit set, in canonical order.

    The next subset adds the next greater member. If there is none, it drops the last member and
    advances the one before.

    For {a, b, c} the order is {}, a, ab, abc, ac, b, bc, c. `x & -x` is the lowest set bit of x.
    """
    f = c.f
    cell = f.cell(0, "subset")
    head = f.label("head")
    back = f.label("back")
    end = f.label("done")
    f.begin(head)
    subset = f.load(cell)
    body(Word(to, subset))
    greater = f.and_(whole, _above(c, subset))
    f.leave_unless(f.icmp("ne", greater, 0), back)
    f.store(f.or_(subset, f.and_(greater, f.sub(0, greater))), cell)
    f.jump(head)
    f.begin(back)
    shorter = f.and_(subset, f.xor(_top(c, subset), -1))
    f.leave_unless(f.icmp("ne", shorter, 0), end)
    last = _top(c, shorter)
    following = f.and_(whole, _above(c, shorter))
    following = f.and_(following, f.sub(0, following))
    f.store(f.or_(f.xor(shorter, last), following), cell)
    f.jump(head)
    f.begin(end)


def _top(c: Context, code: Operand) -> Operand:
    """Emit a word with only the highest set bit of `code`; 0 if `code` is 0."""
    f = c.f
    position = f.highest_bit(code)
    bit = f.shl(1, f.and_(position, 63))
    return f.select(f.icmp("eq", code, 0), 0, bit)


def _above(c: Context, code: Operand) -> Operand:
    """Emit a mask of all bits above the highest set bit of `code`; all bits if `code` is 0."""
    f = c.f
    top = _top(c, code)
    # -(2 * top) has exactly the bits above; for top = 2^63 it is 0, as it should be.
    return f.select(f.icmp("eq", code, 0), -1, f.sub(0, f.shl(top, 1)))
