"""Mistakes, made on purpose: each turns one operation of the encoding into a wrong one.

A mutant names the specimen of the corpus that notices it. What is wrong may ask the
solver what it cannot answer, so a mutant is tried in a process of its own.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from attrs import evolve

from modelcheck.core.model import subtypes
from modelcheck.core.model.statements import Invoke, Lose
from modelcheck.core.model.terms import Binder
from modelcheck.engines.solver.formulas import (
    algebra,
    bounds,
    choices,
    containers,
    folds,
    next_state,
    scalars,
    shared_calls,
    space,
    symbols,
    system,
    terms,
    unknowns,
    updates,
)
from modelcheck.engines.solver.formulas.path_condition import PathCondition
from modelcheck.engines.solver.formulas.symbols import ABSENT, Slots, Tagged
from tests.differential.mutation import Make, Mutant, how_noticed

from .corpus import specimen

_SECONDS = 20


def is_caught(mutant: Mutant, by: str) -> str | None:
    """How the specimen notices the mutant; None if it does not."""
    return how_noticed(mutant, specimen(by).compare, _SECONDS)


# --- kinds of mutants ----------------------------------------------------------------


def _like(owner: Any, name: str) -> Make:
    """Another operation in its place."""
    other = getattr(owner, name)
    return lambda _: other


def _negated(old: Callable[..., Any]) -> Callable[..., Any]:
    negate = algebra.negated
    return lambda *a, **k: negate(old(*a, **k))


def _always(value: Any) -> Make:
    return lambda _: lambda *a, **k: value


_nothing = _always(None)


def _identity(at: int) -> Make:
    """Nothing is done: the result is an operand."""
    return lambda _: lambda *a, **k: a[at]


def _exchanged(i: int, j: int) -> Make:
    """Two operands change places."""

    def make(old: Callable[..., Any]) -> Callable[..., Any]:
        def mutated(*a: Any, **k: Any) -> Any:
            changed = list(a)
            changed[i], changed[j] = a[j], a[i]
            return old(*changed, **k)

        return mutated

    return make


_swapped = _exchanged(0, 1)
_arms_swapped = _exchanged(1, 2)


def _operand(at: int, change: Callable[[Any], Any]) -> Make:
    """An operand is changed."""
    return lambda old: (
        lambda *a, **k: old(*[change(x) if i == at else x for i, x in enumerate(a)], **k)
    )


def _result(change: Callable[[Any], Any]) -> Make:
    """The result is changed."""
    return lambda old: lambda *a, **k: change(old(*a, **k))


def _plus_one(number: Any) -> Any:
    return number + 1


def _without_last(items: Any) -> Any:
    return list(items)[:-1]


def _without_first(items: Any) -> Any:
    return list(items)[1:]


def _only_first(items: Sequence[Any]) -> Sequence[Any]:
    return items[:1]


def _instead(wrong: dict[str, str]) -> Callable[[str], str]:
    return lambda name: wrong.get(name, name)


def _attribute(at: int, name: str, change: Callable[[Any], Any]) -> Make:
    """What an operand has under a name is changed."""
    return _operand(at, lambda x: evolve(x, **{name: change(getattr(x, name))}))


# --- mutants of one operation each ---------------------------------------------------


def _unconditional(binder: Binder) -> Binder:
    return evolve(binder, where=None)


def _no_path(old: Callable[..., Any]) -> Callable[..., Any]:
    """A failure counts wherever it is."""

    def fail(self: PathCondition, kind: Any, condition: Any) -> None:
        path, self.path = self.path, []
        old(self, kind, condition)
        self.path = path

    return fail


def _second_failure_too(old: Callable[..., Any]) -> Callable[..., Any]:
    """An evaluation goes on behind its failure."""
    return lambda self: True


def _no_condition(old: Callable[..., Any]) -> Callable[..., Any]:
    return lambda self, *conditions: old(self)


def _other_form(variant: int, variants: int, fields: Any) -> Tagged:
    tag = bool((variant + 1) % 2) if variants == 2 else (variant + 1) % variants
    return Tagged(tag, tuple(fields if i == variant else None for i in range(variants)))


def _longer(slots: Slots) -> Slots:
    return Slots(slots.element, slots.length + 1, slots.slots)


def _first_value_of_all(old: Callable[..., Any]) -> Callable[..., Any]:
    """Every key has the first one's entry."""
    return lambda key, table: old(key, dict.fromkeys(table, next(iter(table.values()))))


def _no_last_item(old: Callable[..., Any]) -> Callable[..., Any]:
    return lambda element, items, *rest, **k: old(element, list(items)[:-1], *rest, **k)


def _one_more_of_each(old: Callable[..., Any]) -> Callable[..., Any]:
    return lambda element, table: old(element, {v: n + 1 for v, n in table.items()})


def _ones_only(alternatives: Any) -> Any:
    return [each._replace(weight=1) for each in alternatives]


def _not_in_domain(alternatives: Any) -> Any:
    return [each._replace(condition=True) for each in alternatives]


def _not_first_write(old: Callable[..., Any]) -> Callable[..., Any]:
    """The first write of a step is forgotten."""

    def state_after(model: Any, frame: Any, written: Any) -> Any:
        written.writes = written.writes[1:]
        return old(model, frame, written)

    return state_after


def _removals_last(old: Callable[..., Any]) -> Callable[..., Any]:
    """What is added and taken away in one step is taken away."""

    def state_after(model: Any, frame: Any, written: Any) -> Any:
        kept = next_state._is_number
        next_state._is_number = lambda write: write.operator == "-="  # type: ignore[assignment]
        written.writes = sorted(written.writes, key=lambda w: w.operator == "-=")
        try:
            return old(model, frame, written)
        finally:
            next_state._is_number = kept

    return state_after


def _always_executed(old: Callable[..., Any]) -> Callable[..., Any]:
    """A write happens although its branch is not taken."""
    return lambda self, frame: True


def _skipping(kind: type) -> Make:
    """The statements of one kind do nothing."""
    return lambda old: lambda each, *rest: None if isinstance(each, kind) else old(each, *rest)


def _no_shadow(old: Callable[..., Any]) -> Callable[..., Any]:
    """A body sees the names around it, and not its own."""
    return lambda self, names: self


def _reversed_if_alike(arguments: Sequence[Any]) -> Sequence[Any]:
    """Where all have one type."""
    return arguments[::-1] if len({each.type for each in arguments}) == 1 else arguments


def _other_number(value: Any) -> Any:
    return value if isinstance(value, bool) or not hasattr(value, "__rsub__") else 1 - value


_MORE = {"<": "<=", "<=": "<", ">": ">=", ">=": ">"}
_TURNED = {"<": ">", "<=": ">=", ">": "<", ">=": "<="}
_OTHER = {"min": "max", "max": "min"}
_SIGN = {"+=": "-=", "-=": "+="}

MUTANTS = [
    # Truth values and numbers
    Mutant(algebra, "both", _like(algebra, "either"), "rest"),
    Mutant(algebra, "either", _like(algebra, "both"), "rest"),
    Mutant(algebra, "every", _like(algebra, "some"), "rest"),
    Mutant(algebra, "some", _like(algebra, "every"), "rest"),
    Mutant(algebra, "every", _operand(0, _without_last), "rest", "without the last"),
    Mutant(algebra, "some", _operand(0, _without_last), "rest", "without the last"),
    Mutant(algebra, "negated", _identity(0), "rest"),
    Mutant(algebra, "implied", _swapped, "rest", "turned round"),
    Mutant(algebra, "implied", _like(algebra, "both"), "rest", "as `both`"),
    Mutant(algebra, "implied", _identity(1), "rest", "without its premise"),
    Mutant(algebra, "equal", _negated, "rest"),
    Mutant(algebra, "choose", _arms_swapped, "rest"),
    Mutant(algebra, "_is_same", _always(True), "numbers"),
    Mutant(algebra, "plus", _like(algebra, "minus"), "rest"),
    Mutant(algebra, "minus", _like(algebra, "plus"), "rest"),
    Mutant(algebra, "minus", _swapped, "rest", "swapped"),
    Mutant(algebra, "total", _result(_plus_one), "numbers"),
    Mutant(algebra, "total", _operand(0, _without_first), "numbers", "without the first"),
    Mutant(algebra, "counted", _result(_plus_one), "subsets"),
    Mutant(algebra, "at_most", _like(algebra, "less"), "rest"),
    Mutant(algebra, "at_most", _swapped, "rest", "swapped"),
    Mutant(algebra, "less", _like(algebra, "at_most"), "numbers"),
    Mutant(algebra, "less", _swapped, "rest", "swapped"),
    Mutant(algebra, "_is", _negated, "rest"),
    Mutant(algebra, "for_all", _like(algebra, "exists"), "quantifiers"),
    Mutant(algebra, "exists", _like(algebra, "for_all"), "quantifiers"),
    # Values
    Mutant(Tagged, "is_variant", _negated, "unions"),
    Mutant(Tagged, "is_variant", _operand(1, lambda number: 0), "unions", "the first"),
    Mutant(symbols, "lift", _result(lambda v: v + 1 if type(v) is int else v), "rest"),
    Mutant(symbols, "tagged", lambda _: _other_form, "unions"),
    Mutant(symbols, "present", _always(ABSENT), "options"),
    Mutant(symbols, "members_of", _no_last_item, "rest"),
    Mutant(symbols, "counts_of", _one_more_of_each, "bags"),
    Mutant(symbols, "entries_of", _first_value_of_all, "subsets"),
    Mutant(symbols, "is_value", _always(True), "subsets"),
    Mutant(symbols, "is_value", _negated, "subsets", "negated"),
    Mutant(symbols, "same", _negated, "rest"),
    Mutant(symbols, "_same_fields", _always(()), "unions"),
    Mutant(symbols, "either_outside", _identity(2), "values"),
    Mutant(symbols, "either_outside", _operand(0, _plus_one), "sequences", "one further"),
    Mutant(symbols, "_no_longer", _always(True), "values"),
    Mutant(symbols, "_same_tables", _always(True), "subsets"),
    Mutant(symbols, "merge", _arms_swapped, "numbers"),
    Mutant(symbols, "_merge_slots", _arms_swapped, "members", "of fields"),
    Mutant(symbols, "_merge_weights", _arms_swapped, "sets"),
    Mutant(symbols, "_merge_slots", _arms_swapped, "sequences"),
    Mutant(symbols, "_merge_slots", _result(_without_last), "sequences", "without the last"),
    Mutant(symbols, "wider", _identity(0), "mixed"),
    Mutant(symbols, "skeletons", _result(_without_last), "quantifiers"),
    Mutant(scalars, "in_bounds", _always(True), "rest"),
    Mutant(unknowns, "_typed_variants", _always(()), "values"),
    Mutant(unknowns, "_is_some_variant", _always(True), "values"),
    Mutant(unknowns, "has_capacity", _always(False), "values"),
    Mutant(symbols, "of_all_entries", _always(True), "values"),
    # What fits
    Mutant(bounds, "covers", _always(True), "rest"),
    Mutant(subtypes, "_holds_as_many", _always(True), "sets"),
    Mutant(bounds, "check_bounds", _nothing, "rest"),
    Mutant(bounds, "_check_variants", _nothing, "values"),
    Mutant(bounds, "check_element_bounds", _nothing, "sets"),
    Mutant(bounds, "check_table_bounds", _nothing, "bags"),
    Mutant(bounds, "check_size", _nothing, "sets"),
    # Where an evaluation is
    Mutant(PathCondition, "fail", _nothing, "rest"),
    Mutant(PathCondition, "fail", _no_path, "rest", "wherever it is"),
    Mutant(PathCondition, "fine", _second_failure_too, "rest"),
    Mutant(PathCondition, "here", _always(True), "rest"),
    Mutant(PathCondition, "under", _no_condition, "rest"),
    Mutant(PathCondition, "settle", _nothing, "rest"),
    # Majorities
    Mutant(space, "_more_than_half", _operand(0, _without_last), "around"),
    Mutant(space, "_more_than_half", _negated, "members", "negated"),
    # Terms
    Mutant(terms, "_read", _attribute(0, "index", lambda index: None), "subsets"),
    Mutant(terms.Frame, "inside", _no_shadow, "mixed"),
    Mutant(terms, "_call", _attribute(0, "arguments", lambda a: a[::-1]), "mixed"),
    Mutant(terms, "_make", _attribute(0, "arguments", _reversed_if_alike), "mixed"),
    Mutant(containers, "field_of", _result(_other_number), "mixed"),
    Mutant(terms, "_replace", _attribute(0, "fields", _without_last), "unions"),
    Mutant(terms, "_connective", _negated, "rest"),
    Mutant(terms, "_compare", _operand(0, _instead(_MORE)), "rest", "with equality"),
    Mutant(terms, "_compare", _operand(0, _instead(_TURNED)), "rest", "turned round"),
    Mutant(terms, "_compare", _operand(1, lambda lefts: lefts[::-1]), "numbers", "last first"),
    *(
        Mutant(terms, "_arithmetic", _attribute(0, "operator", _instead({a: b})), by, f"{a} as {b}")
        for a, b, by in (
            ("+", "-", "numbers"),
            ("-", "+", "numbers"),
            ("*", "+", "numbers"),
            ("div", "mod", "numbers"),
            ("mod", "div", "numbers"),
        )
    ),
    Mutant(terms, "_division", _operand(2, lambda divisor: divisor + 1), "numbers"),
    # Collections
    Mutant(containers, "_values", _result(_without_last), "rest"),
    Mutant(containers, "whole", _result(lambda m: symbols.members_of(m.element, [])), "subsets"),
    Mutant(containers, "_as_bag", _result(lambda bag: symbols.counts_of(bag.element, {})), "bags"),
    Mutant(containers, "contains", _negated, "rest"),
    Mutant(containers, "is_subset", _swapped, "subsets"),
    Mutant(containers, "_has_value", _negated, "subsets"),
    *(
        Mutant(containers, "combine", _operand(0, _instead({a: b})), by, f"{a} as {b}")
        for a, b, by in (
            ("union", "intersect", "subsets"),
            ("intersect", "union", "sets"),
            ("minus", "intersect", "sets"),
        )
    ),
    Mutant(containers, "combine", _arms_swapped, "sets", "swapped"),
    Mutant(choices, "size_of", _result(_plus_one), "subsets"),
    Mutant(containers, "is_empty", _negated, "sets"),
    Mutant(containers, "_extreme", _attribute(0, "which", _instead(_OTHER)), "sets"),
    Mutant(containers, "entry", _operand(2, lambda key: 0 if type(key) is int else key), "subsets"),
    Mutant(containers, "check_key", _nothing, "mixed"),
    Mutant(containers, "element_at", _operand(1, _plus_one), "rest"),
    Mutant(containers, "pick", _operand(1, _plus_one), "sequences"),
    Mutant(containers, "_slice", _result(_longer), "sequences"),
    Mutant(containers, "concat", _swapped, "mixed"),
    # Choices
    Mutant(choices, "alternatives", _result(_without_last), "rest", "without the last"),
    Mutant(choices, "_of_type", _result(_without_first), "subsets"),
    Mutant(choices, "elements_of", _result(_not_in_domain), "sets", "all of the type"),
    Mutant(choices, "elements_of", _result(_ones_only), "bags", "each once"),
    Mutant(choices, "_of_interval", _operand(0, _plus_one), "rest", "begins late"),
    Mutant(choices, "_of_interval", _operand(1, lambda last: last - 1), "rest", "ends early"),
    Mutant(choices, "_of_interval", _result(_not_in_domain), "numbers", "as wide as its type"),
    Mutant(choices, "_subsets", _result(_without_last), "sets"),
    Mutant(choices, "subsets_of", _result(_without_last), "sets"),
    Mutant(choices, "accepted", _operand(0, _unconditional), "subsets"),
    Mutant(choices, "bind_lets", _nothing, "mixed"),
    Mutant(choices, "_quantify", _operand(3, lambda universal: not universal), "numbers"),
    Mutant(choices, "_listed", _result(_without_last), "sets"),
    Mutant(choices, "_summands", _result(_without_last), "numbers"),
    Mutant(choices, "_heads", _result(_without_last), "sets"),
    Mutant(choices, "_is_one", _always(True), "mixed"),
    Mutant(
        choices,
        "_collect_any",
        _result(lambda m: containers.combine("minus", m, m, m.element)),
        "quantifiers",
    ),
    Mutant(choices, "_somewhere", _negated, "quantifiers"),
    Mutant(choices, "existing", _negated, "quantifiers"),
    Mutant(choices, "_the", _attribute(0, "body", lambda body: terms.Truth(True)), "numbers"),
    # Updates
    Mutant(updates, "execute", _operand(0, _only_first), "numbers", "the first statement only"),
    Mutant(updates, "_write", _operand(0, _instead(_SIGN)), "rest", "with the other sign"),
    Mutant(updates, "_write", _operand(0, lambda operator: ":="), "rest", "as an assignment"),
    Mutant(
        updates,
        "_repeat",
        _operand(0, lambda binders: [_unconditional(b) for b in binders]),
        "around",
    ),
    Mutant(updates, "_execute", _skipping(Invoke), "mixed", "without calls"),
    Mutant(updates, "_execute", _skipping(Lose), "members", "without `lose`"),
    Mutant(updates, "Lost", _operand(3, lambda member: None), "members", "every member"),
    Mutant(updates, "_member", _operand(2, lambda frame: frame.apart()), "mixed", "unchecked"),
    Mutant(updates.Written, "condition", _always_executed, "members"),
    Mutant(next_state, "state_after", _not_first_write, "rest", "without the first write"),
    Mutant(next_state, "state_after", _removals_last, "sets", "removals last"),
    Mutant(next_state, "_reset", _identity(1), "members"),
    Mutant(next_state, "_resolve", _nothing, "sequences"),
    Mutant(next_state, "_overlap", _always(True), "numbers", "always"),
    Mutant(next_state, "_overlap", _always(False), "unions", "never"),
    Mutant(next_state, "_clash", _always(False), "unions"),
    Mutant(next_state, "_agree", _always(True), "unions", "always"),
    Mutant(next_state, "_agree", _always(False), "numbers", "never"),
    Mutant(next_state, "_put", _identity(0), "rest"),
    Mutant(next_state, "_at_key", _operand(7, lambda hit: True), "mixed"),
    Mutant(next_state, "_leaf", _operand(3, lambda hit: True), "sequences"),
    Mutant(next_state, "_changed_set", _operand(1, _instead(_SIGN)), "subsets"),
    Mutant(next_state, "_changed_set", _operand(3, lambda condition: True), "mixed", "always"),
    Mutant(next_state, "_changed_bag", _operand(1, _instead(_SIGN)), "bags"),
    Mutant(next_state, "_changed_bag", _operand(3, lambda condition: True), "around", "always"),
    Mutant(next_state, "_check_write", _nothing, "rest"),
    Mutant(next_state, "_leaves", _result(_without_last), "rest"),
    Mutant(next_state, "_check_value", _attribute(2, "operator", lambda operator: ":="), "rest"),
    # Folds and shared calls
    Mutant(folds, "_elements", _result(_without_last), "folds", "without the last"),
    Mutant(folds, "_elements", _result(lambda listed: listed[::-1]), "folds", "backwards"),
    Mutant(folds, "_checked", lambda _: lambda term, part, frame: frame.value(part), "folds"),
    Mutant(shared_calls, "_identity", _always(0), "shared"),
    Mutant(shared_calls, "call_shared", _operand(1, lambda frame: frame.apart()), "shared"),
    # Steps
    Mutant(system, "_begins", _always(True), "rest"),
    Mutant(system, "_in_domain", _always(True), "mixed"),
    Mutant(system.System, "lines", _operand(1, _only_first), "around"),
    Mutant(system, "_header_alternatives", _result(_not_in_domain), "subsets", "all of the type"),
    Mutant(system, "_header_alternatives", _result(_without_last), "rest", "without the last"),
    Mutant(system, "plus", _identity(0), "rest", "faults are not counted"),
]
