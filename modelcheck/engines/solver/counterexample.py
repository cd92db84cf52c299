"""Searches finite instances for counterexamples to induction, the smallest first.

The solver's own model of a quantified formula is hard to read, and the search for one may not end.
In a finite instance everything is a finite table, so a counterexample is either found or ruled out,
and the explicit search can examine it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from itertools import chain, islice, product
from math import inf
from typing import Any

import z3
from attrs import evolve, field

from modelcheck.core.model.integers import needs_window
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, Goal, Instances, Proof
from modelcheck.core.model.terms import Term
from modelcheck.core.model.types import Type
from modelcheck.core.model.values import State, Value
from modelcheck.core.results.query_subject import InductiveStep
from modelcheck.engines.solver.formulas.algebra import total
from modelcheck.engines.solver.formulas.decode import Decoder
from modelcheck.engines.solver.formulas.symbols import Sym, Unsupported
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.induction import Induction, Situation
from modelcheck.engines.solver.instances import (
    leaves,
    lightest,
    nearest_sizes,
    searchable,
    sizes_for_axioms,
    unwritten_entries,
    weight,
    with_capacities,
)
from modelcheck.engines.solver.options import Z3_UNITS, ProofOptions
from modelcheck.engines.solver.query import Query
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.stopping import OutOfTime, WorkLimit

SMALL = 2
"""The size up to which instances take negligible time."""

LARGEST = 3
"""Sorts and numbers are tried up to this size together."""

LARGER_CAPACITIES = (
    {"range": 16, "capacity": 7},
    {"range": 1024, "capacity": 15},
    {"range": 65_536, "capacity": 63},
)
"""For the types without bounds, if the smallest bounds leave no counterexample."""

_ALONE = 4
"""The size tried for one number alone, or for sorts with small numbers (2 of 4 is no majority)."""

_MOST_SCALARS = 100
"""An instance whose states have more scalars takes seconds to encode. Once it has had a
counterexample, it is tried first, and no smaller instances are encoded to shrink one."""

_SHRINKING_WORK = 500_000
"""Z3's work limit for each attempt to make a counterexample smaller."""

BRIEF_WORK = 150_000
FULL_WORK = 1_000_000
"""Amounts of work on finite instances, in the units of `WorkLimit`: about 3 and 20 seconds."""


@frozen
class Example:
    """A counterexample to induction in a finite instance of a proof.

    sizes   the sizes and values of the generalised sorts and parameters
    proof   the instance
    states  consecutive states, up to the one that violates the conjunct or starts the violating
            step
    initial  whether the first of them is an initial state, so that they are a run
    action  the action whose step violates the conjunct; None if the last state violates it
    """

    sizes: tuple[tuple[str, int], ...]
    proof: Proof
    name: str
    conjunct: int
    states: tuple[State, ...]
    initial: bool
    action: str | None = None
    arguments: tuple[Value, ...] = ()
    after: State | None = None


def sizable(proof: Proof) -> tuple[str, ...]:
    """Return the generalised sorts and scalar parameters, to which an instance gives values.

    Open sets and maps are left out, because they are variables of the model.
    """
    fixed = {proof.model.variables[position].name for position in proof.fixed}
    return tuple(name for name in proof.general if name not in fixed)


def scopes(
    proof: Proof,
    instances: Instances,
    largest: int | None = None,
    also: Iterable[Mapping[str, int]] = (),
) -> Iterator[tuple[dict[str, int], Proof]]:
    """Yield small searchable instances of a proof with their sizes, the smallest first.

    They have equal sizes, sizes that differ, and the sizes of the file's checks. Sizes that the
    axioms rule out are replaced by the nearest allowed ones.

    largest  the maximum of any size before that replacement; None for all that are worth trying
    also     more sizes to try
    """
    return _searchable(proof, instances, _wanted(proof, largest, also))


def extreme_scopes(proof: Proof, instances: Instances) -> Iterator[tuple[dict[str, int], Proof]]:
    """Yield the first and the last of the `SMALL` scopes for each setting of the Booleans.

    The instances between them are not built, which takes a second each for a large model.
    """
    by_truths: dict[tuple[int, ...], list[dict[str, int]]] = {}
    for sizes in _wanted(proof, SMALL):
        by_truths.setdefault(tuple(sizes[name] for name in proof.truths), []).append(sizes)
    seen = []
    for alike in by_truths.values():
        for wanted in (alike, reversed(alike)):
            for sizes, instance in islice(_searchable(proof, instances, wanted), 1):
                if sizes not in seen:
                    seen.append(sizes)
                    yield sizes, instance


def _searchable(
    proof: Proof, instances: Instances, wanted: Iterable[Mapping[str, int]]
) -> Iterator[tuple[dict[str, int], Proof]]:
    for sizes, instance in _sized(proof, instances, wanted):
        if (ready := searchable(instance)) is not None:
            yield sizes, ready


def _wanted(
    proof: Proof, largest: int | None = None, also: Iterable[Mapping[str, int]] = ()
) -> list[dict[str, int]]:
    """List the sizes to try, the smallest first, each with all values of the Boolean parameters."""
    names = [name for name in sizable(proof) if name not in proof.truths]
    numbers = [name for name in names if name not in proof.sorts]

    def even(members: int, number: int) -> dict[str, int]:
        return {name: members if name in proof.sorts else number for name in names}

    sizes = [even(size, size) for size in range(1, LARGEST + 1)]
    sizes += [even(SMALL, 1), even(LARGEST, 1), even(_ALONE, 1), even(_ALONE, SMALL)]
    sizes += [even(SMALL, SMALL) | {name: LARGEST} for name in proof.sorts]
    sizes += [even(SMALL, rest) | {name: _ALONE} for name in numbers for rest in (1, SMALL)]
    sizes += [
        {n: given_sizes.get(n, SMALL) for n in names}
        for given_sizes in (*map(dict, proof.checked), *also)
    ]
    return [
        candidate | dict(zip(proof.truths, truths, strict=True))
        for candidate in sorted(
            sizes,
            key=lambda candidate: (sum(candidate.values()), *sorted(candidate.values())[::-1]),
        )
        if largest is None or max(candidate.values(), default=0) <= largest
        for truths in product((1, 0), repeat=len(proof.truths))
    ]


def _sized(
    proof: Proof, instances: Instances, wanted: Iterable[Mapping[str, int]]
) -> Iterator[tuple[dict[str, int], Proof]]:
    """Yield each wanted instance once, with all values of its open sets and maps."""
    seen: list[Mapping[str, int]] = []
    for wanted_sizes in wanted:
        if wanted_sizes in seen:
            continue
        sizes = wanted_sizes
        # Axioms about open sets and maps (`fixed`) are not evaluated when an instance is built, so
        # they may rule out sizes that `instances` accepts.
        if instances(wanted_sizes) is None or (proof.fixed and proof.axioms):
            sizes = sizes_for_axioms(proof, wanted_sizes)
        if sizes not in seen and (instance := instances(sizes)) is not None:
            yield dict(sizes), instance
        seen += [wanted_sizes, sizes]


@define(eq=False)
class Examples:
    """Finds the smallest counterexamples to the queries of one induction for any size.

    Each finite instance is encoded once for all queries.

    slots  if given, large sets and bags hold at most so many elements. That is faster, but a
           counterexample may be missed or be spurious
    examined     the queries for which some instance was encoded, and gave no counterexample
    inductive_at  for a query, the sizes of the instances in which it is proved
    unsupported  for a query that some instance could not encode or decode, the reason
    """

    induction: Induction
    instances: Instances
    slots: int | None = None
    examined: set[Query] = field(factory=set, init=False)
    inductive_at: dict[Query, list[Mapping[str, int]]] = field(factory=dict, init=False)
    unsupported: dict[Query, str] = field(factory=dict, init=False)
    _finite: dict[int, Induction] = field(factory=dict, init=False)
    """By the `id` of the instance, which the value keeps alive."""
    _large: list[tuple[dict[str, int], Proof]] = field(factory=list, init=False)
    """The instances with more than `_MOST_SCALARS` that have had a counterexample."""
    _tried: set[tuple[Query, int]] = field(factory=set, init=False)
    _work_left: float = field(default=inf, init=False)
    """That of the current call of `small` or `find`."""

    def small(self, query: Query, options: ProofOptions, work: float = inf) -> Example | None:
        """Find a counterexample in the instances up to the size `SMALL`, as `find` does."""
        proof = self.induction.proof
        candidates = _sized(proof, self.instances, _wanted(proof, SMALL))
        self._work_left = work
        return self._first(query, candidates, options)

    def find(self, query: Query, options: ProofOptions, work: float = inf) -> Example | None:
        """Find a counterexample in any instance that is worth trying, or None.

        work  after so much, in the units of `WorkLimit`, no further instance is tried
        """
        proof = self.induction.proof
        self._work_left = work

        def wanted() -> Iterator[Mapping[str, int]]:
            yield from _wanted(proof, SMALL)
            if self._work_left > 0 and (own := solvers_sizes(proof, query, options)):
                yield own
            yield from _wanted(proof)

        def candidates() -> Iterator[tuple[dict[str, int], Proof]]:
            truncated = []
            for sizes, instance in _sized(proof, self.instances, wanted()):
                yield sizes, instance
                # It bounds types that the proof leaves unbounded, which may hide a counterexample.
                if instance.capacities:
                    truncated.append((sizes, instance))
            for least in LARGER_CAPACITIES:
                for sizes, instance in truncated[:LARGEST]:
                    yield sizes, with_capacities(instance, least)

        return self._first(query, candidates(), options)

    def finite_queries(
        self,
        query: Query,
        wanted: Iterable[Mapping[str, int]] | None,
        options: ProofOptions,
        work: float,
    ) -> Iterator[tuple[dict[str, int], tuple[Term, ...], Query]]:
        """Yield the sizes, `assumed_conjuncts` and query of each instance while the work lasts.

        wanted  the sizes to try; None for all that are worth trying
        """
        proof = self.induction.proof
        self._work_left = work
        for sizes, instance in _sized(proof, self.instances, wanted or _wanted(proof)):
            if self._work_left <= 0 or options.deadline.has_expired:
                return
            if (situation := self._situation(instance, query, options)) is not None:
                yield sizes, self._finite[id(instance)].assumed_conjuncts, situation.query

    def note_inductive(self, query: Query, sizes: Mapping[str, int]) -> None:
        """Record that the solver has proved a query in the instance that has these sizes."""
        model = self.induction.proof.model
        # A query about a window says nothing of the states and steps that leave it.
        if not needs_window((model.actions, model.properties)):
            self.inductive_at.setdefault(query, []).append(sizes)

    def _first(
        self,
        query: Query,
        candidates: Iterable[tuple[dict[str, int], Proof]],
        options: ProofOptions,
    ) -> Example | None:
        """Return a counterexample from the first instance that has one, or None."""
        for sizes, instance in chain(tuple(self._large), candidates):
            if self._work_left <= 0 or options.deadline.has_expired:
                break
            if (found := self._in_instance(sizes, instance, query, options)) is not None:
                found = found if self._large else self._smaller(found, query, options)
                # Open sets and maps are cut down to few enough values for a search. Those of the
                # given state are kept, so some always remain.
                ready = searchable(found.proof, found.states[0])
                assert ready is not None
                return evolve(found, proof=ready)
        return None

    def _smaller(self, found: Example, query: Query, options: ProofOptions) -> Example:
        """Shrink a counterexample by lowering each of its sizes in turn."""
        for name, size in found.sizes:
            for fewer in range(1, min(size, _ALONE + 1)):  # empty for a Boolean parameter
                sizes = {**dict(found.sizes), name: fewer}
                instance = None if options.deadline.has_expired else self.instances(sizes)
                if instance and (again := self._in_instance(sizes, instance, query, options)):
                    found = again
                    break
        return found

    def _in_instance(
        self, sizes: Mapping[str, int], instance: Proof, query: Query, options: ProofOptions
    ) -> Example | None:
        """Ask a query again in one finite instance, and decode a small counterexample.

        None proves nothing: it is also the result if the query was tried there before, if the
        instance cannot be encoded, or if a limit is reached.
        """
        if (query, id(instance)) in self._tried:
            return None
        self._tried.add((query, id(instance)))
        if (situation := self._situation(instance, query, options)) is None:
            return None
        with self._attempt(query):
            solver = Incremental(options)
            unwritten = unwritten_entries(instance.model, situation.states[0])
            solution = smallest(situation.query, situation.states, solver, unwritten)
            self._work_left -= solver.work_done / Z3_UNITS
            if solution is not None:
                is_large = len(list(leaves(situation.states[0]))) > _MOST_SCALARS
                if is_large and not any(i is instance for _, i in self._large):
                    self._large.append((dict(sizes), instance))
                return _decoded(sizes, instance, situation, Decoder(solution))
            self.examined.add(query)
            if solver.status == z3.unsat:
                self.note_inductive(query, sizes)
        return None

    def _situation(self, instance: Proof, query: Query, options: ProofOptions) -> Situation | None:
        """Build a query again for a finite instance; None if that fails, or if it is trivial."""
        if id(instance) not in self._finite:
            self._finite[id(instance)] = _finite_induction(self.induction, instance, self.slots)
        induction = self._finite.pop(id(instance))  # it is not kept if its encoding is cut off
        allowed = (options.finite_work or FULL_WORK * Z3_UNITS) // Z3_UNITS
        # Building the query gets as much work and time as answering it.
        limit = WorkLimit(options.deadline.within(options.seconds).is_over, allowed)
        situation = None
        with self._attempt(query), limit.applied():
            situation = induction.situation_of(query.about, query.name, query.conjunct)
            self._finite[id(instance)] = induction
            if situation is None:
                self.examined.add(query)
        self._work_left -= allowed - limit.work
        return situation

    @contextmanager
    def _attempt(self, query: Query) -> Iterator[None]:
        """Open a block that ends at a limit, or at a construct that the instance cannot encode."""
        try:
            with suppress(OutOfTime):
                yield
        except Unsupported as unsupported:
            self.unsupported.setdefault(query, unsupported.reason)


def solvers_sizes(proof: Proof, query: Query, options: ProofOptions) -> dict[str, int] | None:
    """Return small sizes at which the solver can satisfy a query about any size, or None."""
    if not sizable(proof):
        return None
    return nearest_sizes(proof, query.assertions, _wanted(proof, 1)[0], options)


def _finite_induction(general: Induction, instance: Proof, slots: int | None) -> Induction:
    """Return an induction with its goals and lemmas taken from a finite instance."""

    def in_instance(goals: Iterable[Goal]) -> tuple[Any, ...]:
        return tuple(
            goal if goal == NO_RUNTIME_ERRORS else instance.model.property(goal.name)
            for goal in goals
        )

    step = general.proof_step
    step = evolve(step, goals=in_instance(step.goals), lemmas=in_instance(step.lemmas))
    return Induction(instance, step, in_instance(general.known), strict=True, slots=slots)


def _decoded(
    sizes: Mapping[str, int], instance: Proof, situation: Situation, decoder: Decoder
) -> Example:
    """Read the states from the solver's model, and the violating step if the query has one."""
    query = situation.query
    model = instance.model
    states = tuple(decoder.state(model, state) for state in situation.states)
    initial = not isinstance(query.about, InductiveStep)
    found = Example(tuple(sizes.items()), instance, query.name, query.conjunct, states, initial)
    for condition, step in situation.ends:
        if decoder.truth(condition):
            if query.name == NO_RUNTIME_ERRORS.name:  # it may fail before all arguments are chosen
                return evolve(found, action=step.action.name)
            types: list[Type] = [binder.type for binder in step.action.binders]
            arguments = tuple(
                decoder.value(t, a) for t, a in zip(types, step.arguments, strict=True)
            )
            after = decoder.state(model, step.after)
            return evolve(found, action=step.action.name, arguments=arguments, after=after)
    return found


def smallest(
    query: Query, states: Sequence[Sequence[Sym]], solver: Incremental, wishes: Iterable[Any] = ()
) -> z3.ModelRef | None:
    """Find a solver model of the query with few elements and small numbers, or None.

    To minimise the sum of all scalars of a state takes the solver many seconds. So those that are
    in no unsat core are simply set to zero, and only the sum of the others is minimised.

    solver  a new one
    wishes  formulas that the model should satisfy, as far as it can, before it is made small
    """
    solver.add(*query.assertions)
    if solver.check() != z3.sat:
        return None
    first = solver.model()
    solver.limit_work(_SHRINKING_WORK)
    for wish in wishes:
        if solver.check(wish) == z3.sat:
            solver.add(wish)
    scalars = [leaf for state in states for leaf in leaves(state)]
    zeros = [(scalar, z3.Not(scalar) if z3.is_bool(scalar) else scalar == 0) for scalar in scalars]
    needed = []
    while solver.check(*(zero for _, zero in zeros)) == z3.unsat:
        core = {zero.get_id() for zero in solver.core()}
        needed += [scalar for scalar, zero in zeros if zero.get_id() in core]
        zeros = [(scalar, zero) for scalar, zero in zeros if zero.get_id() not in core]
    solver.add(*(zero for _, zero in zeros))
    solution = lightest(solver, total(map(weight, needed)))
    return first if solution is None else solution
