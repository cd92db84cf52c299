"""Generates the functions that compute the keys by which `kernel/symmetry.c` sorts members.

Symmetry reduction finds a state's representative by ordering the members by what the state says
about them. That is summed up in a 64-bit *key* for each member, which must not depend on the names
of members. The data that a renaming can change is of three kinds:

    column  a bit field for each member, such as each node's term, or its bit in a set of nodes; the
            field is copied into the low bits of the key
    single  a value that names at most one member, such as an optional leader; it sets one of the
            high bits of that member's key
    link    anything else, such as each node's vote for another, and whatever no longer fits

`@own` builds keys from columns and singles. It is exact: if two members have equal keys, exchanging
them changes none of that data. `@links` adds a hash of the links, in which each member is replaced
by its *colour*: a number for the class of members that the kernel cannot yet tell apart.

`@own_of_main` is like `@own`, for a sort that has no links once the other sorts have been renamed.

Each function reads the packed state `%s`. `%keys` has a word for each member of any sort, and
`%colours` a byte. Offsets and strides are in bits.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import NamedTuple, assert_never

from modelcheck.core.analysis.members import renamed
from modelcheck.core.model.types import (
    BOOL,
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
from modelcheck.core.model.values import cardinality, values_of
from modelcheck.engines.native.ir import Operand, signed
from modelcheck.engines.native.layout import (
    WORD,
    Entry,
    entry_offset,
    is_bit_set,
    is_small,
    rank,
    stride_of,
    width,
)
from modelcheck.engines.native.lower.bits import (
    code_of,
    offset_of,
    over_words,
    read_bits,
    read_value,
)
from modelcheck.engines.native.lower.context import Context
from modelcheck.engines.native.lower.enumeration import at_rank
from modelcheck.engines.native.lower.parts import (
    each_rank,
    element_at,
    entry_at,
    field_of,
    is_present,
    item_of,
    length_of,
    tag_of,
    word_of,
)
from modelcheck.engines.native.lower.renaming import (
    FEW,
    byte_of,
    changed_entries,
    copy_of,
    rename_process_function,
    rename_state_function,
)
from modelcheck.engines.native.lower.scope import Value
from modelcheck.engines.native.lower.values import each_element
from modelcheck.engines.native.record import words_of
from modelcheck.engines.native.symmetry import NO_SYMMETRY, Symmetry

_MULTIPLIER = signed(0x9E3779B97F4A7C15)
_MOST_ELEMENTS = 1024
"""The widest bit set whose possible elements are examined to find columns."""


class _Column(NamedTuple):
    """A bit field per member of a sort: that of member m starts at `offset + m * stride`.

    The stride is negative in a map that fits into a word, whose first entry has the highest bits.
    """

    sort: Sort
    offset: int
    stride: int
    bits: int


class _Single(NamedTuple):
    """A value at a fixed place in the state that holds at most one member."""

    offset: int
    type: Type


class _Coverage(NamedTuple):
    """The data that renaming some sorts can change: what exact keys cover, and the rest.

    linked  the other variables, each with the key type of its group
    """

    columns: list[_Column]
    single: list[_Single]
    linked: list[tuple[Entry, Type | None]]

    @property
    def free_bits(self) -> int:
        """The number of bits that are still unused in a key."""
        return WORD - len(self.single) - sum(column.bits for column in self.columns)


def symmetry_functions(c: Context) -> None:
    """Generate all model-specific functions that `kernel/symmetry.c` calls."""
    coverage = _coverage(c, c.target.symmetry)
    _own_function(c, "own", c.target.symmetry, coverage)
    _links_function(c, coverage.linked)
    rename_state_function(c)
    rename_process_function(c)
    main = _main_sort(c) if coverage.linked else NO_SYMMETRY
    _own_function(c, "own_of_main", main, _coverage(c, main))
    numbers = c.target.symmetry.numbers(main.sorts[0]) if main else range(0)
    constants = {
        # A history counts as a link, but is not hashed: its number depends on the members' names.
        "LINKED": len(coverage.linked) + len(c.target.symmetry.in_history),
        "MAIN_FIRST": numbers.start,
        "MAIN_END": numbers.stop,
    }
    for name, value in constants.items():
        c.module.declare(name, f"@{name} = constant i64 {value}")
    c.module.parts.append("symmetry")


def _main_sort(c: Context) -> Symmetry:
    """Return the largest sort that exact keys cover if it is renamed alone; none if there is none.

    In Paxos, a promise links an acceptor to a value. If values keep their names, the promise is
    just more data of that acceptor.
    """
    for sort in sorted(c.target.symmetry.sorts, key=cardinality, reverse=True):
        alone = Symmetry((sort,))
        if sort not in c.target.symmetry.in_history and not _coverage(c, alone).linked:
            return alone
    return NO_SYMMETRY


# --- exact keys: bits that belong to one member ---


def _coverage(c: Context, symmetry: Symmetry) -> _Coverage:
    """Find the exact keys for the sorts of `symmetry`, given that no other sort is renamed.

    Each variable goes as a whole into the columns, the singles or the links. Columns get the bits
    of the key first.
    """
    found = _Coverage([], [], [])
    others = list[tuple[Entry, Type | None]]()
    # The copies of a variable of an `each` group are treated as a map. For other variables, BOOL
    # stands in as a key that no renaming changes.
    for entry, key in changed_entries(c):
        if not symmetry.changes(Map(key or BOOL, entry.type)):
            continue
        if key is None:
            own = _columns(symmetry, entry.type, entry.offset)
        else:
            own = _entry_columns(symmetry, Map(key, entry.type), entry.offset, entry.stride)
        if own is not None and sum(column.bits for column in own) <= found.free_bits:
            found.columns.extend(own)
        else:
            others.append((entry, key))
    for entry, key in others:
        if key is None:
            single = _singles(symmetry, entry.type, entry.offset)
        else:
            single = _entry_singles(symmetry, Map(key, entry.type), entry.offset, entry.stride)
        if single is not None and len(single) <= found.free_bits:
            found.single.extend(single)
        else:
            found.linked.append((entry, key))
    return found


def _singles(symmetry: Symmetry, type_: Type, offset: int) -> list[_Single] | None:
    """Split a value into parts that hold at most one member and never move; None if impossible."""
    if isinstance(type_, Map):
        return _entry_singles(symmetry, type_, offset + entry_offset(type_, 0), stride_of(type_))
    return [_Single(offset, type_)] if _names_at_most_one(symmetry, type_) else None


def _entry_singles(symmetry: Symmetry, map_: Map, offset: int, stride: int) -> list[_Single] | None:
    """Split a map, whose entry i is at `offset + i * stride`, into singles; None if impossible.

    It is impossible if a renaming moves the entries, or if they need more bits than a key has.
    """
    keys = cardinality(map_.key)
    if keys > WORD or symmetry.changes(map_.key):
        return None
    inner = _singles(symmetry, map_.value, offset)
    if inner is None or keys * len(inner) > WORD:
        return None
    return [x._replace(offset=x.offset + i * stride) for i in range(keys) for x in inner]


def _columns(symmetry: Symmetry, type_: Type, offset: int) -> list[_Column] | None:
    """Split the bits that a renaming changes into columns; None unless each has one member.

    In a bit set, the elements that differ only in their member form a one-bit column.
    """
    if isinstance(type_, Map):
        return _entry_columns(symmetry, type_, offset + entry_offset(type_, 0), stride_of(type_))
    if not (isinstance(type_, Set) and is_bit_set(type_) and width(type_) <= _MOST_ELEMENTS):
        return None
    if not _names_at_most_one(symmetry, type_.element):
        return None
    columns = []
    for index, value in enumerate(values_of(type_.element)):
        for sort, number in symmetry.members_in(type_.element, value):
            if number == 0:  # the rank of a record is linear in each of its fields
                # The same element with member 1 in place of member 0 gives the stride.
                other = renamed(type_.element, value, lambda m: m[1] + (m[0] in symmetry.sorts))
                columns.append(_Column(sort, offset + index, rank(type_.element, other) - index, 1))
    return _merged(columns)


def _merged(columns: list[_Column]) -> list[_Column]:
    """Join the columns that are adjacent for every member, so that one load reads a run of bits.

    A run can be wider than a word, but then it does not fit into a key, and is never read.
    """
    runs = columns[:1]
    for column in columns[1:]:
        run = runs[-1]
        is_parallel = column.sort == run.sort and column.stride == run.stride
        if is_parallel and column.offset == run.offset + run.bits:
            runs[-1] = run._replace(bits=run.bits + column.bits)
        else:
            runs.append(column)
    return runs


def _entry_columns(symmetry: Symmetry, map_: Map, offset: int, stride: int) -> list[_Column] | None:
    """Split a map, whose entry i is at `offset + i * stride`, into columns; None if impossible.

    A renaming must affect the map. If it only moves the entries, they are one column. If it leaves
    them in place, each has its own columns.
    """
    if isinstance(map_.key, Sort) and not symmetry.changes(map_.value):
        return [_Column(map_.key, offset, stride, abs(stride))]
    keys = cardinality(map_.key)
    if keys > WORD or symmetry.changes(map_.key):
        return None
    inner = _columns(symmetry, map_.value, offset)
    if inner is None:
        return None
    return [x._replace(offset=x.offset + i * stride) for i in range(keys) for x in inner]


def _names_at_most_one(symmetry: Symmetry, type_: Type) -> bool:
    """Return true if no value of the type holds two members. A renaming must affect the type."""
    match type_:
        case Option(item):
            return _names_at_most_one(symmetry, item)
        case Union(_, variants):
            changed = (
                [f.type for f in variant.fields if symmetry.changes(f.type)] for variant in variants
            )
            return all(len(x) == 1 and _names_at_most_one(symmetry, x[0]) for x in changed if x)
        case _:
            return isinstance(type_, Sort)


def _own_function(c: Context, name: str, symmetry: Symmetry, coverage: _Coverage) -> None:
    """Generate a function that writes the exact keys of the members of `symmetry`'s sorts."""
    f = c.begin_function(f"void @{name}(ptr noalias readonly %s, ptr noalias %keys)")

    def gather(sort: Sort, member: Operand) -> None:
        """Emit a store of the member's key: its fields of all columns, side by side."""
        key: Operand = 0
        for _, offset, stride, bits in (
            column for column in coverage.columns if column.sort == sort
        ):
            code = read_bits(c, "%s", offset_of(c, offset, stride, member), bits)
            key = f.or_(f.shl(key, bits), code)
        f.store(key, _key_of(c, sort, member))

    def mark(bit: int, role: Operand, value: Value) -> None:
        """Emit code that sets `bit` in the key of the member in a single, if there is one.

        `role` is only there because `_each_part` passes it.
        """
        if isinstance(value.type, Sort) and symmetry.changes(value.type):
            _add_to(c, _key_of(c, value.type, code_of(c, value)), signed(1 << bit))
        elif symmetry.changes(value.type):
            _each_part(c, value, partial(mark, bit))

    for sort in symmetry.sorts:
        if cardinality(sort) <= FEW:
            for member in range(cardinality(sort)):
                gather(sort, member)
        else:
            f.loop(0, cardinality(sort), partial(gather, sort))
    for number, (offset, type_) in enumerate(coverage.single):
        mark(WORD - 1 - number, 0, read_value(c, "%s", offset, type_))
    f.ret()
    c.module.add(f)


def _key_of(c: Context, sort: Sort, member: Operand) -> str:
    """Emit the address of a member's key, given its number within its sort."""
    return c.f.word("%keys", c.f.add(member, c.target.symmetry.numbers(sort).start))


def _add_to(c: Context, cell: str, number: Operand) -> None:
    c.f.store(c.f.add(c.f.load(cell), number), cell)


# --- hashed keys: variables that relate members ---


def _links_function(c: Context, linked: list[tuple[Entry, Type | None]]) -> None:
    """Generate `@links`, which adds a hash to a member's key for each place where it occurs.

    A sum does not depend on the order of elements and entries, which a renaming changes. A
    variable's offset is the seed of its hashes, to tell it from the other variables.
    """
    operands = "ptr noalias readonly %s, ptr noalias readonly %colours, ptr noalias %keys"
    f = c.begin_function(f"void @links({operands})")

    def of_member(entry: Entry, key: Type, index: Operand) -> None:
        _add_to_keys(c, entry.offset, 0, at_rank(c, key, index), copy_of(c, entry, index))

    for entry, key in linked:
        if key is None:
            _add_to_members(c, entry.offset, read_value(c, "%s", entry.offset, entry.type))
        else:
            f.loop(0, cardinality(key), partial(of_member, entry, key))
    f.ret()
    c.module.add(f)


def _add_to_keys(c: Context, around: Operand, role: Operand, *values: Value) -> None:
    """Add a hash of an element or map entry, and of its context, to each of its members' keys.

    `values` is the element, or the key and the value of the entry. `around` is the hash of the
    context: the variable, and the way from it to this collection.
    """
    whole = _mix(c, around, role, *(_hash(c, value) for value in values))
    for number, value in enumerate(values):
        _add_to_members(c, c.f.add(whole, number), value)


def _add_to_members(c: Context, around: Operand, value: Value) -> None:
    """Add to the key of each member in a value a hash of `around` and of its place in the value."""
    if not c.target.symmetry.changes(value.type):
        return
    if isinstance(value.type, Sort):
        _add_to(c, _key_of(c, value.type, code_of(c, value)), _mix(c, around))
    elif isinstance(value.type, Set | Bag | Map):
        _each_part(c, value, partial(_add_to_keys, c, around))
    else:
        _each_part(c, value, lambda role, part: _add_to_members(c, _mix(c, around, role), part))


def _hash(c: Context, value: Value) -> Operand:
    """Emit a hash of a value in which each member is replaced by its colour."""
    f = c.f
    type_ = value.type
    if not c.target.symmetry.changes(type_):
        if is_small(type_):
            return code_of(c, value)
        return over_words(c, words_of(type_), 0, lambda i, h: _mix(c, h, word_of(c, value, i)))
    if isinstance(type_, Sort):
        return byte_of(c, "%colours", type_, code_of(c, value))
    total = f.cell(tag_of(c, value) if isinstance(type_, Union) else 0, "hash")

    def add(role: Operand, *parts: Value) -> None:
        _add_to(c, total, _mix(c, role, *(_hash(c, part) for part in parts)))

    _each_part(c, value, add)
    return f.load(total)


def _mix(c: Context, *words: Operand) -> Operand:
    f = c.f
    mixed: Operand = _MULTIPLIER
    for word in words:
        mixed = f.mul(f.xor(mixed, word), _MULTIPLIER)
        mixed = f.xor(mixed, f.lshr(mixed, 29))
    return mixed


def _each_part(c: Context, value: Value, body: Callable[..., None]) -> None:
    """Emit `body(role, part)` for each component of a value; `body(role, key, entry)` for a map.

    A role identifies the component's position in a way that no renaming changes.
    """
    f = c.f
    type_ = value.type

    def fields(variant: int, count: int) -> None:
        for index in range(count):
            body(variant << 16 | index, field_of(c, value, variant, index))

    match type_:
        case _ if not width(type_) or not cardinality(type_):
            pass
        case Option():
            f.when(is_present(c, value), lambda: body(0, item_of(c, value)))
        case Union(_, variants):
            for number, variant in enumerate(variants):
                is_variant = f.icmp("eq", tag_of(c, value), number)
                f.when(is_variant, partial(fields, number, len(variant.fields)))
        case Seq():
            f.loop(0, length_of(c, value), lambda i: body(i, element_at(c, value, i)))
        case Set(element) if is_bit_set(type_):
            each_rank(c, value, lambda i: body(0, at_rank(c, element, i)))
        case Set() | Bag():
            each_element(c, value, partial(body, 0))
        case Map(key):
            f.loop(
                0, cardinality(key), lambda i: body(0, at_rank(c, key, i), entry_at(c, value, i))
            )
        case Bool() | Int() | Range() | Sort() | Nothing():
            pass
        case _:
            assert_never(type_)
