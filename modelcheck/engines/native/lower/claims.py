"""Generates the code for liveness checking: state predicates, and steps that report fairness.

The predicates are the goals and premises of liveness properties. Each is compiled for fixed values
of its bound names, so a property about every one of three nodes has three goals.

The arguments of a fairness instance, in whole words, are its *key*. Each step tells the kernel
which instance it takes, and the kernel labels the edge with the action and the key.
"""

from __future__ import annotations

from collections.abc import Container, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any, TypeAlias

from attrs import evolve, field

from modelcheck.core.model import values as core
from modelcheck.core.model.model import Invariant, Model, Reachable, Refinement
from modelcheck.core.model.terms import And
from modelcheck.core.model.types import NOTHING, Bag, Int, Map, Option, Range, Seq, Set, Type
from modelcheck.engines.native.kernel.abi import C
from modelcheck.engines.native.layout import Entry, StateLayout, layout_of
from modelcheck.engines.native.lower.bits import constant_value
from modelcheck.engines.native.lower.context import Context, SearchSteps
from modelcheck.engines.native.lower.mapping import abstract_of, map_function
from modelcheck.engines.native.lower.member_keys import symmetry_functions
from modelcheck.engines.native.lower.program import (
    Program,
    check_property,
    context_of,
    write_program,
)
from modelcheck.engines.native.lower.renaming import rename_instance_function
from modelcheck.engines.native.lower.scope import Scope, Value, Word
from modelcheck.engines.native.lower.steps import instance_words
from modelcheck.engines.native.lower.target import Target
from modelcheck.engines.native.symmetry import NO_SYMMETRY, Symmetry
from modelcheck.support.lazy_attrs import frozen

Names: TypeAlias = Mapping[str, tuple[Type, core.Value]]
"""The type and constant value of each bound name."""


@frozen(eq=False)
class Predicate:
    """A state predicate to compile for liveness checking, with values for its bound names.

    invariant  the predicate as an invariant: violated where it is false, undefined where it is
    names      the values of the names that are bound around it
    through    if given, the predicate is evaluated in this refinement's abstract state
    """

    invariant: Invariant
    names: Names = field(factory=dict)
    through: Refinement | None = None


def key_words(model: Model) -> int:
    """Return the largest number of words in the arguments of any fairness instance."""
    return max((instance_words(action) for action in model.actions), default=0)


def lower_claims(
    model: Model,
    predicates: Sequence[Predicate],
    level: int,
    symmetry: Symmetry = NO_SYMMETRY,
    *,
    fair: bool = False,
    detailed: bool = False,
    search_steps: SearchSteps | None = None,
) -> Program:
    """Lower a model to LLVM IR, with the predicates appended to its properties as invariants.

    fair          make each step call `@fair`; see `kernel/edges.h`
    search_steps  the compiled steps of a search of the model, to call instead of new ones

    Raises Unsupported.
    """
    invariants = tuple(predicate.invariant for predicate in predicates)
    model = evolve(model, properties=(*model.properties, *invariants))
    target = Target(level=level, symmetry=symmetry, detailed=detailed, fair=fair)
    c = context_of(model, target, search_steps)
    known = len(c.model.properties) - len(predicates)
    if fair:
        rename_instance_function(c)
    maps: dict[Refinement, tuple[StateLayout, str]] = {}
    for through in dict.fromkeys(
        predicate.through for predicate in predicates if predicate.through
    ):
        maps[through] = layout_of(abstract_of(through)), f"@map.{len(maps)}"
        map_function(c, through, *maps[through])

    def write_check(c: Context, number: int, prop: Invariant | Reachable) -> None:
        if number < known:
            check_property(c, number, prop)
            return
        predicate = predicates[number - known]
        names = {name: _constant(c, *typed) for name, typed in predicate.names.items()}
        if predicate.through:
            with _mapped(c, *maps[predicate.through]) as abstract_state:
                check_property(c, number, prop, abstract_state, names)
        else:
            check_property(c, number, prop, "%s", names)

    return write_program(c, write_check)


def lower_walks(model: Model, predicates: Sequence[Predicate], level: int) -> Program:
    """Lower a model to LLVM IR for random runs: see `kernel/walk.c`. Raises Unsupported.

    The predicates are not properties, and report no event. They get a function of their own,
    `@evaluate_predicates(ptr s, ptr truths)`, which writes one byte for each.
    """
    c = context_of(model, Target(level=level, walks=True, fair=bool(predicates)))
    return _with_predicates(c, predicates)


def lower_bounded(
    model: Model,
    predicates: Sequence[Predicate],
    symmetry: Symmetry,
    messages: Container[int],
    level: int,
) -> Program:
    """Lower a model like `lower_walks`, with the symmetry of its cores: see `kernel/bounded.c`.

    messages  the positions of the variables that are no part of a core
    """
    c = context_of(model, Target(level=level, walks=True, fair=True, symmetry=symmetry))
    program = _with_predicates(c, predicates)
    if symmetry:
        nothing = Entry("", NOTHING, 0, 0, None)
        entries = (nothing if at in messages else e for at, e in enumerate(c.layout.entries))
        with c.using_layout(evolve(c.layout, entries=tuple(entries))):
            symmetry_functions(c)
    return program


def _with_predicates(c: Context, predicates: Sequence[Predicate]) -> Program:
    program = write_program(c)
    f = c.begin_function("void @evaluate_predicates(ptr noalias readonly %s, ptr %truths)")
    for number, predicate in enumerate(predicates):
        _write_truth(c, predicate, f.byte("%truths", number))
    f.ret()
    c.module.add(f)
    return program


def _write_truth(c: Context, predicate: Predicate, place: str) -> None:
    """Emit code that stores at `place` whether a predicate is true, false or undefined."""
    f = c.f
    labels = {truth: f.label("truth") for truth in (C.IS_TRUE, C.IS_FALSE, C.IS_UNDEFINED)}
    end = f.label("evaluated")
    names = {name: _constant(c, *typed) for name, typed in predicate.names.items()}
    scope = Scope("%s", names, lambda site, shown: c.f.jump(labels[C.IS_UNDEFINED]))
    c.branch_on(c, And(predicate.invariant.parts), scope, labels[C.IS_TRUE], labels[C.IS_FALSE])
    for truth, label in labels.items():
        f.begin(label)
        f.line(f"store i8 {truth}, ptr {place}, align 1")
        f.jump(end)
    f.begin(end)


@contextmanager
def _mapped(c: Context, layout: StateLayout, function: str) -> Iterator[str]:
    """Emit the mapping to the abstract state, and yield a pointer to that state.

    If the mapping fails, the block's code is skipped. The refinement check reports the failure.
    """
    f = c.f
    state = f.alloca(layout.words + 1, "mapped")
    f.store(0, f.word(state, layout.words))
    end = f.label("no.state")
    f.leave_unless(f.icmp("eq", f.value(f"call i64 {function}(ptr %s, ptr {state})"), 0), end)
    with c.using_layout(layout):
        yield state
    f.begin(end)


def _constant(c: Context, type_: Type, value: core.Value) -> Value:
    if isinstance(type_, Int | Range):
        assert isinstance(value, int)
        return Word(type_, value)
    return constant_value(c, _bounded(type_, [value]), value)


def _bounded(type_: Type, values: Sequence[Any]) -> Type:
    """Bound the type's collections to fit `values`. An unbounded set needs a bit per element."""
    match type_:
        case Set(element, bound) | Bag(element, bound) | Seq(element, bound):
            inner = _bounded(element, [item for collection in values for item in collection])
            return type(type_)(inner, bound or max(map(len, values), default=0))
        case Option(item):
            return Option(_bounded(item, [option[0] for option in values if option]))
        case Map(key, value):
            return Map(key, _bounded(value, [item for map_ in values for item in map_]))
        case _:
            return type_
