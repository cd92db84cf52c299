"""Compiles a model for random runs, together with the liveness claims that the runs check."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable
from functools import partial

from attrs import Factory, evolve, field

from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Liveness, Model
from modelcheck.native.graph.claims import BoundObligation, Choices, claims_of
from modelcheck.native.lower.claims import Predicate, lower_walks
from modelcheck.native.lower.program import Program
from modelcheck.native.search.initial import Combinations, InitialTables
from modelcheck.native.search.prepare import AT_ONCE, combinations, shape_of
from modelcheck.native.shape import Shape
from modelcheck.native.tier_up import TieredCode


@frozen(eq=False)
class Claims:
    """The liveness claims that random runs check, and the state predicates that they refer to.

    of_property  the claims of each property, by its position in the model
    """

    of_property: dict[int, tuple[BoundObligation, ...]] = Factory(dict)
    predicates: tuple[Predicate, ...] = ()


def liveness_claims(model: Model, choices: Choices, is_wanted: Callable[[str], bool]) -> Claims:
    """Instantiate those liveness properties of a model whose names `is_wanted` accepts."""
    predicates: list[Predicate] = []
    of_property = {
        number: claims_of(each.name, each.obligations, partial(choices, model=model), predicates)
        for number, each in enumerate(model.properties)
        if isinstance(each, Liveness) and is_wanted(each.name)
    }
    return Claims(of_property, tuple(predicates))


@frozen(eq=False)
class Walks:
    """A model compiled for random runs, with its candidate initial states.

    code    all its versions make the same runs
    tables  the kernel's tables of initial values; None if some variable has none
    """

    program: Program
    shape: Shape
    claims: Claims
    combinations: Combinations = field(repr=False)
    tables: InitialTables | None = field(repr=False)
    code: TieredCode = field(repr=False)

    @property
    def total(self) -> int:
        """The number of candidate initial states, before `init` filters them."""
        return math.prod(len(choice.values) for choice in self.combinations.choices)

    def each_claim(self) -> Iterable[tuple[int, BoundObligation]]:
        """Yield each liveness claim with the event that reports its violation."""
        for event, claims in self.claims.of_property.items():
            yield from ((event, claim) for claim in claims)


def compile_walks(model: Model, claims: Claims | None = None) -> Walks:
    """Compile a model for random runs, without optimisation. Raises Unsupported, OutOfMemory."""
    claims = claims or Claims()
    write = partial(lower_walks, model, claims.predicates)
    program = write(AT_ONCE)
    shape = evolve(shape_of(program), actions=len(model.actions) + model.limit_counts)
    code = TieredCode("walk", shape, program.module, write)
    first = combinations(program, code.native)
    empty = any(not choice.values for choice in first.choices)
    tables = None if empty else InitialTables(first, shape, 0)
    return Walks(program, shape, claims, first, tables, code)
