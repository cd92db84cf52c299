"""Builds the symbolic state after a step from the writes that its statements have collected.

All writes were evaluated in the old state and take effect together. `lose` resets variables first,
then elements are removed from collections, and then the other writes are applied. Two writes to
overlapping places are the runtime error `two-writes`, unless they commute or assign equal values.

The *place* of `n.log[i].term := t` is the variable `log`, the *member* `n`, and the *path*
`[i].term`. A step of a path is a field name, or a pair of a key and its type. Keys are symbolic, so
each entry becomes "the new value if `hit`, else the old one", where `hit` says that the keys match.

A write in a `for` over an unbounded domain stands for all iterations, and has the loop's Z3
`variables`. If one of them is itself a key, as in `for n in Node: n.x := f(n)`, the entry at `k` is
simply `f(k)`; `renaming` collects such substitutions. The variables that remain at the end of the
path are eliminated by an `exists`, a choice or a sum.

For `+=` and `-=` on a set or bag the written value is a collection too; on a sequence it is one
element.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import z3
from attrs import evolve

from modelcheck.core.model.model import Model
from modelcheck.core.model.statements import AtField
from modelcheck.core.model.subtypes import covers, within
from modelcheck.core.model.types import INT, Bag, Int, Map, Range, Seq, Set, Type, Union, Variant
from modelcheck.core.model.variables import Variable
from modelcheck.engines.solver.formulas.algebra import (
    Expr,
    both,
    choose,
    counted,
    either,
    equal,
    every,
    less,
    minus,
    negated,
    plus,
)
from modelcheck.engines.solver.formulas.bounds import (
    check_bounds,
    check_element_bounds,
    check_size,
    check_table_bounds,
    storing_into,
)
from modelcheck.engines.solver.formulas.choices import existing
from modelcheck.engines.solver.formulas.containers import element_at, entry, field_of, pick
from modelcheck.engines.solver.formulas.frame import Frame
from modelcheck.engines.solver.formulas.names import fresh
from modelcheck.engines.solver.formulas.renaming import Renaming, renamed, renamed_expr
from modelcheck.engines.solver.formulas.space import Space
from modelcheck.engines.solver.formulas.symbols import (
    Changed,
    Collection,
    Counts,
    Entries,
    Indexed,
    Members,
    Slots,
    Sym,
    Tagged,
    Unordered,
    Unsupported,
    as_lists,
    counts_of,
    earlier_copies,
    entries_of,
    is_small,
    is_value,
    members_by,
    members_of,
    merge,
    occurrences_of,
    only_if,
    same,
    scalar,
    universe,
    wider,
)
from modelcheck.engines.solver.formulas.updates import Into, Lost, Write, Written


def state_after(model: Model, frame: Frame, written: Written) -> list[Sym]:
    """Apply a step's writes to the symbolic state, recording runtime errors in the frame.

    Fault counters are left unchanged.
    """
    base = list(frame.state)
    for lost in written.lost:
        _forget(model, base, lost, frame)
    for i, write in enumerate(written.writes):
        _check_place(base, write, written.writes[:i], frame)
    after = list(base)
    removals = [w for w in written.writes if w.operator == "-=" and not _is_number(w)]
    others = [w for w in written.writes if w.operator != "-=" or _is_number(w)]
    for write in [*removals, *others]:
        position = write.place.variable.position
        after[position] = _put(after[position], write, frame.space)
    for write in written.writes:
        _check_write(after, write, frame)
    return after


def _is_number(write: Write) -> bool:
    return isinstance(write.place.type, Range | Int)


def _forget(model: Model, state: list[Sym], lost: Lost, frame: Frame) -> None:
    """Apply a `lose`: reset the variables that it covers to their initial values, in `state`."""
    # A write of the same loop looks up its member, which the loop's own variables would capture.
    renaming = [(variable, fresh(variable.sort(), "lost")) for variable in lost.variables]
    lost = lost._replace(
        condition=renamed_expr(lost.condition, renaming),
        variables=tuple(new for _, new in renaming),
        member=None if lost.member is None else renamed(lost.member, renaming),
    )
    for variable, first in zip(model.variables, model.initial, strict=True):
        if lost.statement.resets(variable):
            assert first.value is not None, "a volatile variable has one initial value"
            initial = frame.value(first.value)
            state[variable.position] = _reset(variable, state[variable.position], lost, initial)


def _reset(variable: Variable, old: Sym, lost: Lost, initial: Sym) -> Sym:
    """Return a variable's value after a `lose`. If `lost.member` is None, all members lose it."""
    key = variable.owner.key
    member = lost.member

    def happens(hit: Expr) -> Any:
        return existing(lost.variables, both(lost.condition, hit))

    if key is None:
        return merge(happens(hit=True), initial, old)
    assert isinstance(old, Entries)
    if is_small(key):
        hits = {k: True if member is None else is_value(key, member, k) for k in universe(key)}
        return entries_of(
            key, {k: merge(happens(hits[k]), initial, old.table[k]) for k in old.table}
        )

    def at(k: Sym) -> Sym:
        return merge(happens(True if member is None else same(k, member)), initial, old.at(k))

    return Entries(key, at)


# --- places ------------------------------------------------------------------------


def _start(state: Sequence[Sym], write: Write) -> Sym:
    """Return the value of the written variable, for the written member if it is in a group."""
    value = state[write.place.variable.position]
    if write.member is None:
        return value
    assert isinstance(value, Entries)
    return value.at(write.member)


def _check_place(base: Sequence[Sym], write: Write, earlier: Sequence[Write], frame: Frame) -> None:
    """Record that the place of a write does not exist, or that another write conflicts with it."""
    reach = frame.reach
    if write.variables and not reach.strict:
        return  # these errors are under a quantifier, and only a strict evaluation records them
    with reach.quantified(write.variables, write.condition):
        _resolve(base, write, frame)
    # Two writes of one loop share its variables, but may conflict in different iterations.
    # Both get new variables: a renamed map would also rename a key that it is asked for.
    other = _another_iteration(write)
    for earlier_write in earlier:
        if not earlier_write.variables and _commute(earlier_write, write):
            continue  # an unrolled loop has many such pairs
        if reach.strict or not earlier_write.variables:
            first = _another_iteration(earlier_write)
            with reach.quantified((*first.variables, *other.variables), domain=True):
                reach.fail("two-writes", _clash(first, other, frame))
    if write.variables:
        first = _another_iteration(write)
        same_iteration = every(map(equal, first.variables, other.variables, strict=False))
        with reach.quantified((*first.variables, *other.variables), negated(same_iteration)):
            reach.fail("two-writes", _clash(first, other, frame))


def _another_iteration(write: Write) -> Write:
    """The write with new constants in place of the variables of its loops."""
    if not write.variables:
        return write
    renaming = [(variable, fresh(variable.sort(), "again")) for variable in write.variables]
    return evolve(
        write,
        condition=renamed_expr(write.condition, renaming),
        variables=tuple(new for _, new in renaming),
        member=None if write.member is None else renamed(write.member, renaming),
        path=tuple(
            step if isinstance(step, str) else (renamed(step[0], renaming), step[1])
            for step in write.path
        ),
        value=renamed(write.value, renaming),
        is_first=renamed_expr(write.is_first, renaming),
    )


def _resolve(base: Sequence[Sym], write: Write, frame: Frame) -> None:
    """Record the runtime error of a write whose access path does not exist."""
    if not write.path:
        return
    value = _start(base, write)
    type_ = write.place.variable.type
    for at, step in zip(write.place.path, write.path, strict=True):
        value, type_ = _enter(value, type_, at, step, frame)


def _position(variant: Variant, at: object) -> int | None:
    """Return the index of the field that a path step names; None if the variant lacks it.

    A field of that name with another type does not count.
    """
    assert isinstance(at, AtField)
    index = variant.position(at.name)
    return None if index is None or not within(variant.fields[index].type, at.type) else index


def _enter(value: Sym, type_: Type, at: object, step: Into, frame: Frame) -> tuple[Sym, Type]:
    """Follow one step of an access path, and return the value and type there."""
    if isinstance(step, str):
        assert isinstance(type_, Union) and isinstance(value, Tagged) and isinstance(at, AtField)
        places = [_position(variant, at) for variant in type_.variants]
        return field_of(value, places, at.type, frame), at.type
    key, key_type = step
    if isinstance(type_, Map):
        return entry(value, type_.key, key, key_type, frame), type_.value
    assert isinstance(type_, Seq) and isinstance(value, Slots | Indexed)
    # An empty literal does not say what its elements would be; the place does.
    typed = evolve(value, element=type_.element)
    return element_at(typed, scalar(key), frame), type_.element


def _overlap(one: Write, other: Write) -> Expr:
    """Build the formula that the place of one write equals or contains that of the other."""
    if one.place.variable.position != other.place.variable.position:
        return False
    hits: list[Expr] = []
    if one.member is not None and other.member is not None:
        hits.append(same(one.member, other.member))
    for a, b in zip(one.path, other.path, strict=False):
        if isinstance(a, str) or isinstance(b, str):
            hits.append(a == b)
        else:
            hits.append(same(a[0], b[0]))
    return every(hits)


def _clash(first: Write, second: Write, frame: Frame) -> Expr:
    """Build the formula that two writes both happen and conflict."""
    if _commute(first, second):
        return False
    both_hit = both(first.condition, second.condition, _overlap(first, second))
    if both_hit is False:
        return False
    if first.operator == second.operator == ":=":
        outer, inner = sorted((first, second), key=lambda w: len(w.path))
        return both(both_hit, negated(_agree(outer, inner, frame)))
    return both_hit


def _commute(first: Write, second: Write) -> bool:
    """Return true if two writes never conflict, because they only add to or remove from a place."""
    changes = ":=" not in (first.operator, second.operator)
    is_alike = len(first.path) == len(second.path)
    return changes and is_alike and not isinstance(second.place.type, Seq)


def _agree(outer: Write, inner: Write, frame: Frame) -> Expr:
    """Build the formula that the outer assignment agrees with the inner one at the inner place."""
    value = outer.value
    type_ = outer.place.type
    apart = frame.apart()
    for at, step in list(zip(inner.place.path, inner.path, strict=True))[len(outer.path) :]:
        value, type_ = _enter(value, type_, at, step, apart)
    return both(apart.reach.fine(), same(value, inner.value))


# --- writing -----------------------------------------------------------------------


def _put(old: Sym, write: Write, space: Space) -> Sym:
    """Return the variable's value after applying one more write."""
    variable = write.place.variable
    type_ = variable.type
    if write.member is None:
        return _into(old, type_, write.path, write, [], hit=True, space=space)
    assert variable.owner.key is not None
    return _at_key(
        old, variable.owner.key, type_, write.member, write.path, write, [], hit=True, space=space
    )


def _into(
    old: Sym,
    type_: Type,
    path: Sequence[Into],
    write: Write,
    renaming: Renaming,
    hit: Expr,
    space: Space,
) -> Sym:
    """Return `old` with the write applied at the end of `path`, under the condition `hit`."""
    new = _along(old, type_, path, write, renaming, hit, space)
    # An assignment to the collection itself is a `merge`. Any other write makes a new object.
    is_update = bool(path) or write.operator != ":="
    if isinstance(new, Collection) and is_update and not _remaining(write, renaming):
        assert isinstance(old, Collection)
        new.origin = Changed(_happens(write, renaming, hit), old)
    return new


def _remaining(write: Write, renaming: Renaming) -> list[Any]:
    """List the variables of a write's loops that no key has replaced."""
    return [v for v in write.variables if not any(v.eq(replaced) for replaced, _ in renaming)]


def _happens(write: Write, renaming: Renaming, hit: Expr) -> Any:
    """Build the formula that a write is executed, and that its keys match."""
    return both(renamed_expr(hit, renaming), renamed_expr(write.condition, renaming))


def _along(
    old: Sym,
    type_: Type,
    path: Sequence[Into],
    write: Write,
    renaming: Renaming,
    hit: Expr,
    space: Space,
) -> Sym:
    """Do as `_into`, without setting the `origin` of the result."""
    if not path:
        here = old if write.operator != "+=" else _widened(old, type_)
        return _leaf(here, write, renaming, hit, space)
    step = path[0]
    rest = path[1:]
    if isinstance(step, str):
        assert isinstance(type_, Union) and isinstance(old, Tagged)
        variants: list[tuple[Sym, ...] | None] = []
        for variant, fields in zip(type_.variants, old.variants, strict=True):
            # `path` is a suffix of the whole path, so this is the model's form of `step`.
            position = _position(variant, write.place.path[-len(path)])
            if position is None or fields is None:
                variants.append(fields)
                continue
            inner = variant.fields[position].type
            new = _into(fields[position], inner, rest, write, renaming, hit, space)
            variants.append((*fields[:position], new, *fields[position + 1 :]))
        return Tagged(old.tag, tuple(variants))
    if isinstance(type_, Map):
        return _at_key(old, type_.key, type_.value, step[0], rest, write, renaming, hit, space)
    assert isinstance(type_, Seq) and isinstance(old, Slots | Indexed)
    if isinstance(old, Indexed):
        before = old.at
        positions = Entries(INT, lambda i: before(scalar(i)))
        written = _at_key(positions, INT, type_.element, step[0], rest, write, renaming, hit, space)
        assert isinstance(written, Entries)
        return Indexed(wider(old.element, type_.element), old.length, written.at)
    index = renamed(step[0], renaming)
    hits = (both(hit, equal(scalar(index), i + 1)) for i in range(len(old.slots)))
    slots = tuple(
        _into(slot, type_.element, rest, write, renaming, here, space)
        for slot, here in zip(old.slots, hits, strict=True)
    )
    return Slots(old.element, old.length, slots)


def _widened(old: Sym, type_: Type) -> Sym:
    """Widen a set or bag to the element type of its place. After `lose` it has a literal's type."""
    if isinstance(old, Unordered):
        assert isinstance(type_, Set | Bag)
        if not covers(old.element, type_.element):
            return evolve(old, element=wider(old.element, type_.element))
    return old


def _at_key(
    old: Sym,
    keys: Type,
    type_: Type,
    key: Sym,
    path: Sequence[Into],
    write: Write,
    renaming: Renaming,
    hit: Expr,
    space: Space,
) -> Sym:
    """Return the map `old` with the write applied along `path` inside its entry at `key`.

    keys, type_  the types of the map's keys and of its entries
    """
    assert isinstance(old, Entries)
    key = renamed(key, renaming)
    remaining = _remaining(write, renaming)
    key_variable = next((v for v in remaining if not isinstance(key, Tagged) and _is(key, v)), None)

    def at(k: Sym, before: Sym) -> Sym:
        if key_variable is not None:
            return _into(
                before, type_, path, write, [*renaming, (key_variable, scalar(k))], hit, space
            )
        return _into(before, type_, path, write, renaming, both(hit, same(k, key)), space)

    if is_small(keys):
        table = {}
        for value, before in old.table.items():
            here = both(hit, is_value(keys, key, value))
            table[value] = (
                before
                if here is False
                else _into(before, type_, path, write, renaming, here, space)
            )
        return entries_of(keys, table)
    return Entries(keys, lambda k: at(k, old.at(k)))


def _is(sym: Sym, variable: Any) -> bool:
    return isinstance(sym, z3.ExprRef) and bool(sym.eq(variable))


def _leaf(old: Sym, write: Write, renaming: Renaming, hit: Expr, space: Space) -> Sym:
    """The value at the end of the path after the write."""
    condition = _happens(write, renaming, hit)
    value = renamed(write.value, renaming)
    if remaining := _remaining(write, renaming):
        if write.operator != ":=" and isinstance(old, Members):
            return _set_of_many(old, write.operator, condition, value, remaining)
        sets = space.open_sets(write.place.variable.type, "a `for` loop")
        if write.operator == ":=":
            # Iterations that assign different values are a runtime error, so any one will do.
            one = list(zip(remaining, sets.choice(remaining, condition), strict=True))
            return merge(renamed_expr(condition, one), renamed(value, one), old)
        # In a loop over a sequence, only the first iteration with each value adds or subtracts.
        counts = both(condition, renamed_expr(write.is_first, renaming))
        return _sum_of_many(
            old, write.operator, value, lambda n: sets.sum(remaining, choose(counts, n, 0))
        )
    match write.operator, old:
        case ":=", _:
            return merge(condition, value, old)
        case operator, Members():
            assert isinstance(value, Members)
            return _changed_set(old, operator, value, condition)
        case operator, Counts():
            assert isinstance(value, Counts)
            return _changed_bag(old, operator, value, condition)
        case _, Indexed():
            end = plus(old.length, 1)
            before = old.at
            return Indexed(
                wider(old.element, write.source),
                choose(condition, end, old.length),
                lambda i: merge(both(condition, equal(i, end)), value, before(i)),
            )
        case _, Slots():
            slots = [
                merge(both(condition, equal(old.length, i)), value, slot)
                for i, slot in enumerate(old.slots)
            ]
            # The extra slot holds an element beyond the capacity, so that the error is detected.
            return Slots(
                old.element, choose(condition, plus(old.length, 1), old.length), (*slots, value)
            )
        case operator, _:
            number = scalar(old)
            new = plus(number, scalar(value)) if operator == "+=" else minus(number, scalar(value))
            return choose(condition, new, number)


def _sum_of_many(old: Sym, operator: str, value: Sym, summed: Callable[[Expr], Expr]) -> Sym:
    """Add to a number or a bag, or subtract from it, in every iteration of a loop of any length.

    summed  adds up a term over the iterations that execute the write
    """
    if isinstance(old, Slots | Indexed):
        raise Unsupported("appending to one sequence in a `for` over an unbounded number of values")
    if isinstance(old, Counts):
        assert isinstance(value, Counts)
        return _changed_bag(
            old, operator, Counts(old.element, lambda v: summed(value.weight(v))), condition=True
        )
    change = plus if operator == "+=" else minus
    result: Sym = change(scalar(old), summed(scalar(value)))
    return result


def _set_of_many(
    old: Members, operator: str, condition: Expr, value: Sym, variables: list[Any]
) -> Members:
    """Add the set `value` to a set, or remove it, for all `variables` that meet the condition."""
    assert isinstance(value, Members)

    def has(element: Sym) -> Expr:
        some = existing(variables, both(condition, value.has(element)))
        before = old.has(element)
        return either(before, some) if operator == "+=" else both(before, negated(some))

    return Members(old.element, has)


def _changed_set(old: Members, operator: str, value: Members, condition: Expr) -> Members:
    """Return the set with `value` added (`+=`) or removed (`-=`) if the condition holds."""
    if operator == "-=" and old.is_listed and old.items is not None:
        left = [
            (both(is_present, negated(both(condition, value.has(element)))), element)
            for is_present, element in old.items
        ]
        return members_of(old.element, left, is_listed=True)
    if operator == "+=" and (lists := as_lists(old, value)):
        # One of the two is listed and the other can be, so the new items are simply appended.
        return members_of(old.element, [*lists[0], *only_if(condition, lists[1])], is_listed=True)
    if is_small(old.element):
        table: dict[Any, Expr] = dict(old.table)
        changes = (value if is_small(value.element) else Members(old.element, value.weight)).table
        for element, bit in changes.items():
            if bit is False and element in table:
                continue
            happens = both(condition, bit)
            if operator == "+=":
                table[element] = either(table.get(element, False), happens)
            elif element in table:
                table[element] = both(table[element], negated(happens))
        return members_by(old.element, table)
    return _set_of_many(old, operator, condition, value, [])


def _changed_bag(old: Counts, operator: str, value: Counts, condition: Expr) -> Counts:
    """Return the bag with `value` added or removed if the condition holds; counts stop at 0."""

    def changed(before: Expr, by: Expr) -> Expr:
        if operator == "+=":
            return plus(before, choose(condition, by, 0))
        left = minus(before, choose(condition, by, 0))
        return choose(less(left, 0), 0, left)

    if operator == "-=" and old.is_listed:
        return _without_first_copies(old, value, condition)
    if operator == "+=" and (lists := as_lists(old, value)):
        items = [*lists[0], *only_if(condition, lists[1])]
        return occurrences_of(old.element, items, is_listed=True)
    if is_small(old.element) and is_small(value.element):
        keys = {**old.table, **value.table} if operator == "+=" else old.table
        return counts_of(
            old.element,
            {k: changed(old.table.get(k, 0), value.table.get(k, 0)) for k in keys},
        )
    return Counts(old.element, lambda v: changed(old.weight(v), value.weight(v)))


def _without_first_copies(old: Counts, removed: Counts, condition: Expr) -> Counts:
    """Remove a bag from a listed one: of each value, as many of its first slots as it has."""
    items = old.items or ()
    left = []
    for index, (is_present, value) in enumerate(items):
        goes = less(counted(earlier_copies(items, index)), removed.weight(value))
        left.append((both(is_present, negated(both(condition, goes))), value))
    return occurrences_of(old.element, left, is_listed=True)


# --- bounds checks -----------------------------------------------------------------


def _check_write(after: Sequence[Sym], write: Write, frame: Frame) -> None:
    """Record that the value at the place of a write does not fit there after the step."""
    if write.operator == "-=" and not _is_number(write):
        return  # a collection that fits still does when it loses elements
    if write.variables and not frame.reach.strict:
        return  # these errors are under a quantifier, and only a strict evaluation records them
    # The state after the step binds the variables of the write itself.
    write = _another_iteration(write)
    with frame.reach.quantified(write.variables, write.condition):
        for condition, type_, value in _leaves(after, write):
            if condition is not False:
                with frame.reach.under(condition), storing_into(type_, frame):
                    _check_value(type_, value, write, frame)


def _check_value(type_: Type, value: Sym, write: Write, frame: Frame) -> None:
    """`value` is at the place of the write after the step, and `type_` is the type there."""
    if write.operator == ":=":
        check_bounds(type_, value, write.source, frame)
    elif isinstance(type_, Set | Bag):
        # The old elements fit. A new one that does not may have no entry in the result's table.
        assert isinstance(write.value, Unordered) and isinstance(write.source, Set | Bag)
        assert isinstance(value, Unordered)
        check_element_bounds(type_.element, write.value, write.source.element, frame)
        # A later write may add to the same place. A misfit of its elements precedes the capacity.
        check_table_bounds(type_.element, value, frame)
        check_size(type_, value, frame)
    elif isinstance(type_, Seq):
        assert isinstance(value, Slots | Indexed)
        check_bounds(type_.element, write.value, write.source, frame)
        check_bounds(type_, value, Seq(type_.element), frame)
    else:
        check_bounds(type_, value, INT, frame)


def _leaves(after: Sequence[Sym], write: Write) -> list[tuple[Expr, Type, Sym]]:
    """List the value at the place after the step, for each variant that the path may go through."""
    found: list[tuple[Expr, Type, Sym]] = [(True, write.place.variable.type, _start(after, write))]
    for at, step in zip(write.place.path, write.path, strict=True):
        outer = found
        found = []
        for condition, here, value in outer:
            if isinstance(step, str):
                assert isinstance(here, Union) and isinstance(value, Tagged)
                for number, (variant, fields) in enumerate(
                    zip(here.variants, value.variants, strict=True)
                ):
                    if fields is not None and (index := _position(variant, at)) is not None:
                        has_variant = both(condition, value.is_variant(number))
                        found.append((has_variant, variant.fields[index].type, fields[index]))
            elif isinstance(here, Map):
                assert isinstance(value, Entries)
                found.append((condition, here.value, value.at(step[0])))
            else:
                assert isinstance(here, Seq) and isinstance(value, Slots | Indexed)
                if isinstance(value, Indexed) or value.slots:
                    found.append((condition, here.element, pick(value, scalar(step[0]))))
    return found
