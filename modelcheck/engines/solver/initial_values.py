"""Proves that the constant initial values fit their types, whatever the open parameters are.

A check rejects an instance in which one does not, so no run shows the problem. Without this
obligation `left: 0..3 = SEATS` would silently restrict a proof "for any SEATS" to at most 3.

Degenerate instances are excluded, such as `1..N` with N = 0, or `0..MAX = 1` with MAX = 0. The
verdict states the conditions that exclude them; see `engines/solver/assumed_sizes.py`.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress

from modelcheck.core.model.model import Initial
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, Proof
from modelcheck.core.model.size_conditions import SizeCondition
from modelcheck.core.model.subtypes import covers
from modelcheck.core.model.terms import Binder, Interval, Parameter, Subsets, Values
from modelcheck.core.model.types import INT, Bag, Seq, Set
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import dependencies
from modelcheck.core.results.query_subject import InitialValue
from modelcheck.engines.solver.formulas.algebra import Expr, equal
from modelcheck.engines.solver.formulas.bounds import check_bounds
from modelcheck.engines.solver.formulas.choices import alternatives
from modelcheck.engines.solver.formulas.frame import Frame
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.formulas.system import System, runtime_error
from modelcheck.engines.solver.instances import allowed_state, size_formula
from modelcheck.engines.solver.query import Query, build_query
from modelcheck.support.lazy_attrs import frozen


@frozen(eq=False)
class Misfit:
    """The assertions that the initial value of a variable is undefined or does not fit its type.

    parameters  the open numbers on which the value and the type depend
    """

    variable: Variable
    parameters: tuple[Parameter, ...]
    assertions: tuple[Expr, ...]

    def query(self, sizes: Iterable[SizeCondition]) -> Query:
        """Build the query whether that can happen at sizes that meet the given conditions."""
        assertions = list(self.assertions)
        for condition in sizes:
            with suppress(Unsupported):  # to assume less is sound
                assertions.append(size_formula(condition))
        return build_query(InitialValue(self.variable), NO_RUNTIME_ERRORS.name, 0, assertions)


def misfits(proof: Proof) -> Iterator[Misfit]:
    """Yield an item for each initial value that may not fit its type. Raises Unsupported."""
    queried: list[Expr] = []
    for variable, first in zip(proof.model.variables, proof.model.initial, strict=True):
        system = System(proof.model)
        state = system.state("s")
        frame = system.frame(state)
        _evaluate(variable, first, frame)
        misfit = runtime_error(frame.reach.failed)
        if misfit is False or any(equal(misfit, m) is True for m in queried):
            continue  # many variables are `0..MAX = 0`, and one query does for all
        queried.append(misfit)
        used = dependencies((variable.type, first))
        parameters = tuple(parameter for parameter in proof.numbers if parameter.name in used)
        assertions = (*allowed_state(system, proof, state), misfit, *system.space.facts())
        yield Misfit(variable, parameters, assertions)


def _evaluate(variable: Variable, first: Initial, frame: Frame) -> None:
    """Record in the frame that an initial value is undefined or does not fit."""
    if first.value is not None:
        check_bounds(variable.type, frame.value(first.value), first.value.type, frame)
        return
    match first.choice:
        case Subsets(whole):  # all subsets fit if the largest does
            check_bounds(variable.type, frame.value(whole), whole.type, frame)
            return
        case Values(values) if isinstance(values.type, Set | Bag | Seq):
            source = values.type.element
        case Interval():
            source = INT
        case _:
            return
    if covers(variable.type, source) and isinstance(first.choice, Values):
        return
    for alternative in alternatives(Binder(variable.name, first.choice, type=source), frame):
        with frame.reach.for_any(alternative.variables, alternative.condition):
            check_bounds(variable.type, alternative.value, source, frame)
