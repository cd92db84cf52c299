"""Encodes binders, quantifiers and comprehensions as formulas.

A domain is enumerated value by value where that is possible. Otherwise it is represented by Z3
variables, one group for each skeleton of its elements.

Each such case is an `Alternative`. For `forall m in sent: P(m)` with messages `Ask(n)` and `Ack(n)`
over a sort of any size, there are two, and the formula is

    (forall n: Ask(n) in sent implies P(Ask(n))) and (forall n: Ack(n) in sent implies P(Ack(n)))

The order of the cases matters for runtime errors, since a quantifier stops at the value that
decides it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from itertools import combinations
from operator import itemgetter
from typing import Any, NamedTuple, assert_never

import z3

from modelcheck.core.analysis.members import is_unordered, types_in
from modelcheck.core.model.terms import (
    Binder,
    Collect,
    Count,
    Exists,
    Forall,
    Interval,
    Subsets,
    Sum,
    Term,
    The,
    Universe,
    Values,
)
from modelcheck.core.model.types import NOTHING, Bag, Bool, Int, Range, Set, Type
from modelcheck.core.model.values import Value
from modelcheck.core.model.visit import dependence
from modelcheck.engines.solver.formulas.algebra import (
    Expr,
    at_most,
    both,
    choose,
    counted,
    equal,
    every,
    exists,
    for_all,
    implied,
    less,
    minus,
    negated,
    occurs,
    operands_of,
    sides_of,
    some,
    total,
)
from modelcheck.engines.solver.formulas.finite_sets import Whole
from modelcheck.engines.solver.formulas.frame import Frame
from modelcheck.engines.solver.formulas.ranges import narrowed
from modelcheck.engines.solver.formulas.renaming import renamed, renamed_expr
from modelcheck.engines.solver.formulas.space import whole_of
from modelcheck.engines.solver.formulas.symbols import (
    Counts,
    Indexed,
    Members,
    Slots,
    Sym,
    Unordered,
    Unsupported,
    is_small,
    lift,
    members_by,
    members_of,
    position_in,
    same,
    scalar,
    skeletons,
    universe,
)
from modelcheck.engines.solver.formulas.unknowns import has_unseen_capacity, one_of
from modelcheck.support.stopping import poll

MOST_SUBSETS = 1 << 8
"""The maximum number of subsets that are enumerated one by one."""


class Alternative(NamedTuple):
    """One case of a binder's domain: a single value, or all values of a skeleton as Z3 variables.

    condition  the formula that the value is in the domain
    variables  the Z3 variables that the value consists of; empty for a single value
    weight     the number of its occurrences
    ordered    whether its position in the list is its position in the evaluation order
    whole      the sort or range from which the variables take their values, if there is one
    is_first   with `once`, the formula that no smaller values of the variables give this value
    """

    value: Sym
    condition: Expr
    variables: tuple[Any, ...] = ()
    weight: Expr = 1
    ordered: bool = True
    whole: Whole | None = None
    is_first: Expr = True


def alternatives(binder: Binder, frame: Frame, *, once: bool = False) -> list[Alternative]:
    """List the cases that cover a binder's domain, in evaluation order where that is known.

    once  if true, a value that occurs twice is listed only once, or else has `is_first`
    """
    match binder.domain:
        case Values(Universe(of)):
            return _of_type(of)
        case Values(term):
            collection = frame.value(term)
            found = elements_of(collection)
            if once and isinstance(collection, Indexed):
                return [
                    alternative._replace(is_first=_is_first(alternative, collection))
                    for alternative in found
                ]
            return _first_only(found) if once and _may_repeat(collection) else found
        case Interval(low, high):
            first, last = scalar(frame.value(low)), scalar(frame.value(high))
            # The known bounds of the state's numbers may leave fewer cases than the types of the
            # ends.
            ranges = frame.space.ranges
            return _of_interval(
                first, last, narrowed(low.type, first, ranges), narrowed(high.type, last, ranges)
            )
        case Subsets(whole):
            members = frame.value(whole)
            assert isinstance(members, Members)
            return _subsets(members)
        case _:
            assert_never(binder.domain)


def possible(binder: Binder, frame: Frame, *, once: bool = False) -> list[Alternative]:
    """List the `alternatives` that are not known to be outside the domain."""
    return [
        alternative
        for alternative in alternatives(binder, frame, once=once)
        if alternative.condition is not False
    ]


def _of_type(of: Type) -> list[Alternative]:
    if is_small(of):
        return [Alternative(lift(of, value), condition=True) for value in universe(of)]
    must_be_exact(of)
    return _of_skeletons(of, lambda _: True)


def must_be_exact(of: Type) -> None:
    """Raise Unsupported if the encoding of the type may admit values that the type lacks."""
    large = any(isinstance(t, Set | Bag) and not is_small(t.element) for t in types_in(of))
    if large and (dependence(of) is not None or has_unseen_capacity(of)):
        raise Unsupported("enumerating an unbounded type that contains a set or a bag")


def _of_skeletons(of: Type, has: Callable[[Sym], Expr]) -> list[Alternative]:
    """One alternative for each combination of variants in the type.

    Their values interleave in the order of the search: `(0, A), (0, B), (1, A)`. So with several
    alternatives, none may be taken as evaluated before another.
    """
    all_ = skeletons(of, "x")
    return [
        Alternative(
            skeleton.value,
            both(skeleton.typed, has(skeleton.value)),
            skeleton.variables,
            ordered=len(all_) == 1,
            whole=whole_of(of),
        )
        for skeleton in all_
    ]


def elements_of(collection: Sym) -> list[Alternative]:
    """List the cases that cover the elements of a set, bag or sequence."""
    match collection:
        case Unordered(items=items, is_listed=True):
            return [
                Alternative(value, is_present, ordered=False) for is_present, value in items or ()
            ]
        case Members(element):
            if is_small(element):
                return [
                    Alternative(lift(element, value), bit)
                    for value, bit in sorted(collection.table.items())
                    if bit is not False
                ]
            if collection.items is not None:
                items = collection.items
                ordered = len(items) == 1 or all(isinstance(value, int) for _, value in items)
                listed = sorted(items, key=itemgetter(1)) if ordered else items
                return [
                    Alternative(value, is_present, ordered=ordered) for is_present, value in listed
                ]
            return _of_skeletons(element, collection.has)
        case Counts(element):
            if is_small(element):
                return [
                    Alternative(lift(element, value), less(0, n), weight=n)
                    for value, n in sorted(collection.table.items())
                    if n is not False
                ]
            found = _of_skeletons(element, lambda v: less(0, collection.weight(v)))
            return [
                alternative._replace(weight=collection.weight(alternative.value))
                for alternative in found
            ]
        case Indexed():
            i, inside = position_in(collection)
            whole = Whole(1, collection.length)
            return [Alternative(collection.at(i), inside, (i,), whole=whole)]
        case Slots():
            return [
                Alternative(slot, less(i, collection.length))
                for i, slot in enumerate(collection.slots)
            ]
        case _:
            raise TypeError("not a collection")


def _may_repeat(collection: Sym) -> bool:
    """Return true if a value may be listed twice, as in a sequence or a set literal."""
    if isinstance(collection, Unordered) and collection.is_listed:
        return True
    if isinstance(collection, Members):
        return collection.items is not None and not is_small(collection.element)
    return isinstance(collection, Slots)


def _first_only(options: list[Alternative]) -> list[Alternative]:
    """Restrict each alternative to the case that no earlier one has the same value."""
    found: list[Alternative] = []
    for option in options:
        earlier = some(
            both(o.condition, same(option.value, o.value)) for o in options[: len(found)]
        )
        found.append(option._replace(condition=both(option.condition, negated(earlier))))
    return found


def _is_first(option: Alternative, sequence: Indexed) -> Any:
    """Build the formula that the value at the alternative's position does not occur before it."""
    (position,) = option.variables
    earlier, inside = position_in(sequence)
    is_before = both(inside, less(earlier, position))
    return negated(exists([earlier], both(is_before, same(sequence.at(earlier), option.value))))


def _of_interval(first: Any, last: Any, low: Type, high: Type) -> list[Alternative]:
    """List the cases of `first..last`, whose ends have the types `low` and `high`.

    There is one for each number if both ends are bounded, and otherwise one with a variable.
    """
    # An end that is not a constant is bounded by its type, if that is a range.
    lowest = low.low if isinstance(low, Range) else None
    if isinstance(first, int):
        lowest = first
    highest = high.high if isinstance(high, Range) else None
    if isinstance(last, int):
        highest = last
    if lowest is not None and highest is not None:
        numbers = []
        for i in range(lowest, highest + 1):
            poll()
            numbers.append(Alternative(i, both(at_most(first, i), at_most(i, last))))
        return numbers
    (skeleton,) = skeletons(Int(), "i")
    variable = scalar(skeleton.value)
    inside = both(at_most(first, variable), at_most(variable, last))
    return [Alternative(variable, inside, skeleton.variables, whole=Whole(first, last))]


def _subsets(members: Members) -> list[Alternative]:
    table = members.table
    open_ = {value: bit for value, bit in table.items() if bit is not False}
    if 1 << len(open_) > MOST_SUBSETS:
        raise Unsupported("enumerating the subsets of this many values")
    return [
        Alternative(
            members_by(members.element, {v: v in chosen for v in open_}),
            every(open_[v] for v in chosen),
        )
        for chosen in subsets_of(tuple(open_))
    ]


def subsets_of(values: tuple[Value, ...]) -> list[tuple[Value, ...]]:
    """List all subsets of the values, in canonical order."""
    sizes = range(len(values) + 1)
    return sorted(chosen for size in sizes for chosen in combinations(values, size))


def accepted(binder: Binder, frame: Frame) -> Any:
    """Build the formula that the binder's current value passes its `where` filter."""
    return True if binder.where is None else frame.truth(binder.where)


def bind_lets(binder: Binder, frame: Frame) -> None:
    """Add to the frame the names that the pattern in the binder's `where` binds."""
    for name, value in binder.lets:
        frame.names[name] = frame.value(value)


@contextmanager
def filtered(
    binder: Binder, option: Alternative, frame: Frame, *, ordered: bool = True
) -> Iterator[Any]:
    """Bind a binder to an alternative, and open a block for its values that are `accepted`.

    Yields that condition. If it is False, the names of the pattern are not bound.

    ordered  whether the value's place in the evaluation order is known. If not, only a strict
             evaluation records the runtime errors in the block
    """
    frame.names[binder.name] = option.value
    with frame.reach.quantified(option.variables, option.condition, ordered):
        fits = accepted(binder, frame)
        with frame.reach.under(fits):
            if fits is not False:
                bind_lets(binder, frame)
            yield fits


# --- expressions over choices ------------------------------------------------------


def quantified(term: Collect | Forall | Exists | Count | Sum | The, frame: Frame) -> Sym:
    """Encode a quantifier, `count`, `sum`, set comprehension or `the` as a symbolic value."""
    match term:
        case Forall(binders, body):
            return _quantify(binders, body, frame, universal=True)
        case Exists(binders, body):
            return _quantify(binders, body, frame, universal=False)
        case Count(binders, body) | Sum(binders, body):
            return total(_summands(binders, body, frame, _Choice()))
        case Collect():
            return _collect(term, frame)
        case The():
            return _the(term, frame)
        case _:
            assert_never(term)


def _quantify(binders: Sequence[Binder], body: Term, frame: Frame, universal: bool) -> Any:
    """Encode a `forall` or `exists`."""
    if not binders:
        return frame.truth(body)
    options = possible(binders[0], frame)
    if any_case_decides(binders[0], options, frame):
        return _quantify_members(options, binders, body, frame, universal)
    return quantify_in_order(options, binders, body, frame, universal)


def any_case_decides(binder: Binder, options: list[Alternative], frame: Frame) -> bool:
    """Return true if a case decides a quantifier even if others are undefined, in any order.

    The members of a sort have no order. And where the encoding does not know the order, a line
    that is `assumed` must allow that a deciding value comes before an undefined one.
    """
    lacks_order = any(option.variables or not option.ordered for option in options)
    return is_unordered(binder) or (frame.reach.assumed and lacks_order)


def quantify_in_order(
    options: list[Alternative], binders: Sequence[Binder], body: Term, frame: Frame, universal: bool
) -> Any:
    """Encode an ordered quantifier: a case is reached only if none before it decides."""
    parts = []
    reach = frame.reach
    with reach.going_on():
        for option in options:
            part = _for_option(option, binders, body, frame, universal, [])
            parts.append(part)
            if not option.ordered:
                continue  # a later one may come first
            # This case certainly decides: it is False under `forall`, or True under `exists`.
            if part is (not universal):
                break
            reach.settle(part if universal else negated(part))
    return every(parts) if universal else some(parts)


def _quantify_members(
    options: list[Alternative], binders: Sequence[Binder], body: Term, frame: Frame, universal: bool
) -> Any:
    """Encode an unordered quantifier: an undefined case is an error only if no other decides."""
    parts = []
    failures = []
    deciding: list[Callable[[], Expr]] = []
    for option in options:
        # `failed` receives the case's errors, as a condition by kind, and they are not recorded.
        with frame.reach.held_back() as failed:
            parts.append(_for_option(option, binders, body, frame, universal, deciding))
        failures.append(failed)
    if any(failures):
        undecided = negated(some(decides() for decides in deciding))
        for kind, condition in (failure for failed in failures for failure in failed.items()):
            frame.reach.fail(kind, both(undecided, condition))
    return every(parts) if universal else some(parts)


def _for_option(
    option: Alternative,
    binders: Sequence[Binder],
    body: Term,
    frame: Frame,
    universal: bool,
    deciding: list[Callable[[], Expr]],
) -> Any:
    """Encode the quantifier for one alternative of its first binder.

    deciding  receives a function that builds the condition that one of its values decides the
              quantifier without an error; a function, because the condition is seldom needed
    """
    with filtered(binders[0], option, frame, ordered=option.ordered) as fits:
        if fits is False:
            return universal
        inner = _quantify(binders[1:], body, frame, universal)
        failed = list(frame.reach.failed.values())
    chosen = both(option.condition, fits)

    def decides() -> Expr:
        wanted = negated(inner) if universal else inner
        return exists(option.variables, both(chosen, negated(some(failed)), wanted))

    deciding.append(decides)
    if universal:
        return for_all(option.variables, implied(chosen, inner))
    return exists(option.variables, both(chosen, inner))


class _Choice(NamedTuple):
    """The combination of one alternative for each of several binders.

    `whole` is the sort or range of the variables; None unless exactly one binder has variables.
    """

    condition: Expr = True
    weight: Expr = 1
    variables: tuple[Any, ...] = ()
    whole: Whole | None = None


def _summands(binders: Sequence[Binder], body: Term, frame: Frame, so_far: _Choice) -> list[Expr]:
    """Return terms that add up to the `count` of a Boolean body, or the `sum` of a numeric one."""
    if not binders:
        sets = frame.space.sets
        variables = so_far.variables
        value = frame.truth(body)
        if not isinstance(body.type, Bool):
            summand = choose(so_far.condition, _times(value, so_far.weight), 0)
        elif variables and _is_one(so_far.weight):
            holds = both(so_far.condition, value)
            # Positions start at 1, so this may count a prefix of a sequence.
            if so_far.whole is not None and _is_one(so_far.whole.first):
                (position,) = variables
                sets.relate_size_to_prefix(position, holds)
            return [sets.size(variables, holds, so_far.whole, frame.reach.bound)]
        else:
            summand = choose(both(so_far.condition, value), so_far.weight, 0)
        return [sets.sum(variables, summand, frame.reach.bound) if variables else summand]
    first = binders[0]
    numbers = []
    over = first.domain.term.type if isinstance(first.domain, Values) else None
    for option in possible(first, frame, once=isinstance(over, Set)):
        if option.variables:
            # Called only to raise Unsupported in a finite instance, where a count must be exact.
            frame.space.open_sets(over or first.type, "counting")
        with filtered(first, option, frame) as fits:
            if fits is not False:
                choice = _Choice(
                    both(so_far.condition, option.condition, fits),
                    _times(so_far.weight, option.weight),
                    (*so_far.variables, *option.variables),
                    None if so_far.variables and option.variables else so_far.whole or option.whole,
                )
                numbers += _summands(binders[1:], body, frame, choice)
    return numbers


def size_of(members: Sym, frame: Frame) -> Expr:
    """Build the term for the number of elements of a symbolic collection."""
    if isinstance(members, Slots | Indexed):
        return members.length
    if isinstance(members, Counts):
        if members.is_listed:
            return counted(is_present for is_present, _ in members.items or ())
        if members.known is not None or is_small(members.element):
            return total(members.table.values())
        sets = frame.space.open_sets(members.element, "counting")
        return total(
            sets.sum(
                alternative.variables,
                choose(alternative.condition, alternative.weight, 0),
                frame.reach.bound,
            )
            if alternative.variables
            else choose(alternative.condition, alternative.weight, 0)
            for alternative in elements_of(members)
        )
    assert isinstance(members, Members)
    if is_small(members.element) and not members.is_listed:
        return counted(members.table.values())
    options = elements_of(members)
    if members.items is not None:
        return counted(option.condition for option in _first_only(options))
    sets = frame.space.open_sets(members.element, "counting")
    return total(
        sets.size(option.variables, option.condition, option.whole, frame.reach.bound)
        for option in options
    )


def extremes(
    collection: Sym, least: bool, frame: Frame, *, with_next: bool
) -> list[tuple[Expr, Any]]:
    """List candidates for a collection's minimum or maximum as (is present, number) pairs.

    with_next  as for `FiniteSets.choice`
    """
    assert isinstance(collection, Unordered | Slots | Indexed)
    found = []
    for alternative in elements_of(collection):
        number = scalar(alternative.value)
        key = minus(0, number) if least else number
        one = _one_of(alternative, key, collection.element, frame, with_next=with_next)
        found.append((one.condition, scalar(one.value)))
    return found


def _one_of(
    option: Alternative, key: Expr, over: Type, frame: Frame, *, with_next: bool = False
) -> Alternative:
    """Choose a value of the alternative with the greatest key, if it has any value."""
    if not option.variables:
        return option
    sets = frame.space.open_sets(over, "choosing")
    chosen = sets.choice(option.variables, option.condition, key, with_next=with_next)
    renaming = list(zip(option.variables, chosen, strict=True))
    return Alternative(renamed(option.value, renaming), renamed_expr(option.condition, renaming))


def _listed(binders: Sequence[Binder], frame: Frame, condition: Expr = True) -> Iterator[Expr]:
    """Bind each choice of the binders in the frame, and yield its condition.

    Raises Unsupported if a domain cannot be enumerated.
    """
    if not binders:
        yield condition
        return
    first = binders[0]
    for option in possible(first, frame):
        if option.variables:
            raise Unsupported("listing an unbounded number of values")
        with filtered(first, option, frame) as fits:
            if fits is not False:
                yield from _listed(binders[1:], frame, both(condition, option.condition, fits))


def _is_one(weight: Expr) -> bool:
    return isinstance(weight, int) and weight == 1


def _times(left: Any, right: Any) -> Any:
    if _is_one(left):
        return right
    return left if _is_one(right) else left * right


def _collect(term: Collect, frame: Frame) -> Members:
    """Encode a comprehension as a list of its elements if possible, or else as a predicate."""
    element = term.type.element if isinstance(term.type, Set) else NOTHING
    try:
        heads = _heads(term, frame)
    except Unsupported:
        return _collect_any(term, element, frame)
    listing = frame.space.listing
    return members_of(element, heads, is_listed=listing is not None and listing.lists(element))


def _heads(term: Collect, frame: Frame) -> list[tuple[Expr, Sym]]:
    """(condition, head) of every choice. Failures are recorded only if all could be listed."""
    trial = frame.branch()
    trial.reach.bound = list(frame.reach.bound)
    trial.reach.assumed = frame.reach.assumed
    found = [(condition, trial.value(term.head)) for condition in _listed(term.binders, trial)]
    frame.reach.failed = trial.reach.failed
    return found


def _collect_any(term: Collect, element: Type, frame: Frame) -> Members:
    """Encode a comprehension over an unbounded domain by its membership predicate."""
    kept = frame.apart()

    def has(value: Sym) -> Expr:
        frame_ = kept.apart()
        return _somewhere(term.binders, frame_, lambda: same(frame_.value(term.head), value))

    # `has` discards runtime errors, so they are recorded once here, at the comprehension.
    _somewhere(term.binders, frame, lambda: (frame.value(term.head), True)[1])
    return Members(element, has)


def _somewhere(binders: Sequence[Binder], frame: Frame, body: Callable[[], Any]) -> Any:
    """Build the formula that some choice of the binders satisfies the body."""
    if not binders:
        return body()
    first = binders[0]
    parts = []
    for option in alternatives(first, frame):
        frame.names[first.name] = option.value
        with frame.reach.quantified(option.variables, option.condition):
            fits = accepted(first, frame)
            with frame.reach.under(fits):
                bind_lets(first, frame)
                inner = _somewhere(binders[1:], frame, body)
        parts.append(existing(option.variables, both(option.condition, fits, inner)))
    return some(parts)


def existing(variables: Sequence[Any], body: Any) -> Any:
    """Quantify the body existentially, eliminating variables that an equation determines.

    A variable that the body equates with something else is replaced by it, so that a
    comprehension of names, `{n | n in Node where P(n)}`, needs no quantifier.
    """
    open_ = list(variables)
    if isinstance(body, bool) or not open_:
        return body
    conjuncts = operands_of(body, z3.Z3_OP_AND)
    for variable in variables:
        for conjunct in conjuncts:
            if not (sides := sides_of(conjunct)):
                continue
            left, right = sides
            if right.eq(variable):
                left, right = right, left
            if left.eq(variable) and not any(occurs(v, right) for v in open_):
                body = z3.substitute(body, (variable, right))
                conjuncts = operands_of(body, z3.Z3_OP_AND)
                open_ = [v for v in open_ if not v.eq(variable)]
                break
    return exists(open_, body)


def _the(term: The, frame: Frame) -> Sym:
    """Encode `the x in s: p`, which is undefined unless exactly one value satisfies `p`."""
    binder = term.binder
    reach = frame.reach
    found: list[tuple[Expr, Sym]] = []
    for option in possible(binder, frame):
        with filtered(binder, option, frame) as fits:
            if fits is False:
                continue
            every_fit = both(option.condition, fits, frame.truth(term.body))
        value, fits, *_ = _one_of(option._replace(condition=every_fit), 0, binder.type, frame)
        if option.variables:
            another = both(every_fit, negated(same(option.value, value)))
            reach.fail("undefined", exists(option.variables, another))
        if isinstance(binder.domain, Values):
            # A sequence may hold a value twice: it counts once.
            fits = both(fits, negated(some(both(c, same(value, v)) for c, v in found)))
        found.append((fits, value))
    reach.fail("undefined", negated(equal(counted(c for c, _ in found), 1)))
    return one_of(found, term.type)
