"""Mistakes, made on purpose: each turns one operation of the lowering into a wrong one.

A mutant names the model of the corpus that notices it. Code that is wrong may run
for ever or crash, so a mutant is tried in a process of its own.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from attrs import evolve

from modelcheck.core.model.types import Option, Range
from modelcheck.engines.native.ir import FunctionBuilder
from modelcheck.engines.native.lower import (
    bits,
    collection_terms,
    collections,
    domains,
    enumeration,
    failures,
    folds,
    parts,
    properties,
    shared_calls,
    steps,
    terms,
    updates,
    values,
)
from modelcheck.engines.native.lower.scope import Word
from modelcheck.engines.native.lower.writes import apply, conflicts, places, plan, tables
from modelcheck.engines.native.lower.writes.plan import Plan
from modelcheck.engines.native.lower.writes.tables import Sums
from tests.differential.mutation import Make, Mutant, how_noticed

from .corpus import specimen

_SECONDS = 5


def is_caught(mutant: Mutant, by: str) -> str | None:
    """How the specimen notices the mutant; None if it does not."""
    return how_noticed(mutant, specimen(by).compare, _SECONDS)


# --- kinds of mutants ----------------------------------------------------------------


def _as(name: str) -> Make:
    """Another method of the same object in its place."""
    return lambda _: lambda self, *a, **k: getattr(self, name)(*a, **k)


def _swapped(old: Callable[..., Any]) -> Callable[..., Any]:
    """The first two operands change places."""
    return lambda self, a, b, *rest: old(self, b, a, *rest)


def _arms_swapped(old: Callable[..., Any]) -> Callable[..., Any]:
    return lambda self, condition, a, b: old(self, condition, b, a)


def _negated(old: Callable[..., Any]) -> Callable[..., Any]:
    return lambda self, *a, **k: self.f.not_(old(self, *a, **k))


def _plus(difference: int, at: int) -> Make:
    """An operand is greater than it should be."""

    def make(old: Callable[..., Any]) -> Callable[..., Any]:
        def mutated(self: Any, *a: Any) -> Any:
            f = self if isinstance(self, FunctionBuilder) else self.f
            changed = [f.add(x, difference) if i == at else x for i, x in enumerate(a)]
            return old(self, *changed)

        return mutated

    return make


def _more(old: Callable[..., Any]) -> Callable[..., Any]:
    """The result is one greater."""

    def mutated(self: Any, *a: Any) -> Any:
        f = self if isinstance(self, FunctionBuilder) else self.f
        return f.add(old(self, *a), 1)

    return mutated


def _always(value: Any) -> Make:
    return lambda _: lambda *a, **k: value


def _identity(at: int) -> Make:
    """Nothing is done: the result is an operand."""
    return lambda _: lambda *a, **k: a[at]


_nothing = _always(None)


def _predicate(wrong: str, right: str) -> Make:
    return lambda old: lambda self, p, a, b: old(self, wrong if p == right else p, a, b)


def _without(owner: Any, name: str, make: Make) -> Make:
    """While this runs, another operation is mutated."""

    def outer(old: Callable[..., Any]) -> Callable[..., Any]:
        inner = Mutant(owner, name, make, "")
        assert inner.applies(), inner.title

        def mutated(*a: Any, **k: Any) -> Any:
            with inner.applied():
                return old(*a, **k)

        return mutated

    return outer


def _flag(name: str) -> Make:
    """A named operand is negated."""
    return lambda old: lambda *a, **k: old(*a, **{**k, name: not k[name]})


def _operand(at: int, change: Callable[[Any], Any]) -> Make:
    """An operand is changed."""
    return lambda old: (
        lambda *a, **k: old(*[change(x) if i == at else x for i, x in enumerate(a)], **k)
    )


def _exchanged(i: int, j: int) -> Make:
    """Two operands change places."""

    def make(old: Callable[..., Any]) -> Callable[..., Any]:
        def mutated(*a: Any) -> Any:
            changed = list(a)
            changed[i], changed[j] = a[j], a[i]
            return old(*changed)

        return mutated

    return make


_never_wrong = _without(values, "bail_out_if", lambda _: lambda self, wrong, happens: None)
"""Nothing that could go wrong is judged."""

_second_arm = _without(FunctionBuilder, "select", lambda _: lambda self, c, a, b: b)

_OTHER = {"min": "max", "max": "min"}


# --- mutants of one operation each ---------------------------------------------------


def _phi_first(old: Callable[..., Any]) -> Callable[..., Any]:
    """A constant of the first arm in every arm."""

    def phi(self: Any, arms: Any, *rest: Any) -> Any:
        if arms and isinstance(arms[0][0], int):
            arms = [(arms[0][0], block) for _, block in arms]
        return old(self, arms, *rest)

    return phi


def _phi_flag_true(old: Callable[..., Any]) -> Callable[..., Any]:
    """True where control came from the first block."""
    return lambda self, arms: old(
        self, [(flag if i else True, block) for i, (flag, block) in enumerate(arms)]
    )


def _of_negated(old: Callable[..., Any]) -> Callable[..., Any]:
    return lambda self, flag: old(self, self.not_(flag))


def _is_negated(old: Callable[..., Any]) -> Callable[..., Any]:
    return lambda self, value: self.not_(old(self, value))


def _unconditional(binder: Any) -> Any:
    return evolve(binder, where=None)


def _whole_word(old: Callable[..., Any]) -> Callable[..., Any]:
    """What stands beside the bits in their word is lost."""
    return lambda self, pointer, shift, bits, code: old(
        self, pointer, shift, 64, self.f.shl(code, shift)
    )


def _code_is_number(old: Callable[..., Any]) -> Callable[..., Any]:
    """A number is stored as it is, though its range begins elsewhere than at 0."""
    return lambda self, value: (
        value.operand if isinstance(value.type, Range) and isinstance(value, Word)
        else old(self, value)
    )  # fmt: skip


def _number_is_code(old: Callable[..., Any]) -> Callable[..., Any]:
    return lambda self, type_, code: (
        Word(type_, code) if isinstance(type_, Range) else old(self, type_, code)
    )


def _no_item(old: Callable[..., Any]) -> Callable[..., Any]:
    return lambda self, item: parts.zero_of(self, Option(item.type))


def _first_field(old: Callable[..., Any]) -> Callable[..., Any]:
    """The first field instead of any other of its type."""

    def field(self: Any, value: Any, variant: int, index: int) -> Any:
        types = [each.type for each in value.type.variants[variant].fields]
        return old(self, value, variant, types.index(types[index]))

    return field


def _fields_reversed(old: Callable[..., Any]) -> Callable[..., Any]:
    """Where all fields have one type."""

    def make(self: Any, union: Any, variant: int, fields: list[Any]) -> Any:
        same = len({field.type for field in fields}) == 1
        return old(self, union, variant, fields[::-1] if same else fields)

    return make


def _several_hold(old: Callable[..., Any]) -> Callable[..., Any]:
    """What is said of all choices of several names is not asked."""
    return lambda self, binders, *rest: old(self, binders, *rest) if len(binders) < 2 else None


def _names_reversed(old: Callable[..., Any]) -> Callable[..., Any]:
    return lambda self, number, each, names, types: old(
        self, number, each, names[::-1], types[::-1]
    )


def _emptied(old: Callable[..., Any]) -> Callable[..., Any]:
    """What was put there before is gone."""

    def put(self: Any, value: Any, row: Any) -> None:
        self.empty(row)
        old(self, value, row)

    return put


def _of_no_member(old: Callable[..., Any]) -> Callable[..., Any]:
    return lambda self, members: old(self, collections.combine(self, "minus", members, members))


def _places_apart(old: Callable[..., Any]) -> Callable[..., Any]:
    """No two updates write one place."""
    return lambda *a: (False, *old(*a)[1:])


def _without_where(term: Any) -> Any:
    return evolve(term, binder=evolve(term.binder, where=None))


def _not_cleared(old: Callable[..., Any]) -> Callable[..., Any]:
    """All calls use one memo, whatever the state."""
    text = "@memo = internal global [4096 x i64] zeroinitializer"
    return lambda c: c.module.declare("memo", text)


MUTANTS = [
    # Arithmetic, as it is written
    Mutant(FunctionBuilder, "add", _as("sub"), "large"),
    Mutant(FunctionBuilder, "sub", _as("add"), "numbers"),
    Mutant(FunctionBuilder, "mul", _as("add"), "around"),
    Mutant(FunctionBuilder, "udiv", _more, "large"),
    Mutant(FunctionBuilder, "urem", _more, "large"),
    Mutant(FunctionBuilder, "and_", _as("or_"), "numbers"),
    Mutant(FunctionBuilder, "or_", _as("xor"), "sets"),
    Mutant(FunctionBuilder, "or_", _as("and_"), "options", "and"),
    Mutant(FunctionBuilder, "xor", _as("or_"), "maps"),
    Mutant(FunctionBuilder, "shl", _plus(1, 1), "options"),
    Mutant(FunctionBuilder, "shl", _as("lshr"), "options", "right"),
    Mutant(FunctionBuilder, "lshr", _plus(1, 1), "sets"),
    Mutant(FunctionBuilder, "lshr", _as("shl"), "sets", "left"),
    Mutant(FunctionBuilder, "mask", _plus(-1, 1), "numbers", "narrow"),
    Mutant(FunctionBuilder, "mask", _plus(1, 1), "numbers", "wide"),
    Mutant(FunctionBuilder, "widen", _of_negated, "numbers"),
    Mutant(FunctionBuilder, "truth", _is_negated, "numbers"),
    Mutant(FunctionBuilder, "not_", _identity(1), "numbers"),
    Mutant(FunctionBuilder, "both", _as("any_of"), "numbers"),
    Mutant(FunctionBuilder, "any_of", _as("both"), "numbers"),
    Mutant(FunctionBuilder, "popcount", _more, "sets"),
    Mutant(FunctionBuilder, "lowest_bit", _as("highest_bit"), "around"),
    Mutant(FunctionBuilder, "highest_bit", _as("lowest_bit"), "around"),
    Mutant(FunctionBuilder, "lowest_bit", _more, "large", "plus one"),
    Mutant(FunctionBuilder, "select", _arms_swapped, "numbers"),
    Mutant(FunctionBuilder, "either", _arms_swapped, "options"),
    Mutant(FunctionBuilder, "choose", _arms_swapped, "large"),
    Mutant(FunctionBuilder, "loop", _plus(1, 0), "sequences", "starts late"),
    Mutant(FunctionBuilder, "loop", _plus(-1, 1), "sequences", "ends early"),
    Mutant(FunctionBuilder, "loop", _plus(1, 1), "sequences", "ends late"),
    Mutant(FunctionBuilder, "phi", _phi_first, "options"),
    Mutant(FunctionBuilder, "phi_flag", _phi_flag_true, "maps"),
    *(
        Mutant(FunctionBuilder, "icmp", _predicate(wrong, right), by, f"{right} as {wrong}")
        for right, wrong, by in (
            ("eq", "ne", "around"), ("ne", "eq", "numbers"), ("slt", "sle", "rest"),
            ("slt", "sgt", "around"), ("sle", "slt", "numbers"), ("sgt", "sge", "numbers"),
            ("sge", "sgt", "numbers"), ("ult", "ule", "around"), ("ugt", "uge", "numbers"),
            ("uge", "ugt", "sequences"), ("ult", "slt", "large"), ("ugt", "sgt", "numbers"),
            ("uge", "sge", "sequences"),
        )
    ),
    # Bits
    Mutant(bits, "read_bits", _operand(3, lambda bits: max(0, bits - 1)), "numbers"),
    Mutant(bits, "write_bits", _operand(3, lambda bits: max(0, bits - 1)), "numbers"),
    Mutant(bits, "_replace", _whole_word, "numbers"),
    Mutant(bits, "_copy_part", _nothing, "large"),
    Mutant(bits, "_copy_chunk", _plus(1, 4), "large"),
    Mutant(bits, "zero_words", _nothing, "members"),
    Mutant(bits, "code_of", _code_is_number, "numbers"),
    Mutant(bits, "from_code", _number_is_code, "numbers"),
    # Values
    Mutant(parts, "is_present", _negated, "options"),
    Mutant(parts, "make_some", _no_item, "options"),
    Mutant(parts, "tag_of", _more, "unions"),
    Mutant(parts, "field_of", _first_field, "large"),
    Mutant(parts, "make_variant", _fields_reversed, "large"),
    Mutant(enumeration, "rank_of", _more, "sets"),
    Mutant(enumeration, "rank_of", _always(0), "nested", "always the first"),
    Mutant(enumeration, "unrank", _plus(1, 1), "large"),
    Mutant(values, "are_equal", _negated, "numbers"),
    Mutant(values, "equal_bits", _always(True), "large"),
    Mutant(bits, "word_at", _always(0), "large"),
    Mutant(values, "precedes", _negated, "large"),
    Mutant(values, "precedes", _swapped, "large", "swapped"),
    Mutant(values, "_bit_set_before", _swapped, "nested"),
    Mutant(values, "_list_before", _swapped, "large"),
    Mutant(values, "_lexicographic", _operand(1, lambda parts: parts[::-1]), "large"),
    Mutant(values, "_union_before", _swapped, "large"),
    Mutant(values, "_option_before", _swapped, "large"),
    Mutant(parts, "length_of", _more, "sequences"),
    Mutant(parts, "element_at", _plus(1, 1), "sequences"),
    Mutant(parts, "entry_at", _operand(2, lambda index: 0), "maps"),
    Mutant(values, "_to_range", _never_wrong, "numbers"),
    Mutant(values, "_check_length", _nothing, "sequences"),
    Mutant(values, "check_size", _identity(1), "sets"),
    Mutant(values, "_move_bits", _never_wrong, "sets"),
    Mutant(parts, "set_bit", _plus(1, 1), "sets"),
    Mutant(parts, "bit_count", _more, "sets"),
    Mutant(parts, "_each_bit", _operand(2, lambda base: base + 1), "large"),
    Mutant(parts, "put_element", _plus(1, 2), "around"),
    Mutant(parts, "list_of", _plus(1, 2), "sequences"),
    # Collections
    Mutant(collections, "insert_sorted", _flag("distinct"), "bags"),
    Mutant(collections, "as_bag", _of_no_member, "bags"),
    Mutant(collections, "contains", _negated, "sequences"),
    Mutant(collections, "_has_bit", _negated, "sets"),
    Mutant(collections, "bit_at", _plus(1, 1), "sets"),
    Mutant(collections, "is_empty", _negated, "sets"),
    Mutant(collections, "multiplicity", _more, "bags"),
    Mutant(collections, "extreme_of", _operand(1, _OTHER.get), "sets"),
    Mutant(collections, "_extreme_of_seq", _operand(1, _OTHER.get), "around"),
    Mutant(collections, "is_subset", _swapped, "sets"),
    Mutant(collections, "_all_in", _swapped, "wide"),
    Mutant(collections, "combine", _operand(1, lambda operator: "intersect"), "sets", "intersects"),
    Mutant(collections, "combine", _operand(1, lambda operator: "union"), "sets", "unites"),
    Mutant(collections, "combine", _operand(1, lambda operator: "minus"), "sets", "takes away"),
    Mutant(collections, "_combine_lists", _operand(1, lambda operator: "union"), "wide"),
    Mutant(bits, "each_word", _operand(1, lambda words: words - 1), "large"),
    Mutant(collections, "bag_change", _operand(3, lambda removed: []), "bags", "removes nothing"),
    Mutant(collections, "bag_change", _operand(4, lambda added: []), "bags", "adds nothing"),
    Mutant(collections, "slice_of", _plus(1, 1), "sequences"),
    Mutant(collections, "slice_of", _plus(-1, 2), "sequences", "ends early"),
    Mutant(collections, "concat", _swapped, "large"),
    # Domains
    Mutant(domains, "apply_where", _operand(1, _unconditional), "around", "without `where`"),
    Mutant(domains, "_each_subset_by_position", _nothing, "subsets_of_lists"),
    Mutant(domains, "elements_at", _operand(2, lambda it: Word(it.type, 0)), "subsets_of_lists"),
    Mutant(domains, "_jump_if_earlier", _nothing, "around"),
    Mutant(domains, "_above", _always(0), "sets", "no greater member"),
    Mutant(domains, "each_member", _flag("occurrences"), "sequences"),
    # Terms
    Mutant(terms, "_quantify", _several_hold, "around"),
    Mutant(terms, "_quantify", _nothing, "sets"),
    Mutant(terms, "_compare", _negated, "numbers"),
    Mutant(terms, "_divide", _second_arm, "numbers", "without Euclid's correction"),
    Mutant(collection_terms, "_clamped", _identity(1), "sequences"),
    Mutant(collection_terms, "_fits", _always(True), "around"),
    Mutant(collection_terms, "is_majority", _negated, "around"),
    Mutant(failures, "undefined_if", _nothing, "sequences"),
    Mutant(failures, "checked_value", _identity(1), "unions"),
    Mutant(bits, "offset_of", _operand(3, lambda slot: 0), "around"),
    Mutant(terms, "_all", _operand(1, lambda operands: operands[:1]), "around"),
    Mutant(folds, "fold", _operand(1, lambda term: evolve(term, until_stable=True)), "folds"),
    Mutant(folds, "fold", _operand(1, _without_where), "folds", "without `where`"),
    Mutant(shared_calls, "_are_equal", _always(True), "shared"),
    Mutant(shared_calls, "_new_memo", _not_cleared, "shared"),
    Mutant(shared_calls, "_raise", _nothing, "shared"),
    Mutant(shared_calls._Failures, "pass_on", _nothing, "shared"),
    # Updates
    Mutant(conflicts, "check_conflict", _nothing, "maps"),
    Mutant(conflicts, "writes_agree", _always(True), "maps"),
    Mutant(conflicts, "overlap", _places_apart, "numbers"),
    Mutant(updates, "_apply_changes", _nothing, "numbers"),
    Mutant(apply, "_append", _never_wrong, "sequences"),
    Mutant(updates, "_next_order", _always(1), "loops"),
    Mutant(Sums, "put", _nothing, "loops"),
    Mutant(Sums, "put", _emptied, "loops", "the last one alone"),
    Mutant(tables, "_again", _nothing, "loops"),
    Mutant(tables, "_meet_rows", _nothing, "loops"),
    Mutant(tables, "_is_assigned", _always(True), "loops"),
    Mutant(tables, "_row", _always(0), "loops"),
    Mutant(tables, "write_tables", _nothing, "loops"),
    Mutant(apply, "_summed", _exchanged(2, 3), "numbers"),
    Mutant(apply, "_masked", _identity(2), "around"),
    Mutant(updates, "_forget", _nothing, "members"),
    Mutant(updates, "_touch", _nothing, "around"),
    Mutant(places, "_key_place", _never_wrong, "sequences"),
    Mutant(places, "MISFITS", lambda _: 0, "maps", "in one order with the rest"),
    Mutant(steps, "plan_of", _always(Plan(frozenset(), frozenset(), True)), "numbers"),
    Mutant(plan, "_loses_first", _always(True), "members"),
    Mutant(plan, "_exclude_each_other", _always(True), "numbers"),
    Mutant(plan, "_meets_itself", _always(False), "members"),
    Mutant(plan, "_differ", _always(True), "maps"),
    # Steps
    Mutant(steps, "copy_state", _nothing, "numbers"),
    Mutant(steps, "_is_stuttering", _always(True), "rest"),
    Mutant(steps, "_is_stuttering", _always(False), "rest", "never"),
    Mutant(steps, "_counter", _always(0), "around"),
    Mutant(properties, "report_antecedents", _nothing, "around"),
    Mutant(steps, "_check_deadlock", _nothing, "rest"),
    Mutant(properties, "property_function", _names_reversed, "around"),
    Mutant(steps._Writer, "_not_taken", _nothing, "around"),
    Mutant(steps._Writer, "_put_process", _nothing, "around"),
    Mutant(steps._Writer, "_check_properties", _nothing, "around"),
]  # fmt: skip
