"""Uses the solver to choose finite instances of a proof: sizes, numbers, open sets and maps.

No verdict rests on these choices. They only determine where to look for counterexamples. But every
proof trusts `allowed_state` and `size_formula`, which its queries assume.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from math import prod
from random import Random
from typing import Any

import z3
from attrs import evolve

from modelcheck.core.model.constant import constant
from modelcheck.core.model.model import Initial, Model
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.size_conditions import SizeCondition
from modelcheck.core.model.terms import SetOf, Values
from modelcheck.core.model.types import Map, Set, Type
from modelcheck.core.model.values import State, Value, cardinality
from modelcheck.engines.solver.formulas.algebra import TRUTH, Expr, at_most, choose, negated, total
from modelcheck.engines.solver.formulas.decode import Decoder
from modelcheck.engines.solver.formulas.names import fresh
from modelcheck.engines.solver.formulas.scalars import open_sort, parameter, size_of_sort, value_of
from modelcheck.engines.solver.formulas.symbols import (
    Entries,
    Slots,
    Sym,
    Tagged,
    Unordered,
    Unsupported,
    is_small,
    lift,
    same,
)
from modelcheck.engines.solver.formulas.system import System
from modelcheck.engines.solver.formulas.unknowns import typed
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.options import ProofOptions, enclosing_limits

_MOST_COMBINATIONS = 4096
"""The most combinations of values of open sets and maps that a search may enumerate."""

_SAMPLES = 8
"""The number of samples that the solver builds if there are more combinations."""

_MOST_MEMBERS = 8

_WORK = 2_000_000
"""Z3's work limit for a query, about a second. A time limit would let the load of the machine
choose the instance that is shown."""


def sizes_for_axioms(proof: Proof, wanted: Mapping[str, int]) -> Mapping[str, int]:
    """Return the sizes nearest to `wanted` that the axioms and the parameters' types allow.

    No sort gets smaller. If the solver finds none, the result is `wanted`.
    """
    try:
        assertions = _axioms(System(proof.model, strict=False), proof)[1]
    except Unsupported:
        return wanted
    for name in proof.sorts:
        if wanted[name] > 1:
            assertions.append(z3.Distinct(*_members(name, wanted[name])))
    assertions += [parameter(name, TRUTH) == bool(wanted[name]) for name in proof.truths]
    return nearest_sizes(proof, assertions, wanted, enclosing_limits()) or wanted


def nearest_sizes(
    proof: Proof, assertions: Sequence[Expr], wanted: Mapping[str, int], options: ProofOptions
) -> dict[str, int] | None:
    """Find sizes and values near `wanted` that satisfy the assertions; None if none is found.

    First each sort is made as small as it can be, from its wanted size on; then the numbers are
    brought near their wanted values.
    """
    solver = Incremental(evolve(options, work=_WORK))
    numbers = {number.name: value_of(number) for number in proof.numbers}
    inside = (typed(number.type, numbers[number.name]) for number in proof.numbers)
    solver.add(*assertions, *inside)
    sizes = dict(wanted)
    for name in proof.sorts:
        for size in range(wanted[name], _MOST_MEMBERS + 1):
            # Say that the sort has at most `size` members: any one equals one of these.
            any_, *members = _members(name, size + 1)
            is_among = z3.ForAll([any_], z3.Or([any_ == member for member in members]))
            has_size = fresh(TRUTH, "has size")
            solver.add(z3.Implies(has_size, z3.And(is_among, size_of_sort(name) == size)))
            if (status := solver.check(has_size)) == z3.unknown:
                return None
            solver.add(has_size == (status == z3.sat))
            if status == z3.sat:
                sizes[name] = size
                break
        else:
            return None
    solution = lightest(solver, total(weight(numbers[n] - wanted[n]) for n in numbers))
    if solution is None:
        return None
    decoder = Decoder(solution)
    sizes |= {name: int(decoder.truth(parameter(name, TRUTH))) for name in proof.truths}
    return sizes | {name: decoder.number(number) for name, number in numbers.items()}


def _members(sort: str, count: int) -> list[Any]:
    return [fresh(open_sort(sort), "member") for _ in range(count)]


def _axioms(system: System, proof: Proof) -> tuple[list[Sym], list[Expr]]:
    """Create a symbolic state, and the assertions of its types and the axioms."""
    state = system.state("s")
    return state, [*allowed_state(system, proof, state), *system.space.facts()]


def allowed_state(system: System, proof: Proof, state: Sequence[Sym]) -> list[Expr]:
    """The conditions that every state of every instance meets: its types, and the axioms."""
    parameters = [typed(number.type, value_of(number)) for number in proof.numbers]
    parameters += map(size_formula, proof.nonempty_ranges)
    typed_state = system.typed(state)
    axioms = [system.holds(axiom.parts, state, assumed=True) for axiom in proof.axioms]
    return [typed_state, *axioms, *(c for c in parameters if c is not True)]


def size_formula(condition: SizeCondition) -> Expr:
    """Build the formula of a condition on the open parameters. Raises Unsupported."""
    return at_most(value_of(condition.low), value_of(condition.high))


def searchable(instance: Proof, state: State | None = None) -> Proof | None:
    """Restrict an instance's open sets and maps to few enough values for an explicit search.

    If they have too many values, the result is marked `sampled`. They then keep some values that
    the solver builds to satisfy the axioms, and those in `state`. Return None if there are no such
    values.
    """
    model = instance.model
    types = [model.variables[position].type for position in instance.fixed]
    if prod(map(cardinality, types)) <= _MOST_COMBINATIONS:
        return instance
    try:
        samples = _samples(instance)
    except Unsupported:
        samples = []
    if state is not None:
        samples.insert(0, tuple(state[position] for position in instance.fixed))
    if not samples:
        return None
    while len(samples) ** len(types) > _MOST_COMBINATIONS:
        samples.pop()
    # The axioms are lines of `init`: they sort out combinations that do not fit.
    initial = list(model.initial)
    for i, (position, type_) in enumerate(zip(instance.fixed, types, strict=True)):
        values = tuple(constant(type_, v) for v in dict.fromkeys(sample[i] for sample in samples))
        initial[position] = Initial(choice=Values(SetOf(values, type=Set(type_))))
    return evolve(instance, model=evolve(model, initial=tuple(initial)), sampled=True)


def with_capacities(instance: Proof, least: Mapping[str, int]) -> Proof:
    """Return the proof instance with its inferred bounds enlarged; unchanged if it has none.

    least  the smallest size of each kind of bound, as in `model.capacities.SIZES`
    """
    sizes = {bound: max(size, least[bound.kind]) for bound, size in instance.capacities}
    if instance.resized is None or sizes == dict(instance.capacities):
        return instance
    larger = instance.resized(sizes)
    if larger is None:
        return instance
    # Open sets and maps keep the values that `searchable` has chosen for them.
    initial = list(larger.model.initial)
    for position in instance.fixed:
        initial[position] = instance.model.initial[position]
    model = evolve(larger.model, initial=tuple(initial))
    # With wider ranges, a set may have too many possible elements to be a bit set. It then has a
    # capacity that the smaller instance lacked, and that must be enlarged too.
    enlarged = evolve(larger, model=model, sampled=instance.sampled)
    has_new_bounds = not sizes.keys() >= dict(larger.capacities).keys()
    return with_capacities(enlarged, least) if has_new_bounds else enlarged


def _samples(instance: Proof) -> list[tuple[Value, ...]]:
    """Sample near-random values of the open sets and maps that occur in initial states."""
    system = System(instance.model)
    state, assertions = _axioms(system, instance)
    solver = Incremental(evolve(enclosing_limits(), work=_WORK))
    solver.add(*assertions, system.initial(state)[0])
    scalars = list(leaves([state[position] for position in instance.fixed]))
    random = Random(0)
    samples = []
    for _ in range(_SAMPLES):
        # Ask for a random value of each scalar, and give up wishes until the rest can be met.
        wishes = [_random_constraint(scalar, random) for scalar in scalars]
        while (status := solver.check(*wishes)) == z3.unsat and (core := solver.core()):
            unfit = {wish.get_id() for wish in random.sample(core, (len(core) + 1) // 2)}
            wishes = [wish for wish in wishes if wish.get_id() not in unfit]
        if status != z3.sat:
            break
        decoder = Decoder(solver.model())
        variables = instance.model.variables
        samples.append(tuple(decoder.value(variables[p].type, state[p]) for p in instance.fixed))
    return samples


def _random_constraint(scalar: Any, random: Random) -> Any:
    if z3.is_bool(scalar):
        return random.choice((scalar, negated(scalar)))
    return scalar == random.randrange(4)


def lightest(solver: Incremental, weight: Expr) -> z3.ModelRef | None:
    """Find a solver model that minimises `weight`, as its limits allow; None if none is found."""
    if solver.check() != z3.sat:
        return None
    solution = solver.model()
    lowest = 0
    while lowest < (limit := Decoder(solution).number(weight)):
        half = (lowest + limit) // 2
        if solver.check(weight <= half) == z3.sat:
            solution = solver.model()
        else:
            lowest = half + 1
    return solution


def weight(scalar: Any) -> Any:
    """Build the term for a scalar's magnitude: its absolute value, or 0 or 1 for a Boolean."""
    if z3.is_bool(scalar):
        return choose(scalar, 1, 0)
    return choose(scalar < 0, -scalar, scalar)


def unwritten_entries(model: Model, state: Sequence[Sym]) -> Iterator[Expr]:
    """Yield for each entry in a window of `int` keys the formula that it has its initial value."""

    def of_map(type_: Type, sym: Sym) -> Iterator[Expr]:
        if isinstance(type_, Map) and isinstance(sym, Entries) and is_small(type_.key):
            for entry in sym.table.values():
                if type_.elsewhere is not None:
                    yield same(entry, lift(type_.value, type_.elsewhere))
                yield from of_map(type_.value, entry)

    variables = (variable for variable in model.variables if variable.for_proofs)
    formulas = (f for v in variables for f in of_map(v.whole_type, state[v.position]))
    return (formula for formula in formulas if not isinstance(formula, bool))


def leaves(state: Sequence[Sym]) -> Iterator[Any]:
    """Yield the Z3 constants of which a symbolic state of a finite instance consists."""
    for sym in state:
        match sym:
            case Tagged(tag, variants):
                yield from leaves([tag])
                for fields in variants:
                    yield from leaves(fields or ())
            case Unordered(items=items, is_listed=True):
                for item in items or ():
                    yield from leaves(item)
            case Unordered() | Entries():
                yield from leaves(list(sym.table.values()))
            case Slots(_, length, slots):
                yield from leaves([length, *slots])
            case bool() | int():
                pass
            case _:
                yield sym
