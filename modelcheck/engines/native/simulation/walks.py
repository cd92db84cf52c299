"""Compiles a model for random runs, together with the liveness claims that the runs check."""

from __future__ import annotations

import math
from collections.abc import Callable
from functools import partial

from attrs import evolve, field

from modelcheck.core.model.model import Liveness, Model
from modelcheck.engines.native.graph.claims import BoundObligation, Choices, claims_of
from modelcheck.engines.native.kernel_config import KernelConfig
from modelcheck.engines.native.lower.claims import Predicate, lower_walks
from modelcheck.engines.native.lower.program import Program
from modelcheck.engines.native.search.initial import Combinations, InitialTables
from modelcheck.engines.native.search.prepare import AT_ONCE, combinations, config_of
from modelcheck.engines.native.tier_up import TieredCode
from modelcheck.support.lazy_attrs import frozen


@frozen(eq=False)
class Walks:
    """A model compiled for random runs, with its candidate initial states.

    claims      the liveness claims that runs check, by the position of their property in the model.
                That is also the event that reports their violation
    predicates  the state predicates that the claims refer to
    code        all its versions make the same runs
    tables      the kernel's tables of initial values; None if some variable has none
    """

    program: Program
    config: KernelConfig
    claims: dict[int, tuple[BoundObligation, ...]]
    predicates: tuple[Predicate, ...]
    combinations: Combinations = field(repr=False)
    tables: InitialTables | None = field(repr=False)
    code: TieredCode = field(repr=False)

    @property
    def total(self) -> int:
        """The number of candidate initial states, before `init` filters them."""
        return math.prod(len(choice.values) for choice in self.combinations.choices)


def _any_property(name: str) -> bool:
    return True


def compile_walks(
    model: Model, choices: Choices | None = None, is_wanted: Callable[[str], bool] = _any_property
) -> Walks:
    """Compile a model for random runs, without optimisation. Raises Unsupported, OutOfMemory.

    choices  if given, the runs check the liveness properties whose names `is_wanted` accepts
    """
    predicates: list[Predicate] = []
    claims = {
        number: claims_of(prop, choices, predicates)
        for number, prop in enumerate(model.properties)
        if choices is not None and isinstance(prop, Liveness) and is_wanted(prop.name)
    }
    write = partial(lower_walks, model, tuple(predicates))
    program = write(AT_ONCE)
    config = evolve(config_of(program), actions=len(model.actions) + model.limit_counts)
    code = TieredCode("walk", config, program.module, write)
    first = combinations(program, code.native)
    empty = any(not choice.values for choice in first.choices)
    tables = None if empty else InitialTables(first, config, 0)
    return Walks(program, config, claims, tuple(predicates), first, tables, code)
