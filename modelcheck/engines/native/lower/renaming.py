"""Emits code that permutes the members in values and states, for symmetry reduction.

The permutation is `ptr %names`, which has one byte for each member: its new number.

A permutation changes both values and positions. If it exchanges n1 and n2, a vote for n1 becomes a
vote for n2, and the two nodes also exchange their entries in maps, their bits in sets, and their
copies of the variables of an `each` group. Sorted lists are sorted again.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial, reduce

from modelcheck.core.model.types import BOOL, Bag, Map, Option, Seq, Set, Sort, Type, Union
from modelcheck.core.model.values import cardinality
from modelcheck.engines.native import record
from modelcheck.engines.native.histories import Histories, Marker
from modelcheck.engines.native.ir import Operand
from modelcheck.engines.native.layout import (
    WORD,
    Entry,
    entry_offset,
    is_bit_set,
    is_small,
    stride_of,
    width,
)
from modelcheck.engines.native.lower.bits import (
    Cells,
    code_of,
    from_code,
    new_buffer,
    offset_of,
    read_bits,
    read_value,
    write_bits,
    write_value,
)
from modelcheck.engines.native.lower.collections import empty_list, finish_list, insert_sorted
from modelcheck.engines.native.lower.context import Context
from modelcheck.engines.native.lower.enumeration import at_rank, rank_of
from modelcheck.engines.native.lower.markers import ask_history
from modelcheck.engines.native.lower.parts import (
    bits_value,
    each_rank,
    element_at,
    entry_at,
    field_of,
    is_present,
    item_of,
    length_of,
    list_of,
    make_some,
    make_variant,
    put_element,
    tag_of,
)
from modelcheck.engines.native.lower.scope import Value, Word
from modelcheck.engines.native.lower.steps import copy_state
from modelcheck.engines.native.lower.values import each_element, map_of

FEW = 4
"""Code for each of this many members is written without a loop. It is hardly longer, and several
times as fast before it is optimised."""


def rename_state_function(c: Context) -> None:
    """Generate `@rename_state`, which permutes the members in a state for `kernel/symmetry.c`."""
    operands = "ptr noalias readonly %s, ptr noalias %out, ptr noalias readonly %names"
    f = c.begin_function(f"void @rename_state({operands})")
    copy_state(c, "%out")
    for entry, key in changed_entries(c):
        if key is None:
            new = rename(c, read_value(c, "%s", entry.offset, entry.type))
        else:
            new = _rename_entries(
                c, Map(key, entry.type), partial(copy_of, c, entry), 0, entry.stride
            )
        write_value(c, "%out", entry.offset, new)
    if c.histories is not None and c.target.symmetry.in_history:
        _rename_history(c, c.histories)
    f.ret()
    c.module.add(f)


def _rename_history(c: Context, histories: Histories) -> None:
    def new_names(sort: Sort) -> Value:
        return map_of(c, Map(sort, sort), lambda member: rename(c, Word(sort, member)))

    sorts = c.target.symmetry.in_history
    entry = c.layout.entries[c.model.history_position]
    marker = Marker("renaming", tuple(Map(sort, sort) for sort in sorts))
    new = ask_history(c, histories, marker, [*map(new_names, sorts)], "%s")
    # A negative result means that the tracker raised; the search then ends with that exception.
    c.f.when(c.f.icmp("sge", new, 0), lambda: write_bits(c, "%out", entry.offset, entry.bits, new))


def rename_process_function(c: Context) -> None:
    """Generate `@rename_process`, which applies a permutation of members to a process number.

    A process number is a position in `record.processes`.
    """
    f = c.begin_function("i64 @rename_process(i64 %process, ptr %names)")

    def among(key: Type, first: int) -> None:
        index = f.sub("%process", first)
        inside = f.icmp("ult", index, cardinality(key))
        f.when(inside, lambda: f.ret(f"i64 {f.add(_rename_rank(c, key, index), first)}"))

    for owner in c.model.owners:
        if owner.key is not None and c.target.symmetry.changes(owner.key):
            among(owner.key, record.first_processes(c.model)[owner.name] + 1)
    f.ret("i64 %process")
    c.module.add(f)


def rename_instance_function(c: Context) -> None:
    """Generate `@rename_instance`, which permutes the members in a fairness instance's key.

    `kernel/components.c` calls it.

    The key is overwritten. The function returns its length in words, or 0 without symmetry.
    """
    f = c.begin_function("i64 @rename_instance(i64 %action, ptr %key, ptr %names)")

    def rename_arguments(types: list[Type]) -> None:
        at = 0
        for type_ in types:
            if c.target.symmetry.changes(type_):
                write_value(
                    c, "%key", at * WORD, rename(c, read_value(c, "%key", at * WORD, type_))
                )
            at += record.words_of(type_)
        f.ret(f"i64 {at}")

    for number, action in enumerate(c.model.actions):
        if action.fairness is not None and c.target.symmetry:
            types = [action.binders[position].type for position in action.fairness.per]
            f.when(f.icmp("eq", "%action", number), partial(rename_arguments, types))
    f.ret("i64 0")
    c.module.add(f)


def changed_entries(c: Context) -> Iterator[tuple[Entry, Type | None]]:
    """Yield each variable that permuting members can change, with the key type of its group.

    The key is None outside `each` groups. A group is tested as a map from members to copies; BOOL
    stands in for a missing key, because no permutation changes it.
    """
    for variable, entry in zip(c.model.variables, c.layout.entries, strict=False):
        key = variable.owner.key
        if entry.bits and c.target.symmetry.changes(Map(key or BOOL, entry.type)):
            yield entry, key


def copy_of(c: Context, entry: Entry, index: Operand) -> Value:
    """Emit a read of one member's copy of a group variable, in the state `%s`."""
    if entry.bits <= WORD:  # all copies fit in one register
        copies = read_bits(c, "%s", entry.offset, entry.bits)
        code = c.f.mask(c.f.lshr(copies, c.f.mul(index, entry.stride)), entry.stride)
        return from_code(c, entry.type, code)
    return read_value(c, "%s", offset_of(c, entry.offset, entry.stride, index), entry.type)


def byte_of(c: Context, table: str, sort: Sort, member: Operand) -> Operand:
    """Emit a read of a member's entry in a table that has one byte per member."""
    f = c.f
    place = f.byte(table, f.add(member, c.target.symmetry.numbers(sort).start))
    return f.value(f"zext i8 {f.value(f'load i8, ptr {place}, align 1')} to i64")


def rename(c: Context, value: Value) -> Value:
    """Emit a copy of a value, of the same type, with each member replaced according to `%names`."""
    f = c.f
    type_ = value.type
    if not c.target.symmetry.changes(type_) or not width(type_) or not cardinality(type_):
        return value
    match type_:
        case Sort():
            new = byte_of(c, "%names", type_, code_of(c, value))
            return Word(type_, f.sub(new, c.target.symmetry.numbers(type_).start))
        case Option():
            cell = Cells.holding(c, value)
            f.when(
                is_present(c, value), lambda: cell.put(make_some(c, rename(c, item_of(c, value))))
            )
            return cell.get()
        case Union():
            return _rename_union(c, value, type_)
        case Map():
            first = entry_offset(type_, 0)
            return _rename_entries(c, type_, partial(entry_at, c, value), first, stride_of(type_))
        case Set(Sort() as sort) if is_bit_set(type_) and cardinality(sort) <= FEW:
            code = code_of(c, value)
            present = (f.mask(f.lshr(code, i), 1) for i in range(cardinality(sort)))
            moved = (f.shl(bit, _rename_rank(c, sort, i)) for i, bit in enumerate(present))
            return from_code(c, type_, reduce(f.or_, moved))
        case Set(element) if is_bit_set(type_):
            bits = new_buffer(c, type_)
            each_rank(
                c, value, lambda i: _or_into(c, bits, type_, _rename_rank(c, element, i), 1, 1)
            )
            return bits_value(c, bits, type_)
        case Set() | Bag():
            base, count = empty_list(c, type_)
            insert = partial(insert_sorted, c, base, count, type_, distinct=False)
            each_element(c, value, lambda element: insert(rename(c, element)))
            return finish_list(c, base, count, type_)
        case _:
            pass
    assert isinstance(type_, Seq)
    base = new_buffer(c, type_)
    length = length_of(c, value)
    f.loop(0, length, lambda i: put_element(c, base, type_, i, rename(c, element_at(c, value, i))))
    return list_of(c, base, type_, length)


def _rename_union(c: Context, value: Value, union: Union) -> Value:
    cell = Cells.holding(c, value)

    def put(variant: int) -> None:
        fields = (
            field_of(c, value, variant, i) for i in range(len(union.variants[variant].fields))
        )
        cell.put(make_variant(c, union, variant, [rename(c, field) for field in fields]))

    for number, variant in enumerate(union.variants):
        if any(c.target.symmetry.changes(field.type) for field in variant.fields):
            c.f.when(c.f.icmp("eq", tag_of(c, value), number), partial(put, number))
    return cell.get()


def _rename_rank(c: Context, type_: Type, rank: Operand) -> Operand:
    return (
        rank_of(c, rename(c, at_rank(c, type_, rank))) if c.target.symmetry.changes(type_) else rank
    )


def _rename_entries(
    c: Context, type_: Map, entry: Callable[[Operand], Value], first: int, stride: int
) -> Value:
    """Emit the renaming of a map or group whose entry i begins at bit `first + i * stride`."""

    def renamed(index: Operand) -> tuple[Value, Operand]:
        new = rename(c, entry(index))
        return new, offset_of(c, first, stride, _rename_rank(c, type_.key, index))

    if is_small(type_) and cardinality(type_.key) <= FEW:
        entries = map(renamed, range(cardinality(type_.key)))
        moved = (c.f.shl(code_of(c, new), at) for new, at in entries)
        return from_code(c, type_, reduce(c.f.or_, moved))
    base = new_buffer(c, type_)

    def move(index: Operand) -> None:
        new, at = renamed(index)
        if is_small(new.type):
            _or_into(c, base, type_, at, code_of(c, new), abs(stride))
        else:
            write_value(c, base, at, new)

    c.f.loop(0, cardinality(type_.key), move)
    return read_value(c, base, 0, type_)


def _or_into(c: Context, base: str, whole: Type, at: Operand, code: Operand, bits: int) -> None:
    """Emit a write to zeroed bits, using whole words: unaligned writes stall the next read."""
    f = c.f
    index, shift = (0, at) if is_small(whole) else (f.lshr(at, 6), f.and_(at, 63))
    parts = [f.shl(code, shift)]
    if not is_small(whole) and WORD % bits:
        # The bits that spill into the next word. Two shifts, because one by 64 is undefined.
        parts.append(f.lshr(f.lshr(code, 1), f.sub(63, shift)))
    for number, part in enumerate(parts):
        place = f.word(base, f.add(index, number))
        f.store(f.or_(f.load(place), part), place)
